// The events of the operator's walk that no command of ours causes.
#include "tests/proxy/jobs/mirror/operator_walk.hpp"

namespace standby {

using namespace std::chrono_literals;

void OperatorWalk::event() {
  auto& cluster = one_in(2) ? *live_ : any_cluster();
  const auto kind = world_.clock.random() % 10;
  if (!cluster.has_topic(side_topic)) return;
  ++counts_["events of the walk"];
  switch (kind) {
    case 0: return delete_oldest_records();
    case 1: return elect_unclean(cluster);
    case 2: return recreate_live_topic();
    case 3: return lower_retention_for_a_while();
    case 4: return reassign(cluster);
    case 5: world_.note("a producer writes at " + cluster.id()); return write(cluster);
    case 6: return live_->add_partitions(side_topic, live_->partitions(side_topic) + 1);
    case 7:
      world_.note("the topic is made compacted");
      live_->alter_config(side_topic, {{{"cleanup.policy", "compact,delete"}}});
      return accept_change(*live_);
    default: return stop_for_a_while(cluster);
  }
}

void OperatorWalk::delete_oldest_records() {
  const auto before = std::min(live_->log_start(side()) + 4, live_->high_watermark(side()));
  world_.note("the operator deletes the records before " + std::to_string(before));
  delete_at_live(before, because::deleted);
  live_->delete_records(side(), before);
  accept_change(*live_);
}

void OperatorWalk::stop_for_a_while(Cluster& cluster) {
  const bool is_whole = one_in(2);
  is_whole ? cluster.stop() : cluster.stop_broker(1);
  world_.run_for(one_in(3) ? 7min : 20s);
  is_whole ? cluster.start() : cluster.start_broker(1);
}

// A gateway loses and delays requests and responses.
void OperatorWalk::disturb_links(Process& process) {
  process.faults->decide = [&clock = world_.clock](const config::HostPort&, std::string_view) {
    return clock.random() % 40 == 0 ? static_cast<memory::Fault>(1 + clock.random() % 4) : memory::Fault::none;
  };
}

void OperatorWalk::elect_unclean(Cluster& cluster) {
  const auto end = std::max(cluster.log_start(side()), cluster.log_end(side()) - 4);
  world_.note("an unclean election at " + cluster.id() + " keeps the offsets before " + std::to_string(end));
  truncate(cluster, end, because::election);
  blind_spots_.note_election(cluster, end);
  cluster.elect_unclean(side(), end);
  accept_change(cluster);
}

void OperatorWalk::recreate_live_topic() {
  world_.note("the topic is recreated at " + live_->id());
  truncate(*live_, 0, because::deleted);
  live_->delete_topic(side_topic);
  live_->create_topic(side_topic, 1, live_->options().default_replication_factor);
  accept_change(*live_);
  for (int i = one_in(2) ? 30 : 3; i > 0; --i) write(*live_);
}

void OperatorWalk::lower_retention_for_a_while() {
  world_.note("the retention is lowered at " + live_->id());
  const auto end = live_->log_end(side());
  delete_at_live(end, because::expired);
  live_->alter_config(side_topic, {{{"retention.ms", BlindSpots::short_retention_ms}}});
  world_.run_for(world_.clock.between(1s, 40s));
  live_->alter_config(side_topic, {{{"retention.ms", "604800000"}}});
  world_.run_for(5s);
  excuse_adoption(*live_);
  require(!originals_.contains(live_->options().name) || !proxy::is_a_copy(world_.record(*live_, side_topic)),
          "the live topic has become a copy");
  accept_change(*live_);
}

void OperatorWalk::reassign(Cluster& cluster) {
  auto nodes = cluster.nodes();
  std::ranges::rotate(nodes, nodes.begin() + static_cast<std::ptrdiff_t>(world_.clock.random() % nodes.size()));
  std::ranges::iter_swap(nodes.begin(),
                         std::ranges::find(nodes, cluster.leader(side())));  // the model refuses to remove the leader
  nodes.resize(std::max<std::size_t>(cluster.replicas(side()).size(),
                                     static_cast<std::size_t>(cluster.options().default_replication_factor)));
  world_.note("the partition is reassigned at " + cluster.id());
  cluster.reassign(side(), nodes);
}

void OperatorWalk::truncate(const Cluster& cluster, std::int64_t from, const Cause& cause) {
  const auto is_last_copy = written_.only_at(cluster);
  written_.excuse(cause, [&](const auto& record) { return record.offset >= from && is_last_copy(record); });
  for (const auto& record : written_.records())
    if (&cluster == live_ && record.offset >= from) lost_at_live_.insert(record.key);
}

void OperatorWalk::delete_at_live(std::int64_t end, const Cause& cause) {
  const auto is_last_copy = written_.only_at(*live_);
  written_.excuse(cause, [&](const auto& record) {
    return record.offset < end && (!lost_at_live_.contains(record.key) || is_last_copy(record));
  });
}

void OperatorWalk::accept_change(const Cluster& cluster) {
  const auto original = originals_.find(cluster.options().name);
  if (original != originals_.end() && cluster.has_topic(side_topic)) original->second = look_at(cluster);
}

}  // namespace standby
