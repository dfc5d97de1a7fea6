#include "proxy/mirror/readiness/assessment.hpp"

#include <fmt/format.h>

#include "proxy/base/finally.hpp"
#include "proxy/mirror/cutover/claim.hpp"
#include "proxy/mirror/readiness/topic_check.hpp"

namespace proxy::readiness {
namespace {

using namespace std::chrono_literals;

constexpr auto source_timeout = 6s, measurement_timeout = 60s;

// The topics whose mirrors share a group and select the same consumer groups.
struct Cohort {
  config::Mirror config;
  std::vector<SelectedTopic> topics = {};
};

class Assessor {
 public:
  Assessor(const config::Mirror& config, kafka::Client& source, kafka::Client& destination, Probe probe)
      : config_(config),
        scheduler_(source.scheduler()),
        source_(source),
        destination_(destination),
        probe_(std::move(probe)),
        shared_{result_, records_, reports_, verification::ReadBudget(scheduler_), Semaphore(scheduler_, 512)} {}

  Async<Assessment> run() {
    auto contact = contact_source();
    reports_ = co_await load_last_known(destination_);
    records_ = co_await load_current_records(destination_, config_.name);
    auto failure = co_await contact;
    if (failure.empty()) failure = co_await measure_while_reachable();
    if (!failure.empty()) {
      result_ = {};
      recall_topics(failure);
    }
    std::list<Async<>> pending;
    for (auto& [name, topic] : result_.topics) {
      const auto* record = record_of(records_, topic.destination_name);
      if (record == nullptr || !record->is_copied() || topic.state == "diverged") continue;
      for (std::size_t i = 0; i < topic.partitions.size(); ++i)
        if (!topic.partitions[i].source_end)
          pending.push_back(recall_lag({name, static_cast<std::int32_t>(i)}, topic.partitions[i]));
    }
    for (auto& one : pending) co_await one;
    note_promoted_topics();
    result_.timestamp = scheduler_.timestamp();
    co_return std::move(result_);
  }

 private:
  // ---- With the source

  Async<> probe(config::HostPort server, bool& has_responded) {
    co_await probe_(server);
    has_responded = true;
  }

  // The failure, or empty if the source responds. The client tries one server at a time, and one that hangs must not
  // pass for the loss of the cluster, so a slow request makes it probe all of them.
  Async<std::string> contact_source() {
    const auto began_at = scheduler_.now();
    auto request = source_.refresh_metadata();
    bool has_responded = false;
    std::list<Async<>> probes;
    while (!request.is_done() && !has_responded) {
      if (scheduler_.now() > began_at + source_timeout)
        co_return fmt::format("no response within {} s", source_timeout.count());
      if (probes.empty() && scheduler_.now() > began_at + source_timeout / 3) {
        for (const auto& server : config_.source.bootstrap_servers) probes.push_back(probe(server, has_responded));
        for (const auto& broker : source_.metadata().brokers) probes.push_back(probe(broker.second, has_responded));
      }
      co_await scheduler_.sleep(20ms);
    }
    try {
      co_await request;
      co_return "";
    } catch (const kafka::Error& error) {
      if (error.code() == kafka::Code::authentication_failed || !error.is_retriable()) throw;
      co_return error.what();
    }
  }

  // Requests have long timeouts and retries, so a source that fails meanwhile is noticed by polling its metadata.
  Async<std::string> measure_while_reachable() {
    const auto deadline = scheduler_.now() + measurement_timeout;
    auto measurement = measure();
    while (!measurement.is_done() && scheduler_.now() < deadline) {
      co_await scheduler_.wait(measured_, scheduler_.now() + 2s);
      if (measurement.is_done()) break;
      const auto failure = co_await contact_source();
      if (!failure.empty()) co_return failure;
    }
    if (measurement.is_done())
      measurement.result();
    else
      result_.reasons.add("unchecked", "",
                          fmt::format("the checks did not finish within {} s", measurement_timeout.count()),
                          "Check that every broker of both clusters responds.");
    co_return "";
  }

  Async<> measure() {
    const Finally notify([this] { measured_.notify(); });
    if (source_.metadata().cluster_id == destination_.metadata().cluster_id && config_.topic_prefix.empty())
      throw std::invalid_argument("--from and --to are the same cluster: each topic would be compared with itself");
    const auto selection = select_topics(config_, source_.metadata(), destination_.metadata());
    for (const auto& pattern : selection.unmatched)
      result_.reasons.add("unmatched", pattern, "the source has no topic that matches",
                          "Check the pattern, --exclude and the Describe ACL.");
    for (const auto& name : selection.reserved)
      result_.reasons.add("missing", name, "its name at the destination is reserved",
                          "Exclude it, or use another prefix.");
    auto pending = may_have_groups(source_);
    co_await unless_failing("the source's topic records", load_source_records());
    co_await unless_failing("unlisted topics", check_unlisted_sources());
    has_groups_ = co_await pending;
    const auto cohorts = add_topics(selection.topics);
    if (cohorts.empty()) co_return;
    result_.instances = 0;
    std::list<Async<>> checks;
    for (const auto& cohort : cohorts) checks.push_back(check_cohort(cohort));
    checks.push_back(unless_failing("ACLs and quotas", check_access(cohorts)));
    for (auto& check : checks) co_await check;
  }

  Async<> unless_failing(const char* subject, Async<> check) {
    try {
      co_await check;
    } catch (const std::runtime_error& error) {
      result_.reasons.add("unchecked", subject, error.what());
    }
  }

  Async<> check_unlisted_sources() {
    const auto unlisted = unlisted_sources(config_, records_, source_.metadata(), destination_.metadata());
    const auto hidden = co_await hidden_topics(source_, unlisted);
    for (const auto& name : hidden)
      result_.reasons.add("unchecked", name, "it has a copy, but may not be described at the source",
                          "Grant Describe, or exclude it.");
  }

  Async<> load_source_records() { source_records_ = co_await load_current_records(source_, config_.name); }

  bool is_promoted_back(const std::string& source_topic) const {
    const auto* here = record_of(records_, config_.topic_prefix + source_topic);
    const auto* there = record_of(source_records_, source_topic);
    return here != nullptr && there != nullptr && cutover::is_superseded(*here, *there);
  }

  bool is_copied_back(const std::string& source_topic) const {
    const auto* record = record_of(source_records_, source_topic);
    return record != nullptr && record->is_copied() && record->source_cluster_id == destination_.metadata().cluster_id;
  }

  // The command's options win over those that the topic's mirror recorded.
  std::vector<Cohort> add_topics(const std::vector<SelectedTopic>& topics) {
    std::erase_if(records_, [this](const auto& entry) {
      return entry.second && entry.second->is_synced() &&
             entry.second->source_cluster_id != source_.metadata().cluster_id;
    });
    std::vector<Cohort> cohorts;
    for (const auto& topic : topics) {
      const auto* record = record_of(records_, topic.destination_name);
      if (record == nullptr && is_copied_back(topic.name)) {
        returning_.push_back(topic.name);
        continue;
      }
      if (!add_topic(result_, topic, records_)) continue;
      auto options = record != nullptr ? record->mirror : TopicRecord::MirrorOptions();
      if (!config_.group.empty()) options.group = config_.group;
      if (!config_.groups.empty()) options.groups = config_.groups;
      auto cohort = std::ranges::find_if(cohorts, [&](const Cohort& one) {
        return one.config.group == options.group && one.config.groups == options.groups;
      });
      if (cohort == cohorts.end()) cohort = cohorts.insert(cohort, {config_});
      cohort->config.group = options.group;
      cohort->config.groups = options.groups;
      cohort->config.acls |= options.acls;
      cohort->config.quotas |= options.quotas;
      cohort->topics.push_back(topic);
    }
    return cohorts;
  }

  Async<std::optional<std::vector<kafka::GroupMember>>> find_instances(const std::string& group) {
    std::vector<kafka::GroupMember> members;
    try {
      if (has_groups_) members = co_await source_.members(group);
    } catch (const kafka::Error& error) {
      result_.reasons.add("unchecked", "the mirror's instances", error.what());
      result_.instances.reset();
      co_return std::nullopt;
    }
    if (result_.instances && counted_groups_.insert(group).second) *result_.instances += members.size();
    co_return members;
  }

  Async<> check_cohort(const Cohort& cohort) {
    MirrorClusters clusters(cohort.config, source_, destination_, nullptr);
    const auto members = co_await find_instances(clusters.group);
    std::list<TopicCheck> topics;
    std::list<Async<>> checks;
    for (const auto& topic : cohort.topics) {
      const auto may_copy = [&](const kafka::GroupMember& one) {
        return !one.topics || one.topics->contains(topic.name);
      };
      const bool may_be_running = !members || std::ranges::any_of(*members, may_copy);
      if (members) add_older_instances(result_, older_instances(*members, topic.name));
      if (!may_be_running)
        result_.notes.add("not_running", topic.name, "no mirror is running, so new records and commits are not copied");
      checks.push_back(topics.emplace_back(shared_, clusters, topic, may_be_running).run());
    }
    checks.push_back(unless_failing("group offsets", check_groups(cohort, !members || !members->empty())));
    for (auto& check : checks) co_await check;
  }

  Async<> check_groups(const Cohort& cohort, bool may_be_running) {
    std::set<std::string> topics;
    for (const auto& topic : cohort.topics) topics.insert(topic.name);
    auto pending = compare_live_groups(cohort.config, source_, destination_, topics, may_be_running ? patience : 0s);
    const auto found = co_await pending;
    for (const auto& topic : topics) {
      if (cohort.config.groups.empty())
        result_.notes.add("no_groups", topic, "no group offsets are synced or compared",
                          "Select groups with --groups.");
      else if (found.groups.empty())
        result_.notes.add("no_groups", topic, "no selected group has offsets at the source");
    }
    for (const auto& one : found.differences) {
      if (one.destination > one.source)
        result_.reasons.add(
            "group_ahead", one.group, "the group is ahead at the destination, and would skip records",
            "Stop its consumers at the destination and delete the group there; a mirror then syncs it again.");
      else
        result_.reasons.add("group_behind", one.group, "the group's latest offsets are not at the destination",
                            "Run `mirrorpid mirror` with --groups. It skips stopped partitions, and groups with "
                            "members at the destination.");
    }
    for (const auto& group : found.unchecked)
      result_.reasons.add("unchecked", group, "a cluster has no API for the offsets of share groups",
                          "Upgrade it, or leave the group out of --groups.");
    std::ranges::copy(found.groups, std::back_inserter(result_.groups.groups));
    std::ranges::copy(found.differences, std::back_inserter(result_.groups.differences));
  }

  // Clusters whose access is managed separately may differ on purpose, so that is a reason only if it is synced.
  Async<> check_access(const std::vector<Cohort>& cohorts) {
    auto config = config_;
    config.groups.clear();
    for (const auto& cohort : cohorts) {
      std::ranges::copy(cohort.config.groups, std::back_inserter(config.groups));
      config.acls |= cohort.config.acls;
      config.quotas |= cohort.config.quotas;
    }
    MirrorClusters clusters(config, source_, destination_, nullptr);
    result_.access = co_await compare_access(clusters);
    const auto& access = result_.access;
    if (!access.acls.empty())
      (config.acls ? result_.reasons : result_.notes)
          .add("acls", "", "ACLs differ between the clusters", "Run `mirrorpid mirror` with --acls.");
    if (!access.quotas.empty())
      (config.quotas ? result_.reasons : result_.notes)
          .add("quotas", "", "client quotas differ between the clusters", "Run `mirrorpid mirror` with --quotas.");
    if (!access.scram_users.empty())
      result_.notes.add("scram_users", "", "SCRAM users are missing at the destination",
                        "Create them with kafka-configs.sh: passwords cannot be copied.");
    for (const auto& remark : access.unchecked)
      if (config.quotas || !remark.starts_with("quotas: ")) result_.notes.add("unchecked", "", remark);
  }

  // Topics are often promoted a few at a time, which says nothing against the rest.
  void note_promoted_topics() {
    const auto is_promoted = [](const auto& entry) { return entry.second.state == "promoted"; };
    auto& findings = std::ranges::all_of(result_.topics, is_promoted) ? result_.reasons : result_.notes;
    for (const auto& entry : result_.topics) {
      if (!is_promoted(entry)) continue;
      if (is_copied_back(entry.first))
        returning_.push_back(entry.first);
      else if (is_promoted_back(entry.first))
        findings.add("promoted", entry.first,
                     "promoted back: the source has the live topic, and the destination is stale",
                     "To make the destination a copy again, run `mirrorpid reverse` with the same options.");
      else
        findings.add(
            "promoted", entry.first, "already promoted: the destination topic is no longer a copy",
            "To prepare a failback, run `mirrorpid reverse` with --from and --to swapped, or with the same --config.");
    }
    for (const auto& topic : returning_)
      findings.add("reversed", topic, "it is mirrored in the other direction",
                   "Swap the source and the destination for its status.");
  }

  // ---- Without the source

  void recall_topics(const std::string& failure) {
    result_.is_source_reachable = false;
    result_.reasons.add("source_unreachable", "", "the source is unreachable: " + failure,
                        "Check its address and the network. If it is lost, `mirrorpid failover` promotes the remaining "
                        "copies as they are.");
    result_.notes.add("last_known", "",
                      "the lag is the last one that a mirror reported. Later records, topics without a copy, group "
                      "offsets and ACLs are not checked");
    auto unmatched = config_.topics;
    auto without_exclusions = config_;
    without_exclusions.exclude.clear();
    for (const auto& topic : select_recorded(without_exclusions, records_, destination_.metadata())) {
      if (!matches(config_.exclude, topic.name, true)) add_topic(result_, topic, records_);
      std::erase_if(unmatched, [&](const std::string& pattern) { return matches({pattern}, topic.name); });
    }
    for (const auto& pattern : unmatched)
      result_.reasons.add("unmatched", pattern, "the destination has no recorded copy that matches",
                          "Check the pattern, --prefix and the Read ACL on __mirrorpid_topics.");
  }

  Async<> recall_lag(TopicPartition partition, PartitionLag& lag) {
    const TopicPartition copy{config_.topic_prefix + partition.topic, partition.partition};
    const auto found = reports_.find(copy);
    const auto known = found == reports_.end() ? LastKnown() : found->second;
    if (!result_.is_source_reachable) add_older_instances(result_, known.older_instances);
    if (!known.problem.empty())
      result_.reasons.add("blocked", to_string(partition), "last reported: " + known.finding());
    if (auto& state = result_.topics.at(partition.topic).state;
        state == "mirroring" && !known.problem.empty() && known.source_end < 0)
      state = "blocked";
    try {
      lag.destination_end = co_await destination_.offset(copy, kafka::OffsetSpec::high_watermark);
    } catch (const kafka::Error& error) {
      result_.reasons.add("unchecked", to_string(partition), error.what());
    }
    if (known.source_end < 0) co_return;
    lag.source_end = known.source_end;
    lag.reported_at = known.timestamp;
    if (lag.offsets() == 0)
      lag.behind_ms = 0;
    else if (known.timestamp > known.reached_timestamp)
      lag.behind_ms = known.timestamp - known.reached_timestamp;
  }

  const config::Mirror& config_;
  Scheduler& scheduler_;
  kafka::Client& source_;
  kafka::Client& destination_;
  Probe probe_;
  Assessment result_;
  CurrentRecords records_, source_records_;
  std::map<TopicPartition, LastKnown> reports_;
  TopicCheck::Shared shared_;
  bool has_groups_ = true;                // the source
  std::set<std::string> counted_groups_;  // whose members are in `result_.instances`
  std::vector<std::string> returning_;    // source topics that are copies of destination topics
  Signal measured_;
};

}  // namespace

void Findings::add(const std::string& code, const std::string& subject, const std::string& message,
                   const std::string& remedy) {
  auto found = std::ranges::find_if(
      all_, [&](const Finding& one) { return one.message == message && one.code == code && one.remedy == remedy; });
  if (found == all_.end()) found = all_.insert(found, {code, message, remedy});
  if (!subject.empty()) found->subjects.insert(subject);
}

Async<Assessment> assess(const config::Mirror& config, kafka::Client& source, kafka::Client& destination, Probe probe) {
  Assessor assessor(config, source, destination, std::move(probe));
  co_return co_await assessor.run();
}

}  // namespace proxy::readiness
