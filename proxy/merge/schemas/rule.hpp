#pragma once
#include <span>
#include <string>
#include <variant>

#include "proxy/merge/schemas/dialogue.hpp"

// Which id of the destination's registry stands for an id of the source's. These are pure functions of the responses
// so far, and never parse a schema. docs/schemas.md states the rule.
namespace proxy::schemas {

inline constexpr int reference_depth_max = 20;
inline constexpr std::size_t earlier_versions_max = 100;

struct Question {
  std::string topic, merged_topic;
  Use use;
  bool is_declared = false;  // `translate_schemas` says that the part has ids, whatever their subjects are
};

// The next request to send, the reason to give up, or the result.
template <typename Value>
using Step = std::variant<Request, Obstacle, Value>;

Step<Id> translate(const Question& question, bool may_register, std::span<const Response> responses);

// Whether the destination's id `stored` means the source's schema. It registers nothing.
Step<bool> has_same_schema(const Question& question, Id stored, std::span<const Response> responses);

// Whether a registry responds, and accepts the credentials.
Step<std::monostate> try_registry(Side side, std::span<const Response> responses);

}  // namespace proxy::schemas
