#include "proxy/clusters/address_check.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_future.hpp>

#include "proxy/base/log.hpp"
#include "proxy/clusters/rdkafka_conf.hpp"

namespace proxy {

using namespace std::chrono_literals;

struct AddressCheck::Probe {
  using Clock = std::chrono::steady_clock;

  explicit Probe(asio::io_context& io) : finished(io, Clock::time_point::max()) {}

  bool is_connected() const { return connection && connection->is_usable() && !connection->has_peer_ended(); }
  // A broker that has closed its connections may have left its address already.
  bool is_current() const { return Clock::now() < expires_at && (!result || is_connected()); }

  Result<> result;
  Clock::time_point expires_at;
  std::unique_ptr<BrokerConnection> connection;  // the last one that reached the pinned cluster
  bool is_running = false;
  asio::steady_timer finished;
};

AddressCheck::AddressCheck(const config::Cluster& cluster, std::chrono::milliseconds timeout)
    : pin_(ClusterPin::of(cluster.bootstrap_servers)),
      access_(Access::make(cluster)),
      timeout_(timeout),
      client_id_(own_client_id) {
  for (const auto& [name, value] : cluster.client)
    if (name == "client.id") client_id_ = value;
  if (!access_)
    log::warn("clients may be forwarded to another cluster that takes over a broker's address",
              {{"reason", access_.error().reason}});
  asio::co_spawn(io_, keep_connections(), asio::detached);
  thread_ = std::thread([this] { io_.run(); });
}

// NOLINTNEXTLINE(bugprone-exception-escape): if the thread cannot be joined, it must not outlive the object
AddressCheck::~AddressCheck() {
  io_.stop();
  thread_.join();
}

// The caller polls, so that its event loop may end before the check does.
asio::awaitable<Result<>> AddressCheck::confirm(config::HostPort address, std::string ip_address) {
  if (!access_) {  // only librdkafka can authenticate, so what it has seen must do
    const auto conflicts = pin_->conflicts();
    if (const auto found = conflicts.find(to_string(address)); found != conflicts.end())
      co_return Failure{found->second};
    co_return Result<>();
  }
  auto result = asio::co_spawn(io_, share_probe(std::move(address), std::move(ip_address)), asio::use_future);
  asio::steady_timer timer(co_await asio::this_coro::executor);
  for (auto pause = 100us; result.wait_for(0s) != std::future_status::ready; pause = std::min(2 * pause, 20'000us)) {
    timer.expires_after(pause);
    co_await timer.async_wait(no_throw);
  }
  co_return result.get();
}

asio::awaitable<Result<>> AddressCheck::share_probe(config::HostPort address, std::string ip_address) {
  auto& entry = probes_[{to_string(address), ip_address}];
  if (!entry) entry = std::make_shared<Probe>(io_);
  const auto probe = entry;
  while (probe->is_running) co_await probe->finished.async_wait(no_throw);
  if (probe->is_current()) co_return probe->result;

  probe->is_running = true;
  try {
    probe->result = co_await ask(probe, std::move(address), std::move(ip_address));
  } catch (const std::exception& error) {  // no descriptor or thread is left
    probe->result = Failure{error.what()};
  }
  probe->expires_at = Probe::Clock::now() + (probe->result ? 1000ms : 250ms);
  probe->is_running = false;
  probe->finished.cancel();
  co_return probe->result;
}

// Only a new connection shows where a balancer leads now. If that fails, as while the proxy's own password is being
// replaced, the previous connection still shows that the broker has not left.
asio::awaitable<Result<>> AddressCheck::ask(ProbePtr probe, config::HostPort address, std::string ip_address) {
  const auto unknown = [](const Failure& cause) {
    return failure("mirrorpid's own connection cannot tell which cluster this is: {}", cause.reason);
  };
  auto options = (*access_)->options(timeout_);
  options.client_id = client_id_;
  options.ip_address = std::move(ip_address);
  auto opened = co_await BrokerConnection::open(address, options);
  if (!opened && !probe->is_connected()) co_return unknown(opened.error());
  if (opened) probe->connection = std::move(*opened);

  auto connection = std::move(probe->connection);
  const auto id = co_await connection->ask_cluster_id();
  if (!id) co_return unknown(id.error());
  auto accepted = pin_->accept(to_string(address), id->value_or(""));
  if (accepted) probe->connection = std::move(connection);
  co_return accepted;
}

// Brokers and balancers close idle connections. This also forgets the addresses that are gone.
asio::awaitable<void> AddressCheck::keep_connections() {
  asio::steady_timer timer(io_);
  for (;;) {
    timer.expires_after(45s);
    co_await timer.async_wait(no_throw);
    std::erase_if(probes_,
                  [](const auto& entry) { return !entry.second->is_running && !entry.second->is_connected(); });
    for (const auto& entry : probes_) {
      auto& probe = *entry.second;
      if (probe.is_running || !probe.is_connected()) continue;
      auto connection = std::move(probe.connection);
      const auto response = co_await connection->ask_cluster_id();
      if (response && !probe.connection) probe.connection = std::move(connection);
    }
  }
}

}  // namespace proxy
