#include "config/merges.hpp"
#include "tests/config/files.hpp"

namespace config::test {

TEST_CASE("values with one meaning are read as people type them") {
  const auto loaded = load(
      "version: 1\n"
      "destination: {bootstrap_servers: 'ssl://a:1, b:2', tls: {min_version: TLSv1.3, lend_certificate: Yes}}\n"
      "log: {level: WARNING, format: Json}\n"
      "merges:\n"
      "  - {name: eu, source: {bootstrap_servers: [PLAINTEXT://eu:9092]}, topics: [t], batches: JOIN,\n"
      "     chained: Skip, memory_max: 64Mi, rate_max: 10 MB/s, start: 2026/12/01}\n");
  REQUIRE(lines(loaded.problems).empty());
  const auto& merge = loaded.config.merges.at(0);
  CHECK(merge.source.bootstrap_servers == std::vector<HostPort>{{"eu", 9092}});
  CHECK(merge.batches == Batches::join);
  CHECK(merge.chained == Chained::skip);
  CHECK(merge.memory_max == 64 << 20);
  CHECK(merge.rate_max == 10'000'000);
  CHECK(merge.start.timestamp == 1'796'083'200'000);
  CHECK(loaded.config.destination.schemes == Lines{"SSL"});
  CHECK(loaded.config.destination.tls.value().terms.min_version == TlsVersion::v1_3);
  CHECK(loaded.config.log.level == LogLevel::warn);
  CHECK_FALSE(load(with("state: off", "state: OFF")).config.state);
}

TEST_CASE("a time needs its year first and its zone") {
  for (const auto* text :
       {"2026.12.1", "2026-12-01 UTC", "2026/12/01 0:00 UTC", "2026-12-01 01:00:00 +0100", "2026-12-01T02:00+02"})
    CHECK(parse_start(text).value().timestamp == 1'796'083'200'000);
  for (const auto* text : {"01/12/2026", "26-12-01", "2026/12/01 08:00", "2026/13/01"}) CHECK_FALSE(parse_start(text));
}

TEST_CASE("a listener does not forward in plaintext to an address with the scheme SSL") {
  const std::string cluster = "[SSL://kafka:9092]\n  client: {security.protocol: SSL}";
  CHECK_THAT(problems(with("[\"kafka:9092\"]", cluster)).at(0), mentions("add 'tls: {}'"));
  CHECK(problems(with("[\"kafka:9092\"]", cluster + "\n  tls: {}")).empty());
}

TEST_CASE("a first word that YAML takes for a tag gets a warning") {
  CHECK_THAT(lines(load(with("name: eu", "name: !west eu")).warnings).at(0), mentions("quote"));
  CHECK(load(with("name: eu", "name: !!str eu")).warnings.empty());
}

TEST_CASE("only a bootstrap server takes a scheme, and only a security protocol") {
  CHECK_THAT(problems(with("kafka:9092", "https://kafka:9092")).at(0), mentions("security.protocol"));
  CHECK_THAT(problems(with("127.0.0.1:19092", "SSL://127.0.0.1:19092")).at(0), mentions("has a scheme"));
}

}  // namespace config::test
