#include "proxy/jobs/copy/topics/adjustments.hpp"

#include <fmt/ranges.h>

#include "proxy/base/number.hpp"

namespace proxy {

std::vector<std::string> describe_adjustments(const std::vector<ConfigAdjustment>& adjustments) {
  std::vector<std::string> lines, dropped;
  for (const auto& [key, value, replacement] : adjustments) {
    if (replacement)
      lines.push_back(fmt::format("the destination refuses {}={}, so it is clamped to {}", key, value, *replacement));
    else
      dropped.push_back(fmt::format("{}={}", key, value));
  }
  if (!dropped.empty())
    lines.push_back(fmt::format("the destination refuses {}, so {} dropped", fmt::join(dropped, ", "),
                                dropped.size() == 1 ? "it is" : "they are"));
  return lines;
}

void ConfigAdjustment::apply(kafka::Configs& configs) const {
  const auto found = configs.find(key);
  if (found == configs.end() || found->second != value) return;
  if (replacement)
    found->second = *replacement;
  else
    configs.erase(found);
}

std::vector<std::int64_t> candidates_for(const std::string& key, std::int64_t value, std::string_view refusal) {
  constexpr std::size_t numbers_max = 8;
  constexpr std::string_view digits = "0123456789";
  if (value < 0) return {};  // it means "unlimited"
  std::set<std::int64_t> numbers{number_of(stock_config(), key, -1)};
  for (auto at = refusal.find_first_of(digits); at != std::string_view::npos && numbers.size() < numbers_max;
       at = refusal.find_first_of(digits, refusal.find_first_not_of(digits, at)))
    numbers.insert(number_or<std::int64_t>(refusal.substr(at), -1));
  std::vector<std::int64_t> candidates;
  std::ranges::copy_if(numbers, std::back_inserter(candidates), [&](std::int64_t number) {
    return number >= 0 && (protects_records(key) ? number > value : number != value);
  });
  std::ranges::stable_sort(candidates, {}, [value](std::int64_t number) { return std::abs(number - value); });
  return candidates;
}

void Adjustments::add(const ConfigAdjustment& adjustment) {
  if (adjustment.replacement)
    replaced_.insert_or_assign(adjustment.key, adjustment);
  else
    dropped_[adjustment.key] = adjustment.value;
}

void Adjustments::review(const kafka::TopicConfig& destination) {
  std::erase_if(dropped_, [&](const auto& entry) { return has_setting(destination, entry.first, entry.second); });
}

kafka::Configs Adjustments::differences(kafka::Configs desired, const kafka::TopicConfig& destination) const {
  for (const auto& entry : replaced_) entry.second.apply(desired);
  return config_changes(desired, destination);
}

kafka::Configs Adjustments::changes(const kafka::Configs& desired, const kafka::TopicConfig& destination) const {
  auto all = differences(desired, destination);
  for (const auto& [key, value] : dropped_) ConfigAdjustment{key, value, {}}.apply(all);
  return all;
}

}  // namespace proxy
