#include "tests/proxy/jobs/switching/deployment.hpp"

#include <fmt/format.h>

#include "tests/proxy/jobs/switching/group_application.hpp"

namespace switch_simulation {

namespace kafka = proxy::kafka;
using namespace std::chrono_literals;

namespace {

memory::Options with_name(const char* name, memory::Options options) {
  options.name = name;
  return options;
}

}  // namespace

void allow_moving_transactions(Cluster& cluster) {
  if (cluster.options().has_authorizer)
    cluster.add_acl(standby::allow(standby::mirror_user, kafka::Acl::Operation::write, "*",
                                   kafka::Acl::Resource::transactional_id));
}

Deployment::Deployment(std::uint64_t seed, memory::Options at_a, memory::Options at_b, const Workload& workload)
    : World(seed),
      a(add(with_name("a", std::move(at_a)))),
      b(add(with_name("b", std::move(at_b)))),
      has_skew_(workload.has_skew) {
  const auto factor = static_cast<std::int16_t>(a.options().brokers);
  a.create_topic(topic_name, workload.partitions, factor, {{"retention.ms", "-1"}});
  if (workload.has_groups) a.create_topic(quiet_topic, 1, factor, {{"retention.ms", "-1"}});
  if (a.options().has_authorizer) {
    using standby::allow;
    constexpr auto write = kafka::Acl::Operation::write;
    constexpr auto transactional_id = kafka::Acl::Resource::transactional_id;
    a.add_acl(allow(proxied_user, write, topic_name));
    a.add_acl(allow(proxied_user, write, "*", transactional_id));
    for (const auto resource : {kafka::Acl::Resource::topic, kafka::Acl::Resource::group})
      if (workload.has_groups) a.add_acl(allow(proxied_user, kafka::Acl::Operation::read, "*", resource));
  }
  for (auto* cluster : sites) allow_moving_transactions(*cluster);
  start_instance(0);
  start_instance(1);
  watching_ = watch();
  if (workload.has_groups) options.settle = switching::SwitchOptions().settle;
  environment_.has_consumer_protocol = !a.options().is_kafka_3 && !b.options().is_kafka_3;
  environment_.dial_of_member = [this, is_pinned = workload.has_pinned_members](std::size_t number) {
    return is_pinned ? std::bind_front(&Deployment::connect, this, number) : dial;
  };
  applications_ = start_applications(environment_, workload);
  run_for(20s);
}

Deployment::~Deployment() {
  watching_ = {};
  applications_.clear();
  instances = {};
  if (std::getenv("MIRRORPID_SIMULATION_LOG") == nullptr) return;  // NOLINT(concurrency-mt-unsafe): one thread
  for (const auto& line : log()) std::puts(line.c_str());
}

SwitchFile Deployment::file_of_host() {
  auto own = file;
  if (has_skew_) own.skew = 11min * (static_cast<int>(clock.random() % 3) - 1);
  return own;
}

void Deployment::expose_groups(const standby::Cause& cause) {
  for (auto& entry : environment_.ledgers) entry.second.expose(cause);
}

void Deployment::crash_members() {
  for (const auto& application : applications_) application->crash();
}

void Deployment::start_instance(std::size_t index) {
  kill_instance(index);
  instances.at(index) = std::make_unique<SimulatedInstance>(*this, file_of_host(), oracle);
}

void Deployment::kill_instance(std::size_t index) {
  if (instances.at(index)) note(fmt::format("instance {} is killed", index));
  if (cut_connections_) cut_connections_->erase(instances.at(index).get());
  instances.at(index).reset();
}

void Deployment::replace_instance(std::size_t index) {
  auto former = std::move(instances.at(index));
  if (cut_connections_) cut_connections_->erase(former.get());
  clock.run(former->stop());
  former.reset();
  start_instance(index);
}

void Deployment::restart_instance(std::size_t index) {
  replace_instance(index);
  if (!run_until([&] { return instances.at(index)->has_started(); }, 1min)) oracle.report("an instance does not start");
}

void Deployment::misname(Cluster& cluster, Cluster& other) {
  note(fmt::format("the addresses of {} lead to {}", cluster.options().name, other.options().name));
  const auto nodes = cluster.nodes();
  if (&cluster != &other) {
    listeners_[&cluster].clear();
    for (const auto node : nodes) listeners_[&cluster].push_back(network.find(cluster.address(node)));
    cluster.stop();
  }
  for (std::size_t i = 0; i < nodes.size(); ++i)
    network.listen(cluster.address(nodes[i]), &cluster == &other ? listeners_.at(&cluster).at(i)
                                                                 : network.find(other.address(other.nodes().front())));
  if (&cluster == &other) cluster.start();
}

void Deployment::expect_service(const std::function<void()>& incident) {
  cut_connections_.emplace();
  incident();
  cut_connections_.reset();
}

void Deployment::check_service() {
  for (const auto& instance : instances) {
    if (!instance || !instance->has_started()) continue;
    const auto before = cut_connections_->try_emplace(instance.get(), instance->cut_connections()).first->second;
    const auto* orders = instance->forwarding();
    if (orders == nullptr || orders->gate != proxy::Gate::open || instance->cut_connections() != before)
      oracle.report("an instance does not serve a client that the active cluster would");
  }
}

std::optional<Service> Deployment::service() {
  const auto first = clock.random();
  for (std::size_t i = 0; i < instances.size(); ++i) {
    const auto& instance = instances.at((first + i) % instances.size());
    if (const auto* orders = instance ? instance->forwarding() : nullptr)
      return Service{*sites.at(orders->site), orders->gate};
  }
  return std::nullopt;
}

std::unique_ptr<SwitchProcess> Deployment::begin(SwitchVerb verb, std::size_t target) {
  if (verb == SwitchVerb::failover) {
    oracle.begin_failover(*sites.at(target), term_);
    if (options.accepted.contains("stop_consumers")) oracle.excuse_reused_offsets();
    for (auto& entry : environment_.ledgers) entry.second.fail_over(*sites.at(target));
  }
  return std::make_unique<SwitchProcess>(*this, file_of_host(), verb, target, options);
}

Outcome Deployment::finish(const SwitchProcess& command) {
  run_until([&] { return command.outcome().has_value(); });
  return command.outcome().value_or(Outcome{.error = "the command does not end"});
}

switching::State Deployment::latest() {
  const switching::State* highest = nullptr;
  for (const auto& instance : instances)
    if (instance && instance->state() && (highest == nullptr || instance->state()->rank > highest->rank))
      highest = &*instance->state();
  return highest != nullptr ? *highest : switching::State();
}

bool Deployment::reach(switching::Phase phase) {
  for (const auto deadline = clock.now() + 2min; latest().phase != phase; run_for(2ms))
    if (clock.now() > deadline) return false;
  return true;
}

bool Deployment::recover() {
  const auto serves = [&](const auto& instance) {
    const auto* orders = instance ? instance->forwarding() : nullptr;
    return !instance || (orders != nullptr && orders->gate == proxy::Gate::open && orders->site == active());
  };
  if (!run_until([&] { return latest().phase == switching::Phase::idle && std::ranges::all_of(instances, serves); },
                 5min))
    return false;
  for (const auto& application : applications_) application->has_progressed = false;
  return run_until([&] { return std::ranges::all_of(applications_, &Application::has_progressed); }, 5min);
}

// The load balancer does not notice that an instance is frozen, or has no lease.
std::unique_ptr<wire::Socket> Deployment::connect(std::size_t first_instance, std::uint16_t port) {
  for (std::size_t i = 0; i < instances.size(); ++i)
    if (const auto& instance = instances.at((first_instance + i) % instances.size())) return instance->accept(port);
  return nullptr;
}

Async<> Deployment::watch() {
  for (;;) {
    co_await clock.sleep(20ms);
    std::array<bool, 2> is_served{};
    bool is_switching = false;
    for (const auto& instance : instances) {
      const auto* orders = instance ? instance->forwarding() : nullptr;
      if (orders == nullptr) continue;
      if (orders->gate < proxy::Gate::holding) is_served.at(orders->site) = true;
      is_switching |=
          orders->gate >= proxy::Gate::quiet || (orders->gate == proxy::Gate::alert && orders->groups.carried_groups);
      if (orders->view.translation->term() > term_) begin_term(*orders);
    }
    if (is_served[0] && is_served[1]) oracle.report_unless_failed_over("both clusters are active");
    if (cut_connections_) check_service();
    if (is_switching) environment_.pace.hurry();
  }
}

void Deployment::begin_term(const switching::Orders& orders) {
  term_ = orders.view.translation->term();
  for (const auto& application : applications_)
    if (const auto id = application->open_transaction(); id && sites.at(1 - orders.site)->has_open_transaction(*id))
      oracle.report_unless_failed_over("a transaction was open during the switch");
  for (const auto& entry : environment_.ledgers) entry.second.check_commits(*sites.at(orders.site));
}

// The journal has what the command reports, and no tally if the command has not seen the groups return.
void Deployment::check_groups() {
  const auto state = latest();
  const bool has_moved = std::exchange(judged_term_, state.rank.term) != state.rank.term;
  const auto& tally = state.attempt.handover;
  for (auto& [group, ledger] : environment_.ledgers) {
    const bool is_clean = tally && !tally->unclean_names.contains(group);
    if (has_moved && !is_clean && !ledger.is_exposed() && !ledger.has_unanswered_leave)
      oracle.report(fmt::format("group {} is not called clean, although it has met no fault", group));
    if (has_moved) ++oracle.counts[is_clean ? "groups handed over cleanly" : "groups not handed over cleanly"];
    ledger.judge(has_moved && !is_clean);
    for (const auto* cluster : sites)
      if (std::ranges::any_of(cluster->members(group), kafka::is_placeholder))
        oracle.report(fmt::format("group {} still has a placeholder at {}", group, cluster->options().name));
  }
}

std::string Deployment::violation() {
  check_groups();
  if (has_logged("internal error")) oracle.report("an internal error was logged");
  oracle.check_records(*sites.at(active()));
  return oracle.violations().empty() ? "" : oracle.violations().front();
}

}  // namespace switch_simulation
