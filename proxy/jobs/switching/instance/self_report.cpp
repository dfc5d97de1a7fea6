#include "proxy/jobs/switching/instance/self_report.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "proxy/jobs/switching/journal/formats.hpp"

namespace proxy::switching {

using namespace std::chrono_literals;

namespace {

constexpr std::size_t problems_max = 5;  // they are part of every heartbeat
// A broker that has crashed stays in the broker list for up to 18 s.
constexpr auto route_grace = 20s;
// Within this time every instance has checked the active cluster, and announced what it found.
constexpr auto announcement_time = 20s;

bool leads_a_partition(const kafka::Metadata& metadata, std::int32_t node) {
  return std::ranges::any_of(metadata.topics, [node](const auto& entry) {
    return std::ranges::contains(entry.second.leaders, node, &kafka::Leader::node);
  });
}

// The server judges missing ports itself, because it knows whether another listener has them.
bool reaches_no_broker(const kafka::Metadata& metadata, const std::vector<RouteFault>& faults) {
  return std::ranges::all_of(metadata.brokers, [&](const auto& broker) {
    return std::ranges::any_of(faults, [&](const auto& one) { return one.node == broker.first && !one.lacks_port; });
  });
}

bool has_faultless_instance(const Journal& active, const Member& self) {
  return std::ranges::any_of(active.members(lease), [&](const Member& other) {
    return other.is_instance && !other.is_retired && other.id != self.id && other.faults.empty();
  });
}

// Produce requests of recent versions name a topic only by the id that the client knows.
void name_topics(std::set<ClientUse>& uses, const mapping::Translation& translation, const kafka::Metadata& metadata) {
  std::map<std::string, std::string> names;  // by id
  for (const auto& [name, topic] : metadata.topics) names[topic.id.text()] = name;
  for (const auto& topic : translation.tables().topics) names[topic.client_id.text()] = topic.name;
  for (const auto& use : std::exchange(uses, {}))
    if (use.kind != ClientUse::Kind::write_topic_id)
      uses.insert(use);
    else if (const auto name = names.find(use.name); name != names.end())
      uses.insert({use.user, ClientUse::Kind::write_topic, name->second});
}

}  // namespace

SelfReport::SelfReport(Parts parts)
    : parts_(parts),
      journals_(parts.journals),
      self_(parts.self),
      scheduler_(journals_.scheduler()),
      writers_(journals_, self_.id),
      watching_standby_(watch_standby()),
      watching_active_(watch_active()),
      answering_(answer_inquiries()) {}

// An inquiry renews the checks, so that they are as fresh as the report of the clients.
Async<> SelfReport::await_next_check(const Journal& active, const std::string& inquiry, Scheduler::Duration interval) {
  const auto next = scheduler_.now() + interval;
  const auto mechanisms = parts_.usage.mechanisms();
  while (scheduler_.now() < next && journals_.active() == &active && active.inquiry() == inquiry &&
         parts_.usage.mechanisms() == mechanisms)
    co_await scheduler_.wait(parts_.has_read, next);
}

// ---- The standby

Async<> SelfReport::watch_standby() {
  for (;;) {
    while (journals_.active() == nullptr) co_await scheduler_.wait(parts_.has_read);
    const auto& active = *journals_.active();
    const auto inquiry = active.inquiry();
    co_await check_standby(inquiry != standby_checked_for_);
    standby_checked_for_ = inquiry;
    const bool is_well = self_.problems.empty() && self_.logins.failures.empty() && self_.logins.untested == 0;
    const auto interval = is_well ? 30s : 2s;
    co_await await_next_check(active, inquiry, interval);
  }
}

Async<> SelfReport::check_standby(bool is_asked) {
  auto logins = self_.logins;
  std::vector<std::string> problems;
  auto* standby = journals_.standby();
  try {
    if (standby == nullptr) throw std::runtime_error("it has no `switch.peer`");
    auto& client = standby->site().client;
    co_await client.connect(kafka::Use::read);
    co_await client.refresh_metadata();
    if (const auto finding = journals_.finding_for(*standby)) throw std::runtime_error(finding->text());
    const auto faults = co_await parts_.host.check_route(journals_.index_of(*standby), SiteRole::standby);
    for (const auto& fault : faults)
      if (problems.size() < problems_max) problems.push_back(fault.text);
    // Logins that have succeeded before are tried again only between switches. That takes up to 5 s and delays the
    // response to the inquiry, for which clients may be waiting during a switch.
    const auto& state = journals_.state();
    logins = co_await parts_.host.check_logins(journals_.index_of(*standby),
                                               is_asked && state && state->is_between_switches());
  } catch (const std::runtime_error& error) {
    problems = {error.what()};
  }
  const bool has_other_logins = std::exchange(self_.logins, logins) != logins;
  if (std::exchange(self_.problems, problems) != problems || has_other_logins) parts_.presence.announce();
}

// ---- The active cluster

// A check of a lost cluster may hang, and what it finds must not outlast a failover.
Async<> SelfReport::watch_active() {
  for (const Journal* checked = nullptr;;) {
    while (journals_.active() == nullptr) co_await scheduler_.wait(parts_.has_read);
    auto& active = *journals_.active();
    if (std::exchange(checked, &active) != &active) {
      failing_since_.clear();
      self_.faults.clear();
      outage_.clear();
    }
    const auto inquiry = active.inquiry();
    auto checking = check_active(active);
    while (!checking.is_done() && journals_.active() == &active) co_await scheduler_.sleep(50ms);
    if (!checking.is_done()) continue;
    active_checked_for_ = inquiry;
    const auto interval = failing_since_.empty() ? 10s : 2s;
    co_await await_next_check(active, inquiry, interval);
  }
}

Async<> SelfReport::check_active(Journal& active) {
  constexpr std::int32_t all_nodes = -1;
  const auto began_at = scheduler_.now();
  auto& client = active.site().client;
  std::vector<RouteFault> found;
  const auto failure = co_await failure_of(active, lease, client.refresh_metadata());
  if (failure.empty())
    found = co_await parts_.host.check_route(journals_.index_of(active), SiteRole::active);
  else
    found.push_back({all_nodes, "cannot reach the active cluster: " + failure});

  const auto earlier = std::exchange(failing_since_, {});
  std::vector<std::string> faults;
  outage_.clear();
  for (const auto& fault : found) {
    const auto since = earlier.contains(fault.node) ? earlier.at(fault.node) : began_at;
    failing_since_[fault.node] = since;
    const auto reported_at = fault.lacks_port ? since : since + route_grace;
    if (scheduler_.now() < reported_at) continue;
    if (faults.size() < problems_max) faults.push_back(fault.text);
    // A fault that all instances have must not make a balancer drop them all.
    const bool is_own = scheduler_.now() >= reported_at + announcement_time &&
                        leads_a_partition(client.metadata(), fault.node) && has_faultless_instance(active, self_);
    if (fault.node == all_nodes || is_own || reaches_no_broker(client.metadata(), found)) outage_ = fault.text;
  }
  if (faults.empty() != self_.faults.empty())
    log::write(faults.empty() ? log::Level::info : log::Level::error,
               faults.empty() ? "all brokers of the active cluster can be reached again" : faults.front(), {});
  if (std::exchange(self_.faults, faults) != faults) parts_.presence.announce();
}

// ---- Inquiries

Async<> SelfReport::answer_inquiries() {
  for (;;) {
    auto* active = journals_.active();
    if (active == nullptr || active->inquiry() == self_.inquiry) {
      co_await scheduler_.wait(parts_.has_read);
      continue;
    }
    const auto inquiry = active->inquiry();
    const auto failure = co_await failure_of(*active, 3 * lease, answer(*active));
    if (failure.empty()) {
      self_.inquiry = inquiry;
      parts_.presence.announce();
    } else {
      co_await scheduler_.sleep(1s);
    }
  }
}

Async<> SelfReport::answer(Journal& active) {
  if (active.inquiry().empty()) co_return;  // the journal is new
  auto writers = co_await writers_.find_writers();
  // The response does not wait for the standby's check if the standby is the cluster that the clients have left. That
  // cluster may be down after a failover, so the check could hang, and no command needs its result.
  const auto are_checked = [&] {
    const auto* standby = journals_.standby();
    const auto& former = journals_.state()->former;
    const bool is_former =
        !former.empty() && standby != nullptr && (standby->cluster_id() == former || !standby->is_read());
    return active_checked_for_ == active.inquiry() && (standby_checked_for_ == active.inquiry() || is_former);
  };
  while (!are_checked()) co_await scheduler_.sleep(20ms);

  auto report = parts_.usage.report();
  report.writers = std::move(writers);
  if (const auto translation = journals_.translation())
    for (auto* uses : {&report.uses, &report.unacknowledged})
      name_topics(*uses, *translation, active.site().client.metadata());
  const auto content = serialize(report);
  const auto blob = describe_blob(journals_.state()->rank.term,
                                  fmt::format("clients-{}-{:08x}", self_.id, scheduler_.random()), content);
  co_await active.store(blob, content);
  self_.report = blob;
}

}  // namespace proxy::switching
