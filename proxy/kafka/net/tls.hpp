#pragma once
#include <openssl/ssl.h>

#include <memory>
#include <string>

#include "config/types/source.hpp"
#include "proxy/base/result.hpp"

namespace proxy {

struct FreeTlsContext {
  void operator()(SSL_CTX* context) const { SSL_CTX_free(context); }
};
using TlsContext = std::unique_ptr<SSL_CTX, FreeTlsContext>;

// What a client trusts, and what it shows. An empty name: not given. A trusted CA need not be a root.
struct ClientTls {
  std::string ca_file = {};  // empty: the system's certificate authorities
  config::Certificate certificate = {};
  config::TlsTerms terms = {};
  bool checks_certificate = true;
  bool checks_host = true;                   // that the certificate names the host
  std::string ca_pem = {};                   // trusted in addition to ca_file
  std::string chain_pem = {}, key_pem = {};  // instead of the files of `certificate`
  std::string crl_file = {};
  std::string cipher_list = {}, curves = {}, signature_algorithms = {};  // in OpenSSL's syntax
};

// In the form of RFC 2253, which is the user name under Kafka's default ssl.principal.mapping.rules.
std::string subject_of(const X509& certificate);

// The distribution's CA bundle if it is not where OpenSSL expects it, as with a bundled OpenSSL. Otherwise empty.
std::string relocated_ca_bundle();

// Who refuses a client that asks for another name than one of `server_names`.
enum class NameCheck { in_handshake, by_router };

// A failure names the file. `tls` must outlive the context.
Result<TlsContext> make_listener_tls(const config::ListenerTls& tls, NameCheck names = NameCheck::in_handshake);
// Another owner of the same context, which may be null.
TlsContext share(const TlsContext& context);
// `certificate`: to be shown.
Result<TlsContext> make_destination_tls(const config::DestinationTls& tls, const config::Certificate& certificate);
Result<TlsContext> make_client_tls(const ClientTls& tls);
// For the health check: the proxy's own listener, whose certificate is not judged.
TlsContext make_unverified_tls();

// Of a handshake that a client has begun at such a listener: whether it asked for a name that is not served there, what
// it asked for, and what there is.
std::optional<Failure> server_name_refusal(const SSL* ssl);

}  // namespace proxy
