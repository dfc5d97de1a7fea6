#include "proxy/kafka/net/certificate_files.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>

namespace proxy {
namespace {

// Takes over `input`, which may be null.
Certificates read_all_certificates(BIO* input) {
  const std::unique_ptr<BIO, int (*)(BIO*)> owned(input, BIO_free);
  const auto no_password = [](char*, int, int, void*) { return 0; };  // OpenSSL would ask on the terminal
  Certificates all;
  while (X509* certificate = owned ? PEM_read_bio_X509(owned.get(), nullptr, no_password, nullptr) : nullptr)
    all.emplace_back(certificate, X509_free);
  ERR_clear_error();  // the end of the input counts as an error
  return all;
}

}  // namespace

Certificates parse_certificates(const std::string& pem) {
  return read_all_certificates(BIO_new_mem_buf(pem.c_str(), -1));
}

const Certificates& CertificateFiles::read(const std::string& path) {
  const auto [file, is_new] = files_.try_emplace(path);
  if (is_new && !path.empty()) file->second = read_all_certificates(BIO_new_file(path.c_str(), "r"));
  return file->second;
}

}  // namespace proxy
