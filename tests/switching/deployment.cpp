#include "tests/standby/deployment.hpp"

#include <fmt/format.h>

#include "proxy/mirror/cutover/operations.hpp"

namespace standby {

using namespace std::chrono_literals;

namespace {

constexpr const char* proxied_user = "User:app";

memory::Options with_name(const char* name, memory::Options options) {
  options.name = name;
  return options;
}

}  // namespace

SiteProcess::SiteProcess(World& world, Sites clusters) : world_(world), clusters_(clusters) {
  for (std::size_t site = 0; site < clusters.size(); ++site) {
    auto& client = clients_.emplace_back(world.network.transport(mirror_user, faults), clusters[site]->config(),
                                         "cluster " + clusters[site]->id());
    sites_.push_back({client, route_from(site).config});
  }
}

Route SiteProcess::route_from(std::size_t site) const {
  auto path = route(*clusters_[site], *clusters_[1 - site]);
  path.config.origin = config::Origin::switching;
  path.config.name = "switch";
  return path;
}

void SiteProcess::cut_off(std::vector<const Cluster*> clusters) {
  faults->decide = [clusters = std::move(clusters)](const config::HostPort& address, std::string_view) {
    const auto has_address = [&](const Cluster* one) { return address.host.starts_with(one->options().name + "-"); };
    return std::ranges::any_of(clusters, has_address) ? memory::Fault::unreachable : memory::Fault::none;
  };
}

// ---- A replica

ModelReplica::ModelReplica(World& world, Sites clusters)
    : SiteProcess(world, clusters),
      name_(fmt::format("replica-{}", ++world.processes)),
      replica_(sites_, *this),
      mirroring_(run_mirror()) {}

const switching::Orders* ModelReplica::forwarding() const {
  return orders_ && !is_frozen_ && world_.clock.uptime() < orders_->lease_end ? &*orders_ : nullptr;
}

void ModelReplica::set_frozen(bool is_frozen) {
  is_frozen_ = is_frozen;
  cut_off(is_frozen ? std::vector<const Cluster*>(clusters_.begin(), clusters_.end()) : std::vector<const Cluster*>());
}

Async<> ModelReplica::run_mirror() {
  for (std::optional<std::size_t> source;;) {
    co_await world_.clock.sleep(250ms);
    // The model of the mirror's group has no faults, so a frozen instance leaves it like a dead one.
    const auto wanted = is_frozen_ ? std::nullopt : replica_.status().mirrored_site;
    if (std::exchange(source, wanted) == wanted) continue;
    mirror_.reset();
    if (!source) continue;
    mirror_ = start_mirror(world_, route_from(*source));
    mirror_->faults->decide = [this](const config::HostPort& address, std::string_view api) {
      return faults->decide ? faults->decide(address, api) : memory::Fault::none;
    };
  }
}

// ---- A command

SwitchProcess::SwitchProcess(World& world, Sites clusters, SwitchVerb verb, std::size_t target,
                             switching::SwitchOptions options)
    : SiteProcess(world, clusters),
      run_(world.clock, verb == SwitchVerb::move ? options.timeout : 90s, [] { return false; }),
      journals_(sites_),
      command_{run_, journals_, fmt::format("command-{}", ++world.processes)},
      operation_(make_operation(verb, target, options)),
      task_(run()) {}

const std::optional<Outcome>& SwitchProcess::outcome() const {
  if (task_.is_done() && !outcome_) task_.result();  // anything but a runtime_error would end the program
  return outcome_;
}

proxy::cutover::StartMirror SwitchProcess::mirror_starter(std::size_t source) {
  return [this, source](config::Mirror config, bool is_once) -> proxy::cutover::RunningMirror {
    auto path = route_from(source);
    path.config = std::move(config);
    const std::shared_ptr mirror = start_mirror(world_, path, is_once);
    *mirror->faults = *faults;
    return [mirror] { return mirror->status(); };
  };
}

std::unique_ptr<proxy::cutover::Operation> SwitchProcess::make_operation(SwitchVerb verb, std::size_t target,
                                                                         const switching::SwitchOptions& options) {
  auto& journal = target == 0 ? journals_.all().front() : journals_.all().back();
  switch (verb) {
    case SwitchVerb::move: return make_switch(command_, journal, options, mirror_starter(1 - target));
    case SwitchVerb::failover: return make_switch_failover(command_, journal);
    case SwitchVerb::cancel: return make_switch_cancellation(command_);
    case SwitchVerb::reverse: break;
  }
  return make_switch_reversal(command_, [this](switching::Journal& active, switching::Journal& former) {
    reversal_.emplace(proxy::cutover::Context{run_, active.site().mirror, active.site().client, former.site().client,
                                              mirror_starter(&active == &journals_.all().front() ? 0 : 1)});
    return make_reversal(*reversal_, {true, ""});
  });
}

Async<> SwitchProcess::run() {
  world_.note(command_.name + " starts");
  co_await world_.clock.yield();
  const auto& report = run_.report;
  Outcome outcome{3};
  try {
    co_await operation_->plan();
    run_.restart_timeout();
    if (!report.is_refused() && !report.plan.empty()) co_await operation_->execute();
    if (!report.is_refused()) outcome.exit_code = 0;
  } catch (const std::runtime_error& error) {
    outcome = {1, {}, error.what()};
  }
  outcome.report = report;
  world_.note(fmt::format("{} exits with {}: {} {}", command_.name, outcome.exit_code,
                          fmt::join(texts_of(report.findings.with(proxy::Severity::problem)), "; "), outcome.error));
  operation_.reset();
  outcome_ = std::move(outcome);
}

// ---- All together

Deployment::Deployment(std::uint64_t seed, memory::Options at_a, memory::Options at_b)
    : World(seed), a(add(with_name("a", std::move(at_a)))), b(add(with_name("b", std::move(at_b)))) {
  using enum Acl::Operation;
  a.create_topic("orders", 2, static_cast<std::int16_t>(a.options().brokers));
  if (a.options().has_authorizer) {
    a.add_acl(allow(proxied_user, write, "orders"));
    a.add_acl(allow(proxied_user, write, "*", Acl::Resource::transactional_id));
    for (auto* cluster : sites) cluster->add_acl(allow(mirror_user, write, "*", Acl::Resource::transactional_id));
  }
  start_replica(0);
  start_replica(1);
  tasks_.push_back(produce());
  tasks_.push_back(transact());
  tasks_.push_back(watch());
  run_for(20s);
}

Deployment::~Deployment() {
  tasks_.clear();
  replicas = {};
  if (std::getenv("MIRRORPID_SIMULATION_LOG") == nullptr) return;  // NOLINT(concurrency-mt-unsafe): one thread
  for (const auto& line : log()) std::puts(line.c_str());
}

void Deployment::start_replica(std::size_t index) {
  kill_replica(index);
  replicas.at(index) = std::make_shared<ModelReplica>(*this, sites);
}

void Deployment::kill_replica(std::size_t index) {
  if (replicas.at(index)) note(fmt::format("replica {} is killed", index));
  replicas.at(index).reset();
}

std::unique_ptr<SwitchProcess> Deployment::begin(SwitchVerb verb, std::size_t target) {
  return std::make_unique<SwitchProcess>(*this, sites, verb, target, options);
}

Outcome Deployment::finish(const SwitchProcess& command) {
  run_until([&] { return command.outcome().has_value(); });
  return command.outcome().value_or(Outcome{.error = "the command does not end"});
}

switching::State Deployment::latest() {
  switching::State highest;
  for (const auto& replica : replicas)
    if (const auto known = replica ? replica->status().state : std::nullopt; known && known->rank > highest.rank)
      highest = *known;
  return highest;
}

bool Deployment::reach(switching::Phase phase) {
  for (const auto deadline = clock.now() + 2min; latest().phase != phase; run_for(2ms))
    if (clock.now() > deadline) return false;
  return true;
}

bool Deployment::recover() {
  const auto serves = [&](const auto& replica) {
    const auto* orders = replica ? replica->forwarding() : nullptr;
    return !replica || (orders != nullptr && orders->gate == proxy::Gate::open && orders->site == active());
  };
  if (!run_until([&] { return latest().phase == switching::Phase::idle && std::ranges::all_of(replicas, serves); },
                 5min))
    return false;
  const auto before = counts_;
  return run_until([&] { return counts_[0] > before[0] && counts_[1] > before[1]; }, 3min);
}

// One attempt through any replica. It fails without a response, or with an error from the broker.
Async<bool> Deployment::forward(Request request) {
  co_await clock.sleep(clock.between(20ms, 200ms));
  const std::weak_ptr replica = replicas.at(clock.random() % replicas.size());
  const auto* orders = replica.expired() ? nullptr : replica.lock()->forwarding();
  if (orders == nullptr || orders->gate == proxy::Gate::holding) co_return false;
  const auto site = orders->site;
  const auto term = orders->view.translation->term();
  ++replica.lock()->in_flight;
  do co_await clock.sleep(network.latency());
  while (!replica.expired() && replica.lock()->is_frozen());
  const bool is_accepted = request(*sites.at(site));
  if (replica.expired()) co_return false;
  --replica.lock()->in_flight;

  orders = replica.lock()->forwarding();
  if (orders == nullptr || orders->view.translation->term() != term) co_return false;
  if (is_accepted && term < acknowledged_term_ && !may_lose_records)
    note_violation("a write was acknowledged at the former cluster");
  if (is_accepted) acknowledged_term_ = std::max(acknowledged_term_, term);
  const auto& cluster = *sites.at(site);
  const bool is_up = std::ranges::all_of(std::views::iota(1, cluster.options().brokers + 1),
                                         [&](int node) { return cluster.is_running(node); });
  const bool is_fenced = is_up && !cluster.accepts_writes(proxied_user, {"orders", 0});
  if (!is_accepted && is_fenced && !may_lose_records) note_violation("a client has met the fence");
  co_return is_accepted;
}

Async<> Deployment::produce() {
  for (;;) {
    Acknowledged record{{"orders", 0}, -1, std::to_string(++keys_)};
    auto attempt = forward([&](Cluster& cluster) {
      const std::vector<codec::Record> records{{clock.timestamp(), record.key, std::string(100, 'v')}};
      record.offset = cluster.produce(proxied_user, record.partition, records).value_or(-1);
      return record.offset >= 0;
    });
    const bool is_acknowledged = co_await attempt;
    if (!is_acknowledged) continue;
    acknowledged_.push_back(record);
    ++counts_[0];
  }
}

Async<> Deployment::transact() {
  const auto is_draining = [](const auto& replica) {
    const auto* orders = replica ? replica->forwarding() : nullptr;
    return orders != nullptr && orders->gate >= proxy::Gate::draining;
  };
  for (;;) {
    Acknowledged record{{"orders", 1}, -1, std::to_string(++keys_)};
    const Cluster* place = nullptr;
    auto attempt = forward([&](Cluster& cluster) {
      const std::vector<codec::Record> records{{clock.timestamp(), record.key, std::string(100, 'v')}};
      record.offset = cluster.produce_in_transaction(proxied_user, "pay", record.partition, records).value_or(-1);
      if (record.offset >= 0) place = &cluster;
      if (record.offset < 0) cluster.end_transaction("pay", false);
      return record.offset >= 0;
    });
    const bool is_written = co_await attempt;
    bool is_committed = false;
    for (bool has_ended = !is_written; !has_ended;) {
      attempt = forward([&](Cluster& cluster) {
        if (&cluster != place && !is_committed && !may_lose_records && place->has_open_transaction("pay"))
          note_violation("a transaction was open during the switch");
        is_committed = is_committed || (&cluster == place && cluster.end_transaction("pay", true));
        return true;
      });
      has_ended = co_await attempt;
    }
    // The response to EndTxn is withheld.
    while (is_written && std::ranges::any_of(replicas, is_draining)) co_await clock.sleep(20ms);
    if (!is_committed) continue;
    acknowledged_.push_back(record);
    ++counts_[1];
  }
}

Async<> Deployment::watch() {
  for (;;) {
    co_await clock.sleep(20ms);
    std::set<std::size_t> served;
    for (const auto& replica : replicas)
      if (const auto* orders = replica ? replica->forwarding() : nullptr; orders && orders->gate < proxy::Gate::holding)
        served.insert(orders->site);
    if (served.size() > 1 && !may_lose_records) note_violation("both clusters are active");
  }
}

void Deployment::note_violation(const std::string& text) {
  if (!violation_.empty()) return;
  note("violation: " + text);
  violation_ = text;
}

std::string Deployment::violation() {
  if (has_logged("internal error")) note_violation("an internal error was logged");
  if (may_lose_records) return violation_;
  const auto& cluster = *sites.at(active());
  const std::array logs{cluster.read({"orders", 0}), cluster.read({"orders", 1})};
  for (const auto& [partition, offset, key] : acknowledged_) {
    const auto& stored = logs.at(static_cast<std::size_t>(partition.partition));
    const auto found = std::ranges::lower_bound(stored, offset, {}, &memory::Stored::offset);
    if (offset < cluster.last_stable(partition) && found != stored.end() && found->offset == offset &&
        found->key == key)
      continue;
    if (offset >= cluster.last_stable(partition) && offset < cluster.log_end(partition)) continue;  // its marker is due
    note_violation(fmt::format("the acknowledged record at {} offset {} is lost", to_string(partition), offset));
  }
  return violation_;
}

}  // namespace standby
