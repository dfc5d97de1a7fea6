#include "tests/memory/cluster.hpp"
#include "tests/memory/contract/site.hpp"
#include "tests/memory/wire/front.hpp"

namespace contract {
namespace {

using namespace std::chrono_literals;

memory::Options options_of(Release release) {
  memory::Options options{.default_replication_factor = 2,
                          .has_authorizer = true,
                          .retention_check_interval = 300ms,
                          .cleaner_interval = 300ms};
  if (release == Release::kafka_3_9) return memory::as_kafka_3_9(options);
  options.segment_bytes_min = 1 << 20;
  return options;
}

void require(bool is_accepted) {
  if (!is_accepted) throw std::runtime_error("the cluster has refused an application");
}

class MemorySite final : public Site {
 public:
  explicit MemorySite(Release release) : cluster_(network_, options_of(release)) {
    cluster_.set_broker_default(3, "log.retention.ms", "-1");
    cluster_.scram_users().emplace("carol", "SCRAM-SHA-512");
  }

  std::string cluster_id() const override { return cluster_.id(); }
  config::Cluster config(const std::string&) const override { return cluster_.config(); }
  std::unique_ptr<kafka::Transport> transport(const std::string& user) override {
    return network_.transport("User:" + user);
  }
  proxy::Scheduler& scheduler() override { return clock_; }
  void run(proxy::Async<> task) override { clock_.run(std::move(task)); }

  memory::Bytes exchange(const config::HostPort& address, const memory::Bytes& frame) override {
    const auto socket = memory::wire::connect(network_, address, "User:admin");
    require(socket != nullptr);
    socket->add(frame);
    clock_.run_for(2 * memory::wire::Socket::latency_max);
    return socket->take_frame().value();
  }

  void stop_broker() override { cluster_.stop_broker(stoppable_broker); }
  void start_broker() override { cluster_.start_broker(stoppable_broker); }

  void produce_with_acks_1(const kafka::TopicPartition& partition) override {
    require(cluster_.produce("User:admin", partition, one_record(), memory::Acks::leader).has_value());
  }
  bool produce_in_transaction(const std::string& user, const std::string& id,
                              const kafka::TopicPartition& partition) override {
    return cluster_.produce_in_transaction("User:" + user, id, partition, one_record()).has_value();
  }
  void commit_in_transaction(const std::string& id, const std::string& group, const kafka::TopicPartition& partition,
                             std::int64_t offset) override {
    require(cluster_.commit_in_transaction("User:admin", id, group, partition, offset));
  }
  void end_transaction(const std::string& id, bool commits) override { require(cluster_.end_transaction(id, commits)); }

  void join(const std::string& group, kafka::GroupType type, const std::string& topic) override {
    types_[group] = type;
    cluster_.set_members(group, {{"member", "/127.0.0.1", std::set{topic}}}, type);
  }
  void leave(const std::string& group) override { cluster_.set_members(group, {}, types_.at(group)); }

 private:
  std::vector<codec::Record> one_record() const { return {{clock_.timestamp(), "key", "value"}}; }

  memory::Clock clock_{1};
  memory::Network network_{clock_};
  memory::Cluster cluster_;
  std::map<std::string, kafka::GroupType> types_;
};

}  // namespace

std::unique_ptr<Site> memory_site(Release release) {
  return std::make_unique<MemorySite>(release);
}

}  // namespace contract
