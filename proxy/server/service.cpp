#include "proxy/server/service.hpp"

#include <fcntl.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <mutex>
#include <set>
#include <system_error>
#include <thread>
#include <vector>

#include "proxy/base/log.hpp"
#include "proxy/base/memory.hpp"
#include "proxy/base/recent.hpp"
#include "proxy/server/merge_mapper.hpp"

namespace proxy {
namespace {

// Both have the same levels in the same order.
void configure_log(const config::Log& log) {
  log::configure(static_cast<log::Level>(log.level), log.format == config::LogFormat::json);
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

template <typename Part>
const Part* find(const std::vector<Part>& parts, const std::string& name) {
  const auto at = std::ranges::find(parts, name, &Part::name);
  return at == parts.end() ? nullptr : &*at;
}

// Of `before`, the names of those that are not the same in `now`.
template <typename Part>
std::set<std::string> changed(const std::vector<Part>& before, const std::vector<Part>& now) {
  std::set<std::string> names;
  for (const auto& part : before) {
    const auto* same = find(now, part.name);
    if (same == nullptr || same->fingerprint != part.fingerprint) names.insert(part.name);
  }
  return names;
}

template <typename Part>
std::set<std::string> names_of(const std::vector<Part>& parts) {
  std::set<std::string> names;
  for (const auto& part : parts) names.insert(part.name);
  return names;
}

// What a connection to each port is: whose, and for which node.
std::map<std::string, std::string> meanings(const config::Config& config) {
  std::map<std::string, std::string> meanings;
  for (const auto& source : config.sources) {
    const auto whose = fmt::format("{} of region {}", cluster_id_of(source), region_of(source)->value);
    meanings[to_string(source.listen)] = whose;
    for (const auto& node : node_listeners(source))
      meanings[to_string(node.bind)] = fmt::format("{}, node {}", whose, node.node_id);
  }
  return meanings;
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
  return "";
}

std::string refuse_reload_beside(const config::Config& before, const config::Config& now) {
  const char* const end = "while another mirrorpid has the same ports: end one of the two first";
  if (before.destination.bootstrap_servers != now.destination.bootstrap_servers)
    return fmt::format("`destination.bootstrap_servers` cannot change {}", end);
  if (before.switching.has_value() != now.switching.has_value()) return fmt::format("`switch` cannot be added {}", end);
  const auto was = meanings(before);
  for (const auto& [port, meaning] : meanings(now))
    if (const auto at = was.find(port); at != was.end() && at->second != meaning)
      return fmt::format("what {} stands for cannot change from {} to {} {}", port, at->second, meaning, end);
  return "";
}

Service::Service(config::Config config, std::function<void()> on_failure) : on_failure_(std::move(on_failure)) {
  generations_.emplace_back(std::move(config), on_failure_);
  for (const auto& copy : copies_of(this->config())) add_copy(mirrors_, this->config(), copy);
}

void Service::add_copy(Mirrors& mirrors, const config::Config& config, const config::Mirror& copy) const {
  mirrors.emplace_back(copy, destination_of(config, copy), false, mapper_for(config, copy, on_failure_));
}

Result<> Service::prepare(OpenListeners open) {
  configure_log(config().log);
  MemoryBudget::shared().set_max(config().limits.memory_max);
  return generations_.back().server.prepare(std::move(open));
}

Result<> Service::start(const std::function<bool()>& is_cancelled) {
  auto started = generations_.back().server.start(is_cancelled);
  for (auto& mirror : mirrors_)
    if (started) started = mirror.start();
  return started;
}

Result<Service::Begun> Service::begin(config::Config config, std::vector<int> open,
                                      const std::function<bool()>& is_cancelled) {
  // The same sockets under other numbers: each server closes its own.
  for (const int socket : sockets()) open.push_back(fcntl(socket, F_DUPFD_CLOEXEC, 0));
  OpenListeners listeners(open);
  if (generations_.size() == generations_max)
    return failure("connections of {} configurations before this one still wait for answers", generations_max - 1);
  const auto before = copies_of(this->config());
  try {
    Begun begun;
    auto& generation = begun.generation.emplace_back(std::move(config), on_failure_);
    auto started = generation.server.prepare(std::move(listeners), &generations_.back().server);
    if (started) started = generation.server.load_state(is_cancelled);
    // A changed one begins before the old one ends, which hands its partitions over.
    for (const auto& mirror : copies_of(generation.config))
      if (const auto* same = find(before, mirror.name); !same || same->fingerprint != mirror.fingerprint)
        add_copy(begun.mirrors, generation.config, mirror);
    for (auto& mirror : begun.mirrors)
      if (started) started = mirror.start();
    if (started) started = generation.server.start(is_cancelled);
    if (!started) return started.error();
    return begun;
  } catch (const std::exception& error) {  // of descriptors or threads there are too few
    return Failure{error.what()};
  }
}

Result<> Service::reload(config::Config config, std::vector<int> open, const std::function<bool()>& is_cancelled) {
  auto begun = begin(std::move(config), std::move(open), is_cancelled);
  if (!begun) return begun.error();
  const auto& before = this->config();
  const auto& generation = begun->generation.back();
  const bool all_leave = generation.config.destination.fingerprint != before.destination.fingerprint ||
                         std::ranges::any_of(generations_, [](const auto& old) { return old.server.is_crowded(); });
  const auto leaving = all_leave ? names_of(before.sources) : changed(before.sources, generation.config.sources);
  {
    const std::unique_lock lock(mutex_);
    generations_.splice(generations_.end(), begun->generation);
  }
  configure_log(generation.config.log);
  const auto gone = changed(copies_of(before), copies_of(generation.config));
  log::milestone("configuration taken",
                 {{"sources", fmt::format("{}", fmt::join(names_of(generation.config.sources), ", "))},
                  {"drained", fmt::format("{}", fmt::join(leaving, ", "))},
                  {"changed_copies", fmt::format("{}", fmt::join(gone, ", "))}});
  for (auto old = generations_.begin(); &*old != &generation; ++old) old->server.retire(leaving, generation.server);
  replace_mirrors(gone, std::move(begun->mirrors));
  look_after();
  return {};
}

void Service::replace_mirrors(const std::set<std::string>& gone, Mirrors begun) {
  Mirrors ended;
  {
    const std::unique_lock lock(mutex_);
    for (auto mirror = mirrors_.begin(); mirror != mirrors_.end();) {
      const auto next = std::next(mirror);
      if (gone.contains(mirror->status().name)) ended.splice(ended.end(), mirrors_, mirror);
      mirror = next;
    }
    mirrors_.splice(mirrors_.end(), begun);
  }
  if (ended.empty()) return;
  // Where a cluster does not answer that takes a while, in which signals and configurations still count.
  const auto end = [all = std::make_shared<Mirrors>(std::move(ended))] {
    std::vector<std::function<void()>> ends;
    for (auto& mirror : *all)
      ends.push_back([&mirror] {
        mirror.stop();
        log::info(fmt::format("{} ended", mirror.configuration().kind()), {{"mirror", mirror.status().name}});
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
  const auto* instance = server().switch_instance();
  const auto status = instance != nullptr ? instance->status() : switching::InstanceStatus();
  const auto site = status.mirrored_site;
  const auto clusters = config::clusters_of(config());
  std::vector<config::Mirror> wanted;
  if (site) wanted.push_back(config::switch_mirror(config(), *clusters[*site]));
  if (site) wanted.back().fingerprint += *site + std::hash<std::string>()(status.standby);
  // `start` is about the history from before the deployment. A topic that was created since a switch is copied whole.
  if (site && status.state && status.state->rank.term.value > 0) wanted.back().start = {};
  if (wanted.size() == switch_mirror_.size() && changed(switch_mirror_, wanted).empty()) return;

  Mirrors begun;
  if (const auto started = site ? begun.emplace_back(wanted.back(), *clusters[1 - *site]).start() : Result<>();
      !started)
    return log::error(started.error().reason, {{"mirror", wanted.back().name}});
  replace_mirrors(names_of(switch_mirror_), std::move(begun));
  const std::unique_lock lock(mutex_);
  switch_mirror_ = std::move(wanted);
}

void Service::look_after() {
  follow_switch();
  std::erase_if(ending_,
                [](const auto& end) { return end.wait_for(std::chrono::seconds(0)) == std::future_status::ready; });
  for (auto old = generations_.begin(); std::next(old) != generations_.end();) {
    const auto next = std::next(old);
    if (!old->server.has_connections()) end(old);
    old = next;
  }
  const auto now = std::chrono::steady_clock::now();
  for (auto old = generations_.begin(); std::next(old) != generations_.end(); ++old)
    if (std::distance(old, generations_.end()) > std::ptrdiff_t{retired_max} + 1 ||
        now - std::next(old)->begun > retired_time_max)
      old->server.retire(names_of(old->config.sources), server());
}

void Service::end(Generations::iterator generation) {
  generation->server.stop();
  Generations ended;
  const std::unique_lock lock(mutex_);
  for (const auto& total : generation->server.totals()) {
    auto& counters = ended_[total.source];
    counters.add(total.counters);
    for (auto* latency : {&counters.proxy_latency, &counters.broker_latency}) latency->forget_recent();
  }
  ended.splice(ended.end(), generations_, generation);
}

bool Service::stop(const Endpoints& shared) {
  std::atomic<bool> all_through = true;
  std::vector<std::function<void()>> first, ends;
  for (auto& mirror : mirrors_) {
    const auto& merge = mirror.configuration().merge;
    // A merge may need a listener of this process for its last batches.
    (merge && merge->listener ? first : ends).push_back([&mirror] { mirror.stop(); });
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
  for (auto& total : all) {
    if (const auto ended = ended_.find(total.source); ended != ended_.end()) total.counters.add(ended->second);
    for (const auto& old : generations_) {
      if (&old == &generations_.back()) continue;
      for (const auto& before : old.server.totals())
        if (before.source == total.source) total.counters.add(before.counters);
    }
  }
  return all;
}

}  // namespace proxy
