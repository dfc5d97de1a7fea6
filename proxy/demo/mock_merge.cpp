#include "proxy/demo/mock_merge.hpp"

#include "proxy/clusters/wire/transport.hpp"
#include "proxy/copy/reading/kafka_log.hpp"
#include "proxy/merge/sending/merge_plan.hpp"

namespace proxy {
namespace {

Async<> copy_batches(kafka::Client& source, kafka::Client& destination, TopicPartition from, TopicPartition to) {
  KafkaLog<> log(source, from);
  const auto source_leader = co_await log.leader(kafka::Freshness::refreshed);
  const auto leader = co_await destination.leader(to, kafka::Freshness::refreshed);
  const auto end = co_await source.offset(from, kafka::OffsetSpec::last_stable);
  const LogView view{source.scheduler(), log, source_leader, false, "source"};
  const kafka::SendGuard none;
  for (kafka::FetchRequest request; request.offset < end;) {
    const auto slice = co_await read_slice(view, request);
    if (slice.to == slice.from) throw std::runtime_error("the source's log ends early");
    MergePlan plan(slice, {});
    for (auto write = plan.next(); write; write = plan.next()) {
      // A listener refuses a producer's first batch until it has stored its salt.
      auto pending =
          destination.retry([&](kafka::Freshness) { return destination.produce(to, leader, write->batch, none); });
      co_await pending;
    }
    request.offset = slice.to;
  }
}

}  // namespace

void merge_partition(const config::HostPort& from, const config::HostPort& to, const std::string& topic,
                     const std::string& into, const std::string* listener_of) {
  EventLoop loop;
  kafka::WireClient source(loop, {.bootstrap_servers = {from}}, "source");
  kafka::WireClient destination(loop, {.bootstrap_servers = {to}}, "destination",
                                {.target = listener_of != nullptr ? kafka::Target::listener : kafka::Target::brokers,
                                 .listener_of = listener_of});
  loop.run(copy_batches(source, destination, {topic, 0}, {into, 0}));
}

}  // namespace proxy
