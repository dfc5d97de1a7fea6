#include "proxy/mirror/service/mirror.hpp"

#include <boost/asio/post.hpp>
#include <future>

#include "proxy/base/recent.hpp"
#include "proxy/clusters/access.hpp"
#include "proxy/clusters/wire/transport.hpp"
#include "proxy/mirror/instance/bottleneck.hpp"
#include "proxy/mirror/instance/engine.hpp"
#include "proxy/mirror/lifecycle/copy_target.hpp"
#include "proxy/mirror/lifecycle/recorded_topics.hpp"
#include "proxy/mirror/merge/merger.hpp"
#include "proxy/mirror/model/errors.hpp"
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
        destination_(loop_, mirror.destination_, "destination",
                     {.listener_of = mirror.has_listener() ? &source_.metadata().cluster_id : nullptr}) {}

  // Returns whether it has ended because a cluster was replaced.
  bool run() {
    loop_.run(run_until_stopped());
    is_closed_ = true;
    membership_.reset();  // commits the final positions
    return is_replaced();
  }

  void request_stop() {
    asio::post(loop_.io(), [this] { end_work(); });
  }

 private:
  // The instance of a switch decides whether another cluster becomes the standby, and then starts a new mirror.
  bool is_replaced() const {
    return !mirror_.is_once_ && !config_.is_of_switch() &&
           (source_.cluster().is_replaced() || destination_.cluster().is_replaced());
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
    bool is_finished = true;
    if (instance_) {
      co_await instance_->close();
      publish();
      // A merge waits for its commits, which a blocked rebalance would hold up. A mirror still writes group offsets.
      if (config_.merge) is_closed_ = true;
      is_finished = co_await instance_->finish(outcome_);
    } else if (outcome_ == MirrorOutcome::running && !config_.groups.empty() && !retired_) {
      log::error(no_final_group_sync, {{"mirror", config_.name}});
      is_finished = false;
    }
    const bool is_interrupted = mirror_.is_once_ && outcome_ == MirrorOutcome::running;  // that fails anyway
    if (!is_finished && !is_interrupted) outcome_ = MirrorOutcome::failed;
    publish();
  }

  Async<> work() {
    try {
      co_await connect();
      start_instance();
      if (!mirror_.is_once_) co_return;
      outcome_ = co_await instance_->copy_once();
    } catch (const std::exception& error) {
      log::error(error.what(), {{"mirror", config_.name}});
      problem_ = error.what();
      outcome_ = MirrorOutcome::failed;
    }
    end_work();
  }

  // A service keeps trying, because brokers come back and get upgraded.
  Async<> connect() {
    for (const auto deadline = loop_.now() + stall_max;;) {
      try {
        co_await connect_once();
        problem_.clear();
        retired_.reset();
        co_return;
      } catch (const kafka::Error& error) {
        const bool is_final = !error.is_retriable() || error.code() == kafka::Code::authentication_failed;
        if (error.code() == kafka::Code::wrong_listener && !config_.is_from_file()) throw;
        if (mirror_.is_once_ && (is_final || loop_.now() > deadline)) throw;
        if (std::exchange(problem_, error.what()) != error.what())
          log::warn("retrying: " + problem_ + merge_hint(error), {{"mirror", config_.name}});
      }
      if (!mirror_.is_once_ && !config_.merge) retired_ = co_await retired_status(config_, destination_);
      const auto pause = retired_ ? 10s : 1s;
      co_await loop_.sleep(pause);
    }
  }

  const char* merge_hint(const kafka::Error& error) const {
    if (!config_.merge || config_.is_from_file() || error.code() != kafka::Code::no_response) return "";
    return source_.metadata().brokers.empty() ? ". --from must be the source cluster itself, and --to the proxy"
                                              : ". Check that `mirrorpid serve` runs at --to";
  }

  // A listener is checked against the source's cluster id, so a merge connects to the source first.
  Async<> connect_once() {
    Async<> destination;
    if (!config_.merge) destination = destination_.connect(kafka::Use::write);
    auto topics = source_.refresh_metadata();
    co_await source_.connect(kafka::Use::read);
    co_await topics;
    if (config_.merge) destination = destination_.refresh_metadata();
    co_await destination;
    if (config_.merge) co_return;
    const auto problem = co_await foreign_group_problem(source_, config_);
    if (!problem.empty()) throw FatalError(problem);
  }

  void start_instance() {
    const auto lease = [this] { return lease_.holds() ? std::optional(lease_.era()) : std::nullopt; };
    const auto subscribe = [this](std::set<std::string> topics) {
      if (!is_stopping_) membership_->subscribe(std::move(topics));
    };
    if (config_.merge) {
      auto mapper = mirror_.has_listener() ? nullptr : mirror_.make_mapper_(loop_, source_.metadata().cluster_id);
      merge_clusters_.emplace(config_, source_, destination_, std::move(mapper), lease);
      join(merge_clusters_->group, "merging");
      instance_ = std::make_unique<Merger>(*merge_clusters_, subscribe);
      return;
    }
    if (const auto problem = same_cluster_problem(config_, source_.metadata(), destination_.metadata());
        !problem.empty())
      throw FatalError(problem);
    clusters_.emplace(config_, source_, destination_, lease);
    clusters_->is_service = !mirror_.is_once_;
    join(clusters_->group, "mirroring");
    if (config_.groups.empty())
      log::info("no consumer group offsets are synced; select groups with --groups or `groups`",
                {{"mirror", config_.name}});
    instance_ = std::make_unique<Engine>(*clusters_, subscribe);
  }

  void join(const std::string& group, const char* activity) {
    membership_.emplace(
        config_, group, lease_,
        Membership::Calls{[this](const auto& partitions) { post([=, this] { instance_->assign(partitions); }); },
                          [this](const auto& partitions) { return revoke(partitions); },
                          [this] { post([this] { instance_->lose_membership(); }); }, [this] { return checkpoints(); },
                          [this] { note_failed_handover(); }});
    if (const auto started = membership_->start(metadata_interval(source_.metadata())); !started)
      throw FatalError(started.error().reason);
    log::milestone(activity, {{"mirror", config_.name}, {"group", group}});
  }

  void publish() {
    auto status = instance_ ? instance_->status(membership_->problem()) : retired_.value_or(MirrorStatus());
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
  Membership::Positions revoke(const Membership::Partitions& partitions) {
    const auto closed = std::make_shared<std::promise<Membership::Positions>>();
    auto future = closed->get_future();
    post([=, this] {
      revocation_ = instance_->revoke(partitions, [=, this] {
        publish();
        closed->set_value(checkpoints());
      });
    });
    for (;;) {
      const bool is_closed = is_closed_;
      if (future.wait_for(is_closed ? 0ms : 50ms) == std::future_status::ready) return future.get();
      if (is_closed) return checkpoints();
    }
  }

  // A mirror's next owner continues at the destination's end, and a merge that stops checks its commits itself.
  void note_failed_handover() const {
    if (config_.merge && !is_closed_)
      log::warn("the last positions were not committed, so the partitions' next owner has to look for the last records",
                {{"mirror", config_.name}});
  }

  Membership::Positions checkpoints() const {
    const std::lock_guard lock(mirror_.mutex_);
    Membership::Positions positions;
    for (const auto& [partition, status] : mirror_.status_.partitions)
      if (auto checkpoint = checkpoint_of(status))
        positions.emplace_hint(positions.end(), partition, std::move(*checkpoint));
    return positions;
  }

  Mirror& mirror_;
  const config::Mirror& config_;
  Lease lease_;
  EventLoop loop_;
  kafka::WireClient source_, destination_;
  std::optional<MirrorClusters> clusters_;
  std::optional<MergeClusters> merge_clusters_;  // instead
  std::optional<Membership> membership_;
  std::unique_ptr<Instance> instance_;
  Async<> revocation_;
  BottleneckMonitor bottleneck_;

  std::string problem_;                  // why the instance has not started or has failed
  std::optional<MirrorStatus> retired_;  // while the source is unreachable and all topics are promoted
  MirrorOutcome outcome_ = MirrorOutcome::running;
  bool is_stopping_ = false;
  Signal changed_;
  std::atomic<bool> is_closed_ = false;  // nothing is written any more, and the published positions are final
};

Mirror::Mirror(config::Mirror config, config::Cluster destination, bool is_once, MakeMapper make_mapper)
    : config_(std::move(config)),
      destination_(std::move(destination)),
      is_once_(is_once),
      make_mapper_(std::move(make_mapper)) {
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
    // librdkafka would connect at once, and a proxy would log that as a loop.
    auto conf = make_conf(*cluster);
    if (conf) set(*conf, "bootstrap.servers", "");
    if (const auto client = conf ? make_client(RD_KAFKA_CONSUMER, std::move(*conf)) : conf.error(); !client)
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
