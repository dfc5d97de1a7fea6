#include "proxy/jobs/mirror/cutover/fence.hpp"

#include <fmt/format.h>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/cutover/fence_acls.hpp"

namespace proxy::cutover {

using namespace std::chrono_literals;

// ---- Closing

Async<> Fence::refuse_records(const Targets& targets) {
  co_await deny_writers(client_, ownership_, targets);
  co_await for_each(targets, [this](const Target& target) { return set(target, marker_size); });
}

Async<> Fence::refuse_markers(const Targets& targets) {
  const auto set_all = [&](std::int64_t size) {
    return for_each(targets, [this, size](const Target& target) { return set(target, size); });
  };
  std::exception_ptr error;
  try {
    co_await transactions_.require_no_transactions(targets);
    co_await set_all(0);
    co_await transactions_.require_no_transactions(targets);
    co_return;
  } catch (const RetriableError&) {
    error = std::current_exception();
  }
  co_await set_all(marker_size);  // lets a transaction end that began in between
  std::rethrow_exception(error);
}

// A broker that reports the closed fence also has every claim that was made before.
Async<> Fence::require_closed(const Target& target) {
  if (!target.original) co_return;
  co_await ownership_.own(target);
  const auto configs = co_await client_.describe_config_at_leaders(target.name);
  for (const auto& entry : configs)
    if (entry.second.value(fence_key) != "0")
      throw RetriableError("somebody has lifted the fence on " + target.name +
                           ": pause tools that manage its settings");
}

Async<> Fence::set(const Target& target, std::int64_t size) {
  const auto guard = co_await ownership_.own(target);
  const auto metadata = co_await client_.topic(target.name, kafka::Freshness::cached);
  co_await client_.alter_config(target.name, {{{fence_key, std::to_string(size)}}}, kafka::AdminMode::apply, guard);
  co_await probe_.await_limit(target, metadata, size);
}

// ---- Lifting

// The owner goes last, so that nobody else fences the topic before this fence is gone.
Async<std::set<std::string>> Fence::lift(Targets targets) {
  std::set<std::string> foreign;
  std::erase_if(targets, [](const Target& one) { return !one.original; });
  co_await for_each(targets, [&](const Target& one) { return restore(one, !one.original->has_acl, foreign); });
  std::erase_if(targets, [&](const Target& one) { return foreign.contains(one.name) || !one.original->has_acl; });
  co_await admit_writers(targets);
  co_await for_each(targets, [&](const Target& one) { return restore(one, true, foreign); });
  co_return foreign;
}

Async<> Fence::require_open(const Targets& targets) {
  return for_each(targets, [this](const Target& target) { return probe_.require_open(target); });
}

Async<> Fence::admit_writers(const Targets& targets) {
  return cutover::admit_writers(client_, ownership_, targets);
}

// A fence without an owner is one of release 0.2, or one whose owner a tool has removed.
Async<> Fence::restore(const Target& target, bool releases, std::set<std::string>& foreign) {
  if (target.partitions == 0) co_return;  // the topic was deleted
  const auto seen = co_await ownership_.observe(target);
  if (seen.ownership == FenceOwnership::Ownership::other) {
    foreign.insert(target.name);
    co_return;
  }
  const auto& original = *target.original;
  kafka::ConfigChanges changes;
  const auto put_back = [&](const char* key, const std::string& value) {
    if (value.empty())
      changes.resets.insert(key);
    else
      changes.values[key] = value;
  };
  put_back(fence_key, original.is_override ? original.value : "");
  if (releases && original.has_owner) put_back(fence_owner_key, original.flush_ms);
  co_await client_.alter_config(target.name, changes, kafka::AdminMode::apply, seen.guard);
  if (!releases) co_return;
  co_await client_.scheduler().sleep(500ms);  // an interrupted request for the fence may have gone to another broker
  const auto configs = co_await client_.describe_config_at_leaders(target.name);
  for (const auto& [node, config] : configs)
    if (const auto owner = fence_owner_in(config); owner == target.owner || (owner.empty() && is_fenced(config)))
      throw RetriableError(fmt::format("broker {} still reports the fence on {}", node, target.name));
}

}  // namespace proxy::cutover
