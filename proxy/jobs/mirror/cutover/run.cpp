#include "proxy/jobs/mirror/cutover/run.hpp"

#include <fmt/format.h>

#include "proxy/base/finally.hpp"
#include "proxy/jobs/copy/model/errors.hpp"

namespace proxy::cutover {

using namespace std::chrono_literals;

namespace {

StepTimeout timed_out(const std::string& description, const std::string& last_error) {
  return StepTimeout{"timed out while " + description + ": " + (last_error.empty() ? "no response" : last_error)};
}

}  // namespace

Run::Run(Scheduler& scheduler, std::chrono::milliseconds timeout, std::function<bool()> is_interrupted)
    : id(fmt::format("{:08x}{:08x}", scheduler.random(), scheduler.random())),
      scheduler_(scheduler),
      timeout_(timeout),
      is_interrupted_(std::move(is_interrupted)),
      deadline_(scheduler.now() + timeout) {}

void Run::check_signals() const {
  if (is_interrupted_()) throw FatalError("interrupted");
}

Async<> Run::repeat(std::string name, std::string description, std::function<Async<>()> attempt) {
  const Finally notify([this] { finished_.notify(); });
  log::info(description, {{"step", name}});
  description_ = description;
  last_error_.clear();
  // NOLINTNEXTLINE(clang-analyzer-deadcode.DeadStores): it is read after an exception
  for (auto next_line = scheduler_.now() + 3s;;) {
    try {
      co_return co_await attempt();
    } catch (const kafka::Error& error) {
      // Retention, a client or a mirror can move a log start while a step reads there.
      if (!error.is_retriable() && error.code() != kafka::Code::offset_out_of_range) throw;
      last_error_ = error.what();
    } catch (const RetriableError& error) {
      last_error_ = error.what();
    }
    if (scheduler_.now() >= next_line) {
      log::info("waiting: " + last_error_);
      next_line = scheduler_.now() + 10s;
    }
    co_await scheduler_.sleep(100ms);
  }
}

Async<> Run::step(std::string name, std::string description, std::function<Async<>()> attempt) {
  check_signals();
  auto task = repeat(std::move(name), description, std::move(attempt));
  while (!task.is_done()) {
    check_signals();
    for (const auto& check : checks_) check();
    if (scheduler_.now() > deadline_) throw timed_out(description, last_error_);
    co_await scheduler_.wait(finished_, scheduler_.now() + 100ms);
  }
  task.result();
}

Async<> Run::final_step(std::string name, std::string description, std::function<Async<>()> attempt) {
  auto task = repeat(std::move(name), description, std::move(attempt));
  const auto timeout = std::max<Scheduler::Duration>(timeout_, 30s);
  if (!co_await finishes_within(scheduler_, timeout, std::move(task))) throw timed_out(description, last_error_);
}

void require_none(const Problem& problem) {
  if (problem.text.empty()) return;
  if (problem.is_retriable) throw RetriableError(problem.text);
  throw FatalError(problem.text);
}

std::vector<TopicPartition> partitions_of(const Topics& topics) {
  std::vector<TopicPartition> partitions;
  for (const auto& topic : topics)
    for (std::int32_t index = 0; index < topic.partitions; ++index) partitions.push_back({topic.name, index});
  return partitions;
}

}  // namespace proxy::cutover
