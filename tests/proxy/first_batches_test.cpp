#include "proxy/filters/switch/first_batches.hpp"

#include "tests/support/catch.hpp"

namespace proxy {

TEST_CASE("only a producer's first batch is admitted until the leader knows it") {
  FirstBatches batches(FirstBatches::Start::planned_switch);
  const auto admits = [&](std::int32_t sequence) { return batches.admits({{7}, {0, 0}, 0, sequence, 40, 1000}); };
  CHECK_FALSE(admits(41));
  CHECK(admits(40));
  CHECK_FALSE(admits(41));
  CHECK(batches.questions(1000).size() == 1);
  batches.note_known({0, 0}, {7});
  CHECK(admits(41));
}

TEST_CASE("a producer without a known first sequence waits, after a failover only once") {
  const auto start = GENERATE(FirstBatches::Start::planned_switch, FirstBatches::Start::failover);
  FirstBatches batches(start);
  const auto admits = [&](std::int32_t partition, std::int32_t sequence, std::int64_t at) {
    return batches.admits({{7}, {0, partition}, 0, sequence, std::nullopt, at});
  };
  CHECK_FALSE(admits(0, 41, 1000));
  CHECK_FALSE(admits(0, 40, 5999));
  CHECK_FALSE(admits(0, 41, 6000));
  CHECK(admits(0, 40, 6000));
  CHECK(admits(1, 90, 6001) == (start == FirstBatches::Start::failover));
  CHECK_FALSE(admits(1, 91, 6002));
}

}  // namespace proxy
