#pragma once
#include <set>
#include <string>
#include <vector>

#include "proxy/mirror/cutover/operations.hpp"

// Where consumers would resume at another position than they have, although the committed offsets are copied.
namespace proxy::switching {

// A group reads this partition, and has no committed offset. Once it rejoins, its auto.offset.reset decides.
struct UncommittedPartition {
  kafka::Group group;
  TopicPartition partition;
  std::int64_t start = 0, end = 0;

  bool is_empty() const { return start == end; }
};

Async<std::vector<UncommittedPartition>> find_uncommitted(kafka::Client& source, std::vector<kafka::Group> groups,
                                                          cutover::Topics topics);

// Commits the start of the empty ones at the destination. That is their position under either policy, and with
// `latest` the consumers would otherwise skip what is written while they are held back.
Async<> commit_empty_partitions(kafka::Client& destination, std::vector<UncommittedPartition> partitions,
                                kafka::SendGuard guard);

// Those of the destination's groups that are ahead of the source's, or have offsets that are gone there.
Async<std::set<std::string>> find_stale_groups(cutover::Context& context, std::vector<kafka::Group> groups,
                                               cutover::Topics topics);

}  // namespace proxy::switching
