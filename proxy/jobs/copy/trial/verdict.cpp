#include "proxy/jobs/copy/trial/verdict.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <string_view>

namespace proxy::trial {
namespace {

auto is_result_of(const Step& step) {
  return [name = std::string_view(step.name)](const StepResult& result) { return result.step.name == name; };
}

}  // namespace

const char* name_of(Outcome outcome) {
  constexpr std::array names{"works", "limited", "fails", "unknown", "skipped"};
  return names.at(static_cast<std::size_t>(outcome));
}

const StepResult* Verdict::find(const Step& step) const {
  const auto found = std::ranges::find_if(results, is_result_of(step));
  return found == results.end() ? nullptr : &*found;
}

bool Verdict::has_passed(const Step& step) const {
  const auto* result = find(step);
  return result != nullptr && (result->outcome == Outcome::works || result->outcome == Outcome::limited);
}

bool Verdict::has_failed(const Step& step) const {
  const auto* result = find(step);
  return result != nullptr && result->outcome == Outcome::fails;
}

Verdict combine(Verdict first, const Verdict& second) {
  first.is_interrupted = first.is_interrupted || second.is_interrupted;
  auto& results = first.results;
  if (results.empty()) return {second.results, first.is_interrupted};
  for (const auto& result : second.results) {
    const auto same = std::ranges::find_if(results, is_result_of(result.step));
    if (same == results.end())
      results.insert(std::prev(results.end()), result);
    else if (same->outcome != Outcome::fails &&
             (result.outcome == Outcome::fails || result.outcome == Outcome::unknown))
      *same = result;
  }
  return first;
}

void report_failures(const Verdict& verdict, preflight::Report& report) {
  if (verdict.is_interrupted) report.add(found::incomplete, Severity::failure, {}, "the trial was interrupted");
  std::vector<const char*> optional;
  for (const auto& result : verdict.results) {
    if (result.outcome == Outcome::unknown)
      report.add(found::incomplete, Severity::failure, {}, "a broker failed during the trial", "repeat it");
    if (result.outcome != Outcome::fails) continue;
    if (result.step.is_essential)
      report.add(found::essential_step, Severity::problem, {},
                 fmt::format("the trial could not {}: {}", result.step.tries, result.detail));
    else
      optional.push_back(result.step.name);
  }
  if (!optional.empty())
    report.add(found::optional_steps, Severity::warning, {},
               fmt::format("these steps of the trial failed, and its table says what that rules out: {}",
                           fmt::join(optional, ", ")));
}

}  // namespace proxy::trial
