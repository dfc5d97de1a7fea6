#include "codec/hidden_topics.hpp"

#include <utility>

#include "codec/splice.hpp"
#include "codec/walk.hpp"
#include "codec/writer.hpp"

namespace codec {

Result<std::vector<std::byte>> remove_topics(std::span<std::byte> frame, Version version,
                                             const std::function<bool(std::string_view)>& is_hidden) {
  const auto& api = *find_api(metadata::response.api_key);
  using Kind = Walker::Step::Kind;
  const auto offset_of = [&](std::span<std::byte> part) {
    return static_cast<std::size_t>(part.data() - frame.data());
  };
  std::vector<Splice> splices;  // that of the count, and then one for each hidden element
  std::size_t count = 0, element = 0;
  bool hides_element = false;
  const auto see = [&](const Walker::Step& step, std::span<std::byte> behind) {
    if (step.kind == Kind::field) {
      hides_element = is_hidden({reinterpret_cast<const char*>(step.value.data()), step.value.size()});
      return ErrorCode{};
    }
    if (step.kind == Kind::array) {
      splices.push_back({offset_of(step.encoded), step.encoded.size(), {}});
      count = step.size;
    }
    if (std::exchange(hides_element, false)) splices.push_back({element, offset_of(behind) - element, {}});
    element = offset_of(behind);
    return ErrorCode{};
  };
  if (const auto error = walk_response(frame, api, version, {Role::topics, Role::topic_name}, see)) return error;
  if (splices.size() < 2) return std::vector<std::byte>();
  Writer out(api.response->is_flexible(version));
  splices.front().replacement = std::move(out.array(count - (splices.size() - 1)).data());
  return apply_splices(frame, splices);
}

}  // namespace codec
