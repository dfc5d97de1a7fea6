#include "tests/proxy/jobs/merge/simulation/quota.hpp"

namespace standby {
namespace {

using namespace std::chrono_literals;

class ThrottledMerge {
 public:
  explicit ThrottledMerge(World& world) : world_(world) {
    site_.create_topic(topic, partitions_, 1);
    hub_.create_topic(topic, partitions_, 1);
    hub_.producer_byte_rate = 40'000 + world.draw(60'000);
    route_.merge->name = "throttled";
    route_.merge->topics = {topic};
    route_.maps_ids = !world.one_in(3);
    route_.merge->pipelining = !world.one_in(3);
    if (route_.merge->pipelining && !world.one_in(4)) route_.merge->batches = config::Batches::keep;
  }

  void run() {
    world_.happen("stops under a quota");
    write_backlog();
    for (int step = 0; step < 8; ++step) {
      auto& instance = instances_.at(static_cast<std::size_t>(world_.draw(is_shared_ ? 2 : 1)));
      if (instance) stop(*instance);
      instance = instance && world_.one_in(2) ? nullptr : start();
      world_.run_for(world_.clock.between(500ms, world_.one_in(2) ? 3s : 15s));
    }
    for (auto& instance : instances_)
      if (instance) stop(*instance);
    instances_ = {};
    require(!has_sent_throttled_run_, "a run was sent while the merge was throttled");
    hub_.producer_byte_rate = 0;
    require(world_.copy_once(route_) == 0, "the merge fails after a quota");
    world_.run_for(1min);  // for requests that the broker has not read yet
    for (TopicPartition partition{topic, 0}; partition.partition < partitions_; ++partition.partition)
      require(keys_in(hub_, partition) == keys_in(site_, partition),
              "stops under a quota have lost or duplicated records of " + to_string(partition));
  }

 private:
  static constexpr const char* topic = "limited";

  static std::vector<std::string> keys_in(const Cluster& cluster, const TopicPartition& partition) {
    std::vector<std::string> keys;
    for (const auto& record : cluster.read(partition)) keys.push_back(record.key.value_or(""));
    return keys;
  }

  // As much as the quota allows in about a minute.
  void write_backlog() {
    const std::string value(std::array{2000UL, 7000UL, 20'000UL}.at(static_cast<std::size_t>(world_.draw(3))), 'v');
    const auto batches = static_cast<std::int32_t>(hub_.producer_byte_rate * 70 / std::ssize(value));
    for (std::int32_t index = 0; index < batches; ++index)
      site_.produce("User:admin", {topic, index % partitions_},
                    {{world_.clock.timestamp(), std::to_string(index), value}}, memory::Acks::all,
                    {5, 0, index / partitions_});
  }

  std::unique_ptr<MirrorProcess> start() {
    auto instance = start_mirror(world_, route_);
    instance->faults->on_run = [this](std::size_t length, memory::Time throttled_until) {
      if (length > 1 && world_.clock.now() < throttled_until + 10s) has_sent_throttled_run_ = true;
    };
    return instance;
  }

  void stop(MirrorProcess& instance) {
    world_.note("SIGTERM");
    const auto began_at = world_.clock.now();
    const bool is_clean = world_.clock.run(instance.stop());
    // The other instance can take what the quota allows, while the broker does not read from this one's connection.
    require(is_clean || is_shared_, "a stop under a quota has failed");
    if (!is_clean) world_.happen("a run outlasts a stop under a shared quota");
    require(world_.clock.now() - began_at < 40s, "a stop under a quota outlasts the grace period");
  }

  World& world_;
  Cluster& site_ = world_.add({.name = "busy", .brokers = 1});
  Cluster& hub_ = world_.add({.name = "limiting", .brokers = 1});
  const std::int32_t partitions_ = world_.one_in(3) ? 1 : 2 + world_.draw(11);
  const bool is_shared_ = world_.one_in(2);  // by two instances
  Route route_ = merge_route(world_, site_, hub_, "busy");
  bool has_sent_throttled_run_ = false;
  std::array<std::unique_ptr<MirrorProcess>, 2> instances_;
};

}  // namespace

void stop_under_quota(World& world) {
  ThrottledMerge(world).run();
}

}  // namespace standby
