#include "proxy/jobs/mirror/assessment/findings.hpp"

#include <algorithm>

namespace proxy::assessment {

bool is_about_skipped_input(const Finding& finding) {
  return finding.is(kinds::overtaken) || finding.is(kinds::outgrown) || finding.is(kinds::rewind);
}

void Collector::add(const Kind& kind, const std::string& subject, const std::string& message, const std::string& remedy,
                    std::string_view offer) {
  using enum Effect;
  const auto effect = kind.effect_on(purpose_);
  if (effect == none) return;
  const bool is_waived = is_accepted(accepted_, kind, subject) && std::ranges::contains(kinds::acceptable, &kind);
  // The preflight has a row for each topic, whose offer must not name the others.
  const auto own = purpose_ == Purpose::preflight && !offer.empty() ? subject : "";
  const auto [position, is_new] = positions_.try_emplace({&kind, is_waived, message, remedy + own}, all_.size());
  const auto severity = effect >= fail && !is_waived ? Severity::problem : Severity::warning;
  if (is_new)
    all_.push_back(
        {{&kind, severity, {}, message, remedy, effect == skip || effect == fail, is_waived}, is_waived ? "" : offer});
  if (!subject.empty()) all_[position->second].finding.subjects.insert(subject);
}

Findings Collector::findings() const {
  Findings findings;
  for (auto [finding, offer] : all_) {
    if (!offer.empty())
      finding.remedy = with_offer(finding.remedy, offer, accept_text(*finding.type, finding.subjects, place_));
    findings.add(std::move(finding));
  }
  return findings;
}

}  // namespace proxy::assessment
