#pragma once
#include "tests/proxy/jobs/switching/session.hpp"

namespace switch_simulation {

// The real switching::Instance and its mirror, and the sessions that it steers.
class SimulatedInstance final : public SiteProcess, private switching::Host {
 public:
  SimulatedInstance(World& world, SwitchFile file, Oracle& oracle);

  // Returns the client's end of a new connection. Null if the instance has lost its lease.
  std::unique_ptr<wire::Socket> accept(std::uint16_t port);
  // The orders under which it forwards at this moment, if it does.
  const switching::Orders* forwarding() const;
  // A frozen process neither forwards nor reaches a cluster. What it has in flight arrives when it thaws.
  void set_frozen(bool is_frozen);
  // From now on, half of its Produce responses are lost during a drain, so that retries cross the switch.
  void lose_last_responses() { context_.loses_last_responses = true; }
  bool has_request_in_flight() const;
  bool has_started() const { return context_.orders.has_value(); }
  int cut_connections() const { return context_.cut_connections; }
  // As on SIGTERM. It is to be destroyed afterwards.
  Async<> stop();
  void retire() { instance_.retire(); }
  switching::InstanceStatus status() { return instance_.status(); }
  const std::optional<switching::State>& state() { return instance_.state(); }
  void add_metrics(standby::Metrics& metrics);

  std::array<std::vector<switching::RouteFault>, 2> route_faults;  // by site
  switching::LoginReport logins;

 private:
  void apply(const switching::Orders& orders) override;
  bool has_obeyed() const override { return !context_.is_frozen && obeying_.is_done(); }
  Async<std::vector<switching::RouteFault>> check_route(std::size_t site, switching::SiteRole) override {
    co_return route_faults.at(site);
  }
  Async<switching::LoginReport> check_logins(std::size_t, bool) override { co_return logins; }
  Async<> await_quiet();
  Async<> run_mirror();

  SessionContext context_;
  std::list<SimulatedSession> sessions_;
  proxy::Signal thawed_;
  Async<> obeying_;
  switching::Instance instance_;
  std::unique_ptr<standby::MirrorProcess> mirror_;
  Async<> mirroring_;
};

}  // namespace switch_simulation
