#include "config/parse.hpp"

#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/predicate.hpp>
#include <boost/regex.hpp>
#include <cerrno>
#include <charconv>
#include <expected>
#include <filesystem>
#include <limits>
#include <span>
#include <system_error>

#include "config/network.hpp"

namespace config {

namespace {

constexpr std::size_t host_name_size_max = 253;  // DNS
constexpr std::size_t host_label_size_max = 63;

bool is_letter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}
bool is_digit(char c) {
  return c >= '0' && c <= '9';
}

template <class T>
std::optional<T> whole_number(std::string_view text, int base = 10) {
  T number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
  if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return number;
}

struct Unit {
  std::string_view name;
  std::uint64_t factor;
  const char* spellings;  // a regular expression, in which case does not count
};

// Largest first, so that a bound is shown in the largest unit that it is a multiple of. The decimal sizes
// follow the plain number, so they are read but never shown.
constexpr Unit duration_units[] = {{"d", 86'400'000, "d|days?"},
                                   {"h", 3'600'000, "h|hrs?|hours?"},
                                   {"m", 60'000, "(?-i:m)|mins?|minutes?"},  // M could be months
                                   {"s", 1000, "s|secs?|seconds?"},
                                   {"ms", 1, "ms|msecs?|millis|milliseconds?"}};
// 16M is decimal in Kubernetes and binary in Java, and 16Mb and 16Mib could be bits, so none is read.
constexpr Unit size_units[] = {{"GiB", 1U << 30U, "gi|gi(?-i:B)|(?-i:gib)"},
                               {"MiB", 1U << 20U, "mi|mi(?-i:B)|(?-i:mib)"},
                               {"KiB", 1U << 10U, "ki|ki(?-i:B)|(?-i:kib)"},
                               {"", 1, ""},
                               {"TiB", 1ULL << 40U, "ti|ti(?-i:B)|(?-i:tib)"},
                               {"TB", 1'000'000'000'000, "(?-i:TB|tb)"},
                               {"GB", 1'000'000'000, "(?-i:GB|gb)"},
                               {"MB", 1'000'000, "(?-i:MB|mb)"},
                               {"KB", 1000, "(?-i:KB|kB|kb)"},
                               {"B", 1, "(?-i:B)|bytes?"}};

// One number with its unit, or several with descending units, as in 1h30m. A number has at most two decimals, because
// 1.500 is 1500 to some.
std::optional<std::uint64_t> quantity(std::string_view text, std::span<const Unit> units) {
  static const boost::regex term(R"((\d+)(?:\.(\d\d?))?(?: ?([a-zA-Z]+)(?: (?=\d))?|\z))");
  constexpr std::uint64_t max = std::numeric_limits<std::int64_t>::max() / 2;  // durations are signed
  if (text == "0") return 0;
  std::uint64_t sum = 0, last_factor = max;
  do {
    boost::cmatch parts;
    if (!boost::regex_search(text.data(), text.data() + text.size(), parts, term, boost::match_continuous))
      return std::nullopt;
    const auto name = parts[3].str();
    const auto unit = std::ranges::find_if(units, [&](const Unit& one) {
      return boost::regex_match(name, boost::regex(one.spellings, boost::regex::icase));
    });
    const auto number = whole_number<std::uint64_t>(parts[1].str());
    if (unit == units.end() || unit->factor >= last_factor || (name.empty() && sum > 0)) return std::nullopt;
    if (!number || *number >= (max - sum) / unit->factor || (parts[2].matched && unit->factor == 1))
      return std::nullopt;
    const auto hundredths = std::stoull((parts[2].str() + "00").substr(0, 2));
    sum += *number * unit->factor + hundredths * unit->factor / 100;
    last_factor = unit->factor;
    text.remove_prefix(static_cast<std::size_t>(parts.length()));
  } while (!text.empty());
  return sum;
}

std::string shown(std::uint64_t value, std::span<const Unit> units) {
  if (value == 0) return fmt::format("0{}", units.back().name);
  const auto unit = std::ranges::find_if(units, [value](const Unit& u) { return value % u.factor == 0; });
  return fmt::format("{}{}", value / unit->factor, unit->name);
}

std::optional<std::string> within(std::uint64_t value, std::uint64_t low, std::uint64_t high,
                                  std::span<const Unit> units) {
  if (value >= low && value <= high) return std::nullopt;
  return fmt::format("is out of range: {} to {}", shown(low, units), shown(high, units));
}

bool is_ipv6_address(std::string_view host) {
  return host.find(':') != std::string_view::npos && parse_ip_address(std::string(host));
}

// Underscores are no part of host names, but of many names that containers have.
bool is_host_name(std::string_view host) {
  if (host.ends_with('.')) host.remove_suffix(1);
  if (host.empty() || host.size() > host_name_size_max) return false;
  while (true) {
    const std::string_view label = host.substr(0, host.find('.'));
    const bool good =
        std::ranges::all_of(label, [](char c) { return is_letter(c) || is_digit(c) || c == '-' || c == '_'; });
    if (!good || label.empty() || label.size() > host_label_size_max) return false;
    if (label.size() == host.size()) break;
    host.remove_prefix(label.size() + 1);
  }
  return !std::ranges::all_of(host, is_digit);  // the last label: what ends in a number is an IPv4 address or a mistake
}

// `host` stands without brackets; `bracketed` says that it had them, as IPv6 addresses must and nothing else may.
Parsed<std::string> parse_host(std::string_view text, bool bracketed) {
  const std::string host(text);
  if (host.empty()) return std::unexpected("has an empty host");
  if (bracketed && !is_ipv6_address(host)) return std::unexpected("has no IPv6 address between its brackets");
  if (!parse_ip_address(host) && !is_host_name(host))
    return std::unexpected("has a host that is neither an IP address nor a host name");
  return host;
}

constexpr std::string_view wildcard_problem = "is a wildcard address: clients cannot connect to it";

}  // namespace

bool is_same_word(std::string_view one, std::string_view other) {
  return boost::iequals(one, other);
}

Parsed<bool> parse_boolean(std::string_view text) {
  for (const auto* word : {"on", "true", "yes"})
    if (is_same_word(text, word)) return true;
  for (const auto* word : {"off", "false", "no"})
    if (is_same_word(text, word)) return false;
  return std::unexpected("is not a boolean: use true or false");
}

Parsed<std::int64_t> parse_number(std::string_view text, std::int64_t low, std::int64_t high) {
  const auto number = whole_number<std::int64_t>(text);
  if (!number || *number < low || *number > high)
    return std::unexpected(fmt::format("is no number from {} to {}", low, high));
  return *number;
}

Parsed<std::chrono::milliseconds> parse_duration(std::string_view text, std::chrono::milliseconds low,
                                                 std::chrono::milliseconds high) {
  const auto count = quantity(text, duration_units);
  if (!count) return std::unexpected("is no duration: a number with ms, s, m, h or d, as in 250ms or 10s");
  const auto problem =
      within(*count, static_cast<std::uint64_t>(low.count()), static_cast<std::uint64_t>(high.count()), duration_units);
  if (problem) return std::unexpected(*problem);
  return std::chrono::milliseconds(static_cast<std::int64_t>(*count));
}

Parsed<std::uint64_t> parse_size(std::string_view text, std::uint64_t low, std::uint64_t high) {
  const auto size = quantity(text, size_units);
  if (!size)
    return std::unexpected("is no size: a number of bytes, or one with KiB, MiB, GiB, KB, MB or GB, as in 16MiB");
  if (const auto problem = within(*size, low, high, size_units)) return std::unexpected(*problem);
  return *size;
}

Parsed<std::uint32_t> parse_region(std::string_view text) {
  const bool hexadecimal = text.starts_with("0x") || text.starts_with("0X");
  const auto region = hexadecimal ? whole_number<std::uint32_t>(text.substr(2), 16) : whole_number<std::uint32_t>(text);
  if (!region) return std::unexpected("is no region: a number from 0 to 4294967295, or hexadecimal with 0x");
  return *region;
}

Parsed<std::uint16_t> parse_port(std::string_view text) {
  const auto port = whole_number<std::uint16_t>(text);
  if (!port || *port == 0) return std::unexpected("is no port from 1 to 65535");
  return *port;
}

Parsed<HostPort> parse_host_port(std::string_view text) {
  if (text.find("://") != std::string_view::npos) return std::unexpected("has a scheme: write only host:port");
  const bool bracketed = text.starts_with('[');
  std::size_t host_end = text.find(bracketed ? ']' : ':');
  if (bracketed && host_end == std::string_view::npos) return std::unexpected("has no closing bracket");
  if (!bracketed && host_end != text.rfind(':')) {
    return std::unexpected("has more than one colon: an IPv6 address stands in brackets, as in \"[::1]:9092\"");
  }
  const std::string_view host = text.substr(bracketed ? 1 : 0, bracketed ? host_end - 1 : host_end);
  if (bracketed) ++host_end;
  if (host_end >= text.size() || text[host_end] != ':') return std::unexpected("has no port: expected host:port");

  auto parsed_host = parse_host(host, bracketed);
  if (!parsed_host) return std::unexpected(std::move(parsed_host.error()));
  const auto port = parse_port(text.substr(host_end + 1));
  if (!port) return std::unexpected("has no port from 1 to 65535 after its colon");
  return HostPort{std::move(*parsed_host), *port};
}

Parsed<BootstrapServer> parse_bootstrap_server(std::string_view text) {
  std::string scheme;
  if (const auto end = text.find("://"); end != std::string_view::npos) {
    scheme = boost::to_upper_copy(std::string(text.substr(0, end)));
    if (scheme != "PLAINTEXT" && scheme != "SSL" && scheme != "SASL_PLAINTEXT" && scheme != "SASL_SSL")
      return std::unexpected("has a scheme that is no value of security.protocol: write only host:port");
    text.remove_prefix(end + 3);
  }
  auto address = parse_host_port(text);
  if (!address) return std::unexpected(std::move(address.error()));
  return BootstrapServer{std::move(*address), std::move(scheme)};
}

Parsed<HostPort> parse_advertised_address(std::string_view text) {
  auto parsed = parse_host_port(text);
  if (parsed && is_wildcard(parsed->host)) return std::unexpected(std::string(wildcard_problem));
  return parsed;
}

Parsed<std::string> parse_advertised_host(std::string_view text) {
  const bool bracketed = text.starts_with('[') && text.ends_with(']');
  const std::string_view inner = bracketed ? text.substr(1, text.size() - 2) : text;
  if (!bracketed && parse_host_port(text))
    return std::unexpected(
        "must be a host alone: the ports follow from first_port. For one shared port, put {node} in the name");
  auto parsed = parse_host(inner, bracketed || is_ipv6_address(inner));
  if (parsed && is_wildcard(*parsed)) return std::unexpected(std::string(wildcard_problem));
  return parsed;
}

Parsed<std::string> parse_not_empty(std::string_view text) {
  if (text.empty()) return std::unexpected("is empty");
  return std::string(text);
}

Parsed<std::string> parse_name(std::string_view text, std::size_t size_max) {
  const auto good = [](char c) { return is_letter(c) || is_digit(c) || c == '.' || c == '_' || c == '-'; };
  if (text.empty() || text.size() > size_max || !std::ranges::all_of(text, good)) {
    return std::unexpected(fmt::format("is no name: 1 to {} letters, digits, '.', '_' or '-'", size_max));
  }
  return std::string(text);
}

std::string unreadable_file_problem(int error) {
  const auto problem = "cannot be read: " + std::generic_category().message(error);
  return error == EACCES ? fmt::format("{} to user {}, group {}", problem, geteuid(), getegid()) : problem;
}

Parsed<std::string> parse_readable_file(std::string_view text) {
  std::string path(text);
  if (path.empty()) return std::unexpected("is empty");
  std::error_code ignored;  // access() below reports the same
  if (std::filesystem::is_directory(path, ignored)) return std::unexpected("cannot be read: it is a directory");
  if (access(path.c_str(), R_OK) != 0) return std::unexpected(unreadable_file_problem(errno));
  return path;
}

}  // namespace config
