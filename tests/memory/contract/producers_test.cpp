// What brokers do with the frames of Java's producer.
#include "tests/memory/contract/contract.hpp"
#include "tests/memory/wire/messages.hpp"

namespace contract {
namespace {

namespace wire = memory::wire;

// A transactional id and a topic of the same name.
class WireProducer {
 public:
  using Epoch = kafka::ProducerEpoch;

  WireProducer(Contract& fixture, std::string name)
      : fixture_(fixture), name_(std::move(name)), partition_(fixture.create(name_)) {}

  bool has_version_2() { return fixture_.await(fixture_.admin.feature_levels())["transaction.version"] >= 2; }
  kafka::Transaction state() { return fixture_.await(fixture_.admin.transaction(name_)); }

  wire::Message init(Epoch current = {}) { return to_coordinator(wire::init_producer_id_request(name_, current)); }
  Code add(Epoch producer) { return to_coordinator(wire::add_partitions_request(name_, producer, name_, {0})).error(); }
  wire::Message end(Epoch producer, bool commits, bool raises_epoch) {
    const auto outcome = commits ? kafka::TransactionOutcome::commit : kafka::TransactionOutcome::abort;
    auto response = to_coordinator(wire::end_txn_request(name_, {producer, outcome, raises_epoch}));
    REQUIRE(fixture_.eventually([&] { return state().is_finished || state().is_ongoing; }));
    return response;
  }

  Code produce(Epoch producer, std::int32_t sequence, codec::Version version = wire::produce_without_adding) {
    const auto batch =
        fixture_.batch(1, {producer.producer_id, producer.epoch, sequence, codec::Compression::none, true});
    const auto leader = fixture_.leader(partition_);
    const auto request = wire::produce_request({version, name_, name_, leader.topic_id, {{0, batch}}});
    return call(fixture_.admin.metadata().brokers.at(leader.node), request).error();
  }

 private:
  // Repeats the request while the coordinator is loading or busy.
  wire::Message call(const config::HostPort& address, const wire::Request& request) {
    constexpr std::array transient{14, 15, 16, 19, 51};
    std::optional<wire::Message> response;
    REQUIRE(fixture_.eventually([&] {
      response = wire::Message::read_response(request.key, request.version,
                                              fixture_.site->exchange(address, request.frame(1)));
      return std::ranges::count(transient, static_cast<int>(response->error())) == 0;
    }));
    return std::move(*response);
  }

  wire::Message to_coordinator(const wire::Request& request) {
    const auto found =
        call(fixture_.site->config("admin").bootstrap_servers.front(), wire::find_coordinator_request(name_));
    return call({std::string(found["Host"].text()), static_cast<std::uint16_t>(found["Port"].number)}, request);
  }

  Contract& fixture_;
  std::string name_;
  TopicPartition partition_;
};

}  // namespace

TEST_CASE_METHOD(Contract, "producer epochs: InitProducerId may be retried, until a new producer has initialised") {
  WireProducer id(*this, "epochs-retried");
  const auto first = id.init().producer();
  const auto raised = id.init(first).producer();
  CHECK((raised.producer_id == first.producer_id && raised.epoch == first.epoch + 1));
  CHECK(id.init(first).producer() == raised);
  CHECK(id.init({first.producer_id + 1'000'000, raised.epoch}).error() == Code::producer_fenced);

  CHECK(id.init().producer().epoch == raised.epoch + 1);
  CHECK(id.init(raised).error() == Code::producer_fenced);
  CHECK(id.add(raised) == Code::producer_fenced);
  CHECK(id.produce(raised, 0) == Code::invalid_producer_epoch);
}

TEST_CASE_METHOD(Contract, "producer epochs: InitProducerId aborts an ongoing transaction, even that of a zombie") {
  WireProducer id(*this, "epochs-ongoing");
  const auto zombie = id.init().producer();
  REQUIRE(id.add(zombie) == Code::none);
  const auto successor = id.init().producer();
  CHECK(successor.epoch == zombie.epoch + 2);
  CHECK(id.end(zombie, true, false).error() == Code::producer_fenced);

  REQUIRE(id.add(successor) == Code::none);
  CHECK(id.init(zombie).error() == Code::producer_fenced);
  CHECK(id.state().outcome == kafka::TransactionOutcome::abort);
  CHECK(id.end(successor, true, false).error() == Code::producer_fenced);
}

TEST_CASE_METHOD(Contract, "producer epochs: version 1 keeps the epoch, and a batch needs its partition added") {
  WireProducer id(*this, "epochs-version-1");
  const auto zombie = id.init().producer();
  const auto producer = id.init().producer();
  CHECK(id.end(producer, false, false).error() == Code::invalid_txn_state);
  CHECK(id.produce(producer, 0) == Code::transaction_abortable);
  REQUIRE(id.add(producer) == Code::none);
  CHECK(id.produce(producer, 0) == Code::none);
  CHECK(id.end(producer, true, false).error() == Code::none);
  CHECK(id.end(producer, true, false).error() == Code::none);
  CHECK(id.end(producer, false, false).error() == Code::invalid_txn_state);
  CHECK(id.state().producer == producer);
  CHECK(id.init(zombie).error() == Code::producer_fenced);
}

TEST_CASE_METHOD(Contract, "producer epochs: after EndTxn version 5, the former epoch passes for a retry") {
  WireProducer id(*this, "epochs-version-2");
  if (!id.has_version_2()) return;
  const auto first = id.init().producer();
  CHECK(id.end(first, true, true).error() == Code::invalid_txn_state);
  const auto second = id.end(first, false, true).producer();
  CHECK(second.epoch == first.epoch + 1);

  CHECK(id.produce(second, 1, wire::produce_by_topic_id) == Code::out_of_order_sequence_number);
  CHECK(id.produce(second, 0, wire::produce_by_topic_id) == Code::none);
  const auto third = id.end(second, true, true).producer();
  CHECK(third.epoch == second.epoch + 1);
  CHECK(id.end(second, true, true).producer() == third);
  CHECK(id.end(second, false, true).error() == Code::invalid_txn_state);
  CHECK(id.end(first, true, true).error() == Code::producer_fenced);
  CHECK(id.init(first).error() == Code::producer_fenced);
  CHECK(id.init(second).producer() == third);
}

}  // namespace contract
