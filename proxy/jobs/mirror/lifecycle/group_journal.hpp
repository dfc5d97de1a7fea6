#pragma once
#include "proxy/jobs/copy/model/status.hpp"

// __mirrorpid_group_offsets, in which mirrors note the offsets that they give to groups. It tells those from the
// commits that a group makes at the destination itself. docs/internals/formats.md has the stored form.
namespace proxy {

// It is stored before its commit, which may then fail. So the destination has either of the two offsets.
struct JournalEntry {
  std::int64_t offset = -1;
  std::int64_t previous = -1;
  std::int64_t timestamp = 0;  // when the source still had the group's offset; 0: unknown, or it has none any more

  bool has(std::int64_t committed) const { return committed == offset || committed == previous; }
};

// What the journal has for one group in one partition of a copy.
struct JournalEntries {
  std::optional<JournalEntry> synced;
  std::optional<JournalEntry> left;  // the offset that a group with commits of its own would have got

  // The later one. A group at its offset skips no input.
  const std::optional<JournalEntry>& latest() const {
    return left && (!synced || left->timestamp >= synced->timestamp) ? left : synced;
  }
};

using JournalValues = std::map<std::string, std::string>;

std::string synced_key(const std::string& group, const TopicPartition& copy);
std::string left_key(const std::string& group, const TopicPartition& copy);
std::string serialize(const JournalEntry& entry);
JournalEntries find_entries(const JournalValues& values, const std::string& group, const TopicPartition& copy);
// The groups that have an entry of either kind.
std::set<std::string> journal_groups(const JournalValues& values, const TopicPartition& copy);

}  // namespace proxy
