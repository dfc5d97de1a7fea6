#pragma once
#include "proxy/jobs/mirror/cutover/run.hpp"

namespace proxy::cutover {

// With AdminMode::apply, moves the selected groups that are before the log start of a copy to that start, and names
// them in the report. Their offsets would be out of range, and `auto.offset.reset=latest` would then skip the records
// that are there. One that is before a late start fails the failover. It never throws and takes a few seconds at most,
// because it must not hold up a failover.
Async<> move_groups_to_starts(kafka::Client& destination, std::vector<std::string> patterns, StartOffsets copies,
                              kafka::AdminMode mode, Report& report);

// A consumer that runs through a failover can keep its position of the lost cluster, and then skips the new records
// below that position.
void ask_to_stop_consumers(Report& report);

// Tells how to rewind such a consumer: to its group's offset, but at most to the end of the copied records. That end
// alone would skip a backlog, and a time would depend on the records' timestamps.
class ConsumerRewinds {
 public:
  // By topic and partition. -1: unknown.
  using CopiedEnds = std::map<std::string, std::vector<std::int64_t>>;

  explicit ConsumerRewinds(kafka::Client& destination) : destination_(destination) {}

  // If this comes before the consumers arrive, they also read the input again whose output was lost. It never throws
  // and takes a few seconds at most.
  Async<> read_offsets();
  void add_to(Report& report, const CopiedEnds& ends) const;

 private:
  Async<> read_groups();
  Async<> read_group(kafka::Group group);

  kafka::Client& destination_;
  std::map<std::string, std::shared_ptr<const kafka::GroupOffsets>> offsets_;
};

}  // namespace proxy::cutover
