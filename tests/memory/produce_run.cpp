#include "tests/memory/produce_run.hpp"

#include "codec/frame.hpp"

namespace memory {
namespace {

using namespace std::chrono_literals;
using kafka::Code;
using proxy::Async;

// False: the listener refuses the batch.
bool map_id(const Run& run, Bytes& batch) {
  if (!run.listener) return true;
  auto header = codec::load<Header>(batch);
  const auto id = run.listener->stored_id(run.leader.topic_id, run.partition.partition, header.producer_id);
  if (id) codec::rewrite_producer_id(header, *id);
  codec::store(batch, header);
  return id.has_value();
}

// Returns for how long the broker reads no further request from the connection.
std::chrono::milliseconds charge(const Peer& peer, const Bytes& batch) {
  auto& cluster = *peer.cluster;
  return cluster.node(peer.node).produced.record(std::ssize(batch), cluster.policies.producer_byte_rate,
                                                 cluster.clock.now());
}

// Ends with the last batch's response, unless `count` is lower than the run's length.
Async<kafka::Produced> append_run(std::shared_ptr<Connection> link, Run run, std::size_t count) {
  auto& clock = link->network().clock();
  const auto peer = link->connect();
  const auto pause = link->faults() ? link->faults()->run_pause : Duration();
  for (std::size_t index = 0; index < std::min(count, run.batches.size() - 1); ++index) {
    if (!map_id(run, run.batches[index])) throw link->failure(Fault::lose_response);
    link->handler(peer).produce_unacknowledged(run.partition, run.leader, run.batches[index]);
    const auto throttle_time = charge(peer, run.batches[index]);
    co_await clock.sleep(clock.between(100us, 2ms) + pause + throttle_time);
  }
  if (count < run.batches.size()) co_return kafka::Produced();
  auto& last = run.batches.back();
  if (!map_id(run, last)) {
    run.listener->request_salt(run.leader.topic_id, run.partition.partition, codec::load<Header>(last).producer_id);
    refuse(Code::not_enough_replicas);
  }
  auto produced = link->handler(peer).produce(run.partition, run.leader, last);
  produced.throttle_time = charge(peer, last);
  produced.is_by_topic_id = peer.cluster->options.features.has_two_phase_commit_acls;  // both came with Kafka 4.1
  auto appended_in = run.leader;
  appended_in.epoch = peer.cluster->locate(run.partition).partition->log.epoch();
  for (const auto deadline = clock.now() + 5s;;) {
    if (clock.now() > deadline) refuse(Code::request_timed_out);
    if (link->handler(peer).list_offset(run.partition, appended_in, kafka::OffsetSpec::high_watermark) >
        produced.base_offset)
      co_return produced;
    co_await clock.sleep(10ms);
  }
}

Async<> ignore_failure(Async<kafka::Produced> appending) {
  try {
    co_await appending;
  } catch (const kafka::Error&) {  // NOLINT(bugprone-empty-catch): nobody gets the response
  }
}

}  // namespace

Async<kafka::Produced> produce_run(std::shared_ptr<Connection> link, Run run) {
  auto& network = link->network();
  auto& clock = network.clock();
  const auto& faults = link->faults();
  if (faults && faults->on_run) faults->on_run(run.batches.size(), link->throttled_until);
  const auto trip = link->send();
  co_await clock.sleep_until(trip.arrival);
  if (faults && faults->alter_run && run.batches.size() > 1) {
    auto last = std::move(run.batches.back());
    run.batches.pop_back();
    faults->alter_run(run.batches);
    run.batches.push_back(std::move(last));
  }
  const auto length = run.batches.size();
  constexpr auto request_timeout = 30s;
  if (faults && trip.fault == Fault::none && faults->run_pause * (length - 1) > request_timeout) {
    network.adopt(ignore_failure(append_run(link, std::move(run), length)));
    co_await clock.sleep(request_timeout);
    throw link->failure(Fault::lose_response);
  }
  if (trip.fault == Fault::none) {
    const auto produced = co_await append_run(link, std::move(run), length);
    co_await clock.sleep_until(link->respond());
    if (produced.is_throttled())
      link->throttled_until = std::max(link->throttled_until, clock.now() + produced.throttle_time);
    co_return produced;
  }
  const auto received = trip.arrives() ? length : trip.fault == Fault::lose_request ? clock.random() % length : 0;
  network.adopt(ignore_failure(append_run(link, std::move(run), received)));
  co_await clock.sleep_until(trip.breaks_at);
  throw link->failure(trip.fault);
}

}  // namespace memory
