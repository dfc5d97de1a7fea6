// Destinations that are not Apache Kafka: what the trial says, and what a mirror then does.
#include <fmt/format.h>

#include "proxy/jobs/mirror/trial/trial.hpp"
#include "tests/proxy/jobs/world/pair.hpp"

namespace standby {
namespace {

namespace trial = proxy::trial;
using kafka::Code;
using kafka::Configs;
using Reason = std::optional<std::string>;
using Outcomes = std::map<std::string, std::string>;

const memory::Options without_markers{.features = {.has_markers = false}};

bool has_scratch_topic(const Cluster& cluster) {
  return std::ranges::any_of(cluster.topics(),
                             [](const auto& name) { return name.starts_with(trial::scratch_prefix); });
}

trial::Verdict try_destination(Pair& pair, std::function<bool()> is_interrupted = [] { return false; }) {
  Clients clients(pair, pair.forth);
  return pair.clock.run(trial::run_trial(pair.forth.config, clients.destination, std::move(is_interrupted)));
}

// The steps that do not simply work.
Outcomes shortfalls(Pair& pair) {
  Outcomes outcomes;
  for (const auto& result : try_destination(pair).results) {
    if (result.outcome == trial::Outcome::works) continue;
    UNSCOPED_INFO(result.detail);
    outcomes[result.step.name] = name_of(result.outcome);
  }
  REQUIRE_FALSE(has_scratch_topic(pair.b));
  return outcomes;
}

// Ten records, a hole at offset 10, and ten more.
void create_orders_with_hole(Pair& pair) {
  pair.create_orders();
  pair.a.append_aborted(orders, 2);
  pair.fill(pair.a, orders, 10);
}

void create_cleaned_orders(Pair& pair) {
  pair.forth.config.seeding = config::Seeding::always;
  pair.create_orders(
      {{"cleanup.policy", "compact,delete"}, {"segment.ms", "60000"}, {"min.cleanable.dirty.ratio", "0.01"}});
  pair.keys = 5;
  pair.fill(pair.a, orders, 10);
  pair.run_for(2min);
  pair.fill(pair.a, orders, 1);
  REQUIRE(pair.run_until([&] { return pair.a.read(orders).size() == 16; }));
  pair.run_for(1s);
}

// Counts the mirror's requests of one API during ten minutes.
int count_requests(Pair& pair, std::string_view wanted) {
  int count = 0;
  pair.mirror->faults->decide = [&](const config::HostPort&, std::string_view api) {
    if (api == wanted) ++count;
    return memory::Fault::none;
  };
  pair.run_for(10min);
  pair.mirror->faults->decide = nullptr;
  return count;
}

}  // namespace

TEST_CASE("every step of the trial works on Apache Kafka") {
  Pair pair({}, GENERATE(memory::Options(), memory::as_kafka_3_9({})));
  CHECK(shortfalls(pair).empty());
  CHECK(pair.b.topics().empty());
}

TEST_CASE("a trial that is interrupted at any moment removes its topic") {
  Pair pair;
  const auto at = pair.clock.now() + GENERATE(range(0, 12)) * 250ms;
  const auto verdict = try_destination(pair, [&] { return pair.clock.now() >= at; });
  CHECK(verdict.is_interrupted);
  CHECK_FALSE(verdict.has_passed(trial::steps::settings));
  pair.run_for(1min);
  CHECK_FALSE(has_scratch_topic(pair.b));
}

TEST_CASE("a trial removes only the topics of trials that were killed long ago") {
  Pair pair;
  const auto name = [&](std::int64_t age, const char* suffix) {
    return fmt::format("{}{}{}", trial::scratch_prefix, pair.clock.timestamp() - age, suffix);
  };
  const std::set kept{name(1000, "_0123abcd"), name(7'200'000, "_mine")};
  for (const auto& topic : kept) pair.b.create_topic(topic, 1, 1);
  pair.b.create_topic(name(7'200'000, "_0123abcd"), 1, 1);
  try_destination(pair);
  const auto topics = pair.b.topics();
  CHECK(std::set(topics.begin(), topics.end()) == kept);
}

TEST_CASE("a trial creates no topic that it may not delete") {
  Pair pair(secured, secured);
  pair.b.add_acl(deny(mirror_user, Operation::remove, "*"));
  CHECK_THROWS_WITH(try_destination(pair), mentions("--operation Delete") && mentions("--topic __mirrorpid_trial_"));
  CHECK_FALSE(has_scratch_topic(pair.b));
}

TEST_CASE("a destination without markers takes a topic without holes, which need not begin at 0") {
  Pair pair({}, without_markers);
  CHECK(shortfalls(pair) == Outcomes{{"markers", "fails"}, {"seeding", "skipped"}, {"seal", "fails"}});
  pair.create_orders();
  pair.a.delete_records(orders, 10);
  pair.fill(pair.a, orders, 10);
  CHECK_THAT(pair.dry_run(pair.forth).text(), mentions("does not offer WriteTxnMarkers"));
  pair.start();
  CHECK(pair.status(pair.forth).notes.contains("missing_api"));
  pair.expect_status({});
  const auto verb = GENERATE(Verb::promote, Verb::promote_unfenced, Verb::forced_failover);
  CHECK_THAT(pair.expect(0, verb, pair.forth),
             mentions(verb == Verb::promote ? "does not offer WriteTxnMarkers" : "could still be appended"));
  CHECK(pair.record(pair.b, "orders").value().cutover.offsets == std::vector<std::int64_t>{20});
}

TEST_CASE("a partition stops at its first hole if markers are missing or refused") {
  const auto code = GENERATE(Code::none, Code::invalid_topic, Code::invalid_producer_epoch);
  Pair pair({}, code == Code::none ? without_markers : memory::Options());
  if (code != Code::none) pair.b.refused_apis["WriteTxnMarkers"] = code;
  CHECK(shortfalls(pair).at("markers") == "fails");
  create_orders_with_hole(pair);
  pair.mirror = start_mirror(pair, pair.forth);
  REQUIRE(pair.run_until([&] { return pair.has_logged("stopped orders-0"); }, 2min));
  CHECK(pair.b.log_end(orders) == 10);
  CHECK(count_requests(pair, "WriteTxnMarkers") == 0);
  CHECK_THAT(pair.expect_status({"blocked", "incomplete_copy"}), mentions("offset 10") && mentions("WriteTxnMarkers"));
  CHECK_THAT(pair.expect(3, Verb::promote, pair.forth), mentions("offset 10"));
}

TEST_CASE("after --once has stopped at a hole, status and promote give that reason") {
  Pair pair({}, without_markers);
  create_orders_with_hole(pair);
  CHECK(pair.copy_once(pair.forth) != 0);
  pair.run_for(1min);
  CHECK_THAT(pair.expect_status({"blocked", "incomplete_copy", "not_running"}),
             mentions("the last mirror had stopped it: offset 10"));
  CHECK_THAT(pair.expect(1, Verb::promote, pair.forth), mentions("orders-0 cannot be copied: offset 10"));
  CHECK(pair.a.accepts_writes("User:admin", orders));
}

TEST_CASE("a destination without markers is not seeded") {
  const bool is_offered = GENERATE(false, true);
  Pair pair({}, is_offered ? memory::Options() : without_markers);
  pair.b.refused_apis["WriteTxnMarkers"] = Code::invalid_topic;
  create_cleaned_orders(pair);
  CHECK(pair.copy_once(pair.forth) != 0);
  CHECK(pair.has_logged("not seeded, because"));
  CHECK(pair.b.read(orders).size() == 5);
}

TEST_CASE("mirror --once ends when a partition stops during seeding") {
  Pair pair;
  pair.b.refused_apis["WriteTxnMarkers"] = Code::invalid_producer_epoch;
  create_cleaned_orders(pair);
  pair.a.add_partitions("orders", 2);
  pair.fill(pair.a, {"orders", 1}, 10);
  const auto began_at = pair.clock.now();
  CHECK(pair.copy_once(pair.forth) != 0);
  CHECK(pair.has_logged("stopped orders-0"));
  CHECK(pair.clock.now() < began_at + 2min);
}

TEST_CASE("a partition stops if its producer id is always refused, and waits for a setting") {
  Pair pair;
  pair.create_orders();
  pair.start();
  const bool is_setting = GENERATE(false, true);
  pair.b.refused_apis["Produce"] = is_setting ? Code::invalid_timestamp : Code::unknown_producer_id;
  CHECK(shortfalls(pair).at("records") == "fails");
  pair.fill(pair.a, orders, 10);
  pair.run_for(2min);
  CHECK(pair.has_logged("stopped orders-0: every attempt to copy offset 10 was refused") != is_setting);
  pair.b.refused_apis.clear();
  pair.run_for(1min);
  CHECK(pair.b.log_end(orders) == (is_setting ? 20 : 10));
}

TEST_CASE("without DeleteRecords, markers advance a copy and it keeps the source's retention") {
  Pair pair({}, {.features = {.has_delete_records = false}});
  CHECK(shortfalls(pair) == Outcomes{{"padding", "fails"}, {"seeding", "fails"}});
  pair.create_orders({{"cleanup.policy", GENERATE("delete", "compact,delete")}, {"retention.ms", "86400000"}});
  pair.a.delete_records(orders, 10);
  pair.fill(pair.a, orders, 10);
  pair.start();
  CHECK(pair.b.read(orders).size() == 10);
  CHECK(pair.b.topic_config("orders").value("retention.ms") == "86400000");
  CHECK(count_requests(pair, "DeleteRecords") == 0);
  pair.expect_status({});
  pair.expect(0, Verb::promote, pair.forth);
}

TEST_CASE("closed connections and server errors end --once, but a service continues when they do") {
  Pair pair;
  const std::string api = GENERATE("DeleteRecords", "WriteTxnMarkers");
  pair.b.refused_apis[api] = GENERATE(Code::no_response, Code::unknown_server_error);
  CHECK(shortfalls(pair).at(api == "DeleteRecords" ? "padding" : "markers") == "fails");
  create_orders_with_hole(pair);
  pair.a.delete_records(orders, 5);
  const auto began_at = pair.clock.now();
  CHECK(pair.copy_once(pair.forth) != 0);
  CHECK(pair.clock.now() < began_at + 2min);
  pair.mirror = start_mirror(pair, pair.forth);
  pair.run_for(5min);
  pair.b.refused_apis.clear();
  CHECK(pair.has_copy(pair.a, pair.b));
}

TEST_CASE("a step that fails while a broker does has no result") {
  Pair pair;
  const auto verdict = try_destination(pair, [&] {
    const auto topics = pair.b.topics();
    if (!topics.empty() && pair.b.topic_config(topics[0]).value("segment.ms") == "1" && pair.b.is_running(3))
      pair.b.stop_broker(3);
    return false;
  });
  CHECK(std::ranges::count(verdict.results, trial::Outcome::unknown, &trial::StepResult::outcome) > 0);
  CHECK(std::ranges::count(verdict.results, trial::Outcome::fails, &trial::StepResult::outcome) == 0);
}

TEST_CASE("old records of a compacted topic survive a policy that caps the retention") {
  Pair pair;
  pair.b.topic_policy = [](const std::string& topic, const Configs& configs) -> Reason {
    const auto retention = proxy::number_of({configs}, "retention.ms", 1);
    const bool is_capped = topic == "orders" || topic.starts_with(trial::scratch_prefix);
    return is_capped && (retention < 0 || retention > 259'200'000) ? "no" : Reason();
  };
  CHECK(shortfalls(pair) == Outcomes{{"create", "limited"}, {"policy", "fails"}, {"seeding", "skipped"}});
  pair.create_orders({{"cleanup.policy", "compact,delete"}, {"retention.ms", "86400000"}});
  pair.a.delete_records(orders, 10);
  pair.a.alter_config("orders", {{{"cleanup.policy", "compact"}}});
  pair.fill(pair.a, orders, 50, pair.clock.timestamp() - 30 * 86'400'000LL);
  pair.start();
  pair.run_for(1min);
  CHECK(pair.has_logged("not padded, because its temporary settings are refused"));
  CHECK(pair.b.read(orders).size() == 50);
}

TEST_CASE("a setting that another tool undoes is set again") {
  Pair pair;
  pair.create_orders();
  pair.start();
  const auto ends_at = pair.clock.now() + GENERATE(as<memory::Duration>(), 0s, 2min);
  int undone = 0;
  pair.run_until([&] {
    if (pair.b.topic_config("orders").value("retention.ms") == "-1") {
      pair.b.alter_config("orders", {{{"retention.ms", "604800000"}}});
      ++undone;
    }
    return undone > 1 && pair.clock.now() >= ends_at;
  });
  const bool was_persistent = undone > 2;
  pair.fill(pair.a, orders, 10);
  pair.run_for(was_persistent ? 7min : 1min);
  CHECK(pair.b.topic_config("orders").value("retention.ms") == "-1");
  CHECK(pair.b.log_end(orders) == 20);
}

TEST_CASE("refused settings are found although the error lists the allowed ones") {
  Pair pair;
  pair.b.topic_policy = [](const std::string&, const Configs& configs) -> Reason {
    constexpr std::string_view allowed =
        " cleanup.policy compression.type max.message.bytes message.timestamp.type retention.bytes retention.ms ";
    for (const auto& entry : configs)
      if (allowed.find(" " + entry.first + " ") == std::string_view::npos) return "use only" + std::string(allowed);
    return std::nullopt;
  };
  CHECK(shortfalls(pair) == Outcomes{{"create", "limited"}, {"seeding", "fails"}, {"settings", "limited"}});
  const bool is_compacted = GENERATE(false, true);
  pair.create_orders({{"cleanup.policy", is_compacted ? "compact" : "delete"}, {"delete.retention.ms", "172800000"}});
  CHECK(pair.dry_run(pair.forth).exit_code == (is_compacted ? 3 : 0));
  if (is_compacted) {
    CHECK(pair.copy_once(pair.forth) != 0);
    CHECK(pair.has_logged("delete.retention.ms=172800000 is refused, and records could be lost"));
    return;
  }
  pair.start();
  CHECK(pair.has_logged("segment.bytes=1073741824, segment.ms=604800000, so they are dropped"));
  CHECK(count_requests(pair, "IncrementalAlterConfigs") == 0);
  pair.expect_status({});
  pair.expect(0, Verb::promote, pair.forth);
}

TEST_CASE("a limit is found although the error does not name it") {
  Pair pair;
  pair.b.topic_policy = [](const std::string&, const Configs& configs) -> Reason {
    const kafka::TopicConfig config{configs};
    const bool is_allowed = proxy::number_of(config, "segment.bytes", INT32_MAX) >= 52'428'800 &&
                            proxy::number_of(config, "max.message.bytes", 0) <= 8'388'608;
    return is_allowed ? Reason() : "no";
  };
  pair.create_orders({{"segment.bytes", "1048576"}, {"max.message.bytes", "20000000"}});
  pair.start();
  CHECK(pair.b.topic_config("orders").value("segment.bytes") == "52428800");
  CHECK(pair.b.topic_config("orders").value("max.message.bytes") == "8388608");
  CHECK(pair.b.topic_config("__mirrorpid_topics").value("segment.bytes") == "52428800");
}

TEST_CASE("a policy that demands a limited retention gets the source's") {
  Pair pair;
  pair.b.topic_policy = [](const std::string& topic, const Configs& configs) -> Reason {
    return topic.starts_with("__") || proxy::number_of({configs}, "retention.ms", -1) > 0 ? Reason() : "no";
  };
  pair.create_orders({{"retention.ms", "86400000"}});
  pair.start();
  CHECK(pair.b.topic_config("orders").value("retention.ms") == "86400000");
}

TEST_CASE("the mirror's own topics get a limit on their segments' age where their size cannot be set") {
  Pair pair;
  pair.b.topic_policy = [](const std::string&, const Configs& configs) {
    return configs.contains("segment.bytes") ? Reason("no") : Reason();
  };
  pair.create_orders();
  pair.start();
  CHECK(pair.b.topic_config("__mirrorpid_progress").value("max.compaction.lag.ms") == "3600000");
}

TEST_CASE("an ignored setting is not altered again, and rules out seeding") {
  Pair pair;
  pair.b.ignored_settings = {GENERATE("min.cleanable.dirty.ratio", "segment.ms")};
  CHECK(shortfalls(pair) == Outcomes{{"seeding", "fails"}, {"settings", "limited"}});
  create_cleaned_orders(pair);
  pair.start();
  CHECK(pair.has_logged("not seeded, because the destination accepts but ignores"));
  CHECK(pair.b.topic_config("orders").value("segment.ms") != "1");
  CHECK(pair.b.topic_config("orders").value("min.cleanable.dirty.ratio") != "0");
  CHECK(count_requests(pair, "IncrementalAlterConfigs") == 0);
  pair.expect(0, Verb::promote, pair.forth);
}

TEST_CASE("nothing is written under an ignored setting that would lose records") {
  Pair pair;
  pair.b.ignored_settings = {"retention.ms"};
  CHECK(shortfalls(pair).at("create") == "fails");
  pair.create_orders();
  CHECK(pair.copy_once(pair.forth) != 0);
  CHECK(pair.has_logged("it must be -1, which the destination does not take"));
  CHECK(pair.b.log_end(orders) == 0);
}

TEST_CASE("a promotion finishes if the destination ignores a restored setting, and says so") {
  Pair pair;
  pair.b.ignored_settings = {"compression.type"};
  pair.create_orders({{"compression.type", "lz4"}});
  pair.start();
  CHECK_THAT(pair.expect(0, GENERATE(Verb::promote, Verb::forced_failover), pair.forth),
             mentions("compression.type is producer instead of lz4"));
}

TEST_CASE("both cleanup policies are reached in two steps where one is refused") {
  Pair pair;
  pair.b.refuses_change = [](const Configs& before, const Configs& changes) {
    const kafka::TopicConfig wanted{changes};
    return !proxy::is_compacted({before}) && proxy::is_compacted(wanted) && proxy::has_delete_policy(wanted);
  };
  CHECK(shortfalls(pair).empty());
  create_cleaned_orders(pair);
  pair.start();
  CHECK(pair.b.read(orders).size() == 16);
  CHECK(pair.b.topic_config("orders").value("cleanup.policy") == "compact,delete");
}

TEST_CASE("a copy keeps its policy if both are never allowed, and the dry run says so") {
  Pair pair;
  pair.create_orders();
  pair.start();
  pair.mirror.reset();
  pair.b.refuses_change = [](const Configs&, const Configs& changes) {
    return proxy::is_compacted({changes}) && proxy::has_delete_policy({changes});
  };
  pair.a.alter_config("orders", {{{"cleanup.policy", "compact,delete"}}});
  CHECK(pair.dry_run(pair.forth).exit_code == 3);
  CHECK(pair.copy_once(pair.forth) != 0);
  CHECK(pair.b.topic_config("orders").value("cleanup.policy") == "delete");
}

TEST_CASE("a source that checks the CRC before the size is fenced, with a warning") {
  Pair pair;
  const bool is_crc_first = GENERATE(true, false);
  pair.a.checks_crc_first = pair.b.checks_crc_first = is_crc_first;
  CHECK(shortfalls(pair).empty());
  pair.create_orders();
  pair.start();
  const auto text = pair.expect(0, Verb::promote, pair.forth);
  CHECK((text.contains("no probe can confirm it")) == is_crc_first);
  CHECK_FALSE(pair.a.accepts_writes("User:admin", orders));
}

}  // namespace standby
