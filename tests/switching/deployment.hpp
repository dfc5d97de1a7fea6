#pragma once
#include <array>

#include "proxy/switching/commands.hpp"
#include "proxy/switching/replica.hpp"
#include "tests/standby/world.hpp"

// Replicas with `switch`, their clients and the switch's commands, between two clusters in memory.
namespace standby {

namespace switching = proxy::switching;
using Sites = std::array<Cluster*, 2>;  // the destination and the peer

// A process with connections to both clusters.
class SiteProcess : public Process {
 public:
  // It can no longer reach these clusters.
  void cut_off(std::vector<const Cluster*> clusters);

 protected:
  SiteProcess(World& world, Sites clusters);
  Route route_from(std::size_t site) const;

  World& world_;
  Sites clusters_;
  std::list<kafka::Client> clients_;
  std::vector<switching::Site> sites_;
};

// The real replica and its mirror, with a model of the sessions that it steers.
class ModelReplica final : public SiteProcess, private switching::Host {
 public:
  ModelReplica(World& world, Sites clusters);

  // The orders under which it forwards at this moment, if it does.
  const switching::Orders* forwarding() const;
  // A frozen process neither forwards nor reaches a cluster. What it has in flight arrives when it thaws.
  void set_frozen(bool is_frozen);
  bool is_frozen() const { return is_frozen_; }
  switching::ReplicaStatus status() { return replica_.status(); }

  int in_flight = 0;

 private:
  void apply(const switching::Orders& orders) override { orders_ = orders; }
  bool has_obeyed() const override { return !is_frozen_ && (orders_->gate != proxy::Gate::holding || in_flight == 0); }
  Async<std::vector<std::string>> check_route(std::size_t) override { co_return std::vector<std::string>(); }
  void describe(switching::Member& member) const override { member.name = name_; }
  Async<> run_mirror();

  std::string name_;
  std::optional<switching::Orders> orders_;
  bool is_frozen_ = false;
  switching::Replica replica_;
  std::unique_ptr<MirrorProcess> mirror_;
  Async<> mirroring_;
};

enum class SwitchVerb { move, failover, cancel, reverse };

// As proxy/commands/switch.cpp runs it with --yes.
class SwitchProcess final : public SiteProcess {
 public:
  SwitchProcess(World& world, Sites clusters, SwitchVerb verb, std::size_t target, switching::SwitchOptions options);

  const std::optional<Outcome>& outcome() const;

 private:
  std::unique_ptr<proxy::cutover::Operation> make_operation(SwitchVerb verb, std::size_t target,
                                                            const switching::SwitchOptions& options);
  proxy::cutover::StartMirror mirror_starter(std::size_t source);
  Async<> run();

  proxy::cutover::Run run_;
  switching::Journals journals_;
  switching::Command command_;
  std::optional<proxy::cutover::Context> reversal_;
  std::unique_ptr<proxy::cutover::Operation> operation_;
  std::optional<Outcome> outcome_;
  mutable Async<> task_;
};

// Two replicas, and behind them a plain and a transactional producer of the topic `orders`.
class Deployment : public World {
 public:
  explicit Deployment(std::uint64_t seed = 1, memory::Options at_a = {}, memory::Options at_b = {});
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
  // Waits until the switch is over, all replicas forward, and both producers get acknowledgements.
  bool recover();
  // The first promise that was broken, or nothing.
  std::string violation();

  Cluster &a, &b;
  const Sites sites{&a, &b};
  std::array<std::shared_ptr<ModelReplica>, 2> replicas;
  switching::SwitchOptions options{.settle = std::chrono::seconds(1), .timeout = std::chrono::seconds(20)};
  bool may_lose_records = false;  // set for a failover

 private:
  struct Acknowledged {
    TopicPartition partition;
    std::int64_t offset;
    std::string key;
  };

  // Returns whether the broker has accepted the request.
  using Request = std::function<bool(Cluster&)>;

  Async<bool> forward(Request request);
  Async<> produce();
  Async<> transact();
  Async<> watch();
  void note_violation(const std::string& text);

  std::vector<Acknowledged> acknowledged_;
  std::array<int, 2> counts_{};  // of the two producers
  mapping::Term acknowledged_term_;
  std::string violation_;
  int keys_ = 0;
  std::vector<Async<>> tasks_;
};

}  // namespace standby
