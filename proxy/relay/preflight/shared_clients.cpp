#include "proxy/relay/preflight/shared_clients.hpp"

#include <fmt/format.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <boost/pending/disjoint_sets.hpp>
#include <filesystem>
#include <map>
#include <set>
#include <utility>

#include "proxy/checks/finding.hpp"

// Sources keep their clients apart by CA, by address or by `identify`. Comparing each pair would be quadratic, so the
// sources of a port are split by one of these rules after the other, and what is still together at the end is reported.
// A chain of overlaps keeps a group together, so two of its sources need not share a client directly.
namespace proxy {
namespace {

using SourceGroup = std::vector<const config::Source*>;

// Joins the sources of a group whose clients overlap under one rule. A set of clients, such as those of one CA or of
// one network, is known by a key.
class ClientOverlaps {
 public:
  explicit ClientOverlaps(const SourceGroup& group) : group_(group), joined_(group.size()) {}

  // Notes that the source at this index admits the set. False if another source has done so before.
  bool admit(std::size_t index, std::string key) {
    const auto [owner, is_new] = owners_.emplace(std::move(key), index);
    joined_.union_set(owner->second, index);
    return is_new;
  }

  // Notes that some of the source's clients belong to the set. It must follow all calls of admit().
  void belong(std::size_t index, const std::string& key) {
    if (const auto owner = owners_.find(key); owner != owners_.end()) joined_.union_set(owner->second, index);
  }

  // Those with several sources, each in the order of the file.
  std::vector<SourceGroup> groups() {
    std::map<std::size_t, SourceGroup> by_root;
    for (std::size_t index = 0; index < group_.size(); ++index)
      by_root[joined_.find_set(index)].push_back(group_[index]);
    std::vector<SourceGroup> all;
    for (auto& [root, group] : by_root)
      if (group.size() > 1) all.push_back(std::move(group));
    return all;
  }

 private:
  const SourceGroup& group_;
  boost::disjoint_sets_with_storage<> joined_;
  std::map<std::string, std::size_t> owners_;  // by key, the first source that admits the set
};

std::vector<SourceGroup> split_by_port(const SourceGroup& group) {
  ClientOverlaps overlaps(group);
  for (std::size_t index = 0; index < group.size(); ++index) {
    const auto& listen = group[index]->listen;
    overlaps.admit(index, to_string(config::HostPort{config::canonical_host(listen.host), listen.port}));
  }
  return overlaps.groups();
}

// Two CAs can have one name, so the ID of the key counts too.
std::string authority_key(const X509_NAME* name, const ASN1_OCTET_STRING* key_id) {
  auto key = fmt::format("CA {} ", X509_NAME_hash_ex(name, nullptr, nullptr, nullptr));
  if (key_id != nullptr)
    std::copy_n(ASN1_STRING_get0_data(key_id), ASN1_STRING_length(key_id), std::back_inserter(key));
  return key;
}

std::vector<SourceGroup> split_by_authority(const SourceGroup& group, CertificateFiles& files) {
  ClientOverlaps overlaps(group);
  std::vector<std::pair<std::size_t, std::string>> issuers;
  for (std::size_t index = 0; index < group.size(); ++index) {
    const auto& tls = group[index]->tls;
    if (!tls || tls->client_ca_file.empty()) return {group};  // it admits the clients of all others
    if (!overlaps.admit(index, "file " + tls->client_ca_file)) continue;
    for (const auto& authority : files.read(tls->client_ca_file)) {
      auto* ca = authority.get();
      overlaps.admit(index, authority_key(X509_get_subject_name(ca), X509_get0_subject_key_id(ca)));
      issuers.emplace_back(index, authority_key(X509_get_issuer_name(ca), X509_get0_authority_key_id(ca)));
    }
  }
  for (const auto& [index, issuer] : issuers) overlaps.belong(index, issuer);
  return overlaps.groups();
}

// The first bits of an address, as digits. The family comes first, because no IPv6 network admits IPv4 addresses.
std::string network_key(const config::Network& network) {
  const config::Network ipv4{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff}, config::ipv4_prefix};
  const bool is_ipv4 = network.prefix >= config::ipv4_prefix && ipv4.contains(network.address);
  std::string key = is_ipv4 ? "4" : "6";
  for (int bit = is_ipv4 ? config::ipv4_prefix : 0; bit < network.prefix; ++bit)
    key += (network.address.at(static_cast<std::size_t>(bit / 8)) >> (7 - bit % 8) & 1) != 0 ? '1' : '0';
  return key;
}

bool is_loopback_network(const config::Network& network) {
  const auto key = network_key(network);
  return key.starts_with("401111111") || key == "6" + std::string(127, '0') + "1";  // 127.0.0.0/8 and ::1
}

std::vector<SourceGroup> split_by_network(const SourceGroup& group) {
  ClientOverlaps overlaps(group);
  for (std::size_t index = 0; index < group.size(); ++index) {
    const auto& networks = group[index]->allow_clients;
    if (networks.empty()) return {group};
    // Beside other networks, loopback is there for `health`, which each source must admit.
    const bool has_local_clients = std::ranges::all_of(networks, is_loopback_network);
    for (const auto& network : networks)
      if (has_local_clients || !is_loopback_network(network)) overlaps.admit(index, network_key(network));
  }
  for (std::size_t index = 0; index < group.size(); ++index)
    for (const auto& network : group[index]->allow_clients)
      for (auto key = network_key(network); !key.empty(); key.pop_back()) overlaps.belong(index, key);
  return overlaps.groups();
}

std::vector<SourceGroup> split_by_identity(const SourceGroup& group) {
  ClientOverlaps overlaps(group);
  for (std::size_t index = 0; index < group.size(); ++index) {
    const auto& identify = group[index]->identify;
    if (!identify || !identify->everyone.empty()) return {group};
    for (const auto& folder : identify->passwords)
      overlaps.admit(index, "folder " + (std::filesystem::path(folder.text) / "").lexically_normal().string());
    for (const auto& [subject, user] : identify->subjects) overlaps.admit(index, "subject " + subject);
  }
  return overlaps.groups();
}

}  // namespace

std::vector<config::Problem> warn_of_shared_clients(const std::vector<config::Source>& sources,
                                                    CertificateFiles& files) {
  std::vector<SourceGroup> groups(1);
  for (const auto& source : sources)
    if (source.nodes.by_name) groups.front().push_back(&source);
  const auto split = [&](const auto& rule) {
    for (const auto& group : std::exchange(groups, {})) std::ranges::move(rule(group), std::back_inserter(groups));
  };
  split(split_by_port);
  // A source that one rule leaves open holds its group together. Once another rule has removed it, the rest can split.
  for (int round = 0; round < 2; ++round) {
    split([&](const SourceGroup& group) { return split_by_authority(group, files); });
    split(split_by_network);
    split(split_by_identity);
  }

  std::vector<config::Problem> warnings;
  for (const auto& group : groups) {
    std::set<std::string> names;
    for (const auto* source : group) names.insert(source->name);
    warnings.push_back(
        {group.at(1)->listen_place,
         fmt::format("the sources {} have one port and can admit the same clients, so a client can write with another "
                     "source's region. Give each a 'tls.client_ca_file' with only the CA that issues its clients' "
                     "certificates, without a shared root, or its own 'allow_clients'",
                     list_of(names))});
  }
  return warnings;
}

}  // namespace proxy
