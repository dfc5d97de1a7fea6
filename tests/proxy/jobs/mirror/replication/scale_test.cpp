// Many real replicators in one instance, on logs that take next to no time or memory.
#include <fmt/format.h>
#include <malloc.h>

#include "codec/frame.hpp"
#include "proxy/jobs/mirror/replication/partition_replicator.hpp"
#include "tests/proxy/jobs/mirror/replication/world.hpp"
#include "tests/support/catch.hpp"

namespace simulation {
namespace {

using kafka::Leader;
using proxy::Async;

constexpr auto round_trip = 10ms;
constexpr mapping::Region region{7};
constexpr mapping::TopicId topic_id{{std::byte{1}}};
constexpr Offset source_end = 4;

// Every source partition has two records, a marker and a record. Every copy has the first record already.
struct Clusters {
  Clusters() {
    for (Offset offset = 0; offset < source_end; ++offset) {
      Batch batch{offset == 2 ? Batch::Type::commit : Batch::Type::plain, proxy::OwnId(region).producer_id()};
      batch.from = offset;
      batch.to = offset + 1;
      batch.leader_epoch = 0;
      if (!batch.is_marker()) batch.records = {{offset, 1000, Record::content_of('k', "value", "")}};
      batches.push_back(batch.bytes());
    }
  }

  Time now{1h};
  Clock clock{now};
  std::vector<Bytes> batches;
  std::size_t calls = 0;
};

class LightLog final : public proxy::SourceLog, public proxy::DestinationLog {
 public:
  LightLog(Clusters& clusters, Offset end) : clusters_(clusters), end_(end) {}

  Async<Leader> leader(kafka::Freshness) override { return respond(Leader{0, 0, topic_id}); }
  Async<Offset> list_offset(Leader, kafka::OffsetSpec spec) override {
    return respond(spec == kafka::OffsetSpec::log_start ? 0 : end_);
  }
  Async<Offset> offset_at(Leader, std::int64_t) override { throw std::logic_error("unexpected request"); }
  Async<kafka::EpochEnd> epoch_end(Leader, std::int32_t) override { return respond(kafka::EpochEnd{0, end_}); }
  Async<kafka::Fetched> fetch(Leader, kafka::FetchRequest request) override {
    ++clusters_.calls;
    co_await clusters_.clock.sleep(request.offset < end_ ? round_trip : kafka::idle_fetch_interval);
    co_return read(request.offset);
  }
  Async<std::optional<proxy::Checkpoint>> checkpoint() override {
    return respond(std::optional(proxy::Checkpoint{1, topic_id}));
  }
  Async<std::vector<kafka::ProducerState>> producers(Leader) override {
    return respond(std::vector<kafka::ProducerState>{{proxy::OwnId(region).producer_id(), 0, 0, -1}});
  }
  Async<kafka::Produced> produce(Leader, std::span<const std::byte> batch, kafka::SendGuard) override {
    return respond(
        kafka::Produced{std::exchange(end_, end_ + codec::load<codec::RecordBatchHeader>(batch).record_count)});
  }
  Async<> write_markers(Leader, kafka::Markers markers, kafka::SendGuard) override {
    end_ += markers.count;
    co_await respond(end_);
  }
  Async<> write_pipelined(Leader, kafka::PipelinedWrite, kafka::SendGuard) override {
    throw std::logic_error("unexpected request");
  }
  Async<> delete_records(Leader, Offset) override { throw std::logic_error("unexpected request"); }
  Async<proxy::Subscribers> subscribers() override { throw std::logic_error("unexpected request"); }

 private:
  template <typename T>
  Async<T> respond(T value) {
    ++clusters_.calls;
    co_await clusters_.clock.sleep(round_trip);
    co_return value;
  }

  kafka::Fetched read(Offset from) const {
    const auto bytes = std::make_shared<Bytes>();
    for (; from < end_; ++from) {
      const auto& batch = clusters_.batches.at(static_cast<std::size_t>(from));
      bytes->insert(bytes->end(), batch.begin(), batch.end());
    }
    return {end_, end_, 0, {}, *bytes, bytes, {}, true};
  }

  Clusters& clusters_;
  Offset end_;
};

std::size_t heap_size() {
  const auto info = mallinfo2();
  return info.uordblks + info.hblkhd;
}

// Of one phase, per partition.
struct Cost {
  double calls;
  std::size_t peak_heap, final_heap;
};

std::array<Cost, 2> measure(std::size_t partitions) {
  Clusters clusters;
  // All partitions compare at once, which is the worst case for memory.
  proxy::Semaphore comparisons(clusters.clock, SIZE_MAX / 2);
  proxy::ReplicationContext context{clusters.clock, region, comparisons, {}, {}, {}};
  context.lease = [] { return std::optional<std::uint64_t>(1); };
  context.random = [] { return 0U; };
  std::string last_message;
  context.log = [&](proxy::log::Level, std::string_view message, proxy::log::Fields) { last_message = message; };
  const auto settings = std::make_shared<proxy::TopicSettings>();
  settings->source_id = settings->destination_id = topic_id;
  std::vector<std::unique_ptr<proxy::PartitionReplicator>> replicators(partitions);

  const auto baseline = heap_size();
  auto cpu_time = std::clock();
  std::int32_t index = 0;
  for (auto& replicator : replicators)
    replicator = std::make_unique<proxy::PartitionReplicator>(
        proxy::PartitionLink{context,
                             {"orders", index++},
                             settings,
                             std::make_unique<LightLog>(clusters, source_end),
                             std::make_unique<LightLog>(clusters, 1)});
  const auto run = [&](const char* phase, Duration duration) {
    Cost cost{};
    for (const auto end = clusters.now + duration; clusters.now < end;) {
      clusters.now = std::min(end, clusters.clock.run_due());
      const auto sampled_at = std::clock();
      cost.final_heap = (heap_size() - baseline) / partitions;
      cost.peak_heap = std::max(cost.peak_heap, cost.final_heap);
      cpu_time += std::clock() - sampled_at;  // mallinfo2() walks the free lists
    }
    cost.calls = static_cast<double>(std::exchange(clusters.calls, 0)) / static_cast<double>(partitions);
    fmt::print("{:6} partitions, {:16}: {:5} ms CPU; each {:.1f} calls, heap {} bytes at the peak, {} at the end\n",
               partitions, phase, (std::clock() - cpu_time) * 1000 / CLOCKS_PER_SEC, cost.calls, cost.peak_heap,
               cost.final_heap);
    cpu_time = std::clock();
    CHECK(std::ranges::all_of(
        replicators, [](const auto& one) { return one->status().position == source_end && one->status().lag() == 0; }));
    CAPTURE(last_message);
    CHECK(last_message.empty());
    return cost;
  };
  return {run("recover and copy", 1s), run("idle for 20 s", 20s)};
}

}  // namespace

// Hidden because sanitizers replace the allocator, so only the release build measures anything.
TEST_CASE("a partition takes under 10 KB and the same calls, however many there are", "[.scale]") {
  fmt::print("a PartitionReplicator itself has {} bytes\n", sizeof(proxy::PartitionReplicator));
  const std::array runs{measure(1000), measure(10'000), measure(100'000)};
  for (const auto& phases : runs)
    for (std::size_t i = 0; i < phases.size(); ++i) {
      CHECK(phases[i].final_heap > sizeof(proxy::PartitionReplicator));
      CHECK(phases[i].peak_heap < 10'000);
      CHECK(phases[i].calls <= runs.front()[i].calls);
      CHECK(phases[i].calls < 30);
    }
}

}  // namespace simulation
