#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "config/config.hpp"
#include "proxy/base/coalesced.hpp"
#include "proxy/mirror/lifecycle/internal_topic.hpp"
#include "proxy/switching/state.hpp"

namespace proxy::switching {

// One of the clusters between which clients move.
struct Site {
  kafka::Client& client;
  config::Mirror mirror;  // that copies from it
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
  Async<> erase(std::vector<std::string> keys);
  // Writes the chunks that are missing.
  Async<> store(Blob blob, std::string content);

  // ---- As last read
  bool is_read() const { return read_at_.has_value(); }
  const std::optional<State>& state() const { return content_.state; }
  const mapping::TopicId& topic_id() const { return content_.topic_id; }
  // Empty unless a record cannot be understood.
  const std::string& damage() const { return content_.damage; }
  // Nothing if a chunk is missing or wrong.
  std::optional<std::string> find(const Blob& blob) const;
  bool has(const Blob& blob) const;
  // Those that had a heartbeat within `silence` before the last read, as far as this reader can tell. One that has
  // left is not among them.
  std::vector<Member> members(Scheduler::Duration silence) const;
  // The keys of members that are long gone, and of blobs that no state needs any more.
  std::vector<std::string> garbage() const;

  static std::string key_of(const Member& member) { return "member/" + member.id; }

 private:
  struct Sighting {
    Member member;
    Scheduler::Duration at;  // uptime
  };

  struct Content {
    mapping::TopicId topic_id = {};
    std::int64_t offset = -1;  // the next one to read; -1: the log start
    std::optional<State> state = {};
    std::map<std::string, Sighting> members = {};
    std::map<std::string, std::string> chunks = {};
    std::string damage = {};
  };

  Async<kafka::Nothing> read_to_end();
  Async<> read_from(kafka::Leader leader);
  Async<std::optional<kafka::Leader>> find_leader();
  Async<> append(std::vector<codec::Record> records);
  void apply(const codec::Record& record, std::int64_t offset);
  codec::Record record(std::string key, std::string value) const;

  Site site_;
  Scheduler& scheduler_;
  InternalTopic topic_;
  kafka::Freshness freshness_ = kafka::Freshness::refreshed;  // of the next lookup of the leader
  Content content_;
  std::optional<Scheduler::Duration> read_at_;  // the uptime at which the last complete read began
  Coalesced<kafka::Nothing> read_;
};

Blob describe_blob(mapping::Term term, std::string name, const std::string& content);

}  // namespace proxy::switching
