#include "proxy/jobs/merge/position/position.hpp"

#include <fmt/format.h>

#include "proxy/jobs/merge/model/groups.hpp"
#include "proxy/jobs/merge/position/confirmation.hpp"
#include "proxy/jobs/merge/position/source_upgrade.hpp"

namespace proxy {
namespace {

std::optional<FormerTopic> former_topic(const std::optional<TopicRecord>& record, std::int32_t partition) {
  if (!record) return std::nullopt;
  FormerTopic former{record->source_cluster_id, record->source_topic, record->source_topic_id, std::nullopt};
  if (record->is_promoted() && record->is_sealed()) former.cutover = offset_of(record->cutover.offsets, partition);
  former.is_drained = record->unfenced.has_value();
  former.reversed_at = offset_of(record->reversed_at.offsets, partition);
  former.generation = record->generation;
  return former;
}

// Nothing: the commit is for other topics.
std::optional<Position> place(const MergeCommit& commit, Position::Place where, const PositionFacts& facts) {
  for (const auto& source : {std::optional<FormerTopic>(), facts.former_source})
    for (const auto& destination : {std::optional<FormerTopic>(), facts.former_destination})
      if (commit.pair ==
          topic_pair_id(source ? source->id : facts.source_id, destination ? destination->id : facts.destination_id))
        return Position{commit, where, source, destination};
  return std::nullopt;
}

// Release 0.4 drops the newer keys from a commit. The copy at the destination still has them.
void complete(MergeCommit& commit, const std::vector<MergeCommit>& stored) {
  if (!commit.details || !commit.details->marks.empty()) return;
  for (const auto& copy : stored) {
    if (copy.pair != commit.pair || !copy.details) continue;
    auto& details = *commit.details;
    details.serial = copy.details->serial;
    details.doubts = copy.details->doubts;
    auto marks = details.marks.all();
    for (const auto& mark : copy.details->marks.all())
      if (mark.position <= commit.position && mark.offset <= details.offset) marks.push_back(mark);
    marks.push_back({commit.position, details.offset});
    details.marks = Marks(marks);
  }
}

// Whether the topic has moved here from `former` after the departure. If it has moved back there instead, its record
// here still tells of the earlier promotion, and has the lower generation.
bool has_returned(const FormerTopic& former, const Departure& departure, const mapping::TopicId& source_id) {
  return former.cutover && (departure.topic_id != source_id || former.generation >= departure.generation);
}

PositionChoice choose_among(const PositionFacts& facts) {
  std::vector<Position> known;
  auto commits = facts.former_groups;
  if (facts.own) commits.insert(commits.begin(), *facts.own);
  for (auto& commit : commits) {
    complete(commit, facts.stored);
    if (auto position = place(commit, Position::Place::group, facts)) known.push_back(std::move(*position));
  }
  for (const auto& commit : facts.stored)
    if (auto position = place(commit, Position::Place::destination, facts)) known.push_back(std::move(*position));

  const auto departed_at = facts.departure ? facts.departure->serial : 0;
  auto highest = departed_at;
  for (const auto& position : known) highest = std::max(highest, position.serial());
  // The first of equals: the copy at the destination leads only after the group has missed commits.
  const auto rank = [](const Position& one) {
    return std::tuple(one.serial(), !one.source && !one.destination, one.commit.position);
  };
  if (facts.own && !facts.own->pair) {
    PositionChoice choice{Position{*facts.own}, {}, highest + 1};
    if (!known.empty()) choice.replaced = *std::ranges::max_element(known, {}, rank);
    // Kafka's tool commits no leader epoch, and without one a truncation of the source would go unnoticed.
    if (const auto& last = choice.replaced; last && !last->source && last->commit.position >= facts.own->position)
      choice.position->commit.leader_epoch = last->commit.leader_epoch;
    return choice;
  }
  if (known.empty() && facts.last_serial < departed_at) return {.departure = facts.departure};
  if (known.empty()) {
    PositionChoice choice{.outdated = facts.own, .serial = departed_at};
    if (!facts.own && !facts.stored.empty()) choice.outdated = facts.stored.front();
    if (facts.former_source) choice.to_stop = {*facts.former_source, facts.former_serial + 1};
    // This position must outrank that of a former source which begins at the same time, and has sent nothing.
    if (choice.to_stop) choice.serial = std::max(choice.serial, choice.to_stop->serial);
    return choice;
  }

  // A commit without marks is from release 0.3 or 0.4, which can move the position back without raising the serial. The
  // copy at the destination would then win with its higher offset and skip records, so it is ignored.
  if (facts.own && (!facts.own->details || facts.own->details->marks.empty()))
    std::erase_if(known, [&](const Position& one) {
      return one.place == Position::Place::destination && one.commit.pair == facts.own->pair;
    });
  const auto& chosen = *std::ranges::max_element(known, {}, rank);
  // A departure says that the partition is merged from another cluster now. It may continue here only at a position
  // from the former source once the topic has returned, or at one whose serial has reached the departure's.
  if (chosen.source ? facts.departure && !has_returned(*chosen.source, *facts.departure, facts.source_id)
                    : chosen.serial() < departed_at)
    return {.departure = facts.departure};
  return {chosen, {}, chosen.source || chosen.destination ? highest + 1 : highest};
}

// Adds the copies at the destination that were taken from this source topic. Those under another source id count only
// if the group has nothing, because they can also be a clone's. Returns the position of its own if that is left out.
Async<std::optional<std::int64_t>> add_stored(const MergeRoute& route, PositionStore::Positions copies,
                                              PositionFacts& facts) {
  if (facts.own && facts.own->pair) copies.clear();
  if (const auto stored = route.clusters.positions.find(route.key())) copies.emplace(route.key(), *stored);
  std::optional<std::int64_t> contradicted;
  for (const auto& entry : copies) {
    const auto copy = co_await adopt_topic_id(route, parse_commit(entry.second.commit), Position::Place::destination);
    const bool is_own = entry.first == route.key();
    const auto serial = Position{copy}.serial();
    bool is_left_out = !is_own && !copy.is_for(route.settings);
    if (copy.is_for(route.settings) && !confirms(facts.own, copy)) {
      const auto last = co_await find_last_record(route, copy);
      const bool is_foreign =
          copy.details && is_from_other_brokers(copy.details->broker, route.clusters.source.metadata());
      // Another id's position needs proof, and so does one from other brokers where there is an alternative. The search
      // finds what it has covered.
      if (last == LastRecord::unknown && (!is_own || (is_foreign && facts.own && facts.own->pair == copy.pair))) {
        if (facts.own && facts.own->details) facts.own->details->is_clean = false;
        continue;
      }
      is_left_out = last == LastRecord::absent;
    }
    // The own copy goes first, to win a tie: after a change of `source_id` it begins at the former id's position, and
    // only it says that batches may have been sent with the new producer IDs.
    if (!is_left_out) facts.stored.insert(is_own ? facts.stored.begin() : facts.stored.end(), copy);
    if (is_own && is_left_out) contradicted = copy.position;
    // With `source_id`, the clusters before and after a move share this key.
    if (is_own && (route.clusters.config.source_id.empty() || entry.second.source_topic_id() == facts.source_id))
      facts.last_serial = serial;
  }
  co_return contradicted;
}

std::set<std::string> all_source_ids(const MergeRoute& route, const PositionFacts& facts,
                                     const PositionChoice& choice) {
  const auto& clusters = route.clusters;
  std::set ids{clusters.source_id};
  // A source with an id of its own may have shared its former cluster id with another site.
  if (clusters.config.source_id.empty())
    ids.merge(former_clusters(clusters.source_moves.record_of(route.from.topic, facts.source_id)));
  if (const auto& former = facts.former_source)
    for (const auto& entry :
         clusters.positions.of_partition(route.to.topic, {former->name, route.from.partition}, former->id))
      ids.insert(entry.first.source_id);
  if (const auto& known = choice.replaced ? choice.replaced : choice.position; known && known->commit.pair) {
    ids.insert(source_id_of(route, *known));
    if (const auto& details = known->commit.details) ids.insert_range(details->former_ids);
  }
  return ids;
}

}  // namespace

PositionKey key_at(const MergeRoute& route, const FormerTopic& source) {
  return {route.to.topic, source.source_id, {source.name, route.from.partition}};
}

PositionChoice choose_position(PositionFacts facts) {
  if (!facts.departure || !facts.departure->copy) return choose_among(facts);
  // A departure to a mirror's copy stops nobody. Instead the original stops the merge from that copy.
  const auto departed_at = std::exchange(facts.departure, std::nullopt)->serial;
  auto choice = choose_among(facts);
  choice.serial = std::max(choice.serial, departed_at);
  if (!facts.former_source || facts.former_source->generation != original_generation) return choice;
  choice.serial = std::max({choice.serial, departed_at + 1, facts.former_serial + 1});
  if (!choice.position || !choice.position->source) choice.to_stop = {*facts.former_source, choice.serial};
  return choice;
}

Async<PositionChoice> find_position(const MergeRoute& route) {
  auto& clusters = route.clusters;
  auto reading = clusters.positions.refresh(), source = clusters.source_moves.refresh(),
       destination = clusters.destination_moves.refresh();
  PositionFacts facts{route.settings.source_id, route.settings.destination_id};
  facts.own = co_await read_commit(route);
  co_await reading;
  co_await source;
  co_await destination;
  if (facts.own) facts.own = co_await adopt_topic_id(route, *facts.own, Position::Place::group);
  facts.former_source = former_source_of(route);
  facts.former_destination =
      former_topic(clusters.destination_moves.record_of(route.to.topic, facts.destination_id), route.to.partition);
  if (const auto former = facts.former_destination)
    facts.former_groups = co_await read_former_commits(route, former->cluster_id, former->name);
  const auto copies = clusters.positions.of_partition(route.to.topic, route.from, facts.source_id);
  const auto contradicted = co_await add_stored(route, copies, facts);
  if (facts.own) facts.last_serial = std::max(facts.last_serial, Position{*facts.own}.serial());
  const auto is_from_cloned_disk = [&](const MergeCommit& commit) {
    const auto stored = contradicted ? clusters.positions.find(route.key()) : std::nullopt;
    if (!stored) return false;
    // An operator's commit names no broker, and is cloned like any other.
    const auto details =
        commit.pair || facts.source_id == mapping::TopicId() ? commit.details : parse_commit(stored->commit).details;
    return details && is_from_other_brokers(details->broker, clusters.source.metadata());
  };
  if (facts.own && is_from_cloned_disk(*facts.own)) facts.own.reset();
  std::erase_if(facts.former_groups, is_from_cloned_disk);
  const auto departure = departure_of(route, -1);
  if (departure && departure->copy && facts.last_serial < departure->serial)
    facts.former_source = {.cluster_id = departure->cluster_id,
                           .name = departure->copy->topic,
                           .id = departure->copy->id,
                           .cutover = {},
                           .generation = original_generation,
                           .source_id = departure->copy->source_id};
  facts.departure = departure;
  if (const auto stored =
          facts.former_source ? clusters.positions.find(key_at(route, *facts.former_source)) : std::nullopt) {
    const auto commit = parse_commit(stored->commit);
    if (key_at(route, *facts.former_source) != route.key()) facts.stored.push_back(commit);
    facts.former_serial = Position{commit}.serial();
  }
  auto choice = choose_position(facts);
  // Only a paused merge obeys it, because another one may have sent records since its commit.
  if (const auto request = clusters.positions.request(route.key());
      request && clusters.is_paused(route.from.topic) && choice.serial == request->serial &&
      (choice.position ? choice.position->commit.position : -1) == request->from) {
    if (facts.own && facts.own->pair) facts.stored.insert(facts.stored.begin(), *facts.own);
    facts.own = MergeCommit{request->position};
    choice = choose_position(facts);
  }
  choice.contradicted = contradicted;
  // The contradicted position has superseded the former source's, so a clone must not fall back on that one.
  if (contradicted && choice.position && choice.position->source && choice.position->serial() < facts.last_serial)
    choice.position.reset();
  choice.source_ids = choice.own_ids = all_source_ids(route, facts, choice);
  for (const auto& entry : copies) choice.source_ids.insert(entry.first.source_id);
  co_return choice;
}

config::EarlierCopies stored_choice(const PositionChoice& choice) {
  const auto& known = choice.replaced ? choice.replaced : choice.position;
  return known && known->commit.details ? known->commit.details->earlier_copies : config::EarlierCopies::ask;
}

// A position that has gone back since, by an operator or a truncation, has taken the oldest mark with it.
std::int64_t imported_offset(const PositionChoice& choice) {
  if (!choice.position) return 0;
  const auto position = surviving_position(*choice.position);
  if (choice.position->commit.is_imported) return position;
  const auto& details = (choice.replaced ? choice.replaced : choice.position)->commit.details;
  if (!details || details->marks.empty()) return 0;
  return std::min({details->imported, details->marks.oldest().position, position});
}

std::string source_id_of(const MergeRoute& route, const Position& position) {
  if (const auto& details = position.commit.details; details && !details->source_id.empty()) return details->source_id;
  return position.source ? position.source->cluster_id : route.clusters.source.metadata().cluster_id;
}

std::optional<FormerTopic> former_source_of(const MergeRoute& route) {
  const auto& clusters = route.clusters;
  auto former =
      former_topic(clusters.source_moves.record_of(route.from.topic, route.settings.source_id), route.from.partition);
  if (!former) return former;
  former->source_id = former->cluster_id;
  // Clusters that share a `source_id` hold their claim together; otherwise this id is new with this cluster.
  if (const auto claim = clusters.positions.claim(clusters.source_id);
      !clusters.config.source_id.empty() && claim && claim->cluster.cluster_id != clusters.source.metadata().cluster_id)
    former->source_id = clusters.source_id;
  auto positions = clusters.positions.of_partition(route.to.topic, {former->name, route.from.partition}, former->id);
  const auto rank = [](const auto& entry) {
    return std::pair(Position{parse_commit(entry.second.commit)}.serial(), entry.second.commit.offset);
  };
  if (!positions.empty()) former->source_id = std::ranges::max_element(positions, {}, rank)->first.source_id;
  return former;
}

bool precedes_move(const MergeRoute& route, const Mark& mark) {
  const auto& clusters = route.clusters;
  const auto source =
      former_topic(clusters.source_moves.record_of(route.from.topic, route.settings.source_id), route.from.partition);
  const auto destination = former_topic(
      clusters.destination_moves.record_of(route.to.topic, route.settings.destination_id), route.to.partition);
  return (source && mark.position < source->cutover.value_or(INT64_MAX)) ||
         (destination && mark.offset < destination->cutover.value_or(0));
}

std::int64_t surviving_position(const Position& position) {
  auto offset = position.commit.position;
  if (position.source) offset = std::min(offset, position.source->cutover.value_or(offset));
  if (!position.destination || !position.destination->cutover || !position.commit.details) return offset;
  const auto& marks = position.commit.details->marks.all();
  const auto lost =
      std::ranges::find_if(marks, [&](const Mark& mark) { return mark.offset > *position.destination->cutover; });
  return lost == marks.end() ? offset : std::min(offset, (lost == marks.begin() ? lost : lost - 1)->position);
}

// A topic that `reverse --recopy` has recreated has another id, and its record names the cluster instead.
std::optional<Departure> departure_of(const MergeRoute& route, std::int64_t serial) {
  auto departure = route.clusters.positions.departure(route.key());
  if (!departure || departure->serial <= serial) return std::nullopt;
  if (departure->topic_id == route.settings.source_id) return departure;
  const auto record = route.clusters.source_moves.record_of(route.from.topic, route.settings.source_id);
  return record && record->source_cluster_id == departure->cluster_id ? departure : std::nullopt;
}

FindingError source_has_moved(const MergeRoute& route, const Departure& departure) {
  return {merge_found::source_moved,
          fmt::format("topic {} is merged from cluster {} now, so merging it from here would store its records twice",
                      route.from.topic, departure.cluster_id),
          "Stop this instance, or give it that cluster's address. To merge from here again, stop the other merge and "
          "set the position: " +
              route.reset_command("OFFSET")};
}

}  // namespace proxy
