#include "proxy/relay/filters/order_rule.hpp"

#include <algorithm>
#include <array>
#include <deque>
#include <numeric>
#include <random>
#include <set>

#include "tests/support/catch.hpp"

namespace proxy::order_rule_test {
namespace {

using namespace std::chrono_literals;
using Batch = OrderRule::Batch;
using Errors = std::vector<OrderRule::RetriableError>;
using Time = OrderRule::Time;

enum class Reply : std::uint8_t { stored, retriable, not_leader, lasting };

PartitionKey partition(int index) {
  return {.topic = 1, .partition = index};
}

struct Connection {
  Connection() { rule.note_copied_batch(); }

  // Sends one request, and returns whether its batch was admitted. A refused one gets a retriable error.
  bool exchange(std::uint64_t tag, Reply reply = Reply::stored, int index = 0) {
    const std::array sent{Batch{partition(index), tag}};
    rule.note_request();
    const bool is_admitted = rule.admits(sent[0], now);
    Errors retriable;
    if (!is_admitted || reply == Reply::retriable || reply == Reply::not_leader)
      retriable.push_back({sent[0].partition, reply == Reply::not_leader});
    rule.note_response(sent, retriable, now);
    return is_admitted;
  }

  OrderRule rule;
  Time now = Time() + 1h;
};

// A tool with a window of batches for each partition. It retries them in any order.
class Simulation {
 public:
  static constexpr int partitions = 3;
  static constexpr std::uint64_t batches = 40, window = 5;

  // The connection begins with batches that have failed, and have then gone to another broker.
  explicit Simulation(std::uint32_t seed) : random_(seed) {
    rule_.note_copied_batch();
    for (auto stale = random_() % 4; stale > 0; --stale) {
      const auto key = partition(static_cast<int>(random_() % partitions));
      rule_.note_response(std::array{Batch{key, batches + stale}}, Errors{{key, chance(50)}}, now_);
    }
  }

  // Returns the partitions' logs.
  std::array<std::vector<std::uint64_t>, partitions> run() {
    const auto is_done = [](const auto& log) { return log.size() == batches; };
    for (int step = 0; step < 100'000 && !std::ranges::all_of(logs_, is_done); ++step) {
      now_ += 10ms;
      if (chance(50)) send();
      if (chance(50) && !socket_.empty() && !rule_.must_wait()) forward();
      if (chance(50) && !forwarded_.empty()) respond();
    }
    return logs_;
  }
  const OrderRule& rule() const { return rule_; }
  int refusals() const { return refusals_; }

 private:
  struct Forwarded {
    std::vector<Batch> batches;
    std::vector<bool> are_admitted;
  };

  bool chance(std::uint32_t percent) { return random_() % 100 < percent; }

  void send() {
    std::vector<Batch> request;
    for (std::size_t index = 0; index < partitions; ++index) {
      auto& failed = failed_[index];
      const auto key = partition(static_cast<int>(index));
      if (!failed.empty() && chance(40)) {
        const auto retry = std::next(failed.begin(), static_cast<std::ptrdiff_t>(random_() % failed.size()));
        request.push_back({key, failed.extract(retry).value()});
      } else if (next_[index] < std::min(batches, logs_[index].size() + window) && chance(60)) {
        request.push_back({key, next_[index]++});
      }
    }
    if (!request.empty()) socket_.push_back(std::move(request));
  }

  void forward() {
    auto& request = forwarded_.emplace_back(Forwarded{std::move(socket_.front()), {}});
    socket_.pop_front();
    rule_.note_request();
    for (const auto& batch : request.batches) request.are_admitted.push_back(rule_.admits(batch, now_));
  }

  void respond() {
    const auto request = std::move(forwarded_.front());
    forwarded_.pop_front();
    Errors retriable;
    for (std::size_t at = 0; at < request.batches.size(); ++at) {
      const auto& batch = request.batches[at];
      const auto index = static_cast<std::size_t>(batch.partition.partition);
      refusals_ += request.are_admitted[at] ? 0 : 1;
      if (request.are_admitted[at] && chance(80)) {
        logs_[index].push_back(batch.tag);
      } else {
        retriable.push_back({batch.partition, chance(30)});
        failed_[index].insert(batch.tag);
      }
    }
    rule_.note_response(request.batches, retriable, now_);
  }

  std::mt19937 random_;
  OrderRule rule_;
  Time now_ = Time() + 1h;
  std::array<std::uint64_t, partitions> next_{};
  std::array<std::set<std::uint64_t>, partitions> failed_;
  std::array<std::vector<std::uint64_t>, partitions> logs_;
  std::deque<std::vector<Batch>> socket_;
  std::deque<Forwarded> forwarded_;
  int refusals_ = 0;
};

}  // namespace

TEST_CASE("whatever fails and in whichever order it is retried, each partition gets its batches once and in order") {
  std::vector<std::uint64_t> all(Simulation::batches);
  std::iota(all.begin(), all.end(), 0);
  for (std::uint32_t seed = 1; seed <= 200; ++seed) {
    CAPTURE(seed);
    Simulation simulation(seed);
    for (const auto& log : simulation.run()) REQUIRE(log == all);
    REQUIRE(simulation.refusals() > 0);
    REQUIRE(simulation.rule().held() == 0);
    REQUIRE_FALSE(simulation.rule().must_close());
  }
}

// Every batch is new, or the retry of a failed one.
TEST_CASE("for any batches, errors and pauses, none overtakes a recent failure or waits for a forgotten one") {
  struct Failure {
    std::uint64_t tag;
    Time at;
  };
  int refusals = 0, overtaken = 0;
  for (std::uint32_t seed = 1; seed <= 100; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    Connection connection;
    std::deque<Failure> failed;  // in the order in which they first came
    for (std::uint64_t step = 0; step < 200; ++step) {
      constexpr std::array pauses{0s, 0s, 1s, 1s, 6s, 31s};
      const auto pause = pauses[random() % pauses.size()];
      connection.now += pause;
      // After its memory has ended, the rule may take a retry for a new batch, so the client gives those up.
      const auto is_recent = [&](const Failure& one) { return connection.now - one.at <= OrderRule::short_memory; };
      auto own = failed.empty() ? failed.end() : failed.begin() + static_cast<int>(random() % failed.size());
      if (own == failed.end() || !is_recent(*own) || random() % 3 == 0) own = failed.insert(failed.end(), {step, {}});
      own->at = connection.now;
      const auto reply = static_cast<Reply>(random() % 4);
      if (!connection.exchange(own->tag, reply)) {
        ++refusals;
        REQUIRE((own != failed.begin() && pause <= OrderRule::memory));
        continue;
      }
      REQUIRE(std::none_of(failed.begin(), own, is_recent));
      overtaken += own == failed.begin() ? 0 : 1;
      failed.erase(failed.begin(), reply == Reply::stored || reply == Reply::lasting ? std::next(own) : own);
    }
  }
  CHECK(refusals > 100);
  CHECK(overtaken > 100);
}

TEST_CASE("only a copying tool's request waits for the previous one's response") {
  OrderRule rule;
  rule.note_request();
  rule.note_request();
  CHECK_FALSE(rule.must_wait());
  rule.note_copied_batch();
  CHECK(rule.must_wait());
  rule.note_response({}, {}, {});
  CHECK(rule.must_wait());
  rule.note_response({}, {}, {});
  CHECK_FALSE(rule.must_wait());
}

TEST_CASE("a merge is neither held nor refused") {
  Connection connection;
  connection.rule.note_merge();
  connection.rule.note_copied_batch();
  CHECK(connection.exchange(0, Reply::retriable));
  CHECK(connection.exchange(1));
  connection.rule.note_request();
  CHECK_FALSE(connection.rule.must_wait());
}

TEST_CASE("a partition stays closed for as long as its failed batch keeps coming back") {
  Connection connection;
  for (int retry = 0; retry < 10; ++retry) {
    CHECK(connection.exchange(0, Reply::retriable));
    connection.now += OrderRule::memory;
    CHECK_FALSE(connection.exchange(1));
    CHECK(connection.exchange(1, Reply::stored, 1));
  }
}

TEST_CASE("forgetting a batch that has gone to another broker lets no retry overtake an earlier one") {
  Connection connection;
  connection.exchange(0, Reply::retriable);
  connection.now += OrderRule::memory;
  CHECK_FALSE(connection.exchange(5));
  connection.now += 1ms;
  CHECK_FALSE(connection.exchange(6));
  CHECK(connection.exchange(5));
  CHECK(connection.exchange(6));
}

TEST_CASE("a leader that has come back admits the first retry, but no batch that may have been in flight") {
  Connection connection;
  connection.exchange(0, Reply::not_leader);
  connection.exchange(1, Reply::not_leader);
  connection.now += OrderRule::short_memory + 1ms;
  CHECK_FALSE(connection.exchange(5));
  CHECK_FALSE(connection.exchange(6));
  CHECK_FALSE(connection.exchange(6));
  CHECK(connection.exchange(5));
  CHECK(connection.exchange(6));
}

TEST_CASE("the connection of a client that retries nothing is closed") {
  Connection connection;
  connection.exchange(0, Reply::retriable);
  std::uint64_t tag = 0;
  while (!connection.rule.must_close() && tag < 100) {
    connection.now += 1s;
    CHECK_FALSE(connection.exchange(++tag));
  }
  CHECK(tag == 61);
}

TEST_CASE("the failed batches of a connection are limited, and an ordinary producer's never close it") {
  Connection copying;
  OrderRule ordinary;
  for (std::uint64_t tag = 0; tag <= OrderRule::failed_max; ++tag) {
    if (copying.rule.must_close()) FAIL("full at " << tag);
    copying.exchange(tag, Reply::retriable);
    ordinary.note_response(std::array{Batch{partition(0), tag}}, Errors{{partition(0)}}, {});
  }
  CHECK(copying.rule.must_close());
  CHECK_FALSE(ordinary.must_close());
}

}  // namespace proxy::order_rule_test
