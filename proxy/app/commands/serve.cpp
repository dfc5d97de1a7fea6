#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <signal.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "proxy/app/admin/admin.hpp"
#include "proxy/app/commands/configuration.hpp"
#include "proxy/app/console/commands.hpp"
#include "proxy/app/service/config_fingerprint.hpp"
#include "proxy/app/service/door.hpp"
#include "proxy/app/service/file_watch.hpp"
#include "proxy/app/service/joined_routes.hpp"
#include "proxy/app/service/reload_socket.hpp"
#include "proxy/app/service/served_file.hpp"
#include "proxy/app/service/service.hpp"
#include "proxy/app/service/supervisor.hpp"
#include "proxy/base/log.hpp"
#include "proxy/base/recent.hpp"
#include "proxy/base/signals.hpp"
#include "proxy/kafka/clusters/rdkafka_conf.hpp"

namespace proxy {
namespace {

// Merges can need 40 s to stop, and those that use a listener of this process stop before the drain begins.
constexpr std::chrono::seconds stop_reserve{45};

// What the program sends itself when the admin endpoint is asked for a drain. Not SIGTERM: whoever asked and then sends
// that has not asked twice.
constexpr int drain_signal = SIGUSR1;

bool is_end(int signal) {
  return signal == SIGTERM || signal == SIGINT || signal == drain_signal;
}

bool is_signal_pending() {
  sigset_t pending;
  sigpending(&pending);
  for (const int signal : {SIGTERM, SIGINT, drain_signal})
    if (sigismember(&pending, signal) == 1) return true;
  return false;
}

// Sources that share a region are kept apart by salts; people should know which of them.
void warn_of_shared_regions(const config::Config& config, const Server& server) {
  if (server.store() == nullptr) return;
  std::map<std::string, std::string> names;      // by cluster id; others' sources have none here
  std::map<std::uint32_t, std::string> regions;  // and who comes first
  const auto name_of = [&](const std::string& cluster_id) {
    const auto name = names.find(cluster_id);
    return name == names.end() ? cluster_id : fmt::format("{} ({})", name->second, cluster_id);
  };
  for (const auto& source : config.sources) {
    names[cluster_id_of(source)] = source.name;
    regions.emplace(region_of(source).value, name_of(cluster_id_of(source)));
  }
  std::map<std::uint32_t, std::set<std::string>> owners, salted;
  const auto registrations = server.store()->registrations();
  for (const auto& registered : *registrations)
    (registered.is_owner ? owners : salted)[registered.region.value].insert(name_of(registered.cluster_id));
  for (const auto& [region, first] : regions) {
    if (salted[region].empty()) continue;
    const auto owner = fmt::format("{}", fmt::join(owners[region], ", "));
    log::warn("sources share a region: its owner's producers keep their natural ids, the others' take salts",
              {{"region", std::to_string(region)},
               {"owner", owner},
               {"salted", fmt::format("{}", fmt::join(salted[region], ", "))}});
    // Sources that were registered at the same moment own parts of the region, which no order restores.
    if (salted[region].contains(first) && !owners[region].contains(first))
      log::warn(
          "put the owner of this region before the others in the configuration: if the state topic is ever lost "
          "and recreated, the first one owns it, and producer IDs would collide",
          {{"region", std::to_string(region)}, {"owner", owner}, {"first", first}});
  }
}

void log_totals(const Service& service) {
  for (const auto& total : service.totals()) {
    const auto& counters = total.counters;
    log::info("totals", {{"source", total.source},
                         {"connections", std::to_string(counters.connections.get())},
                         {"requests", std::to_string(counters.requests.get())},
                         {"responses", std::to_string(counters.responses.get())},
                         {"batches_mapped", std::to_string(counters.batches_mapped.get())},
                         {"batches_passed", std::to_string(counters.batches_passed.get())},
                         {"batches_unmarked", std::to_string(counters.batches_unmarked.get())},
                         {"batches_refused", std::to_string(counters.batches_refused())},
                         {"possible_aliases", std::to_string(counters.possible_aliases.get())}});
  }
}

Judged judge_again(const std::string& path) {
  Judged judged;
  if (can_be_read_again(path))
    judged = judge_configuration(path);
  else
    judged.problems.push_back(path + " is not a regular file");
  for (const auto& warning : judged.warnings) log::warn(warning);
  return judged;
}

// As long as another process has the same sockets.
void judge_beside(const Service& service, Judged& judged, const Door& door, JoinedRoutes& routes) {
  if (!judged.problems.empty() || !door.has_company()) return;
  if (auto refusal = routes.refuse_reload(service.config(), judged.config); !refusal.empty())
    judged.problems.push_back(std::move(refusal));
}

void note_taken(Service& service, const std::vector<std::string>& problems) {
  ++(problems.empty() ? service.reloads : service.reloads_failed);
  service.is_latest_refused = !problems.empty();
  for (const auto& problem : problems)
    log::error("configuration not taken, keeping the previous one", {{"reason", problem}});
}

Result<> reload(Service& service, const std::string& path, Door& door, JoinedRoutes& routes, FileWatch& watch) {
  auto judged = judge_again(path);
  constexpr std::chrono::minutes patience{1};  // for a state topic that does not load
  const auto give_up = std::chrono::steady_clock::now() + patience;
  bool is_outdated = false;
  const auto is_cancelled = [&] {
    is_outdated = is_outdated || watch.has_moved_on();
    return is_outdated || is_signal_pending() || std::chrono::steady_clock::now() > give_up;
  };
  if (judged.problems.empty())
    if (auto refusal = refuse_reload(service.config(), judged.config); !refusal.empty())
      judged.problems.push_back(std::move(refusal));
  const bool is_right = judged.problems.empty();
  judge_beside(service, judged, door, routes);
  if (judged.problems.empty()) {
    auto open = door.knock_again(judged.config, is_signal_pending);
    const auto done = service.reload(std::move(judged.config), std::move(open), is_cancelled);
    if (!done && is_outdated) {
      log::info("configuration not taken: superseded by a newer one");
      return Failure{"the previous configuration is in use: the file changed again while it was loaded"};
    }
    if (!done) judged.problems.push_back(done.error().reason);
  }
  note_taken(service, judged.problems);
  if (judged.problems.empty()) return {};
  if (is_right) watch.try_again();
  return failure("the previous configuration is in use: {}", fmt::join(judged.problems, "; "));
}

// Each is used by those behind it.
struct Program {
  explicit Program(const std::string& config_path)
      : path(config_path), watch(can_be_read_again(path) ? ConfigFingerprint(path) : FileWatch::Fingerprint()) {}

  const std::string path;
  std::optional<Service> service;
  std::optional<Admin> admin;
  Supervisor supervisor;
  Door door;
  JoinedRoutes routes;
  FileWatch watch;
};

// Whether there is another configuration for the service.
bool has_changed(Program& program) {
  auto& service = *program.service;
  const auto in_use = service.config().fingerprint;
  const bool has_changed = program.watch.has_changed(in_use);
  if (program.watch.has_seen(in_use) && service.is_latest_refused.exchange(false))
    log::milestone("the file has the running configuration again");
  return has_changed;
}

// They are read apart from the configuration, and a refused one keeps its last content.
Result<> check_user_files(const Users& users) {
  if (users.findings.problems.empty()) return {};
  return Failure{"a user's file has a fault: " + *users.findings.problems.begin()};
}

std::string serving_status(const config::Config& config) {
  return fmt::format("serving; sources: {}, mirrors: {}, merges: {}", config.sources.size(), config.mirrors.size(),
                     config.merges.size());
}

// systemd ignores a message whose sender has exited, so this waits until it is read.
void show_failure(Supervisor& supervisor, const std::string& reason) {
  supervisor.show("failed: " + reason);
  supervisor.wait_until_heard();
}

std::string last_logged_error() {
  std::string text = "see the log";
  for (const auto& event : log::recent()) {
    if (event->level != log::Level::error) continue;
    text = event->message;
    for (const auto& [name, value] : event->fields) text += fmt::format(", {}: {}", name, value);
  }
  return text;
}

// Until a signal says that it is enough.
int wait_for_end(Program& program, const sigset_t& signals) {
  auto& [path, latest, admin, supervisor, door, routes, watch] = program;
  auto& service = *latest;
  constexpr timespec second{1, 0};
  ReloadSocket requests;
  supervisor.show(serving_status(service.config()));
  supervisor.tell("READY=1");
  for (;;) {
    const int signal = sigtimedwait(&signals, nullptr, &second);
    if (is_end(signal)) return signal;
    service.look_after();
    if (!door.has_company()) routes.forget();
    door.answer(service.config(), service.sockets());
    const bool is_requested = requests.has_requests() || signal == SIGHUP;
    Result<> reloaded;
    if (has_changed(program) || is_requested) {
      watch.has_tried();
      reloaded = reload(service, path, door, routes, watch);
      supervisor.keep(service.sockets());
    }
    if (reloaded && !service.is_latest_refused) reloaded = check_user_files(*service.users());
    if (!reloaded)
      supervisor.show("serving, but " + reloaded.error().reason);
    else if (!service.is_latest_refused)
      supervisor.show(serving_status(service.config()));
    requests.respond(reloaded);
  }
}

// A configuration that was corrected while nobody is served yet, as where the destination had a wrong address.
std::optional<config::Config> correction(Program& program) {
  auto& service = *program.service;
  auto& watch = program.watch;
  sigset_t hangup;
  sigemptyset(&hangup);
  sigaddset(&hangup, SIGHUP);
  constexpr timespec at_once{0, 0};
  const bool was_asked = sigtimedwait(&hangup, nullptr, &at_once) == SIGHUP;
  if (!has_changed(program) && !was_asked) return std::nullopt;
  watch.has_tried();
  auto judged = judge_again(program.path);
  const bool is_right = judged.problems.empty();
  if (is_right && judged.config.fingerprint == service.config().fingerprint) return std::nullopt;
  judge_beside(service, judged, program.door, program.routes);
  if (judged.problems.empty()) return std::move(judged.config);
  note_taken(service, judged.problems);
  if (is_right) watch.try_again();
  return std::nullopt;
}

// Begins to serve. A configuration that is corrected while the state topic is waited for takes the place of the one
// before, unless it cannot listen.
Result<> begin(Program& program, std::optional<config::Config> config, bool joins, const std::function<void()>& fail) {
  auto& [path, latest, admin, supervisor, door, routes, watch] = program;
  const std::string waiting = "waiting for the destination";
  supervisor.show(waiting);
  auto open = Supervisor::kept();
  const bool were_kept = !open.empty();
  if (joins)
    for (const int socket : door.knock(*config, is_signal_pending)) open.push_back(socket);
  const auto drain = [] { kill(getpid(), drain_signal); };
  Result<> started;
  std::optional<config::Config> before;  // the one that a correction has taken the place of
  std::vector<std::string> problems;     // of a correction
  std::uint64_t reloads = 0, reloads_failed = 0;
  while (config) {
    admin.reset();  // it looks at the service
    latest.emplace(*std::exchange(config, std::nullopt), fail);
    auto& service = *latest;
    service.reloads = reloads;
    service.reloads_failed = reloads_failed;
    started = service.prepare(OpenListeners(std::exchange(open, {}), [&supervisor] {
      supervisor.keep({});
      supervisor.wait_until_heard();
    }));
    if (started) supervisor.keep(service.sockets());          // should it end before it serves
    if (started && were_kept) supervisor.wait_until_heard();  // the admin endpoint may have got one's port
    if (started && service.config().admin)
      started = admin.emplace(service.config().admin->listen, service, drain).start(joins);
    if (!started && before) {
      problems = {started.error().reason};
      config = std::exchange(before, std::nullopt);
      watch.try_again();
      continue;
    }
    if (before || !problems.empty()) note_taken(service, std::exchange(problems, {}));
    if (before) log::milestone("configuration taken");
    // While the state topic is waited for, others can join already.
    if (started)
      started = service.start([&] {
        door.answer(service.config(), service.sockets());
        const auto conflict = service.server().cluster().pin().problem();
        supervisor.show(conflict.empty() ? waiting : waiting + ": " + conflict);
        if (!config) config = correction(program);
        return config || is_signal_pending();
      });
    if (!config) break;
    before = service.config();
    reloads = service.reloads;
    reloads_failed = service.reloads_failed;
    // Whoever waits at these sockets is served by the next one.
    open = door.knock_again(*config, is_signal_pending);
    for (const int socket : service.sockets()) open.push_back(fcntl(socket, F_DUPFD_CLOEXEC, 0));
  }
  return started;
}

}  // namespace

int serve(const std::string& config_path, bool joins) {
  // Before any thread starts.
  sigset_t signals = block_signals({SIGTERM, SIGINT, SIGHUP, drain_signal});
  signal(SIGPIPE, SIG_IGN);
  const ServedFile served(config_path);
  const auto judged = judge_configuration(config_path);
  auto config = accept_configuration(config_path, judged);
  if (!config) {
    Supervisor supervisor;
    show_failure(supervisor, judged.problems.front());
    return exit_usage;
  }

  log::write_in_background();

  std::atomic<bool> has_failed = false;
  // Once, though each configuration that still has connections may find the same: a second signal would cut them off.
  const auto fail = [&has_failed] {
    if (!has_failed.exchange(true)) kill(getpid(), SIGTERM);
  };
  Program program(config_path);
  const auto started = begin(program, std::move(*config), joins, fail);
  auto& [path, latest, admin, supervisor, door, routes, watch] = program;
  auto& service = *latest;
  if (!started) {
    log::error(started.error().reason);
    show_failure(supervisor, started.error().reason);
    return exit_failed;
  }
  warn_of_shared_regions(service.config(), service.server());
  for (const auto& source : service.config().sources)
    log::info("source", {{"name", source.name},
                         {"cluster_id", source.cluster_id},
                         {"region", std::to_string(region_of(source).value)},
                         {"listen", to_string(source.listen)}});
  log::milestone("serving", {{"listeners", std::to_string(service.server().listeners())},
                             {"threads", std::to_string(service.server().threads())},
                             {"version", MIRRORPID_VERSION}});
  supervisor.keep(service.sockets());
  supervisor.watch([&service](std::function<void()> is_alive) { service.take_pulse(std::move(is_alive)); });

  const int signal_number = wait_for_end(program, signals);
  const bool was_asked = signal_number == drain_signal;  // and not yet by a signal from outside
  sigdelset(&signals, SIGHUP);
  sigdelset(&signals, drain_signal);
  log::milestone("stopping: waiting for requests in flight",
                 {{was_asked ? "asked_by" : "signal", was_asked ? "admin endpoint" : strsignal(signal_number)}});
  const auto shared = door.leave();
  if (!shared.empty()) admin.reset();  // its port is for the other one, which does not stop
  // The program ends by itself after `drain_timeout` and a few seconds, and need not be killed before.
  supervisor.tell(fmt::format("STOPPING=1\nSTATUS=waiting for requests in flight\nEXTEND_TIMEOUT_USEC={}",
                              std::chrono::microseconds(service.config().limits.drain_timeout + stop_reserve).count()));
  end_at_once_when_asked_again(signals, "requests in flight are lost", was_asked ? 2 : 1);
  const bool all_through = service.stop(shared);
  log_totals(service);
  if (!all_through) {
    log::error("stopped with requests unanswered: the errors above name the connections and the cause");
    show_failure(supervisor, last_logged_error());
    return exit_failed;
  }
  for (const auto& copy : service.copies()) {
    if (copy.status().outcome != MirrorOutcome::failed || service.config().switching)
      continue;  // a switch syncs them itself
    const auto& failed = copy.configuration();
    const log::Tag tag(failed.kind(), failed.name);
    log::error(dynamic_cast<const config::Merge*>(&failed) != nullptr
                   ? "the merge failed, or did not stop cleanly"
                   : "the mirror failed, or did not sync its last group offsets");
    has_failed = true;
  }
  log::info("stopped");
  if (has_failed) show_failure(supervisor, last_logged_error());
  return has_failed ? exit_failed : exit_done;
}

}  // namespace proxy
