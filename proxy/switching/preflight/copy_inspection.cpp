#include "proxy/switching/preflight/copy_inspection.hpp"

#include <algorithm>

#include "proxy/mirror/cutover/claim.hpp"
#include "proxy/mirror/lifecycle/recorded_topics.hpp"

namespace proxy::switching {
namespace {

bool ends_before(const cutover::TopicReport& topic, const std::vector<std::int64_t>& offsets) {
  for (std::size_t i = 0; i < std::min(offsets.size(), topic.partitions.size()); ++i)
    if (const auto end = topic.partitions[i].end_offset; end >= 0 && end < offsets[i]) return true;
  return false;
}

// Whether the copy lacks more than the latest records. The state `replicating` belongs to the first copy, but does not
// count: the leaders of the copy's partitions have caught up, and only their followers are behind.
bool is_incomplete(const TopicRecord& record, const cutover::TopicReport& topic) {
  const bool is_first_copy =
      record.phase() == TopicRecord::Phase::first_copy && record.state != TopicRecord::State::replicating;
  return is_first_copy || ends_before(topic, record.start_offsets) || ends_before(topic, record.initial_offsets);
}

}  // namespace

Async<FailoverNote> inspect_copies(Journal& standby, State state, const cutover::Report& report) {
  const auto& site = standby.site();
  TopicRecords records(site.client, site.mirror.name);
  co_await cutover::read_records(records);
  // An interrupted failover has promoted topics too.
  const auto& earlier = standby.failover_note();
  const bool continues = earlier && earlier->rank == state.rank;
  auto note = continues ? *earlier : FailoverNote{state.rank};
  for (const auto& topic : select_recorded(site.mirror, records.all(), site.client.metadata())) {
    const auto record = cutover::current_record(records, topic);
    if (!record) continue;
    // This topic was promoted when the clients were last at this cluster, before a failover took them back. The mirror
    // does not write to a promoted topic, so it lacks all records since then.
    if (record->is_promoted() && !continues) note.stale.insert(topic.name);
    const auto ends = report.topics.find(topic.name);
    if (record->is_copied() &&
        is_incomplete(*record, ends != report.topics.end() ? ends->second : cutover::TopicReport()))
      note.incomplete.insert(topic.name);
  }
  co_return note;
}

}  // namespace proxy::switching
