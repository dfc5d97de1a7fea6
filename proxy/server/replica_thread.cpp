#include "proxy/server/replica_thread.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <list>
#include <system_error>

#include "proxy/clusters/wire/transport.hpp"
#include "proxy/server/route_check.hpp"
#include "proxy/switching/replica.hpp"

namespace proxy {

std::string process_name() {
  std::array<char, 256> host{};
  gethostname(host.data(), host.size() - 1);
  return fmt::format("{}/{}", host.data(), getpid());
}

class ReplicaThread::Runner final : private switching::Host {
 public:
  explicit Runner(ReplicaThread& thread) : thread_(thread) { connect(); }

  void run() { loop_.run(follow()); }

 private:
  // Sockets may use a client for as long as the loop runs, so former ones are kept.
  void connect() {
    const auto& config = thread_.server_.config;
    sites_.clear();
    for (const auto* cluster : config::clusters_of(config)) {
      auto& client = clients_.emplace_back(loop_, *cluster, sites_.empty() ? "destination" : "peer");
      sites_.push_back({client, config::switch_mirror(config, *cluster)});
    }
  }

  bool is_replaced() const {
    return std::ranges::any_of(sites_, [](const auto& site) { return site.client.cluster().is_replaced(); });
  }

  // A client stays with the cluster that it first met, so a new cluster at the same address gets a new replica.
  Async<> follow() {
    while (!thread_.is_stopping_) {
      switching::Replica replica(sites_, *this);
      while (!thread_.is_stopping_ && !is_replaced()) {
        publish(replica.status());
        co_await loop_.sleep(std::chrono::milliseconds(100));
      }
      // A member that has left is not waited for, so it must not forward any more.
      replica.withdraw();
      while (!thread_.is_stopping_ && !has_obeyed()) co_await loop_.sleep(std::chrono::milliseconds(10));
      co_await replica.leave();
      if (!thread_.is_stopping_) reconnect();
    }
  }

  void reconnect() {
    log::warn("the destination or the peer is now a cluster with another id: reading the journals again");
    try {
      connect();
    } catch (const kafka::Error& error) {
      log::error("not serving: " + std::string(error.what()));
      thread_.is_stopping_ = true;
    }
  }

  void publish(switching::ReplicaStatus status) {
    const std::lock_guard lock(thread_.mutex_);
    thread_.status_ = std::move(status);
  }

  void apply(const switching::Orders& orders) override {
    if (!orders_.route || orders_.route->term() != orders.view.translation->term() || orders_.gate != orders.gate)
      ++orders_.serial;
    if (!orders_.route || orders_.route->view != orders.view)
      orders_.route = std::make_shared<const Route>(Route{thread_.upstreams_[orders.site], orders.view});
    orders_.gate = orders.gate;
    thread_.site_ = orders.site;
    tell_workers(orders.lease_end);
  }

  void tell_workers(std::chrono::nanoseconds lease_end) {
    if (lease_end == std::chrono::nanoseconds::min() && orders_.lease_end != lease_end) ++orders_.serial;
    orders_.lease_end = lease_end;
    for (const auto& worker : thread_.workers_) worker->follow(orders_);
    thread_.lease_end_ = lease_end;
  }

  bool has_obeyed() const override {
    return std::ranges::all_of(thread_.workers_,
                               [this](const auto& worker) { return worker->obeyed() == orders_.serial; });
  }

  Async<std::vector<std::string>> check_route(std::size_t site) override {
    auto& upstream = thread_.upstreams_[site];
    const auto& brokers = sites_[site].client.metadata().brokers;
    upstream.nodes.update(brokers);
    return check_forwarding_to(loop_, upstream, thread_.sources_, brokers, thread_.server_.usage.mechanisms());
  }

  void describe(switching::Member& member) const override {
    member.name = name_;
    member.mechanisms = thread_.server_.usage.mechanisms();
    member.uses_transaction_version_2 = thread_.server_.usage.uses_transaction_version_2();
  }

  ReplicaThread& thread_;
  const std::string name_ = process_name();
  EventLoop loop_;
  std::list<kafka::WireClient> clients_;
  std::vector<switching::Site> sites_;
  Worker::Orders orders_{};
};

ReplicaThread::ReplicaThread(const ServerContext& server, std::deque<Upstream>& upstreams,
                             const std::deque<SourceContext>& sources, const Workers& workers)
    : server_(server), upstreams_(upstreams), sources_(sources), workers_(workers) {}

// NOLINTNEXTLINE(bugprone-exception-escape): if the thread cannot be joined, it must not outlive the object
ReplicaThread::~ReplicaThread() {
  stop();
}

Result<> ReplicaThread::start() {
  if (runner_) return {};
  try {
    runner_ = std::make_unique<Runner>(*this);
    thread_ = std::thread([this] { runner_->run(); });
  } catch (const std::runtime_error& error) {
    return Failure{error.what()};
  }
  return {};
}

void ReplicaThread::stop() {
  is_stopping_ = true;
  if (thread_.joinable()) thread_.join();
}

switching::ReplicaStatus ReplicaThread::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

}  // namespace proxy
