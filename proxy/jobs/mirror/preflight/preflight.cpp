#include "proxy/jobs/mirror/preflight/preflight.hpp"

#include <fmt/format.h>

#include "config/config.hpp"
#include "config/patterns.hpp"
#include "proxy/checks/permissions.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/reading/concurrency.hpp"
#include "proxy/jobs/mirror/assessment/findings.hpp"
#include "proxy/jobs/mirror/assessment/standing.hpp"
#include "proxy/jobs/mirror/assessment/survey.hpp"
#include "proxy/kafka/client/security_types.hpp"

namespace proxy::preflight {
namespace {

using enum Severity;
using kafka::Permission;
using kafka::Use;

constexpr const char* cluster_resource = "--cluster";

class MirrorCheck {
 public:
  MirrorCheck(const config::Mirror& config, kafka::Client& source, kafka::Client& destination)
      : config_(config), source_{source}, destination_{destination} {}

  Async<MirrorReport> run() {
    auto pending = report_failure(connect(destination_, Use::write), report_);
    co_await report_failure(connect(source_, Use::read), report_);
    co_await pending;
    report_.names_admin_file =
        source_.client.cluster().advises_admin_file() || destination_.client.cluster().advises_admin_file();
    report_.has_source = source_.is_usable;
    if (source_.is_usable) select();
    if (source_.is_usable && destination_.is_usable)
      clusters_.emplace(config_, source_.client, destination_.client, [] { return std::optional<std::uint64_t>(); });
    if (destination_.is_usable) co_await report_failure(check_internal_topics(), report_);

    std::vector<Async<>> checks;
    if (destination_.is_usable) checks.push_back(check_destination_cluster());
    if (config_.acls) checks.push_back(check_acl_sync());
    if (source_.is_usable) {
      if (config_.quotas) checks.push_back(check_source_quotas());
      checks.push_back(check_topics());
      checks.push_back(check_record_formats(source_.client, report_));
      if (clusters_ && same_cluster().empty()) checks.push_back(assess_copies());
      co_await check_unmatched();
      checks.push_back(check_own_group());
      if (!config_.groups.empty()) checks.push_back(check_groups());
    }
    for (auto& check : checks) co_await report_failure(std::move(check), report_);
    std::erase_if(report_.selection.topics, [this](const SelectedTopic& one) { return returning_.contains(one.name); });
    source_.acls.report(source_.client, report_);
    destination_.acls.report(destination_.client, report_);
    co_return report_;
  }

 private:
  struct Side {
    kafka::Client& client;
    MissingAcls acls = {};
    bool is_usable = false;
  };

  Async<> connect(Side& side, Use use) {
    co_await side.client.refresh_metadata();
    auto apis = side.client.connect(use);
    const auto brokers = side.client.metadata().brokers;
    const auto unusable = co_await check_brokers(side.client, brokers, report_);
    side.is_usable = unusable.size() < brokers.size();
    if (!side.is_usable) throw FatalError("no broker of the " + side.client.cluster().role() + " is usable");
    co_await apis;
  }

  std::string same_cluster() const {
    return same_cluster_problem(config_, source_.client.metadata(), destination_.client.metadata());
  }

  void select() {
    report_.selection = select_topics(config_, source_.client.metadata(), destination_.client.metadata());
    for (const auto& topic : report_.selection.topics) topic_names_.insert(topic.name);
    for (const auto& name : report_.selection.reserved)
      report_.add(found::reserved, problem, {name}, "its name at the destination is reserved",
                  text_of(remedies::avoid_name, config_.origin));
    if (!same_cluster().empty()) report_.add(found::same_cluster, problem, {}, same_cluster());
  }

  // Brokers do not list a topic that may not be described.
  Async<> check_unmatched_topic(std::string name) {
    const auto permissions = co_await source_.client.topic_permissions(name);
    has_hidden_topics_ = has_hidden_topics_ || permissions.is_hidden;
    require_at_source(name, permissions);
    const SelectedTopic topic{name, config_.topic_prefix + name};
    if (destination_.is_usable) co_await require_at_destination(topic);
  }

  Async<> check_unmatched() {
    std::vector<Async<>> checks;
    for (const auto& pattern : report_.selection.unmatched)
      if (const auto name = config::as_topic_name(pattern)) checks.push_back(check_unmatched_topic(*name));
    for (auto& check : checks) co_await report_failure(std::move(check), report_);
  }

  void require_at_source(const std::string& topic, const kafka::Permissions& permissions) {
    source_.acls.require({problem, "to read the topics", {Permission::read, Permission::describe_configs}},
                         topic_resource(topic), permissions);
  }

  Async<> require_at_destination(const SelectedTopic& topic) {
    const auto permissions =
        co_await permissions_to_own(destination_.client, destination_.acls, topic.destination_name);
    MissingAcls::Need now{problem,
                          "to write the copies",
                          {Permission::create, Permission::read, Permission::write, Permission::describe_configs}};
    MissingAcls::Need later{warning,
                            "to follow the source's settings, log start and partition count",
                            {Permission::alter_configs, Permission::remove}};
    const bool must_grow = permissions.exists && topic.destination_partitions < topic.partitions;
    (must_grow ? now : later).operations.push_back(Permission::alter);
    destination_.acls.require(now, topic_resource(topic.destination_name), permissions);
    destination_.acls.require(later, topic_resource(topic.destination_name), permissions);
  }

  void check_leaders(const kafka::Client& client, const SelectedTopic& topic) {
    const auto& metadata = client.metadata();
    const auto listed = metadata.topics.find(topic.name);
    if (listed == metadata.topics.end()) return;
    const auto offline = std::ranges::count_if(
        listed->second.leaders, [&](const auto& leader) { return !metadata.brokers.contains(leader.node); });
    if (offline > 0)
      report_.add(found::unavailable, problem, {topic.name},
                  fmt::format("partitions without a leader at the {}: {}", client.cluster().role(), offline));
  }

  Async<std::monostate> check_topic(const SelectedTopic& topic) {
    if (topic.partitions == 0)
      report_.add(found::unavailable, failure, {topic.name}, "the source reports no partitions");
    check_leaders(source_.client, topic);
    const auto permissions = co_await source_.client.topic_permissions(topic.name);
    require_at_source(topic.name, permissions);
    if (clusters_ && same_cluster().empty()) co_await require_at_destination(topic);
    co_return std::monostate();
  }

  Async<> check_topics() {
    const auto& topics = report_.selection.topics;
    verification::JobPool<std::monostate> jobs(source_.client.scheduler(), topics.size(),
                                               [&](std::size_t i) { return check_topic(topics[i]); });
    for (std::size_t i = 0; i < topics.size(); ++i) co_await report_failure(jobs.result(i), report_);
  }

  Async<> check_internal_topics() {
    std::vector topics{&records_topic, &report_topic};
    if (!config_.groups.empty()) topics.push_back(&journal_topic);
    if (config_.acls || config_.quotas) topics.push_back(&ledger_topic);
    std::vector<Async<kafka::Permissions>> pending;
    pending.reserve(topics.size());
    for (const auto make : topics)
      pending.push_back(permissions_to_own(destination_.client, destination_.acls, make(destination_.client).name()));
    const auto all = co_await gather(std::move(pending));
    const MissingAcls::Need need{
        config_.acls || config_.quotas ? problem : warning,
        "for the mirror's internal topics, which status, promote, failover and ACL and quota sync use",
        {Permission::create, Permission::read, Permission::write}};
    for (const auto& permissions : all)
      destination_.acls.require(need, "--topic __mirrorpid_ --resource-pattern-type prefixed", permissions);
    for (std::size_t i = 0; i < topics.size(); ++i) {
      if (all[i].exists || all[i].lacks(Permission::create)) continue;
      auto topic = topics[i](destination_.client);
      try {
        co_await topic.create(kafka::AdminMode::validate_only);
      } catch (const kafka::Error& error) {
        if (error.code() == kafka::Code::no_response) throw;
        report_.add(found::own_topic_refused, problem, {},
                    fmt::format("the destination refuses the mirror's topic {}: {}", topic.name(), error.what()),
                    "Allow it in the cluster's policy, or create it as the manual's page on permissions describes");
      }
    }
  }

  // A finding about several topics is repeated for each, as the JSON has a row per topic.
  Async<> assess_copies() {
    const assessment::Request request{config_, assessment::Purpose::preflight};
    const auto facts = co_await assessment::survey(request, source_.client, destination_.client);
    const auto findings = assess(facts);
    for (const auto& topic : facts.topics)
      if (const auto standing = standing_of(facts, topic);
          standing == assessment::Standing::returning || standing == assessment::Standing::original)
        returning_.insert(topic.topic.name);
    for (auto finding : findings.all()) {
      for (const auto& subject : std::exchange(finding.subjects, {})) {
        finding.subjects = {subject};
        report_.findings.add(finding);
      }
    }
  }

  Async<> check_own_group() {
    const auto group = clusters_ ? clusters_->group : config_.group;
    if (group.empty()) co_return;
    co_await check_coordinator(source_.client, group, report_);
    if (co_await source_.acls.is_denied(source_.client.probe_group(group, Permission::read)))
      source_.acls.add({problem, "for the mirror's own consumer group", {Permission::read}}, group_resource(group));
    const auto foreign = co_await foreign_group_problem(source_.client, config_);
    if (!foreign.empty()) report_.add(found::foreign_group, problem, {}, foreign);
  }

  // The default also selects the groups of tomorrow.
  std::string synced_groups(const std::string& one) const {
    return group_resource(config_.has_default_groups ? "*" : one);
  }

  Async<> check_group(kafka::Group group) {
    std::shared_ptr<const kafka::GroupOffsets> offsets;
    try {
      offsets = co_await source_.client.group_offsets(group);
    } catch (const kafka::Error& error) {
      if (error.is_authorization_failure())
        source_.acls.add({problem, "to sync group offsets", {Permission::describe}}, synced_groups(group.id));
      else
        report_.add(found::group_unchecked, error.code() == kafka::Code::unsupported_api ? warning : problem,
                    {group.id}, error.what());
    }
    const auto is_selected = [this](const auto& entry) { return topic_names_.contains(entry.first.topic); };
    const bool is_named = std::ranges::any_of(
        config_.groups, [&](const std::string& pattern) { return config::as_topic_name(pattern) == group.id; });
    const bool is_unrelated =
        offsets && !offsets->empty() && !has_hidden_topics_ && std::ranges::none_of(*offsets, is_selected);
    if (is_named || !is_unrelated) co_await check_destination_group(group.id);
  }

  Async<> check_destination_group(std::string group) {
    if (!destination_.is_usable) co_return;
    if (co_await destination_.acls.is_denied(destination_.client.probe_group(group, Permission::read)))
      destination_.acls.add({problem, "to sync group offsets", {Permission::read}}, synced_groups(group));
  }

  // Brokers do not list a group that may not be described either.
  Async<> check_unmatched_group(std::string pattern) {
    const auto name = config::as_topic_name(pattern);
    if (!name) {
      report_.add(found::no_groups, warning, {},
                  "the source lists no group that matches " + pattern + "; it lists only those with a Describe ACL");
      co_return;
    }
    if (co_await source_.acls.is_denied(source_.client.probe_group(*name, Permission::describe)))
      source_.acls.add({problem, "to sync group offsets", {Permission::describe}}, group_resource(*name));
    else
      report_.add(found::no_groups, warning, {}, "the source lists no group that matches " + pattern);
    co_await check_destination_group(*name);
  }

  Async<> check_groups() {
    const auto listing = co_await source_.client.list_groups();
    for (const auto& error : listing.errors) report_.add_error(error, problem, error.what());
    auto unmatched = config_.has_default_groups ? std::vector<std::string>() : config_.groups;
    std::vector<Async<>> checks;
    for (const auto& group : listing.groups) {
      const bool is_mirror = group.id.starts_with(mirror_group_prefix) || group.id == config_.group;
      if (is_mirror || !matches(config_.groups, group.id)) continue;
      std::erase_if(unmatched, [&](const std::string& pattern) { return matches({pattern}, group.id); });
      checks.push_back(check_group(group));
    }
    for (const auto& pattern : unmatched) checks.push_back(check_unmatched_group(pattern));
    for (auto& check : checks) co_await report_failure(std::move(check), report_);
  }

  // Returns false if the cluster is known to have no authorizer.
  static Async<bool> check_authorizer(Side& side, Permission operation) {
    if (!side.is_usable) co_return true;
    const auto permissions = co_await side.client.cluster_permissions();
    if (!side.acls.require({problem, "to sync ACLs", {operation}}, cluster_resource, permissions)) co_return true;
    const auto acls = co_await side.client.describe_acls();
    co_return acls.has_value();
  }

  Async<> check_acl_sync() {
    const bool at_source = co_await check_authorizer(source_, Permission::describe);
    const bool at_destination = co_await check_authorizer(destination_, Permission::alter);
    if (!at_source)
      report_.add(found::no_authorizer, warning, {}, "the source has no authorizer, so there are no ACLs to sync");
    else if (!at_destination)
      report_.add(found::no_authorizer, problem, {}, "the destination has no authorizer",
                  "set authorizer.class.name there, or do not sync ACLs");
  }

  Async<> check_source_quotas() {
    if (co_await source_.acls.is_denied(source_.client.describe_quotas()))
      source_.acls.add({problem, "to sync quotas", {Permission::describe_configs}}, cluster_resource);
  }

  Async<> check_destination_cluster() {
    auto& client = destination_.client;
    const auto features = co_await client.platform_features();
    for (const auto& line : assessment::describe_missing_apis(features))
      report_.add(found::missing_api, warning, {}, line);
    if (!features.has_markers) report_.marker_obstacle = "the destination takes no markers";
    report_.abilities = {features.has_delete_records, features.has_delete_records && features.has_markers};
    const auto permissions = co_await client.cluster_permissions();
    if (config_.quotas) {
      // Without Describe on the cluster, the broker does not say whether AlterConfigs is allowed.
      const bool denied = co_await destination_.acls.is_denied(client.describe_quotas());
      if (permissions.is_hidden && !denied)
        destination_.acls.add({warning, "to check the ACL for quota sync", {Permission::describe}}, cluster_resource);
      else
        destination_.acls.require({problem, "to sync quotas", {Permission::alter_configs}}, cluster_resource,
                                  permissions);
    }
    if (!features.has_markers || !permissions.lacks(Permission::cluster_action)) co_return;
    // Whether Alter suffices depends on the broker's version. Partition -1 cannot exist, so nothing is written.
    if (!co_await destination_.acls.is_denied(
            client.write_markers({records_topic_name, -1}, {client.metadata().controller}, {0, 0, 0, 0, 1}, nullptr)))
      co_return;
    report_.marker_obstacle = "the ACL for markers is missing";
    MissingAcls::Need need{warning,
                           "for the markers that fill offset gaps in transactional and compacted topics",
                           {Permission::cluster_action}};
    if (permissions.lacks(Permission::alter)) {
      need.purpose += " (ClusterAction instead of Alter before Kafka 3.8)";
      need.operations = std::vector{Permission::alter};
    }
    destination_.acls.add(need, cluster_resource);
  }

  const config::Mirror& config_;
  Side source_, destination_;
  std::optional<MirrorClusters> clusters_;  // if both are usable
  std::set<std::string> topic_names_;       // of the selection
  std::set<std::string> returning_;         // those of them that the mirror leaves out
  bool has_hidden_topics_ = false;          // the source withholds their group offsets too
  MirrorReport report_;
};

}  // namespace

Async<MirrorReport> check_mirror(const config::Mirror& config, kafka::Client& source, kafka::Client& destination) {
  MirrorCheck check(config, source, destination);
  co_return co_await check.run();
}

}  // namespace proxy::preflight
