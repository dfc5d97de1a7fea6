#pragma once
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/model/item_tasks.hpp"
#include "proxy/jobs/mirror/cutover/report.hpp"

// The commands that move applications between a source and its copy. docs/failover.md describes their steps.
namespace proxy::cutover {

using Topics = std::vector<SelectedTopic>;
using State = TopicRecord::State;

// What the applications do while their topics move. A switch holds them back in the proxy.
enum class Applications { running, held };

// A mirror that runs for as long as this function exists, which returns its status.
using RunningMirror = std::function<MirrorStatus()>;
// Starts a mirror to the command's destination. With `is_once` it ends when it has copied what the source had.
using StartMirror = std::function<RunningMirror(config::Mirror config, bool is_once)>;

// A step has failed again and again until its deadline.
struct StepTimeout : FatalError {
  using FatalError::FatalError;
};

// One run of a command: its report, and the limits of its steps.
class Run {
 public:
  Run(Scheduler& scheduler, std::chrono::milliseconds timeout, std::function<bool()> is_interrupted);

  // Logs the step and repeats `attempt` while it throws retriable errors, so it must be idempotent. Throws StepTimeout,
  // with the last error, at the deadline, and FatalError at a signal.
  Async<> step(std::string name, std::string description, std::function<Async<>()> attempt);
  // The same for a step that must not be left half done: it ignores signals, and has a deadline of its own.
  Async<> final_step(std::string name, std::string description, std::function<Async<>()> attempt);
  void restart_timeout() { deadline_ = scheduler_.now() + timeout_ + extension_; }
  // From the next restart on, and not for final_step().
  void extend_timeout(std::chrono::milliseconds extension) { extension_ = extension; }
  // From now on, steps also end when `check` throws.
  void require(std::function<void()> check) { checks_.push_back(std::move(check)); }
  // The current step, and why its last attempt has failed.
  std::string activity() const { return last_error_.empty() ? description_ : description_ + ": " + last_error_; }
  void check_signals() const;

  const std::string id;  // random
  Report report;

 private:
  Async<> repeat(std::string name, std::string description, std::function<Async<>()> attempt);

  Scheduler& scheduler_;
  std::chrono::milliseconds timeout_, extension_{};
  std::function<bool()> is_interrupted_;
  std::vector<std::function<void()>> checks_;
  Scheduler::Time deadline_;
  std::string description_, last_error_;
  Signal finished_;
};

class Operation {
 public:
  virtual ~Operation() = default;

  // Fills in the report and changes nothing.
  virtual Async<> plan() = 0;
  // Checks again what may have changed since plan(), because the user may have taken long to confirm.
  virtual Async<> execute() = 0;
};

// Runs `work` for all items concurrently and to the end, and then throws the first error.
template <typename Items, typename Work>
Async<> for_each(const Items& items, Work work) {
  std::list<Async<>> tasks;
  for (const auto& item : items) tasks.push_back(work(item));
  std::exception_ptr first;
  for (auto& task : tasks) {
    try {
      co_await task;
    } catch (const std::exception&) {
      if (!first) first = std::current_exception();
    }
  }
  if (first) std::rethrow_exception(first);
}

// Throws a sync task's problem as RetriableError or FatalError.
void require_none(const Problem& problem);
// By the names at the source.
std::vector<TopicPartition> partitions_of(const Topics& topics);

}  // namespace proxy::cutover
