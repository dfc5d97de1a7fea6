#include "proxy/app/console/text/finding_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace proxy {

std::string with_code(std::string_view code, std::string_view text) {
  return fmt::format("[{}] {}", code, text);
}

std::string coded_text(const Finding& finding) {
  return with_code(finding.type->code, finding.text());
}

std::vector<std::string> coded_texts(const std::vector<Finding>& findings) {
  return findings | std::views::transform(coded_text) | std::ranges::to<std::vector>();
}

std::vector<std::string> coded_summaries(const std::vector<Finding>& findings) {
  std::vector<std::string> texts;
  std::set<const FindingType*> seen;
  for (auto first : findings) {
    if (!seen.insert(first.type).second) continue;
    if (const auto others = std::ranges::count(findings, first.type, &Finding::type) - 1; others > 0)
      first.message += fmt::format(" (and {} more; --format json lists all)", others);
    texts.push_back(coded_text(first));
  }
  return texts;
}

void ExplainHint::note(std::string_view code, Severity severity) {
  if (!code_.empty() && severity <= severity_) return;
  code_ = code;
  severity_ = severity;
}

void ExplainHint::note(std::span<const Finding> findings) {
  for (const auto& finding : findings) note(finding.type->code, finding.severity);
}

std::string ExplainHint::line() const {
  return code_.empty() ? "" : fmt::format("For causes and remedies: mirrorpid explain {}\n", code_);
}

}  // namespace proxy
