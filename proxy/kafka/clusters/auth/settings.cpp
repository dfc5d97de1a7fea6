#include "proxy/kafka/clusters/auth/settings.hpp"

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>

#include "config/properties.hpp"

namespace proxy::auth {
namespace {

constexpr std::string_view security_prefixes[] = {"ssl.",   "sasl.",       "security.",
                                                  "https.", "enable.ssl.", "enable.sasl."};

// librdkafka and the raw connections read these in the same way.
constexpr std::string_view common_properties[] = {"enable.ssl.certificate.verification",
                                                  "sasl.kerberos.keytab",
                                                  "sasl.kerberos.min.time.before.relogin",
                                                  "sasl.kerberos.principal",
                                                  "sasl.kerberos.service.name",
                                                  "sasl.mechanism",
                                                  "sasl.mechanisms",
                                                  "sasl.password",
                                                  "sasl.username",
                                                  "security.protocol",
                                                  "ssl.crl.location",
                                                  "ssl.curves.list",
                                                  "ssl.endpoint.identification.algorithm",
                                                  "ssl.sigalgs.list"};

constexpr std::string_view translated_properties[] = {"https.ca.location",
                                                      "https.ca.pem",
                                                      "https.truststore.certificates",
                                                      "https.truststore.location",
                                                      "https.truststore.password",
                                                      "https.truststore.type",
                                                      "sasl.aws.access.key.id",
                                                      "sasl.aws.profile",
                                                      "sasl.aws.region",
                                                      "sasl.aws.role.arn",
                                                      "sasl.aws.role.external.id",
                                                      "sasl.aws.role.session.name",
                                                      "sasl.aws.secret.access.key",
                                                      "sasl.aws.session.token",
                                                      "sasl.aws.sts.region",
                                                      "sasl.kerberos.ticket.cache",
                                                      "sasl.oauthbearer.audience",
                                                      "sasl.oauthbearer.client.credentials.client.id",
                                                      "sasl.oauthbearer.client.credentials.client.secret",
                                                      "sasl.oauthbearer.client.id",
                                                      "sasl.oauthbearer.client.secret",
                                                      "sasl.oauthbearer.extensions",
                                                      "sasl.oauthbearer.header.urlencode",
                                                      "sasl.oauthbearer.method",
                                                      "sasl.oauthbearer.scope",
                                                      "sasl.oauthbearer.token.endpoint.url",
                                                      "ssl.ca.location",
                                                      "ssl.ca.pem",
                                                      "ssl.certificate.location",
                                                      "ssl.certificate.pem",
                                                      "ssl.cipher.suites",
                                                      "ssl.enabled.protocols",
                                                      "ssl.key.location",
                                                      "ssl.key.password",
                                                      "ssl.key.pem",
                                                      "ssl.keystore.certificate.chain",
                                                      "ssl.keystore.key",
                                                      "ssl.keystore.location",
                                                      "ssl.keystore.password",
                                                      "ssl.keystore.type",
                                                      "ssl.protocol",
                                                      "ssl.truststore.certificates",
                                                      "ssl.truststore.location",
                                                      "ssl.truststore.password",
                                                      "ssl.truststore.type"};

}  // namespace

bool is_security_property(std::string_view name) {
  return std::ranges::any_of(security_prefixes, [&](std::string_view prefix) { return name.starts_with(prefix); });
}

bool is_supported_property(std::string_view name) {
  return is_translated_property(name) || std::ranges::contains(common_properties, name);
}

bool is_translated_property(std::string_view name) {
  return std::ranges::contains(translated_properties, name);
}

Settings::Settings(const config::Cluster& cluster) {
  if (!cluster.bootstrap_servers.empty()) bootstrap_host_ = cluster.bootstrap_servers.front().host;
  for (const auto& [name, value] : cluster.client) values_[name == "sasl.mechanisms" ? "sasl.mechanism" : name] = value;
}

std::string Settings::get(const std::string& name, const std::string& fallback) const {
  const auto found = values_.find(name);
  return found == values_.end() ? fallback : found->second;
}

bool Settings::flag(const std::string& name, bool fallback) const {
  const auto value = boost::to_lower_copy(get(name));
  if (value == "true" || value == "t" || value == "1") return true;
  if (value == "false" || value == "f" || value == "0") return false;
  return fallback;
}

std::vector<std::string> Settings::list(const std::string& name) const {
  return config::split_values(get(name));
}

Result<Security> read_security(const config::Cluster& cluster) {
  const Settings settings(cluster);
  const auto protocol = boost::to_lower_copy(settings.get("security.protocol", cluster.tls ? "ssl" : "plaintext"));
  if (protocol != "plaintext" && protocol != "ssl" && protocol != "sasl_plaintext" && protocol != "sasl_ssl")
    return failure("{}: security.protocol must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL", cluster.client_key);
  // Ignoring the scheme, as Kafka's clients do, would let SASL_SSL://host:port connect in plaintext.
  for (const auto& scheme : cluster.schemes)
    if (boost::to_lower_copy(scheme) != protocol)
      return failure(
          "{0}: an address has the scheme {1}://, but security.protocol is {2}{3}. Set security.protocol={1} in these "
          "client properties, or remove the scheme",
          cluster.client_key, scheme, boost::to_upper_copy(protocol),
          settings.has("security.protocol") ? "" : " by default");
  Security security;
  security.librdkafka["security.protocol"] = protocol;
  Result<> read;
  if (protocol.starts_with("sasl")) read = read_sasl(settings, security);
  if (read && protocol.ends_with("ssl")) {
    const auto inherited = cluster.tls.value_or(config::DestinationTls());
    security.tls =
        ClientTls{.ca_file = inherited.ca_file, .certificate = inherited.certificate, .terms = inherited.terms};
    read = read_tls(settings, security);
  }
  if (!read) return failure("{}: {}", cluster.client_key, read.error().reason);
  return security;
}

}  // namespace proxy::auth
