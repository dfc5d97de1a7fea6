#include <set>

#include "mapping/next_translation.hpp"
#include "tests/support/catch.hpp"

namespace mapping::translation_test {
namespace {

constexpr Translation::Partition first_partition{0, 0};

TopicId topic_id(int number) {
  TopicId id;
  id.bytes.back() = static_cast<std::byte>(number);
  return id;
}

// The topic `orders` has the id 1 + TERM in each term.
Translation after_switch(const Translation& current, std::vector<Handover::Writer> writers,
                         std::vector<Handover::Transaction> transactions = {}, bool is_term_recent = false) {
  const Term term{current.term().value + 1};
  Handover handover{term, 0, {}, std::move(transactions), is_term_recent};
  handover.topics["orders"] = {topic_id(term.value), topic_id(term.value + 1), std::move(writers)};
  return {term, next_tables(current, handover)};
}

const ProducerId producer_5 = term::client_id({5}, {0});

}  // namespace

TEST_CASE("a producer id of an earlier term becomes another one in every term, and no broker's") {
  std::set<ProducerId> seen;
  for (Term active{1}; active.value <= Term::max; ++active.value) {
    const auto adopted = term::broker_id(producer_5, active);
    CHECK(seen.insert(adopted).second);
    CHECK(adopted.value >> term::id_bits != 0);
    CHECK(term::writer_of(adopted, active) == producer_5);
    CHECK(term::broker_id(term::client_id({5}, active), active) == ProducerId{5});
  }
}

TEST_CASE("leader epochs rise with the term, and those of other terms are unknown") {
  CHECK(term::client_epoch(0, {1}) > term::client_epoch(INT32_MAX, {0}));
  CHECK(term::client_epoch(-1, {3}) == -1);
  CHECK(term::broker_epoch(term::client_epoch(9, {2}), {2}) == 9);
  CHECK(term::broker_epoch(term::client_epoch(9, {1}), {2}) == -1);
}

TEST_CASE("clients keep a topic's first id through all switches") {
  const auto third = after_switch(after_switch(after_switch({}, {}), {}), {});
  CHECK(third.to_broker(topic_id(1)) == topic_id(4));
  CHECK(third.to_client(topic_id(4)) == topic_id(1));
  CHECK(third.to_client(topic_id(99)) == topic_id(99));
}

TEST_CASE("an idempotent producer's appended sequences are recognised, also across the wrap") {
  const auto last = GENERATE(0, 41, INT32_MAX - 1, INT32_MAX);
  const auto next = after_switch({}, {{0, {{5}, 2}, last}});
  const auto rows = next.find_producer(producer_5);
  CHECK(rows.find(first_partition, 3) == nullptr);
  CHECK(rows.find({0, 1}, 2) == nullptr);
  const auto* row = rows.find(first_partition, 2);
  REQUIRE(row != nullptr);
  const auto plus = [&](std::int64_t count) { return static_cast<std::int32_t>((last + count) & INT32_MAX); };
  CHECK(row->is_appended(last));
  CHECK(row->is_appended(plus(-1000)));
  CHECK_FALSE(row->is_appended(plus(1)));
  CHECK_FALSE(row->is_appended(plus(1'000'000)));
}

TEST_CASE("an idle idempotent producer's row survives another switch within the retry window") {
  const auto first = after_switch({}, {{0, {{5}, 0}, 41}});
  CHECK(after_switch(first, {}, {}, true).tables().sequences.size() == 1);
  CHECK(after_switch(first, {}, {}, false).tables().sequences.empty());
  const auto written = after_switch(first, {{0, {term::broker_id(producer_5, {1}), 0}, 50}});
  CHECK(written.find_producer(producer_5).find(first_partition, 0)->next == 51);
}

TEST_CASE("a transactional producer continues at the new id, and its zombies stay below") {
  const auto next = after_switch({}, {{0, {{5}, 7}, 41}}, {{{{5}, 7}, {{90}, 1}}});
  const auto rows = next.find_producer(producer_5);
  REQUIRE(rows.transaction != nullptr);
  CHECK(rows.transaction->broker_id == ProducerId{90});
  CHECK(rows.transaction->to_broker(7) == 1);
  CHECK(rows.transaction->to_broker(6) == 0);
  CHECK(rows.transaction->to_broker(0) == 0);
  CHECK(rows.find(first_partition, 7)->counted_from_here(42) == 0);
}

TEST_CASE("a transactional producer's sequences add up across switches, however long they are apart") {
  const auto first = after_switch({}, {{0, {{5}, 7}, 41}}, {{{{5}, 7}, {{90}, 1}}});
  const auto second = after_switch(first, {{0, {{90}, 1}, 9}}, {{{{90}, 1}, {{5}, 9}}});
  const auto rows = second.find_producer(producer_5);
  REQUIRE(rows.transaction != nullptr);
  CHECK(rows.transaction->to_broker(7) == 9);
  CHECK(rows.find(first_partition, 7)->counted_from_here(52) == 0);
}

TEST_CASE("the rows of a transactional producer that was replaced are dropped") {
  const auto first = after_switch({}, {{0, {{5}, 7}, 41}}, {{{{5}, 7}, {{90}, 1}}});
  const auto second = after_switch(first, {}, {{{{90}, 3}, {{5}, 9}}});
  CHECK(second.find_producer(producer_5).transaction == nullptr);
  CHECK(second.tables().sequences.empty());
  CHECK(second.find_producer(term::client_id({90}, {1})).transaction->to_broker(3) == 9);
}

TEST_CASE("an EndTxn that has changed the producer id can be retried under the old one") {
  const auto next = after_switch({}, {}, {{{{6}, 0}, {{90}, 2}, {5}}});
  CHECK(next.find_producer(producer_5).transaction->to_broker(INT16_MAX - 1, true) == 1);
}

TEST_CASE("a failover ends the epochs of earlier terms at its cutover offset, also after later switches") {
  Handover handover{{1}};
  handover.topics["orders"] = {topic_id(1), topic_id(2), {}, {100}};
  const auto later = after_switch({{1}, next_tables({}, handover)}, {});
  CHECK(later.end_of({0}, first_partition) == 100);
  CHECK(later.end_of({1}, first_partition) == Translation::no_end);
  CHECK(later.has_failed_over_since({0}));
  CHECK_FALSE(later.has_failed_over_since({1}));
}

TEST_CASE("a row takes less than 200 bytes") {
  CHECK(sizeof(Translation::Transaction) <= 24);
  CHECK(sizeof(Translation::Sequence) <= 32);
  CHECK(sizeof(Translation::Cutover) <= 24);
  CHECK(sizeof(Translation::Topic) + 2 * sizeof(std::uint32_t) <= 72);  // and a long name
}

}  // namespace mapping::translation_test
