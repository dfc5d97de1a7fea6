#include "tests/proxy/jobs/mirror/operator_walk.hpp"

#include <fmt/format.h>

#include "tests/proxy/jobs/world/copy_audit.hpp"

namespace standby {

using namespace std::chrono_literals;

OperatorWalk::OperatorWalk(World& world, std::vector<Cluster*> clusters)
    : world_(world), clusters_(std::move(clusters)), counts_(world.counts), live_(&any_cluster()) {}

Cluster& OperatorWalk::any_cluster(const Cluster* other_than) {
  for (;;)
    if (auto* cluster = clusters_[world_.clock.random() % clusters_.size()]; cluster != other_than) return *cluster;
}

Route OperatorWalk::route_between(Cluster& from, Cluster& to) {
  auto path = default_route(from, to);
  path.config.topics = {topics};
  path.config.group = "mirrorpid-side-" + to.options().name;
  path.config.acls = false;
  if (one_in(3)) path.skew = world_.clock.between(0s, 22min) - 11min;
  return path;
}

void OperatorWalk::run(Opening opening) {
  live_->create_topic(side_topic, 1, live_->options().default_replication_factor);
  for (int i = 0; i < 20; ++i) write(*live_);
  opening == Opening::any_copies ? start_any_copies() : move_to_late_copy();
  for (int i = 0; i < 15; ++i) {
    world_.run_for(world_.clock.between(0s, one_in(2) ? 3s : 40s));
    check();
    if (is_live_adopted_) break;
    one_in(3) ? event() : step();
  }
  world_.run_for(40s);
  check();
  check_backfills_end();
}

void OperatorWalk::start_any_copies() {
  for (auto* copy : clusters_)
    if (copy != live_) one_in(3) ? abandon_backfill(*copy) : start_any_mirror(*live_, *copy);
}

void OperatorWalk::move_to_late_copy() {
  auto& former = *live_;
  auto& late = any_cluster(live_);
  auto forth = route_between(former, late), back = route_between(late, former);
  forth.config.start.kind = config::Start::Kind::latest;
  back.config.follow_log_start = true;
  world_.note("the operator moves to a late copy at " + late.id());
  mirrors_.emplace_back(world_, forth);
  world_.run_for(20s);
  write(former);
  command(Verb::promote, former, late);
  command(Verb::reverse, late, former);
  mirrors_.emplace_back(world_, back);
  counts_["moves to a late copy"] += live_ == &late ? 1 : 0;
}

void OperatorWalk::step() {
  auto& from = one_in(2) ? *live_ : any_cluster();
  auto& to = any_cluster(&from);
  switch (world_.clock.random() % 14) {
    case 0: return command(Verb::promote, from, to);
    case 1:
    case 2: return command(one_in(4) ? Verb::failover : Verb::forced_failover, from, to);
    case 3: return command(Verb::reverse, from, to);
    case 4: return command(one_in(2) ? Verb::release : Verb::reverse, from, to);
    case 5:
    case 6: return follow_remedy(from, to);
    case 7:
      if (!mirrors_.empty()) mirrors_.erase(mirrors_.begin());
      return;
    case 8:
    case 9: return write(*live_);
    case 10: return abandon_backfill(any_cluster(live_));
    default: return start_any_mirror(from, to);
  }
}

void OperatorWalk::write(Cluster& cluster) {
  const auto key = "s" + std::to_string(++records_);
  if (const auto offset = cluster.produce(user, side(), {{world_.clock.timestamp(), key, "v"}})) {
    written_.add(cluster, side(), *offset, key);
    blind_spots_.note_write(cluster, *offset, key);
    if (&cluster == live_) cluster.append_aborted(side(), one_in(20) ? 11'000 : 1);
  }
  if (&cluster == live_ || originals_.contains(cluster.options().name))
    originals_[cluster.options().name] = look_at(cluster);
}

// The mirror is killed while the copy has one replica.
void OperatorWalk::abandon_backfill(Cluster& to) {
  if (to.has_topic(side_topic)) return;
  auto path = route_between(*live_, to);
  path.config.backfill = config::Backfill::always;
  world_.note("the operator starts a backfill at " + to.id());
  const auto mirror = start_mirror(world_, path);
  const auto is_shrunk = [&] {
    return to.has_topic(side_topic) && world_.state(to, side_topic) == State::backfilling &&
           to.replicas(side()).size() == 1;
  };
  counts_["interrupted backfills"] += world_.run_until(is_shrunk, 20s) ? 1 : 0;
}

void OperatorWalk::start_any_mirror(Cluster& from, Cluster& to) {
  auto path = route_between(from, to);
  if (one_in(8)) {
    path = merge_route(world_, from, to);
    path.merge->topics = {side_topic};
    path.merge->into = "side-merged";
  }
  if (one_in(3)) path.config.start.kind = config::Start::Kind::latest;
  if (one_in(2)) path.config.follow_log_start = true;
  if (one_in(2)) path.config.backfill = config::Backfill::always;
  world_.note(fmt::format("the operator starts {} {}", path.copy().kind(), path.config.name));
  mirrors_.emplace_back(world_, path);
  if (one_in(4)) disturb_links(*mirrors_.back().process);
}

// The operator has asked for whatever a command changes in an original topic, so that becomes the expected state.
void OperatorWalk::command(Verb verb, Cluster& from, Cluster& to) {
  if ((verb == Verb::reverse || verb == Verb::recopy) && &to == live_) return;
  const bool was_copy = to.has_topic(side_topic) && proxy::is_a_copy(world_.record(to, side_topic));
  auto path = route_between(from, to);
  path.config.topics = {"sid[e]"};
  const auto last_copies = written_.only_at(to);
  const auto outcome = world_.run(verb, path);
  counts_["commands of the walk that succeed"] += outcome.exit_code == 0 ? 1 : 0;
  world_.run_for(2s);
  if (verb == Verb::recopy) excuse_recopy(written_, last_copies, outcome);
  excuse_adoption(*live_);
  for (auto* cluster : {&from, &to}) {
    const auto record = cluster->has_topic(side_topic) ? world_.record(*cluster, side_topic) : std::nullopt;
    const auto& name = cluster->options().name;
    if (record && record->state != State::promoted)
      originals_.erase(name);
    else if (record || originals_.contains(name))
      originals_[name] = look_at(*cluster);
  }
  if (was_copy && verb != Verb::release && originals_.contains(to.options().name)) {
    live_ = &to;
    lost_at_live_.clear();
  }
}

// Takes one of the things that `status` advises. A deletion may lose records only if the advice has said so.
void OperatorWalk::follow_remedy(Cluster& from, Cluster& to) {
  auto path = route_between(from, to);
  path.config.topics = {"sid[e]"};
  const CopyAudit audit(world_, path, {side_topic});
  if (world_.state(to, side_topic) == State::mirroring) audit.verify();
  const auto text = audit.status().text;
  std::vector<std::function<void()>> remedies;
  const auto offer = [&](std::string_view words, std::function<void()> remedy) {
    if (text.contains(words)) remedies.push_back(std::move(remedy));
  };
  const auto remove = [&](bool was_warned) {
    if (&to == live_ || !to.has_topic(side_topic)) return;
    world_.note("the operator deletes the topic at " + to.id());
    if (was_warned) truncate(to, 0, because::warned_deletion);
    to.delete_topic(side_topic);
    originals_.erase(to.options().name);
  };
  offer("delete it at the destination", [&] { remove(false); });
  offer("delete the topic at the destination", [&] { remove(text.contains("Only if nobody needs")); });
  offer("`mirrorpid release`", [&] { command(Verb::release, from, to); });
  offer("`mirrorpid failover` makes", [&] { command(Verb::forced_failover, from, to); });
  offer("`mirrorpid reverse` to this destination", [&] { command(Verb::reverse, from, to); });
  offer("`mirrorpid reverse` with --from and --to swapped", [&] { command(Verb::reverse, to, from); });
  offer("repeat it with --recopy", [&] { command(Verb::recopy, from, to); });
  offer("repeat `mirrorpid promote`", [&] { command(Verb::promote, from, to); });
  offer("--cancel", [&] { command(Verb::cancel, from, to); });
  offer("Start `mirrorpid mirror`", [&] { start_any_mirror(from, to); });
  offer("that has the original as --from", [&] { start_any_mirror(to, from); });
  if (remedies.empty()) return;
  ++counts_["remedies followed"];
  remedies[world_.clock.random() % remedies.size()]();
}

OperatorWalk::Original OperatorWalk::look_at(const Cluster& cluster) {
  return {cluster.topic_config(side_topic).values, cluster.log_start(side()), cluster.log_end(side()),
          BlindSpots::looks_new(cluster, side_topic)};
}

void OperatorWalk::excuse_adoption(const Cluster& cluster) {
  const auto original = originals_.find(cluster.options().name);
  if (original == originals_.end() || !original->second.looks_new ||
      !proxy::is_a_copy(world_.record(cluster, side_topic)))
    return;
  world_.happen("excused: a topic whose partitions all end at 0 has become a copy");
  originals_.erase(original);
  is_live_adopted_ |= &cluster == live_;
}

void OperatorWalk::check() {
  for (const auto* cluster : clusters_) {
    if (!cluster->has_topic(side_topic)) continue;
    excuse_adoption(*cluster);
    // A promotion may restore the operator's short retention, which was the last that the mirror saw.
    if (cluster->topic_config(side_topic).value("retention.ms") == BlindSpots::short_retention_ms &&
        originals_.contains(cluster->options().name)) {
      const auto start = cluster->log_start(side());
      written_.excuse(because::expired, [&](const auto& record) { return record.offset < start; });
      accept_change(*cluster);
    }
    const auto original = originals_.find(cluster->options().name);
    if (original == originals_.end()) continue;
    require(original->second == look_at(*cluster) && !proxy::is_a_copy(world_.record(*cluster, side_topic)),
            "a mirror has changed the original at " + cluster->id());
  }
  written_.check();
}

// One mirror to each cluster is left, and it selects nothing.
void OperatorWalk::check_backfills_end() {
  mirrors_.clear();
  for (auto* copy : clusters_) {
    const auto is_finished = [&] {
      const auto record = copy->has_topic(side_topic) ? world_.record(*copy, side_topic) : std::nullopt;
      return !record || !record->replicas || record->state == State::padding;
    };
    if (is_finished()) continue;
    ++counts_["abandoned backfills"];
    auto path = route_between(any_cluster(copy), *copy);
    path.config.exclude = {topics};
    const auto mirror = start_mirror(world_, path);
    require(world_.run_until(is_finished, 8min), "the backfill at " + copy->id() + " does not end");
  }
}

}  // namespace standby
