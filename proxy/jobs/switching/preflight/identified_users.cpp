#include "proxy/jobs/switching/preflight/identified_users.hpp"

#include <fmt/format.h>

#include "proxy/jobs/mirror/cutover/run.hpp"
#include "proxy/jobs/switching/journal/finding_types.hpp"

namespace proxy::switching {
namespace {

using Compared = std::set<kafka::Permission>;

std::string principal_of(const kafka::Client& client) {
  const auto principal = client.cluster().principal();
  return principal.starts_with("User:") ? principal : "";
}

Async<> compare_topic(kafka::Client& source, kafka::Client& target, std::string topic, const Compared& compared,
                      std::set<std::string>& lost) {
  auto asking = target.topic_permissions(topic);
  const auto before = co_await source.topic_permissions(topic);
  const auto after = co_await asking;
  for (const auto operation : compared)
    if (before.allowed.contains(operation) && after.lacks(operation))
      lost.insert((operation == kafka::Permission::read ? "Read on topic " : "Write on topic ") + topic);
}

// A user's metadata lists only the topics that it may describe, which are few for most.
Async<> compare_user(const Site& source, const Site& target, const IdentifiedUsers& users, std::string user,
                     const Compared& compared, UserFacts& facts) {
  auto *before = users.client_of(source, user), *after = users.client_of(target, user);
  if (before == nullptr || after == nullptr) co_return;
  std::set<std::string> lost;
  try {
    co_await before->refresh_metadata();
    co_await after->refresh_metadata();
    facts.principals[user] = {principal_of(*before), principal_of(*after)};
    if (compared.empty()) co_return;
    std::vector<std::string> topics;
    for (const auto& entry : before->metadata().topics)
      if (!entry.first.starts_with("__") && target.client.metadata().topics.contains(entry.first))
        topics.push_back(entry.first);
    co_await cutover::for_each(
        topics, [&](const std::string& topic) { return compare_topic(*before, *after, topic, compared, lost); });
  } catch (const kafka::Error& error) {
    facts.untested.emplace(user, error.what());
  }
  if (!lost.empty()) facts.lost.emplace(user, std::move(lost));
}

}  // namespace

Async<> compare_users(const Site& source, const Site& target, const IdentifiedUsers& users, Compared compared,
                      UserFacts& facts) {
  constexpr std::size_t in_flight_max = 16;
  std::vector<Async<>> comparisons;
  for (const auto& user : users.names) {
    if (comparisons.size() >= in_flight_max) co_await comparisons[comparisons.size() - in_flight_max];
    comparisons.push_back(compare_user(source, target, users, user, compared, facts));
  }
  for (auto i = comparisons.size() - std::min(comparisons.size(), in_flight_max); i < comparisons.size(); ++i)
    co_await comparisons[i];
}

void judge_users(const UserFacts& facts, const std::vector<Member>& instances, Severity doubt,
                 cutover::Report& report) {
  for (const auto& instance : instances) {
    const auto& logins = instance.logins;
    for (const auto& [user, failure] : logins.failures)
      report.refuse(found::instance_login, {instance.name},
                    fmt::format("cannot log in for user {} at the standby: {}", user, failure),
                    "Correct its file under `logins` there");
    if (logins.untested > 0)
      report.findings.add(found::instance_untested, doubt, {instance.name},
                          fmt::format("has not yet tried the logins of {} users at the standby", logins.untested),
                          "Repeat the command");
    if (logins.users != facts.summary && !instance.is_retired && instance.problems.empty())
      report.findings.add(
          found::users_differ, doubt, {instance.name},
          fmt::format("has {}, and this command has {}", logins.users.empty() ? "no users" : logins.users,
                      facts.summary.empty() ? "none" : facts.summary),
          "Give all instances and the command the same files under `logins`");
  }
  for (const auto& [user, reason] : facts.untested)
    report.findings.add(found::login_untested, doubt, {user}, "this command cannot ask for its permissions: " + reason,
                        "Correct its files under `logins`");
  for (const auto& [user, names] : facts.moves_names ? facts.principals : decltype(facts.principals)()) {
    constexpr auto remedy =
        "Turn `switch.acls` and `switch.quotas` off, and create the ACLs and quotas at both clusters";
    if (names.source.empty() || names.target.empty())
      report.findings.add(found::names_differ, doubt, {user},
                          "its token does not tell whether its name is the same at both clusters", remedy);
    else if (names.source != names.target)
      report.refuse(found::names_differ, {user},
                    fmt::format("is {} at the source and {} at the destination", names.source, names.target), remedy);
  }
  for (const auto& [user, lost] : facts.lost)
    report.refuse(found::fewer_permissions, {user},
                  "the source allows it " + list_of(lost) + ", and the destination does not", "Create its ACLs there");
}

}  // namespace proxy::switching
