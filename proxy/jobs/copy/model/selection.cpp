#include "proxy/jobs/copy/model/selection.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <boost/regex.hpp>

#include "config/patterns.hpp"
#include "proxy/base/log.hpp"

namespace proxy {
namespace {

// Kafka's own topics and ours.
bool is_internal(const std::string& topic) {
  constexpr std::array names{"__consumer_offsets", "__transaction_state",   "__share_group_state",
                             "__cluster_metadata", "__remote_log_metadata", "__mirror_state"};
  return topic.starts_with("__mirrorpid_") || std::ranges::contains(names, topic);
}

// Other tools use such names for their state, which is rarely meant by `.*`.
bool needs_naming(const std::string& topic, const std::vector<std::string>& patterns) {
  return topic.starts_with("__") &&
         std::ranges::none_of(patterns, [&](const auto& pattern) { return config::as_topic_name(pattern) == topic; });
}

// The cache also remembers topics that were requested by name and are missing or hidden.
bool exists(const kafka::TopicMetadata& topic) {
  return topic.error != kafka::Code::unknown_topic_or_partition &&
         topic.error != kafka::Code::topic_authorization_failed && topic.error != kafka::Code::invalid_topic;
}

const boost::regex& compiled(const std::string& pattern) {
  constexpr std::size_t cached_max = 10'000;
  thread_local std::map<std::string, boost::regex> cache;
  if (cache.size() > cached_max) cache.clear();
  return cache.try_emplace(pattern, pattern).first->second;
}

// `orders.v2` looks like a name, but also matches `orders-v2`.
void warn_if_dot_matched(const std::string& pattern, const std::string& name) {
  if (pattern == name) return;
  const auto literal = config::as_topic_name(pattern);
  if (!literal || *literal == name) return;
  constexpr std::size_t warnings_max = 100;
  thread_local std::set<std::pair<std::string, std::string>> warned;
  if (warned.size() == warnings_max || !warned.emplace(pattern, name).second) return;
  log::warn(
      fmt::format("pattern '{}' also matches {}, because a dot matches any character: write '{}' for the exact name",
                  pattern, name, config::escape_dots(*literal)));
}

std::chrono::milliseconds listing_interval(const kafka::Metadata& metadata, std::chrono::milliseconds per_partition) {
  using namespace std::chrono_literals;
  std::int64_t partitions = 0;
  for (const auto& [name, topic] : metadata.topics) partitions += topic.partitions();
  return std::clamp<std::chrono::milliseconds>(partitions * per_partition, 5s, 30s);
}

}  // namespace

bool matches(const std::vector<std::string>& patterns, const std::string& name, bool if_too_complex) {
  return std::ranges::any_of(patterns, [&](const std::string& pattern) {
    try {
      const bool is_match = boost::regex_match(name, compiled(pattern));
      if (is_match) warn_if_dot_matched(pattern, name);
      return is_match;
    } catch (const std::runtime_error&) {
      thread_local log::Limit limit;
      limit.write(log::Level::warn, "left out, because the pattern is too complex to match: simplify it",
                  {{"name", name}, {"pattern", pattern}});
      return if_too_complex;
    }
  });
}

std::string Selection::unmatched_message() const {
  return fmt::format("the source has no topic to copy that matches {} (brokers hide topics without a Describe ACL)",
                     fmt::join(unmatched, ", "));
}

Selection select_topics(const config::Copy& config, const std::string& prefix, const kafka::Metadata& source,
                        const kafka::Metadata& destination) {
  Selection selection;
  selection.unmatched = config.topics;
  for (const auto& entry : source.topics) {
    const auto& name = entry.first;
    if (!exists(entry.second) || is_internal(name) || !matches(config.topics, name)) continue;
    std::erase_if(selection.unmatched, [&](const std::string& pattern) { return matches({pattern}, name); });
    if (matches(config.exclude, name, true)) continue;
    if (needs_naming(name, config.topics)) {
      selection.left_out.push_back(name);
      continue;
    }
    SelectedTopic topic{name, prefix + name, entry.second.partitions(), 0, entry.second.id};
    if (is_internal(topic.destination_name) || topic.destination_name == config.state_topic ||
        (topic.destination_name != name && topic.destination_name.starts_with("__"))) {
      selection.reserved.push_back(name);
      continue;
    }
    if (const auto copy = destination.topics.find(topic.destination_name);
        copy != destination.topics.end() && exists(copy->second)) {
      topic.destination_partitions = copy->second.partitions();
      topic.destination_id = copy->second.id;
    }
    selection.topics.push_back(std::move(topic));
  }
  if (selection.topics.empty()) selection.unmatched = config.topics;
  return selection;
}

std::chrono::milliseconds metadata_interval(const kafka::Metadata& metadata) {
  return listing_interval(metadata, std::chrono::milliseconds(15));
}

std::chrono::milliseconds idle_metadata_interval(const kafka::Metadata& metadata) {
  return listing_interval(metadata, std::chrono::milliseconds(60));
}

}  // namespace proxy
