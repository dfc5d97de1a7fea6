#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

#include "config/host_port.hpp"

namespace config {

inline constexpr std::int64_t connections_max = 10'000'000;  // that a limit can say

// A value, or what is wrong with the text: a phrase to follow it, as in "'kafka' has no port". The phrase never holds
// the text itself, which may be secret.
template <class T>
using Parsed = std::expected<T, std::string>;

// The problem of a file that failed with this `errno`. A refusal names the user, which in a container or a service is
// not the one who wrote the file.
std::string unreadable_file_problem(int error);

bool is_same_word(std::string_view one, std::string_view other);  // in upper or lower case
Parsed<bool> parse_boolean(std::string_view text);

// Each refuses what lies outside its bounds, both included.
Parsed<std::int64_t> parse_number(std::string_view text, std::int64_t low, std::int64_t high);
Parsed<std::chrono::milliseconds> parse_duration(std::string_view text, std::chrono::milliseconds low,
                                                 std::chrono::milliseconds high);  // 250ms 10s 5m 1h
Parsed<std::uint64_t> parse_size(std::string_view text, std::uint64_t low,
                                 std::uint64_t high);       // 4096 64KiB 16MiB 1GiB
Parsed<std::uint32_t> parse_region(std::string_view text);  // decimal, or hexadecimal with 0x
Parsed<std::uint16_t> parse_port(std::string_view text);    // 1 to 65535

// `host:port`; an IPv6 address stands in brackets.
Parsed<HostPort> parse_host_port(std::string_view text);
Parsed<BootstrapServer> parse_bootstrap_server(std::string_view text);  // also SASL_SSL://host:port

// Those that clients are told: no wildcard address.
Parsed<HostPort> parse_advertised_address(std::string_view text);
Parsed<std::string> parse_advertised_host(std::string_view text);  // brackets allowed and left out

Parsed<std::string> parse_not_empty(std::string_view text);
Parsed<std::string> parse_name(std::string_view text, std::size_t size_max);  // letters, digits, '.', '_', '-'
Parsed<std::string> parse_readable_file(std::string_view text);               // looks at the disk

template <class T>
Parsed<T> parse_choice(std::string_view text, std::initializer_list<std::pair<std::string_view, T>> choices) {
  std::string names;
  for (const auto& [name, value] : choices) {
    if (is_same_word(name, text)) return value;
    names += names.empty() ? "" : ", ";
    names += name;
  }
  return std::unexpected("is none of " + names);
}

}  // namespace config
