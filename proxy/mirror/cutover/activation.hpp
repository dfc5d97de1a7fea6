#pragma once
#include "proxy/mirror/cutover/claim.hpp"

namespace proxy::cutover {

// Takes the claimed topics from `committed` to `promoted`: seals those without cutover offsets, restores their real
// settings and releases their write ACLs. It needs only the destination, and a topic that fails holds up no other.
Async<> activate(Run& run, kafka::Client& destination, TopicRecords& records, Claim& claim, const Topics& topics);

// Copies the states and cutover offsets of the records, as last read, into the report.
void report_records(Report& report, const TopicRecords& records, const Topics& topics);
// Whether every partition has its cutover offset.
bool is_sealed(const TopicRecord& record);

}  // namespace proxy::cutover
