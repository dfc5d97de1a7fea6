// The decisions of the mirror's sync tasks, and the forms that it stores.
#include "proxy/jobs/copy/model/bottleneck.hpp"
#include "proxy/jobs/copy/reading/checkpoint.hpp"
#include "proxy/jobs/copy/records/topic_record.hpp"
#include "proxy/jobs/copy/topics/adjustments.hpp"
#include "proxy/jobs/copy/topics/topic_config.hpp"
#include "proxy/jobs/mirror/sync/offset_decision.hpp"
#include "proxy/jobs/mirror/sync/seeding.hpp"
#include "tests/support/catch.hpp"

namespace proxy::mirror_sync_test {
namespace {

using namespace std::chrono_literals;
using kafka::Configs;
using kafka::FetchPressure;
using Committed = kafka::CommittedOffset;

constexpr const char* unlimited = "9223372036854775807";
constexpr mapping::TopicId first_id{{std::byte{1}}}, second_id{{std::byte{2}}};
constexpr std::string_view stored_record =
    R"({"version":3,"state":"rolling","source_cluster_id":"A","source_topic":"orders",)"
    R"("source_topic_id":"AQAAAAAAAAAAAAAAAAAAAA","destination_topic_id":"AgAAAAAAAAAAAAAAAAAAAA","adopted":true,)"
    R"("follow_log_start":false,"initial_offsets":[0,9007199254740993],"seed_ends":[7],)"
    R"("original_configs":{"segment.ms":"1000"}})";

std::optional<TopicRecord> parse_with(std::string_view piece, std::string_view replacement) {
  return parse_topic_record(std::string(stored_record).replace(stored_record.find(piece), piece.size(), replacement));
}

// One partition, sampled every second. Its backlog stays the same.
struct MonitoredLoad {
  Bottleneck run(int seconds, Bottleneck waiting_for, FetchPressure pressure = FetchPressure::none) {
    auto result = Bottleneck::none;
    auto& partition = status.partitions[{"orders", 0}];
    partition.waiting_for = waiting_for;
    for (; seconds > 0; --seconds) {
      status.total.offsets += 100;
      partition.position += 100;
      partition.source_stable = partition.position + backlog;
      result = monitor.sample(status, pressure, now += 1s, cpu_time += cpu_per_second);
    }
    return result;
  }

  std::int64_t backlog = 10'000;
  Scheduler::Duration cpu_per_second = 700ms, cpu_time{};
  Scheduler::Time now;
  MirrorStatus status;
  BottleneckMonitor monitor;
};

}  // namespace

TEST_CASE("a group's offset follows the source, up to the end of the copy") {
  using enum OffsetAction;
  CHECK(OffsetState{{100}, 60}.target() == 60);
  CHECK(OffsetState{{40}, 60}.target() == 40);
  CHECK(decide({{100}, 200}) == commit);
  CHECK(decide({{100}, 200, Committed{50}, 50}) == commit);
  CHECK(decide({{100}, 200, Committed{100}, 100}) == none);
  CHECK(decide({{100}, 60, Committed{60}, 60}) == none);
  CHECK(decide({{20}, 200, Committed{100}, 100}) == commit);  // a reset at the source
  CHECK(decide({{100}, 60, Committed{80}, 80}) == commit);    // the copy lost records
  CHECK(decide({{100, "new"}, 200, Committed{100, "old"}, 100}) == commit);
}

TEST_CASE("a group that committed at the destination is not moved") {
  using enum OffsetAction;
  CHECK(decide({{20}, 200, Committed{100}, 20}) == leave_ahead);
  CHECK(decide({{20}, 200, Committed{100}}) == leave_ahead);
  CHECK(decide({{20}, 200, Committed{100, "", 3}, 100}) == leave_ahead);
  CHECK(decide({{100}, 60, Committed{80}, 60}) == none);
  CHECK(decide({{100}, 200, Committed{10}, 100}) == leave_behind);
  CHECK(decide({{101}, 200, Committed{10}, 100}) == leave_behind);
  CHECK(decide({{100, "new"}, 200, Committed{100, "old", 3}, 100}) == none);
}

TEST_CASE("a copy gets the source's log settings and overrides, but none that change batches or replicas") {
  const kafka::TopicConfig source{{{"cleanup.policy", "delete"},
                                   {"retention.bytes", "5"},
                                   {"flush.ms", "6"},
                                   {"preallocate", "true"},
                                   {"min.insync.replicas", "2"},
                                   {"compression.type", "zstd"}},
                                  {"flush.ms", "min.insync.replicas", "compression.type"}};
  const auto desired = desired_config(source, {});
  CHECK(desired == Configs{{"cleanup.policy", "delete"},
                           {"retention.bytes", "-1"},
                           {"retention.ms", "-1"},
                           {"flush.ms", "6"},
                           {"compression.type", "producer"},
                           {"message.timestamp.type", "CreateTime"},
                           {"message.timestamp.before.max.ms", unlimited},
                           {"message.timestamp.after.max.ms", unlimited}});
  CHECK(overridden_config(source, desired) == Configs{{"retention.bytes", "5"}, {"compression.type", "zstd"}});
  CHECK(desired_config(source, {Retention::source}).at("retention.bytes") == "5");
  CHECK_FALSE(is_compacted(source));
  CHECK(number_of(source, "flush.ms", -1) == 6);
  CHECK(number_of(source, "segment.ms", -1) == -1);
}

TEST_CASE("each phase of seeding overrides its own settings") {
  const kafka::TopicConfig source{{{"cleanup.policy", "compact,delete"},
                                   {"retention.ms", "5"},
                                   {"segment.ms", "6"},
                                   {"min.cleanable.dirty.ratio", "0.5"}}};
  const kafka::TopicConfig settled{desired_config(source, {}), {"retention.ms", "retention.bytes"}};
  const auto in = [&](SeedPhase phase) {
    return desired_config(source, {Retention::none, phase == SeedPhase::writing, phase});
  };
  CHECK(is_compacted(settled));
  CHECK(config_changes(in(SeedPhase::writing), settled) ==
        Configs{{"cleanup.policy", "delete"}, {"segment.ms", unlimited}});
  CHECK(config_changes(in(SeedPhase::rolling), settled) ==
        Configs{{"segment.ms", "1"}, {"min.cleanable.dirty.ratio", "0"}});
  CHECK(config_changes(in(SeedPhase::cleaning), settled) == Configs{{"min.cleanable.dirty.ratio", "0"}});
  CHECK_FALSE(desired_config({in(SeedPhase::rolling)}, {}).contains("segment.ms"));  // the next mirror of a chain
}

TEST_CASE("an empty cleanup policy becomes unlimited retention") {
  const auto desired = desired_config({{{"cleanup.policy", ""}, {"retention.ms", "5"}}}, {});
  CHECK(desired.at("cleanup.policy") == "delete");
  CHECK(desired.at("retention.ms") == "-1");
}

TEST_CASE("a setting is changed only if its meaning differs, and the batch size is never lowered") {
  const auto changes = [](const char* key, const char* from, const char* to) {
    return config_changes({{key, to}}, {Configs{{key, from}}}).contains(key);
  };
  CHECK_FALSE(changes("cleanup.policy", "delete,compact", "compact, delete"));
  CHECK_FALSE(changes("min.cleanable.dirty.ratio", "0.0", "0"));
  CHECK_FALSE(changes("max.message.bytes", "1000", "999"));
  CHECK(changes("max.message.bytes", "999", "1000"));
  const auto* legacy = "message.timestamp.difference.max.ms";
  CHECK(config_changes({}, {Configs{{legacy, "5"}}}) == Configs{{legacy, unlimited}});
}

TEST_CASE("a setting is harmful if it deletes or alters what the source keeps") {
  const auto harms = [](const char* key, const char* current, const char* desired, const char* size_limit = "-1") {
    return harmful_setting({{key, desired}}, {{{key, current}, {"retention.bytes", size_limit}}}) == key;
  };
  CHECK(harms("retention.ms", "5", "-1"));
  CHECK_FALSE(harms("retention.ms", "-1", "5"));
  CHECK(harms("message.timestamp.type", "LogAppendTime", "CreateTime"));
  CHECK(harms("cleanup.policy", "compact", "delete"));
  CHECK(harms("cleanup.policy", "delete", "compact", "5"));
  CHECK_FALSE(harms("cleanup.policy", "delete", "compact"));
  CHECK_FALSE(harms("segment.ms", "5", "6"));
}

TEST_CASE("the numbers to try for a refused setting are the nearest first, and keep records no shorter") {
  using Numbers = std::vector<std::int64_t>;
  CHECK(candidates_for("segment.bytes", 100, "error 44 (100 is below 1024)") == Numbers{44, 1024, 1 << 30});
  CHECK(candidates_for("retention.ms", 100, "error 44 (from 1024 to 99999999999999999999)") ==
        Numbers{1024, 604800000});
  CHECK(candidates_for("retention.ms", -1, "at most 1024").empty());
  CHECK(candidates_for("flush.ms", 5, "unknown").empty());
}

TEST_CASE("an adjustment holds only for the value that was refused") {
  Adjustments adjustments;
  adjustments.add({"segment.bytes", "100", "1024"});
  adjustments.add({"segment.ms", "5", {}});
  const Configs refused{{"segment.bytes", "100"}, {"segment.ms", "5"}},
      other{{"segment.bytes", "7"}, {"segment.ms", "7"}};
  CHECK(adjustments.changes(refused, {}) == Configs{{"segment.bytes", "1024"}});
  CHECK(adjustments.differences(refused, {}) == Configs{{"segment.bytes", "1024"}, {"segment.ms", "5"}});
  CHECK(adjustments.changes(other, {}) == other);
  adjustments.review({refused});
  CHECK(adjustments.changes(refused, {}).contains("segment.ms"));
}

TEST_CASE("seeding is worth it where markers would take over a minute") {
  using enum config::Seeding;
  constexpr std::int64_t now = 1000;
  const HoleSurvey few{1000, 1000}, many{10'000, 10'000}, long_hole{10'000'000, 1};
  CHECK_FALSE(is_worth_seeding(std::vector(10, few), automatic, now));
  CHECK(is_worth_seeding(std::vector(1000, few), automatic, now));
  CHECK(is_worth_seeding({many}, automatic, now));
  CHECK(is_worth_seeding({long_hole}, automatic, now));
  CHECK(is_worth_seeding({few}, always, now));
  CHECK_FALSE(is_worth_seeding({HoleSurvey()}, always, now));
  CHECK_FALSE(is_worth_seeding({many}, never, now));
  CHECK_FALSE(is_worth_seeding({many, {.max_timestamp = now + 1}}, always, now));
}

TEST_CASE("the bottleneck is what a backlog has mostly waited for in the last seconds") {
  using enum Bottleneck;
  MonitoredLoad load;
  CHECK(load.run(2, link) == none);
  CHECK(load.run(10, link) == link);
  CHECK(load.run(1, markers) == link);
  CHECK(load.run(10, markers) == markers);
  CHECK(load.run(10, link, FetchPressure::rate) == rate);
  CHECK(load.run(10, destination, FetchPressure::memory) == destination);
  CHECK(load.run(10, link, FetchPressure::memory) == none);
  load.cpu_per_second = 900ms;
  CHECK(load.run(10, link) == cpu);
  CHECK(load.run(10, none) == none);
  load.backlog = GENERATE(0, 50);  // the mirror keeps up
  CHECK(load.run(10, link) == none);
}

TEST_CASE("a checkpoint's metadata keeps its stored form") {
  CHECK(metadata_of({5, first_id}) == "AQAAAAAAAAAAAAAAAAAAAA");
  CHECK(metadata_of({0, first_id, false}) == "AQAAAAAAAAAAAAAAAAAAAA is no copy");
  for (const auto& checkpoint : {Checkpoint{5, first_id}, Checkpoint{0, first_id, false}})
    CHECK(parse_checkpoint(checkpoint.offset, metadata_of(checkpoint)) == checkpoint);
  for (const auto* foreign : {"", "a consumer's", " is no copy", "AQAAAAAAAAAAAAAAAAAAAA ", "billing-worker-east-12"})
    CHECK_FALSE(parse_checkpoint(5, foreign));
}

TEST_CASE("a topic record keeps its stored form") {
  using enum TopicRecord::State;
  TopicRecord record{"A", "orders", first_id, second_id, rolling, true};
  record.initial_offsets = {0, 9'007'199'254'740'993};  // a double would round it
  record.original_configs = {{"segment.ms", "1000"}};
  record.seed_ends = {7};
  record.follow_log_start = false;
  CHECK(serialize(record).starts_with(stored_record.substr(0, stored_record.size() - 1)));
  CHECK(parse_topic_record(stored_record) == record);
  SECTION("the keys of promotions and reversals") {
    record.mirror = {"g", {"a.*"}, true, false};
    record.owner = "run";
    record.unfenced = {"1000", true};
    record.cutover = {{5, 0}, 20};
    record.reversed_at = {{3}, 10};
    record.generation = 2;
    record.replication_factor = 3;
    CHECK(parse_with("{", R"({"mirror":{"group":"g","groups":["a.*"],"acls":true,"quotas":false},"owner":"run",)"
                          R"("unfenced":{"value":"1000","override":true},"cutover":{"offsets":[5,0],"timestamp":20},)"
                          R"("reversed_at":{"offsets":[3],"timestamp":10},"generation":2,"replication_factor":3,)") ==
          record);
    CHECK(parse_topic_record(serialize(record)) == record);
  }
  SECTION("an unknown key is ignored") {
    CHECK(parse_with("{", R"({"later":{"a":[1]},)") == record);
  }
  SECTION("follow_log_start is optional") {
    record.follow_log_start.reset();
    CHECK(parse_with(R"("follow_log_start":false,)", "") == record);
    CHECK(parse_topic_record(serialize(record)) == record);
  }
  SECTION("seed_ends is optional") {
    record.seed_ends.clear();
    CHECK(parse_with(R"("seed_ends":[7],)", "") == record);
  }
  SECTION("the other states") {
    for (const auto& entry :
         {std::pair{padding, "padding"}, {seeding, "seeding"}, {cleaning, "cleaning"}, {mirroring, "mirroring"}}) {
      record.state = entry.first;
      CHECK(parse_with("rolling", entry.second) == record);
    }
  }
}

TEST_CASE("a topic record of a later release, or a damaged one, is not understood") {
  CHECK_FALSE(parse_with(R"("version":3)", R"("version":4)"));
  CHECK_FALSE(parse_with("rolling", "unheard_of"));
  CHECK_FALSE(parse_with(R"("adopted":true,)", ""));
  CHECK_FALSE(parse_with("[7]", R"(["7"])"));
  CHECK_FALSE(parse_with("AQAA", "?"));
  CHECK_FALSE(parse_with("}}", "}"));
  CHECK_FALSE(parse_topic_record("[]"));
}

}  // namespace proxy::mirror_sync_test
