#include "proxy/jobs/merge/following/reader.hpp"

#include <fmt/format.h>

#include "proxy/jobs/copy/model/group_selection.hpp"

namespace proxy::following {
namespace {

using kafka::OffsetSpec;
using Commits = std::shared_ptr<const kafka::GroupOffsets>;

template <typename T>
struct Response {
  std::optional<T> value;
  const char* role = "";  // of the cluster
  std::string error;      // empty: the step has ended first

  std::string problem() const { return error.empty() ? fmt::format("the {} does not respond in time", role) : error; }
};

// The concurrent requests of one step of a round. A step has a time limit, so that a coordinator or leader that is down
// does not stop the round.
class Step {
 public:
  explicit Step(Scheduler& scheduler) : scheduler_(scheduler) {}

  // `response` must outlive the step.
  template <typename T>
  void add(const char* role, Async<T> request, Response<T>& response) {
    response.role = role;
    pending_.push_back(receive(std::move(request), response));
  }
  Async<bool> finish() { return finishes_within(scheduler_, std::chrono::seconds(3), await_all(std::move(pending_))); }

 private:
  template <typename T>
  static Async<> receive(Async<T> request, Response<T>& response) {
    try {
      response.value = co_await request;
    } catch (const kafka::Error& error) {
      response.error = error.what();
    }
  }
  static Async<> await_all(std::vector<Async<>> tasks) {
    for (auto& task : tasks) co_await task;
  }

  Scheduler& scheduler_;
  std::vector<Async<>> pending_;
};

std::vector<std::string> topics_of(const kafka::GroupOffsets& commits) {
  std::vector<std::string> topics;
  for (const auto& entry : commits)
    if (topics.empty() || topics.back() != entry.first.topic) topics.push_back(entry.first.topic);
  return topics;
}

class Round {
 public:
  Round(MergeClusters& clusters, const std::set<std::string>& topics) : clusters_(clusters) {
    for (const auto& name : topics) topics_[name] = {clusters.destination_of(name), pair_of(name)};
  }

  // The order matters. A stamp that is newer than the source's offsets would look like a rewind, and an end that is
  // older than them would release input before its output.
  Async<Reading> read(std::set<std::string> groups) {
    Reading reading{clusters_.scheduler.now()};
    for (const auto& name : groups) groups_[name];
    co_await read_commits(clusters_.destination, "destination", &Group::at_destination);
    const kafka::Group own{clusters_.group};
    auto reading_positions = clusters_.source.group_offsets(own);
    co_await read_commits(clusters_.source, "source", &Group::at_source);
    const auto positions = co_await reading_positions;
    co_await read_offsets();
    co_await refresh_topics();
    has_recent_import_ = std::ranges::any_of(*positions, [this](const auto& entry) {
      const auto details = parse_commit(entry.second).details;
      return details && is_recently_imported(*details);
    });
    for (const auto& entry : topics_)
      if (clusters_.source.metadata().topic(entry.first).error != kafka::Code::unknown_topic_or_partition)
        reading.topics[entry.first] = topic_facts(entry.first, entry.second, *positions);
    for (const auto& entry : groups_)
      if (auto facts = group_facts(entry.second, reading); !facts.topics.empty() || !facts.error.empty())
        reading.groups[entry.first] = std::move(facts);
    co_return reading;
  }

 private:
  struct Group {
    Response<Commits> at_source, at_destination;
  };
  struct Topic {
    std::string destination;
    mapping::TopicId first_pair;  // when the round began
    std::vector<Response<std::int64_t>> ends = {}, log_starts = {};
  };

  mapping::TopicId pair_of(const std::string& topic) const {
    return topic_pair_id(clusters_.source.metadata().topic(topic).id,
                         clusters_.destination.metadata().topic(clusters_.destination_of(topic)).id);
  }

  Async<> read_commits(kafka::Client& cluster, const char* role, Response<Commits> Group::* side) {
    Step step(clusters_.scheduler);
    for (auto& entry : groups_) step.add(role, cluster.group_offsets(kafka::Group{entry.first}), entry.second.*side);
    co_await step.finish();
  }

  std::set<std::string> topics_with_readers() const {
    std::set<std::string> names;
    for (const auto& entry : groups_)
      if (const auto& commits = entry.second.at_source.value)
        for (auto& name : topics_of(**commits)) names.insert(std::move(name));
    return names;
  }

  static void request_offsets(Step& step, kafka::Client& cluster, const char* role, const std::string& topic,
                              OffsetSpec spec, std::vector<Response<std::int64_t>>& responses) {
    responses.resize(cluster.metadata().topic(topic).leaders.size());
    for (TopicPartition partition{topic}; auto& response : responses) {
      step.add(role, cluster.offset(partition, spec), response);
      ++partition.partition;
    }
  }

  Async<> read_offsets() {
    Step step(clusters_.scheduler);
    const auto read = topics_with_readers();
    for (auto& entry : topics_) {
      auto& topic = entry.second;
      request_offsets(step, clusters_.source, "source", entry.first, OffsetSpec::high_watermark, topic.ends);
      if (read.contains(entry.first))
        request_offsets(step, clusters_.destination, "destination", topic.destination, OffsetSpec::log_start,
                        topic.log_starts);
    }
    co_await step.finish();
  }

  Async<> refresh_topics() {
    std::set<std::string> sources, destinations;
    for (const auto& entry : topics_) {
      sources.insert(entry.first);
      destinations.insert(entry.second.destination);
    }
    auto refreshing = clusters_.destination.refresh_metadata(destinations);
    co_await clusters_.source.refresh_metadata(sources);
    co_await refreshing;
  }

  // Later, a commit before the imported mark is an operator's, who wants the group to read those records again.
  bool is_recently_imported(const CommitDetails& details) const {
    return std::chrono::milliseconds(clusters_.scheduler.timestamp() - details.imported_at) < std::chrono::hours(1);
  }

  TopicFacts topic_facts(const std::string& name, const Topic& topic, const kafka::GroupOffsets& positions) const {
    TopicFacts facts{topic.destination, pair_of(name)};
    const auto value_of = [&](const Response<std::int64_t>& response) {
      if (!response.value) facts.error = response.problem();
      return response.value.value_or(unknown_end);
    };
    for (const auto& end : topic.ends) facts.ends.push_back(value_of(end));
    // An empty partition has no position to import, but MirrorMaker before Kafka 3.3 syncs the offset 0 for it.
    for (const auto& log_start : topic.log_starts)
      facts.partitions.push_back({.log_start = value_of(log_start), .adopted_to = has_recent_import_ ? 0 : -1});
    // A topic that may not be described has no partitions, and must hold the groups back too.
    const auto count = std::max<std::size_t>(clusters_.source.metadata().topic(name).leaders.size(), 1);
    if (facts.pair != topic.first_pair || count != facts.ends.size()) {
      facts.error = "the topic has just changed, or may not be described";
      facts.ends.assign(count, unknown_end);
    }
    bool has_begun = false;
    for (TopicPartition partition{name}; facts.positions.size() < count; ++partition.partition) {
      auto commit = find_commit(positions, partition);
      if (commit && commit->pair && *commit->pair != facts.pair) commit.reset();
      facts.positions.push_back(commit ? commit->position : 0);
      const auto index = static_cast<std::size_t>(partition.partition);
      if (!commit || !commit->details || commit->details->partition != partition.partition ||
          commit->details->marks.empty() || index >= facts.partitions.size())
        continue;
      has_begun = true;
      if (commit->details->former_pair) facts.former_pair = commit->details->former_pair;
      auto& own = facts.partitions[index];
      own.marks = std::move(commit->details->marks);
      if (commit->details->imported == own.marks.oldest().position && is_recently_imported(*commit->details))
        own.adopted_to = own.marks.oldest().offset;
    }
    if (!has_begun && facts.error.empty()) facts.error = "the merge has no position for " + topic.destination;
    return facts;
  }

  static GroupFacts group_facts(const Group& group, const Reading& reading) {
    GroupFacts facts;
    if (!group.at_source.value) return {.at_source = {}, .at_destination = {}, .error = group.at_source.problem()};
    facts.at_source = *group.at_source.value;
    if (is_of_a_job(*facts.at_source)) return facts;
    for (const auto& name : topics_of(*facts.at_source))
      (reading.topics.contains(name) ? facts.topics : facts.other_topics).insert(name);
    if (facts.topics.empty()) return facts;
    if (!group.at_destination.value)
      return {.at_source = {}, .at_destination = {}, .error = group.at_destination.problem()};
    facts.at_destination = *group.at_destination.value;
    return facts;
  }

  MergeClusters& clusters_;
  std::map<std::string, Topic> topics_;
  std::map<std::string, Group> groups_;
  bool has_recent_import_ = false;  // in any partition of the merge
};

}  // namespace

// A job writes all commits of its group, so the first one tells.
bool is_of_a_job(const kafka::GroupOffsets& commits) {
  if (commits.empty()) return false;
  const auto commit = parse_commit(commits.begin()->second);
  if (commit.details || commit.is_imported) return true;
  // A mirror commits only a topic ID, as which some words of 22 letters also read. Kafka's IDs are UUIDs of version 4.
  return commit.pair && std::to_integer<int>(commit.pair->bytes[6]) >> 4 == 4;
}

Async<Listing> list_selected_groups(MergeClusters& clusters) {
  Response<kafka::GroupListing> response;
  Step step(clusters.scheduler);
  step.add("source", clusters.source.list_groups(), response);
  co_await step.finish();
  Listing listing;
  if (!response.value) {
    listing.error = response.problem();
    co_return listing;
  }
  for (const auto& pattern : clusters.config.groups)
    for (const auto& group : select_groups(pattern, response.value->groups, clusters.group))
      if (group.type != kafka::GroupType::share) listing.groups.insert(group.id);
  try {
    require_complete(*response.value, clusters.source.metadata());
  } catch (const kafka::Error& error) {
    listing.error = error.what();
  }
  if (listing.error.empty()) co_return listing;
  // The next listing needs the present brokers and coordinators.
  Response<kafka::TopicMetadata> coordinators;
  Step refresh(clusters.scheduler);
  refresh.add("source", clusters.source.topic("__consumer_offsets", kafka::Freshness::refreshed), coordinators);
  co_await refresh.finish();
  co_return listing;
}

Async<Reading> read_round(MergeClusters& clusters, std::set<std::string> topics, std::set<std::string> groups) {
  Round round(clusters, topics);
  co_return co_await round.read(std::move(groups));
}

Async<bool> waits_for_transaction(MergeClusters& clusters, const Reading& reading,
                                  std::vector<kafka::TopicPartition> partitions) {
  std::map<TopicPartition, Response<std::int64_t>> stable_ends;
  Step step(clusters.scheduler);
  for (const auto& partition : partitions)
    if (reading.topics.at(partition.topic).ends.at(static_cast<std::size_t>(partition.partition)) != unknown_end)
      step.add("source", clusters.source.offset(partition, OffsetSpec::last_stable), stable_ends[partition]);
  co_await step.finish();
  co_return std::ranges::any_of(stable_ends, [&](const auto& entry) {
    const auto& positions = reading.topics.at(entry.first.topic).positions;
    return entry.second.value && positions.at(static_cast<std::size_t>(entry.first.partition)) >= *entry.second.value;
  });
}

}  // namespace proxy::following
