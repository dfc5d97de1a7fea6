#include "proxy/kafka/clusters/auth/registry_settings.hpp"

#include <algorithm>

#include "proxy/kafka/clusters/auth/settings.hpp"

namespace proxy::auth {

bool is_registry_property(std::string_view name) {
  constexpr std::string_view names[] = {"auto.register.schemas",
                                        "basic.auth.credentials.source",
                                        "basic.auth.user.info",
                                        "schema.registry.basic.auth.user.info",
                                        "schema.registry.ssl.ca.location",
                                        "schema.registry.ssl.ca.pem",
                                        "schema.registry.ssl.truststore.certificates",
                                        "schema.registry.ssl.truststore.location",
                                        "schema.registry.ssl.truststore.password",
                                        "schema.registry.ssl.truststore.type"};
  return std::ranges::contains(names, name);
}

Result<RegistrySettings> read_registry_settings(const config::Cluster& cluster) {
  const Settings settings(cluster);
  RegistrySettings registry{{"server", cluster.schema_registry}, settings.flag("auto.register.schemas", true)};
  if (settings.has("auto.register.schemas") && registry.may_register != settings.flag("auto.register.schemas", false))
    return failure("{}: auto.register.schemas must be true or false", cluster.client_key);
  if (settings.get("basic.auth.credentials.source", "USER_INFO") != "USER_INFO")
    return failure("{}: basic.auth.credentials.source must be USER_INFO, with basic.auth.user.info=USER:PASSWORD",
                   cluster.client_key);

  auto& base = registry.base;
  base.headers = {"Accept: application/vnd.schemaregistry.v1+json, application/json",
                  "Content-Type: application/vnd.schemaregistry.v1+json"};
  if (const auto user = settings.get("basic.auth.user.info", settings.get("schema.registry.basic.auth.user.info"));
      !user.empty()) {
    const auto colon = user.find(':');
    if (colon == 0 || colon == std::string::npos)
      return failure("{}: basic.auth.user.info must be USER:PASSWORD", cluster.client_key);
    base.username = user.substr(0, colon);
    base.password = user.substr(colon + 1);
    // Without TLS, a proxy that the environment names would see the password.
    if (base.url.starts_with("http:")) base.route = HttpRoute::direct;
  }
  ClientTls trust;
  if (const auto read = read_trust(settings, "schema.registry.ssl", trust); !read)
    return failure("{}: {}", cluster.client_key, read.error().reason);
  base.ca_file = trust.ca_file;
  base.ca_pem = trust.ca_pem;
  base.trust_advice = "set schema.registry.ssl.ca.location or schema.registry.ssl.truststore.location in " +
                      cluster.client_key + ", and use the host name that the certificate has";
  return registry;
}

}  // namespace proxy::auth
