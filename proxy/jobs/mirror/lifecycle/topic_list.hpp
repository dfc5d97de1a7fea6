#pragma once
#include "proxy/jobs/mirror/lifecycle/gaps.hpp"

// The list that mirrors keep at the standby: each selected topic, its mirror and its state. It is all that a failover
// knows about a lost source, so `status` and the metric read it too. docs/internals/formats.md has the stored form.
namespace proxy {

struct ListEntry {
  enum class State {
    starting,  // it has no copy yet
    mirrored,
    refused,
    hidden,   // it has a copy, and may no longer be described at the source
    deleted,  // at the source
    promoted,
    outgrown,    // it was promoted, and its source has records after the cutover
    deselected,  // the mirror has selected it until `timestamp`
  };

  std::string mirror;  // see list_id()
  State state = State::starting;
  std::string copy_id = {};  // of the destination topic that the state is about

  std::int64_t timestamp = 0;
  bool is_excluded = false;  // it is deselected by `exclude`, and not by `topics` alone

  bool says_the_same(const ListEntry& other) const {
    return mirror == other.mirror && state == other.state && copy_id == other.copy_id &&
           is_excluded == other.is_excluded;
  }
};
using ListEntries = std::map<std::string, ListEntry>;  // by source topic

// A gap is stored apart from the entry, because any instance or command can open one at any time: see GapStore.
struct ListedTopic {
  std::string mirror = {};                     // empty: unknown
  std::optional<ListEntry::State> state = {};  // nothing: no mirror has listed the topic
  std::int64_t timestamp = 0;                  // of the entry
  bool is_excluded = false;
  std::optional<Gap> gap = {};
  bool has_diverged = false;  // other instances then take a copy of the right length for complete, and record no gap

  bool is_deselected() const { return state == ListEntry::State::deselected; }
  // Whether group offsets go to the standby without waiting for the topic's records.
  bool is_unawaited() const {
    return gap == Gap::overtaken || has_diverged || state == ListEntry::State::hidden ||
           state == ListEntry::State::outgrown;
  }
  // Whether the standby lacks more than the topic's latest records.
  bool is_lacking() const { return gap || is_unawaited(); }
};
using TopicList = std::map<std::string, ListedTopic>;  // by source topic

// Identifies a mirror with one selection. When the selection changes, the topics that stay get another id, so those
// that have left are no longer in their list.
std::string list_id(const config::Mirror& config, const std::string& group);
// The same for a copy of release 0.6 or earlier, which recorded only the mirror's options.
std::string released_list_id(const TopicRecord& record);

// Whether the source of a promoted topic, with these high watermarks, has records after the cutover.
bool has_outgrown(const TopicRecord& promotion, const SelectedTopic& topic, const std::vector<std::int64_t>& ends);

// The same as has_outgrown(), except that a source which `reverse` has made a copy may grow with the promoted topic.
Async<bool> lacks_later_records(MirrorClusters& clusters, SelectedTopic topic, TopicRecord promotion,
                                std::vector<std::int64_t> ends);

bool selects(const config::Mirror& config, const std::string& topic);

// The topics of one source cluster that `config` selects, and the other topics of their mirrors. Those that a
// mirror has deselected have no gap, and stay only because groups may have to be rewound in them.
TopicList read_topic_list(const ReportValues& values, const StoredRecords& records, const std::string& source_id,
                          const config::Mirror& config);

// The copies that their mirror has left behind. Groups may still write to their sources, unless somebody has said
// otherwise by excluding the topic, or by releasing or deleting the copy.
std::set<std::string> deselected_copies(const TopicList& list, const StoredRecords& records,
                                        const kafka::Metadata& destination, const std::string& prefix);

// ---- The stored form

// The source topic's name completes the key.
std::string list_key_prefix(const std::string& source_id, const std::string& prefix);
std::string serialize(const ListEntry& entry);
// Skips the entries that are malformed, or have a version or state of a later release.
ListEntries parse_list_entries(const ReportValues& values, const std::string& key_prefix);

}  // namespace proxy
