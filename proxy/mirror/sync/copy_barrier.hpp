#pragma once
#include "proxy/mirror/sync/topic_sync.hpp"

namespace proxy {

// Waits until everything that the mirror's topics have at the source has arrived at the destination.
//
// An application commits an offset after it has written the output for that input, to any topic. If the offset reached
// the destination first, a failover would skip the input and lack its output. The same holds for the deletion of
// processed input, as in the repartition topics of Kafka Streams. The log end offsets at the destination say what has
// arrived, so it does not matter which instance copies a partition.
class CopyBarrier {
 public:
  CopyBarrier(MirrorClusters& clusters, const TopicSync& topics, FindOwned find_owned);

  // For what was written before the call. Concurrent calls share their requests.
  Async<> pass();
  // The same for a copy that is to be emptied, because the source has purged records that it still lacks. Such copies
  // do not wait for each other. It does not throw.
  Async<> pass_before_emptying();

  // The partitions for which pass() has been waiting, the first few.
  std::vector<OffsetHold> holds() const;

 private:
  enum class Purged { awaited, ignored };

  struct Awaited {
    TopicPartition partition;  // at the source
    mapping::TopicId source_id;
    std::optional<std::int64_t> copied = {}, watermark = {};
    std::int64_t copied_before = 0;  // at the previous look
    bool has_arrived = false;
    bool was_purged = false;  // before it was copied, perhaps
  };

  Async<kafka::Nothing> run(Purged purged);
  // False: records were purged meanwhile, whose output may lie behind the watermarks, or a topic was recreated.
  Async<bool> await_watermarks(Purged purged);
  bool is_mirrored(const std::string& topic) const;
  bool is_recreated(const Awaited& one) const;
  Async<std::optional<std::int64_t>> copy_end(const Awaited& one);
  Async<> look_at_copy(Awaited& one);
  Async<> look_at_source(Awaited& one);
  void report_holds(const std::vector<Awaited>& awaited);

  MirrorClusters& clusters_;
  const TopicSync& topics_;
  FindOwned find_owned_;
  std::int64_t began_at_ = 0;  // of the current pass()
  bool has_warned_ = false;    // likewise
  std::vector<TopicPartition> holders_;
  Coalesced<kafka::Nothing> passing_, emptying_;
};

}  // namespace proxy
