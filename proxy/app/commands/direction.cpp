#include "proxy/app/commands/direction.hpp"

#include <fmt/ranges.h>

#include <ranges>

#include "config/patterns.hpp"
#include "proxy/kafka/clusters/wire/transport.hpp"

namespace proxy {
namespace {

void leave_out(const std::set<std::string>& topics, config::Mirror& mirror) {
  if (!topics.empty())
    mirror.exclude.push_back(fmt::to_string(fmt::join(topics | std::views::transform(config::escape_dots), "|")));
}

}  // namespace

Directions find_directions(const MirrorCommand& command) {
  if (!is_reversible(command.mirror)) return {};
  try {
    EventLoop loop;
    kafka::WireClient source(loop, command.mirror.source, "source"),
        destination(loop, command.destination, "destination");
    return loop.run(find_directions(command.mirror, command.destination, source, destination));
  } catch (const kafka::Error& error) {
    log::debug(error.what());  // the command meets it again
    return {};
  }
}

void turn_around(MirrorCommand& command) {
  auto source = command.mirror.source;
  command.mirror = reversed(std::move(command.mirror), command.destination);
  command.destination = std::move(source);
}

void aim_back(MirrorCommand& command, const Directions& directions) {
  turn_around(command);
  leave_out(directions.forward, command.mirror);
}

std::vector<MirrorCommand> in_each_direction(const MirrorCommand& command) {
  const auto directions = find_directions(command);
  std::vector<MirrorCommand> commands;
  if (directions.back.empty() || !directions.forward.empty())
    leave_out(directions.back, commands.emplace_back(command).mirror);
  if (!directions.back.empty()) aim_back(commands.emplace_back(command), directions);
  return commands;
}

}  // namespace proxy
