#include "proxy/app/console/verdict/checklist.hpp"

#include <algorithm>
#include <array>

namespace proxy::verdict {

const char* name_of(Outcome outcome) {
  return std::array{"good", "bad", "not_checked"}.at(static_cast<std::size_t>(outcome));
}

void Checklist::expect(const std::string& topic) {
  expected_.insert(topic);
}

void Checklist::note(const std::string& topic, Outcome outcome, const std::string& reason) {
  const auto [entry, is_new] = noted_.try_emplace(topic);
  if (is_new || outcome > entry->second.outcome) entry->second = {outcome, reason};
}

void Checklist::note(const Finding& finding) {
  if (finding.severity == Severity::warning) return;
  constexpr std::array<std::string_view, 5> blind_codes{"hidden_topics", "searching", "unchecked", "unmatched",
                                                        "topic_unreadable"};
  const auto outcome = std::ranges::contains(blind_codes, finding.type->code) ? Outcome::not_checked : Outcome::bad;
  if (finding.subjects.empty()) note("", outcome, finding.text());
  for (const auto& subject : finding.subjects) {
    const auto dash = subject.find_last_not_of("0123456789");
    if (expected_.contains(subject))
      note(subject, outcome, finding.explanation());
    else if (dash != std::string::npos && subject[dash] == '-' && expected_.contains(subject.substr(0, dash)))
      note(subject.substr(0, dash), outcome, "partition " + subject.substr(dash + 1) + ": " + finding.explanation());
    else
      note("", outcome, finding.text());
  }
}

std::map<std::string, Entry> Checklist::entries() const {
  auto all = noted_;
  for (const auto& topic : expected_)
    all.try_emplace(topic, Entry{Outcome::not_checked, "the command has no result for it"});
  return all;
}

Entry Checklist::summary() const {
  Entry worst;
  for (const auto& [topic, entry] : entries())
    if (entry.outcome > worst.outcome)
      worst = {entry.outcome, topic.empty() ? entry.reason : topic + ": " + entry.reason};
  return worst;
}

}  // namespace proxy::verdict
