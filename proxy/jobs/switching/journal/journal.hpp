#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "config/types/mirror.hpp"
#include "proxy/base/coalesced.hpp"
#include "proxy/jobs/copy/records/internal_topic.hpp"
#include "proxy/jobs/switching/journal/ownership.hpp"
#include "proxy/relay/filters/switch/offset_bounds.hpp"

namespace proxy::switching {

// One of the clusters between which clients move.
struct Site {
  kafka::Client& client;
  config::Mirror mirror;  // that copies from it
  std::optional<std::chrono::milliseconds> delete_copies_after = {};
};

// The switch's topic in one cluster, as far as it has been read. Calls make one attempt, and throw if it fails.
//
// Every state record has a key of its own, so neither compaction nor a late request changes which came first.
class Journal {
 public:
  explicit Journal(Site site);

  const Site& site() const { return site_; }
  // Empty until the cluster has responded.
  const std::string& cluster_id() const { return site_.client.metadata().cluster_id; }
  std::string address() const { return config::to_string(site_.client.cluster().bootstrap_servers().front()); }

  // Reads to the end. A topic that does not exist is empty.
  Async<kafka::Nothing> read() { return read_(); }

  // Each of these appends, and reads up to what it has appended.
  Async<> propose(State state);
  Async<> announce(Member member);
  Async<> record(const Pairing& pairing);
  Async<> record(const FailoverNote& note);
  // Asks the instances for their reports.
  Async<> inquire();
  // Asks them for their bounds, which they store in the journal that asks.
  Async<> inquire_bounds();
  Async<> record(BoundsReport report, OffsetBounds bounds);
  Async<> erase(std::vector<std::string> keys);
  // Writes the chunks that are missing.
  Async<> store(Blob blob, std::string content);

  // Gives a topic that release 0.3 has created the settings that keep it short, if that is permitted.
  Async<> update_settings();
  Async<> remove();

  // ---- As last read
  bool is_read() const { return read_at_.has_value(); }
  // The uptime at which the last complete read began.
  Scheduler::Duration read_at() const { return read_at_.value_or(Scheduler::Duration::min()); }
  // Rises while a read is far from the end.
  std::uint64_t progress() const { return progress_; }
  bool exists() const { return content_.offset >= 0; }
  ClusterSighting sighting() const;
  const std::optional<State>& state() const { return content_.state; }
  const std::optional<Pairing>& pairing() const { return content_.pairing; }
  const std::string& inquiry() const { return content_.inquiry; }
  const std::string& bounds_inquiry() const { return content_.bounds_inquiry; }
  // By the instance's id.
  const std::map<std::string, BoundsReport>& bounds_reports() const { return content_.bounds_reports; }
  const std::optional<FailoverNote>& failover_note() const { return content_.failover_note; }
  bool is_damaged() const { return !content_.damage.empty(); }
  const mapping::TopicId& topic_id() const { return content_.topic_id; }
  // Nothing if a chunk is missing or wrong.
  std::optional<std::string> find(const Blob& blob) const;
  bool has(const Blob& blob) const;
  // Those that had a heartbeat within `silence` before the last read, as far as this reader can tell. One that has
  // left is not among them.
  std::vector<Member> members(Scheduler::Duration silence) const;
  // The instances whose leases may still run.
  std::vector<Member> lease_holders() const;
  // The cluster has said that the topic takes no writes. Instances renew their leases on that, so silence counts anew.
  void note_outage();
  // The names of all instances that have not left, by id, however long they have been silent.
  std::map<std::string, std::string> instance_names() const;
  // The keys of commands that are long gone, and of blobs that nothing needs any more. Departures removes the keys of
  // instances.
  std::vector<std::string> garbage() const;

  // After this silence no lease of a member runs any more.
  static constexpr std::chrono::seconds gone_silence = idle_lease + takeover_silence;
  static std::string member_key(const std::string& id) { return std::string(member_prefix) + id; }
  static std::string bounds_key(const std::string& id) { return std::string(bounds_prefix) + id; }

 private:
  static constexpr std::string_view member_prefix = "member/", bounds_prefix = "bounds/";

  struct Heartbeat {
    std::string text;  // it is parsed when it is needed, because a journal that is not compacted has millions
    Scheduler::Duration read_at;
    mutable std::unique_ptr<const Member> parsed = nullptr;

    const Member& member(const std::string& key) const;
  };
  struct Chunk {
    std::string bytes;
    Scheduler::Duration read_at;
  };

  struct Content {
    mapping::TopicId topic_id = {};
    std::int64_t offset = -1;  // the next one to read; -1: the log start
    std::optional<State> state = {};
    std::optional<Pairing> pairing = {};
    std::set<std::string> former_servers = {};             // only without a pairing
    std::shared_ptr<const MovedTopics> moved_topics = {};  // only without a state
    Scheduler::Duration moved_topics_read_at = {};
    std::optional<FailoverNote> failover_note = {};
    std::string inquiry = {}, bounds_inquiry = {};
    std::map<std::string, BoundsReport> bounds_reports = {};
    std::map<std::string, Heartbeat> members = {};
    std::map<std::string, Chunk> chunks = {};
    std::string damage = {};  // empty unless a record cannot be understood
  };

  Async<kafka::Nothing> read_to_end();
  Async<> read_former_servers();
  Async<> read_moved_topics();
  Async<> read_from(kafka::Leader leader);
  Async<std::optional<kafka::Leader>> find_leader();
  Async<> inquire(const char* key);
  Async<> append(std::vector<codec::Record> records);
  void apply(const codec::Record& record, std::int64_t offset);
  void apply_state(const codec::Record& record, std::int64_t offset);
  Scheduler::Duration silence_of(const Heartbeat& heartbeat) const;
  codec::Record entry(std::string key, std::string value) const;

  Site site_;
  Scheduler& scheduler_;
  InternalTopic topic_;
  kafka::Freshness freshness_ = kafka::Freshness::refreshed;  // of the next lookup of the leader
  Content content_;
  std::optional<Scheduler::Duration> read_at_;
  std::uint64_t progress_ = 0;
  Coalesced<kafka::Nothing> read_;
};

// Awaits `task` until neither it nor the reading of the journal has progressed for `limit`. Returns why it has failed,
// or nothing.
Async<std::string> failure_of(const Journal& journal, Scheduler::Duration limit, Async<> task);

Blob describe_blob(mapping::Term term, std::string name, const std::string& content);

}  // namespace proxy::switching
