#include "tests/memory/contract/contract.hpp"

namespace contract {
namespace {

constexpr auto stopped = Site::stoppable_broker;

// Of a topic with one partition at each broker.
TopicPartition led_by_stoppable(Contract& test, TopicPartition partition) {
  while (test.leader(partition).node != stopped) ++partition.partition;
  return partition;
}

std::int32_t in_sync(Contract& test, const TopicPartition& partition) {
  const auto topic = test.await(test.admin.topic(partition.topic, Freshness::refreshed));
  return topic.in_sync_counts.at(static_cast<std::size_t>(partition.partition));
}

}  // namespace

// One case, because a real broker takes long to start.
TEST_CASE_METHOD(Contract, "a stopped broker leaves the ISR, hands over or takes down its partitions, and returns") {
  const auto strict = led_by_stoppable(*this, create("strict", {{"min.insync.replicas", "3"}}, {3, 3}));
  const auto lenient = led_by_stoppable(*this, create("lenient", {{"min.insync.replicas", "2"}}, {3, 3}));
  const auto single = led_by_stoppable(*this, create("single", {{"min.insync.replicas", "99"}}, {3, 1}));
  const TopicPartition unmoved{"lenient", (lenient.partition + 1) % 3};
  for (const auto& partition : {strict, lenient, single}) CHECK(append(partition, batch(2)) == 0);
  const auto before = leader(strict);
  // A follower learns the high watermark with its next Fetch, and as a leader under min ISR it could never raise it.
  at_every_broker([&](std::int32_t node) {
    return await(admin.fetch(strict, {node, before.epoch, before.topic_id}, {0})).high_watermark == 2;
  });

  site->stop_broker();
  REQUIRE(eventually([&] {
    return in_sync(*this, strict) == 2 && in_sync(*this, lenient) == 2 && in_sync(*this, unmoved) == 2 &&
           !admin.metadata().brokers.contains(stopped);
  }));
  CHECK(error_of(admin.leader(single, Freshness::refreshed)) == Code::leader_not_available);
  CHECK(admin.metadata().topics.at("single").leaders.at(static_cast<std::size_t>(single.partition)).node == -1);
  CHECK(in_sync(*this, single) == (release == Release::kafka_3_9 ? 1 : 0));
  CHECK(leader(unmoved).epoch == 0);

  // The new leader has a new epoch.
  const auto after = leader(strict);
  CHECK(after.node != stopped);
  CHECK(after.epoch == before.epoch + 1);
  for (const auto& partition : {strict, lenient})
    REQUIRE(eventually([&] { return offset(partition, OffsetSpec::log_end) == 2; }));
  CHECK(error_of(admin.fetch(strict, {after.node, before.epoch, after.topic_id}, {0})) == Code::fenced_leader_epoch);
  CHECK(append(lenient, batch(1)) == 2);
  const auto ended = await(admin.epoch_end(lenient, leader(lenient), 0));
  CHECK(std::tuple(ended.epoch, ended.offset) == std::tuple(0, 2));
  CHECK(await(admin.epoch_end(lenient, leader(lenient), 1)).offset == 3);
  CHECK(await(admin.epoch_end(lenient, leader(lenient), 2)).offset == -1);
  const auto diverged = await(admin.read(lenient, {.offset = 3, .last_fetched_epoch = 0})).diverging_epoch.value();
  CHECK(std::tuple(diverged.epoch, diverged.offset) == std::tuple(0, 2));

  // Under min ISR, nothing is appended with acks=all, and the high watermark stays.
  CHECK(error_of(produce(strict, batch(1))) == Code::not_enough_replicas);
  CHECK(error_of(produce(strict, corrupted(batch(1)))) == Code::not_enough_replicas);
  CHECK(error_of(write_markers(strict, {7, 0, 0, 1, 1})) == Code::not_enough_replicas);
  site->produce_with_acks_1(strict);
  CHECK(offset(strict, OffsetSpec::log_end) == 3);
  CHECK(await(admin.epoch_end(strict, after, after.epoch)).offset == 3);
  CHECK(offset(strict, OffsetSpec::high_watermark) == 2);
  CHECK(offsets(strict) == Offsets{0, 1});

  // The stopped broker still counts for the placement of replicas.
  create("placed", {}, {1, 3});
  CHECK(in_sync(*this, {"placed", 0}) == 2);

  site->start_broker();
  CHECK(eventually([&] { return in_sync(*this, strict) == 3 && offset(strict, OffsetSpec::high_watermark) == 3; }));
  CHECK(leader(strict) == after);
  CHECK(eventually([&] { return offsets(single) == Offsets{0, 1}; }));
  CHECK(leader(single).epoch == 2);
}

}  // namespace contract
