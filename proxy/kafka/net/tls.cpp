#include "proxy/kafka/net/tls.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/err.h>

#include <algorithm>
#include <boost/algorithm/string/predicate.hpp>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string_view>
#include <vector>

namespace proxy {
namespace {

using Names = std::vector<std::string>;

Failure cannot_use(const std::string& what, const std::string& file) {
  const char* reason = ERR_reason_error_string(ERR_peek_last_error());
  ERR_clear_error();
  return {what + " " + file + ": " + (reason ? reason : "unreadable")};
}

TlsContext make(const SSL_METHOD* method) {
  TlsContext context(SSL_CTX_new(method));
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  // Clients that close without a goodbye are Kafka's custom; no answer of ours depends on its end.
  SSL_CTX_set_options(context.get(), SSL_OP_IGNORE_UNEXPECTED_EOF | SSL_OP_NO_RENEGOTIATION);
  return context;
}

bool is_encrypted(const std::string& key_file) {
  std::ifstream file(key_file);
  const std::string text{std::istreambuf_iterator<char>(file), {}};
  return text.find("ENCRYPTED") != std::string::npos;  // in the first line, or below it
}

// Without it OpenSSL would ask on the terminal.
int give_password(char* buffer, int size, int /*is_writing*/, void* password) {
  const auto& text = *static_cast<const std::string*>(password);
  return static_cast<int>(text.copy(buffer, static_cast<std::size_t>(size)));
}

using Bio = std::unique_ptr<BIO, int (*)(BIO*)>;

Bio open_text(const std::string& text) {
  return {BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), BIO_free};
}

// False if the text has no certificate or a broken one, or if `use` fails.
bool for_each_certificate(const std::string& pem, const auto& use) {
  const auto in = open_text(pem);
  std::string no_password;
  int count = 0;
  while (X509* certificate = PEM_read_bio_X509(in.get(), nullptr, give_password, &no_password)) {
    const bool is_used = use(certificate, count++) == 1;
    X509_free(certificate);
    if (!is_used) return false;
  }
  if (count == 0 || ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) return false;
  ERR_clear_error();
  return true;
}

Result<> use_key_text(SSL_CTX* context, const std::string& pem, std::string password) {
  EVP_PKEY* key = PEM_read_bio_PrivateKey(open_text(pem).get(), nullptr, give_password, &password);
  ERR_clear_error();
  if (key == nullptr) return Failure{"the client key is not valid PEM, or ssl.key.password is wrong"};
  const bool is_used = SSL_CTX_use_PrivateKey(context, key) == 1 && SSL_CTX_check_private_key(context) == 1;
  EVP_PKEY_free(key);
  if (!is_used) return cannot_use("the client key", "does not match its certificate");
  return {};
}

Result<> use_certificate(SSL_CTX* context, const config::Certificate& certificate, const std::string& chain_pem = {},
                         const std::string& key_pem = {}) {
  const auto& [cert_file, key_file, password] = certificate;
  const auto add = [&](X509* link, int index) {
    return index == 0 ? SSL_CTX_use_certificate(context, link) : SSL_CTX_add1_chain_cert(context, link);
  };
  if (chain_pem.empty() && SSL_CTX_use_certificate_chain_file(context, cert_file.c_str()) != 1)
    return cannot_use("certificate", cert_file);
  if (!chain_pem.empty() && !for_each_certificate(chain_pem, add)) return cannot_use("the client certificate", "chain");
  if (!key_pem.empty()) return use_key_text(context, key_pem, password);
  SSL_CTX_set_default_passwd_cb(context, give_password);
  SSL_CTX_set_default_passwd_cb_userdata(context, const_cast<std::string*>(&password));
  const bool is_used = SSL_CTX_use_PrivateKey_file(context, key_file.c_str(), SSL_FILETYPE_PEM) == 1;
  SSL_CTX_set_default_passwd_cb_userdata(context, nullptr);
  if (!is_used && is_encrypted(key_file)) {
    ERR_clear_error();
    return failure("key {} is encrypted{}", key_file,
                   password.empty() ? ": give its `key_password`" : " with another password than the given one");
  }
  if (!is_used) return cannot_use("key", key_file);
  if (SSL_CTX_check_private_key(context) != 1)
    return cannot_use("the key does not belong to the certificate:", key_file);
  return {};
}

bool is_cipher(SSL_CTX* context, const std::string& name) {
  name.starts_with("TLS_") ? SSL_CTX_set_ciphersuites(context, name.c_str())
                           : SSL_CTX_set_cipher_list(context, name.c_str());
  ERR_clear_error();
  const auto* known = SSL_CTX_get_ciphers(context);
  for (int i = 0; i < sk_SSL_CIPHER_num(known); ++i)
    if (name == SSL_CIPHER_get_name(sk_SSL_CIPHER_value(known, i))) return true;
  return false;
}

// OpenSSL keeps those of TLS 1.3 apart, which all begin so. A version of which none is named is not spoken.
Result<> agree_to(SSL_CTX* context, const config::TlsTerms& terms) {
  const bool wants_1_3 = terms.min_version == config::TlsVersion::v1_3;
  if (wants_1_3) SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
  if (terms.ciphers.empty()) return {};
  Names suites, older;
  for (const auto& cipher : terms.ciphers) (cipher.starts_with("TLS_") ? suites : older).push_back(cipher);
  if (suites.empty() && wants_1_3) return failure("none of these ciphers is one of TLS 1.3");
  // Of a list OpenSSL leaves out what it does not know, in silence, and takes names of groups.
  for (std::size_t i = 0; i < terms.ciphers.size(); ++i)
    if (!is_cipher(context, terms.ciphers[i]))  // which may come from a variable, and is not shown
      return failure("OpenSSL knows no cipher by the name that stands at place {} of `ciphers`: see `openssl ciphers`",
                     i + 1);
  SSL_CTX_set_ciphersuites(context, fmt::format("{}", fmt::join(suites, ":")).c_str());
  if (suites.empty()) SSL_CTX_set_max_proto_version(context, TLS1_2_VERSION);
  if (older.empty()) SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
  if (!older.empty()) SSL_CTX_set_cipher_list(context, fmt::format("{}", fmt::join(older, ":")).c_str());
  return {};
}

// Where a context keeps the names that it serves.
int names_index() {
  static const int index = SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
  return index;
}

bool is_meant(const std::string& name, std::string_view asked) {
  if (!name.starts_with("*.")) return boost::algorithm::iequals(name, asked);
  const auto dot = asked.find('.');
  return dot != std::string_view::npos && dot > 0 && boost::algorithm::iequals(name.substr(2), asked.substr(dot + 1));
}

int accept_any_host(int is_valid, X509_STORE_CTX* context) {
  const int error = X509_STORE_CTX_get_error(context);
  return error == X509_V_ERR_HOSTNAME_MISMATCH || error == X509_V_ERR_IP_ADDRESS_MISMATCH ? 1 : is_valid;
}

// OpenSSL reports this error only for a chain that reaches a trusted certificate whose own issuer is unknown.
// X509_V_FLAG_PARTIAL_CHAIN would do, but librdkafka cannot set it, and both clients must trust the same brokers.
template <bool checks_host>
int accept_trusted_intermediate(int is_valid, X509_STORE_CTX* context) {
  if (X509_STORE_CTX_get_error(context) != X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT)
    return checks_host ? is_valid : accept_any_host(is_valid, context);
  X509_STORE_CTX_set_error(context, X509_V_OK);
  return 1;
}

Result<> verify_peers(SSL_CTX* context, const ClientTls& tls) {
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER,
                     tls.checks_host ? accept_trusted_intermediate<true> : accept_trusted_intermediate<false>);

  auto* store = SSL_CTX_get_cert_store(context);
  const auto trust = [&](X509* certificate, int) { return X509_STORE_add_cert(store, certificate); };
  if (!tls.ca_pem.empty() && !for_each_certificate(tls.ca_pem, trust)) return cannot_use("CA", "certificates");
  const auto location = tls.ca_file.empty() && tls.ca_pem.empty() ? relocated_ca_bundle() : tls.ca_file;
  if (location.empty() && tls.ca_pem.empty() && SSL_CTX_set_default_verify_paths(context) != 1)
    return cannot_use("CA", "certificates of the system");
  std::error_code ignored;
  const auto load = std::filesystem::is_directory(location, ignored) ? X509_STORE_load_path : X509_STORE_load_file;
  if (!location.empty() && load(store, location.c_str()) != 1) return cannot_use("CA", location);
  if (tls.crl_file.empty()) return {};
  if (X509_STORE_load_file(store, tls.crl_file.c_str()) != 1) return cannot_use("CRL", tls.crl_file);
  X509_STORE_set_flags(store, X509_V_FLAG_CRL_CHECK);
  return {};
}

Result<> restrict_algorithms(SSL_CTX* context, const ClientTls& tls) {
  if (!tls.cipher_list.empty() && SSL_CTX_set_cipher_list(context, tls.cipher_list.c_str()) != 1)
    return cannot_use("invalid", "ssl.cipher.suites");
  if (!tls.curves.empty() && SSL_CTX_set1_curves_list(context, tls.curves.c_str()) != 1)
    return cannot_use("invalid", "ssl.curves.list");
  if (!tls.signature_algorithms.empty() && SSL_CTX_set1_sigalgs_list(context, tls.signature_algorithms.c_str()) != 1)
    return cannot_use("invalid", "ssl.sigalgs.list");
  return {};
}

int judge_server_name(SSL* ssl, int* alert, void*) {
  if (!server_name_refusal(ssl)) return SSL_TLSEXT_ERR_OK;
  *alert = SSL_AD_UNRECOGNIZED_NAME;
  return SSL_TLSEXT_ERR_ALERT_FATAL;
}

}  // namespace

// OpenSSL's callback is called also where no name is asked for.
std::optional<Failure> server_name_refusal(const SSL* ssl) {
  const auto* names = static_cast<const Names*>(SSL_CTX_get_ex_data(SSL_get_SSL_CTX(ssl), names_index()));
  if (names == nullptr) return {};
  const char* asked = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);
  if (asked && std::ranges::any_of(*names, [&](const std::string& name) { return is_meant(name, asked); })) return {};
  return failure("the client asks for {}, and this listener serves {}",
                 asked ? fmt::format("the server name '{}'", asked) : "no server name (SNI)", fmt::join(*names, ", "));
}

Result<TlsContext> make_listener_tls(const config::ListenerTls& tls, NameCheck names) {
  auto context = make(TLS_server_method());
  if (auto agreed = agree_to(context.get(), tls.terms); !agreed) return agreed.error();
  if (auto used = use_certificate(context.get(), tls.certificate); !used) return used.error();
  // Without a name of its own a server that asks for certificates refuses sessions that clients resume.
  constexpr std::string_view session_context = "mirrorpid";
  SSL_CTX_set_session_id_context(context.get(), reinterpret_cast<const unsigned char*>(session_context.data()),
                                 session_context.size());
  if (!tls.client_ca_file.empty()) {
    if (SSL_CTX_load_verify_locations(context.get(), tls.client_ca_file.c_str(), nullptr) != 1)
      return cannot_use("client CA", tls.client_ca_file);
    // OpenSSL otherwise needs the root in the file too, which would admit the clients of the root's other CAs.
    X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context.get()), X509_V_FLAG_PARTIAL_CHAIN);
    SSL_CTX_set_client_CA_list(context.get(), SSL_load_client_CA_file(tls.client_ca_file.c_str()));
    SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  }
  if (!tls.server_names.empty() && names == NameCheck::in_handshake) {
    SSL_CTX_set_ex_data(context.get(), names_index(), const_cast<Names*>(&tls.server_names));
    SSL_CTX_set_tlsext_servername_callback(context.get(), judge_server_name);
  }
  return context;
}

TlsContext share(const TlsContext& context) {
  if (context) SSL_CTX_up_ref(context.get());
  return TlsContext(context.get());
}

Result<TlsContext> make_destination_tls(const config::DestinationTls& tls, const config::Certificate& certificate) {
  return make_client_tls({.ca_file = tls.ca_file, .certificate = certificate, .terms = tls.terms});
}

Result<TlsContext> make_client_tls(const ClientTls& tls) {
  auto context = make(TLS_client_method());
  if (auto agreed = agree_to(context.get(), tls.terms); !agreed) return agreed.error();
  if (auto restricted = restrict_algorithms(context.get(), tls); !restricted) return restricted.error();
  if (tls.checks_certificate) {
    if (auto verifying = verify_peers(context.get(), tls); !verifying) return verifying.error();
  }
  if (tls.certificate.cert_file.empty() && tls.chain_pem.empty()) return context;
  if (auto used = use_certificate(context.get(), tls.certificate, tls.chain_pem, tls.key_pem); !used)
    return used.error();
  return context;
}

std::string subject_of(const X509& certificate) {
  const Bio out(BIO_new(BIO_s_mem()), BIO_free);
  if (X509_NAME_print_ex(out.get(), X509_get_subject_name(&certificate), 0, XN_FLAG_RFC2253 & ~ASN1_STRFLGS_ESC_MSB) <
      0)
    return "";
  std::string name(BIO_ctrl_pending(out.get()), '\0');
  BIO_read(out.get(), name.data(), static_cast<int>(name.size()));
  return name;
}

std::string relocated_ca_bundle() {
  if (std::getenv(X509_get_default_cert_file_env()) || std::getenv(X509_get_default_cert_dir_env())) return {};
  std::error_code ignored;
  if (std::filesystem::exists(X509_get_default_cert_dir(), ignored)) return {};
  for (const auto* bundle : {"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
                             "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"})
    if (std::filesystem::exists(bundle, ignored)) return bundle;
  return {};
}

TlsContext make_unverified_tls() {
  return make(TLS_client_method());
}

}  // namespace proxy
