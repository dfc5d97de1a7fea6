#include "proxy/jobs/copy/admission/survey.hpp"

#include <algorithm>

#include "proxy/checks/permissions.hpp"
#include "proxy/jobs/copy/admission/acl_matching.hpp"
#include "proxy/jobs/copy/model/job.hpp"
#include "proxy/jobs/copy/model/selection.hpp"
#include "proxy/jobs/copy/topics/fence_marks.hpp"

namespace proxy::admission {
namespace {

using kafka::Permission;
using kafka::Permissions;

// A super user lacks nothing. These two exist for topics and for the cluster, and are rarely both granted.
bool shows_refusal(const Permissions& permissions) {
  return permissions.lacks(Permission::alter) || permissions.lacks(Permission::alter_configs);
}

// Only a resource with ACLs can refuse anything where everyone is allowed by default.
Async<bool> is_ordinary_user(kafka::Client& client, const kafka::Acls& acls) {
  constexpr std::size_t names_max = 100;
  std::set<std::string> names;
  for (const auto& acl : acls)
    if (acl.resource == Acl::Resource::topic && names.size() < names_max) names.insert(acl.name);
  auto of_cluster = client.cluster_permissions();
  std::vector<Async<Permissions>> pending;
  pending.reserve(names.size());
  for (const auto& name : names) pending.push_back(client.topic_permissions(name));
  const auto of_topics = co_await gather(std::move(pending));
  const auto cluster = co_await of_cluster;
  co_return cluster.lacks(Permission::cluster_action) || shows_refusal(cluster) ||
      std::ranges::any_of(of_topics, shows_refusal);
}

// Nothing if ACLs cover every topic.
std::optional<std::string> name_without_acls(const ReadAccess& access) {
  for (const char first : std::string_view("0123456789"))
    if (auto name = Stem{{first, '-'}, true}.probe(); !access.has_acls_on(name)) return name;
  return std::nullopt;
}

// What our user may do to a topic without ACLs, anybody may do, unless ours is a super user.
Async<Readers> probe_default(kafka::Client& client, const ReadAccess& access) {
  const auto name = name_without_acls(access);
  if (!name) co_return Readers::unknown;
  const auto permissions = co_await client.topic_permissions(*name);
  if (permissions.lacks(Permission::read)) co_return Readers::restricted;
  if (!permissions.is_known()) co_return Readers::unknown;
  const bool is_ordinary = co_await is_ordinary_user(client, access.acls);
  co_return is_ordinary ? Readers::everybody : Readers::unknown;
}

Async<Authorizer> list_acls(kafka::Client& client, kafka::Acls& acls) {
  if (client.cluster().uses_iam()) co_return Authorizer::external;  // ACLs do not apply to its identities
  try {
    auto listed = co_await client.describe_acls();
    if (!listed) co_return Authorizer::none;
    acls = without_fences(std::move(*listed));
    co_return Authorizer::listed;
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    co_return error.code() == kafka::Code::unsupported_api ? Authorizer::external : Authorizer::unlisted;
  }
}

Async<ReadAccess> survey_access(kafka::Client& client, Readers if_unlisted) {
  ReadAccess access{client.metadata().cluster_id, client.cluster().principal() == anonymous_principal};
  access.authorizer = co_await list_acls(client, access.acls);
  if (access.authorizer == Authorizer::none) co_return access;
  access.without_acls = Readers::restricted;
  access.describe_grant = client.cluster().grant_advice({{"Describe"}, {"--cluster"}});
  if (access.authorizer == Authorizer::unlisted) access.without_acls = if_unlisted;
  if (access.authorizer != Authorizer::listed) co_return access;
  const bool may_allow_everyone = co_await client.may_allow_everyone();
  if (may_allow_everyone) access.without_acls = co_await probe_default(client, access);
  co_return access;
}

// A DENY hides a topic from a user with a wide ACL, and so does another user's ACL where everyone else is allowed.
std::vector<Stem> stems_to_probe(const std::string& pattern, const config::Copy& config, const ReadAccess& access,
                                 const kafka::Metadata& listed) {
  constexpr std::size_t stems_max = 2000;
  auto stems = stems_of(pattern);
  if (stems.empty()) return stems;
  const auto is_known = [&](const Stem& stem) {
    const auto name = stem.probe();
    return name.starts_with("__") || listed.topic(name).partitions() > 0 || matches(config.exclude, name);
  };
  std::erase_if(stems, is_known);
  for (const auto& acl : access.acls) {
    if (acl.resource != Acl::Resource::topic || acl.name == "*" || stems.size() >= stems_max) continue;
    const Stem stem{acl.name, acl.pattern == Acl::Pattern::prefixed};
    if ((stems.empty() || stems.back() != stem) && !is_known(stem) && matches({pattern}, stem.probe()))
      stems.push_back(stem);
  }
  return stems;
}

std::string resource_of(const Stem& stem) {
  if (stem.text.empty()) return preflight::topic_resource("*");
  return preflight::topic_resource(stem.text) + (stem.is_prefix ? " --resource-pattern-type prefixed" : "");
}

Async<Permissions> permissions_on(kafka::Client& client, std::string topic) {
  return client.retry(
      [&client, topic = std::move(topic)](kafka::Freshness) { return client.topic_permissions(topic); });
}

Async<bool> may_describe_group(kafka::Client& client, std::string group) {
  try {
    co_await client.retry([&](kafka::Freshness) { return client.probe_group(group, Permission::describe); });
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    co_return !error.is_authorization_failure();
  }
  co_return true;
}

Async<bool> has_offsets_in(kafka::Client& client, kafka::Group group, const std::set<std::string>& topics) {
  try {
    const auto offsets = co_await client.group_offsets(group);
    co_return std::ranges::any_of(*offsets, [&](const auto& entry) { return topics.contains(entry.first.topic); });
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    co_return false;
  }
}

// The first share group of a cluster creates that topic. Asking for it costs less than a list of all groups.
Async<bool> may_have_share_groups(kafka::Client& cluster) {
  try {
    co_await cluster.topic("__share_group_state", kafka::Freshness::cached);
  } catch (const kafka::Error& error) {
    co_return error.code() != kafka::Code::unknown_topic_or_partition;
  }
  co_return true;
}

Async<> add_share_topics(kafka::Client& cluster, kafka::Group group, std::set<std::string>& topics) {
  try {
    auto used = co_await cluster.share_group_topics(group);
    topics.merge(used);
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
  }
}

}  // namespace

Async<ReadAccess> survey_source(kafka::Client& source) {
  return source.retry([&source](kafka::Freshness) { return survey_access(source, Readers::restricted); });
}

Async<ReadAccesses> survey_readers(kafka::Client& source, kafka::Client& destination) {
  ReadAccesses both;
  both.source = co_await survey_source(source);
  if (both.source.is_anonymous && both.source.authorizer == Authorizer::none) co_return both;  // all is public
  both.destination =
      co_await destination.retry([&](kafka::Freshness) { return survey_access(destination, Readers::unknown); });
  co_return both;
}

Async<std::map<std::string, HiddenTopics>> survey_hidden_topics(kafka::Client& source, const config::Copy& config,
                                                                const ReadAccess& access) {
  struct Probe {
    std::string pattern;
    Stem stem;
    Async<Permissions> permissions;
  };
  std::vector<Probe> probes;
  if (access.authorizer != Authorizer::none)
    for (const auto& pattern : config.topics)
      for (const auto& stem : stems_to_probe(pattern, config, access, source.metadata()))
        probes.push_back({pattern, stem, permissions_on(source, stem.probe())});
  // Where everyone is allowed, nothing is refused on a topic without ACLs.
  bool may_allow_everyone = false;
  if (access.authorizer == Authorizer::unlisted && !probes.empty()) {
    const auto unrelated = co_await permissions_on(source, Stem{"0-", true}.probe());
    may_allow_everyone = !unrelated.is_hidden && !shows_refusal(unrelated);
  }
  std::map<std::string, HiddenTopics> hidden;
  for (auto& probe : probes) {
    const auto permissions = co_await probe.permissions;
    if (permissions.is_hidden && !hidden.contains(probe.pattern))
      hidden[probe.pattern] = {probe.stem,
                               source.cluster().grant_advice({{"Read", "DescribeConfigs"}, {resource_of(probe.stem)}})};
    if (may_allow_everyone && probe.stem.is_prefix)
      hidden.try_emplace(probe.pattern, probe.stem, access.describe_grant, false);
  }
  co_return hidden;
}

Async<GroupVisibility> survey_group_visibility(kafka::Client& source, GroupChoice choice) {
  GroupVisibility seen;
  if (std::ranges::all_of(choice.patterns, [](const auto& pattern) { return stems_of(pattern).empty(); }))
    co_return seen;
  auto describing = may_describe_group(source, "any-application-group");
  const auto cluster = co_await permissions_on(source, "");
  seen.may_list_all = !cluster.is_hidden;
  seen.may_describe_other = co_await describing;
  seen.cluster_grant = source.cluster().grant_advice({{"Describe"}, {"--cluster"}});
  seen.groups_grant = source.cluster().grant_advice({{"Describe"}, {preflight::group_resource("*")}});
  if (seen.may_list_all) co_return seen;
  std::vector<std::pair<std::string, Async<bool>>> probes;
  for (const auto& pattern : choice.patterns)
    for (const auto& stem : stems_of(pattern)) probes.emplace_back(pattern, may_describe_group(source, stem.probe()));
  for (auto& probe : probes) {
    const bool is_allowed = co_await probe.second;
    if (!is_allowed) seen.denied.insert(probe.first);
  }
  co_return seen;
}

Async<UnmatchedGroups> survey_unmatched_groups(kafka::Client& source, GroupChoice choice,
                                               std::set<std::string> topics) {
  UnmatchedGroups unmatched;
  if (choice.patterns.empty() || std::ranges::contains(choice.patterns, ".*")) co_return unmatched;
  auto listing = co_await source.list_groups();
  if (!listing.errors.empty()) throw kafka::Error(listing.errors.front());
  auto& groups = listing.groups;
  std::erase_if(groups, [&](const kafka::Group& one) {
    return one.id == choice.own_group || one.id.starts_with(mirror_group_prefix);
  });
  for (const auto& pattern : choice.patterns) {
    const std::vector alone{pattern};
    if (std::ranges::none_of(groups, [&](const kafka::Group& one) { return matches(alone, one.id); }))
      unmatched.patterns.push_back(pattern);
  }
  if (unmatched.patterns.empty()) co_return unmatched;
  std::map<std::string, Async<bool>> pending;
  for (const auto& group : groups)
    if (!matches(choice.patterns, group.id)) pending[group.id] = has_offsets_in(source, group, topics);
  for (auto& entry : pending) {
    const bool has_offsets = co_await entry.second;
    if (has_offsets) unmatched.unselected.insert(entry.first);
  }
  co_return unmatched;
}

Async<std::set<std::string>> survey_share_topics(kafka::Client& cluster) {
  std::set<std::string> topics;
  const bool may_have_some = co_await may_have_share_groups(cluster);
  if (!may_have_some) co_return topics;
  const auto listing = co_await cluster.list_groups();
  std::vector<Async<>> pending;
  for (const auto& group : listing.groups)
    if (group.type == kafka::GroupType::share) pending.push_back(add_share_topics(cluster, group, topics));
  for (auto& one : pending) co_await one;
  co_return topics;
}

}  // namespace proxy::admission
