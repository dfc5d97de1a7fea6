#include "proxy/jobs/mirror/lifecycle/reports.hpp"
#include "proxy/jobs/mirror/model/group_lag.hpp"
#include "tests/support/catch.hpp"

namespace proxy::readiness_test {
namespace {

GroupStatus status_of(const OffsetLag& lag) {
  GroupStatus status;
  lag.add_to(status);
  return status;
}

kafka::Metadata one_topic() {
  kafka::Metadata metadata;
  metadata.topics["t"].leaders.resize(2);
  return metadata;
}

TEST_CASE("a group that keeps committing is behind only since its oldest unsynced commit") {
  OffsetLag lag;
  lag.saw_source(10, 1000);
  lag.saw_destination(8, 1001);
  lag.saw_source(20, 2000);
  CHECK(status_of(lag).differs_since == 1000);
  CHECK(status_of(lag).lag == 12);
  lag.saw_destination(18, 2001);
  CHECK(status_of(lag).differs_since == 2001);
  lag.saw_destination(20, 3000);
  CHECK(status_of(lag).differs_since == 0);
}

TEST_CASE("a missing offset and one ahead of the source have not arrived") {
  CHECK_FALSE(has_arrived(0, 0, -1));
  CHECK_FALSE(has_arrived(10, 20, 21));
  CHECK_FALSE(has_arrived(10, 5, 10));
  CHECK(has_arrived(10, 5, 5));
}

TEST_CASE("a report keeps its remedy apart from the problem, and the key of a whole topic is ignored") {
  const LastKnown known{1000, -1, 0, "offset 5 differs", {}, true, "Exclude the topic"};
  const auto report = partition_report({}, known);
  CHECK(parse_reports({{"t:0", report}, {"t", report}}, one_topic()) ==
        std::map{std::pair(TopicPartition{"t", 0}, known)});
}

TEST_CASE("reports of another version or topic, and malformed ones, are skipped") {
  const auto count = [](const char* text) { return parse_reports({{"t:0", text}}, one_topic()).size(); };
  CHECK(count(R"({"version":1,"topic_id":"AAAAAAAAAAAAAAAAAAAAAA","timestamp":1,"source_end":5,"new":0})") == 1);
  CHECK(count(R"({"version":2,"topic_id":"AAAAAAAAAAAAAAAAAAAAAA","timestamp":1,"source_end":5})") == 0);
  CHECK(count(R"({"version":1,"topic_id":"BAAAAAAAAAAAAAAAAAAAAA","timestamp":1,"source_end":5})") == 0);
  CHECK(count(R"({"version":1,"topic_id":"AAAAAAAAAAAAAAAAAAAAAA","timestamp":1,"source_end":"5"})") == 0);
  CHECK(count("[") == 0);
}

}  // namespace
}  // namespace proxy::readiness_test
