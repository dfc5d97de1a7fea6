#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace proxy {

// What one instance, or all together, have seen of the clients.
struct ClientReport {
  using ApiVersion = std::pair<std::int16_t, std::int16_t>;  // the key and the version

  // Of the last minutes.
  std::set<std::uint64_t> members = {};   // see member_hash()
  std::set<std::int64_t> producers = {};  // by their ids at the broker
  bool is_complete = true;                // false: there were too many of them

  // The lowest version of each API on each open connection, with a few of the client ids.
  std::map<ApiVersion, std::set<std::string>> versions = {};

  bool operator==(const ClientReport&) const = default;
};

// FNV-1a. Member ids are long, and contain a UUID.
constexpr std::uint64_t member_hash(std::string_view member_id) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const char one : member_id) hash = (hash ^ static_cast<unsigned char>(one)) * 0x100000001b3;
  return hash;
}

}  // namespace proxy
