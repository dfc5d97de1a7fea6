#pragma once
#include "tests/proxy/jobs/merge/simulation/causes.hpp"
#include "tests/proxy/jobs/merge/simulation/ledger.hpp"

namespace standby {

// What happens to a deployment within months. A run has the everyday faults, and up to two of these.
enum class Event {
  group_expires,
  long_outage,
  unclean_election,
  source_election,
  gateway,
  quota,
  source_moves,
  destination_moves,
  source_recreated,
  destination_recreated,
  source_grows,
  source_compacted,
  broker_away,
  distance,
  operator_resets,
  source_deletes,
  old_file,
  source_id_changes,
  other_copier,
  cloned_disk,
  count
};

// Sites with one region and mostly equal batches, which are merged into one topic.
class Hub {
 public:
  struct Site {
    char name;
    std::string source_id = {};
    Route route = {};
    std::vector<std::string> ids = {};  // all that it has had
    mapping::Region region = {};
    std::array<std::unique_ptr<MirrorProcess>, 2> instances = {};
    std::set<Event> happened = {};                                 // to it, or to the destination
    std::pair<std::int64_t, std::int64_t> unaccepted_expiry = {};  // offsets of orders-0 that may have expired unmerged

    const std::string& id() const { return source_id.empty() ? cluster().id() : source_id; }
    Cluster& cluster() const { return *route.from; }
  };

  // An unclean election has cut a partition of the destination.
  struct Truncation {
    std::int32_t partition;
    std::int64_t from, to;
  };

  // With patterns for groups, it has one site with one topic, whose partitions keep their numbers.
  explicit Hub(World& its_world, std::vector<std::string> groups = {});

  Cluster& add_cluster(memory::Options options);
  Site& add_site(char name);
  Site& any_site() { return sites.at(static_cast<std::size_t>(world.draw(sites.size()))); }
  void create_source_topic(Cluster& cluster, const std::string& topic) const;
  void create_merged_topic();
  // Points the site's file at these clusters.
  void connect(Site& site, Cluster& source, mapping::Region region);
  void set_destination(Cluster& cluster);

  // Each process has settings of its own, so a partition's owners differ in them.
  Route in_some_form(Route route);
  std::unique_ptr<MirrorProcess> start_with_faults(Site& site);
  void kill_instances(Site& site);
  void write_burst();
  void write(const Site& site, const TopicPartition& partition, const std::vector<codec::Record>& records,
             const codec::BatchOptions& options = {});
  void write_as_other(const TopicPartition& target);
  // As `position set` does.
  void reset(const Site& site, const TopicPartition& partition, std::int64_t offset);

  // The records, also future ones, from the offsets on that are committed now. Without a site, of all.
  Ledger::Filter uncommitted(const Site* site = nullptr) const;
  // The same from the last mark on that lies within these ends of the destination's partitions.
  Ledger::Filter after_mark(const std::vector<std::int64_t>& ends, const Site* site = nullptr) const;
  // The same from the positions on that the destination has a copy of.
  Ledger::Filter after_stored_position(const Site& site);
  // Requests may have been in flight for these records. That matters only with a handicap.
  void interrupt(const Ledger::Filter& in_flight);
  void excuse_repetition(const Cause& cause, const Ledger::Filter& is_affected);

  std::vector<TopicPartition> partitions_of(const Site& site) const;
  std::int64_t merged_size() const;  // in offsets
  std::string group() const;
  bool has(Event event) const { return happened.contains(event); }
  std::size_t moves() const { return happened.count(Event::source_moves) + happened.count(Event::destination_moves); }
  bool was_reset(const Ledger::Record& record) const;
  bool has_resets(const Site& site) const {
    return std::ranges::any_of(resets_, [&](const auto& entry) { return entry.first.first == site.name; });
  }

  World& world;
  const std::vector<std::string> following_groups;  // of the instances with faults
  const std::int32_t folded_to = following_groups.empty() ? 1 + world.draw(2) : 2;
  const bool has_other_writers = following_groups.empty() || world.one_in(3);
  const bool are_sites_twins = !world.one_in(4);  // otherwise only the partitions of one site have equal records
  const bool has_chained = world.one_in(3);       // the sources have records that were merged into them
  const Cause* const handicap;                    // null, or why its merges cannot find their batches
  Ledger ledger{world, folded_to};
  Cluster* destination = nullptr;
  std::vector<std::string> topics{"orders"};
  std::multiset<Event> happened;
  std::vector<Truncation> truncations;
  bool sends_runs = world.one_in(8);  // its processes have `pipelining: on`
  int damaged_runs = 0;               // how many more runs are to lose or swap a batch
  bool has_misdirected = false;
  std::deque<Site> sites;
  std::vector<std::unique_ptr<MirrorProcess>> forgotten;

 private:
  void store_state(const Site& site);

  const bool changes_form_ = world.one_in(3);                       // its merges keep batches or add a header
  kafka::Configs configs_;                                          // of the merged topic
  std::map<std::pair<char, TopicPartition>, std::int64_t> resets_;  // the last offset that an operator has set
  std::map<std::int64_t, std::int32_t> sequences_;                  // by producer
  int keys_ = 0;
};

}  // namespace standby
