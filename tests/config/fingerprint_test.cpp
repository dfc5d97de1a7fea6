#include "config/fingerprint.hpp"

#include "tests/config/files.hpp"
#include "tests/support/catch.hpp"

namespace config {
namespace {

using test::load;

constexpr auto text = R"(version: 1
destination: {bootstrap_servers: ["a:9092"]}
sources:
  - {name: eu, cluster_id: one, listen: "0.0.0.0:1000", nodes: {advertise: p, first_port: 2000, count: 2}}
  - {name: us, cluster_id: two, listen: "0.0.0.0:1001", nodes: {advertise: p, first_port: 3000, count: 2}}
)";

std::string changed(std::string_view before, std::string_view after) {
  std::string file = text;
  return file.replace(file.find(before), before.size(), after);
}

TEST_CASE("a source that is written elsewhere in another way is the same") {
  const auto one = load(text).config,
             other =
                 load("# moved\n" + changed("{name: eu, cluster_id: one", "{name: 'eu', cluster_id:  \"one\"")).config;
  CHECK(one.fingerprint == other.fingerprint);
  CHECK(one.sources[0].fingerprint == other.sources[0].fingerprint);
}

TEST_CASE("a change counts for its source and for the whole, not for others") {
  const auto one = load(text).config;
  const auto other = load(changed("first_port: 3000", "first_port: 3001")).config;
  CHECK(one.fingerprint != other.fingerprint);
  CHECK(one.sources[0].fingerprint == other.sources[0].fingerprint);
  CHECK(one.sources[1].fingerprint != other.sources[1].fingerprint);
  CHECK(one.destination.fingerprint == other.destination.fingerprint);
}

TEST_CASE("what a variable holds counts") {
  const auto written = changed("p, first_port: 2000", "\"${HOST}\", first_port: 2000");
  CHECK(load(written, {{"HOST", "one"}}).config.fingerprint != load(written, {{"HOST", "two"}}).config.fingerprint);
}

TEST_CASE("a file whose aliases of aliases are too many to follow has a fingerprint too") {
  std::string yaml = "a0: &a0 [x]\n";
  for (int i = 1; i < 60; ++i) {
    const auto before = "*a" + std::to_string(i - 1);
    yaml += "a" + std::to_string(i) + ": &a" + std::to_string(i) + " [" + before + ", " + before + "]\n";
  }
  CHECK(load(yaml).config.fingerprint != 0);
}

}  // namespace
}  // namespace config
