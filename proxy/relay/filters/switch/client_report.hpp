#pragma once
#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace proxy {

// Something that a client has done, and needs a permission for.
struct ClientUse {
  // A topic by its id is named by the text of the id that the client has.
  enum class Kind : std::uint8_t { write_topic, write_topic_id, read_group, write_transactional_id };
  static constexpr std::string_view no_login{}, unknown_user = "*";
  // How a report names a user for whom the proxy logs in (`identify` in the configuration): by the name of the user's
  // credentials file, because the principal may differ between the clusters.
  static std::string identified(const std::string& user) { return user + ".properties"; }

  std::string user;
  Kind kind;
  std::string name;
  auto operator<=>(const ClientUse&) const = default;
};

// What one instance, or all together, have seen of the clients.
struct ClientReport {
  using ApiVersion = std::pair<std::int16_t, std::int16_t>;  // the key and the version

  // Of the last minutes.
  std::set<std::uint64_t> members = {};   // see member_hash()
  std::set<std::int64_t> producers = {};  // by their ids at the broker
  bool is_complete = true;                // false: there were too many of these, or of the uses
  // The lowest version of each API on each open connection, with a few of the client ids.
  std::map<ApiVersion, std::set<std::string>> versions = {};

  std::set<ClientUse> uses = {};                                // of the last minutes
  std::map<std::uint64_t, std::int32_t> sessions_ms = {};       // of those classic members that were seen joining
  std::map<std::uint64_t, std::int32_t> poll_timeouts_ms = {};  // likewise, of all protocols
  std::int32_t request_size_max = 0;                            // on the open connections
  std::set<std::int64_t> connected_producers = {};              // the last producer id of each open connection
  // By topic: the producers that the brokers have seen writing, through the proxy or not.
  std::map<std::string, std::set<std::int64_t>> writers = {};
  std::set<ClientUse> unacknowledged = {};    // the last minutes' writes with acks=0, with client ids for their users
  std::set<std::string> marker_readers = {};  // the ids of connected clients that take markers for records

  void merge(ClientReport other) {
    members.merge(other.members);
    producers.merge(other.producers);
    is_complete = is_complete && other.is_complete;
    for (auto& [api, client_ids] : other.versions) versions[api].merge(client_ids);
    uses.merge(other.uses);
    sessions_ms.merge(other.sessions_ms);
    poll_timeouts_ms.merge(other.poll_timeouts_ms);
    request_size_max = std::max(request_size_max, other.request_size_max);
    connected_producers.merge(other.connected_producers);
    for (auto& [topic, ids] : other.writers) writers[topic].merge(ids);
    unacknowledged.merge(other.unacknowledged);
    marker_readers.merge(other.marker_readers);
  }
  bool operator==(const ClientReport&) const = default;
};

// What group members do during a switch, by member_hash().
struct MemberNews {
  // So many hashes fit into one record of the journal.
  static constexpr std::size_t size_max = 30'000;

  std::set<std::uint64_t> held = {};     // they have committed, and wait for their rebalance to end
  std::set<std::uint64_t> heard = {};    // they have sent a request
  std::set<std::uint64_t> left = {};     // they have sent LeaveGroup, which may not have reached a coordinator
  std::set<std::uint64_t> revoked = {};  // carried members of the newer protocols that own nothing any more
  bool operator==(const MemberNews&) const = default;
};

// FNV-1a. Member ids are long, and contain a UUID.
constexpr std::uint64_t member_hash(std::string_view member_id) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const char one : member_id) hash = (hash ^ static_cast<unsigned char>(one)) * 0x100000001b3;
  return hash;
}

}  // namespace proxy
