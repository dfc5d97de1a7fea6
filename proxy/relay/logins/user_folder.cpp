#include "proxy/relay/logins/user_folder.hpp"

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <boost/container_hash/hash.hpp>
#include <expected>
#include <filesystem>

#include "config/identify.hpp"
#include "config/spelling.hpp"
#include "proxy/base/log.hpp"

namespace proxy {
namespace {

namespace fs = std::filesystem;

std::uint64_t fingerprint_of(const config::ClientFile& file) {
  std::size_t all = 0;
  for (const auto& problem : file.problems) boost::hash_combine(all, problem.message);
  for (const auto& property : file.properties) {
    boost::hash_combine(all, property.key);
    boost::hash_combine(all, property.written);
    boost::hash_combine(all, property.value);
  }
  return all;
}

// Thousands of users can name one truststore, so its content is not read.
std::uint64_t stores_of(const config::ClientFile& file) {
  std::size_t all = 0;
  for (const auto& property : file.properties) {
    if (!property.key.ends_with(".location")) continue;
    std::error_code ignored;
    boost::hash_combine(all, fs::file_size(property.value, ignored));
    boost::hash_combine(all, fs::last_write_time(property.value, ignored).time_since_epoch().count());
  }
  return all;
}

// Reading a pipe would wait for ever, and so would all revocations.
constexpr const char* irregular_file = "is not a regular file, or a link to one";

config::Parsed<std::string> read_regular_file(const std::string& path) {
  std::error_code ignored;
  if (fs::is_other(path, ignored)) return std::unexpected(irregular_file);
  return config::read_small_file(path);
}

config::ClientFile read_user_file(const std::string& path) {
  const auto text = read_regular_file(path);
  if (!text) return {{}, {config::Problem{{path, 0, 0}, text.error()}}, {}};
  auto file = config::parse_client_file(*text, path, config::process_environment, read_regular_file);
  std::error_code ignored;
  for (const auto& property : file.properties)
    if (property.key.ends_with(".location") && fs::is_other(property.value, ignored))
      file.problems.push_back({{path, property.line, 1}, fmt::format("its file {}", irregular_file)});
  return file;
}

// Editors' backups end in .properties and something else, and are left alone.
bool is_misnamed(const fs::path& path) {
  constexpr std::string_view right[] = {".properties"};
  const auto extension = path.extension().string();
  return path.string().ends_with(".properties.txt") ||
         (!extension.starts_with(right[0]) && config::closest_spelling(boost::to_lower_copy(extension), right));
}

}  // namespace

// Kubernetes keeps a Secret's real files under names that begin with a dot.
Result<FolderListing> list_user_files(const std::string& folder) {
  constexpr std::size_t users_max = 10'000;
  FolderListing listing;
  std::error_code error;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    const auto path = at->path().string(), user = at->path().stem().string();
    if (!user.starts_with('.') && is_misnamed(at->path()))
      listing.problems.push_back(log::printable(path + ": is ignored, because its name does not end in .properties"));
    if (user.starts_with('.') || at->path().extension() != ".properties") continue;
    if (const auto name = config::parse_user_name(user); !name) {
      listing.problems.push_back(log::printable(fmt::format("{}: the name of its user {}", path, name.error())));
      continue;
    }
    if (listing.files.size() == users_max) return failure("{}: has more than {} users", folder, users_max);
    auto content = read_user_file(path);
    const auto fingerprint = fingerprint_of(content), stores = stores_of(content);
    listing.files.emplace(user, UserFile{user, path, std::move(content), fingerprint, stores});
  }
  if (error) return failure("{}: the folder cannot be read: {}", folder, error.message());
  std::ranges::sort(listing.problems);
  return listing;
}

std::vector<UserFolder::Due> UserFolder::look(const Result<FolderListing>& listing, Time now,
                                              const std::function<bool(const std::string& user)>& may_have_moved) {
  const auto problems = listing ? listing->problems : std::vector{listing.error().reason};
  if (std::exchange(problems_, problems) != problems) has_changed_ = true;
  if (!listing) return {};
  const auto seen_at = std::exchange(has_looked_, true) ? now : now - settle_time;
  for (const auto& entry : listing->files) entries_.try_emplace(entry.first);
  std::vector<Due> due;
  for (auto& [user, entry] : entries_) {
    const auto found = listing->files.find(user);
    const auto* file = found == listing->files.end() ? nullptr : &found->second;
    const auto version = file != nullptr ? Version({file->fingerprint, file->stores}) : std::nullopt;
    if (std::exchange(entry.seen, version) != version) changed_at_ = entry.seen_since = seen_at;
    if (entry.taken == version || now < entry.seen_since + settle_time) continue;
    if (file != nullptr) {
      due.push_back({file, {entry.taken && entry.taken->first != file->fingerprint, entry.seen_since}});
    } else if (now >= entry.seen_since + 2 * settle_time || !may_have_moved(user)) {
      entry.taken.reset();
      has_changed_ = true;
    }
  }
  std::erase_if(entries_, [](const auto& one) { return !one.second.taken && !one.second.seen; });
  return due;
}

void UserFolder::take(const UserFile& file, const std::function<LoadedFile(const UserFile&)>& load) {
  auto& entry = entries_.at(file.user);
  entry.taken = entry.seen;
  auto loaded = load(file);
  if (loaded.secrets) {
    entry.usable = file;
  } else if (entry.usable) {  // its cluster's settings may have changed
    const auto refusals = std::exchange(loaded, load(*entry.usable)).findings.problems;
    loaded.findings.problems.clear();
    for (const auto& refusal : refusals)
      loaded.findings.problems.insert(refusal + ". The file's last content, with its password, stays in use");
  }
  if (loaded.secrets) entry.secrets = std::move(*loaded.secrets);
  entry.findings = std::move(loaded.findings);
  has_changed_ = true;
}

void UserFolder::invalidate() {
  for (auto& [user, entry] : entries_)
    if (entry.taken) ++entry.taken->second;
}

std::map<std::string, const UserSecrets*> UserFolder::secrets() const {
  std::map<std::string, const UserSecrets*> all;
  for (const auto& [user, entry] : entries_)
    if (entry.taken) all.emplace(user, &entry.secrets);
  return all;
}

FileFindings UserFolder::findings() const {
  FileFindings all{{problems_.begin(), problems_.end()}};
  for (const auto& one : entries_) all.add(one.second.findings);
  return all;
}

}  // namespace proxy
