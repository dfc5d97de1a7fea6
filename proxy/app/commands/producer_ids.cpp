#include "proxy/app/commands/producer_ids.hpp"

#include <fmt/format.h>

#include <charconv>

#include "proxy/base/output.hpp"

namespace proxy {
namespace {

using mapping::ProducerId;

// Decimal with a sign, or the 64 bits in hexadecimal.
std::optional<ProducerId> parse_pid(const std::string& text) {
  const auto* end = text.data() + text.size();
  if (text.starts_with("0x") || text.starts_with("0X")) {
    std::uint64_t bits = 0;
    const auto [at, error] = std::from_chars(text.data() + 2, end, bits, 16);
    if (error != std::errc{} || at != end) return std::nullopt;
    return ProducerId{static_cast<std::int64_t>(bits)};
  }
  ProducerId pid{0};
  const auto [at, error] = std::from_chars(text.data(), end, pid.value);
  if (error != std::errc{} || at != end) return std::nullopt;
  return pid;
}

}  // namespace

std::string hexadecimal(ProducerId pid) {
  return fmt::format("0x{:016x}", static_cast<std::uint64_t>(pid.value));
}

std::optional<std::vector<ProducerId>> parse_pids(const std::vector<std::string>& texts) {
  std::vector<ProducerId> pids;
  for (const auto& text : texts) {
    const auto pid = parse_pid(text);
    if (!pid) {
      complain(fmt::format("'{}' is no producer id: write 64 bits, decimal or in hexadecimal behind 0x{}", text,
                           text.contains('@') ? ". To name a record, use `mirrorpid decode --config FILE`" : ""));
      return std::nullopt;
    }
    pids.push_back(*pid);
  }
  if (!pids.empty()) return pids;
  complain("name at least one producer id");
  return std::nullopt;
}

}  // namespace proxy
