#include "proxy/relay/server/client_cas.hpp"

#include <openssl/x509.h>

#include <array>

namespace proxy {

std::set<std::string> client_cas_of(const TlsContext& listener) {
  std::set<std::string> digests;
  if (!listener) return digests;
  auto* certificates = X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(listener.get()));
  for (int i = 0; i < sk_X509_num(certificates); ++i) {
    std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
    unsigned size = 0;
    X509_digest(sk_X509_value(certificates, i), EVP_sha256(), digest.data(), &size);
    digests.emplace(digest.begin(), digest.begin() + size);
  }
  sk_X509_pop_free(certificates, X509_free);
  return digests;
}

}  // namespace proxy
