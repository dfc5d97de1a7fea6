// `failover` and `release`: promote copies as they are, without their source.
#include <algorithm>
#include <ranges>

#include "proxy/base/finally.hpp"
#include "proxy/base/log.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/assessment/findings.hpp"
#include "proxy/jobs/mirror/assessment/measurement.hpp"
#include "proxy/jobs/mirror/assessment/scope.hpp"
#include "proxy/jobs/mirror/assessment/standing.hpp"
#include "proxy/jobs/mirror/cutover/activation.hpp"
#include "proxy/jobs/mirror/cutover/group_starts.hpp"
#include "proxy/jobs/mirror/cutover/operations.hpp"
#include "proxy/jobs/mirror/cutover/recorded_source.hpp"

namespace proxy::cutover {
namespace {

namespace kinds = assessment::kinds;

using assessment::Standing;

bool needs_failover(const assessment::Facts& facts, const assessment::TopicFacts& topic) {
  const auto standing = standing_of(facts, topic);
  return standing == Standing::copy || standing == Standing::orphan || standing == Standing::foreign_copy ||
         (standing == Standing::promoted && topic.destination.record->state == State::committed);
}

constexpr std::array passing_kinds{&kinds::group_ahead, &kinds::missed_tombstones, &kinds::unconfirmed_end};

// Which topic the applications use afterwards.
enum class Live { copy, source };

// Its cutover offsets are found when the partitions are sealed.
TopicRecord committed(TopicRecord record, std::int64_t timestamp, Live live, std::vector<std::string> failed_for) {
  if (record.state != State::committed) {
    record.cutover = {{}, timestamp};
    record.failed_for = std::move(failed_for);
  }
  record.is_released = record.is_released || live == Live::source;
  return in_state(std::move(record), State::committed);
}

class Failover final : public Operation {
 public:
  Failover(Context& context, Live live)
      : context_(context),
        live_(live),
        request_{.config = context.config, .purpose = assessment::Purpose::failover},
        report_(context.run.report),
        destination_(context.destination),
        records_(destination_, context.run.id) {}

  Async<> plan() override {
    co_await destination_.connect(kafka::Use::write);
    facts_ = co_await assess_for(context_, request_);
    const auto leftovers = live_ == Live::copy ? leftover_copies(facts_) : std::set<std::string>();
    for (const auto& topic : facts_.topics)
      if (needs_failover(facts_, topic) && !leftovers.contains(topic.topic.name)) pending_.push_back(topic.topic);
    report_lags();
    if (live_ == Live::copy)
      for (const auto& topic : facts_.topics)
        if (const auto& record = topic.destination.record;
            record && record->is_released && accepts(kinds::released, topic.topic.name))
          taken_over_.push_back(topic.topic);
    if (!taken_over_.empty())
      report_.plan = {"use " + count_of(taken_over_.size(), "released topic") + " in place of the source"};
    if (live_ == Live::copy) recall_failures();
    if (pending_.empty() && !taken_over_.empty()) co_return co_await refuse_if_source_responds();
    if (pending_.empty() && !report_.is_refused() && advises_consumers()) {
      co_await rewinds_.read_offsets();
      report_rewinds();
    }
    if (pending_.empty() && facts_.held_access && !facts_.held_access->skipped.withheld.empty())
      fail_for_withheld_acls(report_);
    if (pending_.empty() && !report_.is_refused()) fail_if_lacking();
    if (pending_.empty() && report_.findings.has(kinds::promoted) && live_ == Live::copy)
      report_.advice =
          "These topics were promoted before, and the destination has none of the records that the source has got "
          "since. If that was a failover test, those records are missing.";
    if (pending_.empty()) co_return;
    report_.plan.insert(report_.plan.end(),
                        {"end the mirroring of " + count_of(pending_.size(), "topic") +
                             " without waiting for the source. This cannot be cancelled",
                         "append one marker to each partition, which shuts out late writes of mirrors",
                         "restore the real settings and write access"});
    defer_left_out();
    co_await move_groups_to_starts(destination_, group_patterns(), late_starts(), kafka::AdminMode::validate_only,
                                   report_);
    if (find_lack() != nullptr)
      report_.plan.emplace_back("exit with 1, because more than the latest records is missing");
    if (live_ == Live::source) co_return plan_release();
    if (!context_.config.is_of_switch()) co_await refuse_if_source_responds();
    report_.warn(found::data_loss, {},
                 "records that were not copied are missing, and transactions may have arrived in part");
    // The instances of a switch fence it when it returns.
    if (!context_.config.is_of_switch())
      report_.warn(found::unfenced_source, {}, "the source is not fenced",
                   "keep producers away from it when it returns");
    if (advises_consumers()) ask_to_stop_consumers(report_);
  }

  Async<> execute() override {
    co_await read_records(records_);
    const Finally finally([this] { describe(); });
    co_await for_each(taken_over_, [this](const SelectedTopic& topic) { return take_over(topic); });
    Claim::Changes changes;
    std::set<std::string> incomplete;
    for (const auto& finding : report_.findings.all())
      if (finding.is(kinds::incomplete)) incomplete.insert_range(finding.subjects);
    for (const auto& topic : pending_) {
      const auto record = current_record(records_, topic);
      if (!record || record->phase() == TopicRecord::Phase::reversing)
        throw FatalError("the record of topic " + topic.destination_name + " has changed meanwhile");
      auto failures = passing_failures();
      if (incomplete.contains(topic.name)) failures.emplace_back(kinds::incomplete.code);
      if (record->state != State::promoted)
        changes[topic.destination_name] = {
            record, committed(*record, destination_.scheduler().timestamp(), live_, std::move(failures))};
    }
    std::erase_if(pending_, [&](const SelectedTopic& topic) { return !changes.contains(topic.destination_name); });
    report_.advice = "Repeat the command to finish.";
    Claim claim(destination_.scheduler(), records_);
    co_await context_.run.final_step("commit", "ending the mirroring", [&] { return claim.take(changes); });
    co_await claim.await_exclusive();
    if (live_ == Live::copy && facts_.holds_offsets()) co_await report_late_overtaking();
    co_await move_groups_to_starts(destination_, group_patterns(), late_starts(), kafka::AdminMode::apply, report_);
    const auto applications = context_.config.is_of_switch() ? Applications::held : Applications::running;
    if (advises_consumers()) co_await rewinds_.read_offsets();
    // An activation that fails can have opened some topics.
    const Finally advise([this] {
      describe();
      if (advises_consumers()) report_rewinds();
    });
    co_await activate(context_.run, destination_, records_, claim, pending_, applications);
    report_incomplete_copies();
    report_.advice = "Point producers and consumers at " + context_.destination_address() +
                     ". When the source returns, run `reverse`.";
    if (live_ == Live::source)
      report_.advice =
          "The topics are no standby any more. After a test, repeat the command with --discard, which also needs the "
          "source. Otherwise exclude them from their mirror, or stop it.";
    if (!left_out_.empty())
      throw FatalError((live_ == Live::source ? "not all topics are released: " : "not all topics have failed over: ") +
                       left_out_.front().text());
    fail_if_lacking();
  }

 private:
  bool accepts(const FindingType& type, const std::string& subject = {}) const {
    return is_accepted(context_.config.accepted, type, subject);
  }
  bool accepts(const Finding& finding) const { return is_accepted(context_.config.accepted, finding); }

  // What fails this failover, and is no longer looked for in a promoted topic.
  std::vector<std::string> passing_failures() const {
    std::vector<std::string> codes;
    if (live_ == Live::copy && !context_.config.is_of_switch())
      for (const auto* kind : passing_kinds)
        if (std::ranges::any_of(report_.findings.all(),
                                [&](const Finding& one) { return one.is(*kind) && !accepts(one); }))
          codes.emplace_back(kind->code);
    return codes;
  }

  // A later wave does not fail for the topics of an earlier one, but a run that finishes another does.
  void recall_failures() {
    const auto is_unfinished = [](const assessment::TopicFacts& topic) {
      return topic.destination.record && topic.destination.record->state == State::committed;
    };
    if (!pending_.empty() && std::ranges::none_of(facts_.topics, is_unfinished)) return;
    for (const auto& topic : facts_.topics) {
      const auto& record = topic.destination.record;
      if (!record || !record->is_promoted()) continue;
      for (const auto* kind : passing_kinds)
        if (std::ranges::contains(record->failed_for, kind->code))
          report_.warn(*kind, {}, "an earlier run of the failover has reported this finding",
                       std::string("Follow the remedy that it has printed, and then add --accept ") + kind->code);
      if (std::ranges::contains(record->failed_for, found::foreign_records.code))
        report_.warn(
            found::foreign_records, {topic.topic.destination_name},
            "had records that no mirror wrote when it failed over",
            with_offer("", "To use it as it is",
                       accept_text(found::foreign_records, {topic.topic.destination_name}, AcceptPlace::option)));
    }
  }

  // `reverse` refuses a released topic, because its source is still the live one.
  Async<> take_over(const SelectedTopic& topic) {
    const auto released = current_record(records_, topic);
    if (!released || !released->is_released) co_return;
    auto live = released;
    live->is_released = false;
    live->failed_for.append_range(passing_failures());
    const auto stored = co_await records_.replace(topic.destination_name, released, live);
    if (stored != TopicRecords::Stored::yes)
      throw FatalError("the record of topic " + topic.destination_name + " cannot be changed");
  }

  Async<> refuse_if_source_responds() {
    if (accepts(kinds::source_responds)) co_return;
    bool responds = report_.findings.has(kinds::source_responds);
    if (context_.config.source.bootstrap_servers.empty() && context_.connect_to)
      responds = co_await has_recorded_source(facts_, context_.connect_to);
    if (!responds) co_return;
    for (auto& warning : report_.findings.take(Severity::warning))
      if (!warning.is(kinds::source_responds)) report_.findings.add(std::move(warning));
    report_.refuse(kinds::source_responds, {},
                   "the source responds, and a failover would lose its latest and all later records",
                   "use `promote`, or `release` for a test. To fail over all the same, add --accept source_responds");
  }

  StartOffsets late_starts() const {
    std::set<std::string> names;
    for (const auto& topic : pending_) names.insert(topic.name);
    StartOffsets starts;
    for (const auto& topic : facts_.topics)
      if (const auto& record = topic.destination.record; record && names.contains(topic.topic.name))
        starts[topic.topic.destination_name] = {record->start_offsets, record->upstream_starts};
    return starts;
  }

  // A switch has its own rule, because it fills the offsets that consumers have passed.
  bool advises_consumers() const { return live_ == Live::copy && !context_.config.is_of_switch(); }

  void report_rewinds() {
    ConsumerRewinds::CopiedEnds ends;
    for (const auto& [name, topic] : report_.topics)
      if (topic.state == to_string(State::promoted))
        for (const auto& partition : topic.partitions) ends[name].push_back(partition.end_offset);
    rewinds_.add_to(report_, ends);
  }

  // The plan may be minutes old, and the mirrors could let offsets overtake a topic until their leases ended.
  Async<> report_late_overtaking() {
    bool is_read = false;
    try {
      is_read = co_await finishes_within(destination_.scheduler(), std::chrono::seconds(5), reread_gaps());
    } catch (const std::runtime_error& error) {
      log::debug(error.what());
    }
    if (!is_read)
      report_.warn(kinds::may_skip, {},
                   "__mirrorpid_progress cannot be read, so group offsets may have overtaken records since the plan");
    for (const auto findings = assess(facts_); const auto& finding : findings.all())
      if (assessment::is_about_skipped_input(finding)) report_.findings.add(finding);
  }

  // The plan cannot tell where a copy ends if a partition is offline or has records of applications. Its cutover can.
  void report_incomplete_copies() {
    for (auto& topic : facts_.topics)
      if (auto record = current_record(records_, topic.topic)) topic.destination.record = std::move(record);
    for (auto& finding : assess(facts_).with(Severity::warning)) {
      if (!finding.is(kinds::incomplete)) continue;
      for (const auto& planned : report_.findings.all())
        if (planned.is(kinds::incomplete) || planned.is(kinds::first_copy))
          for (const auto& topic : planned.subjects) finding.subjects.erase(topic);
      if (!finding.subjects.empty()) report_.findings.add(std::move(finding));
    }
  }

  Async<> reread_gaps() {
    const auto values = co_await load_reports(destination_);
    select_list(facts_, values, records_.all());
    co_await find_rewinds(facts_, destination_, records_.all(), values);
  }

  // A switch reports these itself, once its clients have moved.
  const Finding* find_lack() const {
    const auto& findings = report_.findings.all();
    const auto lack = std::ranges::find_if(
        findings, [this](const Finding& one) { return one.type->fails_failover && !accepts(one); });
    return lack == findings.end() || live_ != Live::copy || context_.config.is_of_switch() ? nullptr : &*lack;
  }

  void fail_if_lacking() {
    const auto* lack = find_lack();
    if (lack == nullptr) return;
    report_.advice = "Deal with what is missing before the applications start; repeating alone does not help." +
                     (report_.advice.empty() ? "" : " " + report_.advice);
    throw FatalError("the topics have failed over, but more than the latest records is missing: " + lack->text());
  }

  // What the assessment says about a lost source does not apply.
  void plan_release() {
    constexpr std::array of_lost_source{&kinds::source_responds, &kinds::reread, &kinds::leftover, &kinds::unlisted,
                                        &kinds::deselected,      &kinds::rewind, &kinds::released};
    for (auto& warning : report_.findings.take(Severity::warning))
      if (!std::ranges::contains(of_lost_source, warning.type)) report_.findings.add(std::move(warning));
    report_.warn(found::data_loss, {},
                 "records that are not copied yet will be missing, and transactions may have arrived in part");
    for (const auto& topic : facts_.topics)
      if (const auto& record = topic.destination.record; record && record->phase() == TopicRecord::Phase::promoting)
        report_.refuse(kinds::promoting, {topic.topic.name}, "a promotion may have fenced its source",
                       facts_.remedy(remedies::finish_promotion));
  }

  std::vector<std::string> group_patterns() const {
    std::set<std::string> patterns;
    for (const auto& topic : facts_.topics) patterns.insert_range(topic.options.groups);
    return std::ranges::to<std::vector>(patterns);
  }

  // A topic that cannot fail over must not hold up the others, so the command fails for it only at the end.
  void defer_left_out() {
    for (auto& problem : report_.findings.take(Severity::problem)) {
      // The clients of a switch have nowhere else to go, and its command names what they lack.
      const bool is_no_copy = problem.is(kinds::stale) || problem.is(kinds::reversing);
      if (problem.is_left_out || (is_no_copy && context_.config.is_of_switch())) {
        left_out_.push_back(problem);
        problem.severity = Severity::warning;
      }
      report_.findings.add(std::move(problem));
    }
  }

  void describe() {
    report_records(report_, records_, pending_);
    report_lags();
  }

  // From the cutover, because what has been written since makes up for nothing.
  void report_lags() {
    for (const auto& topic : facts_.topics) {
      const auto entry = report_.topics.find(topic.topic.destination_name);
      if (entry == report_.topics.end()) continue;
      auto& partitions = entry->second.partitions;
      for (std::size_t i = 0; i < std::min(partitions.size(), topic.partitions.size()); ++i)
        if (const auto end = topic.partitions[i].source_end; end && partitions[i].end_offset >= 0)
          partitions[i].lag = std::max<std::int64_t>(*end - partitions[i].end_offset, 0);
    }
  }

  Context& context_;
  const Live live_;
  assessment::Request request_;
  Report& report_;
  kafka::Client& destination_;
  TopicRecords records_;
  assessment::Facts facts_{request_};
  ConsumerRewinds rewinds_{destination_};
  Topics pending_;
  Topics taken_over_;  // released ones
  std::vector<Finding> left_out_;
};

}  // namespace

std::unique_ptr<Operation> make_failover(Context& context) {
  return std::make_unique<Failover>(context, Live::copy);
}

std::unique_ptr<Operation> make_release(Context& context) {
  return std::make_unique<Failover>(context, Live::source);
}

}  // namespace proxy::cutover
