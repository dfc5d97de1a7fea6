#include "proxy/relay/filters/collisions.hpp"

#include <algorithm>

#include "proxy/base/finally.hpp"
#include "proxy/base/loop_time.hpp"
#include "tests/proxy/relay/collisions.hpp"
#include "tests/proxy/relay/driver/filters.hpp"
#include "tests/proxy/relay/frames.hpp"
#include "tests/support/catch.hpp"

// Two sources of one region at a state topic in memory: the first owns it, the second one's producers take salts.
namespace proxy::collisions_test {
namespace {

using mapping::Outcome;
using support::Bytes;
using support::piece_sizes;
using Status = RequestStream::Status;

constexpr std::int16_t by_name = 9, by_id = 13;  // versions of Produce
constexpr std::int16_t metadata = 3;
constexpr std::int16_t no_error = 0, not_enough_replicas = 19, invalid_record = 87;
constexpr mapping::SourceIndex owner{0}, other{1};

mapping::Identity identity(std::int64_t pid, std::int32_t partition = 3) {
  return {other, orders(), partition, {pid}};
}

// One session of a source.
struct Session {
  Session(Shared& shared, mapping::SourceIndex source)
      : collisions(shared.context, source), connection({.region = mapping::shared.value, .collisions = &collisions}) {}

  // The order rule hears of a success for the request before, whose response can still be received.
  support::SeenBatch send(std::int64_t pid, std::int16_t version, std::int32_t sequence = 0, std::int16_t acks = -1) {
    connection.in_flight.order.note_response({}, {}, {});
    sent = connection.send(support::produce(version, support::batch({.pid = pid, .sequence = sequence}), acks));
    REQUIRE(sent.status == Status::more);
    return connection.observer.batches.back();
  }

  // One turn for a request with acks=0 that may wait. `frame` is empty once that has been read.
  support::Outcome poll(Bytes frame = {}) {
    support::CollectingSink sink;
    const auto turn = connection.requests.take(frame, sink);
    return {sink.bytes, turn.status, frame.size() - turn.consumed};
  }

  Collisions collisions;
  support::Connection connection;
  support::Outcome sent;
};

codec::Writer response_head(bool flexible) {
  codec::Writer out(flexible);
  return out.integer(support::correlation).no_tags();
}

struct Answer {
  std::int32_t partition;
  std::int16_t error;
};

Bytes produce_response(const std::vector<Answer>& answers) {
  auto out = response_head(true);
  out.array(1).string("orders").array(answers.size());
  for (const auto& [partition, error] : answers) {
    out.integer(partition).integer(error).integer(std::int64_t{-1}).integer(std::int64_t{-1}).integer(std::int64_t{-1});
    out.array(0).null_string().no_tags();
  }
  return out.no_tags().integer(std::int32_t{0}).no_tags().frame();
}

Bytes metadata_response(std::int16_t version, const mapping::TopicId& id, std::int16_t error = 0) {
  auto out = response_head(true);
  out.integer(std::int32_t{0}).array(0).null_string().integer(std::int32_t{-1}).array(1);
  out.integer(error).string("orders");
  if (version >= 10) out.raw(id.bytes);
  out.integer(std::int8_t{0}).array(0).integer(std::int32_t{0}).no_tags();
  if (version < 11) out.integer(std::int32_t{0});
  return out.no_tags().frame();
}

void receive(Session& session, const Bytes& response, const Bytes& expected) {
  for (const auto piece : piece_sizes()) {
    session.connection.in_flight.push(session.connection.in_flight.front());
    const auto outcome = session.connection.receive(response, piece);
    CHECK(outcome.status == Status::more);
    REQUIRE(support::to_hex(outcome.bytes) == support::to_hex(expected));
  }
}

}  // namespace

TEST_CASE("the owner's producers are mapped at once, and no topic id is asked for") {
  Shared shared;
  Session session(shared, owner);
  const auto seen = session.send(5, by_name);
  CHECK(seen.outcome == Outcome::mapped);
  CHECK(seen.pid_after == mapping::layout::pack(mapping::shared, {5}).value);
  CHECK(session.collisions.questions().empty());
}

TEST_CASE("a batch without a salt is made refusable and deferred: with one it is mapped to its slot") {
  Shared shared;
  Session session(shared, other);
  const auto deferred = session.send(5, by_id);
  CHECK(deferred.outcome == Outcome::no_salt);
  CHECK(deferred.pid_after < -1);
  CHECK(session.sent.bytes.size() == support::produce(by_id, support::batch({.pid = 5})).size());
  REQUIRE(session.connection.in_flight.back().deferred.size() == 1);

  shared.settle(identity(5));
  const auto mapped = session.send(5, by_id);
  CHECK(mapped.outcome == Outcome::mapped);
  CHECK(mapped.pid_after != mapping::layout::pack(mapping::shared, {5}).value);
  CHECK(session.connection.in_flight.back().deferred.empty());
}

TEST_CASE("a topic that is named is deferred until its id is known, which is asked for once") {
  Shared shared;
  Session session(shared, other);
  shared.settle(identity(5));
  CHECK(session.send(5, by_name).outcome == Outcome::no_topic_id);
  CHECK(session.send(5, by_name).outcome == Outcome::no_topic_id);
  CHECK(session.collisions.questions() == std::set<std::string>{"orders"});

  session.collisions.learn("orders", orders());
  CHECK(session.send(5, by_name).outcome == Outcome::mapped);
}

TEST_CASE("a topic's new id is known to every session as soon as one has heard of it") {
  Shared shared;
  Session session(shared, other), another(shared, other);
  shared.settle(identity(5));
  session.collisions.learn("orders", orders());
  CHECK(session.send(5, by_name).outcome == Outcome::mapped);
  another.collisions.learn("orders", mapping::topic(9));
  CHECK(session.send(5, by_name).outcome == Outcome::no_salt);
}

TEST_CASE("a topic's id counts for no session any more once one is told that it is gone, not that it may not see it") {
  constexpr std::int16_t unknown_topic = 3, topic_authorization_failed = 29;
  const auto version = GENERATE(as<std::int16_t>(), 9, 12);
  Shared shared;
  Session session(shared, other), another(shared, owner);
  shared.settle(identity(5));
  session.collisions.learn("orders", orders());
  const auto outcome_after = [&](std::int16_t error) {
    another.connection.expect(support::correlation, metadata, version);
    another.connection.receive(metadata_response(version, {}, error));
    return session.send(5, by_name).outcome;
  };
  CHECK(outcome_after(topic_authorization_failed) == Outcome::mapped);
  CHECK(outcome_after(unknown_topic) == Outcome::no_topic_id);
  CHECK(session.collisions.questions() == std::set<std::string>{"orders"});
}

TEST_CASE("topic ids are learnt from a Metadata answer that passes, unchanged and cut anywhere") {
  for (const auto piece : piece_sizes()) {
    Shared shared;
    Session session(shared, other);
    shared.settle(identity(5));
    session.connection.expect(support::correlation, metadata, 12);
    const auto response = metadata_response(12, orders());
    CHECK(session.connection.receive(response, piece).bytes == response);
    CHECK(session.send(5, by_name).outcome == Outcome::mapped);
  }
}

TEST_CASE("a topic in a Metadata answer without ids is asked for anew, by a source that needs it") {
  Shared shared;
  Session in_need(shared, other), owning(shared, owner);
  in_need.collisions.learn("orders", orders());
  for (auto* session : {&in_need, &owning}) {
    session->connection.expect(support::correlation, metadata, 9);
    const auto response = metadata_response(9, {});
    CHECK(session->connection.receive(response).bytes == response);
  }
  CHECK(in_need.collisions.questions() == std::set<std::string>{"orders"});
  CHECK(owning.collisions.questions().empty());
  CHECK(in_need.send(5, by_name).outcome == Outcome::no_topic_id);
}

TEST_CASE("the answer to a question of the proxy's own is learnt from and goes no further") {
  Shared shared;
  Session session(shared, other);
  shared.settle(identity(5));
  session.connection.in_flight.push(
      {.correlation_id = support::correlation, .api_key = metadata, .version = 12, .is_own = true});
  CHECK(session.connection.receive(metadata_response(12, orders())).bytes.empty());
  CHECK(session.connection.in_flight.empty());
  CHECK(session.send(5, by_name).outcome == Outcome::mapped);
}

TEST_CASE("of a deferred partition alone INVALID_RECORD becomes NOT_ENOUGH_REPLICAS, cut anywhere") {
  Shared shared;
  Session session(shared, other);
  session.collisions.learn("orders", orders());
  REQUIRE(is_deferred(session.send(5, by_name).outcome));
  constexpr std::int16_t not_leader = 6;
  CHECK(shared.works.empty());
  receive(session, produce_response({{2, invalid_record}, {3, invalid_record}, {4, 0}}),
          produce_response({{2, invalid_record}, {3, not_enough_replicas}, {4, 0}}));
  CHECK(shared.works == std::set{identity(5)});  // the broker knows its client
  CHECK(session.connection.observer.refusals_ignored == 0);
  receive(session, produce_response({{3, not_leader}}), produce_response({{3, not_leader}}));
}

TEST_CASE("a deferred batch is also retried if the broker refuses its checksum, and another corrupt batch is not") {
  Shared shared;
  Session session(shared, other);
  session.collisions.learn("orders", orders());
  REQUIRE(is_deferred(session.send(5, by_name).outcome));
  constexpr std::int16_t corrupt_message = 2;
  receive(session, produce_response({{2, corrupt_message}, {3, corrupt_message}}),
          produce_response({{2, corrupt_message}, {3, not_enough_replicas}}));
  CHECK(shared.works == std::set{identity(5)});
}

TEST_CASE("a broker that appends a deferred batch all the same is told of") {
  Shared shared;
  Session session(shared, other);
  session.collisions.learn("orders", orders());
  session.send(5, by_name);
  session.connection.receive(produce_response({{3, 0}}));
  CHECK(session.connection.observer.refusals_ignored == 1);
}

TEST_CASE("no producer's batch overtakes one that waits for its salt") {
  Shared shared;
  Session session(shared, other);
  session.collisions.learn("orders", orders());
  shared.settle(identity(6));
  const auto exchange = [&](std::int64_t pid, std::int32_t sequence) {
    const auto outcome = session.send(pid, by_name, sequence).outcome;
    const auto response =
        session.connection.receive(produce_response({{3, is_deferred(outcome) ? invalid_record : no_error}}));
    CHECK(response.bytes == produce_response({{3, is_deferred(outcome) ? not_enough_replicas : no_error}}));
    return outcome;
  };
  CHECK(exchange(5, 0) == Outcome::no_salt);
  CHECK(exchange(6, 0) == Outcome::behind_another);
  CHECK(exchange(7, 0) == Outcome::no_salt);
  CHECK(shared.works == std::set{identity(5), identity(7)});  // the salts are written at the same time
  shared.settle(identity(5));
  shared.settle(identity(7));
  CHECK(exchange(7, 0) == Outcome::behind_another);
  for (const auto pid : {5, 6, 7, 5}) CHECK(exchange(pid, 0) == Outcome::mapped);
}

Bytes unanswered(std::int16_t version, std::int64_t pid = 5) {
  return support::produce(version, support::batch({.pid = pid}), 0);
}

// What the proxy sends and receives under its own correlation id.
Bytes as_own(Bytes frame, std::size_t at) {
  std::fill_n(frame.begin() + static_cast<std::ptrdiff_t>(at), 4, std::byte{0xff});
  return frame;
}
Bytes probe(std::int16_t version) {
  return as_own(support::produce(version, {}, 1), 8);
}
Bytes probe_response(std::int16_t error) {
  return as_own(produce_response({{3, error}}), 4);
}

TEST_CASE("a request with acks=0 waits for its salt, which is written once the broker has judged a probe") {
  Shared shared;
  Session session(shared, other);
  session.collisions.learn("orders", orders());
  const auto first = session.poll(unanswered(by_name));
  CHECK(first.status == Status::busy);
  CHECK(first.bytes == probe(by_name));
  CHECK(session.poll().bytes.empty());
  CHECK(shared.works.empty());
  CHECK(session.connection.receive(probe_response(invalid_record)).bytes.empty());
  CHECK(shared.works == std::set{identity(5)});
  CHECK(session.connection.observer.responses == 0);
  CHECK(session.connection.observer.errors.empty());

  shared.settle(identity(5));
  const auto last = session.poll();
  CHECK(last.status == Status::more);
  CHECK(last.bytes == Session(shared, other).poll(unanswered(by_name)).bytes);
  REQUIRE(session.connection.observer.batches.size() == 1);
  CHECK(session.connection.observer.batches.front().outcome == Outcome::mapped);
}

TEST_CASE("a probe names its topic by ID if the request does") {
  Shared shared;
  CHECK(Session(shared, other).poll(unanswered(by_id)).bytes == probe(by_id));
}

TEST_CASE("a request with acks=0 waits for its topic's ID, and leaves the session time to ask for it") {
  Shared shared;
  Session session(shared, other);
  shared.settle(identity(5));
  CHECK(session.poll(unanswered(by_name)).bytes == probe(by_name));
  session.connection.receive(probe_response(invalid_record));
  CHECK(session.poll().bytes.empty());
  CHECK(session.connection.requests.may_interject());
  CHECK(session.collisions.take_questions() == std::set<std::string>{"orders"});
  session.collisions.learn("orders", orders());
  CHECK(session.poll().status == Status::more);
  CHECK(session.connection.observer.batches.at(0).outcome == Outcome::mapped);
}

TEST_CASE("a request with acks=0 gets no salt and does not wait if its client may not write") {
  constexpr std::int16_t topic_authorization_failed = 29;
  Shared shared;
  Session session(shared, other);
  session.collisions.learn("orders", orders());
  session.poll(unanswered(by_name));
  session.connection.receive(probe_response(topic_authorization_failed));
  CHECK(session.poll().status == Status::more);
  CHECK(session.connection.observer.batches.at(0).outcome == Outcome::no_salt);
  CHECK(shared.works.empty());
}

TEST_CASE("a request with acks=0 goes on waiting for the partitions to which its client may write") {
  constexpr std::int16_t not_leader = 6;
  Shared shared;
  Session session(shared, other);
  session.collisions.learn("orders", orders());
  auto out = support::request_head(0, by_name, true);
  out.null_string().integer(std::int16_t{0}).integer(0).array(1).string("orders").array(2);
  for (const int partition : {2, 3}) out.integer(partition).bytes(support::batch({})).no_tags();
  session.poll(out.no_tags().no_tags().frame());
  session.connection.receive(as_own(produce_response({{2, not_leader}, {3, invalid_record}}), 4));
  CHECK(session.poll().status == Status::busy);
  shared.settle(identity(5));
  CHECK(session.poll().status == Status::more);
  CHECK(session.connection.observer.batches.at(1).outcome == Outcome::mapped);
}

TEST_CASE("a request with acks=0 waits for a limited time") {
  const Finally restore([before = ready_at] { ready_at = before; });
  Shared shared;
  Session session(shared, other);
  session.poll(unanswered(by_id));
  ready_at += SaltWait::time_max;
  CHECK(session.poll().status == Status::busy);
  ready_at += std::chrono::seconds(1);
  CHECK(session.poll().status == Status::more);
  CHECK(session.connection.observer.batches.at(0).outcome == Outcome::no_salt);
}

TEST_CASE("an owner's sessions learn topic ids from when the first batch needed one") {
  constexpr auto pid = mapping::two_to_31 + 5;
  Shared shared;
  for (const bool is_needed : {false, true}) {
    Session session(shared, owner);
    session.connection.expect(support::correlation, metadata, 12);
    session.connection.receive(metadata_response(12, orders()));
    CHECK(shared.context.topic_ids.find("orders", TopicIds::Clock::now()).has_value() == is_needed);
    CHECK(session.send(pid, by_name).outcome == (is_needed ? Outcome::no_salt : Outcome::no_topic_id));
  }
}

TEST_CASE("batches that nobody answers and that need no salt pass at once") {
  Shared shared;
  shared.settle(identity(5));
  Session session(shared, owner);
  const auto pid = GENERATE(std::int64_t{-1}, std::int64_t{5}, std::int64_t{1} << 62 | 7);
  CHECK_FALSE(is_deferred(session.send(pid, by_name, 0, 0).outcome));
  CHECK(session.collisions.questions().empty());
}

TEST_CASE("whatever is sent into the state topic is refused, by its name and by its id") {
  Shared shared;
  Session session(shared, owner);
  const auto pid = GENERATE(std::int64_t{-1}, std::int64_t{5}, std::int64_t{-7});
  shared.context.state_topic.learn(orders());
  const auto seen = session.send(pid, by_id);
  CHECK(seen.outcome == Outcome::state_topic);
  CHECK(seen.pid_after < 0);
  CHECK(StateTopicName("orders").is("orders"));
  CHECK_FALSE(StateTopicName("orders").is(mapping::TopicId{}));
}

// What a request about topics names, and where.
Bytes delete_by_name(const std::string& name) {
  auto out = support::request_head(20, 4, true);
  return out.array(2).string("mine").string(name).integer(std::int32_t{1000}).no_tags().frame();
}

Bytes delete_by_id(const mapping::TopicId& id) {
  auto out = support::request_head(20, 6, true);
  return out.array(1).null_string().raw(id.bytes).no_tags().integer(std::int32_t{1000}).no_tags().frame();
}

Bytes add_partitions(const std::string& name) {
  auto out = support::request_head(37, 3, true);
  out.array(1).string(name).integer(std::int32_t{99}).array(0).no_tags().integer(std::int32_t{1000});
  return out.integer(std::int8_t{0}).no_tags().frame();
}

Bytes delete_records(const std::string& name) {
  auto out = support::request_head(21, 2, true);
  out.array(1).string(name).array(1).integer(std::int32_t{0}).integer(std::int64_t{-1}).no_tags().no_tags();
  return out.integer(std::int32_t{1000}).no_tags().frame();
}

Bytes alter_configs(const std::string& name) {
  auto out = support::request_head(33, 2, true);
  out.array(1).integer(std::int8_t{2}).string(name).array(1).string("cleanup.policy").string("delete").no_tags();
  return out.no_tags().integer(std::int8_t{0}).no_tags().frame();
}

Bytes alter_configs_incrementally(const std::string& name) {
  auto out = support::request_head(44, 1, true);
  out.array(1).integer(std::int8_t{2}).string(name).array(1).string("cleanup.policy").integer(std::int8_t{1});
  return out.null_string().no_tags().no_tags().integer(std::int8_t{0}).no_tags().frame();
}

TEST_CASE("what names topics by their ids waits until that of the state topic is known, and asks for it once") {
  Shared shared(false);
  Session session(shared, owner), later(shared, owner);
  const auto produced =
      support::produce(by_id, support::batch({.pid = 5}), GENERATE(std::int16_t{-1}, std::int16_t{0}));
  const auto frame = GENERATE_REF(values({produced, delete_by_id(orders())}));
  const auto held = session.connection.send(frame);
  CHECK(held.status == Status::full);
  CHECK(held.bytes.empty());
  CHECK(session.connection.requests.awaits_state_topic());
  CHECK(session.connection.requests.may_interject());
  CHECK(session.collisions.take_questions() == std::set<std::string>{"__mirror_state"});

  SECTION("then it is protected") {
    session.collisions.learn("__mirror_state", orders());
    CHECK(session.connection.send(frame).status == Status::more);
    CHECK_FALSE(session.connection.requests.awaits_state_topic());
    CHECK(later.connection.send(frame).status == Status::more);
    CHECK(later.collisions.questions().empty());
  }
  SECTION("whom the broker tells no id of it goes on") {
    CHECK(session.connection.send(frame).status == Status::more);
    CHECK(session.collisions.questions().empty());
  }
}

TEST_CASE("what names topics by their names does not wait for the state topic's id") {
  Shared shared(false);
  Session session(shared, owner);
  session.send(5, by_name);
  CHECK(session.connection.send(delete_by_name("others")).status == Status::more);
  CHECK(session.collisions.questions().empty());
}

TEST_CASE("a client that wants to delete or change the state topic names another one") {
  Shared shared;
  Session session(shared, owner);
  const std::string state_topic = "__mirror_state", another(state_topic.size(), '.');
  for (const auto make : {delete_by_name, add_partitions, delete_records, alter_configs, alter_configs_incrementally}) {
    CHECK(session.connection.send(make(state_topic)).bytes == make(another));
    CHECK(session.connection.send(make("others")).bytes == make("others"));
  }
  mapping::TopicId another_id;
  another_id.bytes.fill(std::byte{'.'});
  CHECK(session.connection.send(delete_by_id({{std::byte{0xee}}})).bytes == delete_by_id(another_id));
  CHECK(session.connection.send(delete_by_id(orders())).bytes == delete_by_id(orders()));
}

TEST_CASE("a chained id by name passes at once where nobody has a salt") {
  Shared shared;
  Session session(shared, other);
  const auto chained = mapping::layout::pack({7}, {5}).value;
  CHECK(session.send(chained, by_name).outcome == Outcome::passed);
  shared.settle(identity(5));
  CHECK(session.send(chained, by_name).outcome == Outcome::no_topic_id);
}

TEST_CASE("a chained id that is also a source's own passes as such") {
  Shared shared;
  Session session(shared, other);
  const auto natural = mapping::layout::pack(mapping::shared, {5}).value;
  CHECK(session.send(natural, by_id).outcome == Outcome::shared);
}

TEST_CASE("a chained id on another producer's slot is deferred, and any other one passes") {
  Shared shared;
  Session session(shared, other);
  shared.settle(identity(5));
  const auto held = session.send(5, by_id).pid_after;
  Session chained(shared, owner);
  const auto seen = chained.send(held, by_id);
  CHECK(seen.outcome == Outcome::chained_slot_held);
  CHECK(chained.send(held + 1, by_id).outcome == Outcome::passed);
}

TEST_CASE("an owner's producer past 31 bits, and one that would be -1, are salted and not taken for another") {
  Shared shared;
  Session session(shared, owner);
  const auto pid = mapping::two_to_31 + 5;
  CHECK(is_deferred(session.send(pid, by_id).outcome));
  shared.settle({owner, orders(), 3, {pid}});
  const auto seen = session.send(pid, by_id);
  CHECK(seen.outcome == Outcome::mapped);
  CHECK_FALSE(seen.is_possible_alias);
  CHECK(seen.pid_after != session.send(5, by_id).pid_after);
}

}  // namespace proxy::collisions_test
