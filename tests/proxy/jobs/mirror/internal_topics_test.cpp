// How many replicas the mirror's own topics get.
#include "proxy/jobs/copy/records/internal_topic.hpp"
#include "tests/proxy/jobs/world/pair.hpp"

namespace standby {
namespace {

// The replicas of the topic that the first write creates at B.
std::size_t create_records_topic(Pair& pair) {
  Clients clients(pair, pair.forth);
  auto connecting = clients.destination.connect(kafka::Use::write);
  REQUIRE(pair.run_until([&] { return connecting.is_done(); }));
  auto topic = proxy::records_topic(clients.destination);
  auto writing = topic.put("key", "value");
  REQUIRE(pair.run_until([&] { return writing.is_done(); }));
  const bool is_written = writing.result();
  REQUIRE(is_written);
  return pair.b.replicas({topic.name(), 0}).size();
}

}  // namespace

TEST_CASE("an internal topic gets three replicas or the higher default, however many brokers are down") {
  const auto [brokers, stopped, usual, expected] = GENERATE(table<int, int, int, int>({{3, 0, 1, 3},
                                                                                       {3, 1, 1, 3},
                                                                                       {3, 1, 3, 3},
                                                                                       {3, 2, 1, 3},
                                                                                       {5, 0, 2, 3},
                                                                                       {5, 2, 4, 4},
                                                                                       {2, 1, 1, 2},
                                                                                       {1, 0, 1, 1}}));
  CAPTURE(brokers, stopped, usual);
  Pair pair({}, {.brokers = brokers, .default_replication_factor = static_cast<std::int16_t>(usual)});
  for (int i = 0; i < stopped; ++i) pair.b.stop_broker(brokers - i);
  CHECK(create_records_topic(pair) == static_cast<std::size_t>(expected));
}

TEST_CASE("an internal topic is not created while the cluster has too few brokers for its default") {
  Pair pair({}, {.brokers = 2, .default_replication_factor = 3});
  try {
    create_records_topic(pair);
    FAIL("the write has succeeded");
  } catch (const kafka::Error& error) {
    CHECK(error.code() == kafka::Code::invalid_replication_factor);
    CHECK(error.is_retriable());
  }
  CHECK_FALSE(pair.b.has_topic(proxy::records_topic_name));
}

TEST_CASE("an internal topic gets the default replication factor where a policy insists on it") {
  Pair pair({}, {.default_replication_factor = 2});
  pair.b.demands_default_factor = true;
  CHECK(create_records_topic(pair) == 2);
}

TEST_CASE("an internal topic gets a high default also where a policy demands settings") {
  Pair pair({}, {.brokers = 5, .default_replication_factor = 5});
  pair.b.topic_policy = [](const std::string&, const kafka::Configs& configs) {
    return configs.contains("cleanup.policy") ? std::nullopt : std::optional<std::string>("name a cleanup policy");
  };
  CHECK(create_records_topic(pair) == 5);
}

}  // namespace standby
