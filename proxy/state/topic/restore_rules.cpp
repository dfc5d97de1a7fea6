#include "proxy/state/topic/restore_rules.hpp"

#include <algorithm>

#include "proxy/state/topic/settings.hpp"

namespace proxy::state_topic {
namespace {

// An application's topic that `state.topic` names by mistake. No message may advise deleting it.
bool is_foreign(const Snapshot& snapshot) {
  const auto has_own = [](const Records& records) { return std::ranges::any_of(records, &Record::is_registration); };
  return snapshot.topic != usual_name && snapshot.topic != fallback_name &&
         std::ranges::none_of(snapshot.partitions, has_own);
}

}  // namespace

Result<> check_settings(const Snapshot& backup, const config::StateTopic& config) {
  if (config.is_assumed && backup.topic != usual_name && backup.topic != fallback_name)
    return failure("the backup is of the topic '{}': restore it with --config and the file that names it",
                   backup.topic);
  if (!config.is_assumed && std::ssize(backup.partitions) != config.partitions)
    return failure("the backup has {} partitions, and `state.partitions` says {}: the number must never change",
                   backup.partitions.size(), config.partitions);
  return {};
}

Result<> check_location(const Location& location, const Advice& advice) {
  if (location.obstacle == Obstacle::two_topics) return Failure{advice.about(location)};
  // The other brokers still take writes to the usual name.
  if (location.obstacle == Obstacle::upgrading || location.reserved == Reserved::partly)
    return Failure{advice.about({location.name, Obstacle::upgrading})};
  return {};
}

Result<> check_move(const Snapshot& backup, const Contents& reserved) {
  // No newer backup can be made of a damaged topic.
  if (reserved.damage || reserved.is_restoring || reserved.snapshot.partitions == backup.partitions) return {};
  return failure("'{}' is intact and differs from the backup: run `state backup` again, and restore that", usual_name);
}

Result<> check_target(const Snapshot& backup, const Contents& target, const Advice& advice) {
  const auto& name = target.snapshot.topic;
  if (target.is_restoring && is_beginning_of(target.snapshot, backup)) return {};
  if (target.is_restoring)
    return failure("'{}' has a part of another backup: restore that one, or first run {}", name,
                   advice.delete_command(name));
  if (!target.was_written) {
    if (target.cleanup_policy == "compact" && target.snapshot.partitions.size() == backup.partitions.size()) return {};
    return failure(
        "'{}' is empty, but has {} partitions and cleanup.policy={}. If it was created for this restore, create it "
        "again with {} partitions and cleanup.policy=compact. Otherwise choose another `state.topic`",
        name, target.snapshot.partitions.size(), target.cleanup_policy, backup.partitions.size());
  }
  if (is_foreign(target.snapshot))
    return failure(
        "'{}' exists, but no source is registered in it, so it may be an application's: choose another `state.topic`",
        name);
  if (!target.damage && keeps_registrations(target.snapshot, backup))
    return failure(
        "the state topic '{}' is in use: it is intact and has the backup's sources. Only if the backup is newer "
        "than the topic's content, stop every merge and proxy, run {}, and restore again",
        name, advice.delete_command(name));
  return failure(
      "the state topic '{}' exists and may be in use. To replace it, stop every merge and proxy, run {}, and restore "
      "again",
      name, advice.delete_command(name));
}

}  // namespace proxy::state_topic
