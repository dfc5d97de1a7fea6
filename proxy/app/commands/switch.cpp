// `switch`, `switch cancel`, `switch end`, and `reverse` with the same file.
#include "proxy/app/commands/switch.hpp"

#include <algorithm>
#include <boost/algorithm/string/predicate.hpp>
#include <csignal>
#include <functional>
#include <optional>
#include <utility>

#include "proxy/app/commands/configuration.hpp"
#include "proxy/app/commands/switch_sites.hpp"
#include "proxy/base/output.hpp"

namespace proxy {
namespace {

using MakeSwitchOperation = std::function<std::unique_ptr<cutover::Operation>(EventLoop&, SwitchSites&)>;

int run_with_journals(const std::string& name, const CutoverCommand& command, const MakeSwitchOperation& make) {
  static_cast<void>(signal(SIGPIPE, SIG_IGN));
  const auto& mirror = command.switch_file->switching->mirror;
  const log::Tag tag(mirror.kind(), mirror.name);
  EventLoop loop;
  cutover::Run run(loop, command.timeout, is_interrupted);
  CutoverOutput output(name, command.format, run.report);
  std::optional<SwitchSites> sites;
  std::unique_ptr<cutover::Operation> operation;
  try {
    operation = make(loop, sites.emplace(loop, run, *command.switch_file));
    return output.finish(carry_out(loop, run, *operation, command, output));
  } catch (const std::runtime_error& error) {
    return output.finish(CutoverOutput::Outcome::failed, error.what());
  }
}

void aim_at(MirrorCommand& command, std::size_t target) {
  const auto clusters = config::clusters_of(*command.switch_file);
  command.mirror.source = static_cast<const config::Cluster&>(*clusters[1 - target]);
  command.destination = static_cast<const config::Cluster&>(*clusters[target]);
}

std::string security_protocol(const config::Cluster& cluster) {
  std::string protocol = cluster.tls ? "SSL" : "PLAINTEXT";
  for (const auto& [name, value] : cluster.client)
    if (name == "security.protocol") protocol = value;
  return protocol;
}

bool requires_login(const config::Cluster& cluster) {
  return boost::istarts_with(security_protocol(cluster), "SASL");
}

// The application's TLS ends at the proxy, so only its credentials are taken from its file.
config::Cluster with_credentials_of(const config::Cluster& application, config::Cluster cluster) {
  const auto is_credential = [](const auto& property) { return property.first.starts_with("sasl."); };
  std::erase_if(cluster.client, is_credential);
  std::ranges::copy_if(application.client, std::back_inserter(cluster.client), is_credential);
  cluster.client_places.resize(cluster.client.size());
  cluster.client_key = application.client_key;
  return cluster;
}

Async<> log_in_everywhere(kafka::Client& client) {
  co_await client.connect(kafka::Use::read);
  const auto brokers = client.metadata().brokers;
  for (const auto& broker : brokers) co_await client.probe_broker(broker.first);
}

void test_logins(EventLoop& loop, SwitchSites& sites, const std::vector<config::Cluster>& applications,
                 SwitchCommand& command) {
  auto& options = command.options;
  if (config::passes_logins_through(*command.switch_file) &&
      requires_login(command.mirror.source) != requires_login(command.destination))
    options.known.add(switching::found::sasl_differs, Severity::problem, {},
                      "only one of the clusters asks for SASL, and clients' logins pass through",
                      "Use listeners that agree in this, or let the proxy log in for its clients with `identify`");
  for (const auto& application : applications) {
    try {
      auto& client =
          sites.clients.emplace_back(loop, with_credentials_of(application, command.destination), "destination");
      loop.run(log_in_everywhere(client));
      sites.command.principals.logins[client.cluster().principal().substr(std::string_view("User:").size())] = &client;
    } catch (const kafka::Error& error) {
      options.known.add(switching::found::login_refused, Severity::problem, {application.client_file}, error.what(),
                        "Give the user the same credentials there");
    }
  }
}

}  // namespace

int run_switch(SwitchCommand command) {
  aim_at(command, command.target);
  std::vector<config::Cluster> applications;
  for (const auto& file : command.client_files) {
    auto& application = applications.emplace_back(config::Cluster{.client_key = "--client-config"});
    auto used = use_client_file(file, application);
    if (used && !requires_login(application)) used = Failure{file + " has no SASL login to test"};
    if (used) continue;
    complain(used.error().reason);
    return exit_usage;
  }
  return run_with_journals("switch", command, [&](EventLoop& loop, SwitchSites& sites) {
    auto& target = sites.journals.at(command.target);
    if (command.is_failover) return switching::make_switch_failover(sites.command, target, command.options.accepted);
    test_logins(loop, sites, applications, command);
    return switching::make_switch(sites.command, target, command.options);
  });
}

int cancel_switch(CutoverCommand command) {
  return run_with_journals("switch cancel", command, [&](EventLoop& loop, SwitchSites& sites) {
    const auto state = loop.run(sites.command.load());
    const auto* active = sites.journals.find(state.active);
    aim_at(command, active != nullptr ? 1 - sites.journals.index_of(*active) : 1);
    return switching::make_switch_cancellation(sites.command);
  });
}

int end_deployment(CutoverCommand command) {
  return run_with_journals("switch end", command, [](EventLoop&, SwitchSites& sites) {
    return switching::make_deployment_end(sites.command);
  });
}

int reverse_switch(CutoverCommand command) {
  std::optional<cutover::Context> context;
  return run_with_journals("reverse", command, [&](EventLoop&, SwitchSites& sites) {
    return switching::make_switch_reversal(sites.command, [&](switching::Journal& active, switching::Journal& former) {
      aim_at(command, sites.journals.index_of(former));
      context.emplace(cutover::Context{sites.command.run, command.mirror, active.site().client, former.site().client,
                                       std::bind_front(start_mirror, command.destination)});
      return cutover::make_reversal(*context, {command.recopies, command.diverged_file});
    });
  });
}

JournalFacts inspect_journal(const config::Config& file) {
  EventLoop loop;
  cutover::Run run(loop, {}, is_interrupted);
  try {
    SwitchSites sites(loop, run, file);
    loop.run(sites.journals.read_all());
    JournalFacts facts{sites.journals.damage()};
    if (!facts.damage.empty() || !file.switching->peer) return facts;
    const auto& state = sites.journals.state();
    for (const auto* journal : sites.journals.all())
      if (auto finding = sites.journals.finding_for(*journal)) facts.findings.push_back(std::move(*finding));
    if (!facts.findings.empty()) return facts;
    if (!state)
      facts.mirrored_site = 0;
    else if (const auto* active = sites.journals.find(state->active); active != nullptr &&
                                                                      state->phase == switching::Phase::idle &&
                                                                      sites.journals.find(state->former) == nullptr)
      facts.mirrored_site = sites.journals.index_of(*active);
    return facts;
  } catch (const std::runtime_error& error) {
    return {error.what()};
  }
}

MirrorCommand from_active_cluster(MirrorCommand command) {
  if (!command.switch_file) return command;
  EventLoop loop;
  cutover::Run run(loop, {}, is_interrupted);
  try {
    SwitchSites sites(loop, run, *command.switch_file);
    const auto state = loop.run(sites.command.load());
    // A cluster that does not respond has no id, so the other one tells.
    const auto* active = sites.journals.find(state.active);
    if (active != nullptr ? sites.journals.index_of(*active) == 1 : sites.journals.at(0).is_read()) aim_at(command, 0);
  } catch (const std::runtime_error& error) {
    log::warn(std::string("taking `destination` for the active cluster: ") + error.what());
  }
  return command;
}

}  // namespace proxy
