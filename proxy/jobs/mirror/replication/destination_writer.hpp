#pragma once
#include <algorithm>
#include <list>

#include "proxy/jobs/copy/reading/own_id.hpp"
#include "proxy/jobs/mirror/replication/hole_pace.hpp"
#include "proxy/jobs/mirror/replication/write_plan.hpp"

namespace proxy {

// Gives the batch the producer id and its next sequence numbers.
void sign_batch(std::span<std::byte> batch, OwnId& id);

// Apache Kafka lists a producer once it has written a marker. A broker that does not has no epoch to compare with.
inline bool lists_producer(const std::vector<ProducerState>& producers, std::int64_t producer_id) {
  return std::ranges::contains(producers, producer_id, &ProducerState::producer_id);
}
inline constexpr const char* forgotten_markers =
    "DescribeProducers does not list a marker's producer, so the broker could not refuse a late write";

// The write protocol, from one recovery to the next error. It signs batches with the mirror's producer id, and checks
// that every write lands at the source's offset.
//
// The first batch is sent alone: if it were refused, a broker that does not know the id would accept the second one in
// its place. Markers are sent alone too, because they would take the offsets of a refused batch. So each hole waits
// for the replicas twice.
//
// A pipelined write waits for them not at all. Its batches have acks=0, so a refusal closes the connection and drops
// the markers behind them. Nothing protects a batch behind refused markers, so the next write waits until the leader's
// log end offset shows that they are appended. The risk is a leader that loses the end of its log and leads again
// before the next request arrives: writes carry no leader epoch, and markers have no sequence.
//
// A backfill's write has many holes, and does not wait between them. The partition has one replica then, so markers
// wait for nobody and are hardly ever refused. If some are, the log ends too early, and the recovery finds the damage.
class DestinationWriter {
 public:
  static constexpr std::int64_t markers_max = 10'000;  // in one write

  enum class Path { replicated, pipelined, backfill };

  // Writes during the lease's `era`. Notifies `changed` when a response arrives, and calls `on_written` in offset
  // order for the writes that are replicated. Adds its work to `totals`.
  DestinationWriter(const PartitionLink& link, LogView destination, OwnId& id, std::int64_t end, std::uint64_t era,
                    Signal& changed, WriteTotals& totals, std::function<void(const Write&)> on_written);

  // The offset of the next write.
  std::int64_t end() const { return held_.empty() ? sent_end_ : held_.back().to; }
  bool is_idle() const { return in_flight_.empty(); }
  bool is_holding() const { return !held_.empty(); }
  bool is_writing_markers() const { return !is_idle() && in_flight_.back().write.kind == Write::Kind::markers; }
  // Whether a write with several holes has failed, so that records may have taken the offsets of its markers.
  bool may_have_skipped_markers() const { return may_have_skipped_markers_; }
  WriteTotals totals() const;

  // Waits until the protocol allows the write, and sends it. On the other paths, writes are held back for the
  // markers that end their request.
  Async<> send(Write write, Path path = Path::replicated);
  // Sends the writes that are held back. Call it before waiting for the source.
  Async<> send_held();
  // Handles the responses that have arrived, and throws the first error.
  void poll();
  Async<> flush();
  // Checks that an idle log still ends where the last write did. Unlike a write, this carries the leader epoch.
  Async<> check_log_end();
  // Withdraws unsent writes and waits for the others. Throws only DivergedError.
  Async<> close();

 private:
  struct InFlight {
    Write write;
    std::vector<Write> before = {};  // pipelined with `write`
    bool is_appended = false;        // at the leader; only pipelined writes find that out
    Async<> response = {};
  };

  bool may_send();
  bool may_pipeline();
  bool may_hold(const Write& write) const;
  bool holds_full_request(Path path) const;
  Async<> wait_for_room(std::size_t in_flight_max);
  Async<> wait_until_appended();
  Async<> send_replicated(Write write);
  void start(Write write, std::vector<Write> before = {});
  void report(const InFlight& sent);

  Async<> produce(const Write& write);
  Async<> write_markers(const Write& write);
  Async<> write_pipelined(InFlight& sent);
  Async<> confirm_holes(std::int64_t end, Async<>& response);
  Async<> confirm_append(std::int64_t end, const Async<>& response);

  const PartitionLink& link_;
  Scheduler& scheduler_;
  LogView destination_;
  OwnId& id_;
  std::int64_t sent_end_;
  std::optional<std::uint64_t> era_;  // empty once sending has ended
  Signal& changed_;
  std::function<void(const Write&)> on_written_;
  Scheduler::Time written_at_ = Scheduler::Time::min();
  Scheduler::Time acknowledged_at_ = Scheduler::Time::min();  // a batch, with its offset and timestamp type
  Scheduler::Time busy_since_;
  Scheduler::Duration append_time_{};  // how long after a pipelined write the leader has appended it, most of the time
  std::int32_t backfill_holes_ = 8;    // in one write
  bool may_have_skipped_markers_ = false;
  WriteTotals& totals_;
  std::vector<Write> held_;
  std::list<InFlight> in_flight_;
};

}  // namespace proxy
