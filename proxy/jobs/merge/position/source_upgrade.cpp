#include "proxy/jobs/merge/position/source_upgrade.hpp"

#include "proxy/jobs/merge/position/confirmation.hpp"

namespace proxy {

bool differs_by_missing_id(const MergeCommit& commit, const TopicSettings& settings,
                           const std::optional<StoredPosition>& stored) {
  const mapping::TopicId none;
  if (commit.is_for(settings) || settings.destination_id == none) return false;
  if (settings.source_id != none) return commit.pair == topic_pair_id(none, settings.destination_id);
  // The pair alone does not tell a lost ID of the source from a recreated destination.
  return stored && stored->destination_id == settings.destination_id &&
         parse_commit(stored->commit).pair == commit.pair;
}

Async<MergeCommit> adopt_topic_id(const MergeRoute& route, MergeCommit commit, Position::Place place) {
  // A topic that has moved here from an old cluster continues as after any other move.
  if (!differs_by_missing_id(commit, route.settings, route.clusters.positions.find(route.key())) ||
      former_source_of(route))
    co_return commit;
  const auto last = co_await find_last_record(route, commit);
  if (last == LastRecord::absent || (last == LastRecord::unknown && place != Position::Place::group)) co_return commit;
  route.clusters.recreated_unread.erase(route.from.topic);  // its new ID has made it look recreated
  if (commit.details) commit.details->former_pair = commit.pair;
  commit.pair = topic_pair_id(route.settings);
  co_return commit;
}

}  // namespace proxy
