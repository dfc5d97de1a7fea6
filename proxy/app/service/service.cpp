#include "proxy/app/service/service.hpp"

#include <fcntl.h>
#include <fmt/ranges.h>
#include <malloc.h>

#include <algorithm>
#include <mutex>
#include <set>
#include <system_error>
#include <thread>
#include <unordered_map>
#include <vector>

#include "proxy/app/service/job_checks.hpp"
#include "proxy/app/service/merge_memory.hpp"
#include "proxy/app/service/state_mapper.hpp"
#include "proxy/base/log.hpp"
#include "proxy/base/memory.hpp"
#include "proxy/base/recent.hpp"
#include "proxy/jobs/merge/instance/merge_job.hpp"
#include "proxy/jobs/mirror/instance/mirror_job.hpp"
#include "proxy/jobs/mirror/lifecycle/direction.hpp"
#include "proxy/relay/preflight/start_checks.hpp"

namespace proxy {
namespace {

// Both have the same levels in the same order.
void configure_log(const config::Log& log) {
  log::configure(static_cast<log::Level>(log.level), log.format == config::LogFormat::json);
}

// A copying tool's requests are buffered one after another. If glibc returned their memory after each, the page faults
// would cost more than the relay. Merges replace these values with their own.
void keep_freed_buffers() {
  constexpr int size = 16 << 20;
  mallopt(M_MMAP_THRESHOLD, size);
  mallopt(M_TRIM_THRESHOLD, size);
}

// Or one after the other, where no more threads can be had.
void run_at_once(const std::vector<std::function<void()>>& works) {
  std::vector<std::thread> threads;
  for (const auto& work : works) {
    try {
      threads.emplace_back(work);
    } catch (const std::system_error&) {
      work();
    }
  }
  for (auto& thread : threads) thread.join();
}

// By name: of sources, mirrors or merges.
using Fingerprints = std::map<std::string, std::uint64_t>;

template <typename Part>
Fingerprints fingerprints_of(const std::vector<Part>& parts) {
  Fingerprints all;
  for (const auto& part : parts) all[part.name] = part.fingerprint;
  return all;
}

Fingerprints copy_fingerprints(const config::Config& config) {
  auto all = fingerprints_of(config.mirrors);
  all.merge(fingerprints_of(config.merges));
  return all;
}

// Of `these`, the names of those that are not the same in `others`.
std::set<std::string> changed(const Fingerprints& these, const Fingerprints& others = {}) {
  std::set<std::string> names;
  for (const auto& [name, fingerprint] : these)
    if (const auto same = others.find(name); same == others.end() || same->second != fingerprint) names.insert(name);
  return names;
}

template <typename Part>
std::set<std::string> names_of(const std::vector<Part>& parts) {
  return changed(fingerprints_of(parts));
}

}  // namespace

std::string refuse_reload(const config::Config& before, const config::Config& now) {
  const auto listen = [](const config::Config& config) {
    return config.admin ? to_string(config.admin->listen) : std::string("nothing");
  };
  const char* const restart = "cannot change while the program runs: restart it";
  if (listen(before) != listen(now)) return fmt::format("`admin` {}", restart);
  // Clients hold ids that only `switch` translates.
  if (before.switching && !now.switching)
    return "`switch` cannot be removed while the program runs: move the clients away, and restart it";
  if (before.state != now.state) return fmt::format("`state` {}", restart);
  for (const auto* cluster : config::clusters_of(now))
    if (const auto pinned = ClusterPin::of(*cluster)->cluster_id();
        !cluster->cluster_id.empty() && cluster->cluster_id != pinned)
      return fmt::format("the `cluster_id` of {} is {}, and {}", server_list(cluster->bootstrap_servers), pinned,
                         restart);
  return "";
}

Service::Service(config::Config config, std::function<void()> on_failure) : on_failure_(std::move(on_failure)) {
  auto store = store_for(config);
  const auto& first = generations_.emplace_back(std::move(config), std::move(store), users_);
  copies_ = runners_of(first, changed(copy_fingerprints(first.config)));
}

// A reload keeps the store, unless its connections to the destination have to change, or nothing maps IDs any more.
std::shared_ptr<SharedStore> Service::store_for(const config::Config& config) const {
  if (!config.state || (config.sources.empty() && config.merges.empty())) return nullptr;
  if (!generations_.empty() && generations_.back().store &&
      this->config().destination.fingerprint_with_files == config.destination.fingerprint_with_files)
    return generations_.back().store;
  auto state = *config.state;
  if (config.sources.empty()) state.idle_fetch_wait = config::StateTopic::merges_fetch_wait;
  return std::make_shared<SharedStore>(config.destination, std::move(state), on_failure_);
}

std::shared_ptr<const StateStore> Service::store() const {
  const auto& shared = generations_.back().store;
  return shared ? shared->current() : nullptr;
}

Runners Service::runners_of(const Generation& generation, const std::set<std::string>& names) {
  const auto& config = generation.config;
  Runners runners;
  for (const auto& mirror : config.mirrors)
    if (names.contains(mirror.name))
      runners.emplace_back(std::make_unique<MirrorJob>(mirror), config.destination, checks_of(mirror));
  for (const auto& merge : config.merges) {
    if (!names.contains(merge.name)) continue;
    auto make_mapper = state_mapper(generation.store, merge.region, mapped_sources(config));
    runners.emplace_back(std::make_unique<MergeJob>(merge, std::move(make_mapper),
                                                    merge.listener ? DestinationTables() : generation.tables),
                         destination_of(config, merge), checks_of(merge));
  }
  return runners;
}

Result<> Service::prepare(OpenListeners open) {
  configure_log(config().log);
  MemoryBudget::shared().set_max(config().limits.memory_max);
  if (!config().sources.empty()) keep_freed_buffers();
  limit_merge_memory(config().merges, config().limits.merge_memory_max);
  users_->configure(config());
  return generations_.back().server.prepare(std::move(open));
}

Result<> Service::start(const std::function<bool()>& is_cancelled) {
  auto started = check_proxy_start(config(), is_cancelled);
  if (started) started = generations_.back().server.start(is_cancelled);
  for (auto& copy : copies_)
    if (started) started = copy.start();
  return started;
}

Result<Service::Begun> Service::begin(config::Config config, std::vector<int> open,
                                      const std::function<bool()>& is_cancelled) {
  // The same sockets under other numbers: each server closes its own.
  for (const int socket : sockets()) open.push_back(fcntl(socket, F_DUPFD_CLOEXEC, 0));
  OpenListeners listeners(open);
  if (generations_.size() == generations_max)
    return failure("connections of {} configurations before this one still wait for answers", generations_max - 1);
  try {
    for (const auto* cluster : config::clusters_of(config))
      if (auto checked = check_new_servers(this->config(), *cluster); !checked) return checked.error();
    Begun begun;
    auto store = store_for(config);
    auto& generation = begun.generation.emplace_back(std::move(config), std::move(store), users_);
    if (generation.store && generation.store == generations_.back().store)
      generation.tables = generations_.back().tables;
    users_->propose(generation.config);
    auto started = generation.server.prepare(std::move(listeners), &generations_.back().server, places());
    const bool is_new_destination =
        this->config().sources.empty() ||
        this->config().destination.bootstrap_servers != generation.config.destination.bootstrap_servers;
    if (started && is_new_destination) started = check_proxy_start(generation.config, is_cancelled);
    if (started) started = generation.server.load_state(is_cancelled);
    // A changed one begins before the old one ends, which hands its partitions over.
    begun.copies =
        runners_of(generation, changed(copy_fingerprints(generation.config), copy_fingerprints(this->config())));
    for (auto& copy : begun.copies)
      if (started) started = copy.start();
    if (started) started = generation.server.start(is_cancelled);
    if (!started) return started.error();
    return begun;
  } catch (const std::exception& error) {  // of descriptors or threads there are too few
    return Failure{error.what()};
  }
}

Result<> Service::reload(config::Config config, std::vector<int> open, const std::function<bool()>& is_cancelled) {
  if (config.fingerprint != this->config().fingerprint &&
      config.fingerprint_without_users == this->config().fingerprint_without_users) {
    const OpenListeners unused(open);
    take_users(config);
    return {};
  }
  auto begun = begin(std::move(config), std::move(open), is_cancelled);
  if (!begun) users_->withdraw();
  if (!begun) return begun.error();
  const auto& before = this->config();
  const auto& generation = begun->generation.back();
  // A replaced store keeps the former credentials, so it may be unable to write the salts of its server's clients.
  const bool all_leave = generation.store != generations_.back().store ||
                         generation.config.destination.fingerprint != before.destination.fingerprint ||
                         places() > server().places_max() / 4;
  auto leaving = all_leave ? names_of(before.sources)
                           : changed(fingerprints_of(before.sources), fingerprints_of(generation.config.sources));
  // A source's fingerprint leaves out the content of its files, because a renewed certificate closes no connection.
  leaving.merge(server().sources_with_withdrawn_ca(generation.server));
  {
    const std::unique_lock lock(mutex_);
    generations_.splice(generations_.end(), begun->generation);
  }
  configure_log(generation.config.log);
  limit_merge_memory(generation.config.merges, generation.config.limits.merge_memory_max);
  const auto gone = changed(copy_fingerprints(before), copy_fingerprints(generation.config));
  for (auto old = generations_.begin(); &*old != &generation; ++old) old->server.retire(leaving, generation.server);
  log::milestone("configuration taken",
                 {{"sources", fmt::format("{}", fmt::join(names_of(generation.config.sources), ", "))},
                  {"drained", fmt::format("{}", fmt::join(leaving, ", "))},
                  {"changed_copies", fmt::format("{}", fmt::join(gone, ", "))}});
  users_->configure(generation.config);
  replace_copies(gone, std::move(begun->copies));
  look_after();
  return {};
}

// Only `identify` has changed. The server stays, because only so many earlier ones are kept.
void Service::take_users(const config::Config& config) {
  users_->configure(config);
  const std::unique_lock lock(mutex_);
  auto& running = generations_.back().config;
  running.fingerprint = config.fingerprint;
  for (std::size_t index = 0; index < config.sources.size(); ++index)
    if (auto& identify = running.sources.at(index).identify)
      identify->fingerprint = config.sources[index].identify.value_or(*identify).fingerprint;
  log::milestone("configuration taken: only `identify` has changed");
}

void Service::replace_copies(const std::set<std::string>& gone, Runners begun) {
  Runners ended;
  {
    const std::unique_lock lock(mutex_);
    for (auto mirror = copies_.begin(); mirror != copies_.end();) {
      const auto next = std::next(mirror);
      if (gone.contains(mirror->status().name)) ended.splice(ended.end(), copies_, mirror);
      mirror = next;
    }
    copies_.splice(copies_.end(), begun);
  }
  if (ended.empty()) return;
  // Where a cluster does not answer that takes a while, in which signals and configurations still count.
  const auto end = [all = std::make_shared<Runners>(std::move(ended))] {
    std::vector<std::function<void()>> ends;
    for (auto& copy : *all)
      ends.push_back([&copy] {
        copy.stop();
        const auto& config = copy.configuration();
        const log::Tag tag(config.kind(), config.name);
        log::info(fmt::format("{} ended", config.kind()));
      });
    run_at_once(ends);
    all->clear();
  };
  try {
    ending_.push_back(std::async(std::launch::async, end));
  } catch (const std::system_error&) {  // no thread can be had for that
    end();
  }
}

// Runs the mirror from the active cluster to the standby, while there is one.
void Service::follow_switch() {
  const auto* instance = switch_instance();
  const auto status = instance != nullptr ? instance->status() : switching::InstanceStatus();
  const auto site = status.mirrored_site;
  const auto clusters = config::clusters_of(config());
  std::vector<config::Mirror> wanted;
  if (site) wanted.push_back(config::switch_mirror(config(), *clusters[*site]));
  if (site) wanted.back().fingerprint += *site + std::hash<std::string>()(status.standby);
  for (const auto& pattern : status.unmirrored) {
    wanted.back().exclude.push_back(pattern);
    wanted.back().fingerprint += std::hash<std::string>()(pattern);
  }
  // `start` is about the history from before the deployment. A topic that was created since a switch is copied whole.
  if (site && status.state && status.state->rank.term.value > 0) wanted.back().start = {};
  if (fingerprints_of(wanted) == fingerprints_of(switch_mirror_)) return;

  Runners begun;
  const auto may_write = [standby = status.standby] { return may_mirror_to(standby); };
  if (const auto started =
          site
              ? begun.emplace_back(std::make_unique<MirrorJob>(wanted.back(), may_write), *clusters[1 - *site], nullptr)
                    .start()
              : Result<>();
      !started)
    return log::error(started.error().reason, {{wanted.back().kind(), wanted.back().name}});
  replace_copies(names_of(switch_mirror_), std::move(begun));
  const std::unique_lock lock(mutex_);
  switch_mirror_ = std::move(wanted);
}

// Runs a mirror in the other direction too, while `reverse` has left it copies to write. The file's own direction keeps
// running, so that no new topic of its source is overlooked.
void Service::follow_directions() {
  Fingerprints wanted;
  Runners begun;
  for (const auto& copy : copies_) {
    if (!copy.has_reversed_topics()) continue;
    const auto& forward = dynamic_cast<const config::Mirror&>(copy.configuration());
    const auto back = reversed(forward, config().destination);
    if (const auto running = reversed_.find(back.name);
        running == reversed_.end() || running->second != back.fingerprint) {
      const log::Tag tag(back.kind(), back.name);
      if (const auto started =
              begun.emplace_back(std::make_unique<MirrorJob>(back), forward.source, checks_of(back)).start();
          !started)
        return log::error(started.error().reason);
      log::milestone("mirroring in the reversed direction",
                     {{"source", server_list(back.source.bootstrap_servers)},
                      {"destination", server_list(forward.source.bootstrap_servers)}});
    }
    wanted[back.name] = back.fingerprint;
  }
  if (wanted != reversed_) replace_copies(changed(reversed_, wanted), std::move(begun));
  reversed_ = std::move(wanted);
}

void Service::look_after() {
  follow_switch();
  follow_directions();
  std::erase_if(ending_,
                [](const auto& end) { return end.wait_for(std::chrono::seconds(0)) == std::future_status::ready; });
  for (auto old = generations_.begin(); std::next(old) != generations_.end();) {
    const auto next = std::next(old);
    if (!old->server.has_connections()) {
      end(old);
    } else if (!old->switch_instance && old->server.is_settled()) {  // a switch's instance uses all parts of its server
      const std::unique_lock lock(mutex_);
      old->server.shrink(std::bind_front(&Service::keep_counted, this));
    }
    old = next;
  }
  drain_oldest();
}

void Service::drain_oldest() {
  const auto now = std::chrono::steady_clock::now();
  std::size_t servers = 0, threads = 0;
  for (auto old = std::next(generations_.rbegin()); old != generations_.rend(); ++old) {
    ++servers;
    threads += old->server.threads();
    const bool is_outdated_switch = old->switch_instance && (servers > retired_switches_max ||
                                                             now - std::prev(old)->begun > retired_switch_time_max);
    if (servers > retired_max || threads > retired_threads_max || is_outdated_switch)
      old->server.retire(names_of(old->config.sources), server());
  }
}

std::size_t Service::places() const {
  std::size_t places = 0;
  for (const auto& generation : generations_) places += generation.server.places();
  return places;
}

void Service::keep_counted(const std::string& source, const Counters& counters) {
  auto& kept = ended_[source];
  kept.add(counters);
  for (auto* latency : {&kept.proxy_latency, &kept.broker_latency}) latency->forget_recent();
}

void Service::end(Generations::iterator generation) {
  generation->server.stop();
  Generations ended;
  const std::unique_lock lock(mutex_);
  generation->server.visit_counters(std::bind_front(&Service::keep_counted, this));
  ended.splice(ended.end(), generations_, generation);
}

bool Service::stop(const Endpoints& shared) {
  std::atomic<bool> all_through = true;
  std::vector<std::function<void()>> first, ends;
  for (auto& copy : copies_) {
    // A merge may need a listener of this process for its last batches.
    (copy.target() == kafka::Target::listener ? first : ends).push_back([&copy] { copy.stop(); });
  }
  run_at_once(first);
  for (auto& end : ending_) ends.push_back([&end] { end.wait(); });
  for (auto& generation : generations_)
    ends.push_back([&] {
      if (!generation.server.stop(shared)) all_through = false;
    });
  run_at_once(ends);
  return all_through;
}

std::deque<Totals> Service::totals() const {
  auto all = server().totals();
  std::unordered_map<std::string_view, Counters*> by_source;
  for (auto& total : all) by_source.emplace(total.source, &total.counters);
  const auto add = [&](const std::string& source, const Counters& counters) {
    if (const auto total = by_source.find(source); total != by_source.end()) total->second->add(counters);
  };
  for (const auto& [source, counters] : ended_) add(source, counters);
  for (auto old = generations_.begin(); std::next(old) != generations_.end(); ++old) old->server.visit_counters(add);
  return all;
}

}  // namespace proxy
