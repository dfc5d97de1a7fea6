#include "proxy/state/topic/snapshot.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

namespace proxy::state_topic {

mapping::Decoded Record::decode() const {
  const auto bytes = std::as_bytes(std::span(value));
  return mapping::decode(std::as_bytes(std::span(key)), bytes.empty() ? std::nullopt : std::optional(bytes));
}

Records compacted(Records records) {
  std::set<std::string> seen;
  Records kept;
  std::ranges::reverse(records);
  for (auto& record : records)
    if (seen.insert(record.key).second && !record.value.empty()) kept.push_back(std::move(record));
  std::ranges::reverse(kept);
  return kept;
}

std::optional<std::string> damage_of(const Snapshot& snapshot) {
  const auto count = snapshot.partitions.size();
  if (count == 0) return "it has no partitions";
  for (std::size_t index = 0; index < count; ++index) {
    for (const auto& record : snapshot.partitions[index]) {
      const auto decoded = record.decode();
      if (const auto* bad = std::get_if<mapping::Undecodable>(&decoded))
        return fmt::format("a record of partition {} cannot be decoded ({})", index, bad->reason);
      const auto* registration = std::get_if<mapping::RegistrationRecord>(&decoded);
      if (registration && registration->value && std::cmp_not_equal(registration->value->partitions, count))
        return fmt::format("it has {} partitions, and had {}", count, registration->value->partitions);
    }
    if (std::ranges::none_of(snapshot.partitions[index], &Record::is_registration))
      return fmt::format("no source is registered in partition {}", index);
  }
  return std::nullopt;
}

bool keeps_registrations(const Snapshot& later, const Snapshot& earlier) {
  return std::ranges::equal(later.partitions, earlier.partitions, [](const Records& now, const Records& before) {
    return std::ranges::all_of(
        before, [&](const Record& record) { return !record.is_registration() || std::ranges::contains(now, record); });
  });
}

bool is_beginning_of(const Snapshot& part, const Snapshot& whole) {
  return std::ranges::equal(part.partitions, whole.partitions, [](const Records& some, const Records& all) {
    return std::ranges::mismatch(some, all).in1 == some.end();
  });
}

}  // namespace proxy::state_topic
