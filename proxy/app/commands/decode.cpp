#include <fmt/format.h>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include "proxy/app/commands/producer_ids.hpp"
#include "proxy/app/console/commands.hpp"
#include "proxy/base/output.hpp"
#include "proxy/jobs/copy/reading/own_id.hpp"

namespace proxy {
namespace {

using mapping::ProducerId;

struct Decoded {
  std::string_view kind;
  std::optional<mapping::Region> region;
  std::optional<ProducerId> producer;
  std::string text;
};

Decoded decode_one(ProducerId pid) {
  if (pid == mapping::no_producer_id) return {"none", {}, {}, "no producer (a batch without idempotence)"};
  if (pid.value < 0) {
    const auto region = mapping::layout::region_of(pid);
    const auto producer = mapping::layout::producer_of(pid);
    auto text = fmt::format("mapped: region {} (0x{:08x}), producer {} at the source", region.value, region.value,
                            producer.value);
    // -(pid + 2), an older way of mirroring, gives small negative numbers, which all lie in the last region.
    if (region.value == UINT32_MAX)
      text += fmt::format("; or, from a tool that writes -(id + 2), producer {}", -(pid.value + 2));
    return {"mapped", region, producer, text};
  }
  if (mapping::mark::is_on(pid)) {
    const auto producer = mapping::mark::cleared(pid);
    return {
        "marked",
        {},
        producer,
        fmt::format("the destination's own id {}, marked by a proxy for its client (bit 62); the destination itself "
                    "knows it without the mark",
                    producer.value)};
  }
  if (OwnId::is_one(pid.value)) {
    const auto region = OwnId::region_of(pid.value);
    return {
        "mirror",
        region,
        {},
        fmt::format("`mirrorpid mirror` wrote this, from the source with region {} (0x{:08x}); the original producer "
                    "is at the same offset of the source's topic",
                    region.value, region.value)};
  }
  return {"unmapped", {}, pid, "as a cluster hands it out; no proxy has mapped it"};
}

}  // namespace

std::string describe_pid(ProducerId pid) {
  return decode_one(pid).text;
}

int decode(const std::vector<std::string>& texts, Format format) {
  const auto pids = parse_pids(texts);
  if (!pids) return exit_usage;
  boost::json::array all;
  for (const auto pid : *pids) {
    const auto decoded = decode_one(pid);
    if (format == Format::text) print(fmt::format("{} {}  {}", pid.value, hexadecimal(pid), decoded.text));
    boost::json::object entry{
        {"pid", std::to_string(pid.value)}, {"pid_hex", hexadecimal(pid)}, {"kind", decoded.kind.data()}};
    if (decoded.region) entry["region"] = decoded.region->value;
    if (decoded.producer) entry["producer"] = std::to_string(decoded.producer->value);
    all.push_back(std::move(entry));
  }
  if (format == Format::json) print(boost::json::serialize(all));
  return exit_done;
}

}  // namespace proxy
