#pragma once
#include "tests/proxy/jobs/switching/applications.hpp"
#include "tests/proxy/jobs/switching/command.hpp"
#include "tests/proxy/jobs/switching/instance.hpp"

namespace switch_simulation {

// The ACL that a switch needs beyond those of a mirror.
void allow_moving_transactions(Cluster& cluster);

// Two clusters, two instances with `switch` behind a load balancer, and the applications that connect to it.
class Deployment : public World {
 public:
  explicit Deployment(std::uint64_t seed = 1, memory::Options at_a = {}, memory::Options at_b = {},
                      const Workload& workload = {});
  Deployment(const Deployment&) = delete;
  Deployment& operator=(const Deployment&) = delete;
  ~Deployment();

  // Kills the instance first, if it runs.
  void start_instance(std::size_t index);
  void kill_instance(std::size_t index);
  // Stops it as a rollout does, and starts it again.
  void restart_instance(std::size_t index);
  void replace_instance(std::size_t index);  // without waiting for the new one
  std::unique_ptr<SwitchProcess> begin(SwitchVerb verb, std::size_t target = 0);
  Outcome finish(const SwitchProcess& command);
  Outcome command(SwitchVerb verb, std::size_t target = 0) { return finish(*begin(verb, target)); }

  // The highest that an instance knows.
  switching::State latest();
  std::size_t active() { return latest().active == a.id() ? 0 : 1; }
  bool reach(switching::Phase phase);
  // Waits until the switch is over, all instances forward, and every application makes progress.
  bool recover();
  // From now on the addresses of `cluster` lead to `other`, until it is rebuilt or misnamed as itself.
  void misname(Cluster& cluster, Cluster& other);
  // Runs `incident`, during which the instances must keep serving and close no connection.
  void expect_service(const std::function<void()>& incident);
  // The first violation of an invariant, or nothing.
  std::string violation();
  // See Environment::stalled.
  std::set<std::string>& stalled() { return environment_.stalled; }

  // The simulation has caused a fault that can keep any group from being handed over cleanly.
  void expose_groups(const standby::Cause& cause);
  // Kills the members that come and go.
  void crash_members();
  Environment& environment() { return environment_; }

  Cluster &a, &b;
  const Sites sites{&a, &b};
  SwitchFile file{sites};  // of the instances and commands that start from now on
  Oracle oracle{*this};
  std::array<std::unique_ptr<SimulatedInstance>, 2> instances;
  const Dial dial = [this](std::uint16_t port) { return connect(clock.random(), port); };
  switching::SwitchOptions options{.settle = std::chrono::seconds(1), .timeout = std::chrono::seconds(20)};

 private:
  std::unique_ptr<wire::Socket> connect(std::size_t first_instance, std::uint16_t port);
  SwitchFile file_of_host();
  Async<> watch();
  void begin_term(const switching::Orders& orders);
  void check_service();
  void check_groups();
  std::optional<Service> service();

  const bool has_skew_;
  Environment environment_{*this, dial, oracle, std::bind_front(&Deployment::service, this)};
  std::map<const Cluster*, std::vector<memory::Network::Listener>> listeners_;  // of those that are misnamed
  std::optional<std::map<const SimulatedInstance*, int>> cut_connections_;      // while service is expected
  std::vector<std::unique_ptr<Application>> applications_;
  mapping::Term term_;
  mapping::Term judged_term_;  // check_groups() has seen the switch that began it
  Async<> watching_;
};

}  // namespace switch_simulation
