#include "proxy/commands/presentation.hpp"

#include <fmt/format.h>

#include <boost/json/object.hpp>

#include "proxy/base/log.hpp"

namespace proxy {

std::string wrap_text(std::string_view lead, std::string_view text, std::size_t width) {
  const auto printable = log::printable(text);
  const auto room = std::max(width, lead.size() + 4) - lead.size();  // a character has up to four bytes
  std::string lines;
  for (std::string_view rest = printable; !rest.empty();) {
    auto size = rest.size() <= room ? rest.size() : rest.rfind(' ', room);
    // A suggested command gets a line of its own, however long, so that it can be pasted.
    if (const auto command = rest.find("kafka-acls.sh "); command < size) size = command == 0 ? rest.size() : command;
    if (size == std::string_view::npos)
      for (size = room; (static_cast<unsigned char>(rest[size]) & 0xc0U) == 0x80;) --size;
    lines += fmt::format("{:<{}}{}\n", lines.empty() ? lead : "", lead.size(), rest.substr(0, size));
    rest.remove_prefix(std::min(rest.find_first_not_of(' ', size), rest.size()));
  }
  return lines;
}

std::string count_text(std::uint64_t count, std::size_t width) {
  auto text = std::to_string(count);
  for (const char unit : std::string_view("kMGTPE")) {
    count /= 1000;
    if (text.size() > width) text = std::to_string(count) + unit;
  }
  return text;
}

boost::json::object finding_json(const Finding& finding) {
  boost::json::array subjects;
  for (const auto& subject : finding.subjects) subjects.emplace_back(log::printable(subject));
  return {{"code", finding.type->code},
          {"severity", name_of(finding.severity)},
          {"subjects", std::move(subjects)},
          {"left_out", finding.is_left_out},
          {"message", log::printable(finding.message)},
          {"remedy", log::printable(finding.remedy)}};
}

boost::json::array findings_json(const std::vector<Finding>& findings) {
  boost::json::array rows;
  for (const auto& finding : findings) rows.push_back(finding_json(finding));
  return rows;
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
  return fmt::format("{} has offset {} at the source and {} at the destination", to_string(difference.partition),
                     difference.source, difference.destination < 0 ? "none" : std::to_string(difference.destination));
}

}  // namespace proxy
