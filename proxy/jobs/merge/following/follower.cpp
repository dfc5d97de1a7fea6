#include "proxy/jobs/merge/following/follower.hpp"

#include <ranges>

#include "proxy/jobs/merge/model/findings.hpp"

namespace proxy::following {
namespace {

using namespace std::chrono_literals;

// The stamps that differ from the group's commits, or all of them for a renewal.
NextCommits next_commits(const Reading& reading, const Release& release, const std::string& name, bool is_renewal) {
  const auto& group = reading.groups.at(name);
  NextCommits commits;
  for (const auto& source : group.topics) {
    const auto& topic = reading.topics.at(source);
    if (!topic.error.empty()) continue;
    const auto partitions = group_partitions(group, source, topic);
    const auto stamps = decide(topic, partitions, release.offsets(name, source, topic));
    for (const auto& [index, stamp, present, facts] :
         std::views::zip(std::views::iota(0), stamps, partitions, topic.partitions)) {
      if (!is_renewal && present.commit == stamp.offset && present.followed == stamp.followed) continue;
      auto& some = prevents_skipping(facts, present, stamp) ? commits.urgent : commits.others;
      some.try_emplace({topic.destination, index}, commit_of(stamp));
    }
  }
  return commits;
}

}  // namespace

Async<> Follower::run() {
  for (;;) {
    co_await clusters_.scheduler.sleep_until(clusters_.scheduler.next_tick(round_interval));
    if (!topics_.selection()) continue;
    const auto* reading = co_await watch_.run_round(topics_);
    if (reading != nullptr) start_commits(*reading);
    publish();
    // The next round's reads would queue behind many commits to a distant destination, and time out.
    co_await finishes_within(clusters_.scheduler, 5s, commits_.wait_for_all());
  }
}

void Follower::start_commits(const Reading& reading) {
  std::erase_if(renewed_at_, [&](const auto& entry) { return !reading.groups.contains(entry.first); });
  for (const auto& entry : reading.groups) {
    const auto& name = entry.first;
    // Brokers expire the offsets of a group without members.
    const auto renewed = renewed_at_.find(name);
    const bool is_renewal = renewed == renewed_at_.end() || renewed->second + 1h <= reading.began_at;
    auto offsets = next_commits(reading, watch_.release(), name, is_renewal);
    if (offsets.urgent.empty() && offsets.others.empty())
      watch_.note_refusal(name, "");
    else
      commits_.start("group " + log::printable(name),
                     [&] { return commit(name, std::move(offsets), reading.began_at, is_renewal); });
  }
  commits_.sweep();
}

Async<> Follower::commit(std::string group, NextCommits offsets, Scheduler::Time read_at, bool is_renewal) {
  // The application may have failed over since an older round, and have commits of its own.
  const kafka::SendGuard is_fresh = [this, read_at] { return clusters_.scheduler.now() < read_at + 10s; };
  const kafka::Group committer{group};
  try {
    auto refused = co_await clusters_.destination.commit_offsets(committer, std::move(offsets.urgent), is_fresh);
    refused.merge(co_await clusters_.destination.commit_offsets(committer, std::move(offsets.others), is_fresh));
    if (!refused.empty()) throw kafka::Error(refused.begin()->second);
    watch_.note_refusal(group, "");
    if (is_renewal) renewed_at_[group] = read_at;
  } catch (const kafka::Error& error) {
    // That is the normal end of following, when the application has started there.
    const bool has_members = error.code() == kafka::Code::unknown_member_id;
    const auto* reason = has_members ? members_refusal : is_fresh() ? error.what() : "they take over 10 s";
    watch_.note_refusal(group, reason);
    if (!has_members) throw kafka::Error(error.code(), std::string("its commits fail: ") + reason);
  }
}

void Follower::publish() {
  const auto noted_by = clusters_.scheduler.now() - lag_limit;
  auto report = watch_.report(noted_by);
  if (const auto& failure = watch_.failure(); failure && failure->since <= noted_by)
    report.findings.push_back({&merge_found::group_behind, Severity::problem, {}, failure->reason});
  const auto kind_of = [](const Finding& one) { return std::tuple(one.type, one.severity, one.subjects); };
  std::set<decltype(kind_of(report.findings.front()))> logged;
  for (const auto& finding : report_.findings) logged.insert(kind_of(finding));
  for (const auto& finding : report.findings)
    if (!logged.contains(kind_of(finding)))
      log_.write(finding.severity == Severity::problem ? log::Level::error : log::Level::warn, finding.text(),
                 {{"code", finding.type->code}});
  report_ = std::move(report);
}

}  // namespace proxy::following
