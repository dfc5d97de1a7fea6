#include "proxy/jobs/mirror/cutover/fence_ownership.hpp"

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/topics/fence_marks.hpp"

namespace proxy::cutover {
namespace {

bool has_owner(const FenceTarget& target) {
  return target.original && target.original->has_owner;
}

FatalError taken(const FenceTarget& target) {
  return FatalError{"a promotion to another cluster has taken the fence of topic " + target.name};
}

}  // namespace

Async<FenceOwnership::Observation> FenceOwnership::observe(const FenceTarget& target) {
  auto& scheduler = client_.scheduler();
  const auto deadline = scheduler.uptime() + TopicRecords::lease;
  co_await client_.topic(target.name, kafka::Freshness::refreshed);
  const auto configs = co_await client_.describe_config_at_leaders(target.name);
  std::set<std::string> owners;
  for (const auto& entry : configs) owners.insert(fence_owner_in(entry.second));
  if (owners.size() > 1) throw RetriableError("the brokers disagree on who fences " + target.name);
  const auto& owner = *owners.begin();
  const kafka::SendGuard guard = [&scheduler, deadline, holds = guard_of_(target.record)] {
    return scheduler.uptime() < deadline && (!holds || holds());
  };
  co_return Observation{owner.empty()           ? Ownership::none
                        : owner == target.owner ? Ownership::own
                                                : Ownership::other,
                        guard};
}

Async<kafka::SendGuard> FenceOwnership::own(const FenceTarget& target) {
  const auto seen = co_await observe(target);
  if (seen.ownership == Ownership::other) throw taken(target);
  if (seen.ownership == Ownership::none && has_owner(target))
    throw FatalError("somebody has lifted the fence on " + target.name + ": pause tools that manage its settings");
  co_return seen.guard;
}

Async<> FenceOwnership::claim(const FenceTargets& targets) {
  return for_each(targets, [this](const FenceTarget& target) { return claim(target); });
}

Async<> FenceOwnership::claim(const FenceTarget& target) {
  if (!target.original) co_return;
  const auto seen = co_await observe(target);
  if (seen.ownership == Ownership::other) throw taken(target);
  if (seen.ownership == Ownership::own || !has_owner(target)) co_return;
  const auto wait = [this] { owned_at_ = client_.scheduler().now() + TopicRecords::lease + kafka::transit_max; };
  wait();  // the request may take effect although it fails
  co_await client_.alter_config(target.name, {{{fence_owner_key, target.owner}}}, kafka::AdminMode::apply, seen.guard);
  wait();
}

Async<> FenceOwnership::await_ownership(const FenceTargets& targets) {
  co_await client_.scheduler().sleep_until(owned_at_);
  std::list<Async<kafka::SendGuard>> pending;
  for (const auto& target : targets)
    if (target.original) pending.push_back(own(target));
  for (auto& check : pending) co_await check;
}

}  // namespace proxy::cutover
