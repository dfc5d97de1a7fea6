#include "proxy/app/service/runner/runner.hpp"

#include <boost/asio/post.hpp>
#include <future>

#include "proxy/app/service/runner/membership.hpp"
#include "proxy/base/recent.hpp"
#include "proxy/jobs/copy/model/bottleneck.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/reading/catch_up.hpp"
#include "proxy/kafka/clusters/access.hpp"
#include "proxy/kafka/clusters/cluster_pin.hpp"
#include "proxy/kafka/clusters/wire/transport.hpp"
#include "proxy/relay/server/offline_conf.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;

bool is_busy(const MirrorStatus& before, const MirrorStatus& now) {
  return before.total.offsets != now.total.offsets || std::ranges::any_of(now.partitions, [](const auto& entry) {
           return entry.second.state != PartitionStatus::State::copying || entry.second.lag() != 0;
         });
}

}  // namespace

// What runs on the job's thread, between two clusters. Other threads reach it by posting to its event loop.
class Runner::Run {
 public:
  explicit Run(Runner& runner)
      : runner_(runner),
        job_(*runner.job_),
        config_(job_.config()),
        lease_(config_.session_timeout),
        pins_{ClusterPin::of(config_.source), ClusterPin::of(runner.destination_)},
        source_(loop_, config_.source, "source",
                {.memory_max = config_.memory_max,
                 .rate_max = config_.rate_max,
                 .linger =
                     [this] {
                       return instance_ && instance_->is_draining() ? std::chrono::milliseconds() : config_.linger;
                     },
                 .shared = {account_.get(), job_.copies_of_a_record()}}),
        destination_(
            loop_, runner.destination_, "destination",
            {.target = job_.target(), .listener_of = &job_.source_id(source_.metadata()), .shared = {account_.get()}}) {
  }

  void run() {
    const log::Tag tag(config_.kind(), config_.name);
    loop_.run(run_until_stopped());
    is_closed_ = true;
    membership_.reset();  // commits the final positions
  }

  void request_stop() {
    asio::post(loop_.io(), [this] { end_work(); });
  }

 private:
  std::unique_ptr<RecordBudget::Account> open_account(RecordBudget& budget) {
    if (job_.copies_of_a_record() == 0) return nullptr;
    return std::make_unique<RecordBudget::Account>(
        budget, loop_, [this](std::function<void()> work) { asio::post(loop_.io(), std::move(work)); });
  }

  void end_work() {
    is_stopping_ = true;
    changed_.notify();
  }

  Async<> run_until_stopped() {
    auto task = work();
    auto tending = job_.tend_destination(destination_);
    while (!is_stopping_) {
      const auto began_at = loop_.now();
      publish();
      // The status of many partitions takes longer to copy, so it is published less often. The first commit waits for
      // it.
      const auto interval =
          std::clamp<Scheduler::Duration>((loop_.now() - began_at) * (lease_.holds() ? 1000 : 100), 100ms, 1s);
      const bool is_idle = began_at > busy_at_ + 5s && job_.idle_status_interval() > interval;
      const auto due = is_idle ? loop_.next_tick(job_.idle_status_interval()) : loop_.now() + interval;
      co_await loop_.wait(changed_, due);
    }
    task = {};
    tending = {};
    bool is_finished = true;
    if (instance_) {
      co_await instance_->close();
      publish();
      // An instance may wait for its commits, which a blocked rebalance would hold up.
      if (!instance_->finishes_as_owner()) is_closed_ = true;
      is_finished = co_await instance_->finish(outcome_);
    } else if (outcome_ == MirrorOutcome::running && !job_.unstarted_problem().empty() && !retired_) {
      log::error(job_.unstarted_problem());
      is_finished = false;
    }
    const bool is_interrupted = runner_.is_once_ && outcome_ == MirrorOutcome::running;  // that fails anyway
    if (!is_finished && !is_interrupted) outcome_ = MirrorOutcome::failed;
    publish();
  }

  Async<> work() {
    try {
      co_await connect();
      start_instance();
      if (!runner_.is_once_) co_return;
      outcome_ = co_await instance_->copy_once();
    } catch (const std::exception& error) {
      log::error(error.what());
      problem_ = error.what();
      outcome_ = MirrorOutcome::failed;
    }
    end_work();
  }

  // A service keeps trying, because brokers come back and get upgraded, and operators grant what is missing.
  Async<> connect() {
    bool is_checked = false;
    for (const auto deadline = loop_.now() + stall_max;;) {
      Scheduler::Duration pause = 1s;
      const auto retry_after = [&](const std::exception& error, bool is_lasting) {
        if (runner_.is_once_ && (is_lasting || loop_.now() > deadline)) throw FatalError(error.what());
        if (std::exchange(problem_, error.what()) != error.what()) log::warn("retrying: " + problem_);
      };
      try {
        co_await job_.connect(source_, destination_);
        const auto group = job_.group(destination_.metadata().cluster_id);
        if (!is_checked) co_await preflight::check_first_start(config_, group, source_, destination_, runner_.checks_);
        is_checked = true;  // NOLINT(clang-analyzer-deadcode.DeadStores): prepare() can throw
        co_await job_.prepare(source_, destination_);
        problem_.clear();
        retired_.reset();
        co_return;
      } catch (const kafka::Error& error) {
        retry_after(error, !error.is_retriable() || error.code() == kafka::Code::authentication_failed);
      } catch (const RetriableError& error) {
        retry_after(error, false);
      } catch (const BlockedError& error) {
        retry_after(error, true);
        pause = 10s;
      }
      if (!runner_.is_once_) retired_ = co_await job_.retired_status(destination_);
      if (retired_) pause = 10s;
      co_await loop_.sleep(pause);
    }
  }

  void start_instance() {
    const auto lease = [this] { return lease_.holds() ? std::optional(lease_.era()) : std::nullopt; };
    const auto subscribe = [this](std::set<std::string> topics) {
      if (!is_stopping_) membership_->subscribe(std::move(topics));
    };
    join(job_.group(destination_.metadata().cluster_id));
    instance_ = job_.start({source_, destination_, lease, subscribe, runner_.is_once_, searches_.get()});
  }

  void join(const std::string& group) {
    membership_.emplace(
        config_, group, lease_,
        Membership::Calls{[this](const auto& partitions) { post([=, this] { instance_->assign(partitions); }); },
                          [this](const auto& partitions) { return revoke(partitions); },
                          [this] { post([this] { instance_->lose_membership(); }); }, [this] { return checkpoints(); },
                          [this] { note_failed_handover(); }});
    if (const auto started = membership_->start(job_.assignment_interval(source_.metadata())); !started)
      throw FatalError(started.error().reason);
    log::milestone(job_.activity(), {{"group", group}});
  }

  void publish() {
    auto status = instance_ ? instance_->status(membership_->problem()) : retired_.value_or(MirrorStatus());
    status.name = config_.name;
    status.outcome = outcome_;
    timespec cpu{};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &cpu);
    status.bottleneck = bottleneck_.sample(status, source_.cluster().fetch_pressure(), loop_.now(),
                                           cpu.tv_sec * 1s + cpu.tv_nsec * 1ns);
    // Whichever connection has met another cluster, that explains the failures of the others.
    for (const auto& pin : pins_)
      if (auto conflict = pin->problem(); !conflict.empty() && !status.is_retired) status.problem = std::move(conflict);
    if (!problem_.empty() && !retired_) status.problem = problem_;
    const std::lock_guard lock(runner_.mutex_);
    if (!lease_.holds() || is_busy(runner_.status_, status)) busy_at_ = loop_.now();
    std::swap(runner_.status_, status);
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

  // An instance that stops checks its commits itself.
  void note_failed_handover() const {
    if (const auto problem = job_.handover_problem(); !problem.empty() && !is_closed_) log::warn(problem);
  }

  Membership::Positions checkpoints() const {
    const std::lock_guard lock(runner_.mutex_);
    Membership::Positions positions;
    for (const auto& [partition, status] : runner_.status_.partitions)
      if (auto checkpoint = checkpoint_of(status))
        positions.emplace_hint(positions.end(), partition, std::move(*checkpoint));
    return positions;
  }

  Runner& runner_;
  Job& job_;
  const config::Copy& config_;
  Lease lease_;
  const std::array<std::shared_ptr<const ClusterPin>, 2> pins_;
  EventLoop loop_;
  const std::unique_ptr<RecordBudget::Account> account_ = open_account(RecordBudget::of_process());
  const std::unique_ptr<RecordBudget::Account> searches_ = open_account(RecordBudget::of_searches());
  kafka::WireClient source_, destination_;
  std::optional<Membership> membership_;
  std::unique_ptr<Instance> instance_;
  Async<> revocation_;
  BottleneckMonitor bottleneck_;
  Scheduler::Time busy_at_;

  std::string problem_;                  // why the instance has not started or has failed
  std::optional<MirrorStatus> retired_;  // while the source is unreachable and all topics are promoted
  MirrorOutcome outcome_ = MirrorOutcome::running;
  bool is_stopping_ = false;
  Signal changed_;
  std::atomic<bool> is_closed_ = false;  // nothing is written any more, and the published positions are final
};

Runner::Runner(std::unique_ptr<Job> job, config::Cluster destination, preflight::CheckCopy checks, bool is_once)
    : job_(std::move(job)), destination_(std::move(destination)), checks_(std::move(checks)), is_once_(is_once) {
  status_.name = configuration().name;
}

// NOLINTNEXTLINE(bugprone-exception-escape): if the thread cannot be stopped, it must not outlive the object
Runner::~Runner() {
  stop();
}

Result<> Runner::check(const config::Copy& config, const config::Cluster& destination) {
  for (const auto* cluster : {&config.source, &destination}) {
    if (cluster->bootstrap_servers.empty() && cluster->client.empty()) continue;  // `failover` needs no source
    if (const auto access = Access::make(*cluster); !access) return access.error();
    auto conf = make_offline_conf(*cluster);
    if (!conf) return conf.error();
    if (const auto client = make_client(RD_KAFKA_CONSUMER, std::move(*conf)); !client)
      return failure("{}: {}", cluster->client_key, client.error().reason);
  }
  return {};
}

Result<> Runner::start() {
  try {
    run_ = std::make_unique<Run>(*this);
  } catch (const kafka::Error& error) {
    return Failure{error.what()};
  }
  thread_ = std::thread([this] { run_->run(); });
  return {};
}

void Runner::stop() {
  if (!thread_.joinable()) return;
  run_->request_stop();
  thread_.join();
  run_.reset();
}

bool Runner::has_ended() const {
  const std::lock_guard lock(mutex_);
  return status_.outcome != MirrorOutcome::running;
}

bool Runner::has_reversed_topics() const {
  const std::lock_guard lock(mutex_);
  return status_.has_reversed_topics;
}

MirrorStatus Runner::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

}  // namespace proxy
