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

#include <vector>
#include "mapping/producer_id.hpp"
#include "mapping/topic_id.hpp"
#include "proxy/relay/filters/batch_place.hpp"
#include "proxy/relay/filters/switch/client_report.hpp"

namespace proxy {

class ConnectionUsage;

// What clients rely on, as far as only their traffic shows it. All threads of a server share it.
class ClientUsage {
 public:
  // The instance calls age() this often. Members and producers are forgotten at the second call after their last
  // request.
  static constexpr std::chrono::minutes period{5};

  // One that the broker has accepted, so there are few.
  void note_mechanism(const std::string& mechanism);
  std::set<std::string> mechanisms() const;

  void note_transaction_version_2() { version_2_period_ = period_.load(); }
  bool uses_transaction_version_2() const { return version_2_period_ + 2 >= period_; }

  void age();
  ClientReport report() const;
  // Who is held now, and who was heard, has left or has revoked since the last call.
  MemberNews take_news();

 private:
  friend class ConnectionUsage;

  template <typename Id>
  void note(std::set<Id> ClientReport::* ids, Id id);
  // A timeout of 0 is not stated, so the member keeps the one that it had.
  void note_member(std::uint64_t member, std::int32_t session_ms, std::int32_t poll_timeout_ms);
  void note_news(std::set<std::uint64_t> MemberNews::* members, std::uint64_t member);

  mutable std::mutex mutex_;
  std::set<std::string> mechanisms_;
  // What was noted in this period and in the one before. report() adds the API versions, request sizes and last
  // producer ids of the open connections, which each ConnectionUsage keeps.
  ClientReport current_, previous_;
  MemberNews news_;
  std::list<const ConnectionUsage*> connections_;
  std::atomic<std::int64_t> period_ = 0, version_2_period_ = -3;
};

// Notes one connection's traffic in the shared ClientUsage. It remembers its last producer and its uses for a period,
// so that Produce requests rarely take the lock. Every request with a member id takes it.
class ConnectionUsage {
 public:
  explicit ConnectionUsage(ClientUsage& usage);
  ConnectionUsage(const ConnectionUsage&) = delete;
  ConnectionUsage& operator=(const ConnectionUsage&) = delete;
  ~ConnectionUsage();

  // The first bytes of a frame, at least its head. `mechanism` is that of the last SaslHandshake request.
  void note_request(std::span<std::byte> bytes, std::string_view mechanism);
  // Of an ApiVersions request, as note_request() does it.
  void note_software(std::span<std::byte> bytes);
  bool is_java() const { return is_java_; }
  void name_user(const std::string& user) { user_ = ClientUse::identified(user); }
  void note_written_topic(std::string_view name);
  void note_written_topic(const mapping::TopicId& client_id);
  void note_unacknowledged(const BatchPlace& place);
  void note_producer(mapping::ProducerId broker_id);
  static constexpr std::uint64_t nobody = 0;
  void note_held(std::uint64_t member) { held_member_.store(member, std::memory_order_relaxed); }
  void note_heard(std::uint64_t member) { usage_.note_news(&MemberNews::heard, member); }
  void note_left(std::uint64_t member) { usage_.note_news(&MemberNews::left, member); }
  void note_revoked(std::uint64_t member) { usage_.note_news(&MemberNews::revoked, member); }
  void note_poll_timeout(std::uint64_t member, std::int32_t timeout_ms) { usage_.note_member(member, 0, timeout_ms); }

 private:
  friend class ClientUsage;
  static constexpr std::int8_t unused = INT8_MAX;

  void note_login(std::span<std::byte> bytes, std::string_view mechanism);
  // Whether this connection has not noted it in this period.
  bool is_new_use(std::uint64_t hash);
  bool is_new_use(ClientUse::Kind kind, std::string_view name);
  void note_use(ClientUse::Kind kind, std::string_view name);

  ClientUsage& usage_;
  std::list<const ConnectionUsage*>::iterator place_;
  // Other threads read these four under the lock.
  std::array<std::int8_t, 96> lowest_versions_;  // by API key
  std::string client_id_;
  std::int32_t request_size_max_ = 0;
  bool reads_markers_ = false;
  bool is_java_ = false;
  std::atomic<std::uint64_t> held_member_ = nobody;
  std::atomic<std::int64_t> producer_ = mapping::no_producer_id.value;  // the last one
  std::int64_t producer_period_ = -1, uses_period_ = -1;                // in which these were noted
  std::vector<std::uint64_t> uses_;                                     // hashes, sorted
  std::string user_{ClientUse::no_login};
  // Of the last JoinGroup request, whose member id may follow in the next request.
  std::int32_t session_ms_ = 0, poll_timeout_ms_ = 0;
};

}  // namespace proxy
