#include "config/conversion/connection.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include <ranges>

#include "config/parse.hpp"

namespace config::conversion {
namespace {

constexpr std::string_view file_provider = "org.apache.kafka.common.config.provider.FileConfigProvider",
                           directory_provider = "org.apache.kafka.common.config.provider.DirectoryConfigProvider",
                           environment_provider = "org.apache.kafka.common.config.provider.EnvVarConfigProvider";

// `${PROVIDER:TARGET}` in a value.
struct ProviderReference {
  std::size_t begin = 0, end = 0;
  std::string provider, target;
};

std::optional<ProviderReference> find_reference(const std::string& text, std::size_t from) {
  const auto begin = text.find("${", from), close = text.find('}', begin);
  if (close == std::string::npos) return std::nullopt;
  const auto inner = text.substr(begin + 2, close - begin - 2);
  const auto colon = std::min(inner.find(':'), inner.size());
  return ProviderReference{begin, close + 1, inner.substr(0, colon), inner.substr(std::min(colon + 1, inner.size()))};
}

bool is_environment_name(std::string_view name) {
  return !name.empty() && std::isdigit(static_cast<unsigned char>(name[0])) == 0 &&
         std::ranges::all_of(name, [](unsigned char c) { return std::isalnum(c) != 0 || c == '_'; });
}

bool is_property_name(std::string_view key) {
  constexpr std::size_t size_max = 200;
  return parse_name(key, size_max).has_value();
}

class ConnectionConverter {
 public:
  ConnectionConverter(const Connector& connector, Ledger& ledger) : connector_(connector), ledger_(ledger) {}

  // An earlier prefix beats a later one.
  Connection convert(std::initializer_list<std::string_view> prefixes, const std::string& side) {
    std::map<std::string, Setting*> chosen;
    for (const auto prefix : prefixes) {
      for (const auto& [key, setting] : connector_.settings) {
        if (!key.starts_with(prefix) || !is_connection_key(key.substr(prefix.size()))) continue;
        if (!chosen.try_emplace(key.substr(prefix.size()), setting).second) setting->ignore(overridden_reason);
      }
    }
    if (!chosen.contains("bootstrap.servers"))
      ledger_.add_unwritten(connector_.declaration->place, "bootstrap.servers")
          .refuse(fmt::format("The flow's {} cluster has no address. Add it.", side));
    for (const auto& [key, setting] : chosen) {
      if (key == "bootstrap.servers")
        convert_servers(*setting);
      else
        convert_security(key, *setting);
    }
    return connection_;
  }

 private:
  // Empty unless it is one of Kafka's. A worker's file declares the providers of connectors and is not read, so the
  // customary names and Strimzi's need no declaration.
  std::string_view provider_class(const std::string& name) const {
    if (!is_property_name(name)) return {};
    if (auto* declared = connector_.find("config.providers." + name + ".class")) {
      for (const auto known : {file_provider, directory_provider, environment_provider})
        if (names_class(declared->value, known)) return known;
      return {};
    }
    if (name == "file" || name == "strimzifile") return file_provider;
    if (name == "env" || name == "strimzienv") return environment_provider;
    if (name == "dir" || name == "directory" || name == "strimzidir" || name == secret_provider)
      return directory_provider;
    return {};
  }

  void convert_servers(Setting& setting) {
    setting.is_known = true;
    for (auto server : split_at_commas(setting.value)) {
      // Kafka's clients ignore a scheme, whereas mirrorpid would compare it with security.protocol.
      if (const auto scheme = server.find("://"); scheme != std::string::npos) server.erase(0, scheme + 3);
      std::string converted, literal;
      std::size_t end = 0;
      for (auto found = find_reference(server, 0); found; found = find_reference(server, end)) {
        if (provider_class(found->provider) != environment_provider || !is_environment_name(found->target))
          return setting.refuse(placeholder_reason);
        const auto before = server.substr(end, found->begin - end);
        literal += before;
        converted += fmt::format("{}${{{}}}", before, found->target);
        end = found->end;
      }
      literal += server.substr(end);
      if (literal.find_first_of("${") != std::string::npos) return setting.refuse(placeholder_reason);
      if (const auto address = parse_host_port(server); end == 0 && !address)
        return setting.refuse("An address " + address.error() + ".");
      if (std::ranges::any_of(literal, [](unsigned char c) { return c <= ' ' || c > '~'; }))
        return setting.refuse("An address has a space or a character that is not ASCII.");
      if (end > 0) ledger_.note("An address is read from an environment variable, which mirrorpid needs too.");
      connection_.servers.push_back(converted + server.substr(end));
    }
    if (setting.expect_single() && connection_.servers.empty()) setting.refuse("The value has no address. Add one.");
    setting.carry("It becomes `bootstrap_servers`.");
  }

  void convert_security(const std::string& key, Setting& setting) {
    if (!setting.expect_single()) return;
    // For this key alone, an empty value differs from none: it turns the check of host names off.
    if (key == "ssl.endpoint.identification.algorithm")
      setting.is_known = true;
    else if (setting.value.empty())
      return setting.ignore("It has no value.");
    if (!is_property_name(key)) return setting.refuse("The key has a character that no key of Kafka has. Correct it.");
    // A password may have a `$`, so only complete placeholders count here.
    if (setting.value.find("}}", setting.value.find("{{")) != std::string::npos ||
        (key == "security.protocol" && setting.value.starts_with('$') && !setting.value.starts_with("${")))
      return setting.refuse(placeholder_reason);
    for (auto found = find_reference(setting.value, 0); found; found = find_reference(setting.value, found->end))
      if (!keep_reference(*found)) return setting.refuse(placeholder_reason);
    connection_.client[key] = setting.value;
    setting.carry("It is in the cluster's client file.");
  }

  // Declares the reference's provider in the client file. False if mirrorpid could not resolve the reference.
  bool keep_reference(const ProviderReference& reference) {
    const auto type = provider_class(reference.provider);
    const auto colon = reference.target.find(':');
    if (type.empty() || reference.target.empty() || reference.target.find_first_of("=\"'${") != std::string::npos ||
        (type != environment_provider && colon == std::string::npos))
      return false;
    if (reference.provider == secret_provider)
      connection_.secret_files.insert(std::string(reference.target).replace(colon, 1, "/"));
    else
      ledger_.note("A client file refers to a config provider's files or variables, which mirrorpid needs too.");

    const auto prefix = "config.providers." + reference.provider + ".";
    if (!connection_.client.try_emplace(prefix + "class", type).second) return true;
    auto& names = connection_.client["config.providers"];
    names += (names.empty() ? "" : ",") + reference.provider;
    for (const auto& key : {std::string("config.providers"), prefix + "class", prefix + "param.allowed.paths",
                            prefix + "param.allowlist.pattern"}) {
      auto* setting = connector_.find(key);
      if (setting == nullptr || !setting->expect_literal()) continue;
      connection_.client.try_emplace(key, setting->value);
      setting->carry("It is in the client files that use the provider.");
    }
    return true;
  }

  const Connector& connector_;
  Ledger& ledger_;
  Connection connection_;
};

}  // namespace

bool Connection::agrees_with(const Connection& other) const {
  return client == other.client && std::ranges::to<std::set>(servers) == std::ranges::to<std::set>(other.servers);
}

Connection convert_source(const Connector& connector, Ledger& ledger) {
  return ConnectionConverter(connector, ledger).convert({"source.consumer.", "consumer.", "source.cluster."}, "source");
}

Connection convert_destination(const Connector& connector, Ledger& ledger) {
  return ConnectionConverter(connector, ledger).convert({"producer.override.", "target.cluster."}, "target");
}

}  // namespace config::conversion
