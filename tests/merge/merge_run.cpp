#include <fmt/format.h>

#include "tests/copy/proxy_model.hpp"
#include "tests/copy/random_run.hpp"
#include "tests/copy/world.hpp"

namespace standby {
namespace {

using namespace std::chrono_literals;

// The cases in which the manual allows duplicates.
enum class Handicap { none, no_read_acl, recompression, old_proxy };

class MergeRun {
 public:
  explicit MergeRun(std::uint64_t seed)
      : world_(seed),
        handicap_(draw(4) == 0 ? static_cast<Handicap>(1 + draw(3)) : Handicap::none),
        destination_(world_.add({.name = "b", .has_authorizer = handicap_ == Handicap::no_read_acl})),
        folded_to_(1 + draw(2)) {
    if (draw(2) == 0) topics_.emplace_back("web");
    kafka::Configs configs{{"min.insync.replicas", "2"}};
    if (handicap_ == Handicap::recompression) configs["compression.type"] = "gzip";
    if (handicap_ == Handicap::no_read_acl) destination_.add_acl(deny(mirror_user, Acl::Operation::read, merged));
    destination_.create_topic(merged, folded_to_, 3, configs);
    add_source("a", true);
    add_source("c", false);
  }

  RunResult run() {
    for (int step = 0; step < 25; ++step) {
      for (auto& source : sources_)
        for (auto& instance : source.instances)
          if (!instance && draw(3) > 0) instance = start(source);
      write_burst();
      // Mostly within the burst's runs.
      world_.run_for(draw(3) == 0 ? world_.clock.between(0s, 15s) : world_.clock.between(0ms, 100ms));
      cause_fault();
    }
    result_.violation = finish();
    result_.log = world_.log();
    return result_;
  }

 private:
  static constexpr const char* merged = "all";
  static constexpr std::int32_t partitions = 2;

  struct Source {
    Route route;
    std::array<std::unique_ptr<MirrorProcess>, 2> instances = {};
  };

  std::int32_t draw(std::int32_t bound) {
    return static_cast<std::int32_t>(world_.clock.random() % static_cast<std::uint32_t>(bound));
  }
  void count(const std::string& event) {
    ++result_.counts[event];
    world_.note("-- " + event);
  }

  void add_source(const char* name, bool owns_region) {
    auto& cluster = world_.add({.name = name});
    for (const auto& topic : topics_) cluster.create_topic(topic, partitions, 3);
    auto route = merge_route(world_, cluster, destination_);
    route.merge->topics = topics_;
    route.merge->into = merged;
    route.merge->partitions = folded_to_;
    route.ids = std::make_shared<ProxyModel>(world_.clock, mapping::Source{cluster.id(), {7}}, owns_region);
    route.ids->names_ids = handicap_ != Handicap::old_proxy;
    route.maps_ids = route.ids->names_ids && draw(2) == 0;
    sources_.push_back({route});
  }

  std::unique_ptr<MirrorProcess> start(const Source& source) {
    auto instance = start_mirror(world_, source.route);
    instance->faults->decide = [this](const config::HostPort&, std::string_view api) {
      if (draw(api == "Produce" ? 15 : 100) > 0) return memory::Fault::none;
      return static_cast<memory::Fault>(1 + draw(4));
    };
    return instance;
  }

  // A producer writes each record to every partition of every source, so all their batches have twins with the same ID,
  // sequence and bytes. Only some producers are the exception: their keys name the partition, and show the order.
  void write_burst() {
    constexpr std::array<std::int64_t, 5> producers{1, 2, 3, -1, mapping::mark::bit + 1};
    for (int batches = 1 + draw(40); batches > 0; --batches) {
      const auto id = producers.at(static_cast<std::size_t>(draw(producers.size())));
      const bool has_twins = id != 3 && draw(4) > 0;
      const auto length = draw(5) == 0 ? 3 : 1;
      const codec::BatchOptions options{id, static_cast<std::int16_t>(id < 0 ? -1 : 0), id < 0 ? -1 : sequences_[id]};
      sequences_[id] += length;
      for_each_partition([&](Cluster& cluster, const TopicPartition& partition) {
        std::vector<codec::Record> records;
        records.reserve(static_cast<std::size_t>(length));
        const auto prefix = has_twins ? "twin" : cluster.options().name + "/" + to_string(partition);
        for (int i = 0; i < length; ++i)
          records.push_back({world_.clock.timestamp(), fmt::format("{} {}", prefix, keys_ + i), "v"});
        if (!cluster.produce("User:admin", partition, records, memory::Acks::all, options))
          throw std::logic_error("a source refuses");
        if (draw(50) == 0) cluster.append_aborted(partition, 2);
      });
      keys_ += length;
    }
  }

  template <typename Visit>
  void for_each_partition(const Visit& visit) {
    for (const auto& source : sources_)
      for (const auto& topic : topics_)
        for (TopicPartition partition{topic, 0}; partition.partition < partitions; ++partition.partition)
          visit(*source.route.from, partition);
  }

  void cause_fault() {
    auto& source = sources_.at(static_cast<std::size_t>(draw(2)));
    const TopicPartition target{merged, draw(folded_to_)};
    const std::vector<codec::Record> foreign{{world_.clock.timestamp(), "other", "v"}};
    switch (draw(7)) {
      case 0:
      case 1:
        count("kill");
        source.instances.at(static_cast<std::size_t>(draw(2))).reset();
        break;
      case 2:
        count("broker restart");
        restart(draw(3) == 0 ? *source.route.from : destination_, 1 + draw(3));
        break;
      case 3: lose_tail(target); break;
      case 4:
        count("other writer");
        destination_.produce("User:admin", target, foreign);
        break;
      case 5:
        count("other transaction");  // it holds the last stable offset back
        if (!destination_.end_transaction("other", true))
          destination_.produce_in_transaction("User:admin", "other", target, foreign);
        break;
      default: break;
    }
  }

  void restart(Cluster& cluster, std::int32_t node) {
    cluster.stop_broker(node);
    world_.run_for(world_.clock.between(0s, 3s));
    cluster.start_broker(node);
  }

  void lose_tail(const TopicPartition& target) {
    destination_.are_followers_stalled = true;
    write_burst();
    world_.run_for(world_.clock.between(0s, draw(2) == 0 ? 100ms : 8s));
    const auto node = destination_.leader(target);
    if (destination_.log_end(target) > destination_.high_watermark(target)) count("lost tail");
    destination_.lose_tail(target);
    destination_.stop_broker(node);
    destination_.resume_followers();
    world_.run_for(world_.clock.between(0s, 3s));
    destination_.start_broker(node);
  }

  std::string finish() {
    destination_.end_transaction("other", true);
    for (auto& source : sources_) source.instances = {};
    for (const auto& source : sources_)
      if (world_.copy_once(source.route) != 0) return "the last run fails";
    const bool has_doubted = world_.has_logged("records may be stored twice");
    if (world_.has_logged("found records at the destination")) count("runs that recognized batches");
    if (has_doubted) count(handicap_ == Handicap::none ? "runs with a doubt, without a handicap" : "runs with a doubt");
    for (std::int32_t index = 0; index < folded_to_; ++index)
      if (auto violation = check({merged, index}, has_doubted && handicap_ != Handicap::none); !violation.empty())
        return violation;
    return "";
  }

  std::string check(const TopicPartition& target, bool may_have_duplicates) {
    std::map<std::string, int> surplus;
    std::map<std::string, std::int64_t> first_offsets;
    for (const auto& record : destination_.read(target)) {
      ++surplus[*record.key];
      first_offsets.try_emplace(*record.key, record.offset);
    }
    surplus.erase("other");
    std::string violation;
    for_each_partition([&](const Cluster& cluster, const TopicPartition& partition) {
      if (partition.partition % folded_to_ != target.partition) return;
      std::int64_t previous = -1;
      for (const auto& record : cluster.read(partition)) {
        const auto& key = *record.key;
        if (--surplus[key] < 0) violation = "record " + key + " is lost";
        if (!violation.empty() || key.starts_with("twin")) continue;
        if (std::exchange(previous, first_offsets.at(key)) > first_offsets.at(key))
          violation = "record " + key + " is out of order";
      }
    });
    const auto doubled = std::ranges::find_if(surplus, [](const auto& entry) { return entry.second > 0; });
    if (!violation.empty() || doubled == surplus.end()) return violation;
    count("partitions with duplicates");
    return may_have_duplicates ? "" : "record " + doubled->first + " is stored twice";
  }

  World world_;
  Handicap handicap_;
  Cluster& destination_;
  std::int32_t folded_to_;
  std::vector<std::string> topics_{"orders"};
  std::vector<Source> sources_;
  std::map<std::int64_t, std::int32_t> sequences_;  // by producer
  int keys_ = 0;
  RunResult result_;
};

}  // namespace

RunResult run_random_merge(std::uint64_t seed) {
  return MergeRun(seed).run();
}

}  // namespace standby
