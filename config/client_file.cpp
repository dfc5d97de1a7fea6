#include "config/client_file.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <expected>
#include <fstream>
#include <set>
#include <system_error>

#include "config/config_providers.hpp"

namespace config {
namespace {

// Keys that only librdkafka knows. Its tools read their values without unescaping them.
bool is_librdkafka_text(std::string_view key) {
  constexpr std::string_view keys[] = {"sasl.username",
                                       "sasl.password",
                                       "sasl.kerberos.keytab",
                                       "sasl.kerberos.principal",
                                       "sasl.oauthbearer.client.id",
                                       "sasl.oauthbearer.client.secret",
                                       "sasl.oauthbearer.extensions",
                                       "ssl.ca.location",
                                       "ssl.certificate.location",
                                       "ssl.key.location"};
  return std::ranges::contains(keys, key);
}

// Both clients know the two passwords, so the other keys decide how those are read.
IsVerbatim verbatim_keys(const ClientFile& file) {
  const bool is_kcat =
      std::ranges::any_of(file.properties, [](const Property& property) { return is_librdkafka_text(property.key); });
  const bool has_java_key = !is_kcat && (file.find("ssl.keystore.password") || file.find("ssl.keystore.key"));
  return [=](std::string_view key) {
    if (key == "ssl.keystore.password") return is_kcat;
    if (key == "ssl.key.password") return !has_java_key;
    return is_librdkafka_text(key);
  };
}

ClientFile unreadable(const std::string& path, const std::string& problem) {
  return {{}, {Problem{{path, 0, 0}, problem}}, {}};
}

}  // namespace

Parsed<std::string> read_file_start(const std::string& path, std::size_t size_max) {
  std::ifstream file(path, std::ios::binary);
  if (!file) return std::unexpected(unreadable_file_problem(errno));
  // In pieces, because a service reads its users' files every second.
  std::string text;
  for (std::array<char, 4096> piece{}; file && text.size() <= size_max;)
    text.append(piece.data(), static_cast<std::size_t>(file.read(piece.data(), piece.size()).gcount()));
  if (file.bad()) return std::unexpected(unreadable_file_problem(errno));
  return text;
}

Parsed<std::string> read_small_file(const std::string& path) {
  auto text = read_file_start(path, properties_size_max);
  if (text && text->size() > properties_size_max) return std::unexpected("is larger than 1 MiB");
  return text;
}

const Property* ClientFile::find(std::string_view key) const {
  const auto property = std::ranges::find(properties, key, &Property::key);
  return property == properties.end() ? nullptr : &*property;
}

std::string ClientFile::value(std::string_view key) const {
  const auto* property = find(key);
  return property ? property->value : "";
}

ClientFile parse_client_file(std::string_view text, const std::string& path, const Environment& environment,
                             const ReadFile& read_file) {
  auto parsed = parse_properties(text, is_librdkafka_text);
  if (parsed) parsed = parse_properties(text, verbatim_keys({*parsed, {}, {}}));
  if (!parsed) return unreadable(path, parsed.error());

  ClientFile file;
  std::set<std::string> keys;
  for (auto property = parsed->rbegin(); property != parsed->rend(); ++property)
    if (keys.insert(property->key).second) file.properties.push_back(std::move(*property));
  std::ranges::reverse(file.properties);
  resolve_config_providers(file, path, environment, read_file);
  for (auto& property : file.properties) property.value = trim_value(property.value);
  return file;
}

ClientFile read_client_file(const std::string& path, const Environment& environment) {
  const auto text = read_small_file(path);
  if (!text) return unreadable(path, text.error());
  return parse_client_file(*text, path, environment, read_small_file);
}

}  // namespace config
