#include "proxy/kafka/clusters/auth/client_properties.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/predicate.hpp>
#include <boost/algorithm/string/replace.hpp>
#include <filesystem>
#include <span>

#include "config/pasted_text.hpp"
#include "proxy/base/log.hpp"
#include "proxy/kafka/clusters/auth/jaas_settings.hpp"
#include "proxy/kafka/clusters/auth/registry_settings.hpp"
#include "proxy/kafka/clusters/auth/settings.hpp"
#include "proxy/kafka/clusters/rdkafka_conf.hpp"

namespace proxy::auth {
namespace {

using config::Property;
constexpr auto npos = std::string::npos;

// An application's producer and consumer settings, which would disturb group membership or the state topic.
constexpr std::string_view application_prefixes[] = {
    "acks",          "allow.auto.",        "auto.",   "batch.",        "compression.",      "delivery.",
    "enable.auto.",  "enable.idempotence", "fetch.",  "group.id",      "group.instance.id", "group.protocol",
    "group.remote.", "isolation.",         "linger.", "max.in.flight", "max.partition.",    "max.poll.",
    "partition",     "request.required.",  "retries", "transaction"};

// Tuning of the JVM's login threads, and settings of brokers. Neither changes who is trusted or authenticated.
constexpr std::string_view harmless_security_prefixes[] = {"sasl.enabled.mechanisms",
                                                           "sasl.kerberos.ticket.renew.",
                                                           "sasl.login.connect.",
                                                           "sasl.login.read.",
                                                           "sasl.login.refresh.",
                                                           "sasl.login.retry.",
                                                           "sasl.mechanism.",
                                                           "sasl.oauthbearer.clock.",
                                                           "sasl.oauthbearer.expected.",
                                                           "sasl.oauthbearer.jwks.",
                                                           "sasl.oauthbearer.scope.claim.",
                                                           "sasl.oauthbearer.sub.claim.",
                                                           "security.inter.broker.",
                                                           "ssl.client.auth",
                                                           "ssl.keymanager.algorithm",
                                                           "ssl.secure.random.",
                                                           "ssl.trustmanager.algorithm"};

// Java classes whose behaviour is built in.
constexpr std::string_view known_classes[] = {"ClientCredentialsJwtRetriever",
                                              "ClientJwtValidator",
                                              "DefaultJwtRetriever",
                                              "DefaultJwtValidator",
                                              "DefaultSslEngineFactory",
                                              "FileJwtRetriever",
                                              "JaasClientOauthLoginCallbackHandler",
                                              "OAuthBearerLoginCallbackHandler"};

bool has_prefix(std::string_view key, std::span<const std::string_view> prefixes) {
  return std::ranges::any_of(prefixes, [&](std::string_view prefix) { return key.starts_with(prefix); });
}

// A password on a line of its own, or behind a key without a separator, is parsed as a key.
bool has_printable_key(const Property& property) {
  constexpr std::size_t size_max = 64;
  const auto& key = property.key;
  if (property.value.empty() || property.value.starts_with('=') || key.size() > size_max) return false;
  for (const std::string_view word : {"password", "secret"})
    if (key.find(word) != npos && key.find(word) + word.size() != key.size()) return false;
  return key.find_first_not_of("abcdefghijklmnopqrstuvwxyz.") == npos &&
         (key.find('.') != npos || key == "acks" || key == "retries");
}

// Java drops or reinterprets a backslash that is not part of \\\\, \\" or \uXXXX, so a password that was typed as it is
// would silently become another. Lines that Java has stored have \= before their values, and are not in doubt.
bool has_doubtful_backslash(std::string jaas) {
  const auto has_backslash = [&](const char* option) {
    const auto begin = jaas.find(option);
    return begin != npos && jaas.find('\\', begin) < jaas.find('"', jaas.find('"', begin) + 1);
  };
  if (!has_backslash("username=\"") && !has_backslash("password=\"")) return false;
  for (const auto* escape : {R"(\\\\)", R"(\\")", "\\u"}) boost::replace_all(jaas, escape, " ");
  return jaas.find('\\') != npos;
}

bool has_pasted_character(std::string_view line) {
  for (bool is_quoted = false; !line.empty(); line.remove_prefix(1)) {
    if (line[0] == '"') is_quoted = !is_quoted;
    const bool opens_value =
        line[0] == '=' && config::begins_with_typographic_quote(line.substr(line.starts_with("= ") ? 2 : 1));
    if (!is_quoted && (opens_value || config::begins_invisibly(line))) return true;
  }
  return false;
}

class Translation {
 public:
  Translation(const config::ClientFile& file, config::Cluster& cluster)
      : file_(file), cluster_(cluster), overrides_(cluster) {}

  ClientFileReport run() {
    for (const auto& problem : file_.problems) fail_if_relevant(problem);
    for (const auto& warning : file_.warnings) doubt(log::printable(to_string(warning)));
    if (!report_.problems.empty()) return report_;
    for (const auto& property : file_.properties) translate(property);
    if (uses_msk_iam() && mechanism() != "AWS_MSK_IAM") override_mechanism("AWS_MSK_IAM");
    check_protocol();
    check_misplaced_keys();
    note_unused_security();
    note_ignored();
    return report_;
  }

 private:
  std::string setting(const std::string& key) const { return overrides_.get(key, file_.value(key)); }
  std::string mechanism() const {
    const auto name = setting("sasl.mechanism");
    return name.empty() ? file_.value("sasl.mechanisms") : name;
  }
  bool uses_sasl() const { return boost::istarts_with(setting("security.protocol"), "sasl"); }
  bool uses_token_file() const { return setting("sasl.oauthbearer.token.endpoint.url").starts_with("file:"); }
  bool uses_msk_iam() const {
    return mechanism() == "AWS_MSK_IAM" || (mechanism() == "OAUTHBEARER" && !uses_token_file() &&
                                            (is_msk_class(file_.value("sasl.login.callback.handler.class")) ||
                                             is_msk_class(file_.value("sasl.client.callback.handler.class"))));
  }
  bool is_for_registry(const std::string& key) const {
    return !cluster_.schema_registry.empty() && is_registry_property(key);
  }
  // Some platforms put a prefix before the package.
  static bool is_msk_class(const std::string& name) { return name.find("software.amazon.msk.") != npos; }

  std::string at_line(int line, const std::string& message) const {
    return log::printable(to_string(config::Problem{{cluster_.client_file, line, 1}, message}));
  }
  void doubt(const std::string& note) {
    report_.notes.push_back(note);
    report_.doubts.push_back(note);
  }
  void fail(int line, const std::string& message) { report_.problems.push_back(at_line(line, message)); }

  void fail_if_relevant(const config::Problem& problem) {
    const auto property = std::ranges::find(file_.properties, problem.place.line, &Property::line);
    if (property == file_.properties.end())
      report_.problems.push_back(log::printable(problem.place.file + ' ' + problem.message));
    else if (is_security_property(property->key) || is_for_registry(property->key) ||
             ask_librdkafka(*property) != RD_KAFKA_CONF_UNKNOWN)
      fail(property->line, problem.message);
  }

  // CAs, certificates and keys each have several spellings, and an override replaces them all.
  bool is_overridden(const std::string& key) const {
    constexpr std::string_view alternatives[][4] = {
        {"ssl.ca.location", "ssl.ca.pem", "ssl.truststore.location", "ssl.truststore.certificates"},
        {"ssl.certificate.location", "ssl.certificate.pem", "ssl.keystore.location", "ssl.keystore.certificate.chain"},
        {"ssl.key.location", "ssl.key.pem", "ssl.keystore.location", "ssl.keystore.key"}};
    const auto is_set = [&](std::string_view name) { return overrides_.has(std::string(name)); };
    for (const auto& names : alternatives)
      if (std::ranges::contains(names, key) && std::ranges::any_of(names, is_set)) return true;
    return is_set(key);
  }

  void add(const std::string& key, const std::string& value, int line) {
    if (is_overridden(key)) return;
    // In front of the overrides, which may use another of librdkafka's names for the same property.
    cluster_.client.emplace(cluster_.client.begin() + added_, key, value);
    cluster_.client_places.insert(cluster_.client_places.begin() + added_, {cluster_.client_file, line, 1});
    ++added_;
  }

  void override_mechanism(const std::string& name) {
    for (auto& [key, value] : cluster_.client)
      if (key == "sasl.mechanism" || key == "sasl.mechanisms") value = name;
  }

  rd_kafka_conf_res_t ask_librdkafka(const Property& property) const {
    if (property.key == "plugin.library.paths") return RD_KAFKA_CONF_OK;  // setting it would load the plugin
    return rd_kafka_conf_set(probe_.get(), property.key.c_str(), property.value.c_str(), nullptr, 0);
  }

  void translate(const Property& property) {
    const auto& key = property.key;
    if (key == "bootstrap.servers" || key == "metadata.broker.list" || key.starts_with("config.providers")) return;
    const bool may_matter = is_security_property(key) || is_for_registry(key) ||
                            (has_pasted_character(key) && !property.value.empty() && key.find('#') == npos);
    if (may_matter && has_pasted_character(key + '=' + property.written))
      return fail(property.line,
                  "this setting has a typographic quote, or an invisible character such as a no-break space: retype "
                  "it. If the character is part of a secret, read that through a config provider");
    if (key == "sasl.jaas.config" && uses_sasl() && !property.value.empty()) return translate_login(property);
    if (is_supported_property(key) || is_for_registry(key)) return translate_security(property);
    if (uses_msk_iam() && is_msk_class(property.value)) return;  // built in
    if (is_security_property(key) && !is_harmless(property) && key.ends_with(".class") && is_msk_class(property.value))
      return fail(property.line, "this handler needs sasl.mechanism=AWS_MSK_IAM, and values take no quotes");
    if (is_security_property(key) && !is_harmless(property))
      return fail(property.line, (has_printable_key(property) ? key : "this security setting") +
                                     " is not supported: correct or remove it");
    if (!is_security_property(key) && !has_prefix(key, application_prefixes) &&
        ask_librdkafka(property) == RD_KAFKA_CONF_OK)
      return add(key, property.value, property.line);
    ignored_.push_back(&property);
  }

  bool is_harmless(const Property& property) const {
    const auto& key = property.key;
    const auto& value = property.value;
    if ((value.empty() && property.is_simple) || key == "sasl.jaas.config") return true;
    if (key == "sasl.kerberos.kinit.cmd") return value.ends_with("kinit");  // Java's setting is only a path
    if (key == "enable.sasl.oauthbearer.unsecure.jwt") return value == "false";
    if (key == "sasl.login.callback.handler.class" && (mechanism() != "OAUTHBEARER" || uses_token_file())) return true;
    if (key.ends_with(".class")) return std::ranges::contains(known_classes, value.substr(value.rfind('.') + 1));
    return has_prefix(key, harmless_security_prefixes);
  }

  void translate_security(const Property& property) {
    const auto& key = property.key;
    const auto written = config::trim_value(property.written);
    std::error_code ignored;
    if (key.ends_with(".location") && written != property.value && std::filesystem::exists(written, ignored))
      return add(key, written, property.line);
    // Errors print file names, to which a stray continuation may have appended a password.
    const bool is_path =
        key.ends_with(".location") || key.ends_with(".keytab") || (key.ends_with(".url") && uses_token_file());
    if (is_path && !property.is_simple && property.value.find('=') != npos &&
        !std::filesystem::exists(property.value, ignored))
      return fail(property.line,
                  "the file of " + key + " cannot be read: check for a backslash at the end of the line");
    if (property.has_malformed_escape) return fail(property.line, key + " has a malformed \\uXXXX escape");
    // Only in librdkafka does 0 mean that the keytab is not used.
    if (key == "sasl.kerberos.min.time.before.relogin" && file_.find("sasl.jaas.config"))
      return ignored_.push_back(&property);
    const bool skips_host_check = key == "ssl.endpoint.identification.algorithm" && property.value.empty();
    add(key, skips_host_check ? "none" : property.value, property.line);
  }

  void translate_login(const Property& jaas) {
    if (jaas.has_malformed_escape || (jaas.is_simple && has_doubtful_backslash(jaas.written)))
      return fail(
          jaas.line,
          R"(sasl.jaas.config has a backslash that Java would drop or reject: remove it if it only escapes a sign, )"
          R"(as in \=. Otherwise write \\\\ for a backslash and \\" for a quote, or use sasl.username and )"
          "sasl.password, which need no escapes");
    const auto entry = config::parse_jaas(jaas.value);
    if (!entry) return fail(jaas.line, "sasl.jaas.config " + entry.error());
    const auto properties = translate_jaas(*entry, uses_msk_iam() ? "AWS_MSK_IAM" : mechanism());
    if (!properties) return fail(jaas.line, properties.error().reason);
    for (const auto& [key, value] : *properties) {
      // Kafka prefers the OAuth properties to the JAAS options of the same meaning.
      if (file_.find(key) && (value.empty() || key.starts_with("sasl.oauthbearer."))) continue;
      add(key, value, jaas.line);
    }
  }

  // Ignoring unknown keys must not turn a file in another format into a plaintext connection.
  void check_protocol() {
    if (!setting("security.protocol").empty()) return;
    for (const auto* property : ignored_) {
      const auto line = property->key + property->value;
      if (boost::icontains(line, "security") && boost::icontains(line, "protocol"))
        return fail(property->line, "write security.protocol in lower case, with no prefix or quotes");
      for (const auto* protocol : {"SSL", "SASL_SSL", "SASL_PLAINTEXT"})
        if (boost::iequals(property->value, protocol)) return fail(property->line, "did you mean security.protocol?");
      if (!property->is_simple && !has_printable_key(*property)) return fail(property->line, "expected name=value");
    }
    if (cluster_.tls) return;
    if (file_.properties.empty() || !ignored_.empty() ||
        std::ranges::any_of(file_.properties, is_security_property, &Property::key))
      report_.notes.push_back(at_line(0, "security.protocol is not set, so connections use neither TLS nor SASL"));
  }

  void check_misplaced_keys() {
    for (const auto* property : ignored_) {
      auto key = boost::to_lower_copy(property->key);
      for (const std::string_view prefix : {"admin.", "consumer.", "producer."})
        if (key.starts_with(prefix)) key.erase(0, prefix.size());
      if (key != "security.protocol" && is_supported_property(key) && !file_.find(key) && !is_overridden(key))
        fail(property->line, "write " + key + " in lower case, with no prefix");
    }
  }

  void note_unused_security() {
    const auto protocol = setting("security.protocol");
    if (protocol.empty()) return;
    const bool uses_tls = boost::iends_with(protocol, "ssl");
    for (const auto& property : file_.properties) {
      const auto& key = property.key;
      if (!is_supported_property(key)) continue;
      if ((key.starts_with("ssl.") && !uses_tls) || (key.starts_with("sasl.") && !uses_sasl())) {
        ignored_.push_back(&property);
      } else if ((key == "ssl.enabled.protocols" || key == "ssl.cipher.suites") && !property.value.empty() &&
                 property.value.find("TLSv1.3") == npos && property.value.find("TLS_AES_") == npos) {
        report_.notes.push_back(at_line(property.line, key + " does not turn off TLS 1.3 and its cipher suites"));
      }
    }
  }

  void note_ignored() {
    constexpr std::size_t names_max = 20;
    if (ignored_.empty() || !report_.problems.empty()) return;
    std::vector<std::string> names;
    for (const auto* property : std::span(ignored_).first(std::min(ignored_.size(), names_max)))
      names.push_back(has_printable_key(*property) ? property->key : fmt::format("line {}", property->line));
    if (ignored_.size() > names_max) names.push_back(fmt::format("and {} more", ignored_.size() - names_max));
    report_.notes.push_back(at_line(0, fmt::format("ignoring settings that do not apply: {}", fmt::join(names, ", "))));
  }

  const config::ClientFile& file_;
  config::Cluster& cluster_;
  const Settings overrides_;
  const KafkaConf probe_{rd_kafka_conf_new()};
  std::ptrdiff_t added_ = 0;
  std::vector<const Property*> ignored_;
  ClientFileReport report_;
};

}  // namespace

ClientFileReport apply_client_file(const config::ClientFile& file, config::Cluster& cluster) {
  return Translation(file, cluster).run();
}

}  // namespace proxy::auth
