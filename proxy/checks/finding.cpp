#include "proxy/checks/finding.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <boost/container_hash/hash.hpp>
#include <iterator>
#include <ranges>

namespace proxy {

const char* name_of(Severity severity) {
  constexpr std::array names{"warning", "problem", "failure"};
  return names.at(static_cast<std::size_t>(severity));
}

std::string Finding::explanation() const {
  return remedy.empty() ? message : message + type->link + remedy;
}

std::string Finding::text() const {
  if (subjects.empty()) return explanation();
  if (is_left_out)
    return fmt::format("{} {} left out: {}", list_of(subjects), subjects.size() > 1 ? "are" : "is", explanation());
  return fmt::format(fmt::runtime(type->lead), list_of(subjects)) + explanation();
}

Findings::Findings(std::vector<Finding> findings) {
  for (auto& finding : findings) add(std::move(finding));
}

void Findings::add(Finding finding) {
  auto hash = boost::hash_value(finding.subjects);
  boost::hash_combine(hash, finding.message);
  if (hashes_.insert(hash).second || !std::ranges::contains(all_, finding)) all_.push_back(std::move(finding));
}

void Findings::add(const FindingType& type, Severity severity, Finding::Subjects subjects, std::string message,
                   std::string remedy) {
  add({&type, severity, std::move(subjects), std::move(message), std::move(remedy)});
}

std::vector<Finding> Findings::take(Severity severity) {
  auto taken = with(severity);
  std::erase_if(all_, [severity](const Finding& one) { return one.severity == severity; });
  return taken;
}

std::vector<Finding> Findings::with(Severity severity) const {
  std::vector<Finding> some;
  std::ranges::copy_if(all_, std::back_inserter(some), [&](const Finding& one) { return one.severity == severity; });
  return some;
}

bool Findings::has(Severity severity) const {
  return std::ranges::contains(all_, severity, &Finding::severity);
}

bool Findings::has(const FindingType& type) const {
  return std::ranges::contains(all_, &type, &Finding::type);
}

std::vector<std::string> texts_of(const std::vector<Finding>& findings) {
  return findings | std::views::transform(&Finding::text) | std::ranges::to<std::vector>();
}

std::string count_of(std::size_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

std::string list_of(const std::set<std::string>& names) {
  constexpr std::ptrdiff_t names_max = 10;
  const auto count = std::ssize(names);
  auto text = fmt::format("{}", fmt::join(names.begin(), std::next(names.begin(), std::min(count, names_max)), ", "));
  return count > names_max ? fmt::format("{} and {} more", text, count - names_max) : text;
}

}  // namespace proxy
