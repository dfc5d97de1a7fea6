#include "proxy/relay/preflight/start_checks.hpp"

#include <algorithm>

#include "proxy/base/log.hpp"
#include "proxy/kafka/clusters/first_contact.hpp"
#include "proxy/kafka/clusters/wire/transport.hpp"
#include "proxy/relay/preflight/first_start.hpp"
#include "proxy/relay/preflight/forwarding_checks.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;

// Runs a start's checks on a loop of their own, and lets them wait for the destination until the start is cancelled.
class StartWait {
 public:
  // Checks that are `brief` are not cancelled unless they pause.
  enum class Length { brief, unlimited };
  StartWait(const config::Config& config, const std::function<bool()>& is_cancelled, Length length)
      : config_(config), is_cancelled_(is_cancelled), length_(length) {}

  EventLoop& loop() { return loop_; }
  Result<> run(Async<Result<>> task) { return loop_.run(unless_cancelled(std::move(task))); }

  // Between two attempts. A new reason is logged.
  Async<> pause(std::string reason) {
    length_ = Length::unlimited;
    if (std::exchange(reason_, reason) != reason)
      log::warn(config_.state ? "the state topic is not available yet, and no producer ID is mapped until it is"
                              : "waiting for the destination",
                {{"topic", config_.state ? config_.state->topic : ""}, {"reason", reason_}});
    co_await loop_.sleep(500ms);
  }

 private:
  Async<Result<>> unless_cancelled(Async<Result<>> task) {
    while (!task.is_done()) {
      if (length_ == Length::unlimited && is_cancelled_())
        co_return failure("{}: {}",
                          config_.state ? "the state topic was not loaded by then" : "the destination cannot be used",
                          reason_.empty() ? "do the brokers of `destination.bootstrap_servers` answer?" : reason_);
      co_await loop_.sleep(20ms);
    }
    co_return task.result();
  }

  const config::Config& config_;
  const std::function<bool()>& is_cancelled_;
  Length length_;
  EventLoop loop_;
  std::string reason_;  // for which it waits
};

// No error skips this check, because the listeners would then serve whichever cluster responds later.
Async<Result<>> require_cluster_id(StartWait& wait, const config::Config& config) {
  for (;;) {
    std::string reason;
    try {
      const auto obstacle = co_await preflight::check_first_start(wait.loop(), config);
      if (!obstacle) co_return Result<>();
      co_return Failure{obstacle->text()};
    } catch (const kafka::Error& error) {
      reason = preflight::undecided_start(error.what()).text();
    }
    co_await wait.pause(reason);
  }
}

class ProxyStartCheck {
 public:
  ProxyStartCheck(const config::Config& config, const std::function<bool()>& is_cancelled)
      : config_(config),
        wait_(config, is_cancelled, config.state ? StartWait::Length::unlimited : StartWait::Length::brief),
        destination_(loop_, config.destination, "destination") {}

  Result<> run() { return wait_.run(check()); }

 private:
  Async<Result<>> check() {
    const auto reached = co_await await_destination();
    if (!reached) co_return reached;
    if (destination_.metadata().brokers.empty() || has_served()) co_return Result<>();
    preflight::ProxyReport report;
    const auto limit = leaves_a_topic() ? 20s : 1s;
    co_await finishes_within(loop_, limit, check_listeners(report));
    preflight::log_findings(report);
    co_return Result<>();
  }

  // Fails if a first start cannot work.
  Async<Result<>> reach_destination() {
    // Without a state topic nothing waits for the destination, which after a failover may be gone for good.
    if (!config_.state) {
      co_await finishes_within(loop_, 2s, destination_.refresh_metadata());
      co_return Result<>();
    }
    co_await destination_.refresh_metadata();
    auto obstacle = co_await preflight::find_unusable_cluster(destination_);
    if (obstacle.empty()) co_return Result<>();
    if (has_served()) throw kafka::Error(kafka::Code::no_response, obstacle);
    co_return Failure{std::move(obstacle)};
  }

  Async<Result<>> await_destination() {
    for (;;) {
      std::string reason;
      try {
        co_return co_await reach_destination();
      } catch (const kafka::Error& error) {
        const bool is_awaited = (error.code() == kafka::Code::no_response && config_.state) ||
                                (error.code() == kafka::Code::wrong_cluster && !config_.switching);
        if (!is_awaited || error.cause() == FailureCause::tls) throw;
        reason = error.what();
      }
      co_await wait_.pause(reason);
    }
  }

  Async<> check_listeners(preflight::ProxyReport& report) {
    report = co_await preflight::check_proxy(config_, destination_, preflight::StateCreation::left_to_start);
    co_await check_forwarding(loop_, config_, destination_.metadata().brokers, report);
    if (leaves_a_topic()) co_await check_logins(login_tests_, config_, destination_.metadata(), report);
  }

  // Otherwise every start counts as the first, so it must stay quick.
  bool leaves_a_topic() const { return config_.state || config_.switching; }
  bool has_served() const { return preflight::lists_own_topic(config_, destination_.metadata()); }

  const config::Config& config_;
  StartWait wait_;
  EventLoop& loop_ = wait_.loop();
  kafka::WireClient destination_;
  LoginTests login_tests_{loop_};
};

}  // namespace

Result<> check_new_servers(const config::Config& running, const config::Cluster& cluster) {
  if (cluster.cluster_id.empty() || std::ranges::contains(config::clusters_of(running), cluster.bootstrap_servers,
                                                          &config::Cluster::bootstrap_servers))
    return {};
  std::map<std::string, std::string> ids;
  for (const auto& [address, id] : ask_cluster_ids(cluster))
    if (id) ids[address] = *id;
  return check_cluster_ids(ids, cluster.cluster_id);
}

Result<> check_proxy_start(const config::Config& config, const std::function<bool()>& is_cancelled) {
  if (config.sources.empty()) return {};
  StartWait wait(config, is_cancelled, StartWait::Length::unlimited);
  if (auto identified = wait.run(require_cluster_id(wait, config)); !identified) return identified;
  try {
    return ProxyStartCheck(config, is_cancelled).run();
  } catch (const kafka::Error& error) {
    // The proxy connects through librdkafka, which supports more settings and brokers, and reports a refused login or
    // handshake.
    log::debug("the destination was not checked", {{"reason", error.what()}});
    return {};
  }
}

}  // namespace proxy
