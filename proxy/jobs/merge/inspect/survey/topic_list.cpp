#include "proxy/jobs/merge/inspect/survey/topic_list.hpp"

#include <fmt/format.h>

#include "proxy/jobs/merge/model/verdict.hpp"

namespace proxy::inspect {

void TopicList::add_failure(const std::string& topic, const std::string& reason) {
  const auto is_its = [&](const Finding& one) {
    return one.is(merge_found::not_checked) && one.subjects.contains(topic);
  };
  if (std::ranges::none_of(findings.all(), is_its))
    findings.add(merge_found::not_checked, Severity::failure, {topic}, reason);
}

void TopicList::add_failures(const std::string& topic, const std::map<std::int32_t, std::string>& reasons) {
  if (reasons.empty()) return;
  std::set<std::string> numbers;
  for (const auto& entry : reasons) numbers.insert(std::to_string(entry.first));
  add_failure(topic, fmt::format("partition{} {}: {}", numbers.size() == 1 ? "" : "s", list_of(numbers),
                                 reasons.begin()->second));
}

Async<> complete_list(MergeClusters& clusters, UnlistedTopics& unlisted, Selection selection, TopicList& list) {
  try {
    if (list.has_objection()) {
      co_await clusters.source.refresh_metadata();
      co_await clusters.positions.refresh();
    }
    co_await unlisted.review(selection);
  } catch (const std::runtime_error& error) {
    list.findings.add(merge_found::not_checked, Severity::failure, {}, error.what());
  }
  list.unlisted = unlisted.names();
  const auto is_gone = [&](const std::string& topic) { return list.unlisted.contains(topic); };
  std::erase_if(list.listed, is_gone);
  auto findings = list.findings.all();
  std::erase_if(findings, [&](const Finding& one) {
    return !one.subjects.empty() && std::ranges::all_of(one.subjects, is_gone);
  });
  findings.append_range(unlisted.findings());
  if (auto unmatched = unmatched_topics(selection)) findings.push_back(std::move(*unmatched));
  if (auto unmatched = unmatched_pauses(clusters)) findings.push_back(std::move(*unmatched));
  list.findings = Findings(std::move(findings));
}

}  // namespace proxy::inspect
