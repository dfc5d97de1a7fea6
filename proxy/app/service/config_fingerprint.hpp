#pragma once
#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

namespace proxy {

// The fingerprint of a configuration file, for a FileWatch. Parsing a large file every second would keep an idle
// process busy, so the result is kept for as long as stat(2) shows no change of the file or of any that it names.
class ConfigFingerprint {
 public:
  using Clock = std::chrono::steady_clock;

  // Timestamps can be as coarse as this, so a file that has just changed can change again under the same ones.
  static constexpr std::chrono::seconds settle_time{2};
  // For the file systems and read errors that stat(2) tells nothing about.
  static constexpr std::chrono::minutes trust_time{10};

  explicit ConfigFingerprint(std::string path) : path_(std::move(path)) {}

  std::uint64_t operator()(Clock::time_point now = Clock::now());
  std::uint64_t loads() const { return loads_; }

 private:
  // Of the file that a path leads to, through all links. All zero if there is none.
  using Stamp = std::array<std::int64_t, 7>;

  static Stamp stamp_of(const std::string& path);
  bool is_current(Clock::time_point now) const;

  std::string path_;
  std::map<std::string, Stamp> stamps_;  // by path
  std::uint64_t fingerprint_ = 0, loads_ = 0;
  Clock::time_point changed_at_, loaded_at_;
};

}  // namespace proxy
