#include <boost/algorithm/string/replace.hpp>
#include <fstream>
#include <sstream>

#include "tests/config/conversion/converted.hpp"

namespace config::conversion::test {
namespace {

std::string sample(const std::string& name) {
  std::ostringstream text;
  text << std::ifstream(FUZZ_CORPUS "/conversion/" + name).rdbuf();
  return text.str();
}

std::string repeated(const std::string& piece, int count) {
  std::string text;
  for (int i = 0; i < count; ++i)
    text += boost::replace_all_copy(boost::replace_all_copy(piece, "N", std::to_string(i + 1)), "P", std::to_string(i));
  return text;
}

}  // namespace

TEST_CASE("the three forms convert alike, with any line ends, byte order mark and spacing") {
  const auto choices = GENERATE(as<Choices>{}, as_merge, as_mirror);
  const std::string name = GENERATE("mm2.properties", "strimzi.yaml", "connectors.json");
  const Converted reference(sample("mm2.properties"), choices);
  REQUIRE(copies_of(reference.config("hub")).size() == 1);
  const auto text = sample(name);
  const auto with = [&](const char* piece, const char* replacement) {
    return boost::replace_all_copy(text, piece, replacement);
  };
  for (const auto& variant :
       {text, with("\n", "\r\n"), "\xef\xbb\xbf" + with("\n", "\r\n"), with("\n", "\r"), "\n\n" + with(", ", "  ,   "),
        with(" = ", "="), with(" = ", "\t:\t"), with(": ", ":    "), with("\": ", "\":"),
        name.ends_with(".json") ? with("  ", "\t") : with("true\n", "true  \n\n")}) {
    INFO(variant);
    CHECK(Converted(variant, choices).files("hub") == reference.files("hub"));
  }
}

TEST_CASE("other documents are ignored, and a List, anchors and a connector's properties are read") {
  const auto expected = dedicated("topics=x").files();
  const std::string resource = resource_yaml("sourceConnector: {}, topicsPattern: x");
  const Converted bundle("kind: Secret\nstringData: {password: x}\n---\n" + resource + "---\n");
  CHECK(bundle.files() == expected);
  CHECK_THAT(bundle.report(), mentions("1 : This document is neither"));
  CHECK(Converted("kind: List\nitems:\n- " + boost::replace_all_copy(resource, "\n", "\n  ")).files() == expected);
  CHECK(Converted("shared: &shared {topicsPattern: x}\n" + resource_yaml("<<: *shared, sourceConnector: {}")).files() ==
        expected);
  CHECK(Converted("connector.class=MirrorSourceConnector\nsource.cluster.alias=a\ntarget.cluster.alias=b\ntopics=x\n"
                  "source.cluster.bootstrap.servers=a:9092\ntarget.cluster.bootstrap.servers=b:9092\n")
            .files() == expected);
}

TEST_CASE("JSON's escapes are decoded, also those of two surrogates") {
  const Converted converted(connector_json(R"(, "source.cluster.ssl.x": "\u00e9\/\ud83d\ude00 \\ud83d\\ude00")"));
  CHECK(converted.client("a") == Texts{{"ssl.x", R"(é/😀 \ud83d\ude00)"}});
}

TEST_CASE("every property is reported once, in its line") {
  const Converted converted(sample("mm2.properties"));
  std::vector<int> lines;
  for (const auto& setting : converted.result.settings)
    if (setting.is_written) lines.push_back(setting.place.line);
  CHECK(lines == std::vector{2, 3, 4, 5, 6, 7, 9, 10, 12, 13, 14, 15, 16, 17, 18, 19, 20});
}

TEST_CASE("no report has a value or a stray secret, and only client files have secrets") {
  const std::string text = GENERATE(
      two_clusters +
          "a->b.enabled=true\na.ssl.key.password=hunter2\nhunter2\nhunter2==\nhunter2 x\nx.y=hunter2\n"
          "a.ssl.key.passwordhunter2\nb->a.hunter2\npassword=\"hunter2\";\n",
      two_clusters +
          "a->b.enabled=true\na->b.sasl.jaas.config=hunter2\ntopics=(hunter2\na.bootstrap.servers=hunter2\n"
          "replication.factor=hunter2\nb.ssl.x=${hunter2}\nreplication.policy.class=hunter2\na->b.ssl.hunter2\n",
      connector_json(R"(, "source.cluster.sasl.jaas.config": "hunter2", "hunter2": null, "x": {"y": ["hunter2"]})"),
      connector_json(R"(, "x": "\hunter2")"),
      resource_yaml("sourceConnector: {}", "authentication: {type: hunter2, password:hunter2 }"),
      "kind: Secret\ndata: {hunter2: hunter2}\n---\n" + resource_yaml("sourceConnector: {}"));
  const Converted converted(text);
  CHECK_THAT(converted.report(), !mentions("unter2"));
  CHECK(converted.result.settings.size() + converted.result.unreadable.size() > 0);
  for (const auto& folder : converted.result.folders)
    for (const auto& file : folder.files)
      if (!file.is_secret) CHECK_THAT(file.text, !mentions("hunter2"));
}

TEST_CASE("malformed input is unreadable, with its place") {
  CHECK_THAT(Converted("{\n\"a\": [\n}").unreadable(), mentions("input:3:"));
  CHECK_THAT(Converted("```json\n" + connector_json("")).unreadable(),
             mentions("input:1:1: YAML syntax") && mentions("Markdown"));
  CHECK_THAT(dedicated("x=C:\\users").unreadable(), mentions("input:5:1: a malformed"));
  CHECK_THAT(Converted(std::string("PK\0\0", 4)).unreadable(), mentions("is UTF-16 or binary"));
  CHECK_THAT(Converted("kind: KafkaMirrorMaker2\n{{- if .Values.x }}\nspec: {}\n").unreadable(),
             mentions("rendered file"));
}

TEST_CASE("a file of over 10 MB is not read") {
  auto text = resource_yaml("sourceConnector: {}") + "#";
  text.resize(input_size_max, 'x');
  CHECK(Converted(text).config().merges.size() == 1);
  CHECK_THAT(Converted(text + "x").unreadable(), mentions("input: is larger than 10 MB"));
}

TEST_CASE("input that expands or repeats without end meets a limit") {
  const std::string head = "kind: KafkaMirrorMaker2\na0: &a0 {}\n";
  CHECK_THAT(Converted(head + repeated("aN: &aN [*aP, *aP]\n", 60) + "spec: *a60").unreadable(),
             mentions("50000 settings"));
  CHECK_THAT(Converted(head + repeated("aN: &aN {<<: [*aP, *aP]}\n", 60) + "spec: *a60").unreadable(),
             mentions("50000 settings"));
  CHECK_THAT(Converted(head + repeated("aN: &aN [*aP]\n", 600)).unreadable(), mentions("500 levels"));
  CHECK_THAT(Converted(std::string(400'001, '[')).unreadable(), mentions("400000 signs"));
  CHECK_THAT(Converted(repeated("---\n", 10'001)).unreadable(), mentions("10000 documents"));
  CHECK_THAT(Converted("enabled=true\nclusters=" + repeated("cN,", 20)).unreadable(), mentions("600 connectors"));
  CHECK_THAT(Converted("clusters=" + repeated("cN,", 201)).refusals(), mentions("200 clusters"));
}

TEST_CASE("the connectors of MSK Connect and Strimzi convert as their properties do") {
  const auto [name, platform] = GENERATE(table<std::string, Platform>(
      {{"msk-connect.json", Platform::msk_connect}, {"kafka-connector.yaml", Platform::strimzi_connector}}));
  const Converted reference(
      "clusters=eu,hub\neu.bootstrap.servers=eu-1:9092,eu-2:9092\nhub.bootstrap.servers=hub:9093\n"
      "eu->hub.enabled=true\ntopics=orders,payments-.*\nreplication.factor=3\n");
  const Converted converted(sample(name));
  CHECK(converted.files("hub") == reference.files("hub"));
  CHECK(converted.folder("hub").offsets.at(0).connector == "copy-eu");
  CHECK(converted.result.platforms == std::set{platform});
}

TEST_CASE("a KafkaConnector supplies its flow's groups") {
  const auto checkpoint =
      connector_resource("", R"(, "sync.group.offsets.enabled": true, "groups": "x")", "Checkpoint");
  CHECK(Converted(connector_resource("") + "---\n" + checkpoint).synced({"x", "y"}) == Names{"x"});
}

TEST_CASE("workers of MSK Connect at other addresses than the target are reported") {
  const auto outcome = [](const std::string& servers, const std::string& more = "") {
    return Converted(R"({"kafkaCluster": {"apacheKafkaCluster": {"bootstrapServers": ")" + servers +
                     R"("}}, "connectorConfiguration": )" + connector_json(more) + "}")
        .outcome("bootstrapServers");
  };
  CHECK(outcome("b2:9092,b:9092") == "carried");
  CHECK(outcome("c:9092") == "lost");
  CHECK(outcome("a:9092", R"(, "producer.override.bootstrap.servers": "b:9092")") == "ignored");
}

TEST_CASE("any other wrapper is named as not understood") {
  const auto wrapped = R"({"copy": {"info": {"config": )" + connector_json("") + "}}}";
  for (const auto& text : {wrapped, std::string("kind: ConfigMap\ndata: {mm2.properties: 'clusters=a,b'}\n"),
                           std::string("mirrorMaker:\n  clusters:\n    - alias: a\n")})
    CHECK_THAT(Converted(text).refusals(), mentions("is not understood") && !mentions("copied nothing"));
  for (const auto& text :
       {std::string("resource \"x\" \"y\" {\n  config = {\n    \"connector.class\" = \"z\"\n  }\n}\n"),
        "curl -d '" + connector_json("") + "'"})
    CHECK_THAT(Converted(text).report(), mentions("is not understood"));
  const Converted beside_a_flow({{"one", connector_json("")}, {"two", wrapped}}, as_merge);
  CHECK(beside_a_flow.outcome("") == "lost");
  CHECK_THAT(beside_a_flow.setting("").reason, mentions("a wrapper that is not understood"));
  CHECK_THAT(Converted("kind: X\na0: &a0 {}\n" + repeated("aN: &aN [*aP, *aP]\n", 60)).refusals(),
             mentions("is not understood"));
}

}  // namespace config::conversion::test
