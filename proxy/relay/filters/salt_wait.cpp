#include "proxy/relay/filters/salt_wait.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "codec/produce_partitions.hpp"
#include "codec/writer.hpp"
#include "proxy/relay/filters/copied_batch.hpp"

namespace proxy {
namespace {

struct Unsalted {
  codec::ProducePartition partition;
  DeferredPartition deferred;
};

std::vector<Unsalted> find_unsalted(std::span<std::byte> frame, const StreamSetup& setup) {
  std::vector<Unsalted> found;
  BatchPlace place;
  const std::byte* entered = nullptr;
  const auto error = codec::for_each_partition(frame, [&](const codec::ProducePartition& partition) {
    if (partition.records.size() < sizeof(codec::RecordBatchHeader)) return;
    const auto& batch = codec::overlay<codec::RecordBatchHeader>(partition.records);
    if (batch.magic != 2 || batch.record_count == 0) return;
    if (std::exchange(entered, partition.topic.data()) != partition.topic.data())
      partition.has_topic_id ? place.enter_by_id(partition.topic) : place.enter_by_name(partition.topic);
    place.key.partition = codec::load<boost::endian::big_int32_t>(partition.index);
    if (setup.collisions->unwritable.contains(place.key)) return;
    const auto judgement = setup.collisions->refine(setup.mapper.decide(facts_of(batch)), {batch.producer_id}, place);
    if (is_deferred(judgement.decision.outcome)) found.push_back({partition, {place.key, judgement.work}});
  });
  return error ? std::vector<Unsalted>() : found;
}

// It has the client's ID, so that the client's quota applies.
std::vector<std::byte> probe_frame(std::span<std::byte> frame, std::span<const Unsalted> partitions) {
  constexpr std::int16_t acks = 1;
  constexpr std::int32_t timeout_ms = 30'000;
  const auto head = codec::load<codec::RequestHead>(frame);
  codec::Cursor client_id(frame.subspan(sizeof head));
  client_id.take(static_cast<std::size_t>(std::max<std::int16_t>(client_id.integer<std::int16_t>(), 0)));

  std::vector<std::span<const Unsalted>> topics;
  for (auto rest = partitions; !rest.empty(); rest = rest.subspan(topics.back().size()))
    topics.emplace_back(rest.begin(), std::ranges::find_if(rest, [&](const Unsalted& one) {
                          return one.partition.topic.data() != rest.front().partition.topic.data();
                        }));

  codec::Writer out(codec::produce::request.is_flexible(head.api_version));
  out.integer(head.api_key.value()).integer(head.api_version.value()).integer(own_correlation_id);
  out.raw(client_id.since(0)).no_tags().null_string().integer(acks).integer(timeout_ms).array(topics.size());
  for (const auto topic : topics) {
    const auto name = topic.front().partition.topic;
    if (topic.front().partition.has_topic_id)
      out.raw(name);
    else
      out.string({reinterpret_cast<const char*>(name.data()), name.size()});
    out.array(topic.size());
    for (const auto& one : topic) out.raw(one.partition.index).bytes({}).no_tags();
    out.no_tags();
  }
  return out.no_tags().frame();
}

}  // namespace

bool SaltWait::is_over(std::span<std::byte> frame, const StreamSetup& setup, Sink& out, Clock::time_point now) {
  using namespace std::chrono_literals;
  auto& collisions = *setup.collisions;
  if (!since_) {
    since_ = now;
    collisions.unwritable.clear();
  }
  const auto unsalted = find_unsalted(frame, setup);
  if (unsalted.empty() || now - *since_ > time_max) return true;
  // A salt takes milliseconds, unless the state topic has lost a leader.
  pause_ = std::clamp(std::chrono::duration_cast<std::chrono::milliseconds>(now - *since_) / 4, 1ms, 500ms);
  auto& in_flight = setup.in_flight;
  if (in_flight.has_own()) return false;
  // The session asks for topic IDs only while no probe is in flight.
  if (std::exchange(has_probed_, false) && !collisions.questions().empty()) return false;
  const auto head = codec::load<codec::RequestHead>(frame);
  in_flight.push(
      {.correlation_id = own_correlation_id, .api_key = head.api_key, .version = head.api_version, .is_own = true});
  for (const auto& one : unsalted) {
    in_flight.add(one.deferred);
    in_flight.add_refusable(one.deferred.key);
  }
  out.add_copy(probe_frame(frame, unsalted));
  has_probed_ = true;
  return false;
}

}  // namespace proxy
