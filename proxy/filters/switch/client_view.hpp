#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "mapping/translation.hpp"
#include "proxy/filters/switch/first_batches.hpp"

namespace proxy {

inline constexpr const char* switch_journal_name = "__mirrorpid_switch";
// Clients are not told of these topics, so that a subscription to all topics does not include them.
inline constexpr std::string_view own_topic_prefix = "__mirrorpid_";

// How the active cluster is shown to clients in one term.
struct ClientView {
  std::shared_ptr<const mapping::Translation> translation;
  std::string cluster_id;                                // that of term 0
  std::optional<std::int16_t> transaction_version = {};  // the highest that the peer could continue
  mapping::TopicId journal_id = {};
  std::shared_ptr<FirstBatches> first_batches = {};  // null: no batch waits

  bool operator==(const ClientView&) const = default;
};

}  // namespace proxy
