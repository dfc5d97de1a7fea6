#include "proxy/app/service/instance_thread.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <system_error>

#include "proxy/app/service/route_check.hpp"
#include "proxy/jobs/switching/instance/instance.hpp"
#include "proxy/kafka/clusters/wire/transport.hpp"
#include "proxy/relay/logins/login_tests.hpp"

namespace proxy {
namespace {

// A mirror outlives the server that was the latest when it started, so the instances of all servers share this.
struct CopyLeases {
  std::mutex mutex;
  std::map<std::string, std::chrono::nanoseconds> ends;  // by the cluster that is written to
};

CopyLeases& copy_leases() {
  static CopyLeases leases;
  return leases;
}

}  // namespace

bool may_mirror_to(const std::string& cluster_id) {
  auto& leases = copy_leases();
  const std::lock_guard lock(leases.mutex);
  const auto end = leases.ends.find(cluster_id);
  return end != leases.ends.end() && uptime() < end->second;
}

std::string process_name() {
  std::array<char, 256> host{};
  gethostname(host.data(), host.size() - 1);
  return fmt::format("{}/{}", host.data(), getpid());
}

class InstanceThread::Runner final : private switching::Host {
 public:
  Runner(InstanceThread& thread, const ServerParts& server) : thread_(thread), server_(server) {
    for (std::size_t site = 0; site < server_.upstreams.size(); ++site) sites_.push_back(connect(site));
  }

  void run() {
    const log::Tag tag(sites_.front().mirror.kind(), sites_.front().mirror.name);
    loop_.run(follow());
  }

 private:
  switching::Site connect(std::size_t site) {
    const auto& config = server_.context.config;
    const auto& cluster = *config::clusters_of(config).at(site);
    auto& client = clients_.emplace_back(loop_, cluster, site == 0 ? "destination" : "peer");
    return {client, config::switch_mirror(config, cluster), config.switching->delete_copies_after};
  }

  Async<> follow() {
    switching::Instance instance(sites_, *this, server_.context.usage, process_name());
    instance_ = &instance;
    while (!thread_.is_stopping_) {
      if (thread_.is_retired_) instance.retire();
      publish();
      co_await loop_.sleep(std::chrono::milliseconds(100));
    }
    instance.withdraw();
    co_await instance.leave();
  }

  void publish() {
    auto status = instance_->status();
    const std::lock_guard lock(thread_.mutex_);
    thread_.status_ = std::move(status);
  }

  void apply(const switching::Orders& orders) override {
    const bool is_same_tenure = orders_.route && orders_.route->tenure == orders.tenure;
    if (!is_same_tenure || orders_.gate != orders.gate || orders_.paused != orders.paused ||
        orders_.groups != orders.groups)
      ++orders_.serial;
    if (!is_same_tenure || orders_.route->view != orders.view)
      orders_.route = std::make_shared<const Route>(Route{server_.upstreams[orders.site], orders.view, orders.tenure});
    orders_.gate = orders.gate;
    orders_.paused = orders.paused;
    orders_.groups = orders.groups;
    thread_.site_ = orders.site;
    if (!thread_.is_stopping_) lease_to_mirror(orders);
    publish();  // the lease makes /readyz pass, and the status must not be older than that
    tell_workers(orders.lease_end);
  }

  void lease_to_mirror(const switching::Orders& orders) {
    auto& leases = copy_leases();
    const std::lock_guard lock(leases.mutex);
    leases.ends.erase(std::exchange(copy_target_, orders.copy_target));
    if (!copy_target_.empty()) leases.ends[copy_target_] = orders.lease_end;
  }

  void tell_workers(std::chrono::nanoseconds lease_end) {
    if (lease_end == std::chrono::nanoseconds::min() && orders_.lease_end != lease_end) ++orders_.serial;
    orders_.lease_end = lease_end;
    for (const auto& worker : server_.workers) worker->follow(orders_);
    thread_.lease_end_ = lease_end;
  }

  bool has_obeyed() const override {
    return std::ranges::all_of(server_.workers,
                               [this](const auto& worker) { return worker->obeyed() == orders_.serial; });
  }

  Async<std::vector<switching::RouteFault>> check_route(std::size_t site, switching::SiteRole role) override {
    auto& upstream = server_.upstreams[site];
    const auto& brokers = clients_.at(site).metadata().brokers;
    upstream.nodes.update(brokers);
    // The active cluster may have dropped a mechanism that no client uses any more.
    const auto mechanisms =
        role == switching::SiteRole::standby ? server_.context.usage.mechanisms() : std::set<std::string>();
    return check_forwarding_to(loop_, upstream, role, server_.sources, brokers, mechanisms);
  }

  Async<switching::LoginReport> check_logins(std::size_t site, bool repeats) override {
    constexpr std::size_t failures_max = 5;  // they are part of every heartbeat
    switching::LoginReport report;
    const auto users = server_.context.users.current();
    const auto& cluster = server_.upstreams[site].config;
    if (users->find(cluster) == nullptr) co_return report;
    const auto& metadata = clients_.at(site).metadata();
    LoginTests::Target target{&cluster, metadata.cluster_id};
    for (const auto& broker : metadata.brokers) target.brokers.push_back(broker.second);
    const auto outcome =
        co_await login_tests_.run(std::move(target), users, repeats, std::chrono::seconds(repeats ? 5 : 1));
    report = {users->summary(), {}, outcome.untested.size()};
    for (const auto& failure : outcome.failures)
      if (report.failures.size() < failures_max)
        report.failures.emplace(failure.first, log::printable(failure.second.substr(0, 500)));
    co_return report;
  }

  InstanceThread& thread_;
  ServerParts server_;
  EventLoop loop_;
  LoginTests login_tests_{loop_};
  std::deque<kafka::WireClient> clients_;  // by site
  std::vector<switching::Site> sites_;
  Worker::Orders orders_{};
  std::string copy_target_;
  switching::Instance* instance_ = nullptr;  // while follow() runs
};

InstanceThread::InstanceThread() = default;

// NOLINTNEXTLINE(bugprone-exception-escape): if the thread cannot be joined, it must not outlive the object
InstanceThread::~InstanceThread() {
  stop();
}

Result<> InstanceThread::start(const ServerParts& server) {
  if (runner_) return {};
  try {
    runner_ = std::make_unique<Runner>(*this, server);
    thread_ = std::thread([this] { runner_->run(); });
  } catch (const std::runtime_error& error) {
    return Failure{error.what()};
  }
  return {};
}

void InstanceThread::stop() {
  is_stopping_ = true;
  if (thread_.joinable()) thread_.join();
  runner_.reset();  // it refers to the server
}

SwitchControl::Problems InstanceThread::problems() const {
  const std::lock_guard lock(mutex_);
  return {status_.problem, status_.is_refused, status_.outage};
}

switching::InstanceStatus InstanceThread::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

}  // namespace proxy
