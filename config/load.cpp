#include "config/load.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <expected>
#include <functional>
#include <limits>
#include <memory>
#include <system_error>

#include "config/clusters.hpp"
#include "config/document.hpp"
#include "config/fingerprint.hpp"
#include "config/identify.hpp"
#include "config/merges.hpp"
#include "config/mirror_maker.hpp"
#include "config/mirrors.hpp"
#include "config/ports.hpp"
#include "config/reader.hpp"
#include "config/sources.hpp"
#include "config/switch.hpp"
#include "config/tls.hpp"

namespace config {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t file_size_max = 1U << 20U;  // bytes; more is no configuration, but a mistaken path

auto number_between(std::int64_t low, std::int64_t high) {
  return [low, high](std::string_view text) { return parse_number(text, low, high); };
}

auto duration_between(std::chrono::milliseconds low, std::chrono::milliseconds high) {
  return [low, high](std::string_view text) { return parse_duration(text, low, high); };
}

// Its own connections take their TLS from `client`, the forwarded ones from `tls`: one without the other is legal (a
// cluster has several listeners), and nearly always an oversight.
void check_half_tls(Reader& reader, const Destination& destination, const std::string& key, const Place& listeners) {
  for (const auto& scheme : destination.schemes)
    if (scheme.ends_with("SSL") != destination.tls.has_value())
      reader.complain(listeners, fmt::format("an address of '{0}' has the scheme {1}://, but forwarded connections go "
                                             "by '{0}.tls': {2}, or remove the scheme",
                                             key, scheme, destination.tls ? "remove that" : "add 'tls: {}'"));
  for (std::size_t i = 0; i < destination.client.size(); ++i) {
    const auto& [name, value] = destination.client[i];
    if (name != "security.protocol") continue;
    const bool encrypted = value.ends_with("SSL") || value.ends_with("ssl");
    if (encrypted == destination.tls.has_value()) continue;
    reader.warn(destination.client_places[i], encrypted
                                                  ? "this encrypts the program's own connections, but without '" + key +
                                                        ".tls' the forwarded "
                                                        "ones are plain"
                                                  : "this leaves the program's own connections plain, but '" + key +
                                                        ".tls' encrypts the "
                                                        "forwarded ones");
  }
}

Destination read_destination(Reader& reader, const Entry& entry, const std::string& key) {
  Destination destination;
  destination.client_key = key + ".client";
  destination.fingerprint = fingerprint(reader, *entry.value, NamedFiles::left_out);
  destination.fingerprint_with_files = fingerprint(reader, *entry.value, NamedFiles::counted);
  const Section section(
      reader, *entry.value, entry.key->place,
      {"bootstrap_servers", "tls", "client", "client_file", "hidden_apis", "logins", "cluster_id", "schema_registry"});
  read_schema_registry(reader, section, key == "destination" ? RegistryKey::allowed : RegistryKey::refused,
                       destination);
  section.read("cluster_id", destination.cluster_id, parse_not_empty);
  read_servers(reader, section, destination);
  const Entry* hidden = section.find("hidden_apis");
  if (hidden && reader.expect(*hidden->value, YamlNode::Kind::list)) {
    for (const YamlNodePtr& item : hidden->value->items) {
      if (auto api = reader.read(*item, number_between(0, std::numeric_limits<std::int16_t>::max()))) {
        destination.hidden_apis.push_back(static_cast<std::int16_t>(api->value));
      }
    }
  }
  if (const Entry* tls = section.find("tls")) destination.tls = read_destination_tls(reader, *tls);
  read_client(reader, section, destination);
  read_logins(reader, section, destination);
  return destination;
}

// `off`, or nothing: the defaults, or a mapping.
std::optional<StateTopic> read_state(Reader& reader, const Entry* entry) {
  constexpr std::size_t topic_size_max = 249;  // Kafka's
  static constexpr std::string_view topics_of_brokers[] = {
      ".", "..", "__consumer_offsets", "__transaction_state", "__share_group_state", "__cluster_metadata"};
  StateTopic state;
  if (!entry) return state;
  if (entry->value->kind == YamlNode::Kind::text) {
    const auto text = reader.text(*entry->value);
    if (text && parse_boolean(text->value) == false) return std::nullopt;
    if (text) reader.complain(entry->value->place, in_quotes(text->written) + " is neither off nor a mapping");
    return state;
  }
  const Section section(reader, *entry->value, entry->key->place,
                        {"topic", "partitions", "replication_factor", "write_timeout", "producer_id_expiration"});
  section.read("topic", state.topic, [](std::string_view text) -> Parsed<std::string> {
    if (std::ranges::find(topics_of_brokers, text) != std::end(topics_of_brokers))
      return std::unexpected("is a name that brokers keep for themselves: choose another one");
    return parse_name(text, topic_size_max);
  });
  section.read("partitions", state.partitions, number_between(1, 10'000));
  section.read("replication_factor", state.replication_factor,
               number_between(1, std::numeric_limits<std::int16_t>::max()));
  section.read("write_timeout", state.write_timeout, duration_between(100ms, 5min));
  section.read("producer_id_expiration", state.producer_id_expiration, duration_between(4h, 365 * 24h));
  return state;
}

Admin read_admin(Reader& reader, const Entry& entry, Ports& ports) {
  Admin admin;
  const Section section(reader, *entry.value, entry.key->place, {"listen"});
  if (const auto text = section.read_required("listen", admin.listen, parse_host_port)) {
    admin.listen_place = text->place;
    const int port = admin.listen.port;
    ports.add({admin.listen.host, port, port, {}, 0, "listen " + in_quotes(text->written), text->place});
  }
  return admin;
}

Log read_log(Reader& reader, const Entry& entry) {
  Log log;
  const Section section(reader, *entry.value, entry.key->place, {"level", "format"});
  section.read("level", log.level, [](std::string_view text) {
    if (is_same_word(text, "warning")) text = "warn";  // as the log prints it
    return parse_choice<LogLevel>(text, {{"trace", LogLevel::trace},
                                         {"debug", LogLevel::debug},
                                         {"info", LogLevel::info},
                                         {"warn", LogLevel::warn},
                                         {"error", LogLevel::error}});
  });
  section.read("format", log.format, [](std::string_view text) {
    return parse_choice<LogFormat>(text, {{"text", LogFormat::text}, {"json", LogFormat::json}});
  });
  return log;
}

Limits read_limits(Reader& reader, const Entry& entry) {
  Limits limits;
  const Section section(
      reader, *entry.value, entry.key->place,
      {"frame_size_max", "in_flight_max", "drain_timeout", "connect_timeout", "idle_timeout", "tcp_user_timeout",
       "connections_max", "connections_per_address_max", "memory_max", "merge_memory_max", "threads"});
  section.read("frame_size_max", limits.frame_size_max, [](std::string_view text) {
    return parse_size(text, 1024, std::numeric_limits<std::int32_t>::max());  // the size field of a frame is an int32
  });
  section.read("in_flight_max", limits.in_flight_max, number_between(1, 100'000));
  section.read("drain_timeout", limits.drain_timeout, duration_between(0ms, 1h));
  section.read("connect_timeout", limits.connect_timeout, duration_between(100ms, 5s));
  section.read("idle_timeout", limits.idle_timeout, duration_between(1s, 24h));
  section.read("tcp_user_timeout", limits.tcp_user_timeout, duration_between(1s, 24h));
  section.read("connections_max", limits.connections_max, number_between(1, connections_max));
  section.read("connections_per_address_max", limits.connections_per_address_max, number_between(1, connections_max));
  section.read("memory_max", limits.memory_max, [](std::string_view text) {
    return parse_size(text, 128ULL << 20U, 1ULL << 40U);  // at least two of the largest answers that are read whole
  });
  section.read("merge_memory_max", limits.merge_memory_max,
               [](std::string_view text) { return parse_size(text, 8ULL << 20U, 1ULL << 40U); });
  section.read("threads", limits.threads, number_between(0, 256));
  return limits;
}

// Brokers see mirrorpid's certificate on every forwarded connection, whoever the client is. Who gives a source one of
// its own means it for that source's clients.
void check_who_borrows(Reader& reader, const Config& config, const Destination& cluster) {
  const auto& tls = cluster.tls;
  const auto key = cluster.client_key.substr(0, cluster.client_key.rfind('.'));
  for (const auto& source : config.sources) {
    if (source.identify) continue;  // its users have their own certificates
    if (source.destination_certificate && !tls)
      reader.complain(source.destination_certificate_place,
                      "'destination_certificate' needs TLS to the destination: '" + key + ".tls'");
    const bool lends = tls && !tls->certificate.cert_file.empty() && !tls->certificate.key_file.empty() &&
                       !source.destination_certificate;
    if (!lends || (source.tls && !source.tls->client_ca_file.empty())) continue;
    const std::string who =
        "clients need no certificate here, and act at the destination with that of '" + key + ".tls.cert_file'";
    if (tls->lend_certificate)
      reader.warn(source.place, who);
    else
      reader.complain(source.place, who + ": ask them for one ('tls.client_ca_file'), or say '" + key +
                                        ".tls."
                                        "lend_certificate: true' if all who reach this listener may do so");
  }
}

// A source's own certificate is shown to both clusters of a switch, so this is checked once.
void check_who_gets_own_certificate(Reader& reader, const Source& source) {
  const bool restricts_clients =
      source.identify || !source.allow_clients.empty() || (source.tls && !source.tls->client_ca_file.empty());
  if (source.destination_certificate && !restricts_clients)
    reader.complain(source.destination_certificate_place,
                    "whoever reaches this listener would act at the brokers with this certificate: ask clients for "
                    "certificates ('tls.client_ca_file'), or list their addresses in 'allow_clients'");
}

Config read_config(Reader& reader, const YamlNode& root, const Place& start) {
  Config config;
  config.fingerprint = fingerprint(reader, root, NamedFiles::counted);
  Ports ports;
  const Section section(
      reader, root, start,
      {"version", "destination", "state", "sources", "mirrors", "merges", "switch", "admin", "log", "limits"});
  section.read_required("version", config.version, [](std::string_view text) -> Parsed<int> {
    if (text == "1") return 1;
    return std::unexpected("is no version that this program knows: write 1");
  });
  if (const Entry* entry = section.require("destination"))
    config.destination = read_destination(reader, *entry, "destination");
  config.state = read_state(reader, section.find("state"));
  std::set<std::string> copy_names;
  read_mirrors(reader, section, config, copy_names);
  read_merges(reader, section, config, copy_names);
  if (section.find("switch"))
    read_switch(reader, section, config,
                [&](const Entry& peer) { return read_destination(reader, peer, "switch.peer"); });
  const Entry* sources = copies_of(config).empty()
                             ? section.require("sources", ": a file needs `merges`, `mirrors` or `sources`")
                             : section.find("sources");
  if (sources)
    config.sources =
        read_sources(reader, *sources, ports, config.switching ? ClusterIds::optional : ClusterIds::required);
  if (sources && (passes_logins_through(config) || config.sources.empty())) {
    check_half_tls(reader, config.destination, "destination", sources->key->place);
    if (config.switching && config.switching->peer)
      check_half_tls(reader, *config.switching->peer, "switch.peer", sources->key->place);
  }
  note_other_sources(reader, config);
  for (auto& merge : config.merges)
    if (merge.listener) merge.listener->cluster_id = config.destination.cluster_id;
  check_logins(reader, config);
  config.fingerprint_without_users = config.fingerprint;
  for (const auto& source : config.sources)
    if (source.identify) config.fingerprint = 31 * config.fingerprint + source.identify->fingerprint;
  if (const Entry* entry = section.find("admin")) config.admin = read_admin(reader, *entry, ports);
  if (const Entry* entry = section.find("log")) config.log = read_log(reader, *entry);
  if (const Entry* entry = section.find("limits")) config.limits = read_limits(reader, *entry);
  ports.check(reader);
  for (const auto* cluster : clusters_of(config)) check_who_borrows(reader, config, *cluster);
  if (config.destination.tls)  // otherwise such a certificate is refused already
    for (const auto& source : config.sources) check_who_gets_own_certificate(reader, source);
  return config;
}

struct FileText {
  std::string text;
  std::string problem;  // empty: none
};

FileText read_whole_file(const std::string& path) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "rb"), std::fclose);
  if (!file) return {{}, unreadable_file_problem(errno)};
  std::string text;
  std::array<char, 4096> piece{};
  for (auto size = piece.size(); size == piece.size() && text.size() <= file_size_max;) {
    size = std::fread(piece.data(), 1, piece.size(), file.get());
    text.append(piece.data(), size);
  }
  if (std::ferror(file.get()) != 0) return {{}, unreadable_file_problem(errno)};
  if (text.size() > file_size_max) return {{}, "is larger than 1 MiB: not a configuration"};
  return {std::move(text), {}};
}

}  // namespace

std::string to_string(const Place& place) {
  return place.line == 0 ? place.file : fmt::format("{}:{}:{}", place.file, place.line, place.column);
}

std::string to_string(const Problem& problem) {
  return fmt::format("{}: {}", to_string(problem.place), problem.message);
}

std::optional<std::string> process_environment(std::string_view name) {
  const char* value = std::getenv(std::string(name).c_str());
  return value ? std::optional<std::string>(value) : std::nullopt;
}

Loaded load_text(std::string_view yaml, std::string file_name, const Environment& environment) {
  Document document = parse_document(yaml, file_name);
  const auto is_version = [](const Entry& entry) { return entry.key->text == "version"; };
  if (!document.root || std::ranges::none_of(document.root->entries, is_version)) {
    if (auto foreign = recognize_mirror_maker(yaml, file_name)) document.problems = {std::move(*foreign)};
  }
  if (!document.problems.empty()) {
    Loaded unread{{}, document.problems, {}};
    unread.config.fingerprint = std::hash<std::string_view>()(yaml);
    return unread;
  }

  const Place start = {std::move(file_name), 1, 1};
  YamlNode empty;
  empty.kind = YamlNode::Kind::mapping;
  empty.place = start;
  Reader reader(environment);
  Loaded loaded;
  const bool is_empty = !document.root || document.root->kind == YamlNode::Kind::nothing;
  loaded.is_empty = is_empty;
  loaded.config = read_config(reader, is_empty ? empty : *document.root, start);
  loaded.problems = reader.take_problems();
  loaded.warnings = reader.take_warnings();
  return loaded;
}

Loaded load_file(const std::string& path, const Environment& environment) {
  const FileText file = read_whole_file(path);
  if (!file.problem.empty()) return {{}, {{{path, 0, 0}, file.problem}}, {}};
  return load_text(file.text, path, environment);
}

}  // namespace config
