#include <algorithm>
#include <ranges>

#include "config/conversion/forms.hpp"
#include "config/parse.hpp"

namespace config::conversion {
namespace {

// The last setting of each key.
using Properties = std::map<std::string, Setting*, std::less<>>;

// The properties whose keys have the prefix, without it.
Properties below(const Properties& all, const std::string& prefix) {
  Properties found;
  for (auto one = all.lower_bound(prefix); one != all.end() && one->first.starts_with(prefix); ++one)
    found.emplace(one->first.substr(prefix.size()), one->second);
  return found;
}

// The keys without a prefix that reach every connector and that a rule reads. `consumer.KEY`, for one, reaches none.
bool is_shared_key(std::string_view key) {
  constexpr std::string_view names[] = {"enabled",
                                        "topics",
                                        "groups",
                                        "transforms",
                                        "replication.factor",
                                        "source.cluster.alias",
                                        "target.cluster.alias"};
  constexpr std::string_view prefixes[] = {
      "topics.",          "groups.",           "sync.", "emit.", "refresh.", "replication.policy.",
      "config.providers", "config.properties."};
  return std::ranges::contains(names, key) || key.ends_with(".filter.class") ||
         std::ranges::any_of(prefixes, [&](auto prefix) { return key.starts_with(prefix); });
}

bool is_connection_key_of_a_client(std::string_view key) {
  for (const std::string_view part :
       {"source.", "target.", "cluster.", "consumer.", "producer.", "admin.", "override."})
    if (key.starts_with(part)) key.remove_prefix(part.size());
  return is_connection_key(key);
}

// The worker of a flow runs at its destination. For these keys, one without a prefix beats the destination's.
void set_worker_keys(Connector& connector, const Properties& all) {
  for (const auto& prefix : {connector.destination + ".", std::string()}) {
    for (const auto* key : {"key.converter", "value.converter", "header.converter"})
      if (const auto found = all.find(prefix + key); found != all.end()) connector.set(key, *found->second);
    if (const auto found = all.find(prefix + "offset.storage.topic"); found != all.end())
      connector.set("offsets.storage.topic", *found->second);
  }
}

void set_cluster_keys(Connector& connector, const Properties& all) {
  for (const auto& [key, setting] : below(all, connector.source + ".")) {
    if (key.starts_with("consumer.")) connector.set("source." + key, *setting);
    if (is_connection_key(key) || key == "alias") connector.set("source.cluster." + key, *setting);
  }
  for (const auto& [key, setting] : below(all, connector.destination + "."))
    if (is_connection_key(key) || key == "alias") connector.set("target.cluster." + key, *setting);
  for (const auto& [key, setting] : below(all, connector.destination + ".producer."))
    connector.set("producer.override." + key, *setting);
}

// The setting that enables the flow, if any does. MirrorMaker starts a worker for each pair that is enabled by name or
// emits heartbeats, and there `enabled` without a prefix counts too.
Setting* enabling_setting(const Properties& all, const std::string& flow) {
  const auto lookup = [&](const std::string& key) {
    const auto found = all.contains(flow + key) ? all.find(flow + key) : all.find(key);
    return found == all.end() ? nullptr : found->second;
  };
  auto* enabled = lookup("enabled");
  if (enabled == nullptr) return nullptr;
  enabled->is_known = true;
  if (!enabled->expect_literal() || is_same_word(enabled->value, "false")) return nullptr;
  if (!is_same_word(enabled->value, "true")) {
    enabled->refuse("The value is neither true nor false. A comment needs a line of its own.");
    return nullptr;
  }
  const auto* heartbeats = lookup("emit.heartbeats.enabled");
  const bool has_worker =
      all.contains(flow + "enabled") || heartbeats == nullptr || is_same_word(heartbeats->value, "true");
  return has_worker ? enabled : nullptr;
}

// Returns whether the flow is enabled.
bool read_flow(const Properties& all, const std::string& source, const std::string& destination, Reading& reading) {
  const auto flow = source + "->" + destination + ".";
  auto* enabled = enabling_setting(all, flow);
  if (enabled == nullptr) return false;
  Connector connector{Connector::Kind::source, enabled, source, destination};
  connector.set("source.cluster.alias", reading.ledger.derive(source, {enabled}));
  connector.set("target.cluster.alias", reading.ledger.derive(destination, {enabled}));
  for (const auto& [key, setting] : all) {
    if (is_shared_key(key)) connector.set(key, *setting);
    if (!is_connection_key(key)) continue;
    connector.set("source.cluster." + key, *setting);
    connector.set("target.cluster." + key, *setting);
  }
  connector.set("offsets.storage.topic", reading.ledger.derive("mm2-offsets." + source + ".internal", {enabled}));
  set_worker_keys(connector, all);
  set_cluster_keys(connector, all);
  for (const auto& [key, setting] : below(all, flow)) {
    if (is_connection_key_of_a_client(key))
      setting->refuse(
          "Addresses and security settings belong to a cluster. Write its alias in place of the flow's prefix.");
    else
      connector.set(key, *setting);
  }
  for (const auto kind : {Connector::Kind::source, Connector::Kind::checkpoint, Connector::Kind::heartbeat}) {
    connector.kind = kind;
    reading.add(connector);
  }
  return true;
}

}  // namespace

void read_dedicated(const Field& file, Reading& reading) {
  constexpr std::size_t clusters_max = 200;
  Connector properties;
  for (const auto& child : file.children) properties.set(child.name, *child.setting);
  auto* clusters = properties.find("clusters");
  if (clusters == nullptr || !clusters->expect_literal()) return;
  const auto listed = split_at_commas(clusters->value);
  const auto aliases = std::ranges::to<std::set>(listed);
  if (aliases.size() > clusters_max)
    return clusters->refuse("It lists more than 200 clusters. Import fewer at a time.");
  for (const auto& alias : aliases)
    if (auto problem = cluster_name_problem(alias); !problem.empty()) return clusters->refuse(problem);

  auto unused = properties.settings;
  for (const auto& source : aliases) {
    for (const auto& destination : aliases) {
      if (source == destination || !read_flow(properties.settings, source, destination, reading)) continue;
      clusters->carry("Its aliases name the folders and the jobs.");
      const auto flow = std::string(source).append("->").append(destination).append(".");
      for (const auto& entry : below(properties.settings, flow)) unused.erase(flow + entry.first);
    }
  }
  for (const auto& [key, setting] : unused)
    if (key.contains("->")) setting->ignore("Its flow is not enabled, or `clusters` lacks an alias of it.");
}

}  // namespace config::conversion
