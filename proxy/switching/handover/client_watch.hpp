#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "proxy/filters/switch/client_report.hpp"
#include "proxy/mirror/cutover/run.hpp"
#include "proxy/switching/journal/journal.hpp"

// Compares the clients that the brokers know with those that the instances see.
namespace proxy::switching {

struct ActiveGroup {
  kafka::Group group;
  kafka::GroupDescription description;
};

// For messages.
std::string name_of(const kafka::GroupMember& member, const kafka::Group& group);

struct ClientFacts {
  std::vector<Member> instances = {};
  std::set<std::string> silent = {};  // the names of those that send heartbeats, but have not answered
  ClientReport seen = {};
  std::vector<ActiveGroup> groups = {};
  std::map<std::string, std::set<std::int64_t>> writers = {};  // by topic: producers that an instance must have seen
  kafka::LowestVersions source_versions = {}, target_versions = {};

  // Whether `seen` has all clients of the proxy.
  bool is_seen_whole() const;
  // By member id, for messages.
  std::map<std::string, std::string> unseen_members() const;
};

class ClientWatch {
 public:
  ClientWatch(Journal& source, kafka::Client& target) : source_(source), target_(target) {}

  // It appends an inquiry to the journal, and changes nothing else.
  Async<ClientFacts> look(cutover::Topics topics);

 private:
  using Sample = std::map<std::pair<TopicPartition, std::int64_t>, kafka::ProducerState>;

  Async<ClientFacts> look_once(const cutover::Topics& topics);
  Async<> sample(TopicPartition partition, Sample& into);
  Async<> inquire(ClientFacts& facts);

  Journal& source_;
  kafka::Client& target_;
  Sample last_sample_;
  std::int64_t sampled_at_ = 0;
};

// Without the mirror's groups. Throws unless every broker responds.
Async<std::vector<kafka::Group>> list_application_groups(kafka::Client& client);
// Those of them that have members.
Async<std::vector<ActiveGroup>> find_application_groups(kafka::Client& client);
Async<std::vector<kafka::ProducerState>> describe_producers(kafka::Client& client, TopicPartition partition);

}  // namespace proxy::switching
