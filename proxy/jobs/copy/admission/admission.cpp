#include "proxy/jobs/copy/admission/admission.hpp"

#include <fmt/format.h>

#include <ranges>

#include "proxy/base/log.hpp"
#include "proxy/jobs/copy/admission/survey.hpp"

namespace proxy::admission {
namespace {

constexpr std::chrono::seconds lifetime{20};
// A list of groups needs every broker, and one that hangs must not keep the topics from starting.
constexpr std::chrono::seconds groups_patience{5};

// A topic stays among them, because the list of groups is incomplete while a coordinator is away.
Async<> read_share_topics(kafka::Client& cluster, std::set<std::string>& topics) {
  try {
    auto found = co_await survey_share_topics(cluster);
    topics.merge(found);
  } catch (const kafka::Error& error) {
    log::debug("the share groups are not known", {{"reason", error.what()}});
  }
}

}  // namespace

Async<> Admission::refresh(kafka::Freshness freshness) {
  if (freshness == kafka::Freshness::refreshed || source_.scheduler().now() >= topics_expire_at_) co_await read_();
}

Async<kafka::Nothing> Admission::read() {
  auto& scheduler = source_.scheduler();
  auto at_source = finishes_within(scheduler, groups_patience, read_share_topics(source_, source_share_topics_));
  auto at_destination =
      finishes_within(scheduler, groups_patience, read_share_topics(destination_, destination_share_topics_));
  accesses_ = co_await survey_readers(source_, destination_);
  co_await at_source;
  co_await at_destination;
  topics_expire_at_ = scheduler.now() + lifetime;
  co_return kafka::Nothing();
}

std::optional<Finding> Admission::judge(const std::string& topic, const std::string& copy) const {
  const auto objection = judge_readers(accesses_, config_, topic, copy);
  return objection ? problem_of(*objection, config_) : std::nullopt;
}

Async<> Admission::read_unmatched_groups(GroupChoice groups, std::set<std::string> topics) {
  try {
    auto found = co_await survey_unmatched_groups(source_, groups, topics);
    unmatched_groups_ = std::move(found);
  } catch (const kafka::Error& error) {
    log::debug("the groups that are not selected are not known", {{"reason", error.what()}});
  }
}

Async<> Admission::judge_selection(GroupChoice groups, const Selection& selection) {
  auto& scheduler = source_.scheduler();
  if (scheduler.now() < selection_expires_at_) co_return;
  const auto topics = selection.topics | std::views::transform(&SelectedTopic::name) | std::ranges::to<std::set>();
  auto matching = finishes_within(scheduler, groups_patience, read_unmatched_groups(groups, topics));
  auto probing = survey_group_visibility(source_, groups);
  co_await refresh(kafka::Freshness::cached);
  const auto hidden = co_await survey_hidden_topics(source_, config_, accesses_.source);
  const auto visibility = co_await probing;
  co_await matching;

  auto objections = judge_group_visibility(groups, visibility);
  objections.append_range(judge_topic_patterns(hidden));
  objections.append_range(judge_group_patterns(unmatched_groups_));
  selection_problems_.clear();
  for (const auto& objection : objections)
    if (auto problem = problem_of(objection, config_)) selection_problems_.push_back(std::move(*problem));
  selection_expires_at_ = scheduler.now() + lifetime;
}

void Admission::announce_external_authorizers() {
  for (const auto& [access, client] :
       {std::pair(&accesses_.source, &source_), std::pair(&accesses_.destination, &destination_)})
    if (access->authorizer == Authorizer::external && announced_.insert(client->cluster().role()).second)
      log::warn(
          fmt::format("the {} has an authorizer whose rules cannot be listed, so its topics count as restricted. "
                      "Check there who may read them",
                      client->cluster().role()));
}

}  // namespace proxy::admission
