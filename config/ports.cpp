#include "config/ports.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <tuple>

#include "config/file_limits.hpp"

namespace config {

namespace {

bool meet(int a_first, int a_last, int b_first, int b_last) {
  return a_first <= b_last && b_first <= a_last;
}

bool bind_the_same(const PortRange& a, const PortRange& b) {
  if (!meet(a.first_port, a.last_port, b.first_port, b.last_port)) return false;
  if (a.is_shared && b.is_shared && (a.host == b.host || canonical_host(a.host) == canonical_host(b.host)))
    return false;
  return !a.host.empty() && !b.host.empty() && hosts_overlap(a.host, b.host);
}

int last_advertised_port(const PortRange& range) {
  return range.advertised_first_port + range.last_port - range.first_port;
}

void complain_of_pair(Reader& reader, const PortRange& one, const PortRange& other, std::string_view what) {
  const auto& [earlier, later] = std::minmax(one, other, [](const PortRange& a, const PortRange& b) {
    return std::tie(a.place.line, a.place.column, a.label) < std::tie(b.place.line, b.place.column, b.label);
  });
  reader.complain(later.place,
                  fmt::format("{} and {} at {} {}", later.label, earlier.label, to_string(earlier.place), what));
}

// Both checks take the ranges in the order of their first ports. A range meets an earlier one of some host exactly if
// it meets the one that reaches furthest, so no other has to be remembered.
void check_bound(Reader& reader, std::vector<PortRange>& ranges) {
  // A wildcard overlaps every host of its kind, so each range is also filed under that.
  const std::string any_ipv4 = "(IPv4)", any_ipv6 = "(IPv6)";
  std::ranges::stable_sort(ranges, {}, &PortRange::first_port);
  std::map<std::string, const PortRange*> furthest;
  for (const auto& range : ranges) {
    if (range.host.empty() || reader.has_enough_problems()) continue;
    const auto host = canonical_host(range.host);
    for (const auto& rivals : std::initializer_list<std::string>{host, "::", "0.0.0.0", "localhost", "127.0.0.1", "::1",
                                                                 any_ipv4, any_ipv6}) {
      const auto other = furthest.find(rivals);
      if (other == furthest.end() || !bind_the_same(*other->second, range)) continue;
      complain_of_pair(
          reader, *other->second, range,
          other->second->is_shared || range.is_shared
              ? "would bind the same port. To share it, sources need {node} in 'advertise' and an equal 'listen'"
              : "would bind the same port");
      break;
    }
    for (const auto& key : {host, host.find(':') == std::string::npos ? any_ipv4 : any_ipv6})
      if (auto*& kept = furthest[key]; kept == nullptr || kept->last_port < range.last_port) kept = &range;
  }
}

void check_advertised(Reader& reader, std::vector<PortRange>& ranges) {
  std::ranges::stable_sort(ranges, {}, &PortRange::advertised_first_port);
  std::map<std::string, const PortRange*> furthest;
  for (const auto& range : ranges) {
    if (range.advertised_host.empty() || reader.has_enough_problems()) continue;
    auto*& other = furthest[canonical_host(range.advertised_host)];
    if (other != nullptr && range.advertised_first_port <= last_advertised_port(*other) &&
        !bind_the_same(*other, range))
      complain_of_pair(reader, *other, range, "would be advertised under the same address");
    if (other == nullptr || last_advertised_port(*other) < last_advertised_port(range)) other = &range;
  }
}

}  // namespace

void Ports::check(Reader& reader) {
  std::size_t count = 0;
  for (const auto& range : ranges_) {
    count += static_cast<std::size_t>(range.last_port - range.first_port + 1);
    if (count <= bound_ports_max) continue;
    reader.complain(range.place, fmt::format("with these, the file has more than {} ports: lower `nodes.count`, or "
                                             "share a port with {{node}} in 'advertise'",
                                             bound_ports_max));
    break;
  }
  check_bound(reader, ranges_);
  check_advertised(reader, ranges_);
}

}  // namespace config
