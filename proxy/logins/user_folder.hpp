#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "config/client_file.hpp"
#include "proxy/base/result.hpp"

// A folder with one client file for each user: NAME.properties.
namespace proxy {

struct UserFile {
  std::string user, path;
  config::ClientFile content;
  std::uint64_t fingerprint = 0;  // of the content, and of the size and modification time of each keystore it names
};

struct FolderListing {
  std::map<std::string, UserFile> files = {};  // by user
  std::vector<std::string> problems = {};      // of files that belong to no user
};
Result<FolderListing> list_user_files(const std::string& folder);

// What each user's file was last made into. A broken file or folder keeps that, and has a problem.
template <typename T>
class UserFolder {
 public:
  using Make = std::function<Result<std::shared_ptr<T>>(const UserFile&)>;
  // A file that is being written or replaced may be empty or missing for a moment, and an empty one is valid.
  enum class Patience { none, until_seen_twice };

  struct Entry {
    std::shared_ptr<T> value = {};  // null: the file has always been broken, or `Make` has no use for it
    std::string problem = {};
    std::optional<std::uint64_t> taken = {}, seen = {};  // fingerprints; none: there is no file
  };

  // Returns whether anything has changed. Another `context` makes all files be made again.
  bool take(const Result<FolderListing>& listing, std::uint64_t context, Patience patience, const Make& make) {
    auto problems = listing ? listing->problems : std::vector{listing.error().reason};
    bool has_changed = std::exchange(problems_, problems) != problems;
    if (!listing) return has_changed;
    for (const auto& entry : listing->files) entries_.try_emplace(entry.first);
    for (auto& [user, entry] : entries_) {
      const auto file = listing->files.find(user);
      const auto now = file == listing->files.end() ? std::nullopt : std::optional(file->second.fingerprint + context);
      const bool is_settled = std::exchange(entry.seen, now) == now || patience == Patience::none;
      if (!is_settled || entry.taken == now) continue;
      has_changed = true;
      entry.taken = now;
      if (!now) continue;
      auto made = make(file->second);
      entry.problem = made ? "" : made.error().reason;
      if (made) entry.value = std::move(*made);
    }
    std::erase_if(entries_, [](const auto& one) { return !one.second.taken && !one.second.seen; });
    return has_changed;
  }

  std::map<std::string, std::shared_ptr<T>> values() const {
    std::map<std::string, std::shared_ptr<T>> all;
    for (const auto& [user, entry] : entries_)
      if (entry.taken) all.emplace(user, entry.value);
    return all;
  }

  std::vector<std::string> problems() const {
    auto all = problems_;
    for (const auto& one : entries_)
      if (!one.second.problem.empty()) all.push_back(one.second.problem);
    return all;
  }

 private:
  std::map<std::string, Entry> entries_;  // by user
  std::vector<std::string> problems_;
};

}  // namespace proxy
