// Faults on the way to the broker that hit a run: a series of batches that a merge sends without awaiting responses.
#include "tests/proxy/jobs/merge/merging.hpp"

namespace standby {
namespace {

using Batches = std::vector<std::vector<std::byte>>;

}  // namespace

TEST_CASE("a run that a gateway has damaged is noticed, and no record is lost") {
  Merging pair;
  pair.send_runs();
  pair.forth.maps_ids = GENERATE(true, false);
  pair.create_orders();
  pair.write_batches(pair.a, orders, 300);
  const bool swaps = GENERATE(true, false), is_refilled = GENERATE(true, false);
  pair.start_merge();
  int damaged = 0;
  pair.mirror->faults->alter_run = [&](Batches& batches) {
    if (batches.size() < 20) return;
    ++damaged;
    if (swaps) std::swap(batches[5], batches[6]);
    if (!swaps) batches.erase(batches.begin() + 5);
    if (is_refilled) pair.fill(pair.b, orders, 1);
  };
  pair.run_for(1min);
  CHECK(damaged == 1);
  CHECK(pair.findings() == Codes{"run_damaged"});
  CHECK(pair.mirror->status().total.doubts == 1);
  const auto counts = pair.verify_merge().at(0).counts;
  CHECK(counts.missing == 0);
  CHECK(counts.doubled > 0);
  CHECK(pair.merge_status().topics.at(0).doubts() == 1);
}

TEST_CASE("without pipelining every batch is acknowledged") {
  Merging pair;
  pair.options().batches = config::Batches::keep;
  pair.create_orders();
  pair.write_batches(pair.a, orders, 300);
  pair.start_merge();
  pair.mirror->faults->alter_run = [](Batches& batches) { batches.clear(); };
  CHECK(pair.has_merged());
  CHECK(pair.findings().empty());
}

TEST_CASE("records that a lowered quota makes arrive twice are counted") {
  Merging pair;
  pair.send_runs();
  pair.create_orders();
  pair.start_merge();
  REQUIRE(pair.has_merged());
  pair.write_batches(pair.a, orders, 200);
  while (pair.b.log_end(orders) < 15) pair.run_for(1ms);
  pair.mirror->faults->run_pause = GENERATE(1s, 40s);
  pair.run_for(20s);
  pair.mirror->faults->run_pause = {};
  pair.run_for(5min);
  const auto counts = pair.verify_merge().at(0).counts;
  CHECK(counts.missing == 0);
  CHECK((counts.doubled > 0) == (pair.mirror->status().total.doubts > 0));
}

TEST_CASE("a merge counts a doubt if its source is recreated while it watches for a late request") {
  Merging pair;
  pair.create_orders();
  pair.start_merge();
  REQUIRE(pair.has_merged());
  pair.mirror->faults->decide = [is_lost = false](const config::HostPort&, std::string_view api) mutable {
    return api == "Produce" && !std::exchange(is_lost, true) ? memory::Fault::lose_request : memory::Fault::none;
  };
  pair.write_batches(pair.a, orders, 1);
  REQUIRE(pair.has_merged());
  const bool is_watching = GENERATE(true, false);
  pair.run_for(is_watching ? 1min : 11min);
  const auto merged = pair.b.log_end(orders);
  pair.a.delete_topic("orders");
  pair.create_orders();
  REQUIRE(pair.run_until([&] { return pair.b.log_end(orders) > merged; }, 3min));
  CHECK(pair.has_logged("records may be stored twice") == is_watching);
}

TEST_CASE("the watch for a late request does not end at an empty response") {
  Merging pair;
  pair.create_orders();
  pair.start_merge();
  REQUIRE(pair.has_merged());
  pair.mirror->faults->decide = [is_lost = false](const config::HostPort&, std::string_view api) mutable {
    return api == "Produce" && !std::exchange(is_lost, true) ? memory::Fault::lose_request : memory::Fault::none;
  };
  pair.write_batches(pair.a, orders, 1);
  REQUIRE(pair.has_merged());
  const auto is_watching = [&] {
    return !proxy::parse_commit(pair.a.commits(pair.group()).at(orders)).details.value().watches.empty();
  };
  pair.b.withholds_records = [](const TopicPartition& partition, std::int64_t) { return partition == orders; };
  pair.write_batches(pair.a, orders, 1);
  pair.run_for(11min);
  CHECK(is_watching());
  pair.b.withholds_records = nullptr;
  pair.run_for(1min);
  CHECK_FALSE(is_watching());
}

TEST_CASE("a topic that is recreated under a merge gets each record once, in order") {
  Merging pair({}, memory::as_kafka_3_9({}));
  pair.create_orders();
  pair.start_merge();
  REQUIRE(pair.has_merged());
  pair.run_for(3s);
  pair.b.delete_topic("orders");
  pair.b.create_topic("orders", 1, 1);
  pair.write_batches(pair.a, orders, 1);
  CHECK(pair.has_merged());
}

TEST_CASE("a search that passes swapped batches counts its doubt before it advances") {
  Merging pair;
  pair.send_runs();
  pair.a.create_topic("orders", 1, 1);
  for (int producer = 0; producer < 9; ++producer) pair.write_batches(pair.a, orders, 1, producer);
  pair.start_merge();
  pair.mirror->faults->alter_run = [](auto& batches) { std::swap(batches.front(), batches.back()); };
  while (merged_keys(pair.b, orders).size() < 9) pair.run_for(100us);
  pair.mirror.reset();
  pair.start_merge();
  while (!pair.mirror->status().partitions.contains(orders) || pair.mirror->status().partitions.at(orders).position < 2)
    pair.run_for(1ms);
  CHECK(pair.mirror->status().total.doubts == 1);
}

}  // namespace standby
