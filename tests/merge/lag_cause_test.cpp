#include "proxy/merge/sending/lag_cause.hpp"

#include "tests/support/catch.hpp"

TEST_CASE("slow runs are followed by single batches, unless the distance explains them") {
  using namespace std::chrono_literals;
  const bool is_distant = GENERATE(false, true);
  proxy::LagCause lag;
  proxy::Scheduler::Time now;
  for (int run = 0; run < 15; ++run)
    lag.note_run({160, 0, 16'000, 700ms, false, is_distant ? 600ms : 2ms}, 1'000'000, now += 700ms);
  CHECK(lag.wants_responses(now) == !is_distant);
}
