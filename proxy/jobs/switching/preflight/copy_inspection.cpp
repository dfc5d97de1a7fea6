#include "proxy/jobs/switching/preflight/copy_inspection.hpp"

#include "proxy/jobs/mirror/assessment/findings.hpp"
#include "proxy/jobs/mirror/cutover/claim.hpp"
#include "proxy/jobs/mirror/lifecycle/recorded_topics.hpp"

namespace proxy::switching {

bool is_about_first_copy(const Finding& finding) {
  return finding.is(assessment::kinds::first_copy) || finding.is(assessment::kinds::incomplete);
}

Async<FailoverNote> inspect_copies(Journal& standby, State state, const cutover::Report& report) {
  const auto& site = standby.site();
  TopicRecords records(site.client);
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
  }
  for (const auto& finding : report.findings.all())
    if (is_about_first_copy(finding)) note.incomplete.insert_range(finding.subjects);
  co_return note;
}

}  // namespace proxy::switching
