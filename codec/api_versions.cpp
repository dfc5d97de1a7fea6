#include "codec/api_versions.hpp"

#include <algorithm>

#include "codec/splice.hpp"
#include "codec/walk.hpp"
#include "codec/writer.hpp"

namespace codec {
namespace {

using boost::endian::big_int16_t;
using Bytes = std::span<std::byte>;

constexpr auto& own_api = *find_api(api_versions::response.api_key);

struct Entry {
  std::int16_t key = 0;
  Bytes min, max;
};

// False: nothing is left that both the broker and the proxy speak.
bool clamp(const Entry& entry, const ApiTable& table) {
  const auto* known = table.find(entry.key);
  if (known == nullptr) return true;
  const auto first = std::max<Version>(load<big_int16_t>(entry.min), known->served.first);
  const auto last = std::min<Version>(load<big_int16_t>(entry.max), known->served.last);
  if (first > last) return false;
  store(entry.min, big_int16_t(first));
  store(entry.max, big_int16_t(last));
  return true;
}

}  // namespace

Result<ClampedApiVersions> clamp_api_versions(Bytes frame, Version version, std::span<const std::int16_t> hidden,
                                              const ApiTable& table) {
  if (frame.size() < sizeof(ResponseHead) + sizeof(std::int16_t)) return Error::truncated;
  ClampedApiVersions result;
  result.error_code = load_code(frame.subspan(sizeof(ResponseHead)));
  if (result.error_code == Code::unsupported_version) version = 0;

  const auto offset_of = [&](Bytes bytes) { return static_cast<std::size_t>(bytes.data() - frame.data()); };
  std::vector<Splice> splices;
  Entry entry;
  Bytes count_bytes;
  std::uint32_t count = 0;
  std::size_t begin = 0;  // of the entry being read
  constexpr Roles roles{Role::api_versions, Role::api_key, Role::min_version, Role::max_version};
  const auto error = walk_response(frame, own_api, version, roles, [&](const Walker::Step& step, Bytes content) {
    if (step.role == Role::api_key) entry.key = load<big_int16_t>(step.value);
    if (step.role == Role::min_version) entry.min = step.value;
    if (step.role == Role::max_version) entry.max = step.value;
    if (step.kind == Walker::Step::Kind::array) {
      count_bytes = step.encoded;
      count = step.size;
    } else if (step.kind == Walker::Step::Kind::element_end) {
      if (std::ranges::find(hidden, entry.key) != hidden.end() || !clamp(entry, table))
        splices.push_back({begin, offset_of(content) - begin, {}});
    }
    if (step.role == Role::api_versions) begin = offset_of(content);
    return ErrorCode{};
  });
  if (error) return error;
  if (splices.empty()) return result;
  Writer left(own_api.response->is_flexible(version));
  left.array(count - splices.size());
  splices.insert(splices.begin(), Splice{offset_of(count_bytes), count_bytes.size(), std::move(left.data())});
  result.frame = apply_splices(frame, splices);
  return result;
}

std::vector<std::byte> unsupported_api_versions(std::int32_t correlation_id, const ApiTable& table) {
  const auto served = table.find(own_api.key)->served;
  Writer out(false);
  out.integer(correlation_id).integer(to_wire(Code::unsupported_version)).array(1);
  out.integer(own_api.key).integer(served.first).integer(served.last);
  return out.frame();
}

}  // namespace codec
