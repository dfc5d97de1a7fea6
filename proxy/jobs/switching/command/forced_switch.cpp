// `switch --failover`: sends the clients to the standby as it is, without the active cluster.
#include <fmt/format.h>

#include <utility>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/assessment/findings.hpp"
#include "proxy/jobs/mirror/cutover/group_starts.hpp"
#include "proxy/jobs/mirror/lifecycle/recorded_topics.hpp"
#include "proxy/jobs/switching/command/commands.hpp"
#include "proxy/jobs/switching/handover/conclusion.hpp"
#include "proxy/jobs/switching/handover/gap_filling.hpp"
#include "proxy/jobs/switching/handover/handover.hpp"
#include "proxy/jobs/switching/handover/left_fences.hpp"
#include "proxy/jobs/switching/handover/obsolete.hpp"
#include "proxy/jobs/switching/journal/confirmation.hpp"
#include "proxy/jobs/switching/journal/formats.hpp"
#include "proxy/jobs/switching/preflight/copy_inspection.hpp"

namespace proxy::switching {
namespace {

class ForcedSwitch final : public cutover::Operation {
 public:
  ForcedSwitch(Command& command, Journal& target, std::set<std::string> accepted)
      : command_(command),
        run_(command.run),
        report_(run_.report),
        journals_(command.journals),
        lost_(*journals_.other_than(target)),
        target_(target),
        client_(target.site().client),
        accepted_(std::move(accepted)) {}

  Async<> plan() override {
    state_ = co_await command_.load(Need::standby);
    if (!target_.is_read()) throw FatalError(target_.address() + " does not respond");
    if (const auto finding = journals_.finding_for(target_)) {
      report_.findings.add(*finding);
      co_return;
    }
    instances_ = only_instances(target_.members(lease));
    if (is_repeat()) {
      co_await plan_repeat();
      report_.findings = with_accepted(report_.findings, accepted_);
      co_return;
    }
    auto inquiring = client_.retry([this](kafka::Freshness) { return inquire_bounds(target_, state_.rank.term); });
    if (is_retreat(state_, target_.cluster_id())) {
      co_await plan_retreat();
    } else if (state_.phase == Phase::commit) {
      report_.refuse(found::under_way, {},
                     "a switch to that cluster is committed, and the instances finish it without loss");
    } else {
      co_await plan_failover();
    }
    if (failover_term(state_).value > mapping::Term::max)
      report_.refuse(found::term_limit, {}, "these clients have been through the most switches possible, 255");
    report_.plan.push_back("send all clients to " + target_.address());
    report_.warn(
        found::stranded_replicas, {},
        "stop every instance that can reach only " + lost_.address() + ", because it keeps serving from there");
    report_.warn(found::not_exactly_once, {},
                 "transactional producers may have to be restarted, and exactly-once does not hold across a failover");
    if (!report_.is_refused()) co_await preview_gaps(std::move(inquiring));
    report_.findings = with_overrides(report_.findings, accepted_);
  }

  Async<> execute() override {
    Presence presence(journals_, [this] { return command_.member(); });
    Conclusion conclusion(journals_, presence);
    report_.advice = "Repeat the command to finish the failover.";
    auto reading = rewinds_.read_offsets();
    co_await run_.final_step("promote", "making the topics writable", [&] { return promote(conclusion); });
    co_await free_instance_ids();
    co_await reading;
    renew_instances();
    co_await run_.final_step("open", "sending the clients to " + target_.address(), [this] { return open(); });
    co_await run_.final_step("fill", "filling the offsets that the lost cluster has handed out",
                             [&] { return fill(conclusion); });
    co_await run_.final_step("rejoin", "waiting for the groups to rejoin", [&] { return finish(conclusion); });
    report_skipping();
    co_await run_.final_step("check", "checking that all topics accept writes", [this] { return report_remains(); });
    co_await presence.leave();
    co_await report_service();
    report_.findings = with_accepted(report_.findings, accepted_);
    report_.advice =
        fmt::format("The clients now use {}. When {} returns, the instances fence it; then run `mirrorpid reverse`.",
                    target_.address(), lost_.address());
    if (journals_.state()->former.empty())
      report_.advice = fmt::format(
          "The clients now use {}. When {} returns as the standby, its topics must be copied again. {} and run "
          "`mirrorpid switch cancel`.",
          target_.address(), lost_.address(), deletion_advice(config::Origin::switching));
  }

 private:
  bool is_repeat() const { return state_.active == target_.cluster_id() && !is_retreat(state_, target_.cluster_id()); }

  // An instance checks the target only while that is the standby, and a problem of the plan's time may have ended
  // since.
  void renew_instances() {
    for (const auto& member : target_.members(lease))
      if (const auto known = std::ranges::find(instances_, member.id, &Member::id);
          known != instances_.end() && member.standby == target_.cluster_id())
        *known = member;
  }

  Async<> plan_retreat() {
    const auto left = co_await find_left_fences(journals_, target_, state_);
    warn_of_forgotten_settings(left, report_);
    report_.plan = {"lift the fence at " + target_.address() + ", which has got no records since the clients left it"};
    report_.warn(found::data_loss, {},
                 "the records, group offsets and topics that clients have written to " + lost_.address() +
                     " since the switch are missing");
  }

  Async<> preview_gaps(Async<KnownBounds> inquiring) {
    const auto known = co_await inquiring;
    const auto tables = co_await next_tables();
    auto plan = co_await measure_gaps(client_, tables.topics, known);
    if (plan.markers > 0)
      report_.plan.push_back(fmt::format("hold them until {} fill the offsets that {} has handed out beyond the copies",
                                         count_of(static_cast<std::size_t>(plan.markers), "marker"), lost_.address()));
    report_gaps({state_.rank.term, true, known.unknown_instances, std::move(plan.unfilled_topics)},
                FailoverStage::planned, report_);
  }

  void report_skipping() {
    const auto gaps = journals_.state()->attempt.gaps.value_or(Gaps{{}, false, {"that has ended the failover"}});
    if (report_gaps(gaps, FailoverStage::done, report_)) report_rewinds();
  }

  // The tables have the ends also if the clients have returned to topics that were no copies.
  void report_rewinds() {
    const auto translation = journals_.translation();
    if (!translation) return;
    const mapping::Term before{translation->term().value - 1};
    cutover::ConsumerRewinds::CopiedEnds ends;
    for (const auto& [name, topic] : client_.metadata().topics) {
      const auto row = translation->find_topic(topic.id);
      if (!row) continue;
      for (std::int32_t index = 0; index < topic.partitions(); ++index) {
        const auto end = translation->end_of(before, {*row, index});
        ends[name].push_back(end == mapping::Translation::no_end ? -1 : end);
      }
    }
    rewinds_.add_to(report_, ends);
  }

  // What keeps clients from writing at the target, or is not final there.
  Async<> report_remains() {
    const auto state = *journals_.state();
    const auto left = co_await find_left_fences(journals_, target_, state);
    if (!left.closed.empty())
      report_.refuse(found::left_fenced, left.closed, "is no copy and still has its fence, so it refuses all writes",
                     "To go on with the records that it had when the clients left, run `mirrorpid switch cancel`");
    co_await report_unfinished(target_, report_);
    const auto unselected = co_await unselected_copies(state.attempt.from);
    if (!unselected.empty())
      report_.refuse(found::unselected, unselected, "is a copy that this file does not select, so it is not promoted",
                     "Select it and repeat the command. " + deletion_advice(config::Origin::switching));
    for (auto& finding : report_.findings.take(Severity::warning)) {
      if (finding.type->fails_failover && !finding.is_accepted) finding.severity = Severity::problem;
      if (!is_about_first_copy(finding)) report_.findings.add(std::move(finding));
    }
    if (!note_.stale.empty())
      report_.refuse(found::diverged, note_.stale, "lacks all records since the clients last left " + target_.address(),
                     "They exist only at " + lost_.address());
    if (!note_.incomplete.empty())
      report_.refuse(found::incomplete_copy, note_.incomplete,
                     "its first copy was not finished, so it lacks more than the latest records",
                     "They exist only at " + lost_.address());
    if (const auto hidden = hidden_topics(state); !hidden.empty())
      report_.refuse(found::obsolete, hidden, obsolete_message, obsolete_remedy);
  }

  // The instances answer inquiries only at the active cluster, so this comes after the clients have moved.
  Async<> report_service() {
    const auto failure = co_await failure_of(target_, std::chrono::seconds(15), judge_target());
    if (!failure.empty())
      report_.warn(found::unanswered, {}, "whether the cluster can serve all clients is not checked: " + failure);
  }

  Async<> judge_target() {
    auto clients = co_await inquire(target_);
    judge_routes(clients.instances, report_);
    // Their `problems` and `logins` are about the lost cluster by now.
    for (auto& instance : clients.instances) {
      const auto before = std::ranges::find(instances_, instance.id, &Member::id);
      const bool has_checked = before != instances_.end() && before->standby == target_.cluster_id();
      instance.problems = has_checked && instance.faults.empty() ? before->problems : std::vector<std::string>();
      instance.logins = has_checked ? before->logins : LoginReport{command_.principals.identified.summary};
    }
    const ServiceQuestion question{nullptr, target_.site(), state_.transaction_version, command_.principals};
    const auto service = co_await survey_service(question, clients);
    judge_service(service, Severity::warning, report_);
  }

  Async<std::set<std::string>> copies_from(std::string source_id, Scope scope) {
    const auto is_waiting = [source_id = std::move(source_id)](const TopicRecord& record) {
      return record.is_copied() && record.source_cluster_id == source_id;
    };
    return topics_in(target_, is_waiting, scope);
  }

  // Another deployment's, or those of instances with another file.
  Async<std::set<std::string>> unselected_copies(std::string source_id) {
    auto copies = co_await copies_from(source_id, Scope::all);
    const auto selected = co_await copies_from(source_id, Scope::selected);
    for (const auto& name : selected) copies.erase(name);
    co_return copies;
  }

  // The clients have moved already.
  Async<> plan_repeat() {
    if (const auto& note = target_.failover_note();
        note && state_.attempt.is_failover && note->rank.term.value + 1 == state_.rank.term.value)
      note_.incomplete = note->incomplete;
    const auto copies = co_await copies_from(state_.attempt.from, Scope::selected);
    if (!copies.empty() && state_.attempt.is_failover)
      report_.plan.push_back("make these copies writable: " + list_of(copies));
    if (state_.has_open_gaps()) report_.plan.emplace_back("fill the offsets that the lost cluster has handed out");
    if (!report_.plan.empty()) co_return;
    if (state_.attempt.is_failover) {
      co_await rewinds_.read_offsets();
      report_skipping();
    }
    co_await report_remains();
  }

  Async<> plan_failover() {
    cutover::Context context{run_, lost_.site().mirror, lost_.site().client, client_, nullptr};
    const auto failover = cutover::make_failover(context);
    co_await failover->plan();
    if (report_.plan.empty() && report_.topics.empty() && !report_.is_refused())
      report_.refuse(found::no_copies, {target_.address()}, "has no copies");
    note_ = co_await inspect_copies(target_, state_, report_);
    if (!note_.stale.empty())
      report_.warn(found::data_loss, {}, "topic " + list_of(note_.stale) + " has not been copied again");
    // The state has what the instances have found up to a few seconds ago.
    if (lost_.is_read()) {
      auto previewing = failure_of(lost_, std::chrono::seconds(5), preview_service());
      co_await failure_of(lost_, std::chrono::seconds(5), find_obsolete());
      co_await previewing;
    }
    auto moved = state_;
    moved.active = target_.cluster_id();
    moved.obsolete.insert_range(obsolete_);
    if (const auto hidden = hidden_topics(moved); !hidden.empty())
      report_.warn(found::data_loss, {}, "topic " + list_of(hidden) + " was deleted, so its copy will not be served");
  }

  // Nothing stops a failover, so these are warnings.
  Async<> preview_service() {
    auto clients = co_await inquire(lost_);
    const ServiceQuestion question{&lost_.site(), target_.site(), state_.transaction_version, command_.principals};
    const auto service = co_await survey_service(question, clients);
    cutover::Report judged;
    judge_service(service, Severity::warning, judged);
    for (const auto& one : judged.findings.all()) report_.warn(*one.type, one.subjects, one.message, one.remedy);
  }

  Async<> find_obsolete() {
    TopicRecords records(client_);
    obsolete_ = co_await find_obsolete_copies(lost_, target_, records);
  }

  Async<> promote(Conclusion& conclusion) {
    const bool retreats = is_retreat(state_, target_.cluster_id());
    if (note_.rank == state_.rank && target_.failover_note() != note_) co_await target_.record(note_);
    if (!retreats || state_.phase == Phase::idle) {  // an interrupted `reverse` may have made copies
      const auto lost_id = is_repeat() ? state_.attempt.from : state_.active;
      const auto promoted = co_await conclusion.promote_copies(lost_, target_, lost_id);
      for (const auto& [name, topic] : promoted.topics) report_.topics[name] = topic;
      for (const auto& finding : promoted.findings.all())
        if (finding.is(cutover::found::acls) || assessment::is_about_skipped_input(finding) ||
            (finding.is(found::step_failed) && !retreats))
          report_.findings.add(finding);
    }
    if (!retreats) co_return;
    const auto left = co_await find_left_fences(journals_, target_, state_);
    co_await lift_fences(client_, left.targets, nullptr);
  }

  // Only if the clients return to the cluster that the last switch has left. It must not keep them waiting.
  Async<> free_instance_ids() {
    if (state_.attempt.from != target_.cluster_id() || state_.active == target_.cluster_id()) co_return;
    auto removing = remove_former_members(client_, journals_.prepared_groups(state_.attempt));
    const auto failure = co_await failure_of(target_, std::chrono::seconds(5), std::move(removing));
    if (!failure.empty())
      report_.warn(found::unanswered, {}, "consumers with a group.instance.id may have to be restarted: " + failure);
  }

  // The topics' records have both ids, and once they are promoted the cutover offsets.
  Async<> describe_copies(mapping::Handover& handover) {
    TopicRecords records(client_);
    co_await cutover::read_records(records);
    for (const auto& topic : select_recorded(lost_.site().mirror, records.all(), client_.metadata()))
      if (const auto record = cutover::current_record(records, topic);
          record && (record->is_promoted() || record->is_copied()) && record->source_cluster_id == state_.active) {
        auto& moved =
            handover.topics[topic.name] = {record->source_topic_id, topic.destination_id, {}, record->cutover.offsets};
        std::ranges::replace(moved.cutover, -1, mapping::Translation::no_end);  // of a partition without a leader
      }
  }

  Async<std::int64_t> end_of(TopicPartition partition) {
    try {
      co_return co_await client_.offset(partition, kafka::OffsetSpec::high_watermark);
    } catch (const kafka::Error& error) {
      if (error.code() != kafka::Code::leader_not_available) throw;
      co_return mapping::Translation::no_end;
    }
  }

  // The clients return to the cluster that they were leaving. If they have left, the tables name the other one's ids.
  Async<> describe_originals(mapping::Handover& handover, const mapping::Translation& current) {
    const auto selection = select_topics(target_.site().mirror, client_.metadata(), {});
    std::vector<Async<std::int64_t>> pending;
    for (const auto& partition : cutover::partitions_of(selection.topics)) pending.push_back(end_of(partition));
    const auto ends = co_await gather(std::move(pending));
    auto next = ends.begin();
    for (const auto& topic : selection.topics) {
      const auto row = state_.phase != Phase::commit ? current.find_topic(topic.name) : std::nullopt;
      handover.topics[topic.name] = {
          row ? current.tables().topics[*row].broker_id : topic.id, topic.id, {}, {next, next + topic.partitions}};
      next += topic.partitions;
    }
  }

  // The instances then fence the topics that this run has promoted at the former cluster too.
  Async<> request_fence() {
    auto next = successor(*journals_.state());
    if (next.former.empty() || !std::exchange(next.is_former_fenced, false)) co_return;
    if (!co_await journals_.advance(next)) throw RetriableError("the journal has changed meanwhile");
  }

  Async<mapping::Translation::Tables> next_tables() {
    const auto current = journals_.translation();
    if (!current) throw FatalError(journals_.damage(Need::standby));
    mapping::Handover handover{failover_term(state_), journals_.scheduler().timestamp()};
    handover.is_term_recent = state_.is_recent;
    co_await client_.refresh_metadata();
    if (is_retreat(state_, target_.cluster_id()))
      co_await describe_originals(handover, *current);
    else
      co_await describe_copies(handover);
    auto tables = mapping::next_tables(*current, handover);
    tables.sequences.clear();  // the batches that they stand for may not have been copied
    co_return tables;
  }

  Async<> open() {
    if (is_repeat()) co_return co_await request_fence();
    co_await target_.read();
    const auto latest = *journals_.state();
    if (latest.rank.term > state_.rank.term && latest.active == target_.cluster_id()) co_return;
    if (latest.rank.term > state_.rank.term && !is_retreat(latest, target_.cluster_id()))
      throw FatalError("another switch has moved the clients meanwhile");
    if (latest.phase == Phase::commit && !is_retreat(latest, target_.cluster_id()))
      throw RetriableError("a switch to that cluster has been committed meanwhile");
    state_ = latest;

    const auto term = failover_term(state_);
    auto tables = co_await next_tables();
    const auto content = serialize(mapping::Translation(term, std::move(tables)).tables());
    Attempt attempt{run_.id, state_.active == target_.cluster_id() ? state_.attempt.to : state_.active,
                    target_.cluster_id(), journals_.scheduler().timestamp()};
    attempt.tables = describe_blob(term, "tables-" + run_.id, content);
    co_await target_.store(*attempt.tables, content);
    auto next = failed_over(state_, attempt);
    next.obsolete.insert_range(obsolete_);
    if (!co_await journals_.advance(next)) throw RetriableError("the journal has changed meanwhile");
  }

  Async<> fill(Conclusion& conclusion) {
    if (const auto state = *journals_.state(); state.has_open_gaps()) co_await conclusion.step(state, "");
  }

  Async<> finish(Conclusion& conclusion) {
    const auto state = *journals_.state();
    if (state.attempt.id == run_.id && state.phase == Phase::open) co_await conclusion.step(state, "");
  }

  Command& command_;
  cutover::Run& run_;
  cutover::Report& report_;
  Journals& journals_;
  Journal &lost_, &target_;
  kafka::Client& client_;
  const std::set<std::string> accepted_;
  cutover::ConsumerRewinds rewinds_{client_};
  State state_;
  FailoverNote note_;
  ObsoleteCopies obsolete_;
  std::vector<Member> instances_;  // before the failover
};

}  // namespace

std::unique_ptr<cutover::Operation> make_switch_failover(Command& command, Journal& target,
                                                         std::set<std::string> accepted) {
  return std::make_unique<ForcedSwitch>(command, target, std::move(accepted));
}

}  // namespace proxy::switching
