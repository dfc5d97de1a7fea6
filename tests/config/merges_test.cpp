#include "config/merges.hpp"
#include "config/accepted.hpp"
#include "tests/config/files.hpp"

namespace config::test {
namespace {

Loaded load_merge(const std::string& settings, const std::string& more = "") {
  return load(
      "version: 1\n"
      "destination: {bootstrap_servers: [\"b.test:9092\"]}\n"
      "merges:\n"
      "  - {name: eu, source: {bootstrap_servers: [\"eu.test:9092\"]}, topics: [orders], " +
      settings + "}\n" + more);
}

}  // namespace

TEST_CASE("groups get a warning if the file shows that their topic has two sources") {
  const auto warnings = [](const std::string& settings, const std::string& other) {
    const auto loaded =
        load_merge(settings, "  - {name: us, source: {bootstrap_servers: [\"us.test:9092\"]}, " + other + "}\n");
    REQUIRE(loaded.problems.empty());
    return lines(loaded.warnings);
  };
  CHECK_THAT(warnings("groups: [billing], into: all", "topics: [web], into: all").at(0),
             mentions("'groups' cannot follow into a topic that 'us' writes too"));
  CHECK(warnings("groups: [billing]", "topics: [web, orders], groups: [billing]").size() == 2);
  CHECK(warnings("groups: [billing]", "topics: [web], groups: [billing]").empty());
  CHECK(warnings("groups: [billing], into: 'eu.{topic}'", "topics: [orders], into: 'us.{topic}'").empty());
  CHECK(warnings("into: all", "topics: [orders], into: all").empty());
}

TEST_CASE("a merge needs its source's servers and its topics, and no listener") {
  const auto loaded = load_merge("into: all, partitions: 3, start: latest, region: 0x10, rate_max: 1MiB");
  REQUIRE(loaded.problems.empty());
  CHECK(loaded.config.mirrors.empty());
  const auto& copy = loaded.config.merges.at(0);
  CHECK(copy.into == "all");
  CHECK(copy.partitions == 3);
  CHECK(copy.start.kind == Start::Kind::latest);
  CHECK(copy.region == 16U);
  CHECK(copy.rate_max == 1U << 20U);
  CHECK(&destination_of(loaded.config, copy) == &loaded.config.destination);
}

TEST_CASE("a merge takes patterns for the groups that follow it, and warns of them under the key of its own group") {
  const auto loaded = load_merge("groups: ['billing-.*', audit]");
  REQUIRE(loaded.problems.empty());
  CHECK(loaded.config.merges.at(0).groups == std::vector<std::string>{"billing-.*", "audit"});
  for (const auto* settings : {"group: 'billing-.*'", "group: [billing]"})
    CHECK(load_merge(settings).warnings.at(0).message.ends_with("write 'groups'"));
}

TEST_CASE("a merge with a listener writes there, and needs no state topic") {
  const auto loaded = load_merge("listener: {bootstrap_servers: [\"proxy.test:19092\"]}", "state: off\n");
  REQUIRE(loaded.problems.empty());
  CHECK(destination_of(loaded.config, loaded.config.merges.at(0)).bootstrap_servers.at(0).port == 19092);
}

TEST_CASE("the destination's cluster id also holds for a merge's listener") {
  const auto loaded = load(
      "version: 1\n"
      "destination: {bootstrap_servers: 'b:1', cluster_id: hub}\n"
      "merges: [{name: eu, source: {bootstrap_servers: 'a:1'}, topics: x, listener: {bootstrap_servers: 'p:1'}}]\n");
  REQUIRE(loaded.problems.empty());
  CHECK(destination_of(loaded.config, loaded.config.merges.at(0)).cluster_id == "hub");
}

TEST_CASE("a source's schema registry needs one at the destination, which a listener shares") {
  const std::string merges =
      "merges: [{name: eu, source: {bootstrap_servers: 'a:1', schema_registry: 'HTTP://eu:8081/apis/ccompat/v6/'},\n"
      "          topics: x, listener: {bootstrap_servers: 'p:1'}, translate_schemas: 'x-key, x-value'}]\n";
  const auto loaded =
      load("version: 1\ndestination: {bootstrap_servers: 'b:1', schema_registry: 'https://[::1]'}\n" + merges);
  REQUIRE(loaded.problems.empty());
  const auto& merge = loaded.config.merges.at(0);
  CHECK(merge.source.schema_registry == "http://eu:8081/apis/ccompat/v6");
  CHECK(merge.translate_schemas == std::vector<std::string>{"x-key", "x-value"});
  CHECK(destination_of(loaded.config, merge).schema_registry == "https://[::1]");
  CHECK_THAT(load("version: 1\ndestination: {bootstrap_servers: 'b:1'}\n" + merges).problems.at(0).message,
             mentions("'destination' needs one too"));
}

TEST_CASE("a wrong URL of a registry is refused without being repeated") {
  const std::string url = GENERATE("https://user:secret@r", "secret:8081", "ftp://secret", "http://a,http://secret",
                                   "http://r/?secret", "http://secret:99999", "http://user:secret");
  const auto loaded = load("version: 1\ndestination: {bootstrap_servers: 'b:1', schema_registry: '" + url +
                           "'}\n"
                           "merges: [{name: eu, source: {bootstrap_servers: 'a:1'}, topics: x}]\n");
  REQUIRE(loaded.problems.size() == 1);
  CHECK_THAT(loaded.problems[0].message, mentions("'schema_registry' must") && !mentions("secret"));
}

TEST_CASE("by default a merge joins batches, awaits each response and accepts no finding") {
  const auto merge = load_merge("into: all").config.merges.at(0);
  CHECK(merge.batches == Batches::join);
  CHECK(!merge.pipelining);
  CHECK(merge.accepted.empty());
}

TEST_CASE("accepted findings are a list or one text") {
  const std::string text = GENERATE("[shared_keys, topics_differ]", "'topics_differ,shared_keys'");
  CHECK(load_merge("accept: " + text).config.merges.at(0).accepted ==
        std::set<std::string>{"shared_keys", "topics_differ"});
}

TEST_CASE("an acceptance can have a subject, and one without gets a note") {
  const auto loaded = load_merge("accept: [shared_keys:users, 'open_copy:a{1,2}', topics_differ]");
  REQUIRE(loaded.problems.empty());
  const auto& copy = loaded.config.merges.at(0);
  CHECK(copy.accepted == std::set<std::string>{"shared_keys:users", "open_copy:a{1,2}", "topics_differ"});
  const auto notes = describe_bare_codes(copy);
  REQUIRE(notes.size() == 1);
  CHECK(notes.front().ends_with("Write topics_differ:TOPIC"));
}

TEST_CASE("a merge can rename its topics, keep batches and add a header") {
  const auto loaded = load_merge("into: 'eu.{topic}', batches: keep, origin_header: origin");
  REQUIRE(loaded.problems.empty());
  const auto& copy = loaded.config.merges.at(0);
  CHECK(copy.into == "eu.{topic}");
  CHECK(copy.batches == Batches::keep);
  CHECK(copy.origin_header == "origin");
  CHECK(load_merge("into: '{topic}'").config.merges.at(0).into.empty());
}

TEST_CASE("a merge lingers for 35 ms unless its file says otherwise") {
  const auto linger_of = [](const std::string& key) { return load_merge(key).config.merges.at(0).linger.count(); };
  CHECK(linger_of("batches: join") == 35);
  CHECK(linger_of("linger: 0") == 0);
  CHECK(linger_of("linger: 1s") == 1000);
}

TEST_CASE("a source's id has no character that separates the stored fields") {
  CHECK(load_merge("source_id: eu-1.b_2").config.merges.at(0).source_id == "eu-1.b_2");
  const std::string text = GENERATE("'eu:1'", "'eu 1'", "'a,b'", "--once");
  CHECK_THAT(load_merge("source_id: " + text).problems.at(0).message, mentions("is not a source's id"));
}

TEST_CASE("one source id at two addresses gets a warning") {
  const auto loaded =
      load_merge("source_id: eu",
                 "  - {name: us, source: {bootstrap_servers: [\"us.test:9092\"]}, topics: [orders], source_id: eu}\n");
  CHECK_THAT(loaded.warnings.at(0).message, mentions("'source_id' is also that of 'eu'"));
}

TEST_CASE("a file of MirrorMaker 2 is recognised") {
  const auto loaded = load(GENERATE(
      "# mm2\nclusters = eu, us\neu.bootstrap.servers = eu:9092\n", "eu->us.enabled=true", "clusters: eu, us\r\n",
      "name=eu\nconnector.class=org.apache.kafka.connect.mirror.MirrorSourceConnector\n",
      "apiVersion: kafka.strimzi.io/v1beta2\nkind: KafkaMirrorMaker2\nspec:\n  version: 4.0.0\n",
      "kind: Secret\n---\nkind: KafkaMirrorMaker2\n", R"({"kind": "KafkaMirrorMaker2"})"));
  REQUIRE(loaded.problems.size() == 1);
  CHECK_THAT(loaded.problems.at(0).message, mentions("docs/mirror-maker.md"));
  CHECK_THAT(loaded.problems.at(0).message, mentions("mirrorpid import config"));
}

TEST_CASE("a file that only mentions MirrorMaker 2 gets its own problems") {
  const auto loaded = load("# was: eu->us.enabled = true, kind: KafkaMirrorMaker2\nmerges: []\n");
  CHECK_THAT(loaded.problems.at(0).message, !mentions("MirrorMaker"));
}

TEST_CASE("what a merge cannot do is refused") {
  const auto [settings, more, problem] = GENERATE(table<std::string, std::string, std::string>({
      {"into: __all", "", "reserved for internal topics"},
      {"into: 'eu.{name}'", "", "only around one {topic}"},
      {"into: '{topic}.{topic}'", "", "only around one {topic}"},
      {"into: 'e u.{topic}'", "", "letters"},
      {"batches: joined", "", "join"},
      {"accept: [doubts]", "", "is not a finding that a merge can accept: use ends_compaction"},
      {"accept: [shared_keys: users]", "", "without a space"},
      {"accept: 'shared_keys:'", "", "as in shared_keys:TOPIC"},
      {"accept: 'shared_keys:('", "", "has a subject that"},
      {"accept: [open_copy:'news']", "", "no topic can have"},
      {"accept: [open_copy:a shared_keys:b]", "", "no topic can have"},
      {"accept: [open_copy:id=false]", "", "CLUSTER_ID=closed"},
      {"paused: true", "", "pauses nothing"},
      {"linger: 20", "", "is no duration"},
      {"linger: 2s", "", "1s"},
      {"origin_header: 'my origin'", "", "is not a header's name"},
      {"origin_header: --once", "", "the header's name alone"},
      {"origin_header: off", "", "the header's name alone"},
      {"ignore_schemas: [x-key]", "", "needs a 'schema_registry'"},
      {"listener: {bootstrap_servers: 'p:1', schema_registry: 'http://r'}", "", "unknown key 'schema_registry'"},
      {"into: all",
       "mirrors: [{name: m, source: {bootstrap_servers: 'a:1', schema_registry: 'http://r'}, topics: x}]\n",
       "unknown key 'schema_registry'"},
      {"partitions: 0", "", "no number from 1"},
      {"into: salts", "state: {topic: salts}\n", "is the state topic"},
      {"group: g", "mirrors: [{name: m, source: {bootstrap_servers: [\"eu.test:9092\"]}, topics: [x], group: g}]\n",
       "give each its own"},
      {"groups: [billing], partitions: 2", "", "cannot follow a merge with 'partitions'"},
      {"into: all", "state: off\n", "needs the state topic"},
      {"region: 1, listener: {bootstrap_servers: [\"p:1\"]}", "", "has no effect beside 'listener'"},
      {"into: all", "mirrors: [{name: eu, source: {bootstrap_servers: [\"a:1\"]}, topics: [x]}]\n", "already used"},
  }));
  const auto loaded = load_merge(settings, more);
  REQUIRE(loaded.problems.size() == 1);
  CHECK(loaded.problems[0].message.contains(problem));
}

TEST_CASE("a start is a day in UTC, or a time with its zone") {
  constexpr std::int64_t midnight = 1'796'083'200'000, hour = 3'600'000;
  const auto [text, timestamp] = GENERATE_COPY(table<std::string, std::int64_t>({
      {"2026-12-01", midnight},
      {"2026-12-01T08:00Z", midnight + 8 * hour},
      {"2026-12-01 08:00:00.25+02:00", midnight + 6 * hour + 250},
      {"2026-12-01t00:00:00-0100", midnight + hour},
  }));
  CHECK(parse_start(text).value().timestamp == timestamp);
  for (const auto* wrong : {"", "now", "2026-02-30", "2026-12-01T08:00", "2026-12-01T24:00Z", "1969-12-31"})
    CHECK_FALSE(parse_start(wrong));
}

}  // namespace config::test
