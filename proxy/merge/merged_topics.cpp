#include "proxy/merge/merged_topics.hpp"

#include <fmt/format.h>

#include "proxy/copy/topics/topic_admin.hpp"
#include "proxy/copy/topics/topic_config.hpp"
#include "proxy/merge/destination_topic.hpp"

namespace proxy {

using namespace std::chrono_literals;
using kafka::AdminMode;

Async<> MergedTopics::run(std::function<void()> on_pass) {
  for (;;) {
    std::string problem;
    try {
      co_await pass();
      for (const auto& entry : topics_)
        if (problem.empty()) problem = entry.second.delay;
    } catch (const std::runtime_error& error) {
      problem = error.what();
    }
    if (!problem.empty() && problem != problem_) log::warn("retrying: " + problem, {{"mirror", clusters_.config.name}});
    problem_ = problem;
    on_pass();
    const auto pause = problem_.empty() ? metadata_interval(clusters_.source.metadata()) : 1000ms;
    co_await clusters_.scheduler.sleep(pause);
  }
}

Async<> MergedTopics::pass() {
  auto listing = clusters_.destination.refresh_metadata();
  co_await clusters_.source.refresh_metadata();
  co_await listing;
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
  for (const auto& [destination, sources] : by_destination) attempts.push_back(attempt(destination, sources));
  for (auto& one : attempts) co_await one;
}

Async<> MergedTopics::attempt(std::string destination, std::vector<SelectedTopic> selected) {
  std::string delay, refusal;
  try {
    std::vector<Async<Source>> describing;
    describing.reserve(selected.size());
    for (const auto& topic : selected) describing.push_back(describe_source(topic));
    const auto sources = co_await gather(std::move(describing));
    co_await prepare(destination, sources);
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
    if (!topic.settings && !refusal.empty()) refuse(source.name, refusal);
  }
}

Async<> MergedTopics::prepare(const std::string& destination, const std::vector<Source>& sources) {
  const bool is_same_cluster = clusters_.source.metadata().cluster_id == clusters_.destination.metadata().cluster_id;
  if (is_same_cluster && topics_.contains(destination))
    throw BlockedError(
        fmt::format("topic {} would be copied into itself, because the source and the destination are one "
                    "cluster. Check the addresses, or name a topic with {} that is not selected",
                    destination, clusters_.setting("into")));
  if (clusters_.config.start.timestamp > clusters_.scheduler.timestamp())
    throw BlockedError(clusters_.setting("start") + " is in the future: correct it, or wait until then");
  const auto& listed = clusters_.destination.metadata().topics;
  auto target = listed.contains(destination) ? listed.at(destination) : kafka::TopicMetadata();
  if (target.partitions() == 0) target = co_await create(destination, sources);
  auto partitions = target.partitions();
  const auto needed = clusters_.partitions_for(std::ranges::max(sources, {}, &Source::partitions).partitions);
  if (partitions < needed) partitions = co_await grow(destination, partitions, needed);

  for (const auto& source : sources) {
    auto& topic = topics_.at(source.name);
    if (topic.settings && (topic.settings->source_id != source.id || topic.settings->destination_id != target.id))
      topic = {};
    const auto used = clusters_.partitions_for(source.partitions);
    const auto shortage = partitions < used ? too_few_partitions(clusters_, destination, partitions, used) : "";
    // Once a topic runs, only the partitions wait that the source has added.
    if (!topic.settings && !shortage.empty()) {
      refuse(source.name, shortage);
      continue;
    }
    if (!topic.settings) co_await admit(source, destination, target.id);
    if (const auto difference = partition_difference(partitions, used, source.partitions);
        difference && shortage.empty())
      warn(source.name, fmt::format("topic {} at the destination {}", destination, *difference));
    topic.settings->write_block = shortage;
    topic.settings->is_source_compacted = is_compacted(source.config);
    topic.settings->delete_retention_ms = number_of(source.config, "delete.retention.ms", INT64_MAX);
    topic.partitions = source.partitions;
    topic.refusal.clear();
  }
}

Async<> MergedTopics::admit(const Source& source, std::string destination, mapping::TopicId id) {
  std::optional<kafka::TopicConfig> actual = source.config;
  const bool exists = mode_ == AdminMode::apply || id != mapping::TopicId();
  if (exists) actual = co_await describe_destination(destination);
  std::vector<std::string> differences;
  if (!actual) differences.emplace_back("may not be described, so its settings are not compared with the source's");
  if (actual && exists) differences = setting_differences(*actual, source.config);
  for (const auto& difference : differences)
    warn(source.name, fmt::format("topic {} at the destination {}", destination, difference));
  if (actual && mode_ == AdminMode::apply && !histories_.contains(destination)) {
    const auto history = co_await History::begin(clusters_, source.name, source.config, *actual);
    if (history) histories_[destination] = history;
  }
  const auto& settings = topics_.at(source.name).settings =
      std::make_shared<TopicSettings>(TopicSettings{source.id, id});
  // Every owner splits batches in the same places, and so can recognise them.
  settings->batch_size_max =
      static_cast<std::size_t>(number_of(actual.value_or(kafka::TopicConfig()), "max.message.bytes", INT64_MAX));
}

// Only a compacted log can end with a hole, so without its configuration a partition would wait there, and lose
// nothing.
Async<MergedTopics::Source> MergedTopics::describe_source(SelectedTopic topic) {
  if (topic.partitions == 0) throw RetriableError("the source does not list the partitions of " + topic.name);
  Source source{topic, {}};
  try {
    source.config = co_await clusters_.source.describe_config(topic.name);
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::unsupported_api) throw;
  }
  co_return source;
}

Async<std::optional<kafka::TopicConfig>> MergedTopics::describe_destination(std::string topic) {
  try {
    co_return co_await clusters_.destination.describe_config(topic);
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    co_return std::nullopt;
  }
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
Async<std::int32_t> MergedTopics::grow(std::string destination, std::int32_t present, std::int32_t needed) {
  const auto config = co_await describe_destination(destination);
  if (!config || !is_created_by_merge(*config)) co_return present;
  const auto permissions = co_await clusters_.destination.topic_permissions(destination);
  if (permissions.lacks(kafka::Permission::alter)) co_return present;
  if (mode_ == AdminMode::validate_only) co_return needed;
  const kafka::SendGuard none;
  const bool has_added = co_await clusters_.destination.create_partitions(destination, needed, none);
  if (has_added)
    log::info("added partitions at the destination",
              {{"mirror", clusters_.config.name}, {"topic", destination}, {"partitions", std::to_string(needed)}});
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
  const bool has_ended = co_await history->end(30s);  // a source with a rate limit comes in bursts
  if (has_ended) histories_.erase(destination);
}

Async<> MergedTopics::end_histories() {
  const auto histories = std::exchange(histories_, {});
  if (histories.empty()) co_return;
  // The first round takes the samples. A history that is still arriving is ended by its own merge.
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
  if (std::exchange(topics_.at(topic).refusal, reason) != reason && mode_ == AdminMode::apply)
    log::error(fmt::format("topic {} cannot be merged: {}", topic, reason), {{"mirror", clusters_.config.name}});
}

// Each warning is given once.
void MergedTopics::warn(const std::string& topic, const std::string& text) {
  auto& warnings = topics_.at(topic).warnings;
  if (std::ranges::count(warnings, text) > 0) return;
  warnings.push_back(text);
  if (mode_ == AdminMode::apply) log::warn(text, {{"mirror", clusters_.config.name}, {"source_topic", topic}});
}

std::shared_ptr<const TopicSettings> MergedTopics::settings(const TopicPartition& partition) const {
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
  const auto is_pending = [](const auto& entry) { return !entry.second.settings && entry.second.refusal.empty(); };
  return static_cast<std::size_t>(std::ranges::count_if(topics_, is_pending));
}

}  // namespace proxy
