#include "config/tls.hpp"

#include <cstdio>
#include <expected>
#include <memory>

namespace config {

namespace {

// The first line of a file, as `openssl -passin file:` takes it.
Parsed<std::string> parse_password_file(std::string_view text) {
  auto path = parse_readable_file(text);
  if (!path) return path;
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path->c_str(), "rb"), std::fclose);
  constexpr std::size_t size_max = 1024;  // OpenSSL takes no longer ones
  std::string line(size_max, '\0');
  line.resize(file ? std::fread(line.data(), 1, line.size(), file.get()) : 0);
  line.resize(std::min(line.size(), line.find_first_of("\r\n")));
  if (line.empty()) return std::unexpected("has no password in its first line");
  return line;
}

void read_certificate(Reader& reader, const Section& section, Certificate& certificate) {
  section.read("cert_file", certificate.cert_file, parse_readable_file);
  section.read("key_file", certificate.key_file, parse_readable_file);
  section.read("key_password", certificate.key_password, parse_not_empty);
  const Entry* file = section.find("key_password_file");
  if (file && section.find("key_password"))
    reader.complain(file->key->place, "'key_password_file' cannot stand beside 'key_password'");
  else
    section.read("key_password_file", certificate.key_password, parse_password_file);
}

void read_terms(Reader& reader, const Section& section, TlsTerms& terms) {
  section.read("min_version", terms.min_version, [](std::string_view text) {
    if (is_same_word(text.substr(0, 4), "TLSv")) text.remove_prefix(4);
    return parse_choice<TlsVersion>(text, {{"1.2", TlsVersion::v1_2}, {"1.3", TlsVersion::v1_3}});
  });
  const Entry* ciphers = section.find("ciphers");
  if (!ciphers || !reader.expect(*ciphers->value, YamlNode::Kind::list)) return;
  if (ciphers->value->items.empty()) reader.complain(ciphers->value->place, "expected at least one cipher");
  constexpr std::size_t cipher_size_max = 64;
  for (const YamlNodePtr& item : ciphers->value->items)
    if (auto cipher = reader.read(*item, [](std::string_view text) { return parse_name(text, cipher_size_max); }))
      terms.ciphers.push_back(std::move(cipher->value));
}

// A host name; "*." before it stands for any one label.
Parsed<std::string> parse_server_name(std::string_view text) {
  constexpr std::size_t host_name_size_max = 253;
  const auto host = text.starts_with("*.") ? text.substr(2) : text;
  if (!parse_name(host, host_name_size_max))
    return std::unexpected("is no host name: write one like mirrorpid.example or *.mirrorpid.example");
  return std::string(text);
}

}  // namespace

DestinationTls read_destination_tls(Reader& reader, const Entry& entry) {
  DestinationTls tls;
  tls.place = entry.key->place;
  const Section section(reader, *entry.value, tls.place,
                        {"ca_file", "cert_file", "key_file", "key_password", "key_password_file", "min_version",
                         "ciphers", "server_name", "lend_certificate"});
  section.read("ca_file", tls.ca_file, parse_readable_file);
  read_certificate(reader, section, tls.certificate);
  read_terms(reader, section, tls.terms);
  section.read("server_name", tls.server_name, parse_not_empty);
  section.read("lend_certificate", tls.lend_certificate, parse_boolean);

  if (section.find("cert_file") && !section.find("key_file")) section.require("key_file");
  if (section.find("key_file") && !section.find("cert_file")) section.require("cert_file");
  return tls;
}

ListenerTls read_listener_tls(Reader& reader, const Entry& entry) {
  ListenerTls tls;
  tls.place = entry.key->place;
  const Section section(reader, *entry.value, tls.place,
                        {"cert_file", "key_file", "key_password", "key_password_file", "min_version", "ciphers",
                         "client_ca_file", "server_names"});
  section.require("cert_file");
  section.require("key_file");
  read_certificate(reader, section, tls.certificate);
  read_terms(reader, section, tls.terms);
  section.read("client_ca_file", tls.client_ca_file, parse_readable_file);
  const Entry* names = section.find("server_names");
  if (!names || !reader.expect(*names->value, YamlNode::Kind::list)) return tls;
  if (names->value->items.empty()) reader.complain(names->value->place, "expected at least one host name");
  for (const YamlNodePtr& item : names->value->items)
    if (auto name = reader.read(*item, parse_server_name)) {
      if (name->value.find('.') == std::string::npos)
        reader.warn(item->place, "Java clients send no server name without a dot, so by this one they cannot connect");
      tls.server_name_places.push_back(item->place);
      tls.server_names.push_back(std::move(name->value));
    }
  return tls;
}

Certificate read_certificate(Reader& reader, const Entry& entry) {
  Certificate certificate;
  const Section section(reader, *entry.value, entry.key->place,
                        {"cert_file", "key_file", "key_password", "key_password_file"});
  section.require("cert_file");
  section.require("key_file");
  read_certificate(reader, section, certificate);
  return certificate;
}

}  // namespace config
