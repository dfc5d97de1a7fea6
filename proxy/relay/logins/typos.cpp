#include "proxy/relay/logins/typos.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <boost/regex.hpp>

#include "config/jaas.hpp"
#include "config/spelling.hpp"
#include "proxy/kafka/clusters/auth/settings.hpp"

namespace proxy {
namespace {

constexpr std::size_t typo_edits_max = 2;
constexpr std::string_view identity_keys[] = {
    "security.protocol",     "sasl.mechanism",          "sasl.jaas.config",           "sasl.username",
    "sasl.password",         "sasl.aws.role.arn",       "sasl.aws.profile",           "sasl.aws.access.key.id",
    "sasl.kerberos.keytab",  "sasl.kerberos.principal", "sasl.kerberos.ticket.cache", "sasl.oauthbearer.client.id",
    "ssl.keystore.location", "ssl.certificate.location"};
constexpr std::string_view identity_options[] = {"username",           "password",       "awsRoleArn", "awsProfileName",
                                                 "awsRoleAccessKeyId", "keyTab",         "useKeyTab",  "principal",
                                                 "ticketCache",        "useTicketCache", "clientId",   "clientSecret"};

// Empty if the text looks like a value. Each pattern is narrow enough that a random password practically never has it.
std::string value_typo(const std::string& text, const config::Property& line) {
  struct Pattern {
    boost::regex expression;
    bool concerns_jaas;  // whose quotes show where a value ends
    const char* message;
  };
  static const Pattern patterns[] = {
      {boost::regex(R"(\$\{[\w.-]+:[^}]*\})"), true,
       "has a variable that is not replaced: declare its provider in config.providers, and its class in "
       "config.providers.NAME.class"},
      {boost::regex(R"(^\$\{[\w.:/ -]+$)"), true, "has a variable without its closing brace"},
      {boost::regex(
           R"(^(\$|\{[$a-z]+:)[\w.:/ ${(-]+[})]+$|^\{\{.*\}\}$|^\$[A-Z_]{2,}$|^\$[A-Z]+_[A-Z0-9_]+$|^<[\w .:/#-]+>$|^%[A-Z_]+%$)"),
       true, "is a placeholder: write the value, or ${PROVIDER:KEY} with config.providers"},
      {boost::regex(R"(^".*"$|^'.*'$)"), false, "has quotes, which would be part of it: remove them"},
      {boost::regex("^\xe2\x80[\x9c\x9d].*\xe2\x80\x9d$"), true, "has typographic quotes, which would be part of it"},
      {boost::regex(R"(^#\s|\s(#|//|;))"), false,
       "has a comment, which would be part of it: move that to a line of its own"},
      {boost::regex(R"((sasl|ssl|security|config|bootstrap|client|group)\.[a-z.]+ ?=|\b(password|username)=)"), true,
       "runs into the next setting: check its line's end and its quotes"}};
  constexpr std::size_t size_max = 1024;  // certificates and tokens are longer
  for (const auto& [expression, concerns_jaas, message] : patterns) {
    if (text.size() > size_max || (!concerns_jaas && line.key == "sasl.jaas.config")) continue;
    // A provider's value is never a typo, so any secret can be given in that way.
    if (boost::smatch match;
        boost::regex_search(text, match, expression) && line.written.find(match.str()) != std::string::npos)
      return message;
  }
  return "";
}

// Text around a variable changes a value that nobody sees.
std::string variable_typo(const config::Property& property) {
  static const boost::regex padded(R"x(="( +\$\{[^}]+\} *|\$\{[^}]+\} +)")x"), quoted(R"(^["']\$\{[^}]+\}["'] *$)");
  if (!property.key.starts_with("sasl.") || !property.written.contains("${")) return "";
  return boost::regex_search(property.written, property.key == "sasl.jaas.config" ? padded : quoted)
             ? "the quotes or spaces around a variable would be part of its value: remove them"
             : "";
}

std::string choice_typo(const std::string& key, const std::string& value) {
  constexpr std::string_view protocols[] = {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"};
  constexpr std::string_view mechanisms[] = {"PLAIN",       "SCRAM-SHA-256", "SCRAM-SHA-512",
                                             "OAUTHBEARER", "GSSAPI",        "AWS_MSK_IAM"};
  if (key == "security.protocol" && !std::ranges::contains(protocols, boost::to_upper_copy(value)))
    return fmt::format("{} must be one of {}, in capitals and without quotes", key, fmt::join(protocols, ", "));
  if (key.starts_with("sasl.mechanism") && !value.empty() && !std::ranges::contains(mechanisms, value))
    return fmt::format("{} must be one of {}, in capitals and without quotes", key, fmt::join(mechanisms, ", "));
  return "";
}

std::string jaas_typo(const std::string& text) {
  const auto entry = config::parse_jaas(text);
  if (!entry) return "sasl.jaas.config " + entry.error();
  for (const auto& option : entry->options) {
    const auto& name = option.first;
    const auto meant = config::closest_spelling(name, identity_options, typo_edits_max);
    if (meant && !name.starts_with('#') && !entry->options.contains(std::string(*meant)))
      return fmt::format("sasl.jaas.config has an unknown option: did you mean {}?", *meant);
  }
  return "";
}

// Unknown keys are ignored, and so is one that a space or a missing equals sign has cut in the wrong place.
std::string key_typo(const config::Property& property, const config::ClientFile& file, const auth::Settings& settings) {
  if (auth::is_supported_property(property.key) || property.key.starts_with("config.providers")) return "";
  const auto line = boost::to_lower_copy(property.key + (property.is_simple ? "=" : "") + property.written);
  auto meant =
      config::closest_spelling(std::string_view(line).substr(0, line.find('=')), identity_keys, typo_edits_max);
  for (const auto key : identity_keys)
    if (!meant && property.written.find(std::string(key) + "=") != std::string::npos) meant = key;
  if (!meant || file.find(*meant) != nullptr || (meant->starts_with("sasl.") && settings.has(std::string(*meant))))
    return "";
  return fmt::format("this line would be ignored: did you mean {}?", *meant);
}

}  // namespace

std::vector<Typo> find_typos(const config::ClientFile& file, const config::Cluster& settings) {
  const auth::Settings translated(settings);
  std::vector<Typo> typos;
  for (const auto& property : file.properties) {
    typos.push_back({property.line, variable_typo(property)});
    if (property.key != "sasl.jaas.config")
      typos.push_back({property.line, key_typo(property, file, translated)});
    else if (!property.value.empty())
      typos.push_back({property.line, jaas_typo(property.value)});
  }
  for (std::size_t index = 0; index < settings.client.size(); ++index) {
    const auto& [key, value] = settings.client[index];
    auto message = choice_typo(key, value);
    const auto line = std::ranges::find(file.properties, settings.client_places[index].line, &config::Property::line);
    if (line == file.properties.end()) continue;
    if (const auto typo = key.starts_with("sasl.") ? value_typo(value, *line) : ""; !typo.empty())
      message =
          fmt::format("the value for {} {}. If that is the real value, read it through a config provider", key, typo);
    typos.push_back({line->line, message});
  }
  std::erase_if(typos, [](const Typo& typo) { return typo.message.empty(); });
  return typos;
}

bool is_password_withdrawn(const config::ClientFile& file) {
  static const boost::regex pattern(
      R"((^|\s)(#|//|;)[ =]*(sasl\.)?password ?=|(^sasl\.|\s)password=(""|'')? *(;? *$|#\s))");
  return std::ranges::any_of(file.properties, [](const config::Property& one) {
    return boost::regex_search(one.key + "=" + one.written, pattern);
  });
}

}  // namespace proxy
