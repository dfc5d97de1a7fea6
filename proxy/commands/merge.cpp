#include <atomic>

#include "proxy/commands/copy_run.hpp"
#include "proxy/merge/instance/merge_job.hpp"
#include "proxy/merge/sending/state_mapper.hpp"
#include "proxy/server/merge_memory.hpp"

namespace proxy {

int merge(MergeCommand command) {
  limit_merge_memory({&command.merge, 1});
  std::atomic<bool> has_lost_state = false;
  const auto make_job = [&] {
    // Through a listener nobody opens the store.
    auto store = std::make_shared<SharedStore>(
        config::Destination{command.destination, 0, 0, {}, {}},
        config::StateTopic{.idle_fetch_wait = config::StateTopic::merges_fetch_wait, .is_assumed = true},
        [&] { has_lost_state = true; });
    return std::make_unique<MergeJob>(command.merge, state_mapper(std::move(store), std::nullopt));
  };
  return run_copy(command, command.merge, make_job, [&] { return has_lost_state.load(); });
}

}  // namespace proxy
