#include "proxy/mirror/merge/merged_topics.hpp"

#include <fmt/format.h>

#include "proxy/mirror/lifecycle/topic_admin.hpp"
#include "proxy/mirror/lifecycle/topic_config.hpp"
#include "proxy/mirror/model/errors.hpp"

namespace proxy {
namespace {

bool keeps_as_much(const kafka::TopicConfig& topic, const kafka::TopicConfig& other) {
  const auto is_lower = [&](const std::string& key) {
    return retains_less(key, std::to_string(retention_limit(topic, key)), std::to_string(retention_limit(other, key)));
  };
  return (!is_compacted(topic) || is_compacted(other)) && !is_lower("retention.ms") && !is_lower("retention.bytes");
}

}  // namespace

using namespace std::chrono_literals;

Async<> MergedTopics::run(std::function<void()> on_pass) {
  for (;;) {
    try {
      co_await pass();
    } catch (const std::runtime_error& error) {
      next_problem_ = error.what();
    }
    if (!next_problem_.empty() && next_problem_ != problem_)
      log::warn("retrying: " + next_problem_, {{"mirror", clusters_.config.name}});
    problem_ = std::exchange(next_problem_, {});
    on_pass();
    const auto pause = problem_.empty() ? metadata_interval(clusters_.source.metadata()) : 1000ms;
    co_await clusters_.scheduler.sleep(pause);
  }
}

Async<> MergedTopics::pass() {
  auto listing = clusters_.destination.refresh_metadata();
  co_await clusters_.source.refresh_metadata();
  co_await listing;
  const auto selection = select_topics(clusters_.config, clusters_.source.metadata(), {});
  const auto warn = [this](const std::string& text) { log::warn(text, {{"mirror", clusters_.config.name}}); };
  if (!selection.unmatched.empty() && (!selection_ || selection_->unmatched != selection.unmatched))
    warn(selection.unmatched_message());
  for (const auto& name : selection.left_out)
    if (!selection_ || std::ranges::count(selection_->left_out, name) == 0)
      warn(fmt::format("topic {} is left out: {}", name, left_out_reason));

  std::map<std::string, std::vector<SelectedTopic>> by_destination;
  std::map<std::string, Topic> listed;
  for (const auto& topic : selection.topics) {
    by_destination[clusters_.destination_of(topic.name)].push_back(topic);
    listed[topic.name] = topics_[topic.name];
  }
  topics_ = std::move(listed);
  selection_ = selection;
  std::list<Async<>> attempts;
  for (const auto& [destination, sources] : by_destination) attempts.push_back(attempt(destination, sources));
  for (auto& one : attempts) co_await one;
}

Async<> MergedTopics::attempt(std::string destination, std::vector<SelectedTopic> sources) {
  try {
    co_await prepare(destination, sources);
  } catch (const kafka::Error& error) {
    if (error.is_retriable() && error.code() != kafka::Code::invalid_replication_factor)
      next_problem_ = error.what();
    else
      refuse(sources, error.what());
  } catch (const BlockedError& error) {
    refuse(sources, error.what());
  } catch (const RetriableError& error) {
    next_problem_ = error.what();
  }
}

Async<> MergedTopics::prepare(const std::string& destination, const std::vector<SelectedTopic>& sources) {
  const bool is_same_cluster = clusters_.source.metadata().cluster_id == clusters_.destination.metadata().cluster_id;
  if (is_same_cluster && topics_.contains(destination))
    throw BlockedError(fmt::format(
        "topic {} would be copied into itself, because --from and --to lead to one cluster. Check the addresses, or "
        "name a topic with --into that is not selected",
        destination));
  std::vector<Async<kafka::TopicConfig>> describing;
  describing.reserve(sources.size());
  for (const auto& source : sources) {
    if (source.partitions == 0) throw RetriableError("the source does not list the partitions of " + source.name);
    describing.push_back(describe_source(source.name));
  }
  const auto configs = co_await gather(std::move(describing));

  const auto& listed = clusters_.destination.metadata().topics;
  auto target = listed.contains(destination) ? listed.at(destination) : kafka::TopicMetadata();
  if (target.partitions() == 0) {
    for (std::size_t i = 1; i < sources.size(); ++i)
      if (!keeps_as_much(configs[0], configs[i]) || !keeps_as_much(configs[i], configs[0]))
        throw BlockedError(
            fmt::format("topics {} and {} differ in cleanup.policy or retention, so create {} with the settings that "
                        "it should have",
                        sources[0].name, sources[i].name, destination));
    const auto widest = std::ranges::max_element(sources, {}, &SelectedTopic::partitions);
    target = co_await create(destination, widest->name, configs[static_cast<std::size_t>(widest - sources.begin())]);
  }
  for (std::size_t i = 0; i < sources.size(); ++i) {
    auto& topic = topics_.at(sources[i].name);
    if (topic.settings && (topic.settings->source_id != sources[i].id || topic.settings->destination_id != target.id))
      topic.settings.reset();
    // Once a topic runs, only the partitions wait that the source has added.
    if (!topic.settings && target.partitions() < sources[i].partitions) {
      refuse({sources[i]},
             too_few_partitions(clusters_.destination, destination, target.partitions(), sources[i].partitions));
      continue;
    }
    if (!topic.settings) {
      co_await warn_of_differences(sources[i], configs[i], destination, target.partitions());
      topic.settings = std::make_shared<TopicSettings>(TopicSettings{sources[i].id, target.id});
    }
    topic.settings->is_source_compacted = is_compacted(configs[i]);
    topic.partitions = sources[i].partitions;
    topic.refusal.clear();
  }
}

Async<> MergedTopics::warn_of_differences(const SelectedTopic& source, const kafka::TopicConfig& config,
                                          const std::string& destination, std::int32_t partitions) {
  const auto warn = [&](std::string_view difference) {
    log::warn(fmt::format("topic {} at the destination {}", destination, difference),
              {{"mirror", clusters_.config.name}, {"source_topic", source.name}});
  };
  std::optional<kafka::TopicConfig> actual;
  try {
    actual = co_await clusters_.destination.describe_config(destination);
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    warn("may not be described, so its settings are not compared with the source's");
  }
  if (actual && !keeps_as_much(*actual, config))
    warn("removes records that the source keeps: compare their cleanup.policy, retention.ms and retention.bytes");
  if (actual && actual->value("message.timestamp.type") == "LogAppendTime")
    warn("has LogAppendTime, which replaces the records' timestamps");
  if (partitions > source.partitions)
    warn("has more partitions than the source, so other producers may put the same key into another partition");
}

// Only a compacted log can end with a hole, so without its configuration a partition would wait there, and lose
// nothing.
Async<kafka::TopicConfig> MergedTopics::describe_source(std::string topic) {
  try {
    co_return co_await clusters_.source.describe_config(topic);
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::unsupported_api) throw;
    co_return kafka::TopicConfig();
  }
}

// Brokers list no topic that may not be described, so the topic may exist, and another merge may create it meanwhile.
Async<kafka::TopicMetadata> MergedTopics::create(std::string destination, std::string model,
                                                 kafka::TopicConfig config) {
  auto& client = clusters_.destination;
  const auto original = co_await clusters_.source.topic(model, kafka::Freshness::cached);
  const ConfigPolicy policy{Retention::source};
  // Unlike a mirror's copy, the topic is live from the start.
  kafka::Configs durability;
  const auto replicas = clusters_.config.replication_factor.value_or(replication_factor_of(original));
  const auto min_in_sync = std::min<std::int64_t>(
      {number_of(config, "min.insync.replicas", 1), replicas, std::ssize(client.metadata().brokers)});
  if (min_in_sync > 1) durability["min.insync.replicas"] = std::to_string(min_in_sync);
  const auto adjustments = co_await create_copy(clusters_.config, client, destination, original, config, policy,
                                                kafka::AdminMode::apply, durability);
  auto pending = client.retry([&](kafka::Freshness freshness) { return client.topic(destination, freshness); });
  const auto created = co_await pending;
  for (const auto& line : describe_adjustments(adjustments))
    log::warn(fmt::format("topic {}: {}", destination, line), {{"mirror", clusters_.config.name}});
  log::info("created a topic at the destination", {{"mirror", clusters_.config.name},
                                                   {"topic", destination},
                                                   {"partitions", std::to_string(created.partitions())}});
  co_return created;
}

// A topic that runs continues: its partitions report what stops them.
void MergedTopics::refuse(const std::vector<SelectedTopic>& sources, const std::string& reason) {
  for (const auto& source : sources) {
    auto& topic = topics_.at(source.name);
    if (topic.settings)
      next_problem_ = reason;
    else if (std::exchange(topic.refusal, reason) != reason)
      log::error(fmt::format("topic {} cannot be merged: {}", source.name, reason),
                 {{"mirror", clusters_.config.name}});
  }
}

std::shared_ptr<const TopicSettings> MergedTopics::settings(const std::string& topic) const {
  const auto found = topics_.find(topic);
  return found == topics_.end() ? nullptr : found->second.settings;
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
