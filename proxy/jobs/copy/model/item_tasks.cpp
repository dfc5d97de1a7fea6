#include "proxy/jobs/copy/model/item_tasks.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/kafka/client/error.hpp"

namespace proxy {

void ItemTasks::start(const std::string& name, const std::function<Async<>()>& work) {
  auto& item = items_[name];
  item.is_current = true;
  if (item.task.is_done()) item.task = run(name, work());
}

bool ItemTasks::has_failed(const std::string& name) const {
  const auto found = items_.find(name);
  return found != items_.end() && !found->second.problem.text.empty();
}

Async<> ItemTasks::run(std::string name, Async<> work) {
  Problem outcome;
  try {
    const auto running = std::move(work);  // a parameter would keep its memory until the next run
    co_await running;
  } catch (const kafka::Error& error) {
    outcome = {error.what(), error.is_retriable()};
  } catch (const RetriableError& error) {
    outcome = {error.what(), true};
  } catch (const std::exception& error) {
    outcome = {error.what(), false};
  }
  report(name, std::move(outcome));
  finished_.notify();
}

void ItemTasks::report(const std::string& name, Problem problem) {
  auto& item = items_[name];
  if (!problem.text.empty()) {
    problem.text = name + ": " + problem.text;
    if (problem.text != item.problem.text)
      log_.write(problem.is_retriable ? log::Level::warn : log::Level::error,
                 (problem.is_retriable ? "retrying: " : "") + problem.text, {});
  }
  item.problem = std::move(problem);
}

void ItemTasks::sweep() {
  std::erase_if(items_, [](const auto& entry) { return !entry.second.is_current && entry.second.task.is_done(); });
  for (auto& [name, item] : items_) item.is_current = false;
}

void ItemTasks::cancel(const std::string& name) {
  items_.erase(name);
  finished_.notify();
}

void ItemTasks::cancel_running() {
  for (auto& [name, item] : items_) item.task = {};
  finished_.notify();
}

Async<> ItemTasks::wait_for_all() {
  const auto is_running = [](const auto& entry) { return !entry.second.task.is_done(); };
  // The search continues at the item that was running, so that thousands are not all searched at each wake-up.
  for (std::string name;;) {
    auto found = std::find_if(items_.lower_bound(name), items_.end(), is_running);
    if (found == items_.end()) found = std::ranges::find_if(items_, is_running);
    if (found == items_.end()) co_return;
    name = found->first;
    co_await scheduler_.wait(finished_);
  }
}

Problem ItemTasks::problem() const {
  Problem all{"", false};
  std::size_t count = 0;
  for (const auto& [name, item] : items_) {
    if (item.problem.text.empty()) continue;
    if (++count == 1) all.text = item.problem.text;
    all.is_retriable = all.is_retriable || item.problem.is_retriable;
  }
  if (count > 1) all.text += fmt::format(" (and {} more)", count - 1);
  return all;
}

}  // namespace proxy
