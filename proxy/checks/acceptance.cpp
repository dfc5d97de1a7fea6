#include "proxy/checks/acceptance.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/algorithm/string/replace.hpp>
#include <boost/regex.hpp>
#include <ranges>

#include "proxy/base/log.hpp"
#include "proxy/base/shell.hpp"

namespace proxy {
namespace {

// A dot is not among them, because `orders.v2` must not also accept `orders-v2`.
constexpr std::string_view pattern_characters = R"(\^$|?*+()[]{})";

bool is_acceptable(const Finding& finding, AcceptableTypes types) {
  return finding.severity == Severity::problem && std::ranges::contains(types, finding.type);
}

std::string cost_after(const char* lead, const FindingType& type) {
  return *type.if_accepted == '\0' ? "" : std::string(lead) + type.if_accepted;
}

// The part of a subject that an acceptance names.
std::string name_in(const FindingType& type, const std::string& subject) {
  if (type.subject == SubjectKind::partition) return subject.substr(0, subject.rfind('-'));
  return type.subject == SubjectKind::group_in_partition ? subject.substr(0, subject.rfind(" in ")) : subject;
}

bool matches_pattern(std::string_view pattern, const std::string& name) {
  if (pattern.find_first_of(pattern_characters) == std::string_view::npos) return false;
  try {
    return boost::regex_match(name, boost::regex(pattern.begin(), pattern.end()));
  } catch (const std::runtime_error&) {
    return false;  // it is a group's name, such as `c++(`
  }
}

std::string item_for(const FindingType& type, const std::string& subject) {
  const auto name = name_in(type, subject);
  const bool is_plain = name.find_first_of(pattern_characters) == std::string::npos && !name.contains(',');
  return fmt::format("{}:{}", type.code, is_plain || type.subject == SubjectKind::pattern ? name : exact_pattern(name));
}

std::string yaml_word(const std::string& text) {
  if (shell_word(text) == text && !text.contains(',') && !text.ends_with(':')) return text;
  return "'" + boost::replace_all_copy(text, "'", "''") + "'";
}

}  // namespace

AcceptedCodes codes_of(AcceptableTypes types) {
  AcceptedCodes codes;
  for (const auto* type : types) codes.insert(type->code);
  return codes;
}

bool is_accepted(const AcceptedCodes& accepted, const FindingType& type, const std::string& subject) {
  if (accepted.contains(type.code)) return true;
  if (accepted.empty() || subject.empty()) return false;
  const auto lead = fmt::format("{}:", type.code), name = name_in(type, subject);
  if (accepted.contains(lead + name)) return true;
  if (type.subject == SubjectKind::pattern) return false;
  for (auto item = accepted.lower_bound(lead); item != accepted.end() && item->starts_with(lead); ++item)
    if (matches_pattern(std::string_view(*item).substr(lead.size()), name)) return true;
  return false;
}

bool is_accepted(const AcceptedCodes& accepted, const Finding& finding) {
  if (finding.subjects.empty()) return accepted.contains(finding.type->code);
  return unaccepted(accepted, *finding.type, finding.subjects).empty();
}

Finding::Subjects unaccepted(const AcceptedCodes& accepted, const FindingType& type, Finding::Subjects subjects) {
  std::erase_if(subjects, [&](const std::string& subject) { return is_accepted(accepted, type, subject); });
  return subjects;
}

std::string accept_text(const AcceptedCodes& items, AcceptPlace place) {
  if (place == AcceptPlace::option)
    return log::printable("--accept " + shell_word(fmt::to_string(fmt::join(items, ","))));
  const auto words = items | std::views::transform(yaml_word) | std::ranges::to<std::vector>();
  return log::printable(fmt::format("`accept: [{}]`", fmt::join(words, ", ")));
}

std::string accept_text(const FindingType& type, const Finding::Subjects& subjects, AcceptPlace place) {
  constexpr std::size_t items_max = 10;
  AcceptedCodes items;
  for (const auto& subject : subjects) items.insert(item_for(type, subject));
  if (items.empty()) items.insert(type.code);
  if (items.size() <= items_max) return accept_text(items, place);
  items.erase(std::next(items.begin(), items_max), items.end());
  return accept_text(items, place) + " (and the others by name or by a pattern)";
}

std::string with_offer(std::string remedy, std::string_view condition, const std::string& acceptance) {
  if (!remedy.empty()) remedy += remedy.ends_with('.') ? " " : ". ";
  return fmt::format("{}{}, add {}", remedy, condition, acceptance);
}

std::string exact_pattern(std::string_view name) {
  std::string pattern;
  for (const char letter : name) {
    if (pattern_characters.contains(letter) || letter == '.' || letter == ',' || (pattern.empty() && letter == '-'))
      pattern += '\\';
    pattern += letter;
  }
  return pattern;
}

Finding as_accepted(Finding problem) {
  problem.severity = Severity::warning;
  problem.is_accepted = true;
  problem.remedy = cost_after("This is accepted, so ", *problem.type);
  return problem;
}

Findings with_accepted(const Findings& findings, AcceptableTypes types, const AcceptedCodes& accepted,
                       const std::string& implied) {
  Findings result;
  for (auto finding : findings.all()) {
    if (!is_acceptable(finding, types)) {
      result.add(std::move(finding));
    } else if (finding.subjects.empty()) {
      result.add(is_accepted(accepted, *finding.type, implied) ? as_accepted(finding) : finding);
    } else {
      auto warning = as_accepted(finding);
      finding.subjects = unaccepted(accepted, *finding.type, finding.subjects);
      for (const auto& subject : finding.subjects) warning.subjects.erase(subject);
      for (const auto* part : {&warning, &finding})
        if (!part->subjects.empty()) result.add(*part);
    }
  }
  return result;
}

Findings with_overrides(const Findings& findings, AcceptableTypes types, const AcceptedCodes& accepted,
                        const std::string& implied) {
  auto all = with_accepted(findings, types, accepted, implied).all();
  for (auto& finding : all) {
    if (!is_acceptable(finding, types)) continue;
    auto subjects = finding.subjects;
    if (subjects.empty() && !implied.empty()) subjects.insert(implied);
    finding.remedy +=
        fmt::format("{}{} proceeds anyway{}", finding.remedy.empty() ? "" : ". ",
                    accept_text(*finding.type, subjects, AcceptPlace::option), cost_after(", and ", *finding.type));
  }
  return Findings(std::move(all));
}

}  // namespace proxy
