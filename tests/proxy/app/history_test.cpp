#include "proxy/app/service/history.hpp"

#include <boost/json/array.hpp>
#include <boost/json/parse.hpp>

#include "tests/support/catch.hpp"

namespace history_test {
namespace {

proxy::Sample sample(int number) {
  proxy::Sample sample{std::chrono::system_clock::time_point(std::chrono::seconds(10 * number)), {{}}, {{}}};
  sample.sources[0].sessions = static_cast<std::uint64_t>(number);
  sample.mirrors[0].records = static_cast<std::uint64_t>(number) * 2;
  return sample;
}

}  // namespace

TEST_CASE("the history is the last hour, by source and by mirror") {
  proxy::SampleHistory history;
  history.follow({{"eu"}, {"us"}});
  for (int i = 0; i < 1000; ++i) history.add(sample(i));
  const auto told = boost::json::parse(history.json());
  const auto& times = told.at("times").as_array();
  REQUIRE(times.size() == 361);
  CHECK(times.back().to_number<int>() - times.front().to_number<int>() == 3600);
  const auto& source = told.at("sources").at(0);
  CHECK(source.at("name") == "eu");
  CHECK(source.at("sessions").as_array().size() == 361);
  CHECK(source.at("sessions").as_array().back().to_number<int>() == 999);
  CHECK(told.at("mirrors").at(0).at("records").as_array().front().to_number<int>() == 2 * 639);
}

TEST_CASE("after a reload each source keeps its own history, wherever it stands now") {
  proxy::SampleHistory history;
  history.follow({{"eu"}, {"us"}});
  history.add(sample(7));
  history.follow({{"new", "eu"}, {}});
  const auto told = boost::json::parse(history.json());
  CHECK(told.at("sources").at(0).at("sessions").as_array() == boost::json::array{0});
  CHECK(told.at("sources").at(1).at("name") == "eu");
  CHECK(told.at("sources").at(1).at("sessions").as_array() == boost::json::array{7});
  CHECK(told.at("mirrors").as_array().empty());
}

}  // namespace history_test
