#include "proxy/jobs/switching/command/overview.hpp"

#include <fmt/format.h>

#include "proxy/jobs/mirror/assessment/findings.hpp"
#include "proxy/jobs/mirror/assessment/survey.hpp"
#include "proxy/jobs/switching/handover/conclusion.hpp"
#include "proxy/jobs/switching/handover/former_fence.hpp"
#include "proxy/jobs/switching/handover/left_fences.hpp"
#include "proxy/jobs/switching/handover/obsolete.hpp"
#include "proxy/jobs/switching/preflight/readiness.hpp"

namespace proxy::switching {
namespace {

std::string standby_state_of(Journals& journals, const Journal& other, const State& state) {
  if (!other.is_read()) return "unreachable";
  if (!journals.is_own(other)) return "foreign";
  return other.cluster_id() == state.former ? "former" : "standby";
}

void judge_members(const Overview& view, const config::Mirror& config, cutover::Report& report) {
  for (const auto& instance : view.standby.empty() ? std::vector<Member>() : view.instances)
    for (const auto& problem : instance.problems) report.refuse(found::replica_problem, {instance.name}, problem);
  judge_routes(view.instances, report);
  if (const auto hidden = hidden_topics(view.state); !hidden.empty())
    report.refuse(found::obsolete, hidden, obsolete_message, obsolete_remedy);
  if (!view.standby.empty()) judge_instances(view.instances, config, report);
  if (view.standby_state == "former" && !view.state.is_former_fenced)
    report.refuse(found::not_fenced, {view.standby}, "is not fenced yet");
  if (view.instances.empty()) report.refuse(found::no_replicas, {}, "no instance is running");
}

Async<> judge_active_topics(Journals& journals, Journal& active, State state, cutover::Report& report) {
  const auto left = co_await find_left_fences(journals, active, state);
  if (!left.closed.empty())
    report.refuse(found::left_fenced, left.closed, "refuses all writes", "`mirrorpid switch cancel` lifts its fence");
  if (!left.promoted.empty())
    report.refuse(
        found::promoted, left.promoted, "was moved to another cluster, and refuses all writes",
        "Exclude it. If the clients belong there, end this deployment and name that cluster as `destination`");
  if (state.rank.term > mapping::Term()) co_await report_unfinished(active, report);
  if (!state.attempt.is_failover) co_return;
  const auto copies = co_await topics_in(active, [&](const TopicRecord& record) {
    return record.is_copied() && record.source_cluster_id == state.attempt.from;
  });
  if (!copies.empty())
    report.refuse(found::unselected, copies, "the failover has left it a copy", "Repeat the failover with this file");
}

Async<> judge_copies(Journal& active, Journal& standby, cutover::Report& report) {
  const assessment::Request request{.config = active.site().mirror, .purpose = assessment::Purpose::status};
  const assessment::Probe probe = [&](const config::HostPort&) { return active.site().client.refresh_metadata(); };
  const auto facts = co_await assessment::survey(request, active.site().client, standby.site().client, probe);
  const auto findings = assess(facts);
  for (const auto& finding : findings.all())
    if (!finding.is(assessment::kinds::deleted_source)) report.findings.add(finding);  // see judge_standby()
}

// A failover would have these consequences.
Async<> judge_standby(Command& command, State state, cutover::Report& report) {
  auto& active = command.journals.of(state.active);
  const auto& standby = *command.journals.other_than(active);
  auto clients = co_await inquire(active);
  const ServiceQuestion question{&active.site(), standby.site(), state.transaction_version, command.principals};
  const auto service = co_await survey_service(question, clients);
  judge_service(service, Severity::warning, report);
  if (!clients.seen.marker_readers.empty())
    report.warn(found::reads_markers, clients.seen.marker_readers,
                "is kafka-go, which can deliver each marker of a failover as a record",
                "Let the application ignore them");
  judge_acknowledgements(clients.seen, Severity::warning, report);
  std::set<std::string> deleted;
  for (const auto& [name, copy] : state.obsolete)
    if (copy.cluster_id == standby.cluster_id()) deleted.insert(name);
  if (!deleted.empty())
    report.warn(found::source_deleted, deleted, "was deleted, and a failover would not serve the standby's copy",
                text_of(remedies::release_orphan, config::Origin::switching));
}

Async<> judge_former(Journals& journals, State state, cutover::Report& report) {
  const auto left_behind = co_await find_left_behind(journals, state);
  if (left_behind) report.findings.add(*left_behind);
}

Async<> watch_into(Journal& journal, std::vector<Member>& members) {
  members = co_await watch_members(journal);
}

// An instance that cannot reach `journal` is heard only in the other one. They are watched twice, because an instance
// that starts or stops is missing from one for a moment too.
Async<std::vector<Member>> find_members(Journals& journals, Journal& journal, cutover::Report& report) {
  auto* other = journals.other_than(journal);
  std::vector<Member> members, elsewhere;
  for (int round = 0; round == 0 || (round == 1 && !elsewhere.empty()); ++round) {
    elsewhere.clear();
    Async<std::string> watching;
    if (other != nullptr && other->is_read() && journals.is_own(*other))
      watching = failure_of(*other, lease, watch_into(*other, elsewhere));
    members = co_await watch_members(journal);
    if (!watching.is_done()) co_await watching;
    std::erase_if(elsewhere, [&](const Member& one) {
      return !one.is_instance || std::ranges::contains(members, one.id, &Member::id);
    });
  }
  for (const auto& instance : elsewhere) {
    report.refuse(found::no_route, {instance.name}, "its heartbeats do not reach " + journal.address(),
                  "Check its network and its log");
    members.push_back(instance);
  }
  co_return members;
}

}  // namespace

Async<Overview> look_at_switch(Command& command) {
  auto& journals = command.journals;
  const auto before = co_await command.load();
  auto* journal = journals.find(coordinating_cluster(before));
  if (journal == nullptr || !journal->is_read()) journal = &journals.at(journals.is_own(journals.at(0)) ? 0 : 1);
  cutover::Report report;
  const auto members = co_await find_members(journals, *journal, report);

  Overview view{*journals.state()};
  auto* active = journals.find(view.state.active);
  if (active == nullptr) active = journals.other_than(*journal);
  if (active != nullptr) view.active = active->address();
  for (const auto* one : journals.all()) {
    if (!one->is_read()) report.refuse(found::unreachable, {one->address()}, "does not respond");
    if (const auto finding = journals.finding_for(*one)) report.findings.add(*finding);
    if (one == active) continue;
    view.standby = one->address();
    view.standby_state = standby_state_of(journals, *one, view.state);
  }
  for (const auto& member : members) {
    if (!member.activity.empty()) view.activity = member.activity;
    if (member.is_instance) view.instances.push_back(member);
  }
  judge_members(view, journal->site().mirror, report);
  if (view.state.rank == before.rank && gate_of(view.state) >= Gate::draining)
    report.refuse(found::clients_held, {}, fmt::format("clients are held in phase {}", to_string(view.state.phase)),
                  view.state.phase == Phase::commit ? "If the new cluster is lost, fail over to the old one" : "");
  try {
    if (view.state.phase == Phase::idle && active != nullptr && active->is_read()) {
      co_await judge_active_topics(journals, *active, view.state, report);
      if (view.standby_state == "former") co_await judge_former(journals, view.state, report);
      if (view.standby_state == "standby") {
        auto judging = judge_standby(command, view.state, report);
        co_await judge_copies(*active, *journals.other_than(*active), report);
        co_await judging;
      }
    }
  } catch (const std::runtime_error& error) {
    report.refuse(found::unanswered, {}, std::string("the topics cannot be checked: ") + error.what());
  }
  for (const auto& finding : report.findings.all()) {
    if (finding.severity == Severity::warning)
      view.notes.push_back(finding);
    else
      view.problems.add(finding);
  }
  co_return view;
}

}  // namespace proxy::switching
