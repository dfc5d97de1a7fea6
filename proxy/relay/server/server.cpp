#include "proxy/relay/server/server.hpp"

#include <fmt/format.h>
#include <librdkafka/rdkafka.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <tuple>

#include "codec/api_names.hpp"
#include "codec/crc32c.hpp"
#include "codec/switch_apis.hpp"
#include "config/file_limits.hpp"
#include "config/load.hpp"
#include "config/server_names.hpp"
#include "mapping/cluster_id.hpp"
#include "proxy/base/container_limits.hpp"
#include "proxy/base/log.hpp"
#include "proxy/base/memory.hpp"
#include "proxy/kafka/clusters/rdkafka_conf.hpp"
#include "proxy/relay/server/client_cas.hpp"
#include "proxy/relay/server/offline_conf.hpp"
#include "proxy/state/topic/natural_source.hpp"

namespace proxy {
namespace {

// By its name, or by its key for one that is newer than this program.
std::optional<std::int16_t> denied_api(const std::string& name) {
  std::int16_t key = 0;
  const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), key);
  if (error == std::errc{} && end == name.data() + name.size() && key >= 0) return key;
  return codec::api_key(name);
}

void add_problem(std::vector<std::string>& problems, const config::Place& place, std::string message) {
  if (problems.size() > config::problems_max) return;
  if (problems.size() == config::problems_max) message = config::more_problems;
  problems.push_back(to_string(config::Problem{place, std::move(message)}));
}

// A TLS context takes a millisecond or more, and many sources name the same files. So each is made only once.
class TlsProblems {
 public:
  // Empty if `make` succeeds.
  const std::string& of(const config::Certificate& certificate, const config::TlsTerms& terms,
                        const std::string& ca_file, const std::function<Result<TlsContext>()>& make) {
    const auto [known, is_new] =
        problems_.try_emplace(std::tie(certificate.cert_file, certificate.key_file, certificate.key_password, ca_file,
                                       terms.min_version, terms.ciphers));
    if (is_new)
      if (const auto made = make(); !made) known->second = made.error().reason;
    return known->second;
  }

 private:
  using Settings =
      std::tuple<std::string, std::string, std::string, std::string, config::TlsVersion, std::vector<std::string>>;
  std::map<Settings, std::string> problems_;
};

void check_cluster(const config::Config& config, const config::Destination& cluster,
                   std::vector<std::string>& problems) {
  if (cluster.tls)
    if (const auto made = make_destination_tls(*cluster.tls, cluster.tls->certificate); !made)
      add_problem(problems, cluster.tls->place, made.error().reason);
  TlsProblems tls_problems;
  for (const auto& source : config.sources) {
    if (!source.destination_certificate || !cluster.tls) continue;
    const auto& tls = *cluster.tls;
    const auto& certificate = *source.destination_certificate;
    const auto& problem =
        tls_problems.of(certificate, tls.terms, tls.ca_file, [&] { return make_destination_tls(tls, certificate); });
    if (!problem.empty()) add_problem(problems, source.destination_certificate_place, problem);
  }
  if (config::identifies_clients(config) && !config.switching)  // the switch's mirror has the same check
    if (const auto access = Access::make(cluster); !access)
      add_problem(problems, cluster.logins.place, access.error().reason);
  const auto refused = refused_properties(cluster);
  for (const auto& [index, why] : refused) add_problem(problems, cluster.client_places[index], why);
  auto conf = make_offline_conf(cluster);
  const auto client = conf ? make_client(RD_KAFKA_PRODUCER, std::move(*conf)) : conf.error();
  if (refused.empty() && !client)
    problems.push_back(cluster.client_places.empty()
                           ? client.error().reason
                           : to_string(cluster.client_places.front()) + ": " + client.error().reason);
  for (const auto& source : config.sources)
    for (const auto& server : cluster.bootstrap_servers)
      if (problems.size() <= config::problems_max && config::is_listener(source, server))
        add_problem(problems, source.listen_place,
                    fmt::format("the destination's bootstrap server {} is a listener of source '{}': the proxy "
                                "would connect to itself",
                                to_string(server), source.name));
}

}  // namespace

mapping::Region region_of(const config::Source& source) {
  if (source.region) return {*source.region};
  if (source.cluster_id.empty()) return {codec::crc32c(std::as_bytes(std::span(source.name)))};
  return natural_source(source.cluster_id).region;
}

std::string cluster_id_of(const config::Source& source) {
  return natural_source(source.cluster_id).cluster_id;
}

std::vector<mapping::Source> mapped_sources(const config::Config& config) {
  std::vector<mapping::Source> sources;
  for (const auto& source : config.sources) sources.push_back({cluster_id_of(source), region_of(source)});
  return sources;
}

Server::Server(const config::Config& config, std::shared_ptr<SharedStore> shared_store,
               std::shared_ptr<const UserDirectory> users, SwitchControl* switch_instance)
    : config_(config),
      users_(std::move(users)),
      admission_(config),
      context_{config, admission_, usage_, *users_},
      shared_store_(std::move(shared_store)),
      switch_instance_(switch_instance) {
  for (const auto* cluster : config::clusters_of(config)) upstreams_.emplace_back(*cluster);
}

Server::~Server() {
  stop();
}

std::vector<std::string> Server::check(const config::Config& config) {
  std::vector<std::string> problems;
  const auto add = [&](const config::Place& place, std::string message) {
    add_problem(problems, place, std::move(message));
  };
  std::map<std::uint32_t, const config::Source*> owners;
  std::map<mapping::ClusterId, const config::Source*> ids;
  TlsProblems tls_problems;
  for (const auto& source : config.sources) {
    if (const auto id = mapping::ClusterId::parse(source.cluster_id)) {
      const auto [at, is_new] = ids.emplace(*id, &source);
      if (!is_new && at->second->cluster_id != source.cluster_id)
        add(source.cluster_id_place,
            fmt::format(
                "this cluster id is the same UUID as that of source '{}' ({}): the last character has four bits "
                "that do not count",
                at->second->name, at->second->cluster_id));
    }
    const auto region = region_of(source);
    const auto [at, is_new] = owners.emplace(region.value, &source);
    if (!is_new && !config.state)
      add(source.region ? source.region_place : source.cluster_id_place,
          fmt::format("source '{}' has region {} (0x{:08x}), and so has source '{}': their producers would meet, and "
                      "without a state topic nothing keeps them apart; give one of them another `region`",
                      source.name, region.value, region.value, at->second->name));
    if (!source.tls) continue;
    const auto& tls = *source.tls;
    const auto& problem =
        tls_problems.of(tls.certificate, tls.terms, tls.client_ca_file, [&] { return make_listener_tls(tls); });
    if (!problem.empty()) add(tls.place, problem);
  }
  for (const auto& source : config.sources)
    for (const auto& api : source.deny_apis)
      if (!denied_api(api.text))
        add(api.place, fmt::format("Kafka has no API {}: write one like DeleteTopics", api.written));
  for (const auto* cluster : config::clusters_of(config)) check_cluster(config, *cluster, problems);
  return problems;
}

Result<> Server::make_upstreams() {
  for (auto& upstream : upstreams_) {
    const auto& tls = upstream.config.tls;
    // Most sources share one context, because each has its own copy of the trusted certificates.
    Result<TlsContext> usual = TlsContext();
    if (tls && !config_.sources.empty()) usual = make_destination_tls(*tls, tls->certificate);
    if (!usual) return usual.error();
    for (const auto& source : config_.sources) {
      Result<TlsContext> made = share(*usual);
      if (tls && source.destination_certificate) made = make_destination_tls(*tls, *source.destination_certificate);
      if (!made) return made.error();
      upstream.tls.push_back(std::move(*made));
    }
    if (!config_.sources.empty())
      upstream.addresses = std::make_unique<AddressCheck>(upstream.config, config_.limits.connect_timeout);
    if (!config::identifies_clients(config_)) continue;
    auto access = Access::make(upstream.config);
    if (!access) return access.error();
    upstream.own_access = std::move(*access);
  }
  return {};
}

Result<> Server::make_sources() {
  for (const auto& source : config_.sources) {
    auto& made = sources_.emplace_back(
        SourceContext{sources_.size(), source, source.name, mapping::PidMapper(region_of(source)), {}, nullptr});
    for (const auto& api : source.deny_apis)
      if (const auto key = denied_api(api.text)) made.denied_apis.push_back(*key);
    if (source.identify) std::ranges::copy(delegation_token_apis, std::back_inserter(made.denied_apis));
    made.hidden_apis = made.denied_apis;
    if (source.identify)
      made.denied_apis.insert(made.denied_apis.end(), {codec::api("SaslHandshake"), codec::api("SaslAuthenticate")});
    for (const auto& upstream : upstreams_)
      std::ranges::copy(upstream.config.hidden_apis, std::back_inserter(made.hidden_apis));
    if (config_.switching) std::ranges::copy(codec::share_group_apis, std::back_inserter(made.hidden_apis));
    if (source.tls) {
      auto tls = make_listener_tls(*source.tls, source.nodes.by_name ? NameCheck::by_router : NameCheck::in_handshake);
      if (!tls) return tls.error();
      made.tls = std::move(*tls);
    }
    for (const auto& node : node_listeners(source)) context_.advertised.insert(to_string(node.advertise));
    if (const auto& names = source.nodes.by_name) context_.advertised_names[names->port].add(made.index, source);
    made.advertise = [&source](std::int32_t node_id) -> std::optional<codec::Endpoint> {
      auto address = advertised_address(source, node_id);
      if (!address) return std::nullopt;
      return codec::Endpoint{std::move(address->host), address->port};
    };
  }
  return {};
}

Result<> Server::prepare(OpenListeners open, const Server* predecessor, std::size_t held_by_others) {
  if (predecessor != nullptr) admission_.continue_from(predecessor->admission_);
  if (auto made = make_upstreams(); !made) return made;
  if (auto made = make_sources(); !made) return made;
  // Which may be all that is known of it, where the bootstrap servers are down.
  if (predecessor != nullptr && predecessor->config_.destination.fingerprint == config_.destination.fingerprint)
    for (std::size_t i = 0; i < upstreams_.size(); ++i)
      upstreams_[i].nodes.update(predecessor->upstreams_.at(i).nodes.nodes());
  certificates_ = certificate_ends(config_);
  if (config_.state && !config_.sources.empty()) store_ = shared_store_->open();
  if (auto bound = listeners_.bind(open, held_by_others); !bound) return bound;
  context_.listeners = listeners_.endpoints();
  const auto threads = config_.limits.threads > 0 ? config_.limits.threads : container_cores();
  const auto route = std::make_shared<const Route>(Route{upstreams_.front()});
  for (std::size_t i = 0; i < threads; ++i)
    workers_.push_back(std::make_unique<Worker>(
        context_, sources_.size(), std::max<std::size_t>(1, listeners_.connections_max() / threads), route));
  return {};
}

// Nobody may be served before the journal has said which cluster is active.
Result<> Server::await_orders(const std::function<bool()>& is_cancelled) {
  if (auto started = switch_instance_->start({context_, upstreams_, sources_, workers_}); !started) return started;
  while (!switch_instance_->has_lease()) {
    const auto problems = switch_instance_->problems();
    if (problems.is_refused) return Failure{problems.lease};
    if (is_cancelled()) return failure("the switch's journal was not read by then: {}", problems.lease);
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
  return {};
}

Result<> Server::load_state(const std::function<bool()>& is_cancelled) {
  if (!store_ || collisions_) return {};
  std::vector<std::shared_ptr<const Enrolment>> enrolments;
  for (auto& source : mapped_sources(config_)) enrolments.push_back(store_->enrol(std::move(source)));
  for (auto& source : sources_) {
    const auto& enrolment = *enrolments[source.index];
    while (!enrolment.result() && !is_cancelled()) std::this_thread::sleep_for(std::chrono::milliseconds(20));
    const auto index = enrolment.result();
    if (!index)
      return failure(
          "the state topic was not loaded by then: do the brokers of `destination.bootstrap_servers` answer?");
    if (!*index) return index->error();
    source.state_index = **index;
  }
  collisions_.emplace(
      store_->state(), [this](const mapping::Identity& identity) { store_->request_work(identity); }, store_->topic());
  context_.collisions = &*collisions_;
  return {};
}

Result<> Server::start(const std::function<bool()>& is_cancelled) {
  if (auto prepared = workers_.empty() ? prepare() : Result<>(); !prepared) return prepared;
  if (auto loaded = load_state(is_cancelled); !loaded) return loaded;
  if (auto ordered = switch_instance_ ? await_orders(is_cancelled) : Result<>(); !ordered) return ordered;
  if (auto listening = listeners_.listen(); !listening) return listening;
  MemoryBudget::shared().set_max(config_.limits.memory_max);
  std::vector<const config::Source*> sources;
  for (const auto& source : config_.sources) sources.push_back(&source);
  for (auto& upstream : upstreams_) watchers_.emplace_back(upstream.config, upstream.nodes, sources);

  if (auto started = start_threads(); !started) return started;
  listeners_.accept();
  is_serving_ = true;
  return {};
}

// Where one cannot be had, those that run already are fit for stop().
Result<> Server::start_threads() {
  try {
    accepting_thread_ = std::thread([this] { listeners_.run(); });
    for (auto& worker : workers_) threads_.emplace_back([&worker = *worker] { worker.run(); });
  } catch (const std::system_error& error) {
    listeners_.close();
    if (switch_instance_) switch_instance_->stop();
    workers_.resize(threads_.size());
    return failure("cannot start a thread: {}", error.what());
  }
  return {};
}

void Server::retire(std::set<std::string> sources, const Server& successor) {
  if (switch_instance_) switch_instance_->retire();
  listeners_.stop_accepting(successor.context_.listeners);
  for (auto& worker : workers_) worker->drain(sources);
}

bool Server::has_connections() const {
  // In this order, because a connection moves from the listeners to a worker.
  return listeners_.has_unnamed() ||
         std::ranges::any_of(workers_, [](const auto& worker) { return worker->has_sessions(); });
}

std::set<std::string> Server::sources_with_withdrawn_ca(const Server& successor) const {
  std::map<std::string_view, const SourceContext*> later;
  for (const auto& source : successor.sources_) later[source.name] = &source;
  std::set<std::string> names;
  for (const auto& source : sources_)
    if (const auto same = later.find(source.name);
        same != later.end() && !std::ranges::includes(client_cas_of(same->second->tls), client_cas_of(source.tls)))
      names.insert(source.name);
  return names;
}

bool Server::is_settled() {
  if (!accepting_thread_.joinable()) return true;  // it has shrunk before
  return !listeners_.has_unnamed() && std::ranges::none_of(workers_, &Worker::has_opening_sessions);
}

void Server::shrink(const CounterVisitor& keep) {
  if (accepting_thread_.joinable()) {
    listeners_.stop();
    accepting_thread_.join();
    watchers_.clear();
    for (auto& upstream : upstreams_) {
      upstream.addresses.reset();
      upstream.tls.clear();
    }
    for (auto& source : sources_) source.tls.reset();  // a connection owns a share of its context
  }
  for (auto index = std::ssize(workers_) - 1; index >= 0; --index) {
    const auto worker = workers_.begin() + index;
    if ((*worker)->has_sessions()) continue;
    const auto thread = threads_.begin() + index;
    (*worker)->stop();
    thread->join();
    visit_counters((*worker)->counters(), keep);
    workers_.erase(worker);
    threads_.erase(thread);
  }
}

// A connection takes two descriptors, and an event loop three.
std::size_t Server::places() const {
  return listeners_.connections() + 3 * (workers_.size() + 1) / 2;
}

bool Server::stop(const Endpoints& shared) {
  if (threads_.empty() && !accepting_thread_.joinable()) {
    if (switch_instance_) switch_instance_->stop();
    return true;
  }
  listeners_.stop_accepting(shared);
  listeners_.close_unnamed();
  // A worker is through when it has no session left; each asks again in its own loop.
  const auto deadline = std::chrono::steady_clock::now() + config_.limits.drain_timeout + std::chrono::seconds(3);
  bool all_through = true;
  for (auto& worker : workers_) worker->drain();
  for (auto& worker : workers_) all_through = worker->wait_until_drained(deadline) && all_through;
  for (auto& worker : workers_) worker->stop();
  listeners_.stop();
  if (accepting_thread_.joinable()) accepting_thread_.join();
  for (auto& thread : threads_) thread.join();
  threads_.clear();
  if (switch_instance_) switch_instance_->stop();
  watchers_.clear();
  return all_through;
}

// Why no client can reach any node, or empty.
std::string Server::nodes_problem() const {
  if (auto problem = cluster().displacement(); !problem.empty()) return problem;
  if (cluster().nodes().empty()) return "no bootstrap server has told the destination's nodes yet";
  std::string problem;
  for (const auto& source : config_.sources) {
    problem = cluster().port_problem(source);
    if (problem.empty()) break;
  }
  return problem;
}

bool Server::is_ready() const {
  return std::ranges::all_of(conditions(), &Condition::is_met);
}

std::vector<Condition> Server::conditions() const {
  const auto problem = nodes_problem();
  std::vector<Condition> all{{"destination-nodes", problem, problem.empty()}};
  if (switch_instance_) {
    all.push_back({"switch-lease", "the journal has not given this instance a lease", switch_instance_->has_lease()});
    const auto outage = switch_instance_->problems().outage;
    all.push_back({"switch-route", log::printable(outage), outage.empty()});
  }
  if (store_) all.push_back({"state-topic", "it is not loaded yet", is_serving_ || store_->status().is_ready});
  all.push_back({"listeners", "they do not accept connections yet", is_serving_});
  all.push_back({"not-stopping", "the proxy is stopping", !is_stopping()});
  return all;
}

void Server::take_pulse(std::function<void()> is_alive) {
  const auto silent = std::make_shared<std::atomic<std::size_t>>(workers_.size() + 1);
  const auto answer = [silent, is_alive = std::move(is_alive)] {
    if (--*silent == 0) is_alive();
  };
  listeners_.post(answer);
  for (auto& worker : workers_) worker->post(answer);
}

std::deque<Totals> Server::totals() const {
  std::deque<Totals> all;
  for (const auto& source : sources_) {
    auto& total = all.emplace_back();
    total.source = source.name;
    total.region = source.mapper.home();
    if (const auto* counted = listeners_.counters().find(source.index)) total.counters.add(*counted);
    for (const auto& worker : workers_)
      if (const auto* counted = worker->counters().find(source.index)) total.counters.add(*counted);
  }
  return all;
}

void Server::visit_counters(const CounterVisitor& visit) const {
  visit_counters(listeners_.counters(), visit);
  for (const auto& worker : workers_) visit_counters(worker->counters(), visit);
}

void Server::visit_counters(const SourceCounters& counters, const CounterVisitor& visit) const {
  for (const auto& source : sources_)
    if (const auto* counted = counters.find(source.index)) visit(source.name, *counted);
}

}  // namespace proxy
