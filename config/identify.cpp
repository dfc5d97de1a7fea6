#include "config/identify.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <expected>
#include <system_error>

#include "config/fingerprint.hpp"

namespace config {
namespace {

Parsed<std::string> parse_folder(std::string_view text) {
  std::string path(text);
  const int folder = open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (folder < 0) return std::unexpected("cannot be read as a folder: " + std::generic_category().message(errno));
  close(folder);
  return path;
}

void read_folder(Reader& reader, const YamlNode& node, std::vector<Word>& folders) {
  if (auto folder = reader.read(node, parse_folder))
    folders.push_back({std::move(folder->value), in_quotes(folder->text.written), node.place});
}

void read_passwords(Reader& reader, const Entry& entry, const Source& source, Identify& identify) {
  if (entry.value->kind == YamlNode::Kind::text) {
    read_folder(reader, *entry.value, identify.passwords);
  } else if (reader.expect(*entry.value, YamlNode::Kind::list)) {
    if (entry.value->items.empty()) reader.complain(entry.value->place, "expected at least one folder");
    for (const YamlNodePtr& item : entry.value->items) read_folder(reader, *item, identify.passwords);
  }
  if (!source.tls)
    reader.warn(entry.key->place, "without 'tls' on this listener, passwords of PLAIN cross the network as text");
}

// The forms that tools print by default would never match.
bool is_rfc_2253(std::string_view subject) {
  for (std::size_t i = 0; i + 1 < subject.size(); ++i) {
    if (subject[i] == '\\')
      ++i;
    else if (subject[i + 1] == ' ' && (subject[i] == ',' || subject[i] == '='))
      return false;
  }
  return subject.contains('=') && !subject.starts_with('/');
}

void read_subjects(Reader& reader, const Entry& entry, const Source& source, Identify& identify) {
  const Section section(reader, *entry.value);
  for (const auto& [key, value] : section.entries()) {
    constexpr std::string_view printed_prefix = "subject=";
    const auto subject = key->text.substr(key->text.starts_with(printed_prefix) ? printed_prefix.size() : 0);
    if (!is_rfc_2253(subject))
      reader.complain(key->place, in_quotes(key->text) +
                                      " is not a subject like \"CN=billing,O=Acme\": copy it from `openssl x509 -noout "
                                      "-subject -nameopt RFC2253,-esc_msb`");
    if (auto user = reader.read(*value, parse_user_name)) identify.subjects[subject] = std::move(user->value);
  }
  if (!source.tls || source.tls->client_ca_file.empty())
    reader.complain(entry.key->place, "'subjects' needs 'tls.client_ca_file', which verifies the certificates");
}

}  // namespace

Parsed<std::string> parse_user_name(std::string_view text) {
  if (text.starts_with('.')) return std::unexpected("must not begin with a dot");
  return parse_name(text, 64);
}

Identify read_identify(Reader& reader, const Entry& entry, const Source& source) {
  Identify identify;
  identify.place = entry.key->place;
  identify.fingerprint = fingerprint(reader, *entry.value, NamedFiles::left_out);
  const Section section(reader, *entry.value, identify.place, {"passwords", "subjects", "everyone"});
  if (section.entries().size() != 1)
    reader.complain(identify.place, "'identify' needs exactly one of 'passwords', 'subjects' and 'everyone'");
  if (const Entry* passwords = section.find("passwords")) read_passwords(reader, *passwords, source, identify);
  if (const Entry* subjects = section.find("subjects")) read_subjects(reader, *subjects, source, identify);
  if (section.read("everyone", identify.everyone, parse_user_name) && source.allow_clients.empty())
    reader.complain(section.find("everyone")->key->place,
                    "whoever reaches this listener would act as that user: name the clients in 'allow_clients'");
  if (source.destination_certificate)
    reader.complain(source.destination_certificate_place,
                    "'destination_certificate' cannot stand beside 'identify': name a keystore in each user's file");
  return identify;
}

void read_logins(Reader& reader, const Section& section, Destination& cluster) {
  const Entry* entry = section.find("logins");
  if (entry == nullptr) return;
  std::vector<Word> folders;
  read_folder(reader, *entry->value, folders);
  cluster.logins = folders.empty() ? Word{"", "", entry->value->place} : folders.front();
}

void check_logins(Reader& reader, const Config& config) {
  for (const auto* cluster : clusters_of(config)) {
    const bool has_logins = cluster->logins.place.line > 0;
    const auto key = cluster->client_key.substr(0, cluster->client_key.rfind('.')) + ".logins";
    for (const auto& source : config.sources)
      if (source.identify && !has_logins)
        reader.complain(source.identify->place,
                        "'identify' needs '" + key + "': a folder with a client file for each user");
    if (has_logins && !identifies_clients(config))
      reader.warn(cluster->logins.place, "'" + key + "' is not used, because no source has 'identify'");
  }
}

bool identifies_clients(const Config& config) {
  return std::ranges::any_of(config.sources, [](const Source& source) { return source.identify.has_value(); });
}

bool passes_logins_through(const Config& config) {
  return std::ranges::any_of(config.sources, [](const Source& source) { return !source.identify; });
}

}  // namespace config
