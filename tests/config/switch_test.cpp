#include "config/switch.hpp"

#include "tests/config/files.hpp"

namespace config::test {

TEST_CASE("switch mirrors all topics and groups from either cluster, and needs no cluster id") {
  const auto loaded =
      load(with("    cluster_id: A\n", "") + "switch: {peer: {bootstrap_servers: [\"b:9092\"]}, exclude: [x]}\n");
  REQUIRE(lines(loaded.problems).empty());
  const auto clusters = clusters_of(loaded.config);
  REQUIRE(clusters.size() == 2);
  const auto mirror = switch_mirror(loaded.config, *clusters[1]);
  CHECK(mirror.source.bootstrap_servers.at(0).host == "b");
  CHECK(mirror.topics == Lines{".*"});
  CHECK(mirror.groups == Lines{".*"});
  CHECK(mirror.exclude == Lines{"x"});
}

TEST_CASE("switch may have no peer") {
  const auto loaded = load(with_more("switch: {}\n"));
  REQUIRE(lines(loaded.problems).empty());
  CHECK(clusters_of(loaded.config).size() == 1);
}

TEST_CASE("what cannot stand beside switch is reported with its line") {
  const auto [file, expected] = GENERATE(table<std::string, std::string>(
      {{with("state: off\n", "") + "switch: {}\n", "needs 'state: off'"},
       {with_more("switch: {}\nmirrors: [{name: a, source: {bootstrap_servers: [\"a:1\"]}, topics: [t]}]\n"),
        "m.yaml:11:"},
       {with_more("switch: {peer: {}}\n"), "bootstrap_servers"},
       {with_more("switch: {prefix: x}\n"), "m.yaml:10:"}}));
  const auto found = problems(file);
  CAPTURE(found);
  CHECK(std::ranges::any_of(found, [&text = expected](const auto& one) { return one.contains(text); }));
}

}  // namespace config::test
