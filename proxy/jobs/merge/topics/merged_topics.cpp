#include "proxy/jobs/merge/topics/merged_topics.hpp"

#include <fmt/format.h>

#include "proxy/checks/acceptance.hpp"
#include "proxy/jobs/copy/topics/topic_config.hpp"
#include "proxy/jobs/merge/model/groups.hpp"
#include "proxy/jobs/merge/model/verdict.hpp"
#include "proxy/jobs/merge/schemas/translator.hpp"
#include "proxy/jobs/merge/topics/destination_apis.hpp"
#include "proxy/jobs/merge/topics/destination_topic.hpp"
#include "proxy/jobs/merge/topics/mirror_copies.hpp"
#include "proxy/jobs/merge/topics/source_claim.hpp"
#include "proxy/jobs/merge/topics/tool_topics.hpp"

namespace proxy {

using namespace std::chrono_literals;
using kafka::AdminMode;

namespace {

// Why a step of a pass has failed. Both are empty if it has not.
struct Setback {
  std::string delay, refusal;
};

Async<Setback> setback_of(Async<> step) {
  Setback setback;
  try {
    co_await step;
  } catch (const kafka::Error& error) {
    (error.is_retriable() && error.code() != kafka::Code::invalid_replication_factor ? setback.delay
                                                                                     : setback.refusal) = error.what();
  } catch (const BlockedError& error) {
    setback.refusal = error.what();
  } catch (const RetriableError& error) {
    setback.delay = error.what();
  }
  co_return setback;
}

Finding other_content(const MergeClusters& clusters, const std::string& topic, const std::string& difference) {
  const auto& type = merge_found::keeps_other_records;
  const Finding problem{&type,
                        Severity::problem,
                        {topic},
                        fmt::format("topic {} at the destination {}", clusters.destination_of(topic), difference),
                        fmt::format("Change that setting there, or add {} if you want the difference",
                                    clusters.accepting(type, {topic}))};
  return clusters.accepts(type, topic) ? as_accepted(problem) : problem;
}

}  // namespace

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
    if (!problem.empty() && problem != problem_) log::warn("retrying: " + problem);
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

// A hub has the topics of all sites. While this merge's topics stay as they are, only their destinations are listed.
Async<> MergedTopics::list_destination(const Selection& selection) {
  std::set<std::string> names{records_topic_name};
  const auto is_unchanged = [&](const SelectedTopic& source) {
    const auto destination = clusters_.destination_of(source.name);
    if (!topics_.contains(source.name) || !is_settled(destination, source)) return false;
    if (!topics_.at(source.name).is_left_out()) names.insert(destination);
    return true;
  };
  if (is_all_idle_ && clusters_.scheduler.now() < listed_at_ + 10min &&
      std::ranges::all_of(selection.topics, is_unchanged)) {
    co_await clusters_.destination.refresh_metadata(names);
    if (std::ranges::all_of(selection.topics, is_unchanged)) co_return;
  }
  co_await clusters_.destination.refresh_metadata();
  listed_at_ = clusters_.scheduler.now();
}

Async<> MergedTopics::pass(std::set<std::string> busy) {
  co_await unlisted_.list_source();
  auto selection = select_topics(clusters_.config, "", clusters_.source.metadata(), {});
  co_await list_destination(selection);
  auto judging = clusters_.admission.judge_selection(clusters_.group_choice(), selection);
  co_await judge_merge(selection);
  co_await judging;
  found_.publish(selection_findings_, clusters_.admission.selection_problems());
  co_await unlisted_.review(selection);
  const auto note = [this](const std::string& text) {
    if (mode_ == AdminMode::apply) log::warn(text);
  };
  if (!selection.unmatched.empty() && (!selection_ || selection_->unmatched != selection.unmatched))
    note(selection.unmatched_message());
  if (const auto unmatched = unmatched_pauses(clusters_); unmatched && !selection_) note(unmatched->text());
  for (const auto& name : selection.left_out)
    if (!selection_ || !std::ranges::contains(selection_->left_out, name))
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
  admin_.forget_histories([&](const std::string& name) { return !by_destination.contains(name); });
  std::list<Async<>> attempts;
  std::vector<std::string> idle;
  for (const auto& entry : by_destination) {
    const auto is_idle = [&](const SelectedTopic& one) {
      return !busy.contains(one.name) && is_settled(entry.first, one) &&
             !clusters_.admission.judge(one.name, entry.first);
    };
    if (!std::ranges::contains(findings_, Severity::problem, &Finding::severity) &&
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
  if (topic.is_unwanted_copy) return is_a_copy(clusters_.source_moves.record_of(source.name, source.id));
  const auto& listed = clusters_.destination.metadata().topics;
  const auto target = listed.find(destination);
  return topic.settings && topic.delay.empty() && topic.settings->write_block.empty() &&
         topic.settings->shortage.empty() &&
         !std::ranges::contains(topic.findings, Severity::problem, &Finding::severity) &&
         topic.settings->source_id == source.id && topic.partitions == source.partitions && target != listed.end() &&
         target->second.id == topic.settings->destination_id && !admin_.has_history(destination) &&
         !is_a_copy(clusters_.destination_moves.record_of(destination, target->second.id));
}

Async<> MergedTopics::judge_merge(const Selection& selection) {
  std::array readings{clusters_.source_moves.refresh(), clusters_.destination_moves.refresh(),
                      clusters_.positions.refresh()};
  std::vector<Finding> found;
  auto group = co_await judge_group(clusters_);
  if (group) found.push_back(std::move(*group));
  for (auto& reading : readings) co_await reading;
  auto lacking = co_await judge_destination_apis(clusters_);
  if (lacking) found.push_back(std::move(*lacking));
  auto obstacle = clusters_.positions.problem();
  if (!obstacle && !claim_findings_ && !selection.topics.empty()) obstacle = co_await store_identity(selection);
  if (obstacle) found.push_back(std::move(*obstacle));
  if (claim_findings_) found.append_range(*claim_findings_);
  found_.publish(findings_, std::move(found));
}

// Tells the destination of the source and of the merge's group. Returns the problem that keeps the merge from writing.
Async<std::optional<Finding>> MergedTopics::store_identity(const Selection& selection) {
  try {
    const auto claim = co_await claim_source_id(clusters_, selection, mode_);
    if (claim && claim->severity == Severity::problem) co_return claim;
    if (mode_ == AdminMode::apply)
      co_await clusters_.positions.put_group(clusters_.source_id, clusters_.group, clusters_.config.into);
    claim_findings_ = claim ? std::vector{*claim} : std::vector<Finding>();
    co_return std::nullopt;
  } catch (const FindingError& refusal) {
    co_return Finding{&refusal.type(), Severity::problem, {}, refusal.what()};
  }
}

// A source topic that cannot be described does not hold up the others with its destination.
Async<> MergedTopics::attempt(std::string destination, std::vector<SelectedTopic> selected) {
  std::vector<SourceTopic> sources;
  std::vector<Async<Setback>> describing;
  describing.reserve(selected.size());
  for (const auto& source : selected) describing.push_back(setback_of(add_source(source, sources)));
  const auto setbacks = co_await gather(std::move(describing));
  std::ranges::sort(sources, {}, &SourceTopic::name);
  const auto shared = co_await setback_of(prepare_with_history(destination, sources));
  for (auto own = setbacks.begin(); const auto& source : selected) {
    const auto& setback = own->delay.empty() && own->refusal.empty() ? shared : *own;
    const auto &delay = setback.delay, &refusal = setback.refusal;
    ++own;
    auto& topic = topics_.at(source.name);
    // A topic that runs continues: its partitions report what stops them.
    topic.delay = topic.settings && !refusal.empty() ? refusal : delay;
    if (!refusal.empty()) refuse(source.name, refusal);
    auto found = found_.take(source.name);
    if (delay.empty()) found_.publish(topic.findings, std::move(found));
    if (mode_ != AdminMode::apply || topic.refusal.empty()) continue;
    co_await setback_of(unlisted_.note_backlog(source));
  }
}

Async<> MergedTopics::add_source(SelectedTopic selected, std::vector<SourceTopic>& sources) {
  found_.take(selected.name);
  // A problem of the whole merge refuses every topic. Without their settings this instance ends its subscription,
  // which matters if an application has members in the group.
  if (const auto obstacle = std::ranges::find(findings_, Severity::problem, &Finding::severity);
      obstacle != findings_.end()) {
    topics_.at(selected.name).settings.reset();
    throw BlockedError(obstacle->is(merge_found::same_cluster_id)
                           ? "another source has the same id: set " + clusters_.setting("source_id")
                           : obstacle->explanation());
  }
  const auto source = co_await describe_source(clusters_, selected);
  if (co_await is_left_out(source)) co_return;
  try {
    co_await require_begun_if_tool_topic(clusters_, selected);
  } catch (const BlockedError&) {
    topics_.at(selected.name).settings.reset();
    throw;
  }
  sources.push_back(source);
}

Async<bool> MergedTopics::is_left_out(const SourceTopic& source) {
  auto& topic = topics_.at(source.name);
  const SelectedTopic& selected = source;
  // A mirror stores its record just after it has created a copy. Until then that would pass for a topic to merge, and
  // give the destination its unlimited retention.
  if (!topic.settings && topic.findings.empty() && !topic.is_left_out() && !first_listed_.contains(source.name) &&
      has_settings_of_copy(source.config) && !is_created_by_merge(source.config)) {
    co_await clusters_.scheduler.sleep(3s);
    co_await clusters_.source_moves.refresh_unlisted();
  }
  const auto copy = co_await judge_mirror_copy(clusters_, selected);
  if (copy) {
    const bool is_refused = copy->severity == Severity::problem;
    topic = {.refusal = is_refused ? copy->message : "",
             .findings = std::move(topic.findings),
             .is_unwanted_copy = !is_refused};
    found_.add(*copy);
    co_return true;
  }
  topic.is_unwanted_copy = false;
  if (topic.settings && topic.settings->source_id == source.id) co_return false;
  const auto renaming = co_await judge_renaming(clusters_, selected, source.config);
  if (renaming != Renaming::allowed) topic = {.findings = std::move(topic.findings)};
  topic.renaming = renaming;
  if (renaming == Renaming::returning) found_.add(returning_topics(clusters_, {source.name}));
  co_return topic.is_left_out();
}

Async<std::vector<SourceTopic>> MergedTopics::without_conflicts(std::vector<SourceTopic> sources,
                                                                const DestinationTopic& destination) {
  std::vector<SourceTopic> rest;
  for (auto& source : sources) {
    const auto conflict = co_await judge_compaction(clusters_, source, destination, mode_);
    if (conflict)
      stop(source.name, *conflict);
    else
      rest.push_back(std::move(source));
  }
  co_return rest;
}

// It comes before the destination topic is created or altered.
Async<std::vector<SourceTopic>> MergedTopics::admitted(std::vector<SourceTopic> sources, std::string destination) {
  auto& admission = clusters_.admission;
  const auto is_new = [this](const SourceTopic& one) {
    const auto& topic = topics_.at(one.name);
    const auto first = first_listed_.find(one.name);
    // The facts are newer than the first listing. A refused topic can wait until they are read again.
    const bool is_covered = topic.settings ? topic.settings->source_id == one.id
                                           : first != first_listed_.end() && first->second.id == one.id;
    return !is_covered && topic.refusal.empty();
  };
  co_await admission.refresh(std::ranges::any_of(sources, is_new) ? kafka::Freshness::refreshed
                                                                  : kafka::Freshness::cached);
  if (mode_ == AdminMode::apply) admission.announce_external_authorizers();
  std::erase_if(sources, [&](const SourceTopic& source) {
    const auto problem = admission.judge(source.name, destination);
    if (problem) stop(source.name, *problem);
    return problem.has_value();
  });
  co_return sources;
}

Async<> MergedTopics::prepare(const std::string& name, std::vector<SourceTopic> sources) {
  require_valid_destination(clusters_, name, topics_.contains(name));
  sources = co_await admitted(sources, name);
  if (sources.empty()) co_return;
  if (std::ranges::none_of(sources,
                           [this](const SourceTopic& one) { return topics_.at(one.name).settings != nullptr; })) {
    const auto denial = co_await judge_read_access(clusters_, name);
    for (const auto& source : sources)
      if (denial) stop(source.name, *denial);
    if (denial) co_return;
  }
  const auto& listed = clusters_.destination.metadata().topics;
  auto target = listed.contains(name) ? listed.at(name) : kafka::TopicMetadata();
  const bool is_planned = target.partitions() == 0 && mode_ == AdminMode::validate_only;
  if (target.partitions() == 0) target = co_await admin_.create(name, sources);
  DestinationTopic destination{name, target.id, target.partitions(), sources.front().config};
  if (!is_planned) destination.config = co_await config_of(clusters_.destination, name);
  const auto obstacle = write_obstacle(clusters_, destination);
  for (const auto& source : sources) {
    auto& topic = topics_.at(source.name);
    if (topic.settings && (topic.settings->source_id != source.id || topic.settings->destination_id != target.id))
      topic = {};
    if (topic.settings) topic.settings->write_block = obstacle;
  }
  if (!obstacle.empty()) throw BlockedError(obstacle);
  sources = co_await without_conflicts(sources, destination);
  if (sources.empty()) co_return;
  const auto needed = clusters_.partitions_for(std::ranges::max(sources, {}, &SourceTopic::partitions).partitions);
  if (destination.partitions < needed)
    destination.partitions = co_await admin_.grow(sources.front(), destination, needed);
  const auto bytes = needed_retention_bytes(clusters_, destination, sources);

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
    if (is_fenced(source.config))
      found_.add({&merge_found::source_fenced,
                  Severity::problem,
                  {source.name},
                  "the topic is fenced at the source, so its new records go to another cluster",
                  "Give the merge that cluster's address once the topic is promoted"});
    const auto needs = with_retention_bytes(source.config, bytes);
    co_await admin_.keep_as_much(source, needs, destination);
    if (!topic.settings) co_await admit(source, destination);
    std::vector<std::string> differences;
    if (!destination.config)
      differences.emplace_back("may not be described, so its settings are not compared with the source's");
    if (destination.config && !is_planned) {
      differences = setting_differences(*destination.config, needs);
      for (const auto& difference : content_differences(*destination.config, needs))
        found_.add(other_content(clusters_, source.name, difference));
    }
    if (auto difference = partition_difference(destination.partitions, used, source.partitions);
        difference && shortage.empty())
      differences.push_back(std::move(*difference));
    for (const auto& difference : differences)
      found_.add_difference(source.name, fmt::format("topic {} at the destination {}", name, difference));
    if (is_tiered(source.config) && (is_planned || (destination.config && !is_tiered(*destination.config) &&
                                                    keeps_as_much(*destination.config, needs))))
      found_.add(missing_tiering(clusters_, source));
    topic.settings->shortage = shortage;
    topic.settings->has_share_group = clusters_.admission.has_share_group(source.name, name);
    read_configs(*topic.settings, source.config, destination.config);
    topic.partitions = source.partitions;
    topic.refusal.clear();
  }
}

Async<> MergedTopics::admit(const SourceTopic& source, const DestinationTopic& destination) {
  co_await admin_.begin_history(source, destination);
  const auto& settings = topics_.at(source.name).settings =
      std::make_shared<MergeSettings>(MergeSettings{{source.id, destination.id}});
  settings->batch_size_max = SIZE_MAX;  // until the destination tells its limit
  if (clusters_.translator) clusters_.translator->forget(source.name);
  settings->translated = schemas::translated_parts(clusters_.config, source.name);
}

Async<> MergedTopics::prepare_with_history(std::string destination, std::vector<SourceTopic> sources) {
  if (sources.empty()) co_return;
  co_await prepare(destination, sources);
  if (!admin_.has_history(destination)) co_return;
  History::Partitions partitions;
  for (const auto& source : sources)
    for (TopicPartition partition{source.name}; settings(partition); ++partition.partition)
      partitions[partition] = settings(partition);
  co_await admin_.follow_history(destination, partitions);
}

Async<> MergedTopics::finish() {
  std::set<std::string> changing;
  for (const auto& [name, topic] : topics_)
    if (topic.settings &&
        (topic.settings->destination_retention.bytes >= 0 || admin_.has_history(clusters_.destination_of(name))))
      changing.insert(name);
  co_await admin_.end_histories();
  if (!changing.empty()) co_await pass(changing);
}

void MergedTopics::refuse(const std::string& topic, const std::string& reason) {
  if (!topics_.at(topic).settings) topics_.at(topic).refusal = reason;
  found_.add({&merge_found::not_merged, Severity::problem, {topic}, reason});
}

void MergedTopics::stop(const std::string& topic, Finding problem) {
  topics_.at(topic).settings.reset();
  topics_.at(topic).refusal = problem.explanation();
  problem.subjects = {topic};
  found_.add(problem);
}

std::vector<Finding> MergedTopics::findings() const {
  auto all = findings_;
  all.append_range(selection_findings_);
  // One finding lists all topics that are left out as other merges' copies, because a healthy two-way merge has many.
  auto left_out = returning_topics(clusters_, {});
  for (const auto& [name, topic] : topics_) {
    if (topic.renaming == Renaming::returning)
      left_out.subjects.insert(name);
    else
      all.append_range(topic.findings);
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
