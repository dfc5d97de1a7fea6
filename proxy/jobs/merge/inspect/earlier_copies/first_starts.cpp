#include "proxy/jobs/merge/inspect/earlier_copies/first_starts.hpp"

namespace proxy::inspect {

Async<Beginning> FirstStarts::find(const MergeRoute& route) {
  auto& scheduler = clusters_.scheduler;
  std::erase_if(entries_, [now = scheduler.now()](const auto& one) { return one.second->expires_at <= now; });
  std::shared_ptr<Entry> entry;
  for (auto at = entries_.lower_bound(route.to.topic); at != entries_.upper_bound(route.to.topic); ++at)
    if (at->second->search.covers(route)) entry = at->second;
  if (!entry) {
    entry = std::make_shared<Entry>(clusters_, route.to.topic);
    if (!entry->search.covers(route)) throw RetriableError("a topic was deleted or recreated");
    entries_.emplace(route.to.topic, entry);
    entry->task = run(*entry);
  }
  co_await entry->finished.get(scheduler);
  try {
    co_return entry->search.result(route.from);
  } catch (const RetriableError&) {
    // The other partitions get the time to take their results.
    entry->expires_at = std::min(entry->expires_at, scheduler.now() + patience);
    throw;
  }
}

Async<> FirstStarts::run(Entry& entry) {
  const auto logging = log_progress(entry);
  try {
    co_await entry.search.run();
    const auto now = clusters_.scheduler.now();
    entry.expires_at = now + std::max<Scheduler::Duration>(100 * (now - entry.began_at), patience);
    entry.finished.set({});
    co_return;
  } catch (const verification::UnreadableLog& error) {
    entry.finished.fail(std::make_exception_ptr(RetriableError(error.what())));
  } catch (const std::exception&) {
    entry.finished.fail(std::current_exception());
  }
  entry.expires_at = clusters_.scheduler.now();
}

Async<> FirstStarts::log_progress(const Entry& entry) {
  for (std::string last;;) {
    co_await clusters_.scheduler.sleep(patience);
    if (const auto finding = entry.search.progress();
        finding && std::exchange(last, finding->message) != finding->message)
      log::info(finding->text(), {{"code", finding->type->code}});
  }
}

std::map<std::string, Finding> FirstStarts::progress() const {
  std::map<std::string, Finding> all;
  for (const auto& [destination, entry] : entries_)
    if (auto finding = entry->search.progress(); finding && clusters_.scheduler.now() - entry->began_at > patience / 5)
      all.emplace(destination, std::move(*finding));
  return all;
}

}  // namespace proxy::inspect
