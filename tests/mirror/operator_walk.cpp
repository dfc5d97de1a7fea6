#include "tests/mirror/operator_walk.hpp"

#include <fmt/format.h>

namespace standby {
namespace {

using namespace std::chrono_literals;

constexpr const char *user = "User:admin", *side_topic = "side";

TopicPartition side() {
  return {side_topic, 0};
}

}  // namespace

OperatorWalk::OperatorWalk(World& world, std::vector<Cluster*> clusters, std::map<std::string, int>& counts)
    : world_(world), clusters_(std::move(clusters)), counts_(counts), live_(&any_cluster()) {}

Cluster& OperatorWalk::any_cluster(const Cluster* other_than) {
  for (;;)
    if (auto* cluster = clusters_[world_.clock.random() % clusters_.size()]; cluster != other_than) return *cluster;
}

Route OperatorWalk::route_between(Cluster& from, Cluster& to) const {
  auto path = route(from, to);
  path.config.topics = {topics};
  path.config.group = "mirrorpid-side-" + to.options().name;
  path.config.acls = false;
  return path;
}

void OperatorWalk::run() {
  live_->create_topic(side_topic, 1, live_->options().default_replication_factor);
  for (int i = 0; i < 20; ++i) write();
  for (auto* copy : clusters_)
    if (copy != live_ && !one_in(4)) start_any_mirror(*live_, *copy);
  for (int i = 0; i < 10; ++i) {
    world_.run_for(world_.clock.between(0s, one_in(2) ? 3s : 40s));
    check();
    step();
  }
  world_.run_for(40s);
  check();
  check_backfills_end();
}

void OperatorWalk::step() {
  auto& from = one_in(2) ? *live_ : any_cluster();
  auto& to = any_cluster(&from);
  switch (world_.clock.random() % 14) {
    case 0: return command(Verb::promote, from, to);
    case 1:
    case 2: return command(Verb::failover, from, to);
    case 3: return command(Verb::reverse, from, to);
    case 4: return command(one_in(2) ? Verb::release : Verb::reverse, from, to);
    case 5: return follow_remedy(from, to);
    case 6: return one_in(2) ? delete_oldest_records() : stop_for_a_while(from);
    case 7:
      if (!mirrors_.empty()) mirrors_.erase(mirrors_.begin());
      return;
    case 8:
    case 9: return write();
    default: return start_any_mirror(from, to);
  }
}

void OperatorWalk::write() {
  const auto key = "s" + std::to_string(++records_);
  if (const auto offset = live_->produce(user, side(), {{world_.clock.timestamp(), key, "v"}})) {
    written_[key] = *offset;
    live_->append_aborted(side(), one_in(20) ? 11'000 : 1);
  }
  originals_[live_->options().name] = look_at(*live_);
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
  mirrors_.push_back(start_mirror(world_, path));
}

// The operator has asked for what a command does to an original.
void OperatorWalk::command(Verb verb, Cluster& from, Cluster& to) {
  if (verb == Verb::reverse && &to == live_) return;
  const bool was_copy = to.has_topic(side_topic) && proxy::is_a_copy(world_.record(to, side_topic));
  auto path = route_between(from, to);
  path.config.topics = {"sid[e]"};
  counts_["commands of the walk that succeed"] += world_.run(verb, path).exit_code == 0 ? 1 : 0;
  world_.run_for(2s);
  for (auto* cluster : {&from, &to}) {
    const auto record = cluster->has_topic(side_topic) ? world_.record(*cluster, side_topic) : std::nullopt;
    const auto& name = cluster->options().name;
    if (record && record->state != State::promoted)
      originals_.erase(name);
    else if (record || originals_.contains(name))
      originals_[name] = look_at(*cluster);
  }
  if (was_copy && verb != Verb::release && originals_.contains(to.options().name)) live_ = &to;
}

void OperatorWalk::follow_remedy(Cluster& from, Cluster& to) {
  const auto text = world_.status(route_between(from, to)).text;
  if (text.find("To copy the topic again, delete it at the destination") == std::string::npos ||
      !to.has_topic(side_topic) || originals_.contains(to.options().name))
    return;
  ++counts_["remedies followed"];
  world_.note("the operator deletes the copy at " + to.id());
  to.delete_topic(side_topic);
}

// Copies may follow that, and lose all earlier offsets.
void OperatorWalk::delete_oldest_records() {
  const auto before = std::min(live_->log_start(side()) + 4, live_->high_watermark(side()));
  live_->delete_records(side(), before);
  std::erase_if(written_, [before](const auto& entry) { return entry.second < before; });
  originals_[live_->options().name] = look_at(*live_);
}

void OperatorWalk::stop_for_a_while(Cluster& cluster) {
  const bool is_whole = one_in(2);
  is_whole ? cluster.stop() : cluster.stop_broker(1);
  world_.run_for(one_in(3) ? 7min : 20s);
  is_whole ? cluster.start() : cluster.start_broker(1);
}

OperatorWalk::Original OperatorWalk::look_at(const Cluster& cluster) {
  return {cluster.topic_config(side_topic).values, cluster.log_start(side()), cluster.log_end(side())};
}

void OperatorWalk::check() {
  std::set<std::optional<std::string>> kept;
  for (const auto* cluster : clusters_) {
    if (!cluster->has_topic(side_topic)) continue;
    for (const auto& record : cluster->read(side())) kept.insert(record.key);
    const auto original = originals_.find(cluster->options().name);
    if (original == originals_.end()) continue;
    require(original->second == look_at(*cluster) && !proxy::is_a_copy(world_.record(*cluster, side_topic)),
            "a mirror has changed the original at " + cluster->id());
  }
  for (const auto& entry : written_)
    require(kept.contains(entry.first), "the last copy of " + entry.first + " is gone");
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
