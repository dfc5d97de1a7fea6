#include "proxy/jobs/mirror/assessment/findings.hpp"

#include <algorithm>

namespace proxy::assessment {

bool is_about_skipped_input(const Finding& finding) {
  return finding.is(kinds::overtaken) || finding.is(kinds::outgrown) || finding.is(kinds::rewind);
}

void Collector::add(const Kind& kind, const std::string& subject, const std::string& message,
                    const std::string& remedy) {
  using enum Effect;
  const auto effect = kind.effect_on(purpose_);
  if (effect == none) return;
  const auto [position, is_new] = positions_.try_emplace({&kind, message, remedy}, all_.size());
  const bool is_accepted = accepted_.contains(kind.code) && std::ranges::contains(kinds::acceptable, &kind);
  const auto severity = effect >= fail && !is_accepted ? Severity::problem : Severity::warning;
  if (is_new) all_.push_back({&kind, severity, {}, message, remedy, effect == skip || effect == fail, is_accepted});
  if (!subject.empty()) all_[position->second].subjects.insert(subject);
}

}  // namespace proxy::assessment
