#include "tests/proxy/jobs/switching/instance.hpp"

#include <fmt/format.h>

#include "proxy/app/job_metrics/switch_metrics.hpp"

namespace switch_simulation {

using namespace std::chrono_literals;

SimulatedInstance::SimulatedInstance(World& world, SwitchFile file, Oracle& oracle)
    : SiteProcess(world, std::move(file)),
      context_{world,
               clusters_,
               oracle,
               *faults,
               [](std::int32_t node) { return codec::Endpoint{"balancer", port_of(node)}; },
               world.network.clock(file_.skew)},
      instance_(sites_, *this, context_.usage, fmt::format("instance-{}", ++world.processes)),
      mirroring_(run_mirror()) {}

std::unique_ptr<wire::Socket> SimulatedInstance::accept(std::uint16_t port) {
  if (!context_.orders || (context_.has_lost_lease() && !context_.is_frozen)) return nullptr;
  sessions_.remove_if(std::mem_fn(&SimulatedSession::is_closed));
  auto [near, far] = wire::Socket::pair(world_.clock);
  sessions_.emplace_back(context_, std::move(far), port);
  return std::move(near);
}

const switching::Orders* SimulatedInstance::forwarding() const {
  return !context_.is_frozen && context_.has_lease() ? &*context_.orders : nullptr;
}

void SimulatedInstance::add_metrics(standby::Metrics& metrics) {
  proxy::add_switch(metrics.families, status());
  if (mirror_) mirror_->add_metrics(metrics);
}

void SimulatedInstance::set_frozen(bool is_frozen) {
  context_.is_frozen = is_frozen;
  cut_off(is_frozen ? std::vector<const Cluster*>(clusters_.begin(), clusters_.end()) : std::vector<const Cluster*>());
  for (auto& session : sessions_) session.follow_context();
  if (!is_frozen) thawed_.notify();
}

bool SimulatedInstance::has_request_in_flight() const {
  return std::ranges::any_of(sessions_, &SimulatedSession::has_request_in_flight);
}

void SimulatedInstance::apply(const switching::Orders& orders) {
  const bool had_lease = context_.has_lease();
  const auto before = std::exchange(context_.orders, orders);
  context_.gate = orders.gate;
  context_.paused = orders.paused;
  context_.groups = orders.groups;
  const bool is_renewal = before && before->gate == orders.gate && before->paused == orders.paused &&
                          before->groups == orders.groups && before->tenure == orders.tenure;
  if (is_renewal && had_lease && context_.has_lease()) return;
  for (auto& session : sessions_) session.follow_context();
  obeying_ = await_quiet();
}

// As proxy::Worker does it.
Async<> SimulatedInstance::await_quiet() {
  while (context_.is_frozen) co_await world_.clock.wait(thawed_);
  const auto deadline = world_.clock.now() + 3s;
  for (bool is_quiet = false; !is_quiet;) {
    co_await world_.clock.sleep(2ms);
    while (context_.is_frozen) co_await world_.clock.wait(thawed_);
    if (context_.gate < proxy::Gate::holding) co_return;
    is_quiet = true;
    for (auto& session : sessions_) is_quiet &= session.become_quiet(world_.clock.now() < deadline);
  }
}

Async<> SimulatedInstance::stop() {
  sessions_.clear();
  instance_.withdraw();
  return instance_.leave();
}

Async<> SimulatedInstance::run_mirror() {
  for (std::tuple<std::optional<std::size_t>, std::string, std::vector<std::string>> running;;) {
    co_await world_.clock.sleep(250ms);
    // The model of the mirror's group has no faults, so a frozen instance leaves it like a dead one.
    const auto status = context_.is_frozen ? switching::InstanceStatus() : instance_.status();
    const auto source = status.mirrored_site;
    if (const std::tuple wanted(source, status.standby, status.unmirrored); std::exchange(running, wanted) == wanted)
      continue;
    mirror_.reset();
    if (!source) continue;
    auto route = route_from(*source);
    std::ranges::copy(status.unmirrored, std::back_inserter(route.config.exclude));
    route.may_write = [this, standby = status.standby] {
      return context_.has_lease() && context_.orders->copy_target == standby;
    };
    mirror_ = start_mirror(world_, route);
    mirror_->faults->decide = [this](const config::HostPort& address, std::string_view api) {
      return faults->decide ? faults->decide(address, api) : memory::Fault::none;
    };
  }
}

}  // namespace switch_simulation
