#include "tests/proxy/jobs/world/random_run.hpp"

#include <fmt/format.h>

#include "tests/proxy/jobs/mirror/drill.hpp"
#include "tests/proxy/jobs/mirror/operator_walk.hpp"
#include "tests/proxy/jobs/mirror/pipeline.hpp"
#include "tests/proxy/jobs/world/copy_audit.hpp"
#include "tests/proxy/jobs/world/oracle.hpp"

namespace standby {
namespace {

using namespace std::chrono_literals;
using memory::Duration;
using memory::Fault;
using Operation = Acl::Operation;
using Phase = TopicRecord::Phase;

constexpr const char* group = "billing";

// The topics of the operator's walk have mirrors of their own.
Route main_route(Cluster& from, Cluster& to) {
  auto path = default_route(from, to);
  path.config.exclude = {OperatorWalk::topics};
  return path;
}

// Plays the operator, the applications and the faults.
class RandomRun {
 public:
  explicit RandomRun(World& world) : world_(world), counts_(world.counts) {}

  void run(std::uint64_t seed) {
    set_up();
    for (int episode = 0; episode < 4; ++episode) {
      write();
      if (one_in(5)) damage_standby();
      if (one_in(4))
        fail_over();
      else
        promote();
      acknowledged_->check();
    }
    if (one_in(2))
      OperatorWalk(world_, clusters_).run(OperatorWalk::Opening::any_copies);
    else if (one_in(6))
      OperatorWalk(world_, clusters_).run(OperatorWalk::Opening::move_to_late_copy);
    acknowledged_->check();
    mirrors_.clear();
    run_drill(world_, *live_, *pick_standby(), seed);
  }

 private:
  bool one_in(std::uint32_t count) { return world_.clock.random() % count == 0; }
  int between(int low, int high) {
    return low + static_cast<int>(world_.clock.random() % static_cast<std::uint32_t>(high - low + 1));
  }

  // ---- The clusters

  void set_up() {
    has_acls_ = !one_in(3);
    for (const auto* name : {"a", "b", "c"}) {
      memory::Options options{.name = name, .brokers = between(1, 3), .has_authorizer = has_acls_};
      options.default_replication_factor = static_cast<std::int16_t>(between(1, options.brokers));
      if (options.default_replication_factor > 1 && one_in(2)) options.topic_defaults["min.insync.replicas"] = "2";
      options.propagation = one_in(4) ? 1000ms : 50ms;
      options.retention_check_interval = options.cleaner_interval = 2s;
      clusters_.push_back(&world_.add(one_in(2) ? memory::as_kafka_3_9(options) : options));
    }
    live_ = clusters_[0];
    for (int i = one_in(3) ? 2 : 1; i > 0; --i) create_topic("orders-" + std::to_string(i));
    if (one_in(3)) pipeline_.emplace(world_, *live_);
    if (has_acls_) create_acls();
    acknowledged_.emplace(world_, clusters_);
    oracle_.emplace(world_, clusters_, topics_);
    parents_[clusters_[1]] = live_;
    if (!one_in(3)) parents_[clusters_[2]] = one_in(3) ? clusters_[1] : live_;
    write();
    for (const auto& entry : parents_) start_mirror_to(entry.first);
    await_copies();
  }

  void create_topic(const std::string& name) {
    kafka::Configs configs;
    const auto kind = between(0, 4);
    if (kind == 0) configs = {{"retention.bytes", "12000"}, {"segment.bytes", "3000"}};
    if (kind == 1) configs = {{"cleanup.policy", "compact"}};
    if (kind == 2) configs = {{"message.timestamp.type", "LogAppendTime"}, {"max.message.bytes", "500000"}};
    if (kind == 0) size_limited_.insert(name);
    topics_.push_back(name);
    live_->create_topic(
        name, between(1, 2),
        static_cast<std::int16_t>(between(live_->options().default_replication_factor, live_->options().brokers)),
        configs);
    if (kind != 3) return;
    live_->append_aborted({name, 0}, 500);
    live_->delete_records({name, 0}, 501);
  }

  void create_acls() {
    auto prefixed = allow(application, one_in(2) ? Operation::all : Operation::write, "orders");
    prefixed.pattern = Acl::Pattern::prefixed;
    live_->add_acl(prefixed);
    live_->add_acl(allow(application, Operation::write, "*", Acl::Resource::transactional_id));
    live_->add_acl(allow(one_in(2) ? "User:reader" : "User:*", Operation::read, topics_[0]));
    if (one_in(2)) live_->add_acl(deny("User:stranger", Operation::read, topics_[0]));
    if (one_in(3)) live_->add_acl(deny(application, Operation::remove, topics_[0]));
    if (one_in(3) && live_->options().features.has_two_phase_commit_acls)
      live_->add_acl(allow(application, Operation::two_phase_commit, "pay", Acl::Resource::transactional_id));
  }

  void start_mirror_to(Cluster* copy) {
    auto& instances = mirrors_[copy];
    instances.clear();
    for (int count = one_in(6) ? 2 : 1; count > 0; --count)
      instances.push_back(start_mirror(world_, main_route(*parents_.at(copy), *copy)));
  }

  // A child of the live cluster, or sometimes the end of a chain.
  Cluster* pick_standby(const Cluster* other_than = nullptr) {
    std::vector<Cluster*> candidates;
    for (auto* cluster : clusters_)
      if (parents_.contains(cluster) && parents_.at(cluster) == live_ && cluster != other_than)
        candidates.push_back(cluster);
    return candidates.empty()
               ? nullptr
               : candidates[static_cast<std::size_t>(between(0, static_cast<int>(candidates.size()) - 1))];
  }

  // Runs until the condition holds, and checks the invariants all the while.
  bool watch(const std::function<bool()>& condition, Duration limit = 15min) {
    int polls = 0;
    return world_.run_until(
        [&] {
          oracle_->check_writers();
          if (++polls % 20 == 1) oracle_->check_access();
          return condition();
        },
        limit);
  }

  void pass(Duration duration) {
    watch([] { return false; }, duration);
  }

  bool is_level(const Cluster& copy) {
    auto topics = topics_;
    if (pipeline_) topics.insert(topics.end(), Pipeline::topics.begin(), Pipeline::topics.end());
    return std::ranges::all_of(topics, [&](const std::string& topic) {
      if (world_.state(copy, topic) != State::mirroring) return false;
      for (TopicPartition partition{topic, 0}; partition.partition < live_->partitions(topic); ++partition.partition)
        if (partition.partition >= copy.partitions(topic) || copy.log_end(partition) != live_->log_end(partition))
          return false;
      return true;
    });
  }

  void await_copies() {
    for (const auto& entry : parents_)
      if (mirrors_[entry.first].empty()) start_mirror_to(entry.first);
    for (const auto& entry : parents_)
      require(watch([&] { return is_level(*entry.first); }, 5min),
              "the copy at " + entry.first->id() + " does not catch up");
  }

  // ---- The applications

  codec::Record next_record() { return {world_.clock.timestamp(), "k" + std::to_string(++records_), "v"}; }

  void write() {
    for (const auto& topic : topics_) {
      const TopicPartition partition{topic, between(0, live_->partitions(topic) - 1)};
      const auto record = next_record();
      const auto offset = live_->produce(application, partition, {record});
      require(offset.has_value(), "the application cannot write to " + topic + " at " + live_->id());
      acknowledged_->add(*live_, partition, *offset, *record.key);
      live_->commit(group, partition, *offset);
      if (one_in(2)) live_->append_aborted(partition, size_limited_.contains(topic) && records_ < 4 ? 400 : 3);
    }
  }

  // Never stops, and only an ACL keeps it from beginning transactions.
  Async<> transact(Cluster& cluster, TopicPartition partition) {
    for (;;) {
      const auto record = next_record();
      const auto offset = cluster.produce_in_transaction(application, "pay", partition, {record});
      co_await world_.clock.sleep(world_.clock.between(100ms, 2s));
      if (cluster.end_transaction("pay", offset.has_value()) && offset) transacted_[*offset] = *record.key;
      co_await world_.clock.sleep(300ms);
    }
  }

  void stop_transacting(Cluster& cluster) {
    producer_ = {};
    cluster.end_transaction("pay", false);
    pass(200ms);
    require(cluster.hanging_transactions().empty(), "a transactional id hangs");
    for (const auto& [offset, key] : std::exchange(transacted_, {}))
      acknowledged_->add(cluster, {topics_[0], 0}, offset, key);
  }

  // ---- Commands

  Outcome run(Verb verb, Cluster& from, Cluster& to) {
    const auto command = start_command(world_, verb, main_route(from, to));
    require(watch([&] { return command->outcome().has_value(); }), "a command does not end");
    return *command->outcome();
  }

  void add_faults(Process& process) {
    if (!one_in(3)) return;
    ++counts_["commands with a faulty network"];
    const auto cut_at = one_in(4) ? world_.clock.now() + world_.clock.between(0s, 12s) : memory::Time::max();
    process.faults->decide = [this, cut_at,
                              victim = clusters_[static_cast<std::size_t>(between(0, 2))]->options().name](
                                 const config::HostPort& address, std::string_view) {
      if (world_.clock.now() > cut_at && address.host.starts_with(victim)) return Fault::unreachable;
      return one_in(60) ? static_cast<Fault>(between(1, 4)) : Fault::none;
    };
  }

  // Starts the commands at about the same time, and kills some of them or a broker.
  void run_badly(const std::vector<std::tuple<Verb, Cluster*, Cluster*>>& commands) {
    std::vector<std::pair<std::unique_ptr<CommandProcess>, memory::Time>> running;
    for (const auto& [verb, from, to] : commands) {
      if (!running.empty()) pass(world_.clock.between(0s, 9s));
      running.emplace_back(
          start_command(world_, verb, main_route(*from, *to)),
          one_in(2) ? world_.clock.now() + world_.clock.between(0s, one_in(2) ? 12s : 8s) : memory::Time::max());
      add_faults(*running.back().first);
    }
    auto* victim = one_in(6) ? clusters_[static_cast<std::size_t>(between(0, 2))] : nullptr;
    const auto node = victim != nullptr ? between(1, victim->options().brokers) : 0;
    if (victim != nullptr && !victim->is_running(node)) victim = nullptr;
    const auto down_at = world_.clock.now() + world_.clock.between(0s, 10s),
               up_at = down_at + world_.clock.between(1s, 20s);
    const bool have_ended = watch([&] {
      const auto now = world_.clock.now();
      if (victim != nullptr && victim->is_running(node) == (now >= down_at && now < up_at))
        victim->is_running(node) ? victim->stop_broker(node) : victim->start_broker(node);
      std::erase_if(running, [&](const auto& one) {
        counts_["kills"] += !one.first->outcome() && now >= one.second ? 1 : 0;
        return one.first->outcome() || now >= one.second;
      });
      return running.empty();
    });
    require(have_ended, "a command does not end");
    if (victim != nullptr && !victim->is_running(node)) victim->start_broker(node);
    pass(2s);  // requests that are still on their way
  }

  bool has_phase(const Cluster& cluster, Phase phase) {
    return std::ranges::any_of(topics_, [&](const std::string& topic) {
      const auto record = world_.record(cluster, topic);
      return record && record->phase() == phase;
    });
  }

  void require_exit(const Outcome& outcome, int code, const char* what) {
    require(outcome.exit_code == code, fmt::format("{} exits with {}: {}", what, outcome.exit_code, outcome.text()));
  }

  void require_only_writer(Cluster& cluster) {
    pass(1100ms);  // settings and ACLs reach every broker
    for (const auto& topic : topics_)
      require(oracle_->writable(topic) == std::vector{&cluster},
              cluster.id() + " is not the one side that takes writes");
  }

  CopyAudit audit(Cluster& source, Cluster& copy) { return {world_, main_route(source, copy), topics_, group}; }

  // A former source can have commits that its failover has lost.
  void delete_groups_ahead(Cluster& copy) {
    for (const auto* name : {group, Pipeline::group}) {
      const auto is_ahead = [&](const auto& entry) {
        const auto offset = live_->committed(name, entry.first);
        return offset >= 0 && entry.second.offset > offset;
      };
      if (std::ranges::none_of(copy.commits(name), is_ahead)) continue;
      const auto text = audit(*live_, copy).status().text;
      if (std::ranges::none_of(copy.commits(name), is_ahead)) continue;
      require(has_words(text, "delete the group there"), "status overlooks a group that is ahead");
      copy.delete_group(name);
    }
  }

  void require_healthy(Cluster& copy) {
    delete_groups_ahead(copy);
    audit(*live_, copy).require_healthy([&](Metrics& metrics) {
      for (const auto& instance : mirrors_[&copy]) instance->add_metrics(metrics);
    });
  }

  void rebuild(Cluster& cluster) {
    acknowledged_->excuse(because::rebuilt, acknowledged_->only_at(cluster));
    world_.rebuild(cluster, cluster.id() + "'");
  }

  // ---- Episodes

  void promote() {
    auto* source = live_;
    auto* standby = pick_standby();
    auto* rival = pick_standby(standby);
    if (one_in(4)) mirrors_[standby].clear();
    if (has_acls_ && one_in(2) && !size_limited_.contains(topics_[0])) producer_ = transact(*source, {topics_[0], 0});
    for (auto* end : clusters_)
      if (parents_.contains(end) && parents_.at(end) != live_ && one_in(3))
        require_exit(run(Verb::promote, *parents_.at(end), *end), 3, "promoting from a copy");

    std::vector commands{std::tuple(one_in(5) ? Verb::prepare : Verb::promote, source, standby)};
    if (rival != nullptr && one_in(2)) commands.emplace_back(Verb::promote, source, rival);
    if (one_in(4)) commands.emplace_back(one_in(2) ? Verb::cancel : Verb::promote, source, standby);
    run_badly(commands);
    if (one_in(8) && !has_phase(*standby, Phase::promoted) &&
        (rival == nullptr || !has_phase(*rival, Phase::promoted)) &&
        world_.state(*standby, topics_[0]) == State::prepared)
      source->add_partitions(topics_[0], source->partitions(topics_[0]) + 1);

    // The operator tries to finish one promotion, and cancels the other.
    if (rival != nullptr &&
        (has_phase(*rival, Phase::promoted) || (!has_phase(*standby, Phase::promoted) && one_in(2))))
      std::swap(standby, rival);
    if (rival != nullptr && has_phase(*rival, Phase::promoting)) {
      run(Verb::promote, *source, *standby);
      require_exit(run(Verb::cancel, *source, *rival), 0, "cancelling");
    }
    if (!has_phase(*standby, Phase::promoted) && one_in(4)) {
      require_exit(run(Verb::cancel, *source, *standby), 0, "cancelling");
      require_only_writer(*source);
      stop_transacting(*source);
      ++counts_["cancellations"];
      return await_copies();
    }
    require_exit(run(Verb::promote, *source, *standby), 0, "the repeated promotion");
    ++counts_["promotions"];
    require_only_writer(*standby);
    stop_transacting(*source);
    pass(2s);  // a retention check
    const auto difference = audit(*source, *standby).difference();
    require(difference.empty(), "promote has succeeded, but " + difference);
    move_to(*standby, false);
  }

  void fail_over() {
    auto* source = live_;
    auto* standby = pick_standby();
    const auto down = one_in(2) ? between(1, standby->options().brokers) : 0;
    // Otherwise the lag would hide whether `status` looks at the ISR.
    if (down > 0 && standby->options().topic_defaults.contains("min.insync.replicas"))
      await_readiness(*source, *standby);
    if (down > 0) standby->stop_broker(down);
    if (one_in(2)) pass(4s);
    const bool is_ready = audit(*source, *standby).status().is_ready();
    // The ACLs are all that a failover cannot do without.
    if (!is_ready && down > 0) standby->start_broker(down);
    if (!is_ready) await_readiness(*source, *standby);
    if (!is_ready || one_in(2)) write();
    if (pipeline_) run_pipeline(*standby);
    source->stop();
    oracle_->unfenced = source;
    if (!is_ready || down == 0) run_badly({{Verb::failover, source, standby}});
    const auto outcome = run(Verb::failover, *source, *standby);
    // A group's first commit for a partition can come after Ready, and be held back.
    const auto is_rightly_named = [&](const std::string& name) {
      if (!has_words(outcome.error, name + ": the group has no offset")) return false;
      for (const auto& topic : source->topics())
        for (TopicPartition partition{topic, 0}; partition.partition < source->partitions(topic); ++partition.partition)
          if (source->committed(name, partition) >= 0 && standby->committed(name, partition) < 0) return true;
      return false;
    };
    require_exit(outcome, is_rightly_named(group) || is_rightly_named(Pipeline::group) ? 1 : 0, "failover after ready");
    ++counts_["failovers"];
    require(!pipeline_ || Pipeline::skipped_inputs(*standby) == 0, "the failover has skipped input");
    if (pipeline_) resume_pipeline(*standby);
    if (down > 0 && !standby->is_running(down)) standby->start_broker(down);
    require_only_writer(*standby);

    const bool is_rebuilt = one_in(3);
    if (is_rebuilt) {
      rebuild(*source);
      ++counts_["rebuilt sources"];
    } else {
      source->start();
      if (pipeline_) Pipeline::resume(*source);
    }
    pass(world_.clock.between(0s, 8s));
    acknowledged_->check();
    move_to(*standby, true);
  }

  // Up to the moment at which the source is lost: steadily, with an instance that hangs, or while the mirror catches
  // up.
  void run_pipeline(Cluster& standby) {
    ++counts_["failovers of a pipeline"];
    pipeline_->aborted_per_step = one_in(3) ? 300 : 0;
    pipeline_->run_at(*live_);
    pass(world_.clock.between(1s, 10s));
    const bool pauses = one_in(2);
    if (pauses) mirrors_[&standby].clear();
    if (pauses) pass(world_.clock.between(20s, 50s));
    if (one_in(2)) Pipeline::hang(world_, *live_, Pipeline::topics.at(one_in(3) ? 1 : 2));
    pass(world_.clock.between(0s, 8s));
    if (pauses) start_mirror_to(&standby);
    pass(world_.clock.between(0s, 35s));
    pipeline_->stop();
  }

  void resume_pipeline(Cluster& promoted) {
    pipeline_->run_at(promoted);
    watch([&] { return Pipeline::is_drained(promoted); }, 2min);
    pipeline_->stop();
  }

  void await_readiness(Cluster& source, Cluster& standby) {
    for (int attempt = 0; !audit(source, standby).status().is_ready(); ++attempt) {
      if (attempt == 10)
        throw Violation("the standby does not become ready: " + world_.status(main_route(source, standby)).text);
      pass(10s);
    }
  }

  // Points the applications at the promoted cluster, and makes the old source its copy.
  void move_to(Cluster& promoted, bool may_have_diverged) {
    auto* former = std::exchange(live_, &promoted);
    parents_.erase(&promoted);
    parents_[former] = &promoted;
    if (!one_in(3)) mirrors_[&promoted].clear();  // otherwise it runs on until the next move
    mirrors_[former].clear();
    write();
    const auto ids = topic_ids(*former);
    if (one_in(2)) run_badly({{Verb::reverse, &promoted, former}});
    auto outcome = run(Verb::reverse, promoted, *former);
    if (may_have_diverged && outcome.exit_code == 3 && !outcome.report.is_refused()) {
      excuse_recopy(*acknowledged_, acknowledged_->only_at(*former), outcome);
      run_badly({{Verb::recopy, &promoted, former}});
      outcome = run(Verb::recopy, promoted, *former);
      ++counts_["recopies"];
    }
    require_exit(outcome, 0, "reverse");
    ++counts_["reversals"];
    require(may_have_diverged || topic_ids(*former) == ids, "a failback after a promotion has recopied");
    oracle_->unfenced = nullptr;
    start_mirror_to(former);
    // The other copy of a source that was copied anew is of no use, and its operator removes it.
    for (auto* copy : clusters_) {
      if (!may_have_diverged || !parents_.contains(copy) || parents_.at(copy) != former) continue;
      pass(5s);
      rebuild(*copy);
    }
    await_copies();
    mirrors_[&promoted].clear();
    require_only_writer(promoted);
    if (one_in(2)) require_healthy(*former);
  }

  std::vector<mapping::TopicId> topic_ids(const Cluster& cluster) const {
    std::vector<mapping::TopicId> ids;
    ids.reserve(topics_.size());
    for (const auto& topic : topics_)
      ids.push_back(cluster.has_topic(topic) ? cluster.topic_id(topic) : mapping::TopicId());
    return ids;
  }

  // Deletes records from the last copy of a line, which no command may overlook, and follows the advice.
  void damage_standby() {
    auto* standby = pick_standby();
    const auto is_parent = [&](const auto& entry) { return entry.second == standby; };
    const TopicPartition partition{topics_[0], 0};
    if (std::ranges::any_of(parents_, is_parent) || live_->topic_config(topics_[0]).value("cleanup.policy") != "delete")
      return;
    await_copies();
    standby->delete_records(partition, standby->log_end(partition));
    if (has_all_records(*live_, *standby, topics_[0])) return;
    ++counts_["damaged copies"];
    const auto path = main_route(*live_, *standby);
    require(!world_.status(path).is_ready(), "status says ready for a copy that lacks records");
    require(world_.verify(path) != 0, "verify says the same for a copy that lacks records");
    require_exit(run(Verb::promote, *live_, *standby), 3, "promoting a copy that lacks records");
    if (one_in(2))
      rebuild(*standby);
    else
      standby->delete_topic(topics_[0]);
    await_copies();
    require_healthy(*standby);
  }

  World& world_;
  std::map<std::string, int>& counts_;
  bool has_acls_ = false;
  std::vector<Cluster*> clusters_;
  Cluster* live_ = nullptr;
  struct ByName {
    using is_transparent = void;  // NOLINT(readability-identifier-naming): the library's name
    bool operator()(const Cluster* a, const Cluster* b) const { return a->options().name < b->options().name; }
  };
  std::map<Cluster*, Cluster*, ByName> parents_;                                     // of the copies
  std::map<Cluster*, std::vector<std::unique_ptr<MirrorProcess>>, ByName> mirrors_;  // by destination
  std::vector<std::string> topics_;
  std::set<std::string> size_limited_;
  std::optional<Acknowledged> acknowledged_;
  std::optional<Oracle> oracle_;
  std::optional<Pipeline> pipeline_;
  int records_ = 0;
  std::map<std::int64_t, std::string> transacted_;  // keys by offset
  Async<> producer_;
};

}  // namespace

RunResult run_random(std::uint64_t seed) {
  World world(seed);
  return world.play([&] { RandomRun(world).run(seed); });
}

}  // namespace standby
