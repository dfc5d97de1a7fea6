// The pure parts of following: the count of a partition's own offsets, stamps, the rules and the release.
#include "proxy/jobs/merge/following/release.hpp"
#include "proxy/jobs/merge/model/commit.hpp"
#include "tests/support/catch.hpp"

namespace proxy::following {
namespace {

const auto some_pair = mapping::TopicId::parse("UQ6PmOoTBMo6ALp-X5Fe-A").value();

using FollowedAndOffset = std::pair<std::int64_t, std::int64_t>;

FollowedAndOffset decided(const PartitionFacts& facts, const GroupPartition& group, std::int64_t released = INT64_MAX) {
  const auto stamps =
      decide({.destination = "orders", .pair = some_pair, .partitions = {facts}}, {&group, 1}, {released});
  return stamps.empty() ? FollowedAndOffset(-1, -1) : FollowedAndOffset(stamps[0].followed, stamps[0].offset);
}

// 100 records, then 10 source offsets without a copy, and another 100 records.
PartitionFacts with_a_gap(std::int64_t alone = 200) {
  return {0, Marks({{0, 0}, {100, 100}, {210, 200}}, alone)};
}

}  // namespace

TEST_CASE("marks count the offsets that hold only the partition's copies") {
  auto marks = Marks::starting_at({0, 50});
  CHECK(marks.alone() == 0);
  marks.add({{10, 60}, 10, 4});
  marks.add({{25, 70}, 10, 4});
  REQUIRE(marks.alone() == 20);

  SECTION("another record leaves only the last batch") {
    marks.add({{35, 81}, 10, 4});
    CHECK(marks.alone() == 4);
  }
  SECTION("a log that has become shorter leaves nothing") {
    marks.add({{35, 79}, 10, 4});
    CHECK(marks.alone() == 0);
  }
  SECTION("a mark without a count leaves nothing") {
    marks.add_uncounted({35, 80});
    CHECK(marks.alone() == 0);
  }
  SECTION("a truncation of the source leaves nothing, unless it changes no mark") {
    marks.lower_positions_to(25);
    CHECK(marks.alone() == 20);
    marks.lower_positions_to(24);
    CHECK(marks.alone() == 0);
  }
  SECTION("going back to a mark leaves what precedes it") {
    marks.go_back_to(1);
    CHECK(marks.alone() == 10);
    marks.add({{25, 75}, 10, 4});
    marks.go_back_to(1);
    CHECK(marks.alone() == 0);
  }
  SECTION("thinning the marks changes nothing") {
    for (std::int64_t step = 1; step <= 30; ++step) marks.add({{25 + step, 70 + step}, 1, 1});
    CHECK(marks.all().size() == 10);
    CHECK(marks.alone() == 50);
  }
}

TEST_CASE("a commit keeps the count, and one of 0.8 or with an impossible count has none") {
  const auto alone_of = [](const std::string& keys) {
    return parse_commit({7, some_pair.text() + " partition=0 offset=9" + keys}).details.value().marks.alone();
  };
  CHECK(alone_of(text_of({.marks = Marks::imported_at({7, 9})})) == 9);
  CHECK(alone_of(" marks=0:0:-1,7:9:2 alone=5") == 5);
  CHECK(alone_of(" marks=0:0:-1,7:9:2") == 0);
  CHECK(alone_of(" marks=0:0:-1,7:9:2 alone=10") == 0);
  CHECK(alone_of(" marks=8:8:-1,7:9:2 alone=5") == 0);
  CHECK(alone_of(" alone=5") == 0);
}

TEST_CASE("a stamp counts only with the offset that it names") {
  const Stamp stamp{some_pair, 7, 1200};
  CHECK(commit_of(stamp).metadata == "mirrorpid UQ6PmOoTBMo6ALp-X5Fe-A 7 1200");
  CHECK(parse_stamp(commit_of(stamp)) == stamp);
  CHECK(parse_stamp({1200, commit_of(stamp).metadata + " later=1"}) == stamp);
  CHECK_FALSE(parse_stamp({1201, commit_of(stamp).metadata}));
  for (const auto* metadata : {"", "mirrorpid", "mirrorpid x 7 1200", "mirrorpid UQ6PmOoTBMo6ALp-X5Fe-A 1200",
                               "mirrorpid UQ6PmOoTBMo6ALp-X5Fe-A 7x 1200", "mirrorpid UQ6PmOoTBMo6ALp-X5Fe-A -7 1200"})
    CHECK_FALSE(parse_stamp({1200, metadata}));
  CHECK_FALSE(parse_commit(commit_of(stamp)).pair);  // so a further merge does not take the group for a job's
}

TEST_CASE("the target is counted back from the marks") {
  const auto marks = with_a_gap().marks;
  CHECK(target_offset(marks, 0) == 0);
  CHECK(target_offset(marks, 37) == 37);
  CHECK(target_offset(marks, 105) == 100);
  CHECK(target_offset(marks, 150) == 140);
  CHECK(target_offset(marks, 500) == 200);
}

TEST_CASE("another's commit in one partition leaves the whole topic as it is") {
  const TopicFacts topic{.destination = "orders", .partitions = {with_a_gap(), with_a_gap()}};
  const std::vector<GroupPartition> group{{50, 10, 10}, {50, 10}};
  CHECK(decide(topic, group, {50, 50}).empty());
  CHECK(judge(topic, group, {50, 50}) == Cause::foreign_commit);
  CHECK(judge(topic, group, {10, 10}) == Cause::none);
}

TEST_CASE("a commit up to an imported mark is adopted, and rises when the group has passed that position") {
  PartitionFacts facts{0, Marks::imported_at({100, 130}), 130};
  facts.marks.add({{150, 180}, 50, 50});
  CHECK(decided(facts, {90, 60}) == FollowedAndOffset(90, 60));
  CHECK(decided(facts, {99, 60, 90}) == FollowedAndOffset(90, 60));
  CHECK(decided(facts, {110, 60, 90}) == FollowedAndOffset(110, 140));
  CHECK(decided(facts, {110, 130}) == FollowedAndOffset(110, 140));
  CHECK(decided(facts, {110, 131}) == FollowedAndOffset(-1, -1));
  CHECK(decided(facts, {110, 60, {}, true}) == FollowedAndOffset(-1, -1));
  CHECK(decided(facts, {80, 140, 110}) == FollowedAndOffset(0, 0));
}

TEST_CASE("a rewind is followed without a release, and also where other records prevent counting") {
  CHECK(decided(with_a_gap(), {150, 200, 210}, 0) == FollowedAndOffset(100, 100));
  CHECK(decided(with_a_gap(), {150, 200, 210}) == FollowedAndOffset(150, 140));
  CHECK(decided(with_a_gap(20), {150, 200, 210}) == FollowedAndOffset(100, 100));
  CHECK(decided({}, {150, 200, 210}) == FollowedAndOffset(0, 0));
}

TEST_CASE("a commit that is missing or below the log start becomes the log start") {
  auto facts = with_a_gap(20);
  facts.log_start = 30;
  CHECK(decided(facts, {150}) == FollowedAndOffset(0, 30));
  CHECK(decided(facts, {150, 10, 10}) == FollowedAndOffset(10, 30));
}

TEST_CASE("a commit passes only the partition's own copies, and only what is released") {
  CHECK(decided(with_a_gap(100), {150, 100, 100}) == FollowedAndOffset(150, 140));
  CHECK(decided(with_a_gap(99), {150, 100, 100}) == FollowedAndOffset(100, 100));
  CHECK(decided(with_a_gap(), {150, 100, 100}, 120) == FollowedAndOffset(120, 110));
  CHECK(decided(with_a_gap(), {150, 140, 150}, 120) == FollowedAndOffset(150, 140));
}

TEST_CASE("a source offset that is missing or past the end counts as 0") {
  const kafka::GroupOffsets commits{
      {{"orders", 0}, {10}}, {{"orders", 1}, {11}}, {{"orders", 5}, {1}}, {{"web", 2}, {1}}};
  const std::vector<std::int64_t> ends{10, 10, 10};
  CHECK(source_offsets(commits, "orders", ends, 4) == SourceOffsets{10, 0, 0, 0});
}

TEST_CASE("one reading waits for the positions of all topics, and counts only for its topic ids") {
  Release release;
  Reading reading;
  auto& input = reading.topics["orders"] = {"orders", some_pair, {10}, {10}, {PartitionFacts()}};
  reading.topics["output"] = {"output", some_pair, {unknown_end}, {4}};
  const auto advance_with = [&](std::int64_t offset) {
    reading.groups["billing"].at_source =
        std::make_shared<kafka::GroupOffsets>(kafka::GroupOffsets{{{"orders", 0}, {offset}}});
    release.advance(reading);
    return release.offsets("billing", "orders", input).at(0);
  };
  CHECK(advance_with(5) == 0);
  reading.topics["output"].ends = {6};
  CHECK(advance_with(6) == 0);
  reading.topics["output"] = {"output", some_pair, {9}, {6}};
  CHECK(advance_with(7) == 5);
  reading.topics.erase("output");
  CHECK(advance_with(8) == 8);
  input.pair = {};
  CHECK(release.offsets("billing", "orders", input).at(0) == 0);
}

}  // namespace proxy::following
