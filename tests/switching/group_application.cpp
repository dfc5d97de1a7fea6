#include "tests/switching/group_application.hpp"

#include <fmt/format.h>

#include "tests/switching/client.hpp"

namespace switch_simulation {
namespace {

using namespace std::chrono_literals;
using proxy::Gate;

class GroupApplication final : public Application {
 public:
  GroupApplication(Environment& environment, std::string group, const std::string& topic)
      : environment_(environment),
        clock_(environment.world.clock),
        group_(std::move(group)),
        partition_{topic, 0},
        client_(clock_, environment.dial, topic),
        running_(run()) {}

 private:
  bool is_quiet() const { return partition_.topic == quiet_topic; }

  proxy::Async<> run() {
    for (;; co_await clock_.sleep(clock_.between(200ms, 2s))) {
      auto calling = client_.call(std::nullopt, wire::heartbeat_request(group_, group_ + "-1"));
      const auto response = co_await calling;
      const auto service = environment_.service();
      if (!response || !service || service->gate >= Gate::holding || service->term < term_) continue;
      if (cluster_ == nullptr || service->term > term_) join(*service);
      if (service->gate < Gate::settling) poll();
      if (is_quiet()) change_topic(service->gate);
    }
  }

  void join(const Service& service) {
    if (cluster_ != nullptr) cluster_->set_members(group_, {});
    cluster_ = &service.cluster;
    term_ = service.term;
    cluster_->set_members(group_, {{"app", "/10.0.0.1", std::set{partition_.topic}, group_ + "-1"}});
    auto resumed = cluster_->committed(group_, partition_);
    if (resumed < cluster_->log_start(partition_) || resumed > cluster_->log_end(partition_))
      resumed = cluster_->last_stable(partition_);
    for (const auto& record : cluster_->read(partition_))
      if (position_ && record.offset >= *position_ && record.offset < resumed)
        environment_.oracle.report_unless_failed_over(
            fmt::format("group {} has skipped offset {}", group_, record.offset));
    position_ = resumed;
    ++environment_.oracle.counts["groups joined"];
  }

  void poll() {
    const auto end = cluster_->last_stable(partition_);
    if (std::exchange(position_, end) < end || !is_quiet()) cluster_->commit(group_, partition_, end);
    for (auto other = partition_; ++other.partition < cluster_->partitions(other.topic);)
      cluster_->commit(group_, other, cluster_->last_stable(other));
    has_progressed = true;
  }

  void change_topic(Gate gate) {
    if (gate == Gate::settling || gate == Gate::draining)
      cluster_->produce("User:admin", partition_, {{clock_.timestamp(), "key", "value"}});
    if (gate != Gate::open || cluster_->log_start(partition_) == cluster_->log_end(partition_) ||
        cluster_->leader(partition_) < 0 || clock_.random() % 8 != 0)
      return;
    cluster_->append_aborted(partition_, 1);
    position_ = cluster_->high_watermark(partition_);
    cluster_->delete_records(partition_, *position_);
  }

  Environment& environment_;
  memory::Clock& clock_;
  std::string group_;
  kafka::TopicPartition partition_;
  NetworkClient client_;
  memory::Cluster* cluster_ = nullptr;
  mapping::Term term_;
  std::optional<std::int64_t> position_;
  proxy::Async<> running_;
};

}  // namespace

std::vector<std::unique_ptr<Application>> start_groups(Environment& environment) {
  std::vector<std::unique_ptr<Application>> all;
  all.push_back(std::make_unique<GroupApplication>(environment, "billing", topic_name));
  all.push_back(std::make_unique<GroupApplication>(environment, "audit", quiet_topic));
  return all;
}

}  // namespace switch_simulation
