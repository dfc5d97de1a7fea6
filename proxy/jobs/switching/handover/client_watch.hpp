#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "proxy/jobs/mirror/cutover/run.hpp"
#include "proxy/jobs/switching/journal/journal.hpp"
#include "proxy/relay/filters/switch/client_report.hpp"

// Compares the clients that the brokers know with those that the instances see.
namespace proxy::switching {

struct ActiveGroup {
  kafka::Group group;
  kafka::GroupDescription description;
};

// For messages.
std::string name_of(const kafka::GroupMember& member, const kafka::Group& group);

// The instances' answers to an inquiry.
struct InstanceReports {
  std::vector<Member> instances = {};
  std::set<std::string> silent = {};  // the names of those that send heartbeats, but have not answered
  ClientReport seen = {};

  // Whether `seen` has all clients of the proxy.
  bool is_seen_whole() const;
};

struct ClientFacts : InstanceReports {
  std::vector<ActiveGroup> groups = {};

  // By member id, for messages.
  std::map<std::string, std::string> unseen_members() const;
  // The topics with a producer that no instance has seen.
  std::set<std::string> bypassed_topics() const;
};

// These two append an inquiry to the active cluster's journal, and change nothing else.
Async<InstanceReports> inquire(Journal& active);
Async<ClientFacts> look_at_clients(Journal& active);

// Without the mirror's groups. Throws unless every broker responds.
Async<std::vector<kafka::Group>> list_application_groups(kafka::Client& client);
// Those of them that have members.
Async<std::vector<ActiveGroup>> find_application_groups(kafka::Client& client);
Async<std::vector<kafka::ProducerState>> describe_producers(kafka::Client& client, TopicPartition partition);

}  // namespace proxy::switching
