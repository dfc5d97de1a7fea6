#include "tests/switching/group_application.hpp"

#include "tests/switching/consumer.hpp"

namespace switch_simulation {
namespace {

using namespace std::chrono_literals;
using proxy::Gate;

// Writes and deletes at the cluster itself.
class QuietTopic final : public Application {
 public:
  QuietTopic(Environment& environment, GroupLedger& readers)
      : environment_(environment), clock_(environment.world.clock), readers_(readers), running_(run()) {}

 private:
  proxy::Async<> run() {
    for (;; co_await clock_.sleep(clock_.between(200ms, 2s))) {
      has_progressed = true;
      const auto service = environment_.service();
      if (!service) continue;
      if (service->gate == Gate::settling || service->gate == Gate::draining)
        service->cluster.produce("User:admin", partition_, {{clock_.timestamp(), "key", "value"}});
      if (service->gate == Gate::open && clock_.random() % 4 == 0) delete_what_is_read(service->cluster);
    }
  }

  void delete_what_is_read(memory::Cluster& cluster) {
    const auto end = cluster.high_watermark(partition_);
    if (cluster.log_start(partition_) == end || cluster.leader(partition_) < 0 || readers_.position(0) != end) return;
    if (has_records(cluster, partition_, end - 1, end))
      cluster.append_aborted(partition_, 1);
    else
      cluster.delete_records(partition_, end);
  }

  Environment& environment_;
  memory::Clock& clock_;
  GroupLedger& readers_;
  const kafka::TopicPartition partition_{quiet_topic, 0};
  proxy::Async<> running_;
};

}  // namespace

std::vector<std::unique_ptr<Application>> start_groups(Environment& environment, const Workload& workload) {
  const auto ledger_of = [&](const std::string& group, const std::string& topic) -> GroupLedger& {
    const auto partitions = topic == quiet_topic ? 1 : workload.partitions;
    return environment.ledgers.try_emplace(group, environment.world, environment.oracle, group, topic, partitions)
        .first->second;
  };
  std::vector<std::unique_ptr<Application>> all;
  for (const std::size_t number : {1U, 2U}) {
    all.push_back(
        start_classic_member(environment, ledger_of("billing", topic_name), {number, number == 2}, Assignor::eager));
    all.push_back(start_classic_member(environment, ledger_of("search", topic_name), {number}, Assignor::cooperative));
    if (environment.has_consumer_protocol)
      all.push_back(start_consumer_protocol_member(environment, ledger_of("alerts", topic_name), {number}));
  }
  auto& audit = ledger_of("audit", quiet_topic);
  all.push_back(
      start_classic_member(environment, audit, {.number = 1, .commits_only_after_records = true}, Assignor::eager));
  all.push_back(std::make_unique<QuietTopic>(environment, audit));
  return all;
}

}  // namespace switch_simulation
