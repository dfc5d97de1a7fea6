#include "tests/proxy/jobs/merge/simulation/events.hpp"

#include "tests/proxy/jobs/merge/simulation/audit.hpp"

namespace standby {
namespace {

using namespace std::chrono_literals;
using Record = Ledger::Record;

// One event or fault, at one site and one partition of the destination.
class Happening {
 public:
  explicit Happening(Hub& hub) : hub_(hub) {}

  void cause_fault(bool may_open_transaction) {
    switch (world_.draw(7)) {
      case 0:
      case 1:
        world_.happen("kill");
        hub_.interrupt(hub_.uncommitted(&site_));
        return site_.instances.at(static_cast<std::size_t>(world_.draw(2))).reset();
      case 2: return restart(world_.one_in(3) ? source_ : destination_, 1 + world_.draw(3));
      case 3: return lose_tail();
      case 4:
        if (!hub_.has_other_writers) return;
        world_.happen("other writer");
        return hub_.write_as_other(target_);
      case 5:
        if (!may_open_transaction) return;
        world_.happen("other transaction");  // it holds the last stable offset back
        if (!destination_.end_transaction("other", true))
          destination_.produce_in_transaction("User:admin", "other", target_,
                                              {{world_.clock.timestamp(), "other", "v"}});
        return;
      default: return;
    }
  }

  void cause(Event event) {
    hub_.happened.insert(event);
    const bool concerns_all = event == Event::unclean_election || event == Event::gateway ||
                              event == Event::destination_moves || event == Event::destination_recreated;
    for (auto& site : hub_.sites)
      if (concerns_all || &site == &site_) site.happened.insert(event);
    switch (event) {
      case Event::long_outage: return stop_source_for_a_week();
      case Event::group_expires: return expire_group();
      case Event::unclean_election: return elect_at_destination();
      case Event::source_election: return elect_at_source();
      case Event::gateway: return damage_runs();
      case Event::quota: return lower_quota();
      case Event::source_moves: return move_source();
      case Event::destination_moves: return move_destination();
      case Event::source_recreated: return recreate_source();
      case Event::destination_recreated: return recreate_destination();
      case Event::source_grows:
        world_.happen("added partition");
        return source_.add_partitions("orders", source_.partitions("orders") + 1);
      case Event::source_compacted:
        world_.happen("compacted source");
        return source_.alter_config("orders", {{{"cleanup.policy", "compact"}}});
      case Event::broker_away: return replace_broker();
      case Event::distance:
        world_.happen("distant clusters");
        world_.network.latency_min = world_.network.latency_max = world_.one_in(2) ? 150ms : 300ms;
        return;
      case Event::operator_resets: return reset_group();
      case Event::source_deletes: return delete_at_source();
      case Event::old_file: return run_old_file();
      case Event::source_id_changes: return change_source_id();
      case Event::other_copier: return run_other_copier();
      case Event::cloned_disk: return run_clone();
      case Event::count: return;
    }
  }

 private:
  // ---- Brokers and links

  void restart(Cluster& cluster, std::int32_t node) {
    world_.happen("broker restart");
    hub_.interrupt(hub_.uncommitted());
    cluster.stop_broker(node);
    world_.run_for(world_.clock.between(0s, 3s));
    cluster.start_broker(node);
  }

  void lose_tail() {
    destination_.are_followers_stalled = true;
    hub_.write_burst();
    hub_.interrupt(hub_.uncommitted());
    world_.run_for(world_.clock.between(0s, world_.one_in(2) ? 100ms : 8s));
    const auto node = destination_.leader(target_);
    if (destination_.log_end(target_) > destination_.high_watermark(target_)) world_.happen("lost tail");
    destination_.lose_tail(target_);
    destination_.stop_broker(node);
    destination_.resume_followers();
    world_.run_for(world_.clock.between(0s, 3s));
    destination_.start_broker(node);
  }

  void replace_broker() {
    world_.happen("broker away");
    destination_.stop_broker(1);
    hub_.write_burst();
    world_.run_for(2min);
    world_.clock.skip_dates(1h);
    destination_.start_broker(1);
    destination_.reassign(target_, {3, 2, 1});
  }

  void stop_source_for_a_week() {
    world_.happen("long outage");
    source_.stop();
    world_.run_for(5min);
    world_.clock.skip_dates(std::chrono::weeks(1));
    source_.start();
    expire_group();
  }

  // With the defaults, a gateway can only do what the everyday faults do.
  void start_runs() {
    hub_.sends_runs = true;
    hub_.kill_instances(site_);
    site_.instances[0] = hub_.start_with_faults(site_);
    world_.run_for(20s);
  }

  void damage_runs() {
    if (!hub_.sends_runs && world_.one_in(2)) start_runs();
    hub_.damaged_runs = 3;
  }

  void lower_quota() {
    world_.happen("lowered quota");
    if (!hub_.sends_runs && world_.one_in(2)) start_runs();
    hub_.write_burst();
    hub_.write_burst();
    world_.run_for(world_.clock.between(0ms, 50ms));
    if (hub_.sends_runs) ledger_.excuse(Harm::doubled, because::quota, hub_.uncommitted(&site_));
    for (const auto pause : {world_.clock.between(1s, 25s), memory::Duration()}) {
      for (const auto& instance : site_.instances)
        if (instance) instance->faults->run_pause = pause;
      world_.run_for(45s);
    }
  }

  // ---- Groups and files

  void expire_group() {
    world_.happen("expired group");
    if (world_.one_in(2)) hub_.kill_instances(site_);
    source_.delete_group(hub_.group());
  }

  // To the same offset, forward over a burst, or back.
  void reset_group() {
    world_.happen("reset group");
    MergeAudit(hub_, site_).drain();
    const auto position = source_.log_end(first_);
    hub_.write_burst();
    const std::array choices{position, source_.log_end(first_), std::max(position - 20, source_.log_start(first_))};
    const auto offset = choices.at(static_cast<std::size_t>(world_.draw(choices.size())));
    ledger_.excuse(Harm::lost, because::reset, between(position, offset));
    ledger_.excuse(Harm::doubled, because::reset, between(offset, position));
    hub_.reset(site_, first_, offset);
  }

  void run_old_file() {
    world_.happen("instance with another group");
    world_.run_for(20s);
    auto route = site_.route;
    route.merge->group = "old";
    const auto instance = start_mirror(world_, route);
    hub_.write_burst();
    world_.run_for(20s);
  }

  mapping::Region unused_region() const { return {8 + static_cast<std::uint32_t>(hub_.happened.size())}; }

  void change_source_id() {
    world_.happen("changed source_id");
    hub_.kill_instances(site_);
    site_.source_id = fmt::format("site-{}{}", site_.name, hub_.happened.size());
    hub_.connect(site_, source_, unused_region());
  }

  // A tool with an ordinary producer stands in for a while, and the operator asks `verify` before the merge goes on.
  void run_other_copier() {
    if (destination_.topic_config(merged).overrides.contains("message.timestamp.type")) return;
    world_.happen("another copier");
    MergeAudit(hub_, site_).drain();
    for (int left = 1 + world_.draw(20); left > 0; --left) {
      const std::vector<codec::Record> records{
          {world_.clock.timestamp(), fmt::format("0 copied/{}/{}", hub_.happened.size(), left), "v"}};
      hub_.write(site_, first_, records);
      destination_.produce("User:admin", {merged, 0}, records);
    }
    hub_.write_burst();
    MergeAudit(hub_, site_).consult();
  }

  // Somebody starts the site's file at a clone, after both have got other records. The ledger refuses the clone's.
  void run_clone() {
    world_.happen("cloned disk");
    MergeAudit(hub_, site_).drain();
    auto& clone = hub_.add_cluster({.name = "x" + std::to_string(hub_.happened.size()), .id = source_.id()});
    clone.copy_disks(source_);
    if (world_.one_in(2)) clone.delete_group(hub_.group());
    for (int left = world_.draw(100); left > 0; --left)
      clone.produce("User:admin", first_, {{world_.clock.timestamp(), "clone", "v"}});
    hub_.write_burst();
    MergeAudit(hub_, site_).drain();
    auto route = site_.route;
    route.from = &clone;
    route.merge->source = clone.config();
    route.merge->name = clone.options().name;
    require(world_.copy_once(route) != 0 && !ask_status(world_, route).is_ok(), "a clone passes for its original");
  }

  // ---- The source loses records

  Ledger::Filter between(std::int64_t from, std::int64_t to) const {
    return [=, this](const Record& record) {
      return record.is_in(site_.name, first_) && record.offset >= from && record.offset < to;
    };
  }

  void lose_at_source(const Cause& cause, const Ledger::Filter& is_lost) {
    ledger_.count(destination_);
    ledger_.excuse(Harm::lost, cause,
                   [&](const Record& record) { return is_lost(record) && record.copies.is_short(); });
    ledger_.remove_at_source(is_lost);
  }

  // Some records stay, which the merge must not skip.
  void delete_at_source() {
    world_.happen("lowered retention");
    MergeAudit(hub_, site_).drain();
    const auto merged_to = source_.log_end(first_);
    if (world_.one_in(3)) site_.instances[0] = hub_.start_with_faults(site_);
    hub_.write_burst();
    world_.run_for(world_.clock.between(0s, 15s));
    const auto start = source_.log_end(first_);
    hub_.write_burst();
    lose_at_source(because::source_retention, between(0, start));
    source_.delete_records(first_, start);
    site_.unaccepted_expiry = {merged_to, start};
    // Most runs look at once, because later events can end the report: it lasts a day, and ends with its topic.
    if (!world_.one_in(3)) MergeAudit(hub_, site_).drain();
    site_.unaccepted_expiry = {};
  }

  void elect_at_source() {
    world_.happen("unclean election at a source");
    source_.elect_unclean(first_, std::max(source_.log_end(first_) - world_.draw(50), source_.log_start(first_)));
    lose_at_source(because::source_loss, between(source_.log_end(first_), INT64_MAX));
  }

  void recreate_source() {
    world_.happen("recreated source");
    MergeAudit(hub_, site_).drain();
    ledger_.remove_at_source(
        [this](const Record& record) { return record.site == site_.name && record.log.partition.topic == "orders"; });
    if (world_.one_in(2)) site_.instances[0] = hub_.start_with_faults(site_);
    world_.run_for(3s);
    source_.delete_topic("orders");
    hub_.create_source_topic(source_, "orders");
  }

  // ---- The destination loses records

  std::vector<std::int64_t> ends_at(const Cluster& cluster) const {
    std::vector<std::int64_t> ends;
    for (TopicPartition target{merged, 0}; target.partition < hub_.folded_to; ++target.partition)
      ends.push_back(cluster.log_end(target));
    return ends;
  }

  // The ledger has counted the log from before, which now ends at `ends`.
  void lose_at_destination(const std::vector<std::int64_t>& ends) {
    const auto is_cut = [&](const Record& record) {
      const auto& offsets = record.copies.offsets;
      return !offsets.empty() &&
             offsets.back() >= ends.at(static_cast<std::size_t>(record.log.partition.partition % hub_.folded_to));
    };
    ledger_.excuse(Harm::lost, because::last_copy,
                   [&](const Record& record) { return !record.is_at_source && is_cut(record); });
    ledger_.excuse(Harm::lost, because::no_mark,
                   [&](const Record& record) { return hub_.was_reset(record) && is_cut(record); });
  }

  void elect_at_destination() {
    world_.happen("unclean election");
    ledger_.count(destination_);
    const auto is_uncommitted = hub_.uncommitted();
    const auto former_end = destination_.log_end(target_);
    destination_.elect_unclean(target_,
                               std::max<std::int64_t>(destination_.high_watermark(target_) - world_.draw(100), 0));
    hub_.truncations.push_back({target_.partition, former_end, destination_.log_end(target_)});
    lose_at_destination(ends_at(destination_));
    if (hub_.moves() > 0) excuse_search_by_content(hub_.uncommitted());
    // Marks are thinned out until the partition notices, so it can go back further than its commit shows now.
    for (const auto& site : hub_.sites)
      if (site.happened.contains(Event::source_id_changes))
        ledger_.excuse(Harm::doubled, because::former_id, [&](const Record& record) {
          return record.site == site.name && record.log.partition.partition % hub_.folded_to == target_.partition;
        });
    for (int left = world_.draw(2) * 120; left > 0; --left) hub_.write_as_other(target_);
    // The leader stays the same, and Produce has no leader epoch, so a merge learns of the election only by its next
    // write.
    hub_.write_burst();
    hub_.excuse_repetition(because::cut_run, [&](const Record& record) {
      return record.log.partition.partition % hub_.folded_to == target_.partition && is_uncommitted(record);
    });
    world_.run_for(5s);
  }

  void recreate_destination() {
    world_.happen("recreated destination");
    ledger_.count(destination_);
    // An operator's commit names no topic, so one that no owner has replaced yet counts for the new topic too.
    for (const auto& site : hub_.sites)
      for (const auto& commit : site.cluster().commits(hub_.group()))
        if (commit.second.metadata.empty())
          ledger_.excuse(Harm::lost, because::reset, [&](const Record& record) {
            return record.is_in(site.name, commit.first) && record.offset < commit.second.offset;
          });
    destination_.delete_topic(merged);
    hub_.create_merged_topic();
    lose_at_destination(ends_at(destination_));
  }

  // ---- Moves

  // A record that is mistaken for its twin is lost, and the search then misses those behind it.
  void excuse_search_by_content(const Ledger::Filter& is_sought) {
    ledger_.excuse(Harm::lost, because::moved,
                   [&](const Record& record) { return record.has_twin() && is_sought(record); });
    ledger_.excuse(Harm::doubled, because::moved, is_sought);
  }

  // Promotes a copy, or fails over to one that lacks the last burst.
  Cluster& move(Cluster& from) {
    auto& to = hub_.add_cluster({.name = from.options().name + "2"});
    auto copy = route(from, to);
    copy.config.accepted.insert("open_copy");  // the new cluster has no authorizer
    copy.config.groups.clear();
    world_.copy_once(copy);
    const bool fails = world_.one_in(2);
    world_.happen(fails ? "failover" : "promotion");
    hub_.write_burst();
    world_.run_for(world_.clock.between(0s, 3s));
    if (fails) from.stop();
    const auto outcome = world_.run(fails ? Verb::failover : Verb::promote, copy);
    require(outcome.exit_code == 0, "the move fails: " + outcome.text());
    world_.run_for(2s);
    return to;
  }

  // One instance is forgotten at the old address. The new one goes by the position's copy.
  void move_source() {
    auto& moved = move(source_);
    std::map<std::string, std::vector<std::int64_t>> cutovers;
    for (const auto& topic : hub_.topics) cutovers[topic] = world_.record(moved, topic)->cutover.offsets;
    excuse_search_by_content(hub_.after_stored_position(site_));
    lose_at_source(because::source_loss, [&](const Record& record) {
      return record.site == site_.name && record.is_at_source &&
             record.offset >= proxy::offset_of(cutovers.at(record.log.partition.topic), record.log.partition.partition);
    });
    hub_.forgotten.push_back(std::move(site_.instances[0]));
    hub_.kill_instances(site_);
    hub_.connect(site_, moved, site_.source_id.empty() ? unused_region() : site_.region);
  }

  void move_destination() {
    auto& moved = move(destination_);
    const auto cutover = world_.record(moved, merged)->cutover.offsets;
    ledger_.count(destination_);
    lose_at_destination(cutover);
    excuse_search_by_content(hub_.after_mark(cutover));
    for (auto& site : hub_.sites) {
      hub_.forgotten.push_back(std::move(site.instances[0]));
      hub_.kill_instances(site);
    }
    hub_.set_destination(moved);
  }

  Hub& hub_;
  World& world_ = hub_.world;
  Ledger& ledger_ = hub_.ledger;
  Hub::Site& site_ = hub_.any_site();
  Cluster &source_ = site_.cluster(), &destination_ = *hub_.destination;
  const TopicPartition first_{"orders", 0}, target_{merged, world_.draw(static_cast<std::size_t>(hub_.folded_to))};
};

}  // namespace

void cause_fault(Hub& hub, bool may_open_transaction) {
  Happening(hub).cause_fault(may_open_transaction);
}

void cause(Hub& hub, Event event) {
  Happening(hub).cause(event);
}

}  // namespace standby
