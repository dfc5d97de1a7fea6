#pragma once
#include "config/types/mirror.hpp"
#include "proxy/jobs/copy/model/group_selection.hpp"
#include "proxy/jobs/copy/records/topic_record.hpp"

// Which consumer groups concern a mirror.
namespace proxy {

// False if the cluster has no offsets topic, which a request about a group would create.
Async<bool> may_have_groups(kafka::Client& client);

// The patterns of the groups that a command is about, for a topic whose mirror has these options.
std::vector<std::string> groups_for(const config::Mirror& command, const TopicRecord::MirrorOptions& recorded);

// The groups of applications that have members, by the topics that they read.
struct ActiveGroups {
  std::map<std::string, std::set<std::string>> by_topic;
  std::vector<std::string> unchecked;  // why a group is missing

  std::vector<std::string> all() const;
};
Async<ActiveGroups> find_active_groups(kafka::Client& client, std::set<std::string> topics, std::string mirror_group);

}  // namespace proxy
