#include "proxy/jobs/mirror/access/plan_writer.hpp"

#include "proxy/jobs/copy/topics/fence_marks.hpp"
#include "proxy/jobs/mirror/access/propagation.hpp"

namespace proxy {
namespace {

constexpr std::ptrdiff_t changes_max = 1000;  // a KRaft controller refuses more than 10,000 in a request

Async<bool> is_applied_at(kafka::Client& client, std::int32_t node, const AclPlan& plan) {
  const auto acls = co_await client.describe_acls(node);
  co_return !acls || plan.is_applied(without_fences(*acls));
}

Async<bool> is_applied_at(kafka::Client& client, std::int32_t node, const QuotaPlan& plan) {
  const auto quotas = co_await client.describe_quotas(node);
  co_return plan.is_applied(quotas);
}

template <typename Plan>
Async<> await_each_broker(kafka::Client& client, const Plan& plan) {
  return await_propagation(client, "the destination's changes",
                           [&client, &plan](std::int32_t node) { return is_applied_at(client, node, plan); });
}

}  // namespace

Async<kafka::SendGuard> PlanWriter::renew_guard() {
  co_await records_.refresh();
  if (!may_change_()) throw kafka::Error(kafka::Code::no_response, "another command has taken over one of the topics");
  const kafka::SendGuard guard = [this, is_recent = ledger_.guard()] { return is_recent() && may_change_(); };
  co_return guard;
}

Async<> PlanWriter::store(const Ledger& ledger) {
  if (ledger == ledger_.ledger()) co_return;
  co_await renew_guard();
  co_await ledger_.store(ledger);
}

// False: the destination has refused some.
Async<bool> PlanWriter::create(const Acls& acls, kafka::RefusedAcls& refused) {
  const auto earlier = refused.size();
  for (auto next = acls.begin(); next != acls.end();) {
    const auto begin = next;
    std::ranges::advance(next, changes_max, acls.end());
    const auto guard = co_await renew_guard();
    refused.merge(co_await destination_.create_acls({begin, next}, guard));
  }
  co_return refused.size() == earlier;
}

// The controller scans all ACLs for each one that it deletes, and does nothing else meanwhile. So the requests are
// small, and together they can outlast the ledger's guard.
Async<> PlanWriter::remove(const Acls& acls) {
  constexpr std::ptrdiff_t deletions_max = 200;
  for (auto next = acls.begin(); next != acls.end();) {
    const auto end = std::ranges::next(next, deletions_max, acls.end());
    co_await ledger_.confirm();
    const auto guard = co_await renew_guard();
    co_await destination_.delete_acls({next, end}, guard);
    next = end;
  }
}

Async<AclPlan> PlanWriter::apply(std::function<AclPlan(const AclSupport&)> make_plan) {
  AclSupport support;
  support.features = co_await destination_.features();
  for (;;) {
    const auto plan = make_plan(support);
    co_await store(plan.before);
    bool is_accepted = true;
    for (const auto* acls : {&plan.admit, &plan.deny, &plan.allow})
      if (is_accepted) is_accepted = co_await create(*acls, support.refused);
    if (!is_accepted) continue;
    co_await remove(plan.revoke);
    co_await remove(plan.lift);
    // Applications write right after a release. If an earlier attempt has made its changes, the plan has no steps,
    // although only the broker that listed the ACLs is known to have them.
    if (plan.size() > 0 || plan.stage != AccessStage::copy) co_await await_each_broker(destination_, plan);
    co_await store(plan.after);
    co_return plan;
  }
}

Async<> PlanWriter::apply(const QuotaPlan& plan) {
  co_await store(plan.before);
  for (auto next = plan.changes.begin(); next != plan.changes.end();) {
    const auto begin = next;
    std::ranges::advance(next, changes_max, plan.changes.end());
    const auto guard = co_await renew_guard();
    co_await destination_.alter_quotas({begin, next}, guard);
  }
  if (!plan.changes.empty()) co_await await_each_broker(destination_, plan);
  co_await store(plan.after);
}

}  // namespace proxy
