#include "proxy/app/commands/demo.hpp"

#include <fmt/format.h>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include "proxy/app/commands/producer_ids.hpp"
#include "proxy/app/console/commands.hpp"
#include "proxy/app/demo/scenario.hpp"
#include "proxy/base/log.hpp"
#include "proxy/base/output.hpp"

namespace proxy {
namespace {

namespace json = boost::json;

// With its values, it fits a terminal of 80 by 24.
constexpr const char* demo_screen = R"(1. Every cluster counts its producer IDs from 0, so these three each have a
   producer {pid}. Copied unchanged to one partition of a hub, they look like one.
2. A listener of the proxy writes the source's region, a number from its
   cluster ID, into each producer ID. The records stay as they are.
3. In a chain, from the hub through another listener, a mapped ID stays.

{table}
4. {owner} and {salted} have the same region. {owner} owns it, so the other's
   producer got a salt, which is added to the region. __mirror_state has:
     source {source}, producer {pid}: salt {salt}
     {region:#010x} + {low_bits:#010x} (the salt's low 32 bits) = region {salted_region:#010x}
5. After a restart, the proxy read that topic, and gave that producer the same
   ID: {restarted}

These mock clusters store every batch, so they cannot show the loss in step 1:
Kafka drops a batch that looks like a retry. `./demo.sh --kafka` shows that.
To run the proxy, `mirrorpid check --config /dev/null` prints a file to begin
with. Fill in its `sources`, and start `mirrorpid serve --config FILE`. If you
have no tool that copies batches unchanged, see `mirrorpid merge --help`.)";

void print_screen(const Scenario& demo) {
  constexpr const char* row = "   {:<10}{:<12}{:<14}{:<20}{}\n";
  auto table = fmt::format(row, "source", "region", "1. unchanged", "2. mapped", "3. after a chain");
  for (const auto& source : demo.sources)
    table += fmt::format(row, source.name, fmt::format("{:#010x}", source.region), *source.pid_without,
                         hexadecimal({*source.pid_with}), hexadecimal({*source.pid_at_end}));
  const auto& [key, value, region] = *demo.salt;
  using fmt::arg;
  print(fmt::format(fmt::runtime(demo_screen), arg("pid", key.original_pid.value), arg("table", table),
                    arg("owner", demo.sources.front().name), arg("salted", demo.sources.back().name),
                    arg("source", key.source_cluster_id), arg("salt", value.salt),
                    arg("region", demo.sources.back().region), arg("low_bits", static_cast<std::uint32_t>(value.salt)),
                    arg("salted_region", region.value), arg("restarted", hexadecimal({*demo.pid_after_restart}))));
}

void print_json(const Scenario& demo) {
  json::array sources;
  const auto pid_of = [](std::optional<std::int64_t> pid) {
    return pid ? json::value(std::to_string(*pid)) : json::value(nullptr);
  };
  for (const auto& source : demo.sources) {
    json::array met;
    for (const auto& other : demo.sources)
      if (&other != &source && source.pid_without && other.pid_without == source.pid_without)
        met.push_back(json::value(other.name));
    sources.push_back({{"name", source.name},
                       {"cluster_id", source.cluster_id},
                       {"region", source.region},
                       {"region_hex", fmt::format("0x{:08x}", source.region)},
                       {"batches", source.batches},
                       {"pid", std::to_string(Scenario::source_pid)},
                       {"pid_without_mirrorpid", pid_of(source.pid_without)},
                       {"met_without_mirrorpid", std::move(met)},
                       {"pid_through_mirrorpid", pid_of(source.pid_with)},
                       {"pid_through_mirrorpid_hex",
                        source.pid_with ? json::value(hexadecimal({*source.pid_with})) : json::value(nullptr)},
                       {"pid_at_end_of_chain", pid_of(source.pid_at_end)}});
  }
  json::array problems;
  if (!demo.problem.empty()) problems.emplace_back(demo.problem);
  const json::object all{{"ok", demo.problem.empty()},
                         {"sources", std::move(sources)},
                         {"salt", demo.salt ? json::value(std::to_string(demo.salt->value.salt)) : json::value()},
                         {"pid_after_restart", pid_of(demo.pid_after_restart)},
                         {"problems", std::move(problems)}};
  std::printf("%s\n", json::serialize(all).c_str());
}

}  // namespace

int run_demo(const DemoOptions& options) {
  log::configure(log::Level::error, false);
  const auto demo = run_scenario();
  if (options.as_json)
    print_json(demo);
  else if (demo.problem.empty())
    print_screen(demo);
  if (!demo.problem.empty()) complain(demo.problem);
  return demo.problem.empty() ? exit_done : exit_failed;
}

}  // namespace proxy
