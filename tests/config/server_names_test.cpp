#include "config/server_names.hpp"

#include <fmt/core.h>

#include "config/name_index.hpp"
#include "tests/config/files.hpp"

namespace config::test::names {
namespace {

using Route = NameRoutes::Route;

// Five lines, of which `nodes` is the fourth and `tls` the fifth.
std::string source(const std::string& name, const std::string& nodes, const std::string& server_names,
                   const std::string& listen = "0.0.0.0:9443") {
  return fmt::format(
      "  - name: {0}\n    cluster_id: {0}\n    listen: {1}\n    nodes: {{{2}}}\n"
      "    tls: {{cert_file: {3}, key_file: {3}, server_names: [{4}]}}\n",
      name, listen, nodes, existing_file, server_names);
}

const std::string eu = source("eu", "advertise: 'EU-{node}.hub.test:443'", "eu.hub.test, '*.eu.test'");

// The first source begins at line 5.
std::string file(const std::string& sources) {
  return "version: 1\nstate: off\ndestination: {bootstrap_servers: ['kafka:9092']}\nsources:\n" + sources;
}

}  // namespace

TEST_CASE("a server name leads to one source and node, or to none") {
  const auto loaded = load(file(eu + source("us", "advertise: 'b{node}.us-2.test'", "us.hub.test")));
  REQUIRE(loaded.problems.empty());
  NameRoutes routes;
  for (std::size_t index = 0; index < 2; ++index) routes.add(index, loaded.config.sources.at(index));
  CHECK(routes.find("eu-7.hub.test") == Route{0, 7});
  CHECK(routes.find("Eu-0.Hub.Test.") == Route{0, 0});
  CHECK(routes.find("eu-2147483647.hub.test") == Route{0, INT32_MAX});
  CHECK(routes.find("b2.us-2.test") == Route{1, 2});
  CHECK(routes.find("eu.hub.test") == Route{0, std::nullopt});
  CHECK(routes.find("x1.eu.test") == Route{0, std::nullopt});
  CHECK(routes.find("US.hub.test") == Route{1, std::nullopt});
  for (const auto* name : {"", ".", "hub.test", "eu-.hub.test", "eu-07.hub.test", "eu--7.hub.test", "b2.us-3.test",
                           "eu-2147483648.hub.test", "eu-{node}.hub.test", "*.eu.test", ".eu.test", "a.b.eu.test",
                           "eu-7.hub.test.evil", "eu.hub.test.."}) {
    CAPTURE(name);
    CHECK(!routes.find(name));
  }
}

TEST_CASE("every node has a name, at the advertised port or else at that of listen") {
  const auto loaded = load(file(eu + source("us", "advertise: 'us-{node}.hub.test'", "us.hub.test")));
  const auto& sources = loaded.config.sources;
  CHECK(advertised_address(sources.at(0), 1001) == HostPort{"eu-1001.hub.test", 443});
  CHECK(advertised_address(sources.at(1), 0) == HostPort{"us-0.hub.test", 9443});
  CHECK(!advertised_address(sources.at(0), -1));
  CHECK(node_listeners(sources.at(0)).empty());
  CHECK(is_listener(sources.at(0), {"eu-3.hub.test", 443}));
  CHECK(is_listener(sources.at(0), {"eu.hub.test", 443}));
  CHECK(!is_listener(sources.at(0), {"eu-3.hub.test", 9092}));
  CHECK(!is_listener(sources.at(0), {"kafka.eu.test", 443}));
}

TEST_CASE("two patterns overlap if one name matches both") {
  const auto [one, other, overlap] = GENERATE(table<std::string, std::string, bool>({
      {"eu-{node}.hub", "eu-{node}.hub", true},
      {"eu-{node}.hub", "eu-12.hub", true},
      {"eu-{node}.hub", "eu-012.hub", false},
      {"eu-{node}.hub", "eu-1-{node}.hub", false},
      {"eu-{node}-1.hub", "eu-1-{node}.hub", true},
      {"eu{node}.hub", "eu2-{node}.hub", false},
      {"*.hub", "eu-{node}.hub", true},
      {"*.eu-1.hub", "a.eu-{node}.hub", true},
      {"*.hub", "a.eu.hub", false},
      {"*.hub", "hub", false},
      {"eu.hub", "eu.hub.test", false},
  }));
  CAPTURE(one, other);
  CHECK(names_overlap(one, other) == overlap);
  CHECK(names_overlap(other, one) == overlap);
}

TEST_CASE("the index finds exactly the overlapping names of other owners") {
  std::vector<std::string> patterns;
  for (const char* first : {"*", "a", "a1", "a2", "a01", "a{node}", "1-1", "1-{node}", "{node}-1", "{node}-2"})
    for (const char* second : {".b", ".b1", ".b2", ".b{node}", ".b1.c"})
      if (const auto pattern = std::string(first) + second; std::ranges::count(pattern, '{') <= 1)
        patterns.push_back(pattern);
  for (const auto& known : patterns) {
    NameIndex index;
    index.add({known, "eu"});
    for (const auto& sought : patterns) {
      CAPTURE(known, sought);
      CHECK((index.find_rival({sought, "us"}) != nullptr) == names_overlap(known, sought));
      CHECK(index.find_rival({sought, "eu"}) == nullptr);
    }
  }
}

TEST_CASE("a wildcard's own names do not hide another owner's in the index") {
  NameIndex index;
  for (const char* own : {"us.hub", "us2.hub", "us-{node}.hub"}) index.add({own, "us"});
  index.add({"eu.hub", "eu"});
  const auto* rival = index.find_rival({"*.hub", "us"});
  REQUIRE(rival != nullptr);
  CHECK(rival->pattern == "eu.hub");
}

TEST_CASE("a source that cannot share the port is refused at its line") {
  const std::string nodes = "advertise: 'us-{node}.hub.test:443'";
  const auto [second, line, words] = GENERATE_COPY(table<std::string, int, std::string>({
      {source("us", "advertise: 'eu-{node}.hub.test'", "us.hub.test"), 13, "overlap"},
      {source("us", nodes, "eu-1.hub.test"), 14, "overlap"},
      {source("us", nodes, "'*.hub.test'"), 14, "overlap"},
      {source("us", nodes, "EU.hub.test", "0.0.0.0:9444"), 14, "overlap"},
      {source("us", nodes, "10.1.2.3"), 14, "IP address"},
      {source("us", nodes, "us.hub.test."), 14, "no final dot"},
      {source("us", "advertise: 'us-{node}.hub.test.'", "us.hub.test"), 13, "no final dot"},
      {source("us", nodes + ", first_port: 1", "us.hub.test"), 13, "'first_port' cannot stand beside {node}"},
      {source("us", "advertise: 'us-{id}.hub.test'", "us.hub.test"), 13, "only around one {node}"},
      {source("us", "advertise: 'us1{node}.hub.test'", "us.hub.test"), 13, "a digit beside {node}"},
      {source("us", "advertise: '10.0.0.{node}'", "us.hub.test"), 13, "IP address"},
      {source("us", "advertise: p.test, first_port: 1", "us.hub.test"), 12, "would bind the same port"},
      {source("us", nodes, "us.hub.test", "127.0.0.1:9443"), 12, "would bind the same port"},
      {source("us", nodes, "us.hub.test") + "    proxy_protocol: {accept_from: [10.0.0.0/8]}\n", 15, "accept_from"},
      {"  - {name: us, cluster_id: us, listen: '0.0.0.0:9443', nodes: {" + nodes + "}}\n", 10, "needs 'tls'"},
  }));
  const auto loaded = load(file(eu + second));
  CAPTURE(second, lines(loaded.problems));
  REQUIRE(loaded.problems.size() == 1);
  CHECK(loaded.problems[0].place.line == line);
  CHECK_THAT(loaded.problems[0].message, mentions(words));
}

}  // namespace config::test::names
