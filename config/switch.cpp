#include "config/switch.hpp"

#include <fmt/ranges.h>

#include "config/fingerprint.hpp"
#include "config/mirrors.hpp"

namespace config {

void read_switch(Reader& reader, const Section& root, Config& config,
                 const std::function<Destination(const Entry&)>& read_peer) {
  const Entry& entry = *root.find("switch");
  const Section section(reader, *entry.value, entry.key->place,
                        {"peer", "topics", "exclude", "rate_max", "memory_max", "session_timeout", "follow_log_start",
                         "log_start_delay", "replication_factor", "start", "seeding", "backfill", "pipelining",
                         "hold_offsets", "acls", "quotas", "delete_copies_after", "linger", "accept"});
  auto& switching = config.switching.emplace();
  if (const Entry* peer = section.find("peer")) switching.peer = read_peer(*peer);
  section.read("delete_copies_after", switching.delete_copies_after, [](std::string_view text) {
    return parse_duration(text, std::chrono::seconds(1), std::chrono::days(30));
  });

  auto& mirror = switching.mirror;
  mirror.name = "switch";
  mirror.origin = Origin::switching;
  mirror.place = entry.key->place;
  read_copy_settings(reader, section, mirror);
  read_mirror_settings(reader, section, mirror);
  if (mirror.topics.empty()) mirror.topics = {".*"};
  mirror.fingerprint = fingerprint(reader, *entry.value, NamedFiles::counted);
  mirror.fingerprint += 3 * config.destination.fingerprint_with_files;
  // A connection must not outlive the pair of clusters that it was opened for, or the topics that move with it.
  config.destination.fingerprint += 1 + 3 * (switching.peer ? switching.peer->fingerprint : 0);
  config.destination.fingerprint += 5 * std::hash<std::string>()(fmt::format("{} {}", mirror.topics, mirror.exclude));

  if (config.state)
    reader.complain(entry.key->place,
                    "'switch' needs 'state: off', because salts cannot follow clients to another cluster");
  if (const Entry* merges = root.find("merges"))
    reader.complain(merges->key->place, "'merges' cannot stand beside 'switch': move them to another file");
  if (const Entry* mirrors = root.find("mirrors"))
    reader.complain(mirrors->key->place,
                    "'mirrors' cannot stand beside 'switch', which runs its own: move them to another file");
}

std::vector<const Destination*> clusters_of(const Config& config) {
  std::vector<const Destination*> clusters{&config.destination};
  if (config.switching && config.switching->peer) clusters.push_back(&*config.switching->peer);
  return clusters;
}

Mirror switch_mirror(const Config& config, const Cluster& source) {
  auto mirror = config.switching->mirror;
  mirror.source = source;
  return mirror;
}

}  // namespace config
