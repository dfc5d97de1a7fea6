#include "proxy/app/service/config_fingerprint.hpp"

#include <sys/stat.h>

#include <algorithm>

#include "config/fingerprint.hpp"
#include "config/load.hpp"
#include "proxy/app/service/file_watch.hpp"

namespace proxy {

ConfigFingerprint::Stamp ConfigFingerprint::stamp_of(const std::string& path) {
  struct stat file{};
  if (stat(path.c_str(), &file) != 0 || !S_ISREG(file.st_mode)) return {};
  return {static_cast<std::int64_t>(file.st_dev),
          static_cast<std::int64_t>(file.st_ino),
          file.st_size,
          file.st_mtim.tv_sec,
          file.st_mtim.tv_nsec,
          file.st_ctim.tv_sec,
          file.st_ctim.tv_nsec};
}

// A file that could not be read has the fingerprint 0, and may be readable again without having changed.
bool ConfigFingerprint::is_current(Clock::time_point now) const {
  return fingerprint_ != 0 && loaded_at_ - changed_at_ >= settle_time && now - loaded_at_ < trust_time &&
         std::ranges::all_of(stamps_, [](const auto& file) { return stamp_of(file.first) == file.second; });
}

std::uint64_t ConfigFingerprint::operator()(Clock::time_point now) {
  constexpr std::uint64_t gone = 1;
  if (is_current(now)) return fingerprint_;
  if (!can_be_read_again(path_)) return gone;
  // The stamps come before the content, so that a change between the two shows at the next call.
  std::map<std::string, Stamp> stamps{{path_, stamp_of(path_)}};
  for (const auto& named : config::files_named_by(path_, config::process_environment))
    stamps.emplace(named, stamp_of(named));
  fingerprint_ = config::load_file(path_, config::process_environment).config.fingerprint;
  if (stamps != stamps_) changed_at_ = now;
  stamps_ = std::move(stamps);
  loaded_at_ = now;
  ++loads_;
  return fingerprint_;
}

}  // namespace proxy
