#include "tests/proxy/jobs/switching/random_run.hpp"

#include "proxy/jobs/switching/journal/finding_types.hpp"
#include "tests/proxy/jobs/switching/audit.hpp"
#include "tests/proxy/jobs/switching/incidents.hpp"

namespace switch_simulation {
namespace {

using namespace std::chrono_literals;

class RandomSwitches {
 public:
  explicit RandomSwitches(Deployment& world) : world_(world), counts_(world.counts) {}

  void run(std::uint64_t mishap) {
    const auto quiet_episode = below(3);
    for (std::uint32_t episode = 0; episode < 3; ++episode) {
      if (episode == quiet_episode) cause(world_, static_cast<Incident>(below(incident_kinds)));
      attempt();
    }
    switch_without_faults([&] { cause_mishap(world_, mishap); });
    if (below(3) > 0) return;
    if (below(2) == 0) cancel_switch();
    fail_over();
    switch_without_faults([] {});
  }

 private:
  static void expect(bool condition, const std::string& violation) {
    if (!condition) throw std::runtime_error(violation);
  }

  std::uint32_t below(std::uint32_t count) { return world_.clock.random() % count; }

  void check_invariants() {
    const auto violation = world_.violation();
    expect(violation.empty(), violation);
  }

  int disturbances() {
    int sum = 0;
    for (const auto& entry : world_.environment().ledgers) sum += entry.second.disturbances;
    return sum;
  }

  // Whatever has happened, it succeeds, and no group notices more than a rebalance.
  void switch_without_faults(const std::function<void()>& before) {
    // The quiet topic's own producer bypasses the proxy, soon after a switch.
    const auto earliest = world_.clock.now() + 2min;
    before();
    audit_standby(world_);
    world_.run_for(std::max<memory::Duration>(earliest - world_.clock.now(), 0s));
    check_invariants();  // which ends the excuses
    const auto earlier = disturbances();
    const auto target = 1 - world_.active();
    const auto outcome = world_.command(SwitchVerb::move, target);
    // A member that stops while it has no connection cannot say so. check_groups() judges whether that has happened.
    const auto is_late = [](const proxy::Finding& one) { return one.is(switching::found::member_late); };
    const auto problems = outcome.report.findings.with(proxy::Severity::problem);
    expect(outcome.exit_code == 0 || (outcome.exit_code == 3 && std::ranges::all_of(problems, is_late)),
           "a switch without faults has failed: " + outcome.text());
    check_end(outcome, target);
    expect(disturbances() == earlier, "a switch without faults has disturbed a group");
  }

  void cancel_switch() {
    const auto target = 1 - world_.active();
    const auto command = world_.begin(SwitchVerb::move, target);
    while (world_.latest().phase == switching::Phase::idle && !command->outcome()) world_.run_for(20ms);
    world_.command(SwitchVerb::cancel);
    check_end(world_.finish(*command), target);
  }

  // The instances reach the standby again only when the active cluster is lost.
  void fall_behind(std::size_t standby) {
    for (const auto& instance : world_.instances) instance->cut_off({world_.sites.at(standby)});
    for (auto left = 1 + below(3); left > 0; --left) {
      world_.environment().pace.hurry();
      world_.run_for(world_.clock.between(100ms, 1s));
    }
    for (const auto& instance : world_.instances) instance->cut_off({});
  }

  void fail_over() {
    const auto target = 1 - world_.active();
    auto& lost = *world_.sites.at(1 - target);
    const bool loses_instances = below(3) == 0;
    if (below(4) > 0) fall_behind(target);
    lost.stop();
    world_.run_for(2s);
    if (below(2) == 0) world_.replace_instance(below(2));
    for (std::size_t index = 0; loses_instances && index < world_.instances.size(); ++index)
      world_.kill_instance(index);
    if (loses_instances) {
      const auto refusal = world_.command(SwitchVerb::failover, target);
      expect(refusal.exit_code == 3 && refusal.report.findings.has(switching::found::unknown_bounds),
             "a failover without the instances' bounds is not refused: " + refusal.text());
      world_.options.accepted.insert("stop_consumers");
    } else if (below(2) == 0) {
      const auto killed = world_.begin(SwitchVerb::failover, target);
      while (!world_.latest().has_open_gaps() && !killed->outcome()) world_.run_for(2ms);
      world_.run_for(world_.clock.between(0ms, 100ms));
      ++counts_["failovers repeated"];
    }
    const auto outcome = world_.command(SwitchVerb::failover, target);
    world_.options.accepted.erase("stop_consumers");
    expect(outcome.exit_code == 0, "a failover has failed: " + outcome.text());
    const auto end = lost.log_end({topic_name, 0});
    repair();
    expect(world_.recover() && world_.active() == target, "the clients cannot write after a failover");
    // Its coordinator may still abort a transaction.
    for (const auto& record : lost.read({topic_name, 0}))
      expect(record.offset < end, "the lost cluster was served after the failover");
    ++counts_["failovers"];
    world_.run_for(90s);
    make_standby(lost);
    world_.oracle.end_failover(*world_.sites.at(target));
    check_invariants();
  }

  void attempt() {
    using enum switching::Phase;
    const auto target = 1 - world_.active();
    if (below(3) == 0) world_.instances.at(below(2))->lose_last_responses();
    command_ = world_.begin(SwitchVerb::move, target);
    const auto phase = std::array{idle, prepare, settle, drain, hold, hold, hold, commit, open}.at(below(9));
    while (world_.latest().phase < phase && !command_->outcome()) world_.run_for(2ms);
    for (auto faults = 1 + below(3); faults > 0; --faults) {
      world_.run_for(world_.clock.between(0ms, below(2) == 0 ? 500ms : 12000ms));
      cause_fault();
    }
    world_.run_for(world_.clock.between(1s, 40s));
    repair();
    const auto outcome = command_ ? world_.finish(*command_) : Outcome{.exit_code = 137};
    expect(outcome.exit_code >= 0, outcome.error);
    command_.reset();
    if (canceller_) world_.finish(*canceller_);
    canceller_.reset();
    check_end(outcome, target);
  }

  void cause_fault() {
    const auto index = below(2);
    const auto instance = world_.instances.at(index).get();
    SiteProcess* victim = below(2) == 0 ? static_cast<SiteProcess*>(command_.get()) : instance;
    auto* cluster = world_.sites.at(below(2));
    const auto kind = below(12);
    world_.note("fault " + std::to_string(kind) + (victim == instance ? " at an instance" : " at the command"));
    const bool is_cut_off = kind >= 5 && kind <= 7 && victim != nullptr;
    if (kind <= 1 || (is_cut_off && victim != instance)) world_.expose_groups(because::command_fault);
    if ((kind >= 2 && kind <= 4) || (is_cut_off && victim == instance)) world_.expose_groups(because::instance_fault);
    if (kind == 8) world_.expose_groups(because::broker_fault);
    if (kind <= 1) command_.reset();
    if (kind == 2) world_.kill_instance(index);
    if (kind == 3) world_.start_instance(index);
    if (kind == 4 && instance != nullptr) instance->set_frozen(true);
    if (kind == 5 && victim != nullptr) victim->cut_off({cluster});
    if (kind == 6 && victim != nullptr) victim->cut_off({&world_.a, &world_.b});
    if (kind == 7 && victim != nullptr)
      victim->faults->decide = [this](const auto&, auto) {
        return static_cast<memory::Fault>(below(3) == 0 ? 1 + below(3) : 0);
      };
    if (kind == 8 && below(2) == 0) cluster->stop();
    if (kind == 8) cluster->stop_broker(cluster->nodes().at(below(3) % cluster->nodes().size()));
    if (kind == 9) canceller_ = world_.begin(SwitchVerb::cancel);
    if (kind == 10) world_.crash_members();
    if (kind == 11) stalling_ = stall(std::array{"books-1", "books-2", "search-1", "billing-2"}.at(below(4)));
  }

  // As in a long batch of records.
  Async<> stall(std::string member) {
    world_.stalled() = {member};
    co_await world_.clock.sleep(world_.clock.between(5s, 60s));
    world_.stalled().clear();
  }

  void repair() {
    world_.note("all faults end");
    for (auto* cluster : world_.sites) cluster->start();
    if (command_) command_->cut_off({});
    for (std::size_t i = 0; i < world_.instances.size(); ++i) {
      if (!world_.instances.at(i)) world_.start_instance(i);
      world_.instances.at(i)->set_frozen(false);
    }
  }

  void check_end(const Outcome& outcome, std::size_t target) {
    world_.run_for(5s);  // for late requests
    expect(world_.recover(), "the switch does not end, or the clients cannot write");
    const bool has_moved = world_.active() == target;
    ++counts_[has_moved ? "switches done" : "switches cancelled"];
    expect(has_moved || outcome.exit_code != 0, "the command has reported a switch that did not happen");
    expect(!has_moved || !outcome.error.contains("cancelled"), "a cancelled switch has happened");
    const auto printed = outcome.report.group_handover;
    expect(!printed || printed->unclean == 0 || outcome.exit_code != 0,
           "a group is not clean, and the command succeeds");
    if (const auto tally = world_.latest().attempt.handover; has_moved && printed && tally)
      expect(printed->clean == tally->clean && printed->unclean == tally->unclean,
             "the command and the journal differ about the groups");
    check_invariants();
    if (!has_moved) return;
    const auto is_fenced = [&] { return !world_.sites.at(1 - target)->accepts_writes(proxied_user, {topic_name, 0}); };
    expect(is_fenced() || (outcome.exit_code != 0 && world_.run_until(is_fenced, 1min)),
           "the former cluster takes writes");
    expect(audit_switch(world_) == "former", "switch status does not advise `reverse`");
    make_standby(*world_.sites.at(1 - target));
  }

  void make_standby(Cluster& former) {
    const auto reversal = world_.command(SwitchVerb::reverse);
    expect(reversal.exit_code == 0, "reverse has failed: " + reversal.text());
    // A frozen instance's late request can begin a transaction behind the fence. The preflight names this remedy.
    if (!former.hanging_transactions().empty()) {
      ++counts_["coordinators restarted"];
      former.stop();
      former.start();
      world_.run_for(5s);
      former.delete_topic(topic_name);
      world_.run_for(2min);
    }
    world_.run_for(20s);
  }

  Deployment& world_;
  std::map<std::string, int>& counts_;
  std::unique_ptr<SwitchProcess> command_, canceller_;
  Async<> stalling_;
};

// A cluster has one broker or three. The second one's node ids are the same, overlap or are disjoint.
std::array<memory::Options, 2> clusters_of(std::uint64_t seed) {
  memory::Options at_b{.has_authorizer = seed % 2 == 0};
  at_b.propagation = seed % 5 == 0 ? 1000ms : 50ms;
  auto at_a = seed % 7 < 3 ? memory::as_kafka_3_9(at_b) : at_b;
  at_a.brokers = at_b.brokers = seed % 11 == 0 ? 1 : 3;
  at_b.first_node = std::array{1, 2, 11}.at(seed % 3);
  at_b.leader_shift = 1;
  at_b.skew = 11min * (static_cast<int>(seed / 2 % 3) - 1);
  return {at_a, at_b};
}

}  // namespace

standby::RunResult run_random(std::uint64_t seed) {
  const auto [at_a, at_b] = clusters_of(seed);
  Deployment world(seed, at_a, at_b,
                   {.partitions = 4,
                    .idempotent_producers = 4,
                    .has_zombies = true,
                    .has_groups = true,
                    .has_churn = true,
                    .has_readers = true,
                    .has_skew = true});
  return world.play([&] { RandomSwitches(world).run(seed); });
}

}  // namespace switch_simulation
