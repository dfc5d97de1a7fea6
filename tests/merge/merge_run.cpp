#include <fmt/format.h>

#include "proxy/merge/context.hpp"
#include "proxy/merge/inspect/verify.hpp"
#include "tests/copy/proxy_model.hpp"
#include "tests/copy/random_run.hpp"
#include "tests/copy/world.hpp"

namespace standby {
namespace {

using namespace std::chrono_literals;

// The cases in which the manual allows duplicates.
enum class Handicap { none, no_read_acl, old_proxy };

// What happens to a deployment within months. A run has the everyday faults, and up to two of these.
enum class Event {
  group_expires,
  long_outage,
  unclean_election,
  gateway,
  quota,
  source_moves,
  destination_moves,
  source_recreated,
  destination_recreated,
  source_grows,
  source_compacted,
  broker_away,
  distance,
  operator_resets,
  source_deletes,
  old_file,
  count
};

class MergeRun {
 public:
  explicit MergeRun(std::uint64_t seed)
      : world_(seed),
        handicap_(draw(6) == 0 ? static_cast<Handicap>(1 + draw(2)) : Handicap::none),
        destination_(&add_cluster("b", handicap_ == Handicap::no_read_acl)),
        folded_to_(1 + draw(2)),
        changes_form_(draw(3) > 0),
        are_sources_twins_(draw(4) > 0) {
    if (draw(2) == 0) topics_.emplace_back("web");
    if (draw(6) == 0) configs_["compression.type"] = "gzip";
    if (draw(6) == 0) configs_["message.timestamp.type"] = "LogAppendTime";
    if (handicap_ == Handicap::no_read_acl) destination_->add_acl(deny(mirror_user, Acl::Operation::read, merged));
    destination_->create_topic(merged, folded_to_, 3, configs_);
    add_source("a", true);
    add_source("c", false);
    for (int left = handicap_ == Handicap::none ? draw(3) : 0; left > 0; --left)
      events_[3 + draw(20)] = static_cast<Event>(draw(static_cast<int>(Event::count)));
  }

  RunResult run() {
    for (int step = 0; step < 25; ++step) {
      for (auto& source : sources_)
        for (auto& instance : source.instances)
          if (!instance && draw(3) > 0) instance = start(source);
      write_burst();
      // The wait is usually short, so that the fault or event comes while the burst's Produce requests are in flight.
      world_.run_for(draw(3) == 0 ? world_.clock.between(0s, 15s) : world_.clock.between(0ms, 100ms));
      if (events_.contains(step))
        cause(events_.at(step));
      else
        cause_fault();
    }
    result_.violation = finish();
    result_.log = world_.log();
    return result_;
  }

 private:
  static constexpr const char* merged = "all";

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

  bool has(Event event) const {
    return std::ranges::any_of(events_, [&](const auto& entry) { return entry.second == event; });
  }

  Cluster& add_cluster(const std::string& name, bool has_authorizer = false) {
    const memory::Options options{.name = name, .has_authorizer = has_authorizer};
    return world_.add(draw(3) == 0 ? memory::as_kafka_3_9(options) : options);
  }

  void add_source(const char* name, bool owns_region) {
    auto& cluster = add_cluster(name);
    for (const auto& topic : topics_) cluster.create_topic(topic, 2, 3);
    sources_.push_back({route_of(cluster, {7}, owns_region)});
  }

  Route route_of(Cluster& cluster, mapping::Region region, bool owns_region) {
    auto route = merge_route(world_, cluster, *destination_);
    route.merge->topics = topics_;
    route.merge->into = merged;
    route.merge->partitions = folded_to_;
    route.ids = std::make_shared<ProxyModel>(world_.clock, mapping::Source{cluster.id(), region}, owns_region);
    route.ids->names_ids = handicap_ != Handicap::old_proxy;
    route.maps_ids = route.ids->names_ids && draw(2) == 0;
    return route;
  }

  // Each process has settings of its own, so a partition's owners differ in them.
  Route in_some_form(Route route) {
    if (!changes_form_) return route;
    constexpr std::array header_names{"", "", "origin", "from"};
    route.merge->batches = draw(3) > 0 ? config::Batches::join : config::Batches::keep;
    route.merge->origin_header = header_names.at(static_cast<std::size_t>(draw(header_names.size())));
    return route;
  }

  std::unique_ptr<MirrorProcess> start(const Source& source) {
    auto instance = start_mirror(world_, in_some_form(source.route));
    instance->faults->decide = [this](const config::HostPort&, std::string_view api) {
      if (draw(api == "Produce" ? 15 : 100) > 0) return memory::Fault::none;
      return static_cast<memory::Fault>(1 + draw(4));
    };
    instance->faults->alter_run = [this](std::vector<std::vector<std::byte>>& batches) {
      if (damaged_runs_ == 0 || draw(3) > 0) return;
      --damaged_runs_;
      count("damaged run");
      const auto place = batches.begin() + draw(static_cast<std::int32_t>(batches.size()));
      if (draw(2) == 0)
        std::iter_swap(place, batches.begin());
      else
        batches.erase(place);
    };
    return instance;
  }

  // Each batch goes to every partition of every source, mostly as twins with the same producer ID, sequence and bytes,
  // which a merge could mistake for each other. Two producers, and a quarter of the other batches, have keys that name
  // the partition instead, so that the order can be checked.
  void write_burst() {
    // This producer's ID is already mapped, as if merged from a third cluster. Its region differs for each source.
    constexpr std::int64_t chained = 4;
    constexpr std::array<std::int64_t, 6> producers{1, 2, 3, -1, mapping::mark::bit + 1, chained};
    for (int batches = 1 + draw(40); batches > 0; --batches) {
      const auto id = producers.at(static_cast<std::size_t>(draw(producers.size())));
      const bool has_twins = id != 3 && id != chained && draw(4) > 0;
      const auto length = draw(5) == 0 ? 3 : 1;
      codec::BatchOptions options{id, static_cast<std::int16_t>(id < 0 ? -1 : 0), id < 0 ? -1 : sequences_[id]};
      options.compression = static_cast<codec::Compression>(draw(4) == 0 ? 1 + draw(4) : 0);
      const std::string value(draw(60) == 0 ? 9000 : 1, 'v');  // large batches are not joined
      sequences_[id] += length;
      const auto timestamp = world_.clock.timestamp() - (id == 2 ? 300'000 : 0);  // that producer's clock is slow
      for_each_partition([&](Cluster& cluster, const TopicPartition& partition) {
        if (id == chained)
          options.producer_id = mapping::layout::pack({static_cast<std::uint32_t>(cluster.id().front())}, {id}).value;
        std::vector<codec::Record> records;
        records.reserve(static_cast<std::size_t>(length));
        const auto prefix = has_twins ? "twin" + (are_sources_twins_ ? "" : cluster.options().name.substr(0, 1))
                                      : cluster.options().name + "/" + to_string(partition);
        for (int i = 0; i < length; ++i) records.push_back({timestamp, fmt::format("{} {}", prefix, keys_ + i), value});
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
        for (TopicPartition partition{topic, 0}; partition.partition < source.route.from->partitions(topic);
             ++partition.partition)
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
        restart(draw(3) == 0 ? *source.route.from : *destination_, 1 + draw(3));
        break;
      case 3: lose_tail(target); break;
      case 4:
        count("other writer");
        destination_->produce("User:admin", target, foreign);
        break;
      case 5:
        if (!events_.empty()) break;  // the model cannot truncate, recreate or move a log under an open transaction
        count("other transaction");   // it holds the last stable offset back
        if (!destination_->end_transaction("other", true))
          destination_->produce_in_transaction("User:admin", "other", target, foreign);
        break;
      default: break;
    }
  }

  void cause(Event event) {
    auto& source = sources_.at(static_cast<std::size_t>(draw(2)));
    auto& cluster = *source.route.from;
    const TopicPartition target{merged, draw(folded_to_)};
    switch (event) {
      case Event::long_outage:
        count("long outage");
        cluster.stop();
        world_.run_for(5min);
        cluster.start();
        [[fallthrough]];
      case Event::group_expires:
        count("expired group");
        if (draw(2) == 0) source.instances = {};
        cluster.delete_group(group());
        break;
      case Event::unclean_election:
        count("unclean election");
        destination_->elect_unclean(target,
                                    std::max<std::int64_t>(destination_->high_watermark(target) - draw(100), 0));
        for (int left = draw(2) * 120; left > 0; --left)
          destination_->produce("User:admin", target, {{world_.clock.timestamp(), "other", "v"}});
        break;
      case Event::gateway: damaged_runs_ = 3; break;
      case Event::quota: lower_quota(source); break;
      case Event::source_moves: move_source(source); break;
      case Event::destination_moves: move_destination(); break;
      case Event::source_recreated: recreate_source(source); break;
      case Event::destination_recreated:
        count("recreated destination");
        destination_->delete_topic(merged);
        destination_->create_topic(merged, folded_to_, 3, configs_);
        deleted_.clear();
        break;
      case Event::source_grows:
        count("added partition");
        cluster.add_partitions("orders", cluster.partitions("orders") + 1);
        break;
      case Event::source_compacted:
        count("compacted source");
        cluster.alter_config("orders", {{{"cleanup.policy", "compact"}}});
        break;
      case Event::broker_away:
        count("broker away");
        destination_->stop_broker(1);
        write_burst();
        world_.run_for(2min);
        destination_->start_broker(1);
        destination_->reassign(target, {3, 2, 1});
        break;
      case Event::distance:
        count("distant clusters");
        world_.network.latency_min = world_.network.latency_max = 150ms;
        break;
      case Event::operator_resets:
        count("reset group");
        stop_and_drain(source);
        cluster.commit(group(), {"orders", 0}, cluster.log_end({"orders", 0}));
        break;
      case Event::source_deletes:
        count("lowered retention");
        stop_and_drain(source);
        if (draw(2) == 0) source.instances[0] = start(source);
        write_burst();
        world_.run_for(world_.clock.between(0s, 15s));
        forget(cluster, {"orders", 0});
        cluster.delete_records({"orders", 0}, cluster.log_end({"orders", 0}));
        break;
      case Event::old_file: {
        count("instance with another group");
        world_.run_for(20s);
        auto route = source.route;
        route.merge->group = "old";
        const auto instance = start_mirror(world_, route);
        write_burst();
        world_.run_for(20s);
        break;
      }
      case Event::count: break;
    }
  }

  std::string group() const { return proxy::merge_group(destination_->id(), merged); }

  void stop_and_drain(Source& source) {
    source.instances = {};
    if (!copy_rest(source)) result_.violation = "a run fails";
  }

  // Runs `merge --once`. A partition can have merged records but no position after a promotion or failover combined
  // with a second event, or after a request in flight has reached a recreated topic of Kafka 3.9. One that had not
  // begun when either side moved cannot tell its twin's records from its own. Only then may the merge stop. The
  // test then commits an offset, as the error advises, and retries.
  bool copy_rest(const Source& source) {
    const auto earlier_lines = std::ssize(world_.log());
    if (world_.copy_once(in_some_form(source.route)) == 0) return true;
    const bool has_moved = has(Event::destination_moves) || has(Event::source_moves);
    const bool may_lack_position = (has_moved && events_.size() > 1) || has(Event::destination_recreated);
    if (!may_lack_position && not_begun_.empty()) return false;
    count("followed remedy");
    for_each_partition([&](Cluster& cluster, const TopicPartition& partition) {
      const auto asks = [&](const std::string& line) {
        return line.find(to_string(partition) + ": the partition has no position") != std::string::npos;
      };
      if (&cluster == source.route.from && (may_lack_position || not_begun_.contains({&cluster, partition})) &&
          std::any_of(world_.log().begin() + earlier_lines, world_.log().end(), asks))
        cluster.commit(group(), partition, 0);
    });
    return world_.copy_once(in_some_form(source.route)) == 0;
  }

  void lower_quota(Source& source) {
    count("lowered quota");
    write_burst();
    write_burst();
    world_.run_for(world_.clock.between(0ms, 50ms));
    for (const auto pause : {world_.clock.between(1s, 25s), memory::Duration()}) {
      for (const auto& instance : source.instances)
        if (instance) instance->faults->run_pause = pause;
      world_.run_for(45s);
    }
  }

  // The source no longer has these records, and the destination still must.
  void forget(const Cluster& cluster, const TopicPartition& partition) {
    for (const auto& record : cluster.read(partition)) ++deleted_[{partition.partition % folded_to_, *record.key}];
  }

  void recreate_source(Source& source) {
    count("recreated source");
    stop_and_drain(source);
    auto& cluster = *source.route.from;
    for (TopicPartition partition{"orders"}; partition.partition < cluster.partitions("orders"); ++partition.partition)
      forget(cluster, partition);
    if (draw(2) == 0) source.instances[0] = start(source);
    world_.run_for(3s);
    cluster.delete_topic("orders");
    cluster.create_topic("orders", 2, 3);
  }

  // Promotes a copy, or fails over to one that lacks the last burst.
  Cluster& move(Cluster& from) {
    auto& to = add_cluster(from.options().name + "2");
    auto copy = route(from, to);
    copy.config.groups.clear();
    world_.copy_once(copy);
    const bool fails = draw(2) == 0;
    count(fails ? "failover" : "promotion");
    write_burst();
    world_.run_for(world_.clock.between(0s, 3s));
    if (fails) from.stop();
    if (const auto outcome = world_.run(fails ? Verb::failover : Verb::promote, copy); outcome.exit_code != 0)
      result_.violation = "the move fails: " + outcome.text();
    world_.run_for(2s);
    return to;
  }

  // One instance is forgotten at the old address.
  void move_source(Source& source) {
    auto& cluster = move(*source.route.from);
    for (const auto& topic : topics_)
      for (TopicPartition partition{topic, 0}; partition.partition < cluster.partitions(topic); ++partition.partition)
        if (source.route.from->committed(group(), partition) < 0) not_begun_.emplace(&cluster, partition);
    forgotten_.push_back(std::move(source.instances[0]));
    source = {route_of(cluster, {8 + static_cast<std::uint32_t>(forgotten_.size())}, true)};
  }

  void move_destination() {
    auto& moved = move(*destination_);
    for_each_partition([&](const Cluster& cluster, const TopicPartition& partition) {
      if (cluster.committed(group(), partition) < 0) not_begun_.emplace(&cluster, partition);
    });
    destination_ = &moved;
    for (auto& source : sources_) {
      forgotten_.push_back(std::move(source.instances[0]));
      source.instances = {};
      source.route.to = destination_;
    }
  }

  void restart(Cluster& cluster, std::int32_t node) {
    cluster.stop_broker(node);
    world_.run_for(world_.clock.between(0s, 3s));
    cluster.start_broker(node);
  }

  void lose_tail(const TopicPartition& target) {
    destination_->are_followers_stalled = true;
    write_burst();
    world_.run_for(world_.clock.between(0s, draw(2) == 0 ? 100ms : 8s));
    const auto node = destination_->leader(target);
    if (destination_->log_end(target) > destination_->high_watermark(target)) count("lost tail");
    destination_->lose_tail(target);
    destination_->stop_broker(node);
    destination_->resume_followers();
    world_.run_for(world_.clock.between(0s, 3s));
    destination_->start_broker(node);
  }

  bool has_logged(std::initializer_list<const char*> texts) const {
    return std::ranges::any_of(texts, [this](const char* text) { return world_.has_logged(text); });
  }

  // Merges the rest and returns the violation, if any. A record may be lost only if the merge has logged a possible
  // loss. It may be doubled or reordered only if the merge has warned of that, and an event or a handicap explains it.
  std::string finish() {
    if (!result_.violation.empty()) return result_.violation;
    destination_->end_transaction("other", true);
    damaged_runs_ = 0;
    if (has(Event::quota)) world_.run_for(10min);
    for (auto& source : sources_) source.instances = {};
    // A throttled run can still trickle in after `--once` has ended. The next run looks for that.
    for (int runs = has(Event::quota) ? 2 : 1; runs > 0; --runs)
      for (const auto& source : sources_)
        if (!copy_rest(source)) return "the last run fails";
    const bool has_doubted = has_logged({"records may be stored twice"});
    const bool is_hard = handicap_ != Handicap::none || has(Event::gateway) || has(Event::quota) ||
                         has(Event::source_moves) || has(Event::destination_moves) ||
                         has(Event::destination_recreated) || has(Event::unclean_election) ||
                         has(Event::source_deletes) || has(Event::old_file);
    if (has_logged({"found records at the destination"})) count("runs that recognized batches");
    if (has_doubted) count(is_hard ? "runs with a doubt" : "runs with a doubt, without a handicap");
    const bool may_double = is_hard && (has_doubted || has_logged({"the partition has no position",
                                                                   "code=source_truncated", "code=position_inferred"}));
    const bool may_lose =
        has_logged({"may have lost merged records", "the source deleted records", "code=position_inferred"}) ||
        (has(Event::operator_resets) && has_logged({"code=position_reset"}));
    for (std::int32_t index = 0; index < folded_to_; ++index)
      if (auto violation = check({merged, index}, may_double, may_lose); !violation.empty()) return violation;
    return has_doubted || are_sources_twins_ || handicap_ != Handicap::none || !events_.empty() ? "" : verify();
  }

  std::string verify() {
    for (const auto& source : sources_) {
      Clients clients(world_, source.route);
      const auto verdicts =
          world_.clock.run(proxy::inspect::verify_merge(*source.route.merge, clients.source, clients.destination));
      for (const auto& verdict : verdicts)
        if (const auto& counts = verdict.counts; counts.differences() > 0)
          return fmt::format("verify finds {} missing, {} doubled and {} reordered records of {}", counts.missing,
                             counts.doubled, counts.out_of_order, to_string(verdict.source));
    }
    count("verified runs");
    return "";
  }

  std::string check(const TopicPartition& target, bool may_double, bool may_lose) {
    std::map<std::string, int> surplus;
    std::map<std::string, std::int64_t> first_offsets;
    for (const auto& record : destination_->read(target)) {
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
        if (--surplus[key] < 0 && !may_lose) violation = "record " + key + " is lost";
        if (!violation.empty() || key.starts_with("twin") || !first_offsets.contains(key)) continue;
        if (std::exchange(previous, first_offsets.at(key)) > first_offsets.at(key) && !(may_double && !events_.empty()))
          violation = "record " + key + " is out of order";
      }
    });
    // If a second event has lost them at the destination, the source no longer has them to copy again.
    const bool must_have_deleted = !may_lose && events_.size() == 1;
    for (const auto& [place, copies] : deleted_) {
      if (place.first != target.partition) continue;
      if (surplus[place.second] < copies && must_have_deleted) violation = "record " + place.second + " is lost";
      surplus[place.second] = std::max(surplus[place.second] - copies, 0);
    }
    const auto doubled = std::ranges::find_if(surplus, [](const auto& entry) { return entry.second > 0; });
    if (!violation.empty() || doubled == surplus.end()) return violation;
    count("partitions with duplicates");
    return may_double ? "" : "record " + doubled->first + " is stored twice";
  }

  World world_;
  Handicap handicap_;
  Cluster* destination_;
  std::int32_t folded_to_;
  bool changes_form_;       // its merges join batches or add a header
  bool are_sources_twins_;  // they have equal records, which `verify` cannot tell apart without a state topic
  std::vector<std::string> topics_{"orders"};
  kafka::Configs configs_{{"min.insync.replicas", "2"}};  // of the merged topic
  std::vector<Source> sources_;
  std::vector<std::unique_ptr<MirrorProcess>> forgotten_;
  std::set<std::pair<const Cluster*, TopicPartition>> not_begun_;  // when either side moved
  std::map<int, Event> events_;                                    // by step
  int damaged_runs_ = 0;  // how many more series of pipelined requests are to lose or swap a batch
  std::map<std::pair<std::int32_t, std::string>, int>
      deleted_;                                     // records that a source has deleted, by merged partition and key
  std::map<std::int64_t, std::int32_t> sequences_;  // by producer
  int keys_ = 0;
  RunResult result_;
};

}  // namespace

RunResult run_random_merge(std::uint64_t seed) {
  return MergeRun(seed).run();
}

}  // namespace standby
