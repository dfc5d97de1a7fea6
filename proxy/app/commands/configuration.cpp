#include "proxy/app/commands/configuration.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>
#include <cstdio>
#include <filesystem>

#include "config/load.hpp"
#include "proxy/app/service/runner/runner.hpp"
#include "proxy/base/output.hpp"
#include "proxy/kafka/clusters/auth/client_properties.hpp"
#include "proxy/kafka/clusters/auth/registry_settings.hpp"
#include "proxy/kafka/clusters/rdkafka_conf.hpp"
#include "proxy/relay/preflight/certificate_names.hpp"
#include "proxy/relay/preflight/shared_clients.hpp"
#include "proxy/relay/server/certificates.hpp"
#include "proxy/relay/server/server.hpp"

namespace proxy {
namespace {

auth::ClientFileReport apply_client_file(config::Cluster& cluster) {
  if (cluster.client_file.empty()) return {};
  return auth::apply_client_file(config::read_client_file(cluster.client_file, config::process_environment), cluster);
}

// A merge that writes through a listener still uses the destination's registry.
void lend_registry_properties(const config::Cluster& destination, config::Cluster& listener) {
  for (std::size_t index = 0; index < destination.client.size(); ++index) {
    if (!auth::is_registry_property(destination.client[index].first)) continue;
    listener.client.push_back(destination.client[index]);
    listener.client_places.push_back(destination.client_places.at(index));
  }
}

constexpr const char* rack_warning =
    "client.rack does not apply to copied records. All reads go to leaders, which can cost traffic between zones";

bool names_rack(const config::Cluster& cluster) {
  return std::ranges::any_of(cluster.client,
                             [](const auto& one) { return one.first == "client.rack" && !one.second.empty(); });
}

void warn_of_unused_properties(const config::Cluster& cluster, std::string_view id, Judged& judged) {
  if (names_rack(cluster)) judged.warnings.push_back(fmt::format("{}: {}", cluster.client_key, rack_warning));
  for (const auto& [name, value] : cluster.client)
    if (name == "client.id" && value != id)
      judged.warnings.push_back(
          fmt::format("{}: client.id does not apply to the requests that copy records. A quota must name the client ID "
                      "{}, or the user",
                      cluster.client_key, id));
}

void warn_of_unused_properties(const config::Config& config, Judged& judged) {
  const auto copies = copies_of(config);
  for (const auto* copy : copies) warn_of_unused_properties(copy->source, own_client_id, judged);
  for (const auto& merge : config.merges)
    if (merge.listener) warn_of_unused_properties(*merge.listener, listener_client_id, judged);
  if (!copies.empty() || config.switching)
    for (const auto* cluster : config::clusters_of(config)) warn_of_unused_properties(*cluster, own_client_id, judged);
}

void apply_client_files(config::Config& config, Judged& judged) {
  std::vector<config::Cluster*> clusters{&config.destination};
  if (config.switching && config.switching->peer) clusters.push_back(&*config.switching->peer);
  for (auto& mirror : config.mirrors) clusters.push_back(&mirror.source);
  for (auto& merge : config.merges) {
    clusters.push_back(&merge.source);
    if (merge.listener) clusters.push_back(&*merge.listener);
  }
  for (auto* cluster : clusters) {
    const auto report = apply_client_file(*cluster);
    judged.warnings.insert(judged.warnings.end(), report.notes.begin(), report.notes.end());
    const auto* hint = cluster->client_file.starts_with('/') ? "" : ", relative to the working directory";
    for (const auto& problem : report.problems)
      judged.problems.push_back(fmt::format("{} ({}_file{})", problem, cluster->client_key, hint));
    if (report.problems.empty()) continue;
    // What is left of the settings would be judged as incomplete.
    cluster->client.clear();
    cluster->client_places.clear();
  }
  const auto& destination = config.destination;
  for (auto& merge : config.merges)
    if (merge.listener && merge.translates_schemas()) lend_registry_properties(destination, *merge.listener);
  if (destination.client_file.empty() || !config::passes_logins_through(config) || destination.tls) return;
  for (const auto& [name, value] : destination.client)
    if (name == "security.protocol" && (value.ends_with("SSL") || value.ends_with("ssl")))
      judged.warnings.emplace_back(
          "destination.client_file does not apply to forwarded connections: they are not encrypted without "
          "destination.tls");
}

}  // namespace

Judged judge_configuration(const std::string& path) {
  auto loaded = config::load_file(path, config::process_environment);
  std::error_code ignored;
  if (loaded.config.state) loaded.config.state->file = std::filesystem::absolute(path, ignored);
  Judged judged;
  for (const auto& warning : loaded.warnings) judged.warnings.push_back(to_string(warning));
  for (const auto& problem : loaded.problems) judged.problems.push_back(to_string(problem));
  apply_client_files(loaded.config, judged);
  warn_of_unused_properties(loaded.config, judged);
  // Judged all the same: who mends a file wants to know everything at once.
  for (auto& problem : Server::check(loaded.config)) judged.problems.push_back(std::move(problem));
  const auto check_copy = [&](const config::Copy& copy, const config::Cluster& destination) {
    if (const auto checked = Runner::check(copy, destination); !checked)
      judged.problems.push_back(to_string(config::Problem{copy.place, checked.error().reason}));
  };
  const auto& file = loaded.config;
  for (const auto& mirror : file.mirrors) check_copy(mirror, file.destination);
  for (const auto& merge : file.merges) check_copy(merge, destination_of(file, merge));
  if (file.switching) check_copy(config::switch_mirror(file, *config::clusters_of(file).back()), file.destination);
  for (const auto& [setting, valid_until, lifetime] : certificate_ends(loaded.config))
    if (valid_until < std::chrono::system_clock::now())
      judged.warnings.push_back(fmt::format("the certificate of {} has expired", setting));
  CertificateFiles files;
  for (const auto warn : {warn_of_certificate_names, warn_of_shared_clients})
    for (const auto& warning : warn(file.sources, files)) judged.warnings.push_back(to_string(warning));
  judged.is_empty = loaded.is_empty;
  judged.config = std::move(loaded.config);
  return judged;
}

std::optional<config::Config> load_configuration(const std::string& path) {
  return accept_configuration(path, judge_configuration(path));
}

std::optional<config::Config> accept_configuration(const std::string& path, Judged judged, bool* is_empty) {
  for (const auto& warning : judged.warnings) std::fprintf(stderr, "warning: %s\n", warning.c_str());
  for (const auto& problem : judged.problems) std::fprintf(stderr, "%s\n", problem.c_str());
  if (is_empty) *is_empty = judged.is_empty;
  std::error_code ignored;
  const bool is_missing = std::filesystem::status(path, ignored).type() == std::filesystem::file_type::not_found;
  if (is_missing || (judged.is_empty && !is_empty)) complain(where_to_begin);
  if (!judged.problems.empty()) return std::nullopt;
  return std::move(judged.config);
}

Result<> use_client_file(const std::string& path, config::Cluster& cluster) {
  cluster.client_file = path;
  const auto report = apply_client_file(cluster);
  for (const auto& note : report.notes) std::fprintf(stderr, "note: %s\n", note.c_str());
  if (names_rack(cluster)) std::fprintf(stderr, "note: %s\n", rack_warning);
  if (!report.problems.empty()) return failure("{}", fmt::join(report.problems, "; "));
  return {};
}

}  // namespace proxy
