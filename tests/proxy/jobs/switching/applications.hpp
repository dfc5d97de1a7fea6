#pragma once
#include "proxy/relay/filters/switch/gate.hpp"
#include "tests/proxy/jobs/switching/group_ledger.hpp"
#include "tests/proxy/jobs/switching/listener.hpp"

namespace switch_simulation {

struct Workload {
  std::int32_t partitions = 2;
  int idempotent_producers = 2;
  bool has_transactions = true;     // the ids `pay` with Java 3.9 and `ship` with Java 4
  bool has_zombies = false;         // their producers are replaced now and then, and the former ones wake up later
  bool has_groups = false;          // see start_groups()
  bool has_pinned_members = false;  // the two members of each group connect to different instances
  bool has_churn = false;           // further members come and go
  bool has_readers = false;         // they stay at the ends of the partitions, and never notice a truncation
  bool has_skew = false;            // each process has another date
};

// Applications are busy around a switch, and slow otherwise, which keeps a run cheap.
class Pace {
 public:
  explicit Pace(memory::Clock& clock) : clock_(clock) {}

  // Makes the applications busy for the next second.
  void hurry();
  // The time between two actions of an application.
  proxy::Async<> pause();

 private:
  memory::Clock& clock_;
  memory::Time busy_until_;
  proxy::Signal hurried_;
};

// What an instance that forwards does with its clients at the moment.
struct Service {
  memory::Cluster& cluster;
  proxy::Gate gate;
};

struct Environment {
  standby::World& world;
  const Dial& dial;
  Oracle& oracle;
  std::function<std::optional<Service>()> service;  // of any instance
  std::function<Dial(std::size_t number)> dial_of_member = {};
  bool has_consumer_protocol = false;               // at both clusters
  std::map<std::string, GroupLedger> ledgers = {};  // by group
  std::set<std::string> stalled = {};               // the names of members that send heartbeats, and do not poll
  Pace pace{world.clock};
};

// A client of the deployment. It runs until it is destroyed.
class Application {
 public:
  virtual ~Application() = default;

  // The transactional id, while a transaction has its records and is not being ended.
  virtual std::optional<std::string> open_transaction() const { return std::nullopt; }

  // Kills a process of it, if it has one to spare.
  virtual void crash() {}

  bool has_progressed = false;  // set whenever a write succeeds, or a member's group is stable
};

std::vector<std::unique_ptr<Application>> start_applications(Environment& environment, const Workload& workload);

}  // namespace switch_simulation
