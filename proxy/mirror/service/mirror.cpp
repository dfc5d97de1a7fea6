#include "proxy/mirror/service/mirror.hpp"

#include <boost/asio/post.hpp>
#include <future>

#include "proxy/base/recent.hpp"
#include "proxy/clusters/access.hpp"
#include "proxy/clusters/wire/transport.hpp"
#include "proxy/mirror/instance/bottleneck.hpp"
#include "proxy/mirror/instance/engine.hpp"
#include "proxy/mirror/lifecycle/recorded_topics.hpp"
#include "proxy/mirror/service/membership.hpp"

namespace proxy {

using namespace std::chrono_literals;

// What runs on the mirror's thread. Other threads reach it by posting to its event loop.
class Mirror::Runner {
 public:
  explicit Runner(Mirror& mirror)
      : mirror_(mirror),
        config_(mirror.config_),
        lease_(config_.session_timeout),
        source_(loop_, config_.source, "source", {config_.memory_max, config_.rate_max}),
        destination_(loop_, mirror.destination_, "destination") {}

  // Returns whether it has ended because a cluster was replaced.
  bool run() {
    loop_.run(run_until_stopped());
    has_ended_ = true;
    membership_.reset();  // commits the final positions
    return is_replaced();
  }

  void request_stop() {
    asio::post(loop_.io(), [this] { end_work(); });
  }

 private:
  bool is_replaced() const {
    return !mirror_.is_once_ && (source_.cluster().is_replaced() || destination_.cluster().is_replaced());
  }

  void end_work() {
    is_stopping_ = true;
    changed_.notify();
  }

  Async<> run_until_stopped() {
    auto task = work();
    while (!is_stopping_ && !is_replaced()) {
      const auto began_at = loop_.now();
      publish();
      // The status of many partitions takes longer to copy, so it is published less often. The first commit waits for
      // it.
      const auto interval =
          std::clamp<Scheduler::Duration>((loop_.now() - began_at) * (lease_.holds() ? 1000 : 100), 100ms, 1s);
      co_await loop_.wait(changed_, loop_.now() + interval);
    }
    task = {};
    if (is_replaced()) co_return end_work();
    if (engine_) co_await engine_->close();
    const bool is_retired = engine_ ? engine_->is_retired() : retired_.has_value();
    if (outcome_ == MirrorOutcome::running && !config_.groups.empty() && !is_retired) {
      bool is_synced = false;
      if (engine_ && engine_->is_member())
        is_synced = co_await engine_->sync_final_offsets();
      else
        log::error("the latest group offsets are not synced: the mirror is not a member of its group at the source",
                   {{"mirror", config_.name}});
      if (!is_synced && !mirror_.is_once_) outcome_ = MirrorOutcome::failed;  // an interrupted `--once` fails anyway
    }
    publish();
  }

  Async<> work() {
    try {
      co_await connect();
      start_engine();
      if (!mirror_.is_once_) co_return;
      outcome_ = co_await engine_->copy_once();
    } catch (const std::exception& error) {
      log::error(error.what(), {{"mirror", config_.name}});
      problem_ = error.what();
      outcome_ = MirrorOutcome::failed;
    }
    end_work();
  }

  // A service keeps trying, because brokers come back and get upgraded.
  Async<> connect() {
    for (const auto deadline = loop_.now() + 10min;;) {
      try {
        auto pending = destination_.connect(kafka::Use::write);
        auto topics = source_.refresh_metadata();
        co_await source_.connect(kafka::Use::read);
        co_await topics;
        co_await pending;
        problem_.clear();
        retired_.reset();
        co_return;
      } catch (const kafka::Error& error) {
        const bool is_final = !error.is_retriable() || error.code() == kafka::Code::authentication_failed;
        if (mirror_.is_once_ && (is_final || loop_.now() > deadline)) throw;
        if (std::exchange(problem_, error.what()) != error.what())
          log::warn("retrying: " + problem_, {{"mirror", config_.name}});
      }
      if (!mirror_.is_once_) retired_ = co_await retired_status(config_, destination_);
      const auto pause = retired_ ? 10s : 1s;
      co_await loop_.sleep(pause);
    }
  }

  void start_engine() {
    if (const auto problem = same_cluster_problem(config_, source_.metadata(), destination_.metadata());
        !problem.empty())
      throw FatalError(problem);
    clusters_.emplace(config_, source_, destination_,
                      [this] { return lease_.holds() ? std::optional(lease_.era()) : std::nullopt; });
    clusters_->is_service = !mirror_.is_once_;
    membership_.emplace(
        config_, clusters_->group, lease_,
        Membership::Calls{[this](const auto& partitions) { post([=, this] { engine_->assign(partitions); }); },
                          [this](const auto& partitions) { revoke(partitions); },
                          [this] { post([this] { engine_->lose_membership(); }); }, [this] { return checkpoints(); }});
    if (const auto started = membership_->start(metadata_interval(source_.metadata())); !started)
      throw FatalError(started.error().reason);
    log::milestone("mirroring", {{"mirror", config_.name}, {"group", clusters_->group}});
    if (config_.groups.empty())
      log::info("no consumer group offsets are synced; select groups with --groups or `groups`",
                {{"mirror", config_.name}});
    engine_.emplace(*clusters_, [this](std::set<std::string> topics) {
      if (!is_stopping_) membership_->subscribe(std::move(topics));
    });
  }

  void publish() {
    auto status = engine_ ? engine_->status(membership_->problem()) : retired_.value_or(MirrorStatus());
    status.name = config_.name;
    status.outcome = outcome_;
    timespec cpu{};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &cpu);
    status.bottleneck = bottleneck_.sample(status, source_.cluster().fetch_pressure(), loop_.now(),
                                           cpu.tv_sec * 1s + cpu.tv_nsec * 1ns);
    if (!problem_.empty() && !retired_) status.problem = problem_;
    const std::lock_guard lock(mirror_.mutex_);
    std::swap(mirror_.status_, status);
  }

  // ---- On the membership's thread

  void post(std::function<void()> change) {
    asio::post(loop_.io(), [this, change = std::move(change)] {
      if (!is_stopping_) change();
    });
  }

  // Blocks the rebalance until no write of these partitions is in flight.
  void revoke(const Membership::Partitions& partitions) {
    const auto closed = std::make_shared<std::promise<void>>();
    const auto future = closed->get_future();
    post([=, this] {
      revocation_ = engine_->revoke(partitions, [=, this] {
        publish();
        closed->set_value();
      });
    });
    while (!has_ended_ && future.wait_for(50ms) != std::future_status::ready) {
    }
  }

  Membership::Positions checkpoints() const {
    const std::lock_guard lock(mirror_.mutex_);
    Membership::Positions positions;
    for (const auto& [partition, status] : mirror_.status_.partitions)
      if (status.position >= 0 || status.has_diverged())
        positions.emplace_hint(
            positions.end(), partition,
            Checkpoint{std::max<std::int64_t>(status.position, 0), status.copy, !status.has_diverged()});
    return positions;
  }

  Mirror& mirror_;
  const config::Mirror& config_;
  Lease lease_;
  EventLoop loop_;
  kafka::WireClient source_, destination_;
  std::optional<MirrorClusters> clusters_;
  std::optional<Membership> membership_;
  std::optional<Engine> engine_;
  Async<> revocation_;
  BottleneckMonitor bottleneck_;

  std::string problem_;                  // why the engine has not started or has failed
  std::optional<MirrorStatus> retired_;  // while the source is unreachable and all topics are promoted
  MirrorOutcome outcome_ = MirrorOutcome::running;
  bool is_stopping_ = false;
  Signal changed_;
  std::atomic<bool> has_ended_ = false;  // the event loop no longer runs
};

Mirror::Mirror(config::Mirror config, config::Cluster destination, bool is_once)
    : config_(std::move(config)), destination_(std::move(destination)), is_once_(is_once) {
  status_.name = config_.name;
}

// NOLINTNEXTLINE(bugprone-exception-escape): if the thread cannot be stopped, it must not outlive the object
Mirror::~Mirror() {
  stop();
}

Result<> Mirror::check(const config::Mirror& config, const config::Cluster& destination) {
  for (const auto* cluster : {&config.source, &destination}) {
    if (cluster->bootstrap_servers.empty() && cluster->client.empty()) continue;  // `failover` needs no source
    if (const auto access = Access::make(*cluster); !access) return access.error();
    if (const auto client = make_client(RD_KAFKA_CONSUMER, *cluster); !client)
      return failure("{}: {}", cluster->client_key, client.error().reason);
  }
  return {};
}

Result<> Mirror::start() {
  try {
    runner_ = std::make_unique<Runner>(*this);
  } catch (const kafka::Error& error) {
    return Failure{error.what()};
  }
  thread_ = std::thread([this] { run(); });
  return {};
}

// Everything that a runner knows is about its two clusters, so a new cluster at the same address gets a new runner.
void Mirror::run() {
  while (runner_->run()) {
    log::warn("the source or the destination is now a cluster with another id: starting over",
              {{"mirror", config_.name}});
    try {
      auto next = std::make_unique<Runner>(*this);
      const std::lock_guard lock(mutex_);
      if (is_stopping_) return;
      std::swap(runner_, next);
    } catch (const kafka::Error& error) {
      log::error(error.what(), {{"mirror", config_.name}});
      const std::lock_guard lock(mutex_);
      status_.outcome = MirrorOutcome::failed;
      return;
    }
  }
}

void Mirror::stop() {
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
    runner_->request_stop();
  }
  thread_.join();
  runner_.reset();
}

bool Mirror::has_ended() const {
  const std::lock_guard lock(mutex_);
  return status_.outcome != MirrorOutcome::running;
}

MirrorStatus Mirror::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

}  // namespace proxy
