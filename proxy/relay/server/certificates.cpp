#include "proxy/relay/server/certificates.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>
#include <memory>
#include <optional>

#include "config/server_names.hpp"
#include "proxy/kafka/clusters/auth/settings.hpp"

namespace proxy {
namespace {

struct Free {
  void operator()(BIO* file) const { BIO_free(file); }
  void operator()(X509* certificate) const { X509_free(certificate); }
};

// A chain is valid until the first of its certificates is not.
std::optional<CertificateEnd> end_of(const std::string& setting, const std::unique_ptr<BIO, Free>& file) {
  std::optional<CertificateEnd> first;
  while (file) {
    const std::unique_ptr<X509, Free> certificate(PEM_read_bio_X509(file.get(), nullptr, nullptr, nullptr));
    if (!certificate) break;
    std::tm begin{}, end{};
    if (ASN1_TIME_to_tm(X509_get0_notAfter(certificate.get()), &end) != 1) continue;
    ASN1_TIME_to_tm(X509_get0_notBefore(certificate.get()), &begin);
    const auto time = std::chrono::system_clock::from_time_t(timegm(&end));
    if (!first || time < first->valid_until)
      first = {setting, time, std::chrono::seconds(timegm(&end) - timegm(&begin))};
  }
  ERR_clear_error();  // the end of the file is one
  return first;
}

}  // namespace

std::vector<CertificateEnd> certificate_ends(const config::Config& config) {
  std::vector<CertificateEnd> ends;
  const auto add_file = [&](std::string setting, const std::string& file) {
    if (file.empty()) return;
    const std::unique_ptr<BIO, Free> chain(BIO_new_file(file.c_str(), "r"));
    if (const auto end = end_of(setting, chain)) ends.push_back(*end);
  };
  const auto add = [&](std::string setting, const config::Certificate& certificate) {
    add_file(std::move(setting), certificate.cert_file);
  };
  const auto add_client = [&](const std::string& setting, const config::Cluster& cluster) {
    auto own = cluster;
    if (own.tls) own.tls->certificate = {};  // reported as destination.tls
    const auto security = auth::read_security(own);
    if (!security) return;
    const auto& tls = security->tls;
    if (!tls) return;
    add(setting, tls->certificate);
    const std::unique_ptr<BIO, Free> chain(BIO_new_mem_buf(tls->chain_pem.c_str(), -1));
    if (const auto end = end_of(setting, chain)) ends.push_back(*end);
  };
  if (config.destination.tls) add("destination.tls", config.destination.tls->certificate);
  add_client("destination.client", config.destination);
  if (const auto* peer = config::clusters_of(config).back(); peer != &config.destination) {
    if (peer->tls) add("switch.peer.tls", peer->tls->certificate);
    add_client(peer->client_key, *peer);
  }
  for (const auto& source : config.sources) {
    if (source.tls) add("sources." + source.name + ".tls", source.tls->certificate);
    if (source.destination_certificate)
      add("sources." + source.name + ".destination_certificate", *source.destination_certificate);
  }
  for (const auto* copy : copies_of(config))
    add_client(copy->kind() + ("s." + copy->name) + ".source.client", copy->source);
  for (const auto& merge : config.merges)
    if (merge.listener) add_client("merges." + merge.name + ".listener.client", *merge.listener);
  return ends;
}

std::vector<std::string> uncovered_names(const config::Source& source) {
  if (!source.nodes.by_name || !source.tls) return {};
  const std::unique_ptr<BIO, Free> file(BIO_new_file(source.tls->certificate.cert_file.c_str(), "r"));
  const std::unique_ptr<X509, Free> certificate(file ? PEM_read_bio_X509(file.get(), nullptr, nullptr, nullptr)
                                                     : nullptr);
  ERR_clear_error();
  if (!certificate) return {};
  const auto covers = [&](const std::string& name) {
    return X509_check_host(certificate.get(), name.data(), name.size(), X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS,
                           nullptr) == 1;
  };
  std::vector<std::string> names;
  std::ranges::copy_if(source.tls->server_names, std::back_inserter(names),
                       [&](const std::string& name) { return !covers(config::example_name(name)); });
  // Only a wildcard covers such an ID, and with it each broker that is added later.
  if (!covers(advertised_address(source, INT32_MAX).value_or(config::HostPort()).host))
    names.push_back(source.nodes.by_name->host);
  return names;
}

}  // namespace proxy
