#include "proxy/merge/topics/merged_topics.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "config/patterns.hpp"
#include "proxy/copy/topics/topic_admin.hpp"
#include "proxy/copy/topics/topic_config.hpp"
#include "proxy/merge/model/findings.hpp"
#include "proxy/merge/model/groups.hpp"
#include "proxy/merge/position/position.hpp"
#include "proxy/merge/recovery/traces.hpp"
#include "proxy/merge/topics/destination_topic.hpp"

namespace proxy {

using namespace std::chrono_literals;
using kafka::AdminMode;

Async<> MergedTopics::run(std::function<std::set<std::string>()> busy_topics, std::function<void()> on_pass) {
  for (std::set<std::string> busy;;) {
    std::string problem;
    try {
      co_await pass(busy);
      for (const auto& entry : topics_)
        if (problem.empty()) problem = entry.second.delay;
    } catch (const std::runtime_error& error) {
      problem = error.what();
    }
    if (!problem.empty() && problem != problem_) log::warn("retrying: " + problem, {{"mirror", clusters_.config.name}});
    problem_ = problem;
    on_pass();
    const auto pause = problem_.empty() ? metadata_interval(clusters_.source.metadata()) : 1000ms;
    const bool is_at_rest = problem_.empty() && is_all_idle_;
    const auto due =
        clusters_.scheduler.now() + (is_at_rest ? idle_metadata_interval(clusters_.source.metadata()) : pause);
    do {
      co_await clusters_.scheduler.sleep_until(std::min(due, clusters_.scheduler.now() + pause));
      busy = busy_topics();
    } while (busy.empty() && clusters_.scheduler.now() < due);
  }
}

Async<> MergedTopics::pass(std::set<std::string> busy) {
  auto listing = clusters_.destination.refresh_metadata();
  co_await clusters_.source.refresh_metadata();
  co_await listing;
  co_await judge_merge();
  const auto selection = select_topics(clusters_.config, "", clusters_.source.metadata(), {});
  const auto note = [this](const std::string& text) {
    if (mode_ == AdminMode::apply) log::warn(text, {{"mirror", clusters_.config.name}});
  };
  if (!selection.unmatched.empty() && (!selection_ || selection_->unmatched != selection.unmatched))
    note(selection.unmatched_message());
  for (const auto& name : selection.left_out)
    if (!selection_ || std::ranges::count(selection_->left_out, name) == 0)
      note(fmt::format("topic {} is left out: {}", name, left_out_reason));

  std::map<std::string, std::vector<SelectedTopic>> by_destination;
  std::map<std::string, Topic> listed;
  for (const auto& topic : selection.topics) {
    by_destination[clusters_.destination_of(topic.name)].push_back(topic);
    listed[topic.name] = topics_[topic.name];
    if (!selection_) first_listed_[topic.name] = topic;
  }
  topics_ = std::move(listed);
  selection_ = selection;
  std::erase_if(histories_, [&](const auto& entry) { return !by_destination.contains(entry.first); });
  std::list<Async<>> attempts;
  std::vector<std::string> idle;
  for (const auto& entry : by_destination) {
    const auto is_idle = [&](const SelectedTopic& one) {
      return !busy.contains(one.name) && is_settled(entry.first, one);
    };
    if (std::ranges::count(findings_, Severity::problem, &Finding::severity) == 0 &&
        std::ranges::all_of(entry.second, is_idle))
      idle.push_back(entry.first);
    else
      attempts.push_back(attempt(entry.first, entry.second));
  }
  is_all_idle_ = attempts.empty() && !idle.empty();
  constexpr std::size_t share_min = 16, passes_max = 20;
  for (auto left = std::min(idle.size(), std::max(share_min, idle.size() / passes_max + 1)); left > 0; --left) {
    const auto& destination = idle[idle_turn_++ % idle.size()];
    attempts.push_back(attempt(destination, by_destination.at(destination)));
  }
  for (auto& one : attempts) co_await one;
}

// Whether the topic is in order, and the listings and topic records show no change of it.
bool MergedTopics::is_settled(const std::string& destination, const SelectedTopic& source) const {
  const auto& topic = topics_.at(source.name);
  if (topic.renaming == Renaming::returning) return true;
  const auto& listed = clusters_.destination.metadata().topics;
  const auto target = listed.find(destination);
  return topic.settings && topic.delay.empty() && topic.settings->write_block.empty() &&
         topic.settings->shortage.empty() &&
         std::ranges::count(topic.findings, Severity::problem, &Finding::severity) == 0 &&
         topic.settings->source_id == source.id && topic.partitions == source.partitions && target != listed.end() &&
         target->second.id == topic.settings->destination_id && !histories_.contains(destination) &&
         !is_a_copy(clusters_.destination_moves.record_of(destination, target->second.id));
}

Async<> MergedTopics::judge_merge() {
  std::array readings{clusters_.source_moves.refresh(), clusters_.destination_moves.refresh(),
                      clusters_.positions.refresh()};
  std::vector<Finding> found;
  auto group = co_await judge_group(clusters_);
  if (group) found.push_back(std::move(*group));
  for (auto& reading : readings) co_await reading;
  if (!clusters_.positions.refusal().empty())
    found.push_back({&merge_found::position_not_kept,
                     Severity::warning,
                     {},
                     "positions cannot be kept at the destination, so they are lost if the group expires or the source "
                     "moves. A partition that is not recognised there then starts over",
                     fmt::format("Grant Create, Read and Write on the topic {} there, as `mirrorpid check --connect` "
                                 "prints it. The cause: {}",
                                 positions_topic_name, clusters_.positions.refusal())});
  publish(findings_, std::move(found));
}

Async<> MergedTopics::attempt(std::string destination, std::vector<SelectedTopic> selected) {
  std::string delay, refusal;
  for (const auto& source : selected) found_.erase(source.name);
  const auto foreign = std::ranges::find(findings_, Severity::problem, &Finding::severity);
  try {
    // An application has members in the merge's group, and would lose partitions to it. Without settings for its
    // topics, this instance ends its subscription.
    if (foreign != findings_.end()) {
      for (const auto& source : selected) topics_.at(source.name).settings.reset();
      throw BlockedError(foreign->explanation());
    }
    std::vector<Async<Source>> describing;
    describing.reserve(selected.size());
    for (const auto& topic : selected) describing.push_back(describe_source(topic));
    const auto sources = co_await gather(std::move(describing));
    const bool is_skipped = co_await is_left_out(sources.front());
    if (!is_skipped) co_await prepare(destination, sources);
    if (histories_.contains(destination)) co_await follow_history(destination, sources);
  } catch (const kafka::Error& error) {
    (error.is_retriable() && error.code() != kafka::Code::invalid_replication_factor ? delay : refusal) = error.what();
  } catch (const BlockedError& error) {
    refusal = error.what();
  } catch (const RetriableError& error) {
    delay = error.what();
  }
  for (const auto& source : selected) {
    auto& topic = topics_.at(source.name);
    // A topic that runs continues: its partitions report what stops them.
    topic.delay = topic.settings && !refusal.empty() ? refusal : delay;
    if (!refusal.empty()) refuse(source.name, refusal);
    auto found = found_.extract(source.name);
    if (delay.empty()) publish(topic.findings, found ? std::move(found.mapped()) : std::vector<Finding>());
  }
}

// A template gives each topic a destination of its own, so there is one source to judge.
Async<bool> MergedTopics::is_left_out(const Source& source) {
  auto& topic = topics_.at(source.name);
  if (topic.settings && topic.settings->source_id == source.id) co_return false;
  const SelectedTopic& selected = source;
  const auto renaming = co_await judge_renaming(clusters_, selected, source.config);
  if (renaming != Renaming::allowed) topic = {.findings = std::move(topic.findings)};
  topic.renaming = renaming;
  if (renaming == Renaming::returning) found_[source.name].push_back(returning_topics(clusters_, {source.name}));
  co_return topic.is_left_out();
}

Async<> MergedTopics::prepare(const std::string& name, const std::vector<Source>& sources) {
  if (clusters_.renaming && (name.starts_with("__") || name == clusters_.config.state_topic))
    throw BlockedError(fmt::format("the name {} is reserved for internal topics. Change {}, or add the topic to {}",
                                   name, clusters_.setting("into"), clusters_.setting("exclude")));
  const bool is_same_cluster = clusters_.source.metadata().cluster_id == clusters_.destination.metadata().cluster_id;
  if (is_same_cluster && topics_.contains(name) && !clusters_.renaming)
    throw BlockedError(
        fmt::format("topic {} would be copied into itself, because the source and the destination are one "
                    "cluster. Check the addresses, or name a topic with {} that is not selected",
                    name, clusters_.setting("into")));
  if (clusters_.config.start.timestamp > clusters_.scheduler.timestamp())
    throw BlockedError(clusters_.setting("start") + " is in the future: correct it, or wait until then");
  const auto& listed = clusters_.destination.metadata().topics;
  auto target = listed.contains(name) ? listed.at(name) : kafka::TopicMetadata();
  const bool is_planned = target.partitions() == 0 && mode_ == AdminMode::validate_only;
  if (target.partitions() == 0) target = co_await create(name, sources);
  Destination destination{name, target.id, target.partitions(), sources.front().config};
  if (!is_planned) destination.config = co_await config_of(clusters_.destination, name);
  const auto obstacle = write_obstacle(destination);
  for (const auto& source : sources) {
    auto& topic = topics_.at(source.name);
    if (topic.settings && (topic.settings->source_id != source.id || topic.settings->destination_id != target.id))
      topic = {};
    if (topic.settings) topic.settings->write_block = obstacle;
  }
  if (!obstacle.empty()) throw BlockedError(obstacle);
  const auto needed = clusters_.partitions_for(std::ranges::max(sources, {}, &Source::partitions).partitions);
  if (destination.partitions < needed) destination.partitions = co_await grow(destination, needed);

  for (const auto& source : sources) {
    auto& topic = topics_.at(source.name);
    const auto used = clusters_.partitions_for(source.partitions);
    const auto shortage =
        destination.partitions < used ? too_few_partitions(clusters_, name, destination.partitions, used) : "";
    // Once a topic runs, only the partitions wait that the source has added.
    if (!topic.settings && !shortage.empty()) {
      refuse(source.name, shortage);
      continue;
    }
    bool is_foreign = false;
    if (!topic.settings && !is_planned) is_foreign = co_await is_foreign_table(source, destination);
    if (is_foreign) {
      refuse(source.name,
             fmt::format("topic {0} at the destination is compacted and has records of its own, whose values the merge "
                         "would overwrite. Add it to {1}, or name it literally to merge it all the same",
                         name, clusters_.setting("exclude")));
      continue;
    }
    if (is_fenced(source.config))
      found_[source.name].push_back({&merge_found::source_moved,
                                     Severity::problem,
                                     {source.name},
                                     "the topic is fenced at the source, so its new records go to another cluster",
                                     "Give the merge that cluster's address once the topic is promoted"});
    co_await keep_as_much(source, destination);
    if (!topic.settings) co_await admit(source, destination);
    std::vector<std::string> differences;
    if (!destination.config)
      differences.emplace_back("may not be described, so its settings are not compared with the source's");
    if (destination.config && !is_planned) differences = setting_differences(*destination.config, source.config);
    if (auto difference = partition_difference(destination.partitions, used, source.partitions);
        difference && shortage.empty())
      differences.push_back(std::move(*difference));
    for (const auto& difference : differences)
      warn(source.name, fmt::format("topic {} at the destination {}", name, difference));
    topic.settings->shortage = shortage;
    topic.settings->is_stamped = destination.config && is_stamped(*destination.config);
    topic.settings->is_source_compacted = is_compacted(source.config);
    topic.settings->delete_retention_ms = number_of(source.config, "delete.retention.ms", INT64_MAX);
    if (destination.config)
      topic.settings->batch_size_max =
          static_cast<std::size_t>(number_of(*destination.config, "max.message.bytes", INT64_MAX));
    topic.partitions = source.partitions;
    topic.refusal.clear();
  }
}

// Why nothing may be written to the topic. Empty: it may.
std::string MergedTopics::write_obstacle(const Destination& destination) const {
  if (const auto record = clusters_.destination_moves.record_of(destination.name, destination.id); is_a_copy(record))
    return fmt::format(
        "topic {} at the destination is a mirror's copy of cluster {}, which a merge's records would damage. Merge "
        "into that cluster, or promote the copy",
        destination.name, record->source_cluster_id);
  if (destination.config && is_fenced(*destination.config))
    return fmt::format(
        "topic {} at the destination is fenced, because it moves to another cluster. Give the merge that cluster's "
        "address once the topic is promoted",
        destination.name);
  return "";
}

// Whether the destination is a compacted topic with records that no merge has written, whose values this merge would
// overwrite. A pattern easily selects such a topic by accident: every cluster has its own _schemas, for example. A
// topic that `topics` or `into` names literally is exempt.
Async<bool> MergedTopics::is_foreign_table(const Source& source, const Destination& destination) {
  const auto& config = clusters_.config;
  const auto is_its_name = [&](const std::string& pattern) { return config::as_topic_name(pattern) == source.name; };
  const auto& settings = destination.config.value_or(source.config);
  if ((!config.into.empty() && !clusters_.renaming) || std::ranges::any_of(config.topics, is_its_name) ||
      !is_compacted(settings) || (destination.config && is_created_by_merge(settings)) ||
      !clusters_.positions.sources_of(destination.name, destination.id).empty())
    co_return false;
  const MergeSettings ids{{source.id, destination.id}};
  const MergeRoute first{clusters_, {source.name, 0}, {destination.name, 0}, ids};
  const auto choice = co_await find_position(first);
  if (choice.position) co_return false;
  std::vector<Async<Contents>> pending;
  for (TopicPartition partition{destination.name}; partition.partition < destination.partitions; ++partition.partition)
    pending.push_back(contents_of(clusters_.destination, partition));
  const auto contents = co_await gather(std::move(pending));
  // Clients of a listener write with mapped producer IDs too. So such IDs are taken for a merge's only if the positions
  // topic, which would have shown that merge, cannot be used.
  const auto most = std::ranges::max(contents);
  co_return most == Contents::foreign || (most == Contents::mapped && clusters_.positions.refusal().empty());
}

// A topic that a merge has created follows its sources' retention upwards.
Async<> MergedTopics::keep_as_much(const Source& source, Destination& destination) {
  if (mode_ != AdminMode::apply || !destination.config || !is_created_by_merge(*destination.config) ||
      source.config.values.empty())
    co_return;
  const auto settings = settings_to_keep(*destination.config, source.config);
  if (settings.empty()) co_return;
  try {
    co_await alter_topic(clusters_.destination, destination.name, settings);
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    warn(source.name, fmt::format("topic {} at the destination cannot get its source's retention: {}", destination.name,
                                  error.what()));
    co_return;
  }
  std::vector<std::string> changes;
  for (const auto& [key, value] : settings) {
    destination.config->values[key] = value;
    changes.push_back(fmt::format("{}={}", key, value));
  }
  log::warn(fmt::format("topic {} at the destination gets {}, so that it keeps what its source keeps. To manage it "
                        "yourself, delete its setting {}, which marks it as a merge's",
                        destination.name, fmt::join(changes, ", "), creator_key),
            {{"mirror", clusters_.config.name}, {"source_topic", source.name}});
}

Async<> MergedTopics::admit(const Source& source, const Destination& destination) {
  if (destination.config && mode_ == AdminMode::apply && !histories_.contains(destination.name)) {
    const auto history = co_await History::begin(clusters_, source.name, source.config, *destination.config);
    if (history) histories_[destination.name] = history;
  }
  const auto& settings = topics_.at(source.name).settings =
      std::make_shared<MergeSettings>(MergeSettings{{source.id, destination.id}});
  settings->batch_size_max = SIZE_MAX;  // until the destination tells its limit
}

// A source without DescribeConfigs gets an empty configuration, so its topics count as not compacted. That is safe: if
// such a log does end with a compaction gap, the partition waits there and loses no record.
Async<MergedTopics::Source> MergedTopics::describe_source(SelectedTopic topic) {
  if (topic.partitions == 0) throw RetriableError("the source does not list the partitions of " + topic.name);
  Source source{topic, {}};
  try {
    source.config = co_await clusters_.source.describe_config(topic.name);
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::unsupported_api) throw;
  }
  // A mirror's copy has its source's retention only in its record.
  if (const auto record = clusters_.source_moves.record_of(topic.name, topic.id); is_a_copy(record))
    for (const auto& [key, value] : record->real_configs()) source.config.values[key] = value;
  co_return source;
}

// Brokers list no topic that may not be described, so the topic may exist, and another merge may create it meanwhile.
Async<kafka::TopicMetadata> MergedTopics::create(std::string destination, std::vector<Source> sources) {
  const auto& model = *std::ranges::max_element(sources, {}, &Source::partitions);
  for (const auto& source : sources)
    if (!keeps_as_much(model.config, source.config) || !keeps_as_much(source.config, model.config))
      throw BlockedError(fmt::format(
          "topics {} and {} differ in cleanup.policy or retention, so create {} with the settings that it should have",
          model.name, source.name, destination));
  auto& client = clusters_.destination;
  auto shape = co_await clusters_.source.topic(model.name, kafka::Freshness::cached);
  shape.leaders.resize(static_cast<std::size_t>(clusters_.config.partitions.value_or(shape.partitions())));
  const auto replicas = clusters_.config.replication_factor.value_or(replication_factor_of(shape));
  auto settings = own_settings(model.config, std::min<std::int64_t>(replicas, std::ssize(client.metadata().brokers)));
  if (is_compacted(model.config)) {
    const auto permissions = co_await client.topic_permissions(destination);
    if (!permissions.lacks(kafka::Permission::alter_configs)) settings.merge(history_settings());
  }
  const ConfigPolicy policy{Retention::source};
  const auto adjustments =
      co_await create_copy(clusters_.config, client, destination, shape, model.config, policy, mode_, settings);
  for (const auto& line : describe_adjustments(adjustments))
    warn(model.name, fmt::format("topic {}: {}", destination, line));
  shape.id = {};
  if (mode_ == AdminMode::validate_only) co_return shape;
  auto pending = client.retry([&](kafka::Freshness freshness) { return client.topic(destination, freshness); });
  const auto created = co_await pending;
  log::info("created a topic at the destination", {{"mirror", clusters_.config.name},
                                                   {"topic", destination},
                                                   {"partitions", std::to_string(created.partitions())}});
  co_return created;
}

// Returns how many partitions the topic has now.
Async<std::int32_t> MergedTopics::grow(const Destination& destination, std::int32_t needed) {
  if (!destination.config || !is_created_by_merge(*destination.config)) co_return destination.partitions;
  const auto permissions = co_await clusters_.destination.topic_permissions(destination.name);
  if (permissions.lacks(kafka::Permission::alter)) co_return destination.partitions;
  if (mode_ == AdminMode::validate_only) co_return needed;
  const kafka::SendGuard none;
  const bool has_added = co_await clusters_.destination.create_partitions(destination.name, needed, none);
  if (has_added)
    log::info("added partitions at the destination",
              {{"mirror", clusters_.config.name}, {"topic", destination.name}, {"partitions", std::to_string(needed)}});
  co_return needed;
}

Async<> MergedTopics::follow_history(std::string destination, std::vector<Source> sources) {
  const auto history = histories_.at(destination);
  History::Partitions partitions;
  for (const auto& source : sources)
    for (TopicPartition partition{source.name}; settings(partition); ++partition.partition)
      partitions[partition] = settings(partition);
  const bool has_caught_up = co_await history->has_caught_up(partitions);
  if (!has_caught_up) co_return;
  // Another merge may still be copying old records into the topic, in bursts if its source has a rate limit. So the
  // topic gets its segment.ms only after 30 s without an old record.
  const bool has_ended = co_await history->end(30s);
  if (has_ended) histories_.erase(destination);
}

Async<> MergedTopics::end_histories() {
  const auto histories = std::exchange(histories_, {});
  if (histories.empty()) co_return;
  // History::end() looks for old records between two readings of the destination's high watermarks, so it can take two
  // calls. If old records still arrive then, they are another merge's, which will restore segment.ms itself.
  for (int round = 0; round < 2; ++round) {
    if (round > 0) co_await clusters_.scheduler.sleep(2s);
    std::vector<Async<bool>> ending;
    ending.reserve(histories.size());
    for (const auto& entry : histories) ending.push_back(entry.second->end(0s));
    const auto have_ended = co_await gather(std::move(ending));
    if (std::ranges::count(have_ended, false) == 0) co_return;
  }
}

void MergedTopics::refuse(const std::string& topic, const std::string& reason) {
  if (!topics_.at(topic).settings) topics_.at(topic).refusal = reason;
  found_[topic].push_back({&merge_found::not_merged, Severity::problem, {topic}, reason});
}

void MergedTopics::warn(const std::string& topic, const std::string& text) {
  found_[topic].push_back({&merge_found::topics_differ, Severity::warning, {topic}, text});
}

// Logs each finding when it begins.
void MergedTopics::publish(std::vector<Finding>& standing, std::vector<Finding> found) const {
  const auto& name = clusters_.config.name;
  for (const auto& finding : found) {
    if (mode_ != AdminMode::apply || std::ranges::count(standing, finding) > 0) continue;
    const auto topic = list_of(finding.subjects);
    if (finding.is(merge_found::not_merged))
      log::error(fmt::format("topic {} cannot be merged: {}", topic, finding.message),
                 {{"mirror", name}, {"code", finding.type->code}});
    else if (topic.empty())
      log::warn(finding.explanation(), {{"mirror", name}, {"code", finding.type->code}});
    else
      log::warn(finding.explanation(), {{"mirror", name}, {"source_topic", topic}, {"code", finding.type->code}});
  }
  standing = std::move(found);
}

std::vector<Finding> MergedTopics::findings() const {
  auto all = findings_;
  // One finding lists all topics that are left out as other merges' copies, because a healthy two-way merge has many.
  auto left_out = returning_topics(clusters_, {});
  for (const auto& [name, topic] : topics_) {
    if (topic.renaming == Renaming::returning)
      left_out.subjects.insert(name);
    else
      std::ranges::copy(topic.findings, std::back_inserter(all));
  }
  if (!left_out.subjects.empty()) all.push_back(std::move(left_out));
  return all;
}

std::shared_ptr<const MergeSettings> MergedTopics::settings(const TopicPartition& partition) const {
  const auto found = topics_.find(partition.topic);
  return found == topics_.end() || partition.partition >= found->second.partitions ? nullptr : found->second.settings;
}

std::int32_t MergedTopics::first_listed(const std::string& topic) const {
  const auto first = first_listed_.find(topic);
  return first != first_listed_.end() && first->second.id == topics_.at(topic).settings->source_id
             ? first->second.partitions
             : 0;
}

std::size_t MergedTopics::refused_count() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(topics_, [](const auto& entry) { return !entry.second.refusal.empty(); }));
}

std::size_t MergedTopics::pending_count() const {
  const auto is_pending = [](const auto& entry) {
    return !entry.second.settings && entry.second.refusal.empty() && !entry.second.is_left_out();
  };
  return static_cast<std::size_t>(std::ranges::count_if(topics_, is_pending));
}

}  // namespace proxy
