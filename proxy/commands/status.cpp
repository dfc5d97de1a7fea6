#include <fmt/ranges.h>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include "proxy/commands/mirror_common.hpp"
#include "proxy/commands/output.hpp"
#include "proxy/mirror/readiness/assessment.hpp"
#include "proxy/mirror/readiness/presentation.hpp"
#include "proxy/net/event_loop.hpp"

namespace proxy {
namespace {

using readiness::Assessment;
using readiness::Findings;
using Number = std::optional<std::int64_t>;

constexpr std::size_t entries_max = 20, subjects_max = 5;  // of a list in the text

// The lag of a whole topic is unknown if that of a partition is.
struct TopicLag {
  Number offsets, behind_ms;
  Number report_age_ms;  // of the oldest report that was used

  TopicLag(const readiness::AssessedTopic& topic, std::int64_t now) {
    if (!topic.partitions.empty()) offsets = behind_ms = 0;
    for (const auto& one : topic.partitions) {
      const auto lag = one.offsets();
      offsets = offsets && lag ? Number(*offsets + std::min(*lag, INT64_MAX - *offsets)) : std::nullopt;
      behind_ms = behind_ms && one.behind_ms ? std::max(behind_ms, one.behind_ms) : std::nullopt;
      if (one.reported_at) report_age_ms = std::max(report_age_ms.value_or(0), now - *one.reported_at);
    }
  }
};

// ---- Text

std::string time_text(Number milliseconds, const char* otherwise) {
  constexpr std::int64_t longest = std::chrono::milliseconds(std::chrono::days(9999)).count();
  if (!milliseconds) return otherwise;
  return *milliseconds > longest ? ">9999 d" : duration_text(static_cast<double>(*milliseconds) / 1000);
}

std::string topic_table(const Assessment& result) {
  constexpr std::size_t name_width = 28;
  const auto row = [](const std::string& name, const auto&... cells) {
    const bool fits = name.size() <= name_width;
    return (fits ? "" : wrap_text("", name)) +
           fmt::format("{:<28} {:<10} {:>10} {:>10} {:>8} {:>9}\n", fits ? name : "", cells...);
  };
  auto text = row("topic", "state", "partitions", "lag", "behind", "data age");
  for (const auto& [name, topic] : result.topics) {
    const TopicLag lag(topic, result.timestamp);
    const auto* unknown = topic.state == "promoted" ? "-" : "?";
    text += row(log::printable(name), topic.state, topic.partitions.size(),
                lag.offsets ? count_text(static_cast<std::uint64_t>(*lag.offsets), 10) : unknown,
                time_text(lag.behind_ms, unknown), time_text(lag.report_age_ms, lag.offsets ? "live" : "-"));
  }
  return text;
}

std::string list_text(const char* title, const std::vector<std::string>& entries) {
  if (entries.empty()) return "";
  auto text = fmt::format("\n{}:\n", title);
  for (std::size_t i = 0; i < std::min(entries.size(), entries_max); ++i) text += wrap_text("- ", entries[i]);
  if (entries.size() > entries_max)
    text += fmt::format("- and {} more: --format json lists all\n", entries.size() - entries_max);
  return text;
}

std::vector<std::string> entries_of(const Findings& findings) {
  std::vector<std::string> entries;
  for (const auto& one : findings.all()) {
    std::vector subjects(one.subjects.begin(), one.subjects.end());
    if (subjects.size() > subjects_max) {
      subjects.resize(subjects_max);
      subjects.back() += fmt::format(" and {} more", one.subjects.size() - subjects_max);
    }
    entries.push_back(fmt::format("{}{}{}{}{}", fmt::join(subjects, ", "), subjects.empty() ? "" : ": ", one.message,
                                  one.remedy.empty() ? "" : ". ", one.remedy));
  }
  return entries;
}

std::string to_text(const Assessment& result) {
  auto text = topic_table(result);
  const auto groups = differences_by_group(result.groups);
  std::vector<std::string> differing;
  for (const auto& [group, differences] : groups)
    if (!differences.empty())
      differing.push_back(group + ": " + describe(differences.front()) +
                          (differences.size() > 1 ? fmt::format(" ({} partitions differ)", differences.size()) : ""));
  if (result.instances) text += fmt::format("\nMirror instances: {}\n", *result.instances);
  if (!groups.empty())
    text += fmt::format("Groups in sync: {} of {}\n", groups.size() - differing.size(), groups.size());
  return text + list_text("Groups that differ", differing) + list_text("ACLs that differ", result.access.acls) +
         list_text("Client quotas that differ", result.access.quotas) +
         list_text("SCRAM users missing at the destination", result.access.scram_users) +
         list_text("Notes", entries_of(result.notes)) +
         (result.is_ready() ? "\nReady for failover.\n"
                            : list_text("Not ready for failover", entries_of(result.reasons)));
}

// ---- JSON

template <typename T>
boost::json::value or_null(const std::optional<T>& value) {
  return value ? boost::json::value(*value) : boost::json::value();
}

boost::json::value seconds(Number milliseconds) {
  return milliseconds ? boost::json::value(static_cast<double>(*milliseconds) / 1000) : boost::json::value();
}

template <typename Strings>
boost::json::array to_array(const Strings& strings) {
  boost::json::array array(strings.begin(), strings.end());
  return array;
}

boost::json::array to_json(const Findings& findings) {
  boost::json::array rows;
  for (const auto& one : findings.all())
    rows.push_back(
        {{"code", one.code}, {"subjects", to_array(one.subjects)}, {"message", one.message}, {"remedy", one.remedy}});
  return rows;
}

boost::json::object to_json(const Assessment& result) {
  boost::json::array topics;
  for (const auto& [name, topic] : result.topics) {
    boost::json::array partitions;
    for (const auto& one : topic.partitions)
      partitions.push_back({{"partition", partitions.size()},
                            {"source_end", or_null(one.source_end)},
                            {"destination_end", or_null(one.destination_end)},
                            {"lag_offsets", or_null(one.offsets())},
                            {"behind_seconds", seconds(one.behind_ms)}});
    const TopicLag lag(topic, result.timestamp);
    topics.push_back({{"topic", name},
                      {"destination_topic", topic.destination_name},
                      {"state", topic.state},
                      {"lag_offsets", or_null(lag.offsets)},
                      {"behind_seconds", seconds(lag.behind_ms)},
                      {"report_age_seconds", seconds(lag.report_age_ms)},
                      {"partitions", std::move(partitions)}});
  }
  return {{"ready", result.is_ready()},
          {"source_reachable", result.is_source_reachable},
          {"instances", or_null(result.instances)},
          {"reasons", to_json(result.reasons)},
          {"notes", to_json(result.notes)},
          {"topics", std::move(topics)},
          {"groups", groups_json(result.groups)},
          {"acls", to_array(result.access.acls)},
          {"quotas", to_array(result.access.quotas)},
          {"scram_users", to_array(result.access.scram_users)}};
}

}  // namespace

int status(MirrorCommand command) {
  log::configure(command.log_level, command.format == Format::json);
  if (!prepare(command)) return exit_usage;
  try {
    EventLoop loop;
    kafka::Client source(loop, command.mirror.source, "source"), destination(loop, command.destination, "destination");
    std::list<kafka::Client> probes;
    const auto probe = [&](const config::HostPort& server) {
      auto cluster = command.mirror.source;
      cluster.bootstrap_servers = {server};
      return probes.emplace_back(loop, cluster, "source").refresh_metadata();
    };
    const auto result = loop.run(readiness::assess(command.mirror, source, destination, probe));
    if (command.format == Format::json)
      print(boost::json::serialize(to_json(result)));
    else
      std::fputs(to_text(result).c_str(), stdout);
    return result.is_ready() ? exit_done : exit_findings;
  } catch (const std::invalid_argument& error) {
    complain(error.what());
    return exit_usage;
  } catch (const std::runtime_error& error) {
    complain(error.what());
    return exit_failed;
  }
}

}  // namespace proxy
