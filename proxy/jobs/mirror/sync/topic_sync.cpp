#include "proxy/jobs/mirror/sync/topic_sync.hpp"

#include <fmt/ranges.h>

#include "proxy/jobs/mirror/lifecycle/groups.hpp"
#include "proxy/jobs/mirror/lifecycle/recorded_topics.hpp"

namespace proxy {

using namespace std::chrono_literals;

// A broker that has just started may not list a topic yet, so one listing without it is no proof of its deletion.
constexpr int listings_to_confirm = 3;

TopicSync::TopicSync(MirrorClusters& clusters, FindOwned find_owned)
    : clusters_(clusters), find_owned_(std::move(find_owned)), tasks_(clusters.scheduler) {}

Async<> TopicSync::run(std::function<void(std::set<std::string>)> subscribe) {
  auto& scheduler = clusters_.scheduler;
  for (;;) {
    if (scheduler.now() >= next_listing_) tasks_.start("listing topics", [this] { return start_round(); });
    // A topic that keeps failing is busy whenever it is listed, and would never learn that its copy is gone.
    if (selection_ && !problem().text.empty())
      for (const auto& selected : selection_->topics)
        if (tasks_.has_failed("topic " + selected.name)) start_due(selected);
    for (const auto& entry : topics_)
      if (entry.second.state() == MirroredTopic::State::pending || entry.second.is_urgent())
        start_due(entry.second.topic());
    // Each change of the subscription is a rebalance, so topics that are ready within moments join together.
    co_await finishes_within(scheduler, 3s, tasks_.wait_for_all());
    std::set<std::string> ready;
    for (const auto& entry : topics_)
      if (entry.second.settings()) ready.insert(entry.first);
    subscribe(std::move(ready));
    const auto failure = problem();
    if (failure.is_retriable) next_listing_ = std::min(next_listing_, scheduler.now() + 2s);
    const auto pause = !failure.text.empty() ? 2500ms : count(MirroredTopic::State::pending) > 0 ? 300ms : 1000ms;
    co_await scheduler.sleep(pause);
  }
}

Async<> TopicSync::start_round() {
  auto selection = co_await fetch_selection(clusters_.config, clusters_.source, clusters_.destination);
  // The mirror of a command goes by the command's verdict.
  if (clusters_.config.role == config::Mirror::Role::mirror) {
    const auto known = clusters_.admission.selection_problems();
    co_await clusters_.admission.judge_selection(group_choice(clusters_.config), selection);
    for (const auto& problem : clusters_.admission.selection_problems())
      if (!std::ranges::contains(known, problem)) log::error(problem.text(), {{"code", problem.type->code}});
  }
  if (!selection.unmatched.empty() && (!selection_ || selection_->unmatched != selection.unmatched))
    log::warn("the source has no topic to copy that matches",
              {{"topics", fmt::format("{}", fmt::join(selection.unmatched, ", "))}});
  if (!selection_ || selection_->reserved != selection.reserved)
    for (const auto& name : selection.reserved)
      log::error("topic " + name + ": left out: its name at the destination is reserved; choose another prefix");
  if (!selection_ || selection_->left_out != selection.left_out)
    for (const auto& name : selection.left_out)
      clusters_.warn(fmt::format("topic {} is left out: {}. Name it to copy it, or exclude it", name, left_out_reason));
  if (!selection_ && clusters_.config.start.kind != config::Start::Kind::earliest)
    for (const auto& topic : selection.topics) clusters_.late_topics.insert(topic.name);
  selection_ = std::move(selection);
  next_listing_ = clusters_.scheduler.now() + metadata_interval(clusters_.source.metadata());
  for (auto& entry : missed_listings_) ++entry.second;
  for (const auto& selected : selection_->topics) {
    missed_listings_[selected.name] = 0;
    start_due(selected);
  }
  forget_deleted_topics();
  // Without a topic, nothing else reads the records.
  if (topics_.empty() && clusters_.destination.metadata().topics.contains(records_topic_name))
    co_await clusters_.records.refresh();
  co_await find_hidden_topics();
}

// Kafka leaves a topic out of a listing whether it is deleted or forbidden.
Async<> TopicSync::find_hidden_topics() {
  std::map<std::string, Async<kafka::Permissions>> pending;
  const auto& source = clusters_.source.metadata();
  const auto& records = clusters_.records.all();
  for (const auto& topic : select_recorded(clusters_.config, records, clusters_.destination.metadata())) {
    if (source.topics.contains(topic.name) && source.topics.at(topic.name).partitions() > 0) continue;
    const auto record = record_about(records, topic.destination_name, topic.destination_id);
    if (record && record->source_cluster_id == source.cluster_id && record->is_copied())
      pending[topic.name] = clusters_.source.topic_permissions(topic.name);
  }
  std::set<std::string> hidden, deleted;
  for (auto& entry : pending) {
    const auto permissions = co_await entry.second;
    if (permissions.is_hidden)
      hidden.insert(entry.first);
    else if (!permissions.exists)
      deleted.insert(entry.first);
  }
  for (const auto& name : hidden)
    if (!hidden_.contains(name))
      log::error("topic " + name + " has a copy, but may not be described at the source. Grant Read, or exclude it");
  hidden_ = std::move(hidden);
  deleted_ = std::move(deleted);
}

void TopicSync::start_due(const SelectedTopic& selected) {
  // A topic's configuration takes over a kilobyte, so many topics are checked less often.
  const auto interval = std::clamp<Scheduler::Duration>(std::ssize(topics_) * 500ms, 24s, 90s);
  auto& topic = topics_.try_emplace(selected.name, clusters_, find_owned_).first->second;
  if (topic.is_due(selected, interval))
    tasks_.start("topic " + selected.name, [&] { return topic.reconcile(selected); });
}

void TopicSync::forget_deleted_topics() {
  std::erase_if(missed_listings_, [this](const auto& entry) {
    if (entry.second > 0 && tasks_.has_failed("topic " + entry.first)) tasks_.cancel("topic " + entry.first);
    if (entry.second < listings_to_confirm) return false;
    clusters_.warn("topic " + entry.first +
                   " is no longer mirrored: it was deleted at the source, or may not be "
                   "described. Its copy stays");
    tasks_.cancel("topic " + entry.first);
    topics_.erase(entry.first);
    return true;
  });
}

std::shared_ptr<const TopicSettings> TopicSync::settings(const std::string& topic) const {
  const auto found = topics_.find(topic);
  return found == topics_.end() ? nullptr : found->second.settings();
}

std::size_t TopicSync::count(MirroredTopic::State state) const {
  return static_cast<std::size_t>(
      std::ranges::count(topics_, state, [](const auto& entry) { return entry.second.state(); }));
}

std::size_t TopicSync::refused_count() const {
  return count(MirroredTopic::State::refused) + count(MirroredTopic::State::frozen) + hidden_.size() +
         (selection_ ? selection_->reserved.size() : 0);
}

// The topics are listed anew, because an application may have created its output topic a moment ago.
Async<std::vector<SelectedTopic>> TopicSync::list() {
  unselected_ = co_await list_unselected_();
  co_await clusters_.source.refresh_metadata();
  const auto& source = clusters_.source.metadata();
  auto topics = select_topics(clusters_.config, source, clusters_.destination.metadata()).topics;
  for (const auto& name : unselected_)
    topics.push_back({.name = name,
                      .destination_name = clusters_.config.topic_prefix + name,
                      .partitions = source.topic(name).partitions(),
                      .id = source.topic(name).id});
  co_return topics;
}

AwaitedTopics::Topic TopicSync::find_unselected(const std::string& name) const {
  using enum Topic::State;
  const auto& record = readable_record(clusters_.records.all(), clusters_.config.topic_prefix + name);
  if (!record) return {unselected};
  if (!record->is_copied()) return {not_mirrored};
  return {unselected, std::make_shared<TopicSettings>(TopicSettings{.source_id = record->source_topic_id,
                                                                    .destination_id = record->destination_topic_id})};
}

AwaitedTopics::Topic TopicSync::find(const std::string& name) const {
  using enum Topic::State;
  const auto found = topics_.find(name);
  if (found == topics_.end()) {
    if (!clusters_.source.metadata().topics.contains(name)) return {not_mirrored};
    return unselected_.contains(name) ? find_unselected(name) : Topic{copied};
  }
  const auto state = found->second.state();
  if (state == MirroredTopic::State::left_out) return {not_mirrored};
  if (state == MirroredTopic::State::promoted) {
    // The record shows first that a promotion was cancelled, and the topic's gap must last until its new copy is there.
    const auto& record = readable_record(clusters_.records.all(), found->second.topic().destination_name);
    return {record && record->is_promoted() ? not_mirrored : copied};
  }
  auto known = found->second.settings();
  const bool has_failed = state == MirroredTopic::State::refused || state == MirroredTopic::State::frozen ||
                          tasks_.has_failed("topic " + name);
  return {!known && has_failed ? refused : copied, std::move(known)};
}

}  // namespace proxy
