#pragma once
#include <list>

#include "proxy/mirror/replication/own_id.hpp"
#include "proxy/mirror/replication/write_plan.hpp"

namespace proxy {

// The write protocol, from one recovery to the next error. It signs batches with the mirror's producer id, and checks
// that every write lands at the source's offset.
//
// The first batch is sent alone: if it were refused, a broker that does not know the id would accept the second one in
// its place. Markers are sent alone too, because they would take the offsets of a refused batch.
class DestinationWriter {
 public:
  static constexpr std::int64_t markers_max = 10'000;  // in one write

  // Writes during the lease's `era`. Notifies `changed` when a response arrives, and calls `on_written` in offset
  // order.
  DestinationWriter(const PartitionLink& link, LogView destination, OwnId& id, std::int64_t end, std::uint64_t era,
                    Signal& changed, std::function<void(const Write&)> on_written);

  // The offset of the next write.
  std::int64_t end() const { return end_; }
  bool is_idle() const { return in_flight_.empty(); }
  bool is_writing_markers() const { return !is_idle() && in_flight_.back().write.kind == Write::Kind::markers; }

  // Waits until the protocol allows the write, and sends it.
  Async<> send(Write write);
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
    Async<> response = {};
  };

  bool may_send();
  Async<> wait_for_room(std::size_t in_flight_max);
  Async<> produce(const Write& write);
  Async<> write_markers(const Write& write);

  const PartitionLink& link_;
  LogView destination_;
  OwnId& id_;
  std::int64_t end_;
  std::optional<std::uint64_t> era_;  // empty once sending has ended
  Signal& changed_;
  std::function<void(const Write&)> on_written_;
  Scheduler::Time written_at_ = Scheduler::Time::min();
  std::list<InFlight> in_flight_;
};

}  // namespace proxy
