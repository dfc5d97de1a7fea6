#include "proxy/jobs/merge/instance/merger.hpp"

#include <ranges>

#include <fmt/format.h>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/reading/kafka_log.hpp"

namespace proxy {

using namespace std::chrono_literals;

constexpr const char* new_doubt = "records may have been stored twice during this run. `mirrorpid verify` finds them";

Merger::Merger(const config::Merge& config, Job::Setting setting, std::unique_ptr<IdMapper> mapper,
               const DestinationTables& tables)
    : clusters_(config, setting.source, setting.destination, std::move(mapper), std::move(setting.lease), tables,
                setting.searches),
      topics_(clusters_, kafka::AdminMode::apply),
      topic_task_(topics_.run([this] { return busy_topics(); },
                              [this, subscribe = std::move(setting.subscribe)] {
                                update_slots();
                                std::set<std::string> ready;
                                for (const auto& [name, topic] : topics_.topics())
                                  if (topic.settings) ready.insert(name);
                                subscribe(std::move(ready));
                              })) {
  if (!config.groups.empty()) follower_.emplace(clusters_, topics_);
}

void Merger::assign(const std::vector<TopicPartition>& partitions) {
  join();
  for (const auto& partition : partitions) slots_.try_emplace(partition);
  update_slots();
}

void Merger::update_slots() {
  for (auto& [partition, slot] : slots_) {
    const auto settings = topics_.settings(partition);
    // A new merger finds its position anew, also if the present one has stopped.
    const auto request =
        clusters_.is_paused(partition.topic)
            ? clusters_.positions.request({clusters_.destination_of(partition.topic), clusters_.source_id, partition})
            : std::nullopt;
    const bool is_requested = std::exchange(slot.request, request) != request && request;
    if (slot.is_closed || (slot.merger && slot.merger->settings() == settings && !is_requested)) continue;
    retire(slot);
    if (settings)
      slot.merger = std::make_shared<PartitionMerger>(
          clusters_, partition, settings,
          FirstStart{topics_.first_listed(partition.topic), std::bind_front(&Merger::find_beginning, this)});
  }
}

// After a long search the takeover starts over, because another merge may have begun meanwhile. The result is kept.
Async<Beginning> Merger::find_beginning(const MergeRoute& route) {
  const auto began_at = clusters_.scheduler.now();
  const auto beginning = co_await first_starts_.find(route);
  if (clusters_.scheduler.now() - began_at > inspect::patience)
    throw RetriableError("the search for earlier copies has ended");
  co_return beginning;
}

// The topics whose partitions have advanced since the last call, or have something left to do.
std::set<std::string> Merger::busy_topics() {
  std::set<std::string> busy;
  for (auto& [partition, slot] : slots_) {
    const auto status = slot.merger ? slot.merger->status() : PartitionStatus();
    if (std::exchange(slot.last_position, status.position) != status.position || status.lag() != 0 ||
        status.state != PartitionStatus::State::copying)
      busy.insert(partition.topic);
  }
  return busy;
}

void Merger::retire(Slot& slot) {
  if (!slot.merger) return;
  retired_ += slot.merger->status();
  slot.merger->note_backlog();
  slot.merger.reset();
}

Async<> Merger::revoke(std::vector<TopicPartition> partitions, std::function<void()> on_closed) {
  co_await close(partitions);
  on_closed();
  for (const auto& partition : partitions)
    if (auto node = slots_.extract(partition)) retire(node.mapped());
}

// Returns how many partitions have a batch in doubt. A stop can overtake a revocation, and then both wait.
Async<std::size_t> Merger::close(std::vector<TopicPartition> partitions) {
  std::vector<std::shared_ptr<PartitionMerger>> mergers;
  std::vector<Async<bool>> closing;
  for (const auto& partition : partitions) {
    const auto found = slots_.find(partition);
    if (found == slots_.end()) continue;
    found->second.is_closed = true;
    if (found->second.merger) closing.push_back(mergers.emplace_back(found->second.merger)->close());
  }
  const auto are_clean = co_await gather(std::move(closing));
  co_return static_cast<std::size_t>(std::ranges::count(are_clean, false));
}

Async<> Merger::close() {
  follower_.reset();
  topic_task_ = {};
  unacknowledged_ = co_await close(slots_ | std::views::keys | std::ranges::to<std::vector>());
}

Async<bool> Merger::finish(MirrorOutcome outcome) {
  auto uncommitted = status("").partitions;
  // The next run would choose another start, unless that is the earliest offset.
  const bool has_fixed_start = clusters_.config.start.kind == config::Start::Kind::earliest;
  std::erase_if(uncommitted, [&](const auto& entry) {
    const auto& [partition, status] = entry;
    // A loss can be confirmed only once the group has the position behind it.
    return status.position < 0 || (status.offsets == 0 && has_fixed_start &&
                                   std::ranges::none_of(slots_.at(partition).merger->findings(), is_loss));
  });
  const kafka::Group group{clusters_.group};
  std::string reason = "the group does not accept them";
  for (const auto deadline = clusters_.scheduler.now() + 10s;
       !uncommitted.empty() && clusters_.scheduler.now() < deadline;) {
    co_await clusters_.scheduler.sleep(100ms);
    try {
      const auto commits = co_await clusters_.source.group_offsets(group);
      std::erase_if(uncommitted, [&](const auto& entry) {
        return commits->contains(entry.first) && commits->at(entry.first).offset >= entry.second.position;
      });
      // Brokers delete a topic's commits with the topic.
      std::map<std::string, Async<kafka::Permissions>> pending;
      for (const auto& entry : uncommitted)
        if (!commits->contains(entry.first) && !pending.contains(entry.first.topic))
          pending[entry.first.topic] = clusters_.source.topic_permissions(entry.first.topic);
      for (auto& topic : pending) {
        const auto found = co_await topic.second;
        if (!found.exists && !found.is_hidden)
          std::erase_if(uncommitted, [&](const auto& entry) { return entry.first.topic == topic.first; });
      }
    } catch (const kafka::Error& error) {
      reason = error.what();
    }
  }
  if (!uncommitted.empty())
    log::error("the last positions are not committed, so the next run has to look for the last records: " + reason,
               {{"partitions", std::to_string(uncommitted.size())}});
  // The last look for late requests comes after the end of `--once`.
  const bool is_in_doubt = outcome != MirrorOutcome::failed && first_topics_ && status("").total.doubts > 0;
  if (is_in_doubt) log::error(new_doubt);
  co_return uncommitted.empty() && unacknowledged_ == 0 && !is_in_doubt;
}

// ---- `--once`

Async<MirrorOutcome> Merger::copy_once() {
  CatchUp catch_up(*this, *this, clusters_.source);
  const auto result = co_await catch_up.run();
  bool has_failed = result.failed > 0 || !first_topics_->is_complete;
  topic_task_ = {};
  if (!has_failed) co_await topics_.finish();
  has_failed = has_failed || std::ranges::any_of(status("").findings, fails_once);
  // The other problems were logged when they stopped the copy.
  for (const auto& [partition, slot] : slots_)
    for (const auto& finding : slot.merger ? slot.merger->findings() : std::vector<Finding>())
      if (is_loss(finding)) log::error(of_topic(finding, partition).text(), {{"code", finding.type->code}});
  if (has_failed)
    throw FatalError(result.failed > 0 || !first_topics_->is_complete
                         ? "not everything is copied: the lines above say why"
                         : "the merge has a problem: the lines above say why");
  if (status("").total.doubts > 0) throw FatalError(new_doubt);
  co_return result.outcome();
}

std::map<std::string, CatchUp::Topic> Merger::ready_topics() {
  if (!first_topics_ && topics_.selection() && topics_.pending_count() == 0) {
    first_topics_ = {{}, topics_.selection()->unmatched.empty() && topics_.refused_count() == 0};
    for (const auto& [name, topic] : topics_.topics())
      if (topic.settings) first_topics_->ready[name] = {topic.partitions, topic.settings};
  }
  return first_topics_ ? first_topics_->ready : std::map<std::string, CatchUp::Topic>();
}

std::optional<PartitionStatus> Merger::owned(const TopicPartition& partition) const {
  const auto slot = slots_.find(partition);
  if (slot == slots_.end()) return std::nullopt;
  return slot->second.merger ? slot->second.merger->status() : PartitionStatus();
}

// How far another instance's commit is true. Its owner may not have noticed yet that the destination has lost records.
Async<std::int64_t> Merger::confirm_commit(const MergeRoute& route, std::int64_t position, CommitDetails details) {
  if (const auto lost = source_deletion(route, details.loss)) throw FatalError(lost->explanation());
  if (details.doubts > first_doubts_.at(route.from)) throw FatalError(new_doubt);
  if (details.marks.empty()) co_return position;
  KafkaLog<> log(clusters_.destination, {route.to.topic, details.partition});
  const auto leader = co_await log.leader(kafka::Freshness::refreshed);
  const LogView destination{clusters_.scheduler, log, leader, false, "destination"};
  const auto kept = co_await last_kept_mark(destination, details.marks);
  if (kept != details.marks.all().size() - 1) co_return -1;
  co_await clusters_.positions.refresh();
  if (const auto stored = clusters_.positions.find(route.key());
      stored && stored->source_topic_id() == route.settings.source_id)
    for (const auto& dated : stored->findings)
      if (dated.until > clusters_.scheduler.timestamp() && fails_once(dated.finding))
        throw FatalError(dated.finding.explanation());
  co_return position;
}

// Another instance's partition counts by its commit.
Async<std::optional<std::int64_t>> Merger::position_of(TopicPartition partition, std::int64_t target) {
  const auto settings = topics_.settings(partition);
  if (settings != first_topics_->ready.at(partition.topic).settings)
    throw FatalError("a topic was deleted or recreated meanwhile. Repeat the command");
  if (const auto status = owned(partition)) {
    if (status->state == PartitionStatus::State::stopped || status->is_stuck) co_return std::nullopt;
    co_return status->state == PartitionStatus::State::copying ? status->position : -1;
  }
  if (!is_member()) co_return -1;
  try {
    const auto commits = co_await clusters_.source.group_offsets({clusters_.group});
    const auto commit = find_commit(*commits, partition);
    const auto position = commit && commit->is_for(*settings) ? commit->position : -1;
    const auto log_end = co_await clusters_.source.offset(partition, kafka::OffsetSpec::log_end);
    const MergeRoute route{clusters_, partition, clusters_.destination_of(partition), *settings};
    if (position > log_end) throw beyond_log_end(route, position, log_end);
    first_doubts_.try_emplace(partition, commit && commit->details ? commit->details->doubts : 0);
    if (position >= target && commit->details) {
      // If the owner was killed, nobody watches for its late requests until the group has noticed that.
      if (!commit->details->watches.empty() &&
          clusters_.scheduler.now() < began_at_ + 2 * clusters_.config.session_timeout)
        co_return -1;
      co_return co_await confirm_commit(route, position, *commit->details);
    }
    co_return position;
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    throw FatalError(error.what());
  }
}

void Merger::add_paused_topics(MirrorStatus& status) const {
  const std::chrono::system_clock::time_point now(std::chrono::milliseconds(clusters_.scheduler.timestamp()));
  for (const auto& topic : status.topics) {
    const auto settings = topic.is_paused ? topics_.settings({topic.name, 0}) : nullptr;
    if (!settings) continue;
    std::chrono::milliseconds behind{};
    for (auto one = status.partitions.lower_bound({topic.name, 0});
         one != status.partitions.end() && one->first.topic == topic.name; ++one) {
      behind = std::max(behind, one->second.behind(now));
      one->second.waiting_for = Bottleneck::none;
    }
    status.findings.push_back(paused_topic(topic.name, settings->source_retention, behind));
  }
}

MirrorStatus Merger::status(const std::string& membership_error) const {
  MirrorStatus status;
  status.group = clusters_.group;
  status.refused_topics = topics_.refused_count();
  status.starting_topics = topics_.pending_count();
  status.has_begun = has_joined();
  if (clusters_.mapper) status.mapping = clusters_.mapper->status();
  if (topics_.selection())
    status.idle =
        status.refused_topics == topics_.topics().size() ? nothing_to_copy : membership_problem(membership_error);
  // Between two nightly topics there is nothing to subscribe to.
  if (topics_.selection() && topics_.selection()->unmatched.empty() && topics_.topics().empty()) status.idle.clear();
  std::map<std::string, TopicProblem> problems;  // the worst of each topic
  for (const auto& [name, topic] : topics_.topics()) {
    if (topic.is_left_out()) continue;
    using State = TopicStatus::State;
    const auto state = topic.settings ? State::mirroring : topic.refusal.empty() ? State::starting : State::refused;
    status.topics.push_back(
        {.name = name, .state = state, .is_paused = clusters_.is_paused(name), .partitions = topic.partitions});
    if (state == State::refused) problems[name] = {name, TopicProblem::State::refused, topic.refusal};
    if (state == State::starting && !topic.delay.empty())
      problems[name] = {name, TopicProblem::State::waiting, topic.delay};
  }
  status.total = retired_;
  status.findings = topics_.findings();
  status.findings.append_range(topics_.unlisted().findings());
  if (auto unmatched = topics_.selection() ? unmatched_topics(*topics_.selection()) : std::nullopt)
    status.findings.push_back(std::move(*unmatched));
  const auto searches = first_starts_.progress();
  status.findings.append_range(std::views::values(searches));
  std::set<std::tuple<std::string, const FindingType*, Severity>> listed;  // one partition stands for its topic
  for (const auto& [partition, slot] : slots_) {
    auto& one = status.partitions.try_emplace(status.partitions.end(), partition)->second;
    if (slot.merger) one = slot.merger->status();
    status.total += one;
    // An error from before the search is no stall.
    if (one.position < 0 && !one.is_stuck && searches.contains(clusters_.destination_of(partition.topic))) continue;
    for (auto& finding : slot.merger ? slot.merger->findings() : std::vector<Finding>()) {
      if (!listed.emplace(partition.topic, finding.type, finding.severity).second) continue;
      if (refuses_topic(finding)) {
        ++status.refused_topics;
        problems[partition.topic] = {partition.topic, TopicProblem::State::refused, finding.message};
        for (auto& topic : status.topics)
          if (topic.name == partition.topic) topic.state = TopicStatus::State::refused;
      }
      status.findings.push_back(of_topic(std::move(finding), partition));
    }
    if (one.reason.empty()) continue;
    const auto state =
        one.state == PartitionStatus::State::stopped ? TopicProblem::State::stopped : TopicProblem::State::waiting;
    if (const auto known = problems.find(partition.topic); known == problems.end() || state < known->second.state)
      problems[partition.topic] = {partition.topic, state,
                                   fmt::format("partition {}: {}", partition.partition, one.explanation())};
  }
  add_paused_topics(status);
  if (follower_) {
    status.following_groups = follower_->report().groups;
    status.findings.append_range(follower_->report().findings);
  }
  for (auto& entry : problems) status.topic_problems.push_back(std::move(entry.second));
  std::ranges::stable_sort(status.topic_problems, {}, &TopicProblem::state);
  status.problem = topics_.problem();
  if (status.problem.empty() && status.refused_topics > 0) status.problem = status.topic_summary();
  return status;
}

}  // namespace proxy
