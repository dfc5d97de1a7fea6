#include "proxy/logins/user_folder.hpp"

#include <algorithm>
#include <boost/container_hash/hash.hpp>
#include <filesystem>

#include "config/identify.hpp"
#include "proxy/base/log.hpp"

namespace proxy {
namespace {

namespace fs = std::filesystem;

// Thousands of users can name one truststore, so its content is not read.
std::uint64_t fingerprint_of(const config::ClientFile& file) {
  std::size_t all = 0;
  for (const auto& problem : file.problems) boost::hash_combine(all, problem.message);
  for (const auto& property : file.properties) {
    boost::hash_combine(all, property.key);
    boost::hash_combine(all, property.written);
    boost::hash_combine(all, property.value);
    if (!property.key.ends_with(".location")) continue;
    std::error_code ignored;
    boost::hash_combine(all, fs::file_size(property.value, ignored));
    boost::hash_combine(all, fs::last_write_time(property.value, ignored).time_since_epoch().count());
  }
  return all;
}

// Reading a pipe would wait for ever.
config::ClientFile read_user_file(const std::string& path) {
  std::error_code ignored;
  if (fs::is_regular_file(path, ignored)) return config::read_client_file(path, config::process_environment);
  return {{}, {config::Problem{{path, 0, 0}, "is not a regular file, or a link to one"}}, {}};
}

}  // namespace

// Kubernetes keeps a Secret's real files under names that begin with a dot.
Result<FolderListing> list_user_files(const std::string& folder) {
  constexpr std::size_t users_max = 10'000;
  FolderListing listing;
  std::error_code error;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    const auto path = at->path().string(), user = at->path().stem().string();
    if (user.starts_with('.') || at->path().extension() != ".properties") continue;
    if (const auto name = config::parse_user_name(user); !name.value) {
      listing.problems.push_back(log::printable(fmt::format("{}: the name of its user {}", path, name.problem)));
      continue;
    }
    if (listing.files.size() == users_max) return failure("{}: has more than {} users", folder, users_max);
    auto content = read_user_file(path);
    const auto fingerprint = fingerprint_of(content);
    listing.files.emplace(user, UserFile{user, path, std::move(content), fingerprint});
  }
  if (error) return failure("{}: the folder cannot be read: {}", folder, error.message());
  std::ranges::sort(listing.problems);
  return listing;
}

}  // namespace proxy
