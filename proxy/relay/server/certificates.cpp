#include "proxy/relay/server/certificates.hpp"

#include <openssl/x509.h>

#include <ctime>
#include <optional>

#include "proxy/kafka/clusters/auth/settings.hpp"
#include "proxy/kafka/net/certificate_files.hpp"

namespace proxy {
namespace {

// A chain is valid until the first of its certificates is not.
std::optional<CertificateEnd> end_of(const std::string& setting, const Certificates& chain) {
  std::optional<CertificateEnd> first;
  for (const auto& certificate : chain) {
    std::tm begin{}, end{};
    if (ASN1_TIME_to_tm(X509_get0_notAfter(certificate.get()), &end) != 1) continue;
    ASN1_TIME_to_tm(X509_get0_notBefore(certificate.get()), &begin);
    const auto time = std::chrono::system_clock::from_time_t(timegm(&end));
    if (!first || time < first->valid_until)
      first = {setting, time, std::chrono::seconds(timegm(&end) - timegm(&begin))};
  }
  return first;
}

}  // namespace

std::vector<CertificateEnd> certificate_ends(const config::Config& config) {
  std::vector<CertificateEnd> ends;
  CertificateFiles files;
  const auto add_chain = [&](const std::string& setting, const Certificates& chain) {
    if (const auto end = end_of(setting, chain)) ends.push_back(*end);
  };
  const auto add = [&](const std::string& setting, const config::Certificate& certificate) {
    add_chain(setting, files.read(certificate.cert_file));
  };
  const auto add_client = [&](const std::string& setting, const config::Cluster& cluster) {
    auto own = cluster;
    if (own.tls) own.tls->certificate = {};  // reported as destination.tls
    const auto security = auth::read_security(own);
    if (!security) return;
    const auto& tls = security->tls;
    if (!tls) return;
    add(setting, tls->certificate);
    add_chain(setting, parse_certificates(tls->chain_pem));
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

}  // namespace proxy
