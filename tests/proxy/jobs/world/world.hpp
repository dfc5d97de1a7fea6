#pragma once
#include "config/types/merge.hpp"
#include "proxy/jobs/copy/records/topic_record.hpp"
#include "proxy/jobs/mirror/assessment/findings.hpp"
#include "proxy/jobs/mirror/cutover/report.hpp"
#include "tests/memory/cluster.hpp"
#include "tests/proxy/jobs/world/metrics.hpp"
#include "tests/proxy/jobs/world/random_run.hpp"

// Mirrors and commands, as the program has them, between clusters in memory.
namespace standby {

namespace kafka = proxy::kafka;
using kafka::Acl;
using kafka::TopicPartition;
using memory::Cluster;
using proxy::Async;
using proxy::TopicRecord;
using State = TopicRecord::State;

inline constexpr const char* mirror_user = "User:mirror";

class World;

struct Violation : std::logic_error {
  using logic_error::logic_error;
};

inline void require(bool holds, const std::string& otherwise) {
  if (!holds) throw Violation(otherwise);
}

inline bool has_words(std::string_view text, std::string_view words) {
  return text.contains(words);
}

// What a command line says about a mirror.
struct Route {
  Cluster* from;
  Cluster* to;
  config::Mirror config = {};
  std::string source_user = mirror_user, destination_user = mirror_user;
  std::optional<config::Merge> merge = {};       // instead of `config`
  std::shared_ptr<memory::IdListener> ids = {};  // of a merge
  bool maps_ids = false;                         // itself, and not through a listener
  std::function<bool()> may_write = {};          // see MirrorJob
  memory::Duration skew = {};                    // of its host's date
  std::shared_ptr<kafka::SchemaRegistry> source_registry = {}, destination_registry = {};

  const config::Copy& copy() const { return merge ? static_cast<const config::Copy&>(*merge) : config; }
};

// Selects all topics and groups, and ACLs if both clusters have an authorizer.
Route route(Cluster& from, Cluster& to);
// The same without the key `groups`.
Route default_route(Cluster& from, Cluster& to);
// With --accept.
Route accepting(Route route, const std::string& code);

// A merge of all topics, through a listener of a source that owns its region.
Route merge_route(World& world, Cluster& from, Cluster& to, const std::string& source_id = {});

// A forced failover has --accept source_responds.
enum class Verb {
  promote,
  prepare,
  commit,
  cancel,
  promote_unfenced,
  failover,
  forced_failover,
  reverse,
  recopy,
  release,
  discard
};

struct Outcome {
  int exit_code = -1;
  proxy::cutover::Report report = {};
  std::string error = {};

  // All that the command prints.
  std::string text() const;
};

struct Readiness {
  std::set<std::string> reasons, notes;  // the codes
  std::string text;
  std::vector<proxy::Finding> problems = {};

  bool is_ready() const { return reasons.empty(); }
};

// A process is killed by destroying it.
class Process {
 public:
  virtual ~Process() = default;

  const std::shared_ptr<memory::Faults> faults = std::make_shared<memory::Faults>();
};

class MirrorProcess : public Process {
 public:
  virtual proxy::MirrorStatus status() const = 0;
  virtual void add_metrics(Metrics& metrics) const = 0;
  // As after SIGTERM. Returns whether the process would exit with 0.
  virtual Async<bool> stop() = 0;
};

class CommandProcess : public Process {
 public:
  virtual const std::optional<Outcome>& outcome() const = 0;
};

std::unique_ptr<MirrorProcess> start_mirror(World& world, Route route, bool is_once = false);
std::unique_ptr<CommandProcess> start_command(World& world, Verb verb, Route route);

// The members of a mirror's consumer group.
struct MirrorGroup {
  struct Member {
    std::set<std::string> topics = {};
    std::set<TopicPartition> partitions = {};
    memory::Time seen_at = {};
  };

  std::map<std::uint64_t, Member> members;
};

class World {
 public:
  explicit World(std::uint64_t seed = 1);
  World(const World&) = delete;
  World& operator=(const World&) = delete;
  ~World();

  // With an authorizer, the mirror's user gets the permissions of the manual.
  Cluster& add(memory::Options options);
  void rebuild(Cluster& cluster, const std::string& id);

  void run_for(memory::Duration duration) { clock.run_for(duration); }
  // Returns whether the condition came to hold.
  bool run_until(const std::function<bool()>& condition, memory::Duration limit = std::chrono::minutes(15));

  // Each of these runs a command to its end.
  Outcome run(Verb verb, const Route& route);
  int copy_once(const Route& route);  // the exit code
  Readiness status(const Route& route);
  int verify(const Route& route);
  Outcome dry_run(const Route& route);

  std::optional<TopicRecord> record(const Cluster& cluster, const std::string& topic);
  std::optional<State> state(const Cluster& cluster, const std::string& topic);

  // The log of all processes.
  const std::vector<std::string>& log() const { return log_; }
  bool has_logged(std::string_view text) const;
  void note(const std::string& line);

  // ---- For random runs
  std::int32_t draw(std::size_t bound) { return static_cast<std::int32_t>(clock.random() % bound); }
  bool one_in(std::size_t count) { return draw(count) == 0; }
  // Counts and logs it.
  void happen(const std::string& event);
  // An exception from `story` is the violation, and so is an internal error in the log.
  RunResult play(const std::function<void()>& story);
  // For as long as `meanwhile` runs, all brokers advertise localhost.
  static void with_localhost(Cluster& cluster, const std::function<void()>& meanwhile);
  // The same while the cluster is down, and its addresses lead to a new one, which must get no topic.
  void with_stranger_at(Cluster& cluster, const std::function<void()>& meanwhile);

  Excuses excuses{std::bind_front(&World::note, this)};
  std::map<std::string, int> counts;  // of what has happened, to show what the runs cover
  memory::Clock clock;
  memory::Network network{clock};
  std::map<std::pair<std::string, std::string>, MirrorGroup> groups;  // by cluster id and name
  std::uint64_t processes = 0;

 private:
  struct RecordCache {
    std::pair<mapping::TopicId, std::int64_t> end;
    proxy::StoredRecords records;
  };

  std::list<Cluster> clusters_;
  std::map<const Cluster*, RecordCache> records_;
  std::vector<std::string> log_;
};

// The two clients of a process.
struct Clients {
  Clients(World& world, const Route& route, const std::shared_ptr<memory::Faults>& faults = {})
      : source(world.network.transport(route.source_user, faults, nullptr, route.skew, route.source_registry),
               route.copy().source, "source"),
        destination(world.network.transport(route.destination_user, faults, route.maps_ids ? nullptr : route.ids,
                                            route.skew, route.destination_registry),
                    route.to->config(), "destination") {}

  kafka::Client source, destination;
};

Acl allow(const std::string& principal, Acl::Operation operation, const std::string& name,
          Acl::Resource resource = Acl::Resource::topic);
Acl deny(const std::string& principal, Acl::Operation operation, const std::string& name);

// Whether `copy` has each committed record of `source` at its offset.
bool has_all_records(const Cluster& source, const Cluster& copy, const std::string& topic);

}  // namespace standby
