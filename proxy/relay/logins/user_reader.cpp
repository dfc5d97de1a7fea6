#include "proxy/relay/logins/user_reader.hpp"

#include <sys/stat.h>
#include <unistd.h>
#include <boost/container_hash/hash.hpp>

#include "proxy/base/log.hpp"

namespace proxy {
namespace {

// The same for all names of one folder.
std::string folder_id(const std::string& path) {
  struct stat folder{};
  return stat(path.c_str(), &folder) == 0 ? fmt::format("{} {}", folder.st_dev, folder.st_ino) : "missing " + path;
}

// By path. A folder has all of its uses under each of its names, so that they take or refuse a file together.
std::map<std::string, FileUse> uses_of(const config::Config& config) {
  std::map<std::string, FileUse> uses;
  if (!config::identifies_clients(config)) return uses;
  std::map<std::string, FileUse> by_id;
  for (const auto& source : config.sources)
    for (const auto& folder : source.identify ? source.identify->passwords : std::vector<config::Word>())
      if (uses.try_emplace(folder.text).second) by_id[folder_id(folder.text)].has_passwords = true;
  for (const auto* cluster : config::clusters_of(config)) {
    uses.try_emplace(cluster->logins.text);
    by_id[folder_id(cluster->logins.text)].clusters.push_back(cluster);
  }
  for (auto& [path, use] : uses) use = by_id[folder_id(path)];
  return uses;
}

std::uint64_t fingerprint_of_use(const FileUse& use) {
  std::size_t all = use.has_passwords ? 1 : 0;
  for (const auto* cluster : use.clusters) boost::hash_combine(all, cluster->fingerprint_with_files);
  return all;
}

}  // namespace

UserReader::Progress UserReader::read(const Configs& configs) {
  using Clock = std::chrono::steady_clock;
  constexpr std::chrono::milliseconds loading_time{400};
  struct Job {
    UserFolder::Due due;
    UserFolder* folder;
    const FileUse* use;
  };
  std::map<FolderKey, FileUse> uses;
  folders_of_.clear();
  own_identities_.clear();
  for (const auto& config : configs)
    for (auto& [path, use] : uses_of(*config)) {
      const FolderKey key{path, fingerprint_of_use(use)};
      folders_of_[config.get()][path] = &folder_for(key);
      uses.try_emplace(key, std::move(use));
    }
  std::erase_if(folders_, [&](const auto& entry) { return !uses.contains(entry.first); });

  const auto now = Clock::now();
  std::map<std::string, Result<FolderListing>> listings;
  std::vector<Job> jobs;
  for (const auto& entry : uses)
    if (const auto& path = entry.first.first; !listings.contains(path)) listings.emplace(path, list_user_files(path));
  const auto has_password_file = [&](const std::string& user) {
    return std::ranges::any_of(uses, [&](const auto& entry) {
      const auto& listing = listings.at(entry.first.first);
      return entry.second.has_passwords && listing && listing->files.contains(user);
    });
  };
  for (auto& [key, folder] : folders_)
    for (const auto& due : folder.look(listings.at(key.first), now, has_password_file))
      jobs.push_back({due, &folder, &uses.at(key)});
  std::ranges::sort(jobs, {}, [](const Job& job) { return job.due.urgency; });
  for (const auto deadline = Clock::now() + loading_time; !jobs.empty() && Clock::now() < deadline; jobs.pop_back()) {
    const auto& job = jobs.back();
    job.folder->take(*job.due.file, [&](const UserFile& file) { return load(file, *job.use); });
  }
  std::erase_if(passwords_, [](const auto& entry) { return entry.second.expired(); });

  Progress progress{.has_due_files = !jobs.empty()};
  for (auto& entry : folders_) {
    if (entry.second.take_change()) progress.has_changed = true;
    if (entry.second.is_settling(now)) progress.is_settling = true;
  }
  return progress;
}

// Under another use a folder begins with what it had, so that a refused file keeps its last content.
UserFolder& UserReader::folder_for(const FolderKey& key) {
  if (const auto found = folders_.find(key); found != folders_.end()) return found->second;
  const auto former = folders_.lower_bound({key.first, 0});
  auto folder = former != folders_.end() && former->first.first == key.first ? former->second : UserFolder();
  folder.invalidate();
  return folders_[key] = std::move(folder);
}

LoadedFile UserReader::load(const UserFile& file, const FileUse& use) {
  auto [content, findings] = judge_user_file(file.path, file.content, use);
  if (!content) return {.findings = std::move(findings)};
  UserSecrets secrets;
  for (std::size_t index = 0; index < use.clusters.size(); ++index) {
    const auto& cluster = *use.clusters[index];
    const auto login = BrokerLogin::make(std::move(content->logins[index]), file.user);
    if (!login) return {.findings = {{log::printable(login.error().reason)}}};
    if (std::ranges::any_of(own_identities(cluster), std::bind_front(is_same_identity, (*login)->identity())))
      findings.warnings.insert(
          log::printable(fmt::format("{}: user {} logs in at {} as {}, which is mirrorpid's own login, and has all its "
                                     "permissions: give the user a login of its own",
                                     file.path, file.user, label_of(cluster), (*login)->identity())));
    secrets.logins[cluster_key(cluster)] = *login;
  }
  secrets.password = password_of(content->name, content->password);
  return {std::move(secrets), std::move(findings)};
}

const std::set<std::string>& UserReader::own_identities(const config::Destination& cluster) {
  const auto [entry, is_new] = own_identities_.try_emplace(&cluster);
  auto& identities = entry->second;
  if (!is_new) return identities;
  identities = ambient_identities(config::process_environment, fmt::format("/tmp/krb5cc_{}", getuid()));
  if (const auto own = BrokerLogin::make(static_cast<const config::Cluster&>(cluster), ""))
    identities.insert((*own)->identity());
  identities.erase("User:ANONYMOUS");
  return identities;
}

std::shared_ptr<const identity::Password> UserReader::password_of(const std::string& name, const std::string& text) {
  if (name.empty() || text.empty()) return nullptr;
  if (keys_ == Keys::left_out) return std::make_shared<identity::Password>(name);
  auto& known = passwords_[identity::Password::fingerprint_of(name, text)];
  auto password = known.lock();
  if (!password) known = password = identity::Password::make(name, text);
  return password;
}

std::shared_ptr<const Users> UserReader::users(const Configs& configs) const {
  auto users = std::make_shared<Users>();
  for (const auto& config : configs)
    if (config::identifies_clients(*config)) users->add(*config, folders_of_.at(config.get()));
  return users;
}

std::shared_ptr<const Users> read_users(const config::Config& config) {
  UserReader reader(UserReader::Keys::left_out);
  const UserReader::Configs configs{std::make_shared<config::Config>(config)};
  while (reader.read(configs).has_due_files) continue;
  return reader.users(configs);
}

}  // namespace proxy
