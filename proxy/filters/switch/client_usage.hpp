#pragma once
#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <list>
#include <mutex>
#include <set>
#include <span>
#include <string>

#include "mapping/producer_id.hpp"
#include "proxy/filters/switch/client_report.hpp"

namespace proxy {

class ConnectionUsage;

// What clients rely on, as far as only their traffic shows it. All threads of a server share it.
class ClientUsage {
 public:
  // The instance calls age() this often. Members and producers are forgotten at the second call after their last
  // request.
  static constexpr std::chrono::minutes period{5};

  // So many hashes fit into one record of the journal.
  static constexpr std::size_t held_max = 30'000;

  // One that the broker has accepted, so there are few.
  void note_mechanism(const std::string& mechanism);
  std::set<std::string> mechanisms() const;

  void note_transaction_version_2() { version_2_period_ = period_.load(); }
  bool uses_transaction_version_2() const { return version_2_period_ + 2 >= period_; }

  void age();
  ClientReport report() const;
  // Those that wait for a rebalance to end, by member_hash(). At most `held_max`.
  std::set<std::uint64_t> held_members() const;

 private:
  friend class ConnectionUsage;

  template <typename Id>
  void note(std::set<Id> ClientReport::* ids, Id id);

  mutable std::mutex mutex_;
  std::set<std::string> mechanisms_;
  ClientReport current_, previous_;  // without versions
  std::list<const ConnectionUsage*> connections_;
  std::atomic<std::int64_t> period_ = 0, version_2_period_ = -3;
};

// One connection's part. It takes the lock only for what it has not noted in this period.
class ConnectionUsage {
 public:
  explicit ConnectionUsage(ClientUsage& usage);
  ConnectionUsage(const ConnectionUsage&) = delete;
  ConnectionUsage& operator=(const ConnectionUsage&) = delete;
  ~ConnectionUsage();

  // The first bytes of a frame, at least its head.
  void note_request(std::span<std::byte> bytes);
  void note_producer(mapping::ProducerId broker_id);
  static constexpr std::uint64_t nobody = 0;
  void note_held(std::uint64_t member) { held_member_.store(member, std::memory_order_relaxed); }

 private:
  friend class ClientUsage;
  static constexpr std::int8_t unused = INT8_MAX;

  ClientUsage& usage_;
  std::list<const ConnectionUsage*>::iterator place_;
  // Other threads read these two under the lock.
  std::array<std::int8_t, 96> lowest_versions_;  // by API key
  std::string client_id_;
  std::atomic<std::uint64_t> held_member_ = nobody;
  std::pair<mapping::ProducerId, std::int64_t> last_producer_{mapping::no_producer_id, -1};  // and the period
};

}  // namespace proxy
