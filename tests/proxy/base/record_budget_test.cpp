#include "proxy/base/record_budget.hpp"

#include <unistd.h>

#include <boost/asio/post.hpp>
#include <fstream>
#include <thread>

#include "proxy/base/container_limits.hpp"
#include "proxy/kafka/net/event_loop.hpp"
#include "tests/support/catch.hpp"

namespace proxy::record_budget_test {
namespace {

constexpr std::size_t mib = 1 << 20;
using Request = Async<RecordBudget::Permit>;

struct ManualClock final : Scheduler {
  Time now() const override { return time; }
  std::int64_t timestamp() const override { return 0; }

  Time time;
};

// Three merges with 96 MiB, on one thread.
struct Hub {
  bool is_granted(const Request& request) {
    loop.run_due();
    return request.is_done();
  }

  ManualClock loop;
  RecordBudget budget{96 * mib};
  RecordBudget::Account::Post post = [](const auto& work) { work(); };
  RecordBudget::Account eu{budget, loop, post}, us{budget, loop, post}, asia{budget, loop, post};
};

}  // namespace

TEST_CASE("a merge that has used up its share waits, and delays no other") {
  Hub hub;
  auto held = hub.eu.acquire(80 * mib);
  const auto more = hub.eu.acquire(8 * mib);
  CHECK(hub.is_granted(held));
  CHECK_FALSE(hub.is_granted(more));
  CHECK(hub.is_granted(hub.us.acquire(12 * mib)));
  held = {};
  CHECK(hub.is_granted(more));
}

TEST_CASE("a record above the budget passes alone, beside a trickle") {
  Hub hub;
  auto earlier = hub.us.acquire(mib);
  auto large = hub.eu.acquire(200 * mib);
  CHECK_FALSE(hub.is_granted(large));
  earlier = {};
  const auto later = hub.us.acquire(mib);
  CHECK(hub.is_granted(large));
  CHECK_FALSE(hub.is_granted(later));
  CHECK(hub.is_granted(hub.asia.acquire(RecordBudget::allowance)));
  large = {};
  CHECK(hub.is_granted(later));
}

TEST_CASE("small requests overtake a large one only while that waits for a slow site") {
  Hub hub;
  auto slow = hub.asia.acquire(mib);
  const auto large = hub.eu.acquire(200 * mib);
  auto first = hub.us.acquire(mib);
  CHECK(hub.is_granted(first));
  slow = {};
  const auto second = hub.us.acquire(mib);
  CHECK_FALSE(hub.is_granted(second));
  first = {};
  CHECK(hub.is_granted(large));
}

TEST_CASE("requests that a slow site has kept waiting exceed the budget, one at a time") {
  Hub hub;
  const auto slow = hub.asia.acquire(40 * mib);
  auto first = hub.eu.acquire(90 * mib);
  const auto second = hub.us.acquire(90 * mib);
  CHECK(hub.eu.is_waiting());
  hub.loop.time += RecordBudget::wait_max;
  CHECK(hub.is_granted(first));
  CHECK_FALSE(hub.is_granted(second));
  first = {};
  CHECK(hub.is_granted(second));
}

TEST_CASE("a deadline ends only the wait of a merge that holds records, and a higher budget any") {
  Hub hub;
  const auto all = hub.eu.take(96 * mib);
  CHECK(hub.is_granted(hub.eu.acquire(mib, hub.loop.now())));
  const auto waiting = hub.us.acquire(mib, hub.loop.now());
  CHECK_FALSE(hub.is_granted(waiting));
  hub.budget.set_capacity(97 * mib);
  CHECK(hub.is_granted(waiting));
}

TEST_CASE("merges on their own threads all get their turns, and stay within the budget") {
  constexpr std::size_t capacity = 16 * mib;
  RecordBudget budget(capacity);
  std::atomic<std::size_t> in_use = 0, excesses = 0;
  const auto work = [&](std::size_t number) {
    EventLoop loop;
    RecordBudget::Account account(budget, loop, [&](auto wake) { boost::asio::post(loop.io(), std::move(wake)); });
    for (std::size_t turn = 0; turn < 200; ++turn) {
      const auto size = (1 + (turn * 7 + number) % 20) * mib;
      const auto permit = loop.run(account.acquire(size));
      if (in_use.fetch_add(size) + size > std::max(capacity, size)) ++excesses;
      std::this_thread::yield();
      in_use -= size;
    }
  };
  std::array<std::thread, 8> threads;
  for (std::size_t number = 0; auto& thread : threads) thread = std::thread(work, number++);
  for (auto& thread : threads) thread.join();
  CHECK(excesses == 0);
}

TEST_CASE("the container's memory is the lowest limit of its control groups, in either version") {
  const auto root = std::filesystem::temp_directory_path() / ("mirrorpid-cgroups-" + std::to_string(getpid()));
  const auto write = [&](const char* path, const char* text) {
    create_directories((root / path).parent_path());
    std::ofstream(root / path) << text << '\n';
  };
  CHECK_FALSE(container_memory(root));
  write("proc/self/cgroup", "0::/pod/container");
  write("sys/fs/cgroup/pod/container/memory.max", "max");
  CHECK_FALSE(container_memory(root));
  write("sys/fs/cgroup/pod/memory.max", "1000");
  CHECK(container_memory(root) == 1000U);
  write("proc/self/cgroup", "5:cpu:/other\n4:memory:/docker/unmounted");
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712");
  CHECK_FALSE(container_memory(root));
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", "2000");
  CHECK(container_memory(root) == 2000U);
  remove_all(root);
}

}  // namespace proxy::record_budget_test
