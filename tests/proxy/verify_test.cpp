#include "proxy/mirror/verify/comparison.hpp"
#include "tests/support/catch.hpp"

namespace proxy::verification {
namespace {

constexpr std::int64_t now = 10'000, old = 1'000, recent = 9'999;
constexpr CleanupRules compacted{.is_compacted = true, .delete_retention_ms = 5'000};

RecordDigest value_at(std::int64_t offset, char key, std::int64_t timestamp = old) {
  return {offset, timestamp, {static_cast<std::byte>(key)}, {static_cast<std::byte>(key)}, true, true};
}

RecordDigest tombstone_at(std::int64_t offset, char key, std::int64_t timestamp = old) {
  auto record = value_at(offset, key, timestamp);
  record.has_value = false;
  return record;
}

TEST_CASE("verify compares the timestamp and content of records at the same offset") {
  Comparison result;
  Judge judge(result, {});
  judge.on_both(value_at(0, 'a'), value_at(0, 'a'));
  judge.on_both(value_at(1, 'a'), value_at(1, 'b'));
  judge.on_both(value_at(2, 'a'), value_at(2, 'a', recent));
  CHECK(result.records == 1);
  CHECK(result.differences == 2);
}

TEST_CASE("verify accepts no later record as an excuse without compaction") {
  Comparison result;
  Judge judge(result, {});
  judge.only_on(GENERATE(Side::source, Side::copy), value_at(0, 'a'));
  judge.on_both(value_at(1, 'a'), value_at(1, 'a'));
  judge.finish({now});
  CHECK(result.differences == 1);
}

TEST_CASE("verify needs evidence of compaction") {
  const auto side = GENERATE(Side::source, Side::copy);
  const auto lacking = side == Side::source ? Side::copy : Side::source;
  Comparison result;
  Judge judge(result, compacted);
  const auto expect = [&](std::uint64_t compacted_records, std::uint64_t differences) {
    judge.finish({now});
    CHECK(result.compacted == compacted_records);
    CHECK(result.differences == differences);
  };
  judge.only_on(side, value_at(5, 'a'));

  SECTION("a later record on both sides explains it, and the key is forgotten") {
    judge.on_both(value_at(6, 'a'), value_at(6, 'a'));
    CHECK(judge.remembered_keys() == 0);
    expect(1, 0);
  }
  SECTION("a later record beyond the compared range explains it") {
    CHECK(judge.lacks_records(lacking));
    judge.add_evidence(lacking, value_at(100, 'a'));
    expect(1, 0);
  }
  SECTION("another key, an earlier record or a record on the same side does not") {
    judge.only_on(side, value_at(6, 'a'));
    judge.add_evidence(lacking, value_at(4, 'a'));
    judge.add_evidence(lacking, value_at(7, 'b'));
    expect(0, 2);
  }
  SECTION("an old tombstone may be cleaned together with its values") {
    judge.only_on(side, tombstone_at(6, 'a'));
    expect(2, 0);
  }
  SECTION("a recent tombstone cannot have been cleaned") {
    judge.only_on(side, tombstone_at(6, 'a', recent));
    expect(0, 2);
  }
  SECTION("a value must not outlive its tombstone") {
    judge.only_on(side, tombstone_at(6, 'a'));
    CHECK(judge.lacks_tombstones(lacking));
    judge.add_evidence(lacking, value_at(0, 'a'));
    expect(0, 2);
  }
  SECTION("a cleaned tombstone does not explain a later value") {
    judge.only_on(side, tombstone_at(6, 'a'));
    judge.only_on(side, value_at(7, 'a'));
    expect(0, 3);
  }
}

TEST_CASE("verify excuses records before the copy's log start only by retention") {
  const auto judged = [](CleanupRules rules, std::int64_t timestamp, Judge::Outcome outcome = {now}) {
    Comparison result;
    Judge judge(result, rules);
    judge.before_copy_start(value_at(7, 'a', timestamp), now);
    judge.finish(outcome);
    return result;
  };
  CHECK(judged({}, old).differences == 1);
  CHECK(judged({.retention_ms = 5'000}, old).expired == 1);
  CHECK(judged({.retention_ms = 5'000}, recent).differences == 1);
  CHECK(judged({.retention_ms = 5'000}, -1).differences == 1);
  CHECK(judged({.retention_bytes = 100}, recent, {.now = now, .copy_bytes = 100}).expired == 1);
  CHECK(judged({.retention_bytes = 100}, recent, {.now = now, .copy_bytes = 99}).differences == 1);
  CHECK(judged({}, recent, {.now = now, .source_start = 7}).differences == 1);
  CHECK(judged({}, recent, {.now = now, .source_start = 8}).differences == 0);
}

TEST_CASE("verify allows for a source log start that passes a compacted record") {
  Comparison result;
  Judge judge(result, compacted);
  judge.only_on(Side::copy, value_at(5, 'a'));
  judge.finish({.now = now, .source_start = 6});
  CHECK(result.retained == 1);
  CHECK(result.differences == 0);
}

TEST_CASE("verify applies only the retention limits that are in force") {
  const auto config = [](const char* policy, const char* limit) {
    return kafka::TopicConfig{{{"cleanup.policy", policy}, {"retention.ms", limit}, {"retention.bytes", limit}}};
  };
  const auto limited = config("delete", "100"), unlimited = config("delete", "-1");
  CHECK(cleanup_rules(limited, limited).retention_bytes == 100);
  CHECK(cleanup_rules(limited, unlimited).retention_bytes == -1);
  CHECK(cleanup_rules(unlimited, limited).retention_bytes == -1);
  CHECK(cleanup_rules(unlimited, limited).retention_ms == -1);
  CHECK(cleanup_rules(config("compact", "100"), limited).retention_ms == -1);
  CHECK(cleanup_rules(config("compact,delete", "100"), limited).retention_ms == 100);
}

TEST_CASE("verify counts all differences and keeps the first as examples") {
  Comparison result;
  for (std::int64_t offset = 199; offset >= 0; --offset) result.add_difference(offset, "differs");
  CHECK(result.differences == 200);
  REQUIRE(result.examples.size() == Comparison::examples_max);
  CHECK(result.examples.front().offset == 0);
  CHECK(result.examples.back().offset == 99);
}

}  // namespace
}  // namespace proxy::verification
