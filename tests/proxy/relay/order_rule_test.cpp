#include "proxy/relay/filters/order_rule.hpp"

#include <algorithm>
#include <array>
#include <ranges>

#include "tests/proxy/relay/order_simulation.hpp"
#include "tests/support/catch.hpp"

namespace proxy::order_rule_test {
namespace {

using namespace std::chrono_literals;
using order_simulation::Habit;
using order_simulation::Simulation;
using Batch = OrderRule::Batch;
using Errors = std::vector<OrderRule::Error>;
using Time = OrderRule::Time;

enum class Reply : std::uint8_t { stored, retriable, not_leader, too_large };

PartitionKey partition(int index) {
  return {.topic = 1, .partition = index};
}

OrderRule::Error::Kind kind_of(Reply reply) {
  using enum OrderRule::Error::Kind;
  return reply == Reply::too_large ? too_large : reply == Reply::not_leader ? not_leader : retriable;
}

struct Connection {
  Connection() { rule.note_copied_batch(); }

  // Sends one request, and returns whether its batch was admitted. A refused one gets a retriable error.
  bool exchange(const Batch& batch, Reply reply = Reply::stored) {
    rule.note_request();
    const bool is_admitted = rule.admits(batch, now);
    Errors errors;
    if (!is_admitted || reply != Reply::stored) errors.push_back({batch.partition, kind_of(reply)});
    rule.note_response(std::array{batch}, errors, now);
    return is_admitted;
  }
  // The batch's header shows no position.
  bool exchange(std::uint64_t tag, Reply reply = Reply::stored, int index = 0) {
    return exchange(Batch{partition(index), tag}, reply);
  }

  OrderRule rule;
  Time now = Time() + 1h;
};

Batch at_offset(std::uint32_t offset, std::uint64_t variant = 0) {
  return {partition(0), offset + (variant << 32U), {.offset = offset}};
}

}  // namespace

TEST_CASE("whatever a client does with its failed batches, their order holds, and it stalls for at most 3 s") {
  using enum Habit;
  const auto habit = GENERATE(retries_each_alone, retries, gives_up, gives_up_at_once, goes_back, changes_bytes,
                              changes_epoch, splits);
  int refusals = 0;
  for (std::uint32_t seed = 1; seed <= 12; ++seed) {
    CAPTURE(habit, seed);
    const auto outcome = Simulation(habit, seed).run();
    for (const auto& [log, given_up] : outcome.partitions) {
      REQUIRE(std::ranges::is_sorted(log));
      REQUIRE(log.size() + given_up.size() == Simulation::records);
    }
    REQUIRE(outcome.longest_stall / 1ms <= 3000);
    // A client that retries in any order is refused for as long as it keeps sending later batches first.
    if (habit != retries_each_alone) REQUIRE(outcome.longest_recovery / 1ms <= 3000);
    const bool may_repeat_nothing = habit == gives_up || habit == gives_up_at_once || habit == changes_bytes;
    if (!may_repeat_nothing) REQUIRE(outcome.closed_connections == 0);
    refusals += outcome.refusals;
  }
  CHECK(refusals > 0);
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
  for (int retry = 0; retry < 20; ++retry) {
    CHECK(connection.exchange(0, Reply::retriable));
    connection.now += OrderRule::patience;
    for (int attempt = 0; attempt < 5; ++attempt) CHECK_FALSE(connection.exchange(1));
    CHECK(connection.exchange(1, Reply::stored, 1));
  }
  CHECK_FALSE(connection.rule.must_close());
}

TEST_CASE("a client that pauses for long and then retries in reverse order keeps its order") {
  Connection connection;
  connection.exchange(0, Reply::retriable);
  connection.exchange(1);
  connection.exchange(2);
  connection.now += OrderRule::memory;
  CHECK_FALSE(connection.exchange(2));
  CHECK_FALSE(connection.exchange(1));
  for (std::uint64_t tag = 0; tag < 3; ++tag) CHECK(connection.exchange(tag));
  CHECK(connection.rule.held() == 0);
}

// librdkafka would take the success of 6 for that of 5.
TEST_CASE("giving up a batch that has gone to another broker lets no retry overtake an earlier one") {
  Connection connection;
  connection.exchange(0, Reply::retriable);
  connection.now += OrderRule::patience;
  for (const std::uint64_t tag : {5U, 6U, 5U, 6U, 5U}) CHECK_FALSE(connection.exchange(tag));
  connection.now += 1ms;
  CHECK_FALSE(connection.exchange(6));
  CHECK(connection.exchange(5));
  CHECK(connection.exchange(6));
}

TEST_CASE("the batches that a client gives up after refusals do not prolong its stall") {
  Connection connection;
  connection.exchange(0, Reply::retriable);
  const auto failed_at = connection.now;
  for (std::uint64_t attempt = 0; attempt < 1000 && !connection.exchange(1 + attempt / 4); ++attempt)
    connection.now += 100ms;
  CHECK(connection.now - failed_at <= OrderRule::patience + 300ms);
  CHECK(connection.exchange(1000));
  CHECK_FALSE(connection.rule.must_close());
}

TEST_CASE("a tool that goes back to its checkpoint is admitted at once") {
  Connection connection;
  connection.exchange(at_offset(30), Reply::retriable);
  CHECK_FALSE(connection.exchange(at_offset(40)));
  for (const auto offset : {10U, 20U, 30U, 40U, 50U}) CHECK(connection.exchange(at_offset(offset)));
}

TEST_CASE("the batches of two source partitions keep their own orders, even at equal offsets") {
  Connection connection;
  connection.exchange(at_offset(100), Reply::retriable);
  CHECK(connection.exchange(at_offset(90, 1), Reply::retriable));
  CHECK_FALSE(connection.exchange(at_offset(95, 1)));
  CHECK_FALSE(connection.exchange(at_offset(100, 1)));
  CHECK(connection.exchange(at_offset(90, 1)));
  CHECK_FALSE(connection.exchange(at_offset(97, 2)));
  CHECK(connection.exchange(at_offset(95, 1)));
}

TEST_CASE("a batch at the position of a failed one may go first, but does not end the wait for it") {
  Connection connection;
  connection.exchange(at_offset(100), Reply::retriable);
  CHECK(connection.exchange(at_offset(100, 1)));
  CHECK_FALSE(connection.exchange(at_offset(110)));
  CHECK(connection.exchange(at_offset(100)));
  CHECK(connection.exchange(at_offset(110)));
}

TEST_CASE("the halves of a batch that is too large take its place without a wait") {
  Connection connection;
  connection.exchange(at_offset(10), Reply::too_large);
  CHECK_FALSE(connection.exchange(at_offset(20)));
  for (const auto& batch : {at_offset(10, 1), at_offset(15), at_offset(20)}) CHECK(connection.exchange(batch));
}

TEST_CASE("a tool that skips a batch that is too large goes on at its second retry") {
  Connection connection;
  connection.exchange(at_offset(10), Reply::too_large);
  for (const bool is_admitted : {false, false, true}) CHECK(connection.exchange(at_offset(20)) == is_admitted);
}

TEST_CASE("a producer's new epoch ends the wait for its old batches, and a source's new epoch does not") {
  for (const bool is_from_log : {false, true}) {
    const auto at = [&](std::int16_t epoch, std::uint32_t sequence) {
      const SourcePosition position{.producer = 7, .sequence = sequence, .epoch = epoch, .is_from_log = is_from_log};
      return Batch{partition(0), sequence + 100 * static_cast<std::uint64_t>(epoch), position};
    };
    Connection connection;
    connection.exchange(at(3, 10), Reply::retriable);
    CHECK_FALSE(connection.exchange(at(3, 20)));
    CHECK_FALSE(connection.exchange(at(4, 10)));
    CHECK(connection.exchange(at(4, 0)) == !is_from_log);
  }
}

TEST_CASE("a leader that has come back admits the first retry of a tool with many batches in flight") {
  Connection connection;
  for (std::uint64_t tag = 0; tag < 10; ++tag) connection.exchange(tag, Reply::not_leader);
  connection.now += 8s;
  for (std::uint64_t tag = 10; tag < 20; ++tag) CHECK_FALSE(connection.exchange(tag));
  CHECK_FALSE(connection.rule.must_close());
  CHECK_FALSE(connection.exchange(11));
  for (std::uint64_t tag = 10; tag < 20; ++tag) CHECK(connection.exchange(tag));
}

TEST_CASE("a partition without errors is forgotten, also if it gets no further batch") {
  Connection connection;
  connection.exchange(0, Reply::retriable, 0);
  connection.exchange(0, Reply::retriable, 1);
  connection.now += OrderRule::memory + 1ms;
  CHECK(connection.exchange(1));
  CHECK(connection.rule.held() == 0);
}

TEST_CASE("the connection of a client that retries nothing is closed, but not for the batches that it had in flight") {
  Connection connection;
  connection.exchange(0, Reply::retriable);
  std::uint64_t tag = 0;
  while (tag < 100) CHECK_FALSE(connection.exchange(++tag));
  connection.now += OrderRule::patience + 1ms;
  while (!connection.rule.must_close() && tag < 200) CHECK_FALSE(connection.exchange(++tag));
  CHECK(tag == 100 + OrderRule::late_batches_max + 1);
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
