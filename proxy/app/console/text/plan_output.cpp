#include "proxy/app/console/text/plan_output.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json/value_from.hpp>
#include <ranges>

#include "proxy/base/log.hpp"
#include "proxy/checks/finding.hpp"

namespace proxy {
namespace {

using Kind = TopicChange::Kind;

std::string settings_text(const TopicChange& change) {
  std::vector<std::string> parts;
  for (const auto& [key, value] : change.settings) {
    const auto before = change.settings_before.find(key);
    const bool is_known = before != change.settings_before.end();
    if (is_known && change.kind != Kind::create)
      parts.push_back(fmt::format("{}={} (now {})", key, value, before->second));
    else if (!is_known || before->second != value)
      parts.push_back(fmt::format("{}={}", key, value));
  }
  return fmt::to_string(fmt::join(parts, ", "));
}

std::string change_text(const TopicChange& change) {
  switch (change.kind) {
    case Kind::create:
      if (change.partitions == 0) return "create topic " + change.topic;
      return fmt::format("create topic {} with {}{}{}", change.topic,
                         count_of(static_cast<std::size_t>(change.partitions), "partition"),
                         settings_text(change).empty() ? "" : ", ", settings_text(change));
    case Kind::grow:
      return fmt::format("grow topic {} from {} to {} partitions, which moves other producers' keys", change.topic,
                         change.partitions_before, change.partitions);
    case Kind::alter: return fmt::format("give topic {} {}", change.topic, settings_text(change));
    case Kind::suspend: break;
  }
  return fmt::format("suspend {} of topic {} until the source's history is copied",
                     fmt::join(change.settings | std::views::keys, " and "), change.topic);
}

}  // namespace

std::string plan_text(std::string_view lead, const TopicPlan& plan) {
  std::string text;
  for (const auto& change : plan)
    text += fmt::format("{}would {}{}\n", lead, log::printable(change_text(change)),
                        change.is_irreversible() ? ". This CANNOT BE UNDONE" : "");
  return text;
}

boost::json::array plan_json(const TopicPlan& plan) {
  constexpr std::array names{"create", "grow", "alter", "suspend"};
  boost::json::array rows;
  for (const auto& change : plan)
    rows.push_back({{"change", names.at(static_cast<std::size_t>(change.kind))},
                    {"topic", change.topic},
                    {"partitions", change.partitions > 0 ? boost::json::value(change.partitions) : nullptr},
                    {"settings", boost::json::value_from(change.settings)},
                    {"irreversible", change.is_irreversible()}});
  return rows;
}

}  // namespace proxy
