#include "proxy/jobs/copy/preflight/first_start.hpp"

#include "proxy/base/log.hpp"
#include "proxy/jobs/copy/model/errors.hpp"

namespace proxy::preflight {
namespace {

// False also if the source does not tell, because the checks may explain why.
Async<bool> has_commits(kafka::Client& source, kafka::Group group) {
  try {
    const auto offsets = co_await source.group_offsets(group);
    co_return !offsets->empty();
  } catch (const kafka::Error&) {
    co_return false;
  }
}

// Throws if there is no coordinator. That is checked only once the lookup stalls, because brokers log a denied request.
Async<bool> has_run_before(kafka::Client& source, std::string group) {
  auto& scheduler = source.scheduler();
  auto committed = has_commits(source, {group});
  for (const auto deadline = scheduler.now() + std::chrono::seconds(3);
       !committed.is_done() && scheduler.now() < deadline;)
    co_await scheduler.sleep(std::chrono::milliseconds(5));
  if (!committed.is_done()) {
    Report report;
    if (!co_await check_coordinator(source, group, report)) throw RetriableError(text_of(report));
  }
  co_return co_await committed;
}

Async<> log_report(Async<Report> pending) {
  const auto report = co_await pending;
  log_findings(report);
}

}  // namespace

Async<> check_first_start(const config::Copy& config, std::string group, kafka::Client& source,
                          kafka::Client& destination, CheckCopy check) {
  const bool has_run = co_await has_run_before(source, group);

  const std::array clients{&source, &destination};
  for (auto* client : clients) {
    const auto obstacle = co_await find_unusable_cluster(*client);
    if (obstacle.empty()) continue;
    if (has_run) throw RetriableError(obstacle);
    if (config.is_from_file()) throw BlockedError(obstacle);  // the file's other jobs go on, and this one retries
    throw FatalError(obstacle);
  }
  if (has_run || !check) co_return;
  if (!co_await finishes_within(source.scheduler(), std::chrono::seconds(20), log_report(check(source, destination))))
    log::info("starting without the remaining checks; `mirrorpid check --connect` runs them all");
}

}  // namespace proxy::preflight
