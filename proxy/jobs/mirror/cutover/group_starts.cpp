#include "proxy/jobs/mirror/cutover/group_starts.hpp"

#include <fmt/format.h>

#include "proxy/base/log.hpp"
#include "proxy/base/shell.hpp"
#include "proxy/jobs/mirror/lifecycle/groups.hpp"

namespace proxy::cutover {
namespace {

constexpr FindingType stop_consumers{"stop_consumers"};
constexpr FindingType kept_position{"kept_position", "group {}: "};

Async<> move_group(kafka::Client& destination, kafka::Group group, const StartOffsets& copies, kafka::AdminMode mode,
                   Report& report) {
  const auto offsets = co_await destination.group_offsets(group);
  std::map<TopicPartition, Async<std::int64_t>> starts;
  for (const auto& entry : *offsets)
    if (copies.contains(entry.first.topic))
      starts[entry.first] = destination.offset(entry.first, kafka::OffsetSpec::log_start);
  kafka::GroupOffsets moved;
  for (auto& entry : starts) {
    const auto start = co_await entry.second;
    if (offsets->at(entry.first).offset < start) moved[entry.first] = {start};
  }
  if (moved.empty()) co_return;
  if (mode == kafka::AdminMode::apply) {
    const auto refused = co_await destination.commit_offsets(group, moved, nullptr);
    if (!refused.empty()) throw kafka::Error(refused.begin()->second);
  }
  const auto is_named = [&](const Finding& one) {
    return (one.is(found::group_before_start) || one.is(found::before_late_start)) && one.subjects.contains(group.id);
  };
  if (std::ranges::any_of(report.findings.all(), is_named)) co_return;
  const auto& first = *moved.begin();
  const bool is_before_late_start = std::ranges::any_of(moved, [&](const auto& entry) {
    return offsets->at(entry.first).offset < copies.at(entry.first.topic).offset(entry.first.partition, 0);
  });
  report.warn(is_before_late_start ? found::before_late_start : found::group_before_start, {group.id},
              fmt::format("is at offset {} of {}, and resumes at {}, where the copy begins{}",
                          offsets->at(first.first).offset, to_string(first.first), first.second.offset,
                          moved.size() > 1 ? fmt::format(". So it does in {} more partitions", moved.size() - 1) : ""));
}

Async<> move_groups(kafka::Client& destination, std::vector<std::string> patterns, StartOffsets copies,
                    kafka::AdminMode mode, Report& report) {
  if (!co_await may_have_groups(destination)) co_return;
  const auto listing = co_await destination.list_groups();
  std::map<std::string, kafka::Group> groups;
  for (const auto& pattern : patterns)
    for (const auto& group : select_groups(pattern, listing.groups, "")) groups.emplace(group.id, group);
  co_await for_each(groups,
                    [&](const auto& entry) { return move_group(destination, entry.second, copies, mode, report); });
}

// The lines of a file for --reset-offsets, as shell words. The tool raises an offset to the log start.
std::string position_lines(const kafka::GroupOffsets& offsets, const ConsumerRewinds::CopiedEnds& ends) {
  std::set<std::string> topics;
  for (const auto& entry : offsets)
    if (ends.contains(entry.first.topic)) topics.insert(entry.first.topic);
  std::string lines;
  for (const auto& topic : topics)
    for (TopicPartition partition{topic, 0}; const auto end : ends.at(topic)) {
      const auto stored = offsets.find(partition);
      const auto offset = stored == offsets.end() ? 0 : std::max<std::int64_t>(std::min(stored->second.offset, end), 0);
      lines += ' ' + shell_word(fmt::format("{},{},{}", topic, partition.partition, offset));
      ++partition.partition;
    }
  return lines;
}

}  // namespace

Async<> move_groups_to_starts(kafka::Client& destination, std::vector<std::string> patterns, StartOffsets copies,
                              kafka::AdminMode mode, Report& report) {
  if (patterns.empty()) co_return;
  std::string failure = "a broker does not respond";
  try {
    auto moving = move_groups(destination, std::move(patterns), std::move(copies), mode, report);
    if (co_await finishes_within(destination.scheduler(), std::chrono::seconds(5), std::move(moving))) co_return;
  } catch (const std::runtime_error& error) {
    failure = error.what();
  }
  if (mode == kafka::AdminMode::apply)
    report.warn(found::unchecked, {}, "a group may be before the first record of a copy: " + failure,
                "Start its consumers with auto.offset.reset=earliest");
}

void ask_to_stop_consumers(Report& report) {
  report.warn(stop_consumers, {}, "a consumer that keeps its position of the lost cluster skips new records",
              "Before the failover, stop every consumer that could reach the destination without a restart, for "
              "example through a DNS name that you move. Wait until its process has exited, and start it again after "
              "the failover");
}

Async<> ConsumerRewinds::read_offsets() {
  try {
    auto reading = read_groups();
    co_await finishes_within(destination_.scheduler(), std::chrono::seconds(3), std::move(reading));
  } catch (const std::runtime_error& error) {
    log::debug(error.what());  // the advice covers groups without a command
  }
}

Async<> ConsumerRewinds::read_groups() {
  if (!co_await may_have_groups(destination_)) co_return;
  const auto listing = co_await destination_.list_groups();
  auto groups = select_groups(".*", listing.groups, "");
  // kafka-consumer-groups.sh cannot reset these.
  std::erase_if(groups, [](const kafka::Group& group) {
    return group.type == kafka::GroupType::share || group.type == kafka::GroupType::streams;
  });
  co_await for_each(groups, [this](const kafka::Group& group) { return read_group(group); });
}

Async<> ConsumerRewinds::read_group(kafka::Group group) {
  auto offsets = co_await destination_.group_offsets(group);
  offsets_[group.id] = std::move(offsets);
}

void ConsumerRewinds::add_to(Report& report, const CopiedEnds& ends) const {
  if (ends.empty()) return;
  const auto tool = destination_.cluster().tool_command("kafka-consumer-groups.sh");
  report.warn(kept_position, {},
              "a consumer that had to stop but ran through the failover can skip records, even after a restart",
              fmt::format("Stop all members of its group, wait until it is empty, run the group's command, and start "
                          "them again. If no command "
                          "names its group and a topic that has failed over, run `{} --group=GROUP --topic=TOPIC "
                          "--reset-offsets --to-earliest --execute`. A consumer that stores its own offsets must seek "
                          "back to the end of the copied records if it is past that, or to the beginning{}{}",
                          tool,
                          report.findings.has(assessment::kinds::rewind)
                              ? ". If a group also needs the command of `rewind`, run that one last"
                              : "",
                          destination_.cluster().advises_admin_file()
                              ? ". In these commands, admin.properties stands for an administrator's client properties"
                              : ""));
  for (const auto& [group, offsets] : offsets_)
    if (const auto lines = position_lines(*offsets, ends); !lines.empty())
      report.warn(kept_position, {group}, "rewind it only if a member had to stop but kept running",
                  fmt::format("Run `printf '%s\\n'{} > positions.csv && {} --group={} --reset-offsets --from-file "
                              "positions.csv --execute`",
                              lines, tool, shell_word(group)));
}

}  // namespace proxy::cutover
