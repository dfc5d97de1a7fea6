#include "proxy/switching/conclusion.hpp"

#include <algorithm>
#include <utility>

#include "proxy/mirror/lifecycle/recorded_topics.hpp"
#include "proxy/mirror/model/errors.hpp"
#include "proxy/switching/finding_types.hpp"
#include "proxy/switching/formats.hpp"

namespace proxy::switching {
namespace {

// By then every member has sent a heartbeat at Kafka's default intervals, and knows that it has to rejoin.
constexpr std::chrono::seconds rejoin_notice{6};
constexpr std::chrono::seconds conclusion_step_timeout{90};

bool is_never_interrupted() {
  return false;
}

// Runs one of the cutover commands as with --yes.
Async<> carry_out(cutover::Operation& operation, cutover::Run& run) {
  co_await operation.plan();
  if (run.report.is_refused()) throw RetriableError(run.report.findings.with(Severity::problem).front().text());
  if (!run.report.plan.empty()) co_await operation.execute();
}

}  // namespace

Async<> Conclusion::step(State state, std::string reason) {
  auto next = state.is_undecided() ? cancelled(state, std::move(reason)) : concluded(state);
  if (state.phase == Phase::cancel) {
    co_await lift_fence(state, presence_.guard(state));
  } else if (state.phase == Phase::cleanup) {
    co_await return_topics(state);
  } else if (state.phase == Phase::open) {
    co_await journals_.scheduler().sleep(rejoin_notice);
  } else if (state.phase == Phase::commit) {
    auto& to = journals_.of(state.attempt.to);
    if (!to.find(*state.attempt.tables)) throw RetriableError("the tables are missing at " + to.address());
    co_await promote_copies(*journals_.other_than(to), to);
    next = opened(state);
  }
  co_await journals_.advance(next);
}

// It needs only the source, whose journal has the topics' own settings.
Async<> Conclusion::lift_fence(State state, kafka::SendGuard guard) {
  const auto content = state.attempt.fence ? journals_.find(*state.attempt.fence) : std::nullopt;
  auto targets = content ? parse_fence(*content) : std::nullopt;
  // The topic records at the other cluster have them too.
  if (!targets) co_return co_await return_topics(state);

  auto& source = journals_.of(state.attempt.from).site().client;
  co_await source.refresh_metadata();
  for (auto& target : *targets) {
    const auto listed = source.metadata().topics.find(target.name);
    target.partitions = listed == source.metadata().topics.end() ? 0 : listed->second.partitions();
  }
  cutover::Fence fence(source, [&guard](const std::string&) { return guard; });
  co_await fence.lift(*targets);
  co_await fence.require_open(*targets);
}

Async<> Conclusion::return_topics(State state) {
  auto& from = journals_.of(state.attempt.from);
  auto* to = journals_.other_than(from);
  if (to == nullptr || (!to->cluster_id().empty() && to->cluster_id() != state.attempt.to)) co_return;  // given up
  cutover::Run run(journals_.scheduler(), conclusion_step_timeout, is_never_interrupted);
  cutover::Context context{run, from.site().mirror, from.site().client, to->site().client, nullptr};
  context.config.topics = {".*"};  // a pattern whose topics are gone must not stop this
  const auto cancellation = cutover::make_cancellation(context);
  co_await cancellation->plan();
  if (!run.report.plan.empty()) co_await cancellation->execute();
}

// A failover also fails for a withheld ACL or a topic without a copy, which must not keep the clients waiting.
Async<cutover::Report> Conclusion::promote_copies(Journal& from, Journal& to) {
  auto& destination = to.site().client;
  cutover::Run run(journals_.scheduler(), conclusion_step_timeout, is_never_interrupted);
  cutover::Context context{run, from.site().mirror, from.site().client, destination, nullptr};
  const auto failover = cutover::make_failover(context, true);
  std::string failure;
  try {
    co_await carry_out(*failover, run);
  } catch (const std::runtime_error& error) {
    failure = error.what();
  }

  co_await destination.refresh_metadata();
  TopicRecords records(destination, context.config.name);
  co_await cutover::read_records(records);
  const auto& source_id = journals_.state()->active;
  for (const auto& topic : select_recorded(context.config, records.all(), destination.metadata())) {
    const auto record = cutover::current_record(records, topic);
    if (is_a_copy(record) && record->source_cluster_id == source_id)
      throw RetriableError("topic " + topic.name + " is not promoted yet" + (failure.empty() ? "" : ": " + failure));
  }
  if (!failure.empty()) run.report.warn(found::step_failed, {}, failure);
  co_return run.report;
}

// The promoted topics' records get the settings first, because `reverse` restores them from there.
Async<> Conclusion::fence_former(State state) {
  auto& former = journals_.of(state.former).site();
  auto& active = journals_.of(state.active).site().client;
  co_await former.client.refresh_metadata();
  TopicRecords promotions(active, former.mirror.name), reversals(former.client, former.mirror.name);
  co_await cutover::read_records(promotions);
  co_await cutover::read_records(reversals);

  cutover::Fence::Targets targets;
  const auto records = promotions.all();
  const auto topics = former.client.metadata().topics;
  for (const auto& [name, record] : records) {
    const auto topic = topics.find(name);
    if (!record || record->state != TopicRecord::State::promoted || record->source_cluster_id != state.former ||
        topic == topics.end() || topic->second.id != record->source_topic_id ||
        is_superseded(*record, reversals.find(name)))
      continue;
    const auto config = co_await former.client.describe_config(name);
    auto noted = *record;
    noted.unfenced = cutover::unfenced_state(config, record->unfenced, false, false);
    if (noted != *record) {
      const auto stored = co_await promotions.replace(name, record, noted);
      if (stored != TopicRecords::Stored::yes) throw RetriableError("the record of topic " + name + " is changing");
    }
    auto original = *noted.unfenced;
    original.has_owner = original.has_acl = false;  // those of an interrupted switch may be missing, and are not needed
    targets.push_back({name, topic->second.partitions(), "", fence_owner(state.active, name), original});
  }

  cutover::Fence fence(former.client, [&](const std::string&) { return presence_.guard(state); });
  co_await fence.refuse_records(targets);
  co_await fence.refuse_markers(targets);
  auto next = successor(state);
  next.is_former_fenced = true;
  co_await journals_.advance(next);
}

}  // namespace proxy::switching
