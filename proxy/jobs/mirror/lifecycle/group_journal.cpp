#include "proxy/jobs/mirror/lifecycle/group_journal.hpp"

#include <fmt/format.h>

#include <sstream>

namespace proxy {
namespace {

// Releases up to 0.10 have stored only the offset.
std::optional<JournalEntry> find_entry(const JournalValues& values, const std::string& key) {
  const auto found = values.find(key);
  if (found == values.end()) return std::nullopt;
  JournalEntry entry;
  std::istringstream text(found->second);
  if (!(text >> entry.offset) || entry.offset < 0) return std::nullopt;
  if (JournalEntry whole = entry; text >> whole.previous >> whole.timestamp) return whole;
  return entry;
}

}  // namespace

std::string synced_key(const std::string& group, const TopicPartition& copy) {
  return fmt::format("{}:{}:{}", copy.topic, copy.partition, group);
}

// No topic's name has a slash.
std::string left_key(const std::string& group, const TopicPartition& copy) {
  return "/left/" + synced_key(group, copy);
}

std::string serialize(const JournalEntry& entry) {
  return fmt::format("{} {} {}", entry.offset, entry.previous, entry.timestamp);
}

JournalEntries find_entries(const JournalValues& values, const std::string& group, const TopicPartition& copy) {
  return {find_entry(values, synced_key(group, copy)), find_entry(values, left_key(group, copy))};
}

std::set<std::string> journal_groups(const JournalValues& values, const TopicPartition& copy) {
  std::set<std::string> groups;
  for (const auto& prefix : {synced_key("", copy), left_key("", copy)})
    for (auto at = values.lower_bound(prefix); at != values.end() && at->first.starts_with(prefix); ++at)
      groups.insert(at->first.substr(prefix.size()));
  return groups;
}

}  // namespace proxy
