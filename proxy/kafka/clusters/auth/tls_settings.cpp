#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <set>

#include "config/client_file.hpp"
#include "proxy/kafka/clusters/auth/key_store.hpp"
#include "proxy/kafka/clusters/auth/settings.hpp"

namespace proxy::auth {
namespace {

// librdkafka has no setting for the TLS version. Without a pre-shared key, this list leaves TLS 1.2 no cipher.
constexpr const char* no_tls12_ciphers = "PSK-AES256-GCM-SHA384";

// Decodes the file of `STORE.location`. Nothing if there is none or if it is PEM, which OpenSSL reads itself.
Result<std::optional<KeyStore>> read_binary_store(const Settings& settings, const std::string& store,
                                                  const std::optional<std::string>& key_password) {
  const auto type = boost::to_upper_copy(settings.get(store + ".type"));
  if (!type.empty() && type != "JKS" && type != "PKCS12" && type != "PEM")
    return failure("{}.type must be JKS, PKCS12 or PEM: convert the store with keytool -importkeystore", store);
  const auto path = settings.get(store + ".location");
  if (path.empty()) return std::optional<KeyStore>();
  const auto bytes = config::read_small_file(path);
  // The name is left out until it proves to be one: a stray continuation can append the password to it.
  if (!bytes) return failure("the file of {}.location {}", store, bytes.error());
  if (is_pem(*bytes)) return std::optional<KeyStore>();
  auto decoded = decode_key_store(*bytes, settings.get(store + ".password"), key_password);
  if (!decoded) return failure("{}.location: {} {}", store, path, decoded.error().reason);
  if (key_password && decoded->key.empty()) return failure("{}.location: {} has no private key", store, path);
  if (decoded->certificates.empty()) return failure("{}.location: {} has no certificate", store, path);
  return std::optional(std::move(*decoded));
}

Result<> read_identity(const Settings& settings, ClientTls& tls) {
  auto& files = tls.certificate;
  files.key_password = settings.get("ssl.key.password", files.key_password);
  const auto password = files.key_password.empty() ? settings.get("ssl.keystore.password") : files.key_password;
  const auto store = read_binary_store(settings, "ssl.keystore", password);
  if (!store) return store.error();
  if (*store) {
    tls.chain_pem = (*store)->chain;
    tls.key_pem = (*store)->key;
  } else {
    files.cert_file = settings.get("ssl.certificate.location", settings.get("ssl.keystore.location", files.cert_file));
    files.key_file = settings.get("ssl.key.location", settings.get("ssl.keystore.location", files.key_file));
    tls.chain_pem = reflow_pem(settings.get("ssl.certificate.pem", settings.get("ssl.keystore.certificate.chain")));
    tls.key_pem = reflow_pem(settings.get("ssl.key.pem", settings.get("ssl.keystore.key")));
  }
  if (!tls.chain_pem.empty()) files.cert_file.clear();
  if (!tls.key_pem.empty()) files.key_file.clear();
  if (is_pem(files.key_file) || is_pem(files.cert_file))
    return Failure{"a location holds PEM text instead of a file name: use ssl.key.pem and ssl.certificate.pem"};
  return {};
}

// Accepts Java's list of standard names, or OpenSSL's syntax as librdkafka does.
Result<> read_ciphers(const Settings& settings, ClientTls& tls) {
  const auto text = settings.get("ssl.cipher.suites");
  if (!text.starts_with("TLS_") || text.contains(':')) {
    tls.cipher_list = text;
    return {};
  }
  std::set<std::string> tls13_suites;
  for (const auto& suite : settings.list("ssl.cipher.suites")) {
    const std::string name = OPENSSL_cipher_name(suite.c_str());
    if (name == "(NONE)") return Failure{"ssl.cipher.suites has an unknown name: see `openssl ciphers -stdname`"};
    if (name.starts_with("TLS_"))
      tls13_suites.insert(name);
    else
      tls.cipher_list += (tls.cipher_list.empty() ? "" : ":") + name;
  }
  const std::set<std::string> defaults{"TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384",
                                       "TLS_CHACHA20_POLY1305_SHA256"};
  if (!tls13_suites.empty() && !std::ranges::includes(tls13_suites, defaults))
    return Failure{
        "ssl.cipher.suites cannot restrict the suites of TLS 1.3: remove them here, and set Ciphersuites in "
        "openssl.cnf"};
  if (tls.cipher_list.empty()) tls.cipher_list = no_tls12_ciphers;
  return {};
}

Result<> read_versions(const Settings& settings, ClientTls& tls) {
  const auto newest = boost::to_lower_copy(settings.get("ssl.protocol", "TLS"));
  const std::set<std::string> protocols{"default", "ssl", "tls", "tlsv1.2", "tlsv1.3"};
  if (!protocols.contains(newest)) return Failure{"ssl.protocol must be TLS, TLSv1.2 or TLSv1.3"};
  const auto enabled = settings.list("ssl.enabled.protocols");
  if (enabled.empty() || std::ranges::contains(enabled, "TLSv1.2")) return {};
  if (!std::ranges::contains(enabled, "TLSv1.3"))
    return Failure{"ssl.enabled.protocols must include TLSv1.2 or TLSv1.3"};
  tls.terms.min_version = config::TlsVersion::v1_3;
  tls.cipher_list = no_tls12_ciphers;
  return {};
}

}  // namespace

Result<> read_trust(const Settings& settings, const std::string& prefix, ClientTls& tls) {
  const auto truststore = prefix + ".truststore";
  const auto store = read_binary_store(settings, truststore, std::nullopt);
  if (!store) return store.error();
  if (settings.has(truststore + ".location") || settings.has(truststore + ".certificates"))
    tls.ca_file = *store ? "" : settings.get(truststore + ".location");
  tls.ca_file = settings.get(prefix + ".ca.location", tls.ca_file);
  if (tls.ca_file == "probe") tls.ca_file.clear();  // librdkafka's word for the system's CAs
  tls.ca_pem = reflow_pem(settings.get(prefix + ".ca.pem", settings.get(truststore + ".certificates")));
  if (*store) tls.ca_pem += (*store)->certificates;
  return {};
}

Result<> read_tls(const Settings& settings, Security& security) {
  auto& tls = *security.tls;
  if (auto read = read_trust(settings, "ssl", tls); !read) return read;
  for (const auto part : {read_identity, read_ciphers, read_versions})
    if (auto read = part(settings, tls); !read) return read;
  if (tls.ca_file.empty() && tls.ca_pem.empty()) tls.ca_file = relocated_ca_bundle();
  tls.checks_host = boost::to_lower_copy(settings.get("ssl.endpoint.identification.algorithm")) != "none";
  tls.checks_certificate = settings.flag("enable.ssl.certificate.verification", true);
  tls.crl_file = settings.get("ssl.crl.location");
  tls.curves = settings.get("ssl.curves.list");
  tls.signature_algorithms = settings.get("ssl.sigalgs.list");

  const auto pass = [&](const char* name, const std::string& value) {
    if (!value.empty()) security.librdkafka[name] = value;
  };
  pass("ssl.ca.location", tls.ca_file);
  pass("ssl.ca.pem", tls.ca_pem);
  pass("ssl.certificate.location", tls.certificate.cert_file);
  pass("ssl.certificate.pem", tls.chain_pem);
  pass("ssl.key.location", tls.certificate.key_file);
  pass("ssl.key.pem", tls.key_pem);
  pass("ssl.key.password", tls.certificate.key_password);
  pass("ssl.cipher.suites", tls.cipher_list);
  return {};
}

}  // namespace proxy::auth
