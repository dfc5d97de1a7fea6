// A mirror's or a merge's job, with a model of its consumer group in place of the threads of proxy/app/service/runner/.
#include "proxy/app/job_metrics/copy_metrics.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/reading/catch_up.hpp"
#include "proxy/jobs/copy/reading/checkpoint.hpp"
#include "proxy/jobs/merge/instance/merge_job.hpp"
#include "proxy/jobs/mirror/instance/mirror_job.hpp"
#include "tests/proxy/jobs/world/proxy_model.hpp"
#include "tests/proxy/jobs/world/world.hpp"

namespace standby {
namespace {

using namespace std::chrono_literals;
using proxy::MirrorOutcome;

bool is_up(const Cluster& cluster) {
  return std::ranges::any_of(cluster.nodes(), [&](int node) { return cluster.is_running(node); });
}

std::unique_ptr<proxy::Job> job_of(const Route& route) {
  if (!route.merge) return std::make_unique<proxy::MirrorJob>(route.config, route.may_write);
  return std::make_unique<proxy::MergeJob>(
      *route.merge, [ids = route.ids](const std::string&) { return std::make_unique<ModelMapper>(ids); });
}

// One life of a mirror, which its operator restarts after rebuilding a cluster.
class Instance {
 public:
  Instance(World& world, const Route& route, const std::shared_ptr<memory::Faults>& faults, bool is_once)
      : world_(world),
        route_(route),
        is_once_(is_once),
        id_(++world.processes),
        job_(job_of(route)),
        clients_(world, route, faults),
        tending_(job_->tend_destination(clients_.destination)),
        task_(run()) {}

  bool has_rebuilt_cluster() const {
    const auto differs = [](const kafka::Client& client, const Cluster& cluster) {
      const auto& met = client.metadata().cluster_id;
      return !met.empty() && met != cluster.id();
    };
    return differs(clients_.source, *route_.from) || differs(clients_.destination, *route_.to);
  }

  proxy::MirrorStatus status() const {
    auto status = engine_ ? engine_->status("") : proxy::MirrorStatus();
    status.outcome = outcome_;
    return status;
  }

  Async<bool> stop() {
    is_stopping_ = true;
    task_ = {};
    const auto is_finished = co_await finish(MirrorOutcome::running);
    if (group_ != nullptr) commit_positions();
    leave();
    co_return is_finished;
  }

 private:
  Async<> connect() {
    for (const auto deadline = world_.clock.now() + proxy::stall_max;;) {
      try {
        co_await job_->connect(clients_.source, clients_.destination);
        co_await job_->prepare(clients_.source, clients_.destination);
        co_return;
      } catch (const kafka::Error& error) {
        if (is_once_ && (!error.is_retriable() || world_.clock.now() > deadline)) throw;
      }
      co_await world_.clock.sleep(1s);
    }
  }

  void start_engine() {
    const auto lease = [this] { return this->lease(); };
    const auto subscribe = [this](std::set<std::string> topics) { topics_ = std::move(topics); };
    group_name_ = job_->group(clients_.destination.metadata().cluster_id);
    engine_ = job_->start({clients_.source, clients_.destination, lease, subscribe, is_once_});
  }

  Async<> run() {
    auto outcome = MirrorOutcome::failed;
    try {
      co_await connect();
      start_engine();
      // A cluster's id changes when it is rebuilt, and two clusters can have the same one.
      group_ = &world_.groups[{route_.from->options().name + clients_.source.metadata().cluster_id, group_name_}];
      membership_ = take_part();
      if (!is_once_) co_return;
      outcome = co_await engine_->copy_once();
    } catch (const std::runtime_error& error) {
      world_.note(std::string("mirror failed: ") + error.what());
    }
    const bool is_finished = co_await finish(outcome);
    outcome_ = is_finished ? outcome : MirrorOutcome::failed;
    leave();
  }

  Async<bool> finish(MirrorOutcome outcome) {
    if (!engine_) co_return true;
    co_await engine_->close();
    co_return co_await engine_->finish(outcome);
  }

  void leave() {
    tending_ = {};
    membership_ = {};
    if (group_ != nullptr) group_->members.erase(id_);
    if (group_ != nullptr) publish_members();
  }

  std::optional<std::uint64_t> lease() const {
    return world_.clock.now() < renewed_at_ + route_.copy().session_timeout / 2 ? std::optional(era_) : std::nullopt;
  }

  void publish_members() {
    auto members = route_.from->members(group_name_);
    std::erase_if(members, [](const auto& one) { return one.client_id == kafka::mirror_member_id; });
    for (const auto& entry : group_->members)
      members.push_back({std::string(kafka::mirror_member_id), "/127.0.0.1", entry.second.topics});
    if (route_.from->id() == clients_.source.metadata().cluster_id) route_.from->set_members(group_name_, members);
  }

  // The members that subscribe to a topic take its partitions in turn.
  std::set<TopicPartition> share() const {
    std::set<TopicPartition> partitions;
    for (const auto& topic : topics_) {
      std::int32_t count = 0, place = 0;
      for (const auto& [id, member] : group_->members) {
        if (id == id_) place = count;
        count += member.topics.contains(topic) ? 1 : 0;
      }
      for (auto index = place; route_.from->has_topic(topic) && index < route_.from->partitions(topic); index += count)
        partitions.insert({topic, index});
    }
    return partitions;
  }

  // A killed member keeps its partitions, and stays listed, until its session ends.
  static Async<> expire(World& world, MirrorGroup& group, Cluster& cluster, std::string name, std::uint64_t id,
                        memory::Duration timeout) {
    const auto cluster_id = cluster.id();
    while (group.members.contains(id) && world.clock.now() < group.members.at(id).seen_at + timeout)
      co_await world.clock.sleep_until(group.members.at(id).seen_at + timeout);
    if (group.members.erase(id) > 0 && group.members.empty() && cluster.id() == cluster_id)
      cluster.set_members(name, {});
  }

  // librdkafka sends heartbeats while a revocation blocks the member.
  Async<> send_heartbeats() {
    for (;;) {
      co_await world_.clock.sleep(1s);
      if (is_up(*route_.from) && group_->members.contains(id_)) group_->members.at(id_).seen_at = world_.clock.now();
    }
  }

  Async<> take_part() {
    for (std::set<TopicPartition> owned;;) {
      co_await world_.clock.sleep(owned.empty() ? 200ms : 1000ms);
      if (!is_up(*route_.from) || route_.from->id() != clients_.source.metadata().cluster_id || topics_.empty()) {
        if (!topics_.empty() || owned.empty()) continue;
      }
      const bool is_new = !group_->members.contains(id_);
      auto& member = group_->members[id_];
      member.seen_at = world_.clock.now();
      if (std::exchange(member.topics, topics_) != topics_ || member_count_ != group_->members.size())
        publish_members();
      member_count_ = group_->members.size();
      if (is_new)
        world_.network.adopt(expire(world_, *group_, *route_.from, group_name_, id_, route_.copy().session_timeout));

      const auto wanted = is_stopping_ ? owned : is_new ? std::set<TopicPartition>() : share();
      std::vector<TopicPartition> revoked, assigned;
      std::ranges::set_difference(owned, wanted, std::back_inserter(revoked));
      if (!revoked.empty()) {
        auto closing = engine_->revoke(revoked, [this] { commit_positions(); });
        const auto heartbeats = send_heartbeats();
        co_await closing;
        for (const auto& partition : revoked) owned.erase(partition);
        if (group_->members.contains(id_)) group_->members.at(id_).partitions = owned;
        continue;
      }
      for (const auto& partition : wanted)
        if (std::ranges::none_of(group_->members,
                                 [&](const auto& entry) { return entry.second.partitions.contains(partition); }))
          assigned.push_back(partition);
      owned.insert(assigned.begin(), assigned.end());
      member.partitions = owned;
      if (!is_new && (!assigned.empty() || !engine_->is_member())) engine_->assign(assigned);
      if (!lease()) ++era_;
      renewed_at_ = world_.clock.now();
      commit_positions();
    }
  }

  void commit_positions() {
    for (const auto& [partition, one] : engine_->status("").partitions)
      if (const auto checkpoint = checkpoint_of(one); checkpoint && route_.from->has_topic(partition.topic) &&
                                                      partition.partition < route_.from->partitions(partition.topic))
        route_.from->commit(group_name_, partition, checkpoint->offset, metadata_of(*checkpoint),
                            checkpoint->leader_epoch);
  }

  World& world_;
  const Route& route_;
  bool is_once_;
  bool is_stopping_ = false;
  std::uint64_t id_;
  std::unique_ptr<proxy::Job> job_;
  Clients clients_;
  MirrorGroup* group_ = nullptr;
  std::size_t member_count_ = 0;
  std::set<std::string> topics_;
  memory::Time renewed_at_ = {};
  std::uint64_t era_ = 0;
  MirrorOutcome outcome_ = MirrorOutcome::running;
  std::string group_name_;
  std::unique_ptr<proxy::Instance> engine_;
  Async<> membership_, tending_, task_;
};

class Service final : public MirrorProcess {
 public:
  Service(World& world, Route route, bool is_once)
      : route_(std::move(route)), clock_(world.network.clock(route_.skew)), task_(run(world, is_once)) {}

  proxy::MirrorStatus status() const override { return instance_->status(); }
  void add_metrics(Metrics& metrics) const override {
    const std::chrono::system_clock::time_point now(std::chrono::milliseconds(clock_.timestamp()));
    proxy::add_copy(metrics.families, route_.copy(), status(), now);
  }
  Async<bool> stop() override { return instance_->stop(); }

 private:
  Async<> run(World& world, bool is_once) {
    for (;;) {
      instance_.emplace(world, route_, faults, is_once);
      while (is_once || route_.copy().is_of_switch() || !instance_->has_rebuilt_cluster())
        co_await world.clock.sleep(2s);
    }
  }

  Route route_;
  proxy::Scheduler& clock_;
  std::optional<Instance> instance_;
  Async<> task_;
};

}  // namespace

std::unique_ptr<MirrorProcess> start_mirror(World& world, Route route, bool is_once) {
  return std::make_unique<Service>(world, std::move(route), is_once);
}

}  // namespace standby
