#include <fmt/format.h>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include "mapping/pid_mapper.hpp"
#include "proxy/app/commands/producer_ids.hpp"
#include "proxy/app/console/commands.hpp"
#include "proxy/base/output.hpp"
#include "proxy/state/topic/natural_source.hpp"

namespace proxy {
namespace {

using mapping::ProducerId;

// What a batch with this id becomes, for a person and for a program.
struct Mapped {
  std::string_view action;
  std::optional<ProducerId> pid;  // nothing: such a batch is refused
  std::string note;
};

Mapped map_one(const mapping::PidMapper& mapper, ProducerId pid) {
  const auto decision = mapper.decide({pid, 0, 0, false, false});
  if (is_refused(decision.outcome)) return {"refuse", std::nullopt, std::string(describe(decision.outcome))};
  if (decision.outcome == mapping::Outcome::unmarked)
    return {"unmark", decision.pid, "the destination's own id, marked by a proxy"};
  if (decision.outcome == mapping::Outcome::passed)
    return {"pass", decision.pid, pid == mapping::no_producer_id ? "no producer" : "mapped already; stays as it is"};
  if (!decision.is_possible_alias) return {"map", decision.pid, ""};
  return {"map", decision.pid,
          fmt::format("past 31 bits: producer {} of this source is mapped to the same",
                      mapping::layout::producer_of(decision.pid).value)};
}

}  // namespace

int map(const MapOptions& options) {
  const auto region = options.region.value_or(natural_source(options.cluster_id).region.value);
  const auto pids = parse_pids(options.pids);
  if (!pids) return exit_usage;
  const mapping::PidMapper mapper({region});
  boost::json::array all;
  for (const auto pid : *pids) {
    const auto mapped = map_one(mapper, pid);
    const auto note = mapped.note.empty() ? "" : "  (" + mapped.note + ")";
    if (options.format == Format::text)
      print(mapped.pid ? fmt::format("{} -> {} {}{}", pid.value, mapped.pid->value, hexadecimal(*mapped.pid), note)
                       : fmt::format("{} -> refused{}", pid.value, note));
    boost::json::object entry{{"pid", std::to_string(pid.value)}, {"action", mapped.action.data()}, {"region", region}};
    if (mapped.pid) {
      entry["mapped"] = std::to_string(mapped.pid->value);
      entry["mapped_hex"] = hexadecimal(*mapped.pid);
    }
    if (!mapped.note.empty()) entry["note"] = mapped.note;
    all.push_back(std::move(entry));
  }
  if (options.format == Format::json) print(boost::json::serialize(all));
  return exit_done;
}

}  // namespace proxy
