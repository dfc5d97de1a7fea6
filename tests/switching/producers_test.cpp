// What single requests of producers meet after a switch.
#include "tests/support/catch.hpp"
#include "tests/switching/client.hpp"
#include "tests/switching/deployment.hpp"

namespace switch_simulation {
namespace {

using kafka::Code;
using kafka::ProducerEpoch;

// A deployment without applications, whose partition is led by node 1 in A and by node 2 in B.
struct ScriptedProducer : Deployment {
  ScriptedProducer()
      : Deployment(1, {}, {.leader_shift = 1},
                   {.partitions = 1, .idempotent_producers = 0, .has_transactions = false}) {
    b.observe_first_batches({});  // the oracle does not know these records
  }

  wire::Message call(std::optional<std::uint16_t> port, const wire::Request& request) {
    NetworkClient::Response response;
    REQUIRE(run_until([&] { return (response = clock.run(client.call(port, request))).has_value(); }));
    return std::move(*response);
  }

  wire::Message to_coordinator(const wire::Request& request) {
    std::int64_t port = -1;
    REQUIRE(run_until([&] { return (port = call({}, wire::find_coordinator_request("pay"))["Port"].number) > 0; }));
    return call(static_cast<std::uint16_t>(port), request);
  }

  Code produce(std::int32_t node, ProducerEpoch producer, std::int32_t sequence, const std::string& value,
               const std::string& id = {}) {
    const std::array records{codec::Record{clock.timestamp(), "0", value}};
    const auto batch = codec::build_batch(
        records, {producer.producer_id, producer.epoch, sequence, codec::Compression::none, !id.empty()});
    return call(port_of(node), wire::produce_request({wire::produce_without_adding, id, topic_name, {}, {{0, batch}}}))
        .error();
  }

  // A transaction of version 1 with one record. Returns the first error.
  Code commit(ProducerEpoch producer, std::int32_t sequence, const std::string& value) {
    auto error = to_coordinator(wire::add_partitions_request("pay", producer, topic_name, {0})).error();
    if (error == Code::none) error = produce(sites.at(active())->leader(partition), producer, sequence, value, "pay");
    if (error != Code::none) return error;
    return to_coordinator(wire::end_txn_request("pay", {producer, kafka::TransactionOutcome::commit, false})).error();
  }

  void move_to_b() {
    REQUIRE(command(SwitchVerb::move, 1).exit_code == 0);
    REQUIRE(recover());
  }

  std::string values_at_b() const {
    std::string values;
    for (const auto& stored : b.read(partition)) values += (values.empty() ? "" : " ") + stored.value.value();
    return values;
  }

  const kafka::TopicPartition partition{topic_name, 0};
  NetworkClient client{clock, dial, topic_name};
};

}  // namespace

TEST_CASE_METHOD(ScriptedProducer, "a retry of a batch that the former cluster has appended is not appended again") {
  const auto producer = call({}, wire::init_producer_id_request("")).producer();
  REQUIRE(produce(1, producer, 0, "first") == Code::none);
  move_to_b();
  CHECK(produce(2, producer, 0, "first") == Code::duplicate_sequence_number);
  CHECK(produce(2, producer, 1, "second") == Code::none);
  CHECK(values_at_b() == "first second");
}

// The right result: the third batch gets a retriable error until the second is appended.
TEST_CASE_METHOD(ScriptedProducer, "expected failure: a batch overtakes one that has gone to the former leader") {
  const auto producer = call({}, wire::init_producer_id_request("")).producer();
  REQUIRE(produce(1, producer, 0, "first") == Code::none);
  move_to_b();
  REQUIRE(produce(1, producer, 1, "second") == Code::not_leader_or_follower);
  CHECK(produce(2, producer, 2, "third") == Code::none);
  CHECK(produce(2, producer, 1, "second") == Code::out_of_order_sequence_number);
  CHECK(values_at_b() == "first third");
}

// The right result: the zombie gets PRODUCER_FENCED after the switch, as it does before.
TEST_CASE_METHOD(ScriptedProducer,
                 "expected failure: a zombie initialises again, and displaces its successor's record") {
  const auto zombie = to_coordinator(wire::init_producer_id_request("pay")).producer();
  const auto successor = to_coordinator(wire::init_producer_id_request("pay")).producer();
  REQUIRE(commit(successor, 0, "before") == Code::none);
  REQUIRE(to_coordinator(wire::init_producer_id_request("pay", zombie)).error() == memory::code::producer_fenced);
  move_to_b();
  REQUIRE(commit(zombie, 0, "zombie") == memory::code::producer_fenced);

  const auto readmitted = to_coordinator(wire::init_producer_id_request("pay", zombie));
  REQUIRE(readmitted.error() == Code::none);
  CHECK(commit(readmitted.producer(), 0, "zombie") == Code::none);
  CHECK(commit(successor, 1, "after") == Code::none);
  CHECK(values_at_b() == "before zombie");
}

}  // namespace switch_simulation
