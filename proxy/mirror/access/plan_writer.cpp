#include "proxy/mirror/access/plan_writer.hpp"

#include <fmt/format.h>

namespace proxy {
namespace {

using namespace std::chrono_literals;

Async<bool> is_applied_at(kafka::Client& client, std::int32_t node, const AclPlan& plan) {
  const auto acls = co_await kafka::describe_acls(client, node);
  co_return !acls || plan.is_applied(*acls);
}

Async<bool> is_applied_at(kafka::Client& client, std::int32_t node, const QuotaPlan& plan) {
  const auto quotas = co_await kafka::describe_quotas(client, node);
  co_return plan.is_applied(quotas);
}

template <typename Plan>
Async<> await_broker(kafka::Client& client, std::int32_t node, const Plan& plan) {
  for (auto pause = 20ms; pause < 4s; pause *= 2) {
    try {
      const bool is_applied = co_await is_applied_at(client, node, plan);
      if (is_applied) co_return;
    } catch (const kafka::Error& error) {
      if (error.code() != kafka::Code::no_response) throw;
      co_return;  // a broker that is down catches up before it serves clients again
    }
    co_await client.scheduler().sleep(pause);
  }
  throw kafka::Error(kafka::Code::no_response,
                     fmt::format("broker {} of the destination does not list the changes yet", node));
}

template <typename Plan>
Async<> await_each_broker(kafka::Client& client, const Plan& plan) {
  std::vector<Async<>> pending;
  for (const auto& broker : client.metadata().brokers) pending.push_back(await_broker(client, broker.first, plan));
  for (auto& broker : pending) co_await broker;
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

template <typename Changes, typename Request>
Async<> PlanWriter::send(const Changes& changes, Async<> (*request)(kafka::Client&, Request, kafka::SendGuard)) {
  constexpr std::ptrdiff_t changes_max = 1000;  // a KRaft controller refuses more than 10,000 in a request
  for (auto next = changes.begin(); next != changes.end();) {
    const auto end = std::ranges::next(next, changes_max, changes.end());
    const auto guard = co_await renew_guard();
    auto pending = request(destination_, Request(next, end), guard);
    co_await pending;
    next = end;
  }
}

// The controller scans all ACLs for each one that it deletes, and does nothing else meanwhile. So the requests are
// small, and together they can outlast the ledger's guard.
Async<> PlanWriter::remove(const Acls& acls) {
  constexpr std::ptrdiff_t deletions_max = 200;
  for (auto next = acls.begin(); next != acls.end();) {
    const auto end = std::ranges::next(next, deletions_max, acls.end());
    const auto part = std::ranges::subrange(next, end);
    co_await ledger_.confirm();
    co_await send(part, kafka::delete_acls);
    next = end;
  }
}

Async<> PlanWriter::apply(const AclPlan& plan) {
  co_await store(plan.before);
  co_await send(plan.admit, kafka::create_acls);
  co_await send(plan.deny, kafka::create_acls);
  // An ALLOW that the destination refuses must not hold up revocations.
  std::exception_ptr refusal;
  try {
    co_await send(plan.allow, kafka::create_acls);
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    refusal = std::current_exception();
  }
  co_await remove(plan.revoke);
  if (refusal) std::rethrow_exception(refusal);
  co_await remove(plan.lift);
  if (plan.size() > 0) co_await await_each_broker(destination_, plan);
  co_await store(plan.after);
}

Async<> PlanWriter::apply(const QuotaPlan& plan) {
  co_await store(plan.before);
  co_await send(plan.changes, kafka::alter_quotas);
  if (!plan.changes.empty()) co_await await_each_broker(destination_, plan);
  co_await store(plan.after);
}

}  // namespace proxy
