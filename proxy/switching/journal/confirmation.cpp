#include "proxy/switching/journal/confirmation.hpp"

#include "proxy/mirror/model/errors.hpp"
#include "proxy/mirror/model/finding.hpp"

namespace proxy::switching {

using namespace std::chrono_literals;

std::vector<Member> only_replicas(std::vector<Member> members) {
  std::erase_if(members, [](const Member& one) { return !one.is_replica; });
  return members;
}

Async<> await_replicas(Journal& journal, const State& state) {
  auto& scheduler = journal.site().client.scheduler();
  for (const auto deadline = scheduler.now() + 1s;; co_await scheduler.sleep(5ms)) {
    std::set<std::string> missing;
    for (const auto& replica : journal.lease_holders())
      if (replica.confirmed < state.rank) missing.insert(replica.name);
    if (missing.empty()) co_return;
    if (scheduler.now() > deadline) throw RetriableError("no confirmation from " + list_of(missing));
  }
}

}  // namespace proxy::switching
