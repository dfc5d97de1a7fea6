// What a merge with its defaults waits for, or reports, instead of losing or duplicating records in silence.
#include "codec/frame.hpp"
#include "proxy/jobs/merge/model/labels.hpp"
#include "tests/proxy/jobs/merge/foreign_copier.hpp"
#include "tests/proxy/jobs/merge/merging.hpp"

namespace standby {
namespace {

struct Exactness : Merging {
  using Merging::Merging;

  // Kills the merge when its next records are stored, and before it has committed them.
  void crash_with_uncommitted_records(const TopicPartition& from = orders, const TopicPartition& to = orders) {
    start_merge();
    run_for(20s);
    const auto end = forth.to->log_end(to);
    fill(*forth.from, from, 10);
    REQUIRE(run_until([&] { return forth.to->log_end(to) == end + 10; }));
    mirror.reset();
    REQUIRE(forth.from->committed(group(), from) < forth.from->log_end(from));
    run_for(15s);
  }

  std::vector<memory::Header> stored_headers(const TopicPartition& partition = orders) {
    std::vector<memory::Header> headers;
    auto client = admin_of(*this, b);
    for (std::int64_t offset = 0; offset < b.log_end(partition); offset = headers.back().last_offset() + 1) {
      auto fetched = clock.run(client.read(partition, {offset}));
      for (auto batch = codec::take_batch(fetched.records); !batch.empty(); batch = codec::take_batch(fetched.records))
        headers.push_back(codec::load<memory::Header>(batch));
    }
    return headers;
  }

  // Batches of 60 records, of which each has `size` random digits.
  void write_large_batches(int count, std::size_t size, codec::Compression compression) {
    for (int batch = 0; batch < count; ++batch) {
      std::vector<codec::Record> records(60);
      for (auto& record : records) {
        record = {clock.timestamp(), std::to_string(++keys), ""};
        while (record.value.size() < size) record.value += std::to_string(clock.random());
      }
      REQUIRE(a.produce("User:admin", orders, records, memory::Acks::all, {5, 0, 60 * batch, compression}));
    }
  }

  void write_chained(mapping::Region region) {
    ++keys;
    REQUIRE(a.produce("User:admin", orders, {{clock.timestamp(), std::to_string(keys), "v"}}, memory::Acks::all,
                      {mapping::layout::pack(region, {5}).value, 0, keys}));
  }

  void register_region(Cluster& cluster, const std::string& source_id, mapping::Region region) {
    const auto text = [](const mapping::Bytes& bytes) {
      return std::string(reinterpret_cast<const char*>(bytes.data()), bytes.size());
    };
    cluster.create_topic("__mirror_state", 1, 1, {{"cleanup.policy", "compact"}});
    const codec::Record record{clock.timestamp(), text(encode(mapping::RegistrationKey{region, source_id, {}})),
                               text(encode(mapping::RegistrationValue{1, {}}))};
    REQUIRE(cluster.produce("User:admin", {"__mirror_state", 0}, {record}));
  }
};

}  // namespace

TEST_CASE_METHOD(Exactness, "by default a merge sends no run, and joins Java's batches across Fetch responses") {
  a.create_topic("orders", 1, 1);
  write_large_batches(600, 270, codec::Compression::none);
  start_merge();
  std::size_t longest_run = 0;
  mirror->faults->on_run = [&](std::size_t length, memory::Time) { longest_run = std::max(longest_run, length); };
  REQUIRE(run_until([&] { return b.has_topic("orders") && b.log_end(orders) == a.log_end(orders); }));
  CHECK(longest_run == 1);
  CHECK(std::ssize(stored_headers()) <= a.size(orders) / 1'000'000 + 4);
  CHECK(merged_keys(b, orders) == merged_keys(a, orders));
  CHECK(verifies());
}

TEST_CASE_METHOD(Exactness, "large compressed batches are joined only for a distant destination") {
  const bool is_distant = GENERATE(false, true);
  network.latency_min = network.latency_max = is_distant ? 40ms : 0ms;
  a.create_topic("orders", 1, 1);
  write_large_batches(60, 3000, codec::Compression::zstd);
  REQUIRE(merge_once() == 0);
  const auto headers = stored_headers();
  const auto joined =
      std::ranges::count_if(headers, [](const auto& one) { return proxy::JoinedSpan::of(one).has_value(); });
  CHECK((joined > 0) == is_distant);
  // They are filled by their compressed size, so they take fewer requests than their records have megabytes.
  CHECK((is_distant ? headers.size() <= 10 : headers.size() == 60));
  CHECK(merged_keys(b, orders) == merged_keys(a, orders));
  CHECK(verifies());
}

TEST_CASE("a merge does not start without the permissions that it needs after a failure") {
  Exactness pair({}, secured);
  pair.create_orders();
  const auto [topic, operation, code] =
      GENERATE(std::tuple("orders", Operation::read, "not_permitted"),
               std::tuple("__mirrorpid_merges", Operation::read, "position_not_kept"),
               std::tuple("__mirrorpid_merges", Operation::write, "position_not_kept"));
  if (GENERATE(false, true)) REQUIRE(pair.merge_once() == 0);
  const auto before = merged_keys(pair.b, orders);
  pair.fill(pair.a, orders, 10);
  const auto denial = deny(mirror_user, operation, topic);
  pair.b.add_acl(denial);
  CHECK(pair.check_merge().contains("not_permitted"));
  CHECK(pair.merge_once() == 1);
  CHECK(pair.has_logged(std::string("code=") + code));
  CHECK(pair.has_logged(std::string("--topic ") + topic));
  CHECK(merged_keys(pair.b, orders) == before);
  CHECK_FALSE(pair.merge_status().is_ok());

  pair.start_merge();
  pair.run_for(1min);
  pair.b.remove_acl(denial);
  CHECK(pair.has_merged());
}

TEST_CASE("a merge that loses Read waits after a failure instead of sending again") {
  Exactness pair({}, secured);
  pair.create_orders();
  pair.start_merge();
  REQUIRE(pair.has_merged());
  const auto denial = deny(mirror_user, Operation::read, "orders");
  pair.b.add_acl(denial);
  pair.run_for(7s);
  pair.mirror->faults->decide = [&](const config::HostPort&, std::string_view api) {
    return api == "Produce" && pair.b.log_end(orders) == 10 ? memory::Fault::lose_response : memory::Fault::none;
  };
  pair.fill(pair.a, orders, 10);
  pair.run_for(1min);
  CHECK(pair.findings().contains("blocked"));
  pair.b.remove_acl(denial);
  pair.run_for(1min);
  CHECK(merged_keys(pair.b, orders) == merged_keys(pair.a, orders));
  CHECK(pair.mirror->status().total.doubts == 0);
}

TEST_CASE_METHOD(Exactness, "the search after a crash passes any amount of other producers' records") {
  create_orders();
  crash_with_uncommitted_records();
  fill(a, orders, 10);
  const std::vector<codec::Record> other{{clock.timestamp(), "other", std::string(1'000'000, 'v')}};
  for (int count = 0; count < 275; ++count) REQUIRE(b.produce("User:admin", orders, other));
  CHECK(merge_once() == 0);
  CHECK(b.log_end(orders) == 30 + 275);
  CHECK_FALSE(has_logged("stored twice"));
}

TEST_CASE_METHOD(Exactness, "a partition waits if `partitions` has changed since a crash") {
  create_orders({}, 2);
  const TopicPartition second{"orders", 1};
  crash_with_uncommitted_records(second, second);
  options().partitions = 1;
  CHECK(check_merge().contains("partitions_changed"));
  CHECK(status_codes().contains("partitions_changed"));
  CHECK(merge_once() == 1);
  CHECK(b.log_end(orders) == 10);

  options().partitions.reset();
  REQUIRE(merge_once() == 0);
  options().partitions = 1;
  fill(a, second, 10);
  CHECK(merge_once() == 0);
  CHECK(b.log_end(orders) + b.log_end(second) == 30);
}

TEST_CASE_METHOD(Exactness, "with --once a merge fails at a new doubt, and not at an old one") {
  create_orders();
  crash_with_uncommitted_records();
  b.delete_records(orders, b.log_end(orders));
  CHECK(merge_once() == 1);
  CHECK(has_logged("records may have been stored twice during this run"));
  CHECK(merge_once() == 0);
}

TEST_CASE_METHOD(Exactness, "with --once a merge checks another instance's commit against the destination's log") {
  a.create_topic("orders", 1, 1);
  b.create_topic("orders", 1, 3);
  start_merge();
  for (int count = 0; count < 2; ++count) {
    fill(a, orders, 50);
    REQUIRE(has_merged());
  }
  run_for(10s);
  // The owner keeps its partition, and cannot notice the loss.
  mirror->faults->decide = without_destination;
  b.elect_unclean(orders, 50);
  const auto once = start_mirror(*this, forth, true);
  run_for(1min);
  CHECK(once->status().partitions.empty());
  CHECK(once->status().outcome == proxy::MirrorOutcome::running);
  mirror->faults->decide = {};
  CHECK(run_until([&] { return once->status().outcome == proxy::MirrorOutcome::copied; }, 3min));
  CHECK(merged_keys(b, orders) == merged_keys(a, orders));
}

TEST_CASE_METHOD(Exactness, "status shows for how long a transaction has held one partition") {
  create_orders({}, 2);
  start_merge();
  REQUIRE(has_merged());
  REQUIRE(a.produce_in_transaction("User:admin", "open", {"orders", 1}, {{clock.timestamp(), "k", "v"}}));
  run_for(41s);
  fill(a, orders, 10);
  const auto status = merge_status();
  CHECK(status.topics.at(0).behind_ms() >= 35'000);
  CHECK(status.is_ok());
  CHECK(codes_of(status.findings.all()) == Codes{"open_transaction"});
}

TEST_CASE_METHOD(Exactness, "after a move, a partition waits if its records could be another writer's") {
  create_orders();
  const bool is_shared = GENERATE(true, false);
  start_merge();
  REQUIRE(has_merged());
  if (is_shared) fill(b, orders, 10);
  fill(a, orders, 10);
  run_for(10s);
  crash_with_uncommitted_records();
  auto& moved = add(named("moved"));
  const auto copy = mirror_route(b, moved);
  REQUIRE(copy_once(copy) == 0);
  expect(0, Verb::promote, copy);
  forth.to = &moved;
  const auto end = moved.log_end(orders);

  CHECK(merge_once() == (is_shared ? 1 : 0));
  CHECK(status_codes().contains("position_inferred"));
  CHECK(merge_status().is_ok() != is_shared);
  options().accepted = {"position_inferred"};
  CHECK(merge_once() == 0);
  CHECK(moved.log_end(orders) == end);
}

TEST_CASE_METHOD(Exactness, "two merges of one source that begin together duplicate nothing") {
  create_orders();
  auto other_route = forth;
  other_route.merge->group = "other";
  auto other = start_mirror(*this, other_route);
  run_for(std::chrono::milliseconds(GENERATE(0, 3, 10, 30)));
  start_merge();
  run_for(1min);
  CHECK(has_logged("stop one of the two"));
  REQUIRE(clock.run(other->stop()));
  other.reset();
  CHECK(has_merged());
}

TEST_CASE_METHOD(Exactness, "an operator's commit waits if a merge in another group has passed it") {
  create_orders();
  REQUIRE(merge_once() == 0);
  a.commit(group(), orders, 10);
  auto other = forth;
  other.merge->group = "other";
  fill(a, orders, 10);
  REQUIRE(copy_once(other) == 0);
  CHECK(merge_once() == 1);
  CHECK(status_codes().contains("position_reset"));
  CHECK(has_logged("orders:0@20"));
  a.commit(group(), orders, 20);
  CHECK(merge_once() == 0);
  CHECK(merged_keys(b, orders) == merged_keys(a, orders));
}

TEST_CASE("chained records wait while the source's merges may not be read") {
  Exactness pair(secured, secured);
  pair.create_orders();
  pair.write_chained({9});
  const auto denial = deny(mirror_user, Operation::read, "__mirrorpid_merges");
  pair.a.create_topic("__mirrorpid_merges", 1, 1, {{"cleanup.policy", "compact"}});
  pair.a.add_acl(denial);
  CHECK(pair.merge_once() == 1);
  CHECK(pair.has_logged("whether they would circulate"));
  CHECK(pair.b.log_end(orders) == 10);
  pair.a.remove_acl(denial);
  CHECK(pair.merge_once() == 0);
  CHECK(pair.b.log_end(orders) == 11);
}

TEST_CASE_METHOD(Exactness, "chained records wait if a direct source of the destination has their region") {
  a.create_topic("orders", 1, 1);
  const std::string upstream = GENERATE("eu", "asia");
  register_region(a, upstream, {9});
  register_region(b, "eu", {9});
  options().other_source_ids = {"eu"};
  write_chained({9});
  CHECK(merge_once() == (upstream == "eu" ? 0 : 1));
  CHECK(has_logged("code=shared_region") == (upstream != "eu"));
  options().accepted = {"shared_region"};
  CHECK(merge_once() == 0);
  CHECK(b.log_end(orders) == 1);
}

TEST_CASE_METHOD(Exactness, "a first start finds copies in other partitions of a source that exceeds its filter") {
  options().memory_max = 8 << 20;
  a.create_topic("orders", 2, 1);
  b.create_topic("orders", 3, 1);
  for (const auto& partition : {orders, TopicPartition{"orders", 1}}) fill(a, partition, 140'000);
  for (const auto& record : a.read(orders))
    if (record.offset < 100)
      REQUIRE(b.produce("User:admin", {"orders", 2}, {{record.timestamp, record.key, record.value.value()}}));
  CHECK(check_merge().contains("position_missing"));
}

}  // namespace standby
