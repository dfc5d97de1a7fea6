#pragma once
#include "tests/switching/applications.hpp"
#include "tests/switching/command.hpp"
#include "tests/switching/replica.hpp"

namespace switch_simulation {

// Two clusters, two replicas with `switch` behind a load balancer, and the applications that connect to it.
class Deployment : public World {
 public:
  explicit Deployment(std::uint64_t seed = 1, memory::Options at_a = {}, memory::Options at_b = {},
                      const Workload& workload = {});
  Deployment(const Deployment&) = delete;
  Deployment& operator=(const Deployment&) = delete;
  ~Deployment();

  // Kills the replica first, if it runs.
  void start_replica(std::size_t index);
  void kill_replica(std::size_t index);
  std::unique_ptr<SwitchProcess> begin(SwitchVerb verb, std::size_t target = 0);
  Outcome finish(const SwitchProcess& command);
  Outcome command(SwitchVerb verb, std::size_t target = 0) { return finish(*begin(verb, target)); }

  // The highest that a replica knows.
  switching::State latest();
  std::size_t active() { return latest().active == a.id() ? 0 : 1; }
  bool reach(switching::Phase phase);
  // Waits until the switch is over, all replicas forward, and every application makes progress.
  bool recover();
  // The first violation of an invariant that is no expected failure, or nothing.
  std::string violation();

  Cluster &a, &b;
  const Sites sites{&a, &b};
  Oracle oracle{*this};
  ExpectedFailures expected_failures{oracle};
  std::array<std::unique_ptr<SimulatedReplica>, 2> replicas;
  const Dial dial = std::bind_front(&Deployment::connect, this);
  switching::SwitchOptions options{.settle = std::chrono::seconds(1), .timeout = std::chrono::seconds(20)};

 private:
  std::unique_ptr<wire::Socket> connect(std::uint16_t port);
  Async<> watch();
  void begin_term(const switching::Orders& orders);

  Environment environment_{*this, dial, oracle, expected_failures};
  std::vector<std::unique_ptr<Application>> applications_;
  mapping::Term term_;
  Async<> watching_;
};

}  // namespace switch_simulation
