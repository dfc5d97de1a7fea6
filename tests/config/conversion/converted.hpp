#pragma once
#include <algorithm>
#include <expected>
#include <map>

#include "config/client_file.hpp"
#include "config/conversion/conversion.hpp"
#include "config/topic_template.hpp"
#include "proxy/jobs/copy/model/selection.hpp"
#include "tests/support/catch.hpp"

namespace config::conversion::test {

using Names = std::vector<std::string>;
using Texts = std::map<std::string, std::string>;

inline const Choices as_merge{JobKind::merge}, as_mirror{JobKind::mirror};
inline const std::string identity_policy =
    "replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy\n";

// A conversion, whose files are read as the program reads them.
class Converted {
 public:
  explicit Converted(const std::string& text, const Choices& choices = as_merge)
      : Converted(std::vector<InputFile>{{"input", text}}, choices) {}
  Converted(const std::vector<InputFile>& inputs, const Choices& choices) : result(convert(inputs, choices)) {}

  Conversion result;
  Texts variables, disk;

  const OutputFolder& folder(const std::string& name = "b") const {
    INFO(report());
    const auto found = std::ranges::find(result.folders, name, &OutputFolder::name);
    REQUIRE(found != result.folders.end());
    return *found;
  }

  Texts files(const std::string& destination = "b") const {
    Texts texts;
    for (const auto& file : folder(destination).files) texts[file.name] = file.text;
    return texts;
  }

  Config config(const std::string& destination = "b") const {
    const auto loaded = load_text(files(destination).at(main_file_name), main_file_name, environment());
    for (const auto& problem : loaded.problems) FAIL(to_string(problem));
    return loaded.config;
  }
  Merge merge() const { return config().merges.at(0); }
  Mirror mirror() const { return config().mirrors.at(0); }

  // The properties of a client file, with references resolved and without the providers' declarations.
  Texts client(const std::string& alias) const {
    const auto read = [&](const std::string& path) -> Parsed<std::string> {
      if (!disk.contains(path)) return std::unexpected("is missing");
      return disk.at(path);
    };
    const auto file = parse_client_file(files().at(alias + ".properties"), alias, environment(), read);
    for (const auto& problem : file.problems) FAIL(to_string(problem));
    Texts properties;
    for (const auto& property : file.properties)
      if (!property.key.starts_with("config.providers")) properties[property.key] = property.value;
    return properties;
  }

  // The names at the destination of those topics that the first job copies, sorted by their names at the source.
  Names copies(const Names& topics) const {
    proxy::kafka::Metadata source;
    for (const auto& topic : topics) source.topics[topic].leaders.resize(1);
    const auto loaded = config();
    const auto prefix = loaded.mirrors.empty() ? "" : loaded.mirrors.front().topic_prefix;
    const auto into = TopicTemplate::parse(loaded.merges.empty() ? "" : loaded.merges.front().into);
    Names names;
    for (const auto& topic : proxy::select_topics(*copies_of(loaded).at(0), prefix, source, {}).topics)
      names.push_back(into ? into->name_for(topic.name) : topic.destination_name);
    return names;
  }

  Names synced(Names groups) const {
    const auto loaded = config();
    const auto patterns = loaded.mirrors.empty() ? loaded.merges.at(0).groups : loaded.mirrors.front().groups;
    std::erase_if(groups, [&](const std::string& group) { return !proxy::matches(patterns, group); });
    return groups;
  }

  // The last setting whose key ends in this way.
  const ReportedSetting& setting(const std::string& key) const {
    INFO(report());
    const auto found = std::find_if(result.settings.rbegin(), result.settings.rend(),
                                    [&](const ReportedSetting& one) { return one.key.ends_with(key); });
    REQUIRE(found != result.settings.rend());
    return *found;
  }
  std::string outcome(const std::string& key) const { return name_of(setting(key).outcome); }

  // The refusals as `LINE KEY: REASON`. They leave no files.
  std::string refusals() const {
    CHECK(result.folders.empty());
    return lines(Outcome::refused);
  }

  std::string unreadable() const {
    std::string text;
    for (const auto& problem : result.unreadable) text += to_string(problem) + "\n";
    return text;
  }

  std::string report() const {
    auto text = unreadable();
    for (const auto outcome : {Outcome::ignored, Outcome::carried, Outcome::lost, Outcome::refused})
      text.append(name_of(outcome)).append(":\n").append(lines(outcome));
    for (const auto& note : result.notes) text += note + "\n";
    return text;
  }

 private:
  std::string lines(Outcome outcome) const {
    std::string text;
    for (const auto& one : result.settings)
      if (one.outcome == outcome) text += std::to_string(one.place.line) + " " + one.key + ": " + one.reason + "\n";
    return text;
  }

  Environment environment() const {
    return [this](std::string_view name) -> std::optional<std::string> {
      const auto found = variables.find(std::string(name));
      return found == variables.end() ? std::nullopt : std::optional(found->second);
    };
  }
};

inline const std::string two_clusters = "clusters=a, b\na.bootstrap.servers=a:9092\nb.bootstrap.servers=b:9092\n";

// The flow a->b of a dedicated MirrorMaker. `more` begins in line 5.
inline Converted dedicated(const std::string& more, const Choices& choices = as_merge) {
  return Converted(two_clusters + "a->b.enabled=true\n" + more, choices);
}

// The same flow as a connector's bare JSON. `more` begins with a comma.
inline std::string connector_json(const std::string& more, const std::string& kind = "Source") {
  return R"({"connector.class": "org.apache.kafka.connect.mirror.Mirror)" + kind + R"(Connector",
    "source.cluster.alias": "a", "source.cluster.bootstrap.servers": "a:9092",
    "target.cluster.alias": "b", "target.cluster.bootstrap.servers": "b:9092")" +
         more + "}";
}

// The same connector as a resource of Strimzi. `more` has further entries of its `spec`.
inline std::string connector_resource(const std::string& more, const std::string& config = "",
                                      const std::string& kind = "Source") {
  return "kind: KafkaConnector\nspec: {class: Mirror" + kind + "Connector, config: " + connector_json(config, kind) +
         ", " + more + "}\n";
}

// The same flow in Strimzi's API v1beta2, with more entries for the mirror and the clusters.
inline std::string resource_yaml(const std::string& mirror, const std::string& source = "",
                                 const std::string& target = "") {
  return "kind: KafkaMirrorMaker2\nspec:\n  connectCluster: b\n  clusters:\n"
         "    - {alias: a, bootstrapServers: 'a:9092', " +
         source +
         "}\n"
         "    - {alias: b, bootstrapServers: 'b:9092', " +
         target +
         "}\n"
         "  mirrors:\n    - {sourceCluster: a, targetCluster: b, " +
         mirror + "}\n";
}

}  // namespace config::conversion::test
