#include "proxy/jobs/merge/trial/writes.hpp"

#include <fmt/format.h>

#include <cstring>

#include "codec/frame.hpp"
#include "codec/records.hpp"
#include "mapping/producer_id.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/topics/topic_admin.hpp"

namespace proxy::merge_trial {
namespace {

using namespace std::chrono_literals;
using kafka::Code;

constexpr auto negative_id = mapping::layout::pack({42}, {5});
// A copied producer seldom begins at 0 with either.
constexpr std::int16_t producer_epoch = 3;
constexpr std::int32_t first_sequence = 7;

constexpr std::int32_t run_length = 8;
constexpr auto read_patience = 10s;  // in which an acknowledged batch must become readable

// Whether the error comes from the state of the cluster, such as a new topic or leader, and not from the batch.
// Error::is_retriable() cannot tell, because it takes the errors about producer IDs for retriable.
bool is_transient(const kafka::Error& error) {
  switch (error.code()) {
    case Code::no_response:
    case Code::unknown_topic_or_partition:
    case Code::unknown_topic_id:
    case Code::leader_not_available:
    case Code::not_leader_or_follower:
    case Code::request_timed_out:
    case Code::not_enough_replicas:
    case Code::fenced_leader_epoch:
    case Code::unknown_leader_epoch: return true;
    default: return false;
  }
}

std::string producer_fields(std::span<const std::byte> batch) {
  const auto header = codec::load<codec::RecordBatchHeader>(batch);
  return fmt::format("producer ID {}, epoch {} and sequence {}", header.producer_id.value(),
                     header.producer_epoch.value(), header.base_sequence.value());
}

}  // namespace

Writes::Batch Writes::new_batch(std::optional<std::int32_t> sequence) const {
  const std::vector<codec::Record> records{{client_.scheduler().timestamp(), "key", "value"}};
  if (!sequence) return codec::build_batch(records, {});
  return codec::build_batch(records, {negative_id.value, producer_epoch, *sequence});
}

Async<std::int64_t> Writes::append(kafka::Leader leader, Batch batch) {
  const auto produced = co_await client_.produce(partition_, leader, batch, nullptr);
  co_return produced.base_offset + 1;
}

Async<> Writes::require_stored(kafka::Leader leader, std::int64_t offset, const std::vector<Batch>& batches) {
  auto& scheduler = client_.scheduler();
  const auto deadline = scheduler.now() + read_patience;
  for (auto sent = batches.begin(); sent != batches.end();) {
    if (scheduler.now() > deadline)
      throw FatalError(fmt::format("the batch at offset {} was acknowledged, but is not read back", offset));
    auto fetched = co_await client_.fetch(partition_, leader, {offset});
    for (; sent != batches.end(); ++sent, ++offset) {
      const auto stored = codec::take_batch(fetched.records);
      if (stored.size() < sizeof(codec::RecordBatchHeader)) break;
      if (producer_fields(stored) != producer_fields(*sent))
        throw FatalError(fmt::format("the batch at offset {} has {}, instead of {}", offset, producer_fields(stored),
                                     producer_fields(*sent)));
    }
    if (sent != batches.end()) co_await scheduler.sleep(100ms);
  }
}

// A write that has failed may have been stored, so a step is repeated from its beginning.
Writes::Restriction Writes::with_retries(Attempt attempt) {
  co_await client_.retry([&](kafka::Freshness freshness) { return attempt_once(attempt, freshness); });
  co_return "";
}

Async<> Writes::attempt_once(Attempt attempt, kafka::Freshness freshness) {
  const auto leader = co_await client_.leader(partition_, freshness);
  co_await (this->*attempt)(leader);
}

Writes::Restriction Writes::create() {
  // The destination's default can be below its min.insync.replicas, and the topic would then take no write.
  const Replicas replicas{replication_factor_, 3};
  // A policy may demand a retention, or refuse one. The topic does not need it.
  const kafka::Configs settings{{"retention.ms", "86400000"}}, dispensable{{"retention.ms", ""}};
  co_await create_replicated(client_, topic(), 1, replicas, settings, kafka::AdminMode::apply, dispensable);
  co_await client_.offset(partition_, kafka::OffsetSpec::high_watermark);
  co_return "";
}

Async<> Writes::repeat_negative_id_at(kafka::Leader leader) {
  const std::vector<Batch> twins(2, new_batch(first_sequence));
  const auto start = co_await append_without_id(leader);
  auto end = start;
  try {
    for (const auto& batch : twins) end = co_await append(leader, batch);
  } catch (const kafka::Error& error) {
    if (is_transient(error)) throw;
    throw FatalError(
        fmt::format("this broker cannot be a destination, because it refuses such a batch: {}", error.what()));
  }
  if (end != start + std::ssize(twins))
    throw FatalError("this broker cannot be a destination, because it acknowledges both batches without storing both");
  co_await require_stored(leader, start, twins);
}

Async<> Writes::require_rejected(kafka::Leader leader, Batch batch, const char* what) {
  const auto start = co_await append_without_id(leader);
  std::optional<kafka::Error> rejection;
  try {
    co_await append(leader, std::move(batch));
  } catch (const kafka::Error& error) {
    if (is_transient(error)) throw;
    rejection = error;
  }
  const auto end = co_await append_without_id(leader);
  if (end != start + 1) throw FatalError(fmt::format("the broker stored {}", what));
  if (!rejection) throw FatalError(fmt::format("the broker acknowledged {}", what));
  // Only these errors tell the proxy that the broker has rejected what it was meant to.
  if (rejection->code() != Code::invalid_record && rejection->code() != Code::corrupt_message)
    throw FatalError(
        fmt::format("the broker rejected {} with another error than 87 or 2: {}", what, rejection->what()));
}

// The proxy refuses a batch that it has buffered by leaving it out, and any other by invalidating its header.
Async<> Writes::send_refusable_at(kafka::Leader leader) {
  auto refusable = new_batch();
  auto header = codec::load<codec::RecordBatchHeader>(refusable);
  codec::make_refusable(header);
  std::memcpy(refusable.data(), &header, sizeof header);
  co_await require_rejected(leader, refusable, "the batch");
  const Batch none;
  co_await require_rejected(leader, none, "a request without a batch");
}

Async<> Writes::recover_at(kafka::Leader leader) {
  const std::vector<Batch> last{new_batch()};
  const auto end = co_await append(leader, last.front());
  const auto reported = co_await client_.epoch_end(partition_, leader, leader.epoch);
  if (reported.offset != end)
    throw FatalError(fmt::format("the log ends at offset {}, but OffsetForLeaderEpoch says {}", end, reported.offset));
  co_await require_stored(leader, end - 1, last);
  const auto replicated = co_await client_.list_offset(partition_, leader, kafka::OffsetSpec::high_watermark);
  if (replicated != end)
    throw FatalError(fmt::format("the log ends at offset {}, but ListOffsets says {}", end, replicated));
}

Async<> Writes::send_run_at(kafka::Leader leader) {
  std::vector<Batch> batches;
  batches.reserve(run_length);
  for (std::int32_t index = 1; index <= run_length; ++index) batches.push_back(new_batch(first_sequence + index));
  const kafka::BatchRun run(batches.begin(), batches.end());
  const auto start = co_await append_without_id(leader);
  const auto last = co_await client_.produce_run(partition_, leader, run, nullptr);
  if (last.base_offset != start + run_length - 1)
    throw FatalError(fmt::format("the last batch of the run was stored after {} of the {} before it",
                                 last.base_offset - start, run_length - 1));
  co_await require_stored(leader, start, batches);
}

Writes::Restriction Writes::find_topic_id() {
  const auto metadata =
      co_await client_.retry([&](kafka::Freshness freshness) { return client_.topic(topic(), freshness); });
  if (metadata.id == mapping::TopicId()) throw FatalError("the broker's metadata has none");
  co_return "";
}

}  // namespace proxy::merge_trial
