#include "tests/proxy/jobs/switching/incidents.hpp"

#include <fmt/format.h>

namespace switch_simulation {
namespace {

using namespace std::chrono_literals;

class Incidents {
 public:
  explicit Incidents(Deployment& world)
      : world_(world), active_(*world.sites.at(world.active())), standby_(*world.sites.at(1 - world.active())) {}

  void run(Incident incident) {
    switch (incident) {
      case Incident::idle_weeks: world_.clock.skip_dates(std::chrono::weeks(5)); break;
      case Incident::rollout: roll_out(); break;
      case Incident::rolling_restart: return without_standby(&Incidents::restart_brokers);
      case Incident::weak_journal: return without_standby(&Incidents::weaken_journal);
      case Incident::rebuilt_standby: return rebuild_standby();
      case Incident::name_of_active: return misname(active_, "same_cluster");
      case Incident::name_of_stranger: return misname(add_stranger(world_), "foreign_cluster");
      case Incident::name_of_deployment: return misname(add_foreign_deployment(), "foreign_journal");
      case Incident::second_deployment: return add_second_deployment();
    }
  }

 private:
  void expect(bool condition, const std::string& violation) {
    if (!condition) world_.oracle.report(violation);
  }

  void expect_problem(SwitchVerb verb, const std::string& code) {
    const auto outcome = world_.command(verb, 1 - world_.active());
    const auto has_code = [&](const proxy::Finding& one) { return one.type->code == code; };
    expect(verb != SwitchVerb::status || outcome.exit_code != 0, "switch status passes despite " + code);
    expect(outcome.exit_code == 3 && std::ranges::any_of(outcome.report.findings.all(), has_code),
           "a command does not report " + code + ": " + outcome.text());
  }

  void expect_progress() { expect(world_.recover(), "the applications make no progress during an incident"); }

  void rebuild_standby() {
    world_.rebuild(standby_, fmt::format("rebuilt-{}", ++world_.processes));
    allow_moving_transactions(standby_);
    world_.run_for(20s);
    expect(standby_.topics().empty(), "a cluster with another id has got topics before a restart");
    for (const auto& instance : world_.instances)
      expect(instance->status().problem.contains("restart mirrorpid"),
             "an instance does not name the remedy: " + instance->status().problem);
    roll_out();
  }

  void roll_out() {
    for (std::size_t index = 0; index < world_.instances.size(); ++index) world_.restart_instance(index);
  }

  void without_standby(void (Incidents::*incident)()) {
    standby_.stop();
    (this->*incident)();
    expect_progress();
    standby_.start();
  }

  // A killed broker leads its partitions until its session ends, so for that long it only does not respond.
  void restart_brokers() {
    if (active_.nodes().size() == 1) return;
    for (const auto node : active_.nodes()) {
      for (const auto& instance : world_.instances)
        instance->faults->decide = [address = active_.address(node)](const config::HostPort& to, std::string_view) {
          return to == address ? memory::Fault::unreachable : memory::Fault::none;
        };
      world_.run_for(12s);
      active_.stop_broker(node);
      world_.run_for(5s);
      active_.start_broker(node);
    }
    for (const auto& instance : world_.instances) instance->cut_off({});
  }

  void weaken_journal() {
    if (active_.nodes().size() == 1) return;
    active_.alter_config(proxy::switch_journal_name, {{{"min.insync.replicas", "3"}}});
    active_.stop_broker(active_.nodes().back());
    world_.run_for(70s);
    expect_progress();
    active_.start_broker(active_.nodes().back());
    active_.alter_config(proxy::switch_journal_name, {{}, {"min.insync.replicas"}});
  }

  Cluster& add_foreign_deployment() {
    auto& stranger = add_stranger(world_);
    auto& peer = world_.add({.name = fmt::format("peer{}", ++world_.processes)});
    const SimulatedInstance instance(world_, {{&stranger, &peer}}, world_.oracle);
    world_.run_for(5s);
    return stranger;
  }

  void misname(Cluster& other, const std::string& code) {
    const auto topics = other.topics();
    world_.misname(standby_, other);
    world_.run_for(10s);
    roll_out();
    expect_problem(SwitchVerb::status, code);
    expect_problem(SwitchVerb::move, code);
    for (const auto& instance : world_.instances)
      expect(!instance->status().problem.empty(), "an instance has no problem");
    expect(&other == &active_ || other.topics() == topics, "a foreign cluster has got topics");
    expect_progress();
    world_.misname(standby_, standby_);
    roll_out();  // these instances have met the other cluster first
  }

  void add_second_deployment() {
    SimulatedInstance selective(world_, {world_.sites, {"theirs"}}, world_.oracle);
    auto& stranger = add_stranger(world_);
    SimulatedInstance migrating(world_, {{&stranger, &active_}}, world_.oracle);
    world_.run_for(10s);
    expect_problem(SwitchVerb::move, "selection");
    expect(migrating.status().is_refused && !migrating.has_started(),
           "an instance follows another deployment's journal");
    expect(stranger.topics() == std::vector<std::string>{"theirs"}, "a foreign cluster has got topics");
    world_.clock.run(selective.stop());
  }

  Deployment& world_;
  Cluster &active_, &standby_;
};

}  // namespace

Cluster& add_stranger(World& world) {
  auto& stranger = world.add({.name = fmt::format("stranger{}", ++world.processes)});
  stranger.create_topic("theirs", 1, 3);
  return stranger;
}

void cause(Deployment& world, Incident incident) {
  world.note(fmt::format("incident {}", static_cast<int>(incident)));
  world.expect_service([&] {
    Incidents(world).run(incident);
    world.run_for(45s);
  });
}

}  // namespace switch_simulation
