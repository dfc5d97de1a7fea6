#include "proxy/app/console/text/presentation.hpp"

#include <fmt/format.h>

#include <boost/json/object.hpp>

namespace proxy {

std::string count_text(std::uint64_t count, std::size_t width) {
  auto text = std::to_string(count);
  for (const char unit : std::string_view("kMGTPE")) {
    count /= 1000;
    if (text.size() > width) text = std::to_string(count) + unit;
  }
  return text;
}

std::string age_text(std::optional<std::int64_t> milliseconds, const char* otherwise) {
  constexpr std::int64_t longest = std::chrono::milliseconds(std::chrono::days(9999)).count();
  if (!milliseconds) return otherwise;
  return *milliseconds > longest ? ">9999 d" : duration_text(static_cast<double>(*milliseconds) / 1000);
}

std::string list_text(const char* title, const std::vector<std::string>& entries) {
  constexpr std::size_t entries_max = 20;
  if (entries.empty()) return "";
  auto text = fmt::format("\n{}:\n", title);
  for (std::size_t i = 0; i < std::min(entries.size(), entries_max); ++i) text += wrap_text("- ", entries[i]);
  if (entries.size() > entries_max)
    text += fmt::format("- and {} more: --format json lists all\n", entries.size() - entries_max);
  return text;
}

boost::json::value seconds_json(std::optional<std::int64_t> milliseconds) {
  return milliseconds ? boost::json::value(static_cast<double>(*milliseconds) / 1000) : boost::json::value();
}

std::map<std::string, std::vector<GroupDifference>> differences_by_group(const GroupComparison& comparison) {
  std::map<std::string, std::vector<GroupDifference>> groups;
  for (const auto& group : comparison.groups) groups.try_emplace(group.id);
  for (const auto& difference : comparison.differences) groups[difference.group].push_back(difference);
  return groups;
}

boost::json::array groups_json(const GroupComparison& comparison) {
  boost::json::array groups;
  for (const auto& [group, differences] : differences_by_group(comparison)) {
    boost::json::array rows;
    for (const auto& one : differences)
      rows.push_back(
          {{"topic", one.partition.topic},
           {"partition", one.partition.partition},
           {"source", one.source},
           {"destination", one.destination < 0 ? boost::json::value() : boost::json::value(one.destination)}});
    groups.push_back({{"group", group}, {"differences", std::move(rows)}});
  }
  return groups;
}

std::string describe(const GroupDifference& difference) {
  if (difference.is_before_start)
    return fmt::format("{} has offset {} at the source, and its copy began late, at {}",
                       to_string(difference.partition), difference.source, difference.destination);
  return fmt::format("{} has offset {} at the source and {} at the destination", to_string(difference.partition),
                     difference.source, difference.destination < 0 ? "none" : std::to_string(difference.destination));
}

}  // namespace proxy
