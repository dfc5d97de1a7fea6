#pragma once
#include <random>

#include "proxy/jobs/copy/reading/context.hpp"
#include "tests/proxy/jobs/mirror/replication/log.hpp"

namespace proxy {
class PartitionReplicator;
}

namespace simulation {

using namespace std::chrono_literals;
using proxy::SeedPhase;
using Time = proxy::Scheduler::Time;
using Duration = proxy::Scheduler::Duration;
using State = proxy::PartitionStatus::State;

class Clock : public proxy::Scheduler {
 public:
  explicit Clock(const Time& time) : time_(time) {}
  Time now() const override { return time_; }
  std::int64_t timestamp() const override { return 1'700'000'000'000 + time_.time_since_epoch() / 1ms; }

 private:
  const Time& time_;
};

struct Options {
  std::uint64_t seed = 0;
  Offset source_start = 0;
  bool is_compacted = false;
  bool has_append_time = false;
  bool has_topic_ids = true;  // at the source
  int fetch_version = 13;     // at the source: 12 has DivergingEpoch, 13 topic ids
  std::size_t batch_size_max = 1 << 20;
  proxy::Subscribers subscribers = proxy::Subscribers::none;
  bool is_seeded = false;
  bool may_pipeline = true;
  bool is_backfilled = false;
  bool has_quota = false;  // every Produce response is throttled
  bool prints_trace = false;
  std::uint64_t partition = 0;  // for the trace
};

// What goes wrong with requests. The numbers are percentages.
struct RequestFaults {
  int error = 0, lost_response = 0, late_request = 0, throttled = 0, slow_replication = 0, stale_metadata = 0;
  int empty_response = 0, partial_response = 0, slow_remote_read = 0, partial_markers = 0;
  int kill_while_seeding = 0, stale_phase = 0, stalled_markers = 0, regained_in_flight = 0;
  Duration replication_lag = 2ms;
  std::map<std::string, int> refused = {};  // error codes by request name, such as "destination Produce"
};

// A write of the mirror that the destination's leader is about to append.
struct Landing {
  const Batch& batch;
  Offset meant_for;
  Offset request_from;                            // what the request's first batch or marker is meant for
  int state_losses;                               // Oracle::state_losses when the sender last read the producers' state
  std::optional<std::int32_t> pipelined_in = {};  // the leader epoch that the sender of a pipelined write knew
  bool follows_refused_markers = false;           // in one write of a backfill
};

// One partition's part of a WriteTxnMarkers request.
struct QueuedMarkers {
  std::int64_t producer_id;
  // The broker serves it after the delay. Without a result the sender waits until fail() is called.
  std::function<void(Duration, bool has_result)> deliver;
  std::function<void()> fail;
};
// The requests that are about to be sent, by instance and broker.
using MarkerRequests = std::map<std::pair<std::string, std::int32_t>, std::vector<QueuedMarkers>>;

class World;

// Judges a run from the logs' journals. It shares no code with the replicator.
class Oracle {
 public:
  explicit Oracle(World& world) : world_(world) {}

  // An event after which the partition may stop.
  void damage(const std::string& cause);
  void source_truncated();
  void check_write(const Landing& landing);
  void check_deletion(Offset before);
  void check_status();
  // What is wrong once the faults have ended and the mirror has had time; empty if nothing is.
  std::string verdict();

  int state_losses = 0;  // how often the destination lost producer state: expiry, truncation, recreation
  bool has_destination_lost_records = false;
  Offset destination_expired_to = 0;  // by its own retention

 private:
  void fail(const std::string& finding);
  std::map<Offset, const Record*> committed_records() const;
  std::string compare_logs();
  bool is_undetectable(Offset offset, const Record* original, const Batch& copy);

  World& world_;
  std::string violation_;
  bool is_damaged_ = false, has_unchecked_write_ = false;
  std::map<Time, Offset> source_ends_;
  std::set<Offset> in_place_of_markers_;  // batches that took the offsets of refused markers
  std::set<Offset> reopened_;             // records of transactions that were open after a truncation of the source
};

// One process of the mirror. It has its own scheduler, which does not run while the process is paused.
struct Instance {
  Instance(World& world, std::string label);
  ~Instance();
  void drop_partition();

  std::string name;
  Clock clock;
  proxy::Semaphore comparisons{clock, 8 << 20};
  proxy::ReplicationContext context;
  std::shared_ptr<proxy::TopicSettings> settings;  // as this instance last saw them
  Time paused_until{}, lease_until{};
  std::uint64_t era = 0;
  int generation = 0;
  Offset acknowledged_to = 0;       // the end of the records that this replicator has written
  std::optional<Offset> lost_from;  // where the source lost some of those
  std::unique_ptr<proxy::PartitionReplicator> replicator;
  std::optional<proxy::Async<>> closing;
};

// One partition at two clusters, two instances with their group, and the time.
class World {
 public:
  static constexpr std::int64_t delete_retention_ms = 3000;
  static constexpr auto session_timeout = 3s;

  explicit World(const Options& chosen = {});

  void run_for(Duration duration);
  void after(Duration delay, std::function<void()> event);
  std::int64_t timestamp() const { return Clock(now).timestamp(); }
  std::int64_t random(std::int64_t min, std::int64_t max);
  // Draws whether a fault happens, and counts it.
  bool happens(int percent, const char* fault);
  void count(const std::string& event);
  void trace(const std::string& line);

  // Appends a batch with one record per key; an upper-case key is the tombstone of the lower-case one.
  void produce(Partition& partition, std::string_view keys, Batch batch = {});
  // Commits a transaction of one batch at the source in each interval, for the duration.
  void commit_steadily(Duration interval, Duration duration);
  // The source offset that produce() wrote into a record's header.
  static std::optional<Offset> origin(const Record& record);
  void compact(Partition& partition, Log& replica, Offset to = INT64_MAX);
  // Starts seeding, if the source has a hole.
  void plan_seeding();
  void truncate_source(Offset to);
  void truncate_destination(Offset to);
  // The destination's leader loses up to so many unreplicated offsets, and is elected again.
  void regain_leadership(Offset lost);
  void recreate_source();
  void recreate_destination();
  void write_foreign(std::string_view keys, std::int64_t producer_id = -1);

  Instance& owner() { return instances[static_cast<std::size_t>(generation_ % 2)]; }
  proxy::PartitionStatus status();
  void kill(Duration outage);
  void pause(Duration duration);
  void hand_over();

  Options options;
  RequestFaults faults;
  MarkerRequests* marker_requests = nullptr;  // set if other partitions share them
  Time now{1h};
  Time commits_fail_until{}, source_missing_until{};
  Partition source, destination;
  std::shared_ptr<proxy::TopicSettings> settings;
  std::optional<proxy::Checkpoint> checkpoint;
  Oracle oracle{*this};
  std::map<std::string, int> counts;
  std::string messages;  // the mirror's log
  std::uint64_t trace_hash = 0;
  std::array<Instance, 2> instances;

 private:
  void tick();
  void sync_topic();
  void advance_seeding();
  void miss_roll();
  void refresh_settings(Instance& instance);
  void heartbeat(Instance& instance);

  std::mt19937_64 random_;
  std::multimap<Time, std::function<void()>> events_;
  int generation_ = 0;  // of the group
  Time session_until_ = now + session_timeout, unassigned_until_{};
  std::uint8_t last_topic_id_ = 2;
  int records_produced_ = 0;
  bool has_missed_roll_ = false;
};

// The instance's connections to both clusters.
proxy::PartitionLink connect(World& world, Instance& instance);

struct Outcome {
  std::string violation;
  std::uint64_t trace_hash;
  std::map<std::string, int> counts;
};
// Draws the partitions, their load and their faults from the seed.
Outcome run_random(std::uint64_t seed, bool prints_trace = false);
// The names under which random runs count their faults.
std::vector<std::string> fault_names();

}  // namespace simulation
