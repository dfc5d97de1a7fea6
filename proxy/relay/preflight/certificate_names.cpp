#include "proxy/relay/preflight/certificate_names.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cstdint>
#include <set>

#include "config/server_names.hpp"

namespace proxy {
namespace {

// `type` is GEN_DNS or GEN_IPADD.
bool has_alternative_name(const X509& certificate, int type) {
  const std::unique_ptr<GENERAL_NAMES, void (*)(GENERAL_NAMES*)> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr)),
      GENERAL_NAMES_free);
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i)
    if (sk_GENERAL_NAME_value(names.get(), i)->type == type) return true;
  return false;
}

bool advertises_host_names(const config::Nodes& nodes) {
  const auto is_name = [](const auto& node) { return !config::parse_ip_address(node.second.advertise.host); };
  if (nodes.by_name) return true;
  return nodes.map.empty() ? !config::parse_ip_address(nodes.advertise) : std::ranges::any_of(nodes.map, is_name);
}

// Java and OpenSSL fall back on the common name of a certificate without DNS names. Go does not.
bool lacks_alternative_names(const config::Source& source, const X509& certificate) {
  if (has_alternative_name(certificate, GEN_DNS)) return false;
  return advertises_host_names(source.nodes) || !has_alternative_name(certificate, GEN_IPADD);
}

// Of a source whose nodes are reached by name, the names that its certificate does not cover, as the file has them.
std::vector<std::string> uncovered_names(const config::Source& source, X509& certificate) {
  if (!source.nodes.by_name || !source.tls) return {};
  const auto covers = [&](const std::string& name) {
    return X509_check_host(&certificate, name.data(), name.size(), X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS, nullptr) == 1;
  };
  std::vector<std::string> names;
  std::ranges::copy_if(source.tls->server_names, std::back_inserter(names),
                       [&](const std::string& name) { return !covers(config::example_name(name)); });
  // Only a wildcard covers such an ID, and with it each broker that is added later.
  if (!covers(advertised_address(source, INT32_MAX).value_or(config::HostPort()).host))
    names.push_back(source.nodes.by_name->host);
  return names;
}

}  // namespace

std::vector<config::Problem> warn_of_certificate_names(const std::vector<config::Source>& sources,
                                                       CertificateFiles& files) {
  std::vector<config::Problem> warnings;
  std::set<const X509*> reported;
  for (const auto& source : sources) {
    if (!source.tls) continue;
    const auto& chain = files.read(source.tls->certificate.cert_file);
    if (chain.empty()) continue;  // which is refused elsewhere
    auto& certificate = *chain.front();
    if (lacks_alternative_names(source, certificate) && reported.insert(&certificate).second)
      warnings.push_back(
          {source.tls->place,
           fmt::format("the certificate of source '{}' has no host among its subject alternative names. Go clients "
                       "ignore the common name, so they cannot connect: get a certificate with such names",
                       source.name)});
    if (const auto names = uncovered_names(source, certificate); !names.empty())
      warnings.push_back(
          {source.nodes_place,
           fmt::format("the certificate of source '{}' does not cover {}, so clients that check host names cannot "
                       "connect. The names of all nodes need a wildcard, which stands for a whole first label",
                       source.name, fmt::join(names, ", "))});
  }
  return warnings;
}

}  // namespace proxy
