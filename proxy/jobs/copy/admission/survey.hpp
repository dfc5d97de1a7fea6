#pragma once
#include "proxy/jobs/copy/admission/readers.hpp"
#include "proxy/jobs/copy/admission/selection_rules.hpp"
#include "proxy/kafka/client/client.hpp"

// The requests that gather an admission's facts. None changes anything, and each has its retries.
namespace proxy::admission {

Async<ReadAccess> survey_source(kafka::Client& source);
Async<ReadAccesses> survey_readers(kafka::Client& source, kafka::Client& destination);

// By pattern. The client must have listed its topics.
Async<std::map<std::string, HiddenTopics>> survey_hidden_topics(kafka::Client& source, const config::Copy& config,
                                                                const ReadAccess& access);

Async<GroupVisibility> survey_group_visibility(kafka::Client& source, GroupChoice choice);
// Throws while a broker does not list its groups.
Async<UnmatchedGroups> survey_unmatched_groups(kafka::Client& source, GroupChoice choice, std::set<std::string> topics);

// Those that the share groups use which our user may describe.
Async<std::set<std::string>> survey_share_topics(kafka::Client& cluster);

}  // namespace proxy::admission
