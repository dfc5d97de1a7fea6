#include <fmt/core.h>

#include "config/conversion/forms.hpp"
#include "config/mirrors.hpp"
#include "config/parse.hpp"

namespace config::conversion {
namespace {

// Gives a connector the keys that Strimzi's operator makes of a cluster.
class ClusterKeys {
 public:
  ClusterKeys(Connector& connector, std::string prefix, Ledger& ledger)
      : connector_(connector), prefix_(std::move(prefix)), ledger_(ledger) {}

  void read(const Field& cluster) {
    set("alias", cluster["alias"]);
    set("bootstrap.servers", cluster["bootstrapServers"]);
    const auto& tls = cluster["tls"];
    if (tls) {
      if (!tls.text().empty())
        tls.setting->refuse("A mapping is expected here. Write `tls: {}` for TLS without settings.");
      derive("security.protocol", "SSL", {tls.setting});
      read_trusted_certificates(tls["trustedCertificates"]);
    }
    if (const auto& authentication = cluster["authentication"]) read_authentication(authentication, tls);
    set_all(connector_, prefix_, cluster["config"]);
  }

 private:
  void set(const std::string& key, const Field& field) {
    if (field) connector_.set(prefix_ + key, *field.setting);
  }

  void derive(const std::string& key, std::string value, std::vector<Setting*> parts) {
    connector_.set(prefix_ + key, ledger_.derive(std::move(value), std::move(parts)));
  }

  // The value of a field that becomes a part of a path. It is added to `parts`.
  static std::string path_part(const Field& parent, const char* key, std::vector<Setting*>& parts) {
    constexpr std::size_t size_max = 253;  // Kubernetes' limit
    const auto& field = parent[key];
    if (!field) {
      parent.setting->refuse(fmt::format("It lacks `{}`.", key));
      parts.push_back(parent.setting);
      return "";
    }
    if (field.setting->expect_literal() &&
        (!parse_name(field.text(), size_max) || field.text() == "." || field.text() == ".."))
      field.setting->refuse("The value is not the name of a Secret or of its entry.");
    parts.push_back(field.setting);
    return field.text();
  }

  static std::string reference(const std::string& secret, const std::string& entry) {
    return fmt::format("${{{}:secrets/{}:{}}}", secret_provider, secret, entry);
  }

  void read_secret(const std::string& key, const Field& authentication, const char* name, const char* entry) {
    const auto& source = authentication[name];
    if (!source) return authentication.setting->refuse(fmt::format("It lacks `{}`.", name));
    std::vector<Setting*> parts;
    const auto secret = path_part(source, "secretName", parts);
    auto value = reference(secret, path_part(source, entry, parts));
    derive(key, std::move(value), std::move(parts));
  }

  void read_trusted_certificates(const Field& list) {
    std::string references;
    std::vector<Setting*> parts;
    for (const auto& source : list.children) {
      if (!source) continue;
      const auto secret = path_part(source, "secretName", parts);
      std::string entry = "trusted.pem";
      if (source["pattern"] && !source["certificate"]) {
        parts.push_back(source["pattern"].setting);
        ledger_.note("A file named trusted.pem must hold all certificates of its Secret that `pattern` matches.");
      } else {
        entry = path_part(source, "certificate", parts);
      }
      references += (references.empty() ? "" : " ") + reference(secret, entry);
    }
    if (parts.empty()) return;
    derive("ssl.truststore.type", "PEM", parts);
    derive("ssl.truststore.certificates", references, parts);
  }

  void read_authentication(const Field& authentication, const Field& tls) {
    const std::map<std::string, std::string> mechanisms{
        {"plain", "PLAIN"}, {"scram-sha-256", "SCRAM-SHA-256"}, {"scram-sha-512", "SCRAM-SHA-512"}};
    const auto& type = authentication["type"];
    const auto use_sasl = [&](Setting* cause) {
      if (tls)
        derive("security.protocol", "SASL_SSL", {cause, tls.setting});
      else
        derive("security.protocol", "SASL_PLAINTEXT", {cause});
    };
    if (const auto mechanism = mechanisms.find(type.text()); mechanism != mechanisms.end()) {
      use_sasl(type.setting);
      derive("sasl.mechanism", mechanism->second, {type.setting});
      if (!authentication["username"]) authentication.setting->refuse("It lacks `username`.");
      // Unlike a JAAS entry, these two need no escapes, which a password in a file would lack.
      set("sasl.username", authentication["username"]);
      read_secret("sasl.password", authentication, "passwordSecret", "password");
    } else if (type.text() == "tls") {
      derive("ssl.keystore.type", "PEM", {type.setting});
      read_secret("ssl.keystore.certificate.chain", authentication, "certificateAndKey", "certificate");
      read_secret("ssl.keystore.key", authentication, "certificateAndKey", "key");
    } else if (type.text() == "custom") {
      type.setting->carry("Its settings are in the cluster's client file.");
      if (is_same_word(authentication["sasl"].text(), "true")) use_sasl(authentication["sasl"].setting);
      for (const auto& child : authentication["config"].children)
        if (child.name.starts_with("sasl.") || child.name.starts_with("ssl.keystore.")) set(child.name, child);
    } else {
      (type ? type : authentication)
          .setting->refuse(
              "Only the types tls, plain, scram-sha-256, scram-sha-512 and custom are converted. Write the login as "
              "`custom`, with Kafka's sasl.* keys.");
    }
  }

  Connector& connector_;
  std::string prefix_;
  Ledger& ledger_;
};

// The API v1 has a cluster in place, and v1beta2 refers to an entry of `clusters`. None after a refusal.
const Field* find_cluster(const Field& spec, const Field& in_place, const Field& reference, Setting& mirror) {
  if (in_place) return &in_place;
  if (!reference) {
    mirror.refuse("The mirror lacks its source or its target cluster.");
    return nullptr;
  }
  if (!reference.setting->expect_literal()) return nullptr;
  for (const auto& cluster : spec["clusters"].children) {
    if (!cluster || cluster["alias"].text() != reference.text()) continue;
    reference.setting->carry("It selects a cluster of the flow.");
    return &cluster;
  }
  reference.setting->refuse("No entry of `clusters` has this alias.");
  return nullptr;
}

// The `config` of the cluster at which Kafka Connect runs is also that of its workers.
void set_keys_of_workers(Connector& connector, const Field& cluster, Ledger& ledger) {
  auto& topic = ledger.derive("mirrormaker2-cluster-offsets", {connector.declaration});
  connector.settings["offsets.storage.topic"] = &topic;
  for (const auto& child : cluster["config"].children) {
    if (child.name.ends_with(".converter") || child.name.starts_with("config.providers"))
      connector.set(child.name, *child.setting);
    if (child.name == "offset.storage.topic") connector.set("offsets.storage.topic", *child.setting);
  }
  if (const auto& field = cluster["offsetStorageTopic"]) connector.set("offsets.storage.topic", *field.setting);
}

void set_patterns(Connector& connector, const Field& mirror) {
  constexpr std::pair<const char*, const char*> keys[] = {{"topicsPattern", "topics"},
                                                          {"topicsBlacklistPattern", "topics.exclude"},
                                                          {"topicsExcludePattern", "topics.exclude"},
                                                          {"groupsPattern", "groups"},
                                                          {"groupsBlacklistPattern", "groups.exclude"},
                                                          {"groupsExcludePattern", "groups.exclude"}};
  for (const auto& [name, key] : keys)
    if (const auto& field = mirror[name]) connector.set(key, *field.setting);
}

// `state` has replaced `pause`, and beats it.
Setting* stopping_setting(const Field& connector) {
  if (const auto& state = connector["state"]) return is_same_word(state.text(), "running") ? nullptr : state.setting;
  const auto& pause = connector["pause"];
  return pause && !is_same_word(pause.text(), "false") ? pause.setting : nullptr;
}

// A source connector's records go to the workers' cluster, whatever its target is, unless it overrides the address.
void check_workers_cluster(const Connector& connector, const Field& connect_cluster, Ledger& ledger) {
  if (!connect_cluster) return;
  if (connect_cluster.text() == connector.destination)
    connect_cluster.setting->carry("Its cluster has the offsets topic.");
  else if (connector.find("producer.override.bootstrap.servers") == nullptr)
    connect_cluster.setting->refuse(
        "It differs from a mirror's target, so the records went to this cluster. Make it the mirror's target.");
  else
    ledger.note("Kafka Connect does not run at the destination, so `import offsets` may not find its offsets there.");
}

// Up to Strimzi 0.48 a cluster's alias beats the one in a connector's `config`, and from 0.49 on it is the reverse. A
// resource does not tell its operator's version.
void report_second_alias(const Field& config, const std::string& side, const std::string& of_cluster, Ledger& ledger) {
  const auto& own = config[side + ".cluster.alias"];
  if (!own || own.text() == of_cluster || !parse_topic_part(own.text()) || !cluster_name_problem(of_cluster).empty())
    return;
  own.setting->lose("The job uses it, but Strimzi up to 0.48 has used the cluster's alias. The notes name both.");
  ledger.note(fmt::format(
      "The {0} has the alias '{1}', and '{2}' in the connector's `config`. The job's topic names and the next steps "
      "assume '{2}', as from Strimzi 0.49 on. Up to 0.48 '{1}' wins: then remove {0}.cluster.alias, and import again.",
      side, of_cluster, own.text()));
}

void read_strimzi_mirror(const Field& spec, const Field& mirror, Reading& reading) {
  constexpr std::pair<const char*, Connector::Kind> kinds[] = {{"sourceConnector", Connector::Kind::source},
                                                               {"checkpointConnector", Connector::Kind::checkpoint},
                                                               {"heartbeatConnector", Connector::Kind::heartbeat}};
  for (const auto& [key, kind] : kinds) {
    const auto& field = mirror[key];
    if (!field) continue;
    const auto* source = find_cluster(spec, mirror["source"], mirror["sourceCluster"], *mirror.setting);
    const auto* target = find_cluster(spec, spec["target"], mirror["targetCluster"], *mirror.setting);
    if (source == nullptr || target == nullptr) return;
    Connector connector{kind, field.setting, (*source)["alias"].text(), (*target)["alias"].text()};
    connector.stopped_by = stopping_setting(field);
    connector.platform = Platform::strimzi_mirror_maker;
    if (kind == Connector::Kind::source) {
      connector.name = connector.source + "->" + connector.destination + ".MirrorSourceConnector";
      set_keys_of_workers(connector, *target, reading.ledger);
      ClusterKeys(connector, "source.cluster.", reading.ledger).read(*source);
      ClusterKeys(connector, "target.cluster.", reading.ledger).read(*target);
      report_second_alias(field["config"], "source", connector.source, reading.ledger);
      report_second_alias(field["config"], "target", connector.destination, reading.ledger);
    }
    set_all(connector, "", field["config"]);
    set_patterns(connector, mirror);
    if (kind == Connector::Kind::source) check_workers_cluster(connector, spec["connectCluster"], reading.ledger);
    reading.add(std::move(connector));
  }
}

}  // namespace

void read_strimzi(const Field& spec, Reading& reading) {
  for (const auto& mirror : spec["mirrors"].children)
    if (mirror) read_strimzi_mirror(spec, mirror, reading);
}

void read_strimzi_connector(const Field& spec, std::string name, Connector::Kind kind, Reading& reading) {
  auto connector = single_connector(spec["config"], kind, *spec["class"].setting, reading.ledger);
  connector.name = std::move(name);
  connector.stopped_by = stopping_setting(spec);
  connector.platform = Platform::strimzi_connector;
  reading.add(std::move(connector));
}

}  // namespace config::conversion
