#include "tests/config/files.hpp"

namespace config::test {
namespace {

// The setting is on line 14.
std::string with_mirror(const std::string& setting) {
  return with_more(
      "mirrors:\n"
      "  - name: asia\n"
      "    source: {bootstrap_servers: [\"asia.test:9092\"]}\n"
      "    topics: [orders]\n"
      "    " +
      setting + "\n");
}

Mirror mirror_with(const std::string& setting) {
  const auto loaded = load(with_mirror(setting));
  CAPTURE(lines(loaded.problems));
  REQUIRE(loaded.problems.empty());
  return loaded.config.mirrors.at(0);
}

}  // namespace

TEST_CASE("follow_log_start is on, off or unset") {
  CHECK_FALSE(mirror_with("").follow_log_start.has_value());
  for (const std::string word : {"on", "true", "Yes"})
    CHECK(mirror_with("follow_log_start: " + word).follow_log_start == true);
  for (const std::string word : {"OFF", "false", "no"})
    CHECK(mirror_with("follow_log_start: " + word).follow_log_start == false);
}

TEST_CASE("backfill is auto unless it is set") {
  CHECK(mirror_with("").backfill == Backfill::automatic);
  CHECK(mirror_with("backfill: always").backfill == Backfill::always);
  CHECK(mirror_with("backfill: never").backfill == Backfill::never);
}

TEST_CASE("a mirror syncs all groups unless its file lists some or none") {
  CHECK(mirror_with("").has_default_groups);
  CHECK(mirror_with("").groups == std::vector<std::string>{".*"});
  CHECK(mirror_with("groups: all").groups == std::vector<std::string>{".*"});
  CHECK(mirror_with("groups: [billing, audit]").groups.size() == 2);
  CHECK_FALSE(mirror_with("groups: []").has_default_groups);
  CHECK(mirror_with("groups: []").groups.empty());
}

TEST_CASE("a mirror lingers as long as a merge unless its file says otherwise") {
  CHECK(mirror_with("").linger == Merge{}.linger);
  CHECK(mirror_with("linger: 0").linger.count() == 0);
  CHECK(problems(with_mirror("linger: 2s")).size() == 1);
}

TEST_CASE("a mirror accepts only the findings of mirrors") {
  CHECK(mirror_with("").accepted.empty());
  CHECK(mirror_with("accept: [open_copy, may_skip]").accepted == std::set<std::string>{"may_skip", "open_copy"});
  CHECK(problems(with_mirror("accept: [shared_keys]")).size() == 1);
}

TEST_CASE("seeding is auto unless it is set") {
  CHECK(mirror_with("").seeding == Seeding::automatic);
  CHECK(mirror_with("seeding: auto").seeding == Seeding::automatic);
  CHECK(mirror_with("seeding: always").seeding == Seeding::always);
  CHECK(mirror_with("seeding: Never").seeding == Seeding::never);
}

TEST_CASE("a mirror starts at the earliest offset and backfills by the estimate, unless its keys say otherwise") {
  CHECK(mirror_with("").start.kind == Start::Kind::earliest);
  CHECK(mirror_with("").backfill == Backfill::automatic);
  CHECK(mirror_with("start: latest").start.kind == Start::Kind::latest);
  CHECK(mirror_with("start: 2026-12-01").start.timestamp == 1'796'083'200'000);
  CHECK(mirror_with("backfill: never").backfill == Backfill::never);
  for (const auto* wrong : {"start: now", "backfill: off"}) CHECK(problems(with_mirror(wrong)).size() == 1);
}

TEST_CASE("log_start_delay and replication_factor are unset, or within their limits") {
  CHECK_FALSE(mirror_with("").log_start_delay.has_value());
  CHECK_FALSE(mirror_with("").replication_factor.has_value());
  CHECK(mirror_with("log_start_delay: 0").log_start_delay == std::chrono::hours(0));
  CHECK(mirror_with("log_start_delay: 6h").log_start_delay == std::chrono::hours(6));
  CHECK(mirror_with("replication_factor: 3").replication_factor == 3);
  for (const auto* wrong : {"log_start_delay: 31d", "log_start_delay: 5", "replication_factor: 0"})
    CHECK(problems(with_mirror(wrong)).size() == 1);
}

TEST_CASE("a wrong follow_log_start or seeding is reported with its line and the choices") {
  const auto wrong = GENERATE(std::pair{"follow_log_start: auto", "use on or off"},
                              std::pair{"seeding: on", "use auto, always or never"});
  const auto found = problems(with_mirror(wrong.first));
  CAPTURE(found);
  REQUIRE(found.size() == 1);
  CHECK(found[0].starts_with("m.yaml:14:"));
  CHECK(found[0].ends_with(wrong.second));
}

}  // namespace config::test
