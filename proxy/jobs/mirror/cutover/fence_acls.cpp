#include "proxy/jobs/mirror/cutover/fence_acls.hpp"

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/topics/fence_marks.hpp"
#include "proxy/jobs/mirror/access/propagation.hpp"

namespace proxy::cutover {
namespace {

Async<bool> is_applied_at(kafka::Client& client, std::int32_t node, const FenceTargets& targets, bool denies) {
  const auto acls = co_await client.describe_acls(node);
  co_return !acls || std::ranges::all_of(targets, [&](const FenceTarget& one) {
    return acls->contains(fence_acls(one.name).back()) == denies;
  });
}

// The requests are small, because the controller scans all ACLs for each one that it deletes.
Async<> change_acls(kafka::Client& client, FenceOwnership& ownership, FenceTargets targets, bool denies) {
  constexpr std::size_t topics_max = 100;
  std::erase_if(targets, [](const FenceTarget& one) { return !one.original || !one.original->has_acl; });
  if (targets.empty()) co_return;
  if (!denies) {
    // The same DENY without the fence's mark is an operator's.
    const auto existing = co_await client.describe_acls();
    std::erase_if(targets, [&](const FenceTarget& one) {
      const auto acls = fence_acls(one.name);
      return !existing || (existing->contains(acls.back()) && !existing->contains(acls.front()));
    });
  }
  for (std::size_t first = 0; first < targets.size(); first += topics_max) {
    std::vector<kafka::Acl> acls;
    std::vector<Async<kafka::SendGuard>> pending;
    std::vector<kafka::SendGuard> guards;
    for (const auto& target : std::span(targets).subspan(first, std::min(topics_max, targets.size() - first))) {
      acls.append_range(fence_acls(target.name));
      if (denies)
        pending.push_back(ownership.own(target));
      else
        guards.push_back(ownership.record_guard(target));
    }
    if (denies) guards = co_await gather(std::move(pending));
    const kafka::SendGuard guard = [guards] {
      return std::ranges::all_of(guards, [](const auto& one) { return !one || one(); });
    };
    if (denies) {
      const auto refused = co_await client.create_acls(acls, guard);
      if (!refused.empty()) throw FatalError("the source refuses the fence's ACL: " + refused.begin()->second);
    } else {
      std::ranges::reverse(acls);  // the mark goes last
      co_await client.delete_acls(acls, guard);
    }
  }
  co_await await_propagation(client, "the change of the fence's ACLs",
                             [&](std::int32_t node) { return is_applied_at(client, node, targets, denies); });
}

}  // namespace

Async<> deny_writers(kafka::Client& client, FenceOwnership& ownership, FenceTargets targets) {
  return change_acls(client, ownership, std::move(targets), true);
}

Async<> admit_writers(kafka::Client& client, FenceOwnership& ownership, FenceTargets targets) {
  return change_acls(client, ownership, std::move(targets), false);
}

}  // namespace proxy::cutover
