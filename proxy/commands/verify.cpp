#include <fmt/format.h>
#include <unistd.h>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include "proxy/base/finally.hpp"
#include "proxy/clusters/wire/transport.hpp"
#include "proxy/commands/mirror_common.hpp"
#include "proxy/commands/output.hpp"
#include "proxy/commands/presentation.hpp"
#include "proxy/mirror/cutover/run.hpp"
#include "proxy/mirror/verify/verification.hpp"

namespace proxy {
namespace {

using verification::Comparison;
using verification::ReadBudget;

void print_text(const kafka::TopicPartition& partition, const Comparison& result) {
  for (const auto& [offset, what] : result.examples)
    print(fmt::format("{} offset {}: {}", to_string(partition), offset, what));
  auto line = fmt::format("{}: offsets {} to {}, {} records the same, {} different", to_string(partition), result.from,
                          result.to, result.records, result.differences);
  if (result.compacted > 0) line += fmt::format(", {} compacted on one side", result.compacted);
  if (result.from > result.source_start)
    line += fmt::format("; the destination begins {} offsets later", result.from - result.source_start);
  if (result.skipped > 0) line += fmt::format("; the copy began late, without {} earlier offsets", result.skipped);
  if (result.expired > 0)
    line += fmt::format("; {} records past the topic's retention are missing at the destination", result.expired);
  if (result.retained > 0)
    line += fmt::format("; the destination keeps {} records from before the source's log start", result.retained);
  if (result.promoted_at) line += fmt::format("; promoted at offset {}", *result.promoted_at);
  print(line);
}

boost::json::object to_json(const kafka::TopicPartition& partition, const Comparison& result) {
  boost::json::array examples;
  for (const auto& [offset, what] : result.examples) examples.push_back({{"offset", offset}, {"what", what}});
  return {{"topic", partition.topic},
          {"partition", partition.partition},
          {"from", result.from},
          {"to", result.to},
          {"records", result.records},
          {"compacted", result.compacted},
          {"skipped", result.skipped},
          {"expired", result.expired},
          {"retained", result.retained},
          {"differences", result.differences},
          {"examples", std::move(examples)}};
}

// Keeps a status line on the terminal until it is cancelled.
Async<> show_progress(Scheduler& scheduler, kafka::TopicPartition partition, const ReadBudget& budget) {
  if (isatty(STDERR_FILENO) != 1) co_return;
  const Finally clear([] { log::show_below(""); });
  for (;;) {
    log::show_below(fmt::format("comparing {}, {} MiB read\n", to_string(partition), budget.bytes_read >> 20));
    co_await scheduler.sleep(std::chrono::seconds(1));
  }
}

void print_text(const GroupComparison& groups) {
  for (const auto& [group, differences] : differences_by_group(groups)) {
    for (const auto& one : differences) print(log::printable(fmt::format("group {}: {}", group, describe(one))));
    if (differences.empty()) print(log::printable(fmt::format("group {}: in sync", group)));
  }
  for (const auto& group : groups.unchecked)
    print(log::printable(fmt::format("group {}: not compared: a cluster has no API for share group offsets", group)));
}

int compare_topics(EventLoop& loop, kafka::Client& source, kafka::Client& destination, const MirrorCommand& command) {
  const auto format = command.format;
  boost::json::array rows;
  const verification::Observer observer{
      [&](const TopicPartition& partition, const ReadBudget& budget) { return show_progress(loop, partition, budget); },
      [&](const TopicPartition& partition, const Comparison& result) {
        if (format == Format::json)
          rows.push_back(to_json(partition, result));
        else
          print_text(partition, result);
      }};
  const auto [differences, groups] =
      loop.run(verification::verify_mirror(command.mirror, source, destination, observer));
  if (format == Format::text) {
    print_text(groups);
    print(differences == 0 ? "the same" : cutover::count_of(static_cast<std::size_t>(differences), "difference"));
  } else if (command.mirror.groups.empty()) {
    print(boost::json::serialize(rows));
  } else {
    print(boost::json::serialize(boost::json::object{
        {"partitions", std::move(rows)},
        {"groups", groups_json(groups)},
        {"unchecked_groups", boost::json::array(groups.unchecked.begin(), groups.unchecked.end())}}));
  }
  return differences == 0 ? exit_done : exit_findings;
}

}  // namespace

int verify(MirrorCommand command) {
  log::configure(command.log_level, command.format == Format::json);
  if (!prepare(command)) return exit_usage;
  try {
    EventLoop loop;
    kafka::WireClient source(loop, command.mirror.source, "source"),
        destination(loop, command.destination, "destination");
    return compare_topics(loop, source, destination, command);
  } catch (const std::invalid_argument& error) {
    complain(error.what());
    return exit_usage;
  } catch (const std::runtime_error& error) {
    std::fflush(stdout);  // keeps the order where both streams go to one file
    complain(error.what());
    return exit_failed;
  }
}

}  // namespace proxy
