#include "tests/config/conversion/converted.hpp"

namespace config::conversion::test {

TEST_CASE("a flow without further settings becomes a merge with a prefix, and loses its ACL sync") {
  const auto converted = dedicated("");
  CHECK(converted.copies({"orders", "b.orders"}) == Names{"a.orders"});
  const auto merge = converted.merge();
  CHECK(merge.name == "a");
  CHECK(merge.source_id == "a");
  CHECK(merge.batches == Batches::join);
  CHECK(merge.alter_topics == AlterTopics::all);
  CHECK_FALSE(merge.replication_factor);
  CHECK(converted.files().size() == 1);
  CHECK_THAT(converted.files().at(main_file_name), !mentions("earlier_copies"));
  for (const auto* key : {"sync.topic.acls.enabled", "emit.checkpoints.enabled", "emit.heartbeats.enabled"}) {
    CHECK(converted.outcome(key) == "lost");
    CHECK_FALSE(converted.setting(key).is_written);
  }
}

TEST_CASE("input without an enabled flow is refused") {
  const std::string text =
      GENERATE(as<std::string>{}, two_clusters, two_clusters + "a->b.enabled=false", two_clusters + "a->c.enabled=true",
               two_clusters + "enabled=true\nemit.heartbeats.enabled=false", std::string(),
               resource_yaml("checkpointConnector: {}"), connector_json("", "Checkpoint"));
  CHECK_THAT(Converted(text).refusals(), mentions("has copied nothing"));
}

TEST_CASE("each direction gets a folder with one merge") {
  const auto converted = dedicated(GENERATE("b->a.enabled=TRUE", "enabled=true"));
  CHECK(converted.result.folders.size() == 2);
  for (const auto& [destination, source] : Texts{{"a", "b"}, {"b", "a"}}) {
    const auto loaded = converted.config(destination);
    REQUIRE(loaded.merges.size() == 1);
    CHECK(loaded.merges[0].source.bootstrap_servers.at(0).host == source);
    CHECK(loaded.destination.bootstrap_servers.at(0).host == destination);
  }
}

TEST_CASE("a source connector that does not run is refused") {
  const auto [text, key] = GENERATE(table<std::string, std::string>({
      {resource_yaml("sourceConnector: {state: stopped}"), "state"},
      {resource_yaml("sourceConnector: {pause: true}"), "pause"},
      {connector_resource("state: stopped"), "state"},
      {connector_resource("pause: true"), "pause"},
      {connector_json(R"(, "enabled": false)"), "enabled"},
      {R"({"initial_state": "PAUSED", "config": )" + connector_json("") + "}", "initial_state"},
  }));
  CHECK_THAT(Converted(text).refusals(), mentions(key + ": The source connector does not run"));
}

TEST_CASE("the last duplicate wins, values are trimmed, and Strimzi's patterns beat its config") {
  const auto converted = dedicated("topics=x\ntopics : y \t\n");
  CHECK(converted.merge().topics == Names{"y"});
  CHECK_THAT(converted.report(), mentions("5 topics: Another setting overrides it."));
  const Converted strimzi(resource_yaml("topicsPattern: y, sourceConnector: {config: {topics: x}}"));
  CHECK(strimzi.merge().topics == Names{"y"});
  CHECK(strimzi.outcome("config.topics") == "ignored");
}

TEST_CASE("plugins that change names, the selection or records are refused with their line") {
  const std::string key =
      GENERATE("a->b.transforms", "replication.policy.class", "topic.filter.class", "group.filter.class",
               "config.property.filter.class", "key.converter", "b.value.converter", "a->b.header.converter");
  CHECK_THAT(dedicated(key + "=route").refusals(), mentions("5 " + key + ": "));
}

TEST_CASE("the standard plugins are accepted") {
  const auto converted = dedicated(
      "transforms=\nkey.converter=org.apache.kafka.connect.converters.ByteArrayConverter\n"
      "topic.filter.class=org.apache.kafka.connect.mirror.DefaultTopicFilter\n");
  CHECK(converted.copies({"orders"}) == Names{"a.orders"});
}

TEST_CASE("a converter of Strimzi's workers is refused unless the connector overrides it") {
  const std::string workers = "config: {value.converter: JsonConverter}";
  CHECK_THAT(Converted(resource_yaml("sourceConnector: {}", "", workers)).refusals(), mentions("value.converter"));
  const Converted overridden(
      resource_yaml("sourceConnector: {config: {value.converter: ByteArrayConverter}}", "", workers));
  CHECK(overridden.copies({"orders"}) == Names{"a.orders"});
}

TEST_CASE("only a positive replication factor is carried") {
  CHECK(dedicated("replication.factor=3").merge().replication_factor == 3);
  CHECK_FALSE(dedicated("replication.factor=-1").merge().replication_factor);
  CHECK_THAT(dedicated("replication.factor=3 # three").refusals(), mentions("5 replication.factor"));
}

TEST_CASE("what mirrorpid cannot turn off or imitate is lost") {
  const auto [key, value] = GENERATE(table<std::string, std::string>({{"sync.topic.configs.enabled", "false"},
                                                                      {"sync.topic.configs.interval.seconds", "-1"},
                                                                      {"refresh.topics.enabled", "false"},
                                                                      {"b.producer.compression.type", "zstd"},
                                                                      {"a.consumer.client.rack", "zone-1"},
                                                                      {"b.producer.interceptor.classes", "Tracing"},
                                                                      {"sync.topic.acls.enabled", "true"}}));
  const auto converted = dedicated(key + "=" + value);
  CHECK(converted.outcome(key) == "lost");
  CHECK((converted.merge().alter_topics == AlterTopics::created) == key.starts_with("sync.topic.configs."));
}

TEST_CASE("tuning, worker and unknown settings are ignored") {
  const std::string key =
      GENERATE("tasks.max", "b.producer.linger.ms", "offset.storage.replication.factor", "no.such.key", "b->a.topics");
  const auto converted = dedicated(key + "=1");
  CHECK(converted.outcome(key) == "ignored");
  CHECK(converted.files() == dedicated("").files());
}

TEST_CASE("a mirror gets ACL sync only from a written true, and a warning about empty topics") {
  CHECK(dedicated("sync.topic.acls.enabled=true", as_mirror).mirror().acls);
  CHECK_FALSE(dedicated("sync.topic.acls.enabled=false", as_mirror).mirror().acls);
  const auto converted = dedicated("", as_mirror);
  CHECK_FALSE(converted.mirror().acls);
  CHECK(converted.outcome("sync.topic.acls.enabled") == "lost");
  CHECK_THAT(converted.report(), mentions("A mirror needs empty topics"));
  CHECK_THAT(dedicated("sync.topic.acls.enabled=yes").refusals(), mentions("neither true nor false"));
}

TEST_CASE("a start at latest is carried only by a merge without earlier copies") {
  const std::string key = GENERATE("a.consumer.auto.offset.reset", "a->b.consumer.auto.offset.reset");
  for (const auto& choices : {as_merge, as_mirror, Choices{JobKind::merge, EarlierCopies::resume}}) {
    const auto converted = dedicated(key + "=latest", choices);
    CHECK_THAT(converted.files().at(main_file_name), !mentions("start:"));
    CHECK(converted.outcome(key) == "lost");
  }
  CHECK(dedicated(key + "=latest", {JobKind::merge, EarlierCopies::none}).merge().start.kind == Start::Kind::latest);
}

TEST_CASE("auto.offset.reset counts only where MirrorMaker's consumer reads it") {
  const Choices fresh{JobKind::merge, EarlierCopies::none};
  for (const std::string prefix : {"", "consumer.", "a.", "b.consumer."}) {
    const auto converted = dedicated(prefix + "auto.offset.reset=latest", fresh);
    CHECK(converted.merge().start.kind == Start::Kind::earliest);
    CHECK(converted.outcome("auto.offset.reset") == "ignored");
  }
  for (const std::string prefix : {"consumer.", "source.consumer."})
    CHECK(Converted(connector_json(", \"" + prefix + R"(auto.offset.reset": "latest")"), fresh).merge().start.kind ==
          Start::Kind::latest);
}

TEST_CASE("the choice about earlier copies is written") {
  const auto choice = GENERATE(EarlierCopies::ask, EarlierCopies::resume, EarlierCopies::none);
  const auto converted = dedicated("", {JobKind::merge, choice});
  CHECK(converted.merge().earlier_copies == choice);
  CHECK_THAT(converted.files().at(main_file_name), mentions("earlier_copies"));
}

TEST_CASE("two sources without a prefix can be merged but not mirrored") {
  const auto more = "clusters=a,b,c\nc.bootstrap.servers=c:9092\nc->b.enabled=true\n" + identity_policy;
  CHECK(dedicated(more).config().merges.size() == 2);
  CHECK_THAT(dedicated(more, as_mirror).refusals(),
             mentions("c->b.enabled: Another flow to this target has the same prefix"));
}

TEST_CASE("two flows between the same clusters are refused") {
  const Converted converted({{"one", connector_json("")}, {"two", connector_json("")}}, as_merge);
  CHECK_THAT(converted.refusals(), mentions("An earlier flow has the same source and target"));
  CHECK(converted.setting("connector.class").place.file == "two");
}

TEST_CASE("an alias that would lead out of the directory is refused") {
  const std::string alias = GENERATE("..", "x/y", "/tmp");
  CHECK_THAT(dedicated("clusters=a,b," + alias).refusals(), mentions("5 clusters: A cluster's alias"));
  CHECK_THAT(Converted(connector_json(R"(, "target.cluster.alias": ")" + alias + '"')).refusals(),
             mentions("A cluster's alias"));
}

TEST_CASE("the offsets are sought under the alias and in the topic that the input names or implies") {
  const auto [text, expected] = GENERATE(table<std::string, Names>({
      {two_clusters + "a->b.enabled=true", {"a", "mm2-offsets.a.internal", ""}},
      {two_clusters + "a->b.enabled=true\nsource.cluster.alias=", {"", "mm2-offsets.a.internal", ""}},
      {two_clusters + "a->b.enabled=true\nb.offset.storage.topic=x", {"a", "x", ""}},
      {two_clusters + "a->b.enabled=true\noffset.storage.topic=y\nb.offset.storage.topic=x", {"a", "y", ""}},
      {resource_yaml("sourceConnector: {}"), {"a", "mirrormaker2-cluster-offsets", "a->b.MirrorSourceConnector"}},
      {resource_yaml("sourceConnector: {}", "", "config: {offset.storage.topic: x}"),
       {"a", "x", "a->b.MirrorSourceConnector"}},
      {connector_json(R"(, "name": "copy")"), {"a", "", "copy"}},
      {connector_json(R"(, "offsets.storage.topic": "x")"), {"a", "x", ""}},
  }));
  const auto offsets = Converted(text).folder().offsets.at(0);
  CHECK(offsets.merge == "a");
  CHECK(Names{offsets.alias, offsets.topic, offsets.connector} == expected);
}

TEST_CASE("an excluded topic setting that the job would change is lost") {
  const std::string key = GENERATE("config.properties.exclude", "a->b.config.properties.blacklist");
  for (const auto* list : {"retention.ms", R"(x, retention\\..*)", ".*", "max.message.bytes", "(", "${LIST}"}) {
    const auto converted = dedicated(key + "=" + list);
    CHECK(converted.outcome(key) == "lost");
    CHECK_THAT(converted.setting(key).reason, mentions("set `alter_topics: created`"));
    CHECK(dedicated(key + "=" + list, as_mirror).outcome(key) == "lost");
  }
  for (const auto* list : {"", "min.insync.replicas, retention", "retention.ms\nsync.topic.configs.enabled=false"})
    CHECK(dedicated(key + "=" + list).outcome(key) == "ignored");
}

TEST_CASE("headers can change unless MirrorMaker is known to have copied their bytes") {
  for (const auto& text : {connector_json(""), connector_resource("")}) {
    const Converted converted(text);
    CHECK(converted.outcome("header.converter") == "lost");
    CHECK_THAT(converted.setting("header.converter").reason,
               mentions("Readers can see a change") && mentions("base64"));
  }
  for (const auto& text : {connector_json(R"(, "header.converter": "ByteArrayConverter")"),
                           two_clusters + "a->b.enabled=true", resource_yaml("sourceConnector: {}")})
    CHECK_THAT(Converted(text).report(), !mentions("base64"));
  const Converted traced(resource_yaml("sourceConnector: {}") + "  tracing: {type: opentelemetry}\n");
  CHECK(traced.outcome("tracing.type") == "lost");
}

TEST_CASE("aborted records no longer arrive unless MirrorMaker has left them out too") {
  CHECK(dedicated("").outcome("isolation.level") == "lost");
  CHECK(dedicated("a.consumer.isolation.level=read_uncommitted").outcome("isolation.level") == "lost");
  CHECK(dedicated("a.consumer.isolation.level=read_committed").outcome("isolation.level") == "carried");
  CHECK_THAT(dedicated("consumer.isolation.level=read_committed").report(),
             mentions("5 consumer.isolation.level: MirrorMaker's consumer does not read it") &&
                 mentions("4 consumer.isolation.level: Readers can see a change"));
}

TEST_CASE("both aliases of a cluster of Strimzi are named") {
  const auto with = [](const std::string& entry) {
    return Converted(resource_yaml("sourceConnector: {config: {" + entry + "}}"));
  };
  const auto converted = with("source.cluster.alias: eu");
  CHECK(converted.folder().offsets.at(0).alias == "eu");
  CHECK(converted.outcome("source.cluster.alias") == "lost");
  CHECK_THAT(converted.report(), mentions("The source has the alias 'a', and 'eu'") && mentions("Up to 0.48 'a' wins"));
  CHECK_THAT(with("source.cluster.alias: ''").report(), mentions("The source has the alias 'a', and ''"));
  CHECK_THAT(with("target.cluster.alias: hub").report(), mentions("The target has the alias 'b', and 'hub'"));
  CHECK_THAT(with("source.cluster.alias: a").report(), !mentions("0.48"));
  CHECK_THAT(with("source.cluster.alias: 'hunter 2'").report(), !mentions("hunter"));
}

}  // namespace config::conversion::test
