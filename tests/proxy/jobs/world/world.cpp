#include "tests/proxy/jobs/world/world.hpp"

#include <fmt/format.h>

#include "proxy/jobs/mirror/preflight/preflight.hpp"
#include "tests/proxy/jobs/world/proxy_model.hpp"
#include "tests/proxy/jobs/world/verdicts.hpp"

namespace standby {
namespace {

using namespace std::chrono_literals;
using Operation = Acl::Operation;

World* current = nullptr;  // whose log it is

void write_log(proxy::log::Level level, std::string_view message, std::span<const proxy::log::Field> fields) {
  if (level < proxy::log::Level::info) return;
  std::string line(message);
  for (const auto& [key, value] : fields) line += fmt::format(" {}={}", key, value);
  current->note(line);
}

void grant_mirror(Cluster& cluster) {
  if (!cluster.options().has_authorizer) return;
  for (const auto operation : {Operation::create, Operation::read, Operation::write, Operation::remove,
                               Operation::alter, Operation::describe_configs, Operation::alter_configs})
    cluster.add_acl(allow(mirror_user, operation, "*"));
  cluster.add_acl(allow(mirror_user, Operation::read, "*", Acl::Resource::group));
  cluster.add_acl(allow(mirror_user, Operation::describe, "*", Acl::Resource::transactional_id));
  cluster.add_acl(allow(mirror_user, Operation::alter, "kafka-cluster", Acl::Resource::cluster));
}

}  // namespace

Route route(Cluster& from, Cluster& to) {
  Route result{&from, &to};
  result.config.name = from.options().name + ">" + to.options().name;
  result.config.source = from.config();
  result.config.topics = result.config.groups = {".*"};
  result.config.acls = from.options().has_authorizer && to.options().has_authorizer;
  return result;
}

Route default_route(Cluster& from, Cluster& to) {
  auto result = route(from, to);
  result.config.has_default_groups = true;
  return result;
}

Route accepting(Route route, const std::string& code) {
  route.config.accepted.insert(code);
  return route;
}

Route merge_route(World& world, Cluster& from, Cluster& to, const std::string& source_id) {
  auto result = route(from, to);
  auto& merge = result.merge.emplace();
  merge.name = result.config.name;
  merge.source = result.config.source;
  merge.topics = result.config.topics;
  merge.source_id = source_id;
  result.ids =
      std::make_shared<ProxyModel>(world.clock, proxy::natural_source(source_id.empty() ? from.id() : source_id), true);
  return result;
}

Acl allow(const std::string& principal, Operation operation, const std::string& name, Acl::Resource resource) {
  return {resource, Acl::Pattern::literal, name, principal, "*", operation};
}

Acl deny(const std::string& principal, Operation operation, const std::string& name) {
  auto acl = allow(principal, operation, name);
  acl.permission = Acl::Permission::deny;
  return acl;
}

bool has_all_records(const Cluster& source, const Cluster& copy, const std::string& topic) {
  if (!copy.has_topic(topic) || copy.partitions(topic) < source.partitions(topic)) return false;
  for (TopicPartition partition{topic, 0}; partition.partition < source.partitions(topic); ++partition.partition) {
    const auto copied = copy.read(partition);
    for (const auto& record : source.read(partition)) {
      const auto found = std::ranges::lower_bound(copied, record.offset, {}, &memory::Stored::offset);
      if (found == copied.end() || *found != record) return false;
    }
  }
  return true;
}

std::string Outcome::text() const {
  // Every failover has these for each group, and their commands would pass for those of `rewind`.
  auto findings = report.findings.all();
  std::erase_if(findings, [](const auto& one) { return std::string_view(one.type->code) == "kept_position"; });
  return fmt::format("{}\n{}\n{}\n{}", fmt::join(report.plan, "\n"), fmt::join(texts_of(findings), "\n"), report.advice,
                     error);
}

World::World(std::uint64_t seed) : clock(seed) {
  current = this;
  proxy::log::divert(write_log);
}

World::~World() {
  proxy::log::divert(nullptr);
}

Cluster& World::add(memory::Options options) {
  auto& cluster = clusters_.emplace_back(network, std::move(options));
  grant_mirror(cluster);
  return cluster;
}

void World::rebuild(Cluster& cluster, const std::string& id) {
  cluster.rebuild(id);
  records_.erase(&cluster);
  grant_mirror(cluster);
}

bool World::run_until(const std::function<bool()>& condition, memory::Duration limit) {
  for (const auto deadline = clock.now() + limit; !condition(); clock.run_for(100ms))
    if (clock.now() > deadline) return false;
  return true;
}

Outcome World::run(Verb verb, const Route& route) {
  const auto command = start_command(*this, verb, route);
  run_until([&] { return command->outcome().has_value(); }, 1h);
  return command->outcome().value_or(Outcome{.error = "the command does not end"});
}

int World::copy_once(const Route& route) {
  const auto mirror = start_mirror(*this, route, true);
  proxy::MirrorStatus status;
  run_until([&] { return (status = mirror->status()).outcome != proxy::MirrorOutcome::running; }, 1h);
  return status.outcome == proxy::MirrorOutcome::running || status.has_failed() ? 1 : 0;
}

Readiness World::status(const Route& route) {
  const auto answer = ask(*this, Question::status, {route});
  Readiness result;
  if (const auto* findings = std::get_if<proxy::Findings>(&answer.jobs.at(0).facts)) {
    result.problems = findings->with(proxy::Severity::problem);
    for (const auto& finding : findings->all()) {
      (finding.severity == proxy::Severity::problem ? result.reasons : result.notes).insert(finding.type->code);
      result.text += finding.text() + "\n";
    }
  } else {
    result = {{answer.exit_code == proxy::exit_usage ? "usage" : "failed"}, {}, answer.errors};
  }
  require(result.is_ready() == (answer.exit_code == 0), "status has the wrong exit code");
  note(fmt::format("status {}: {}", route.config.name, result.is_ready() ? "ready" : result.text));
  return result;
}

int World::verify(const Route& route) {
  const auto answer = ask(*this, Question::verify, {route});
  if (answer.exit_code != 0) note("verify: " + answer.output + answer.errors);
  return answer.exit_code;
}

Outcome World::dry_run(const Route& route) {
  using proxy::Severity;
  Clients clients(*this, route);
  const auto report = clock.run(proxy::preflight::check_mirror(route.config, clients.source, clients.destination));
  Outcome outcome{report.has(Severity::failure) ? 1 : report.has(Severity::problem) ? 3 : 0};
  outcome.report.findings = report.findings;
  return outcome;
}

std::optional<TopicRecord> World::record(const Cluster& cluster, const std::string& topic) {
  const TopicPartition log{proxy::records_topic_name, 0};
  if (!cluster.has_topic(log.topic) || !cluster.has_topic(topic)) return std::nullopt;
  auto& cache = records_[&cluster];
  if (const std::pair end(cluster.topic_id(log.topic), cluster.last_stable(log)); cache.end != end) {
    const auto known = cache.end.first == end.first ? cache.end.second : 0;
    if (known == 0) cache.records.clear();
    for (const auto& stored : cluster.read(log))
      if (stored.offset >= known) cache.records[*stored.key] = proxy::parse_topic_record(stored.value.value_or(""));
    cache.end = end;
  }
  return record_about(cache.records, topic, cluster.topic_id(topic));
}

std::optional<State> World::state(const Cluster& cluster, const std::string& topic) {
  const auto found = record(cluster, topic);
  return found ? std::optional(found->state) : std::nullopt;
}

bool World::has_logged(std::string_view text) const {
  return std::ranges::any_of(log_, [&](const std::string& line) { return line.contains(text); });
}

void World::happen(const std::string& event) {
  ++counts[event];
  note("-- " + event);
}

RunResult World::play(const std::function<void()>& story) {
  std::string violation;
  try {
    story();
  } catch (const std::exception& error) {
    violation = error.what();
  }
  const auto internal = std::ranges::find_if(log_, [](const auto& line) { return has_words(line, "internal error"); });
  if (internal != log_.end()) violation = *internal;
  return {violation, log_, counts, excuses.usage()};
}

void World::with_localhost(Cluster& cluster, const std::function<void()>& meanwhile) {
  for (const auto node : cluster.nodes()) cluster.advertise(node, {"localhost", 9092});
  meanwhile();
  for (const auto node : cluster.nodes()) cluster.advertise(node, cluster.address(node));
}

void World::with_stranger_at(Cluster& cluster, const std::function<void()>& meanwhile) {
  const auto& stranger = add({.name = fmt::format("stranger{}", ++processes)});
  std::map<std::int32_t, memory::Network::Listener> own;
  cluster.stop();
  for (const auto node : cluster.nodes()) {
    own[node] = network.find(cluster.address(node));
    network.listen(cluster.address(node), network.find(stranger.address(1)));
  }
  meanwhile();
  require(stranger.topics().empty(), "another cluster at an old address has got topics");
  for (const auto& [node, listener] : own) network.listen(cluster.address(node), listener);
  cluster.start();
}

void World::note(const std::string& line) {
  log_.push_back(fmt::format("{:>8} {}", (clock.now().time_since_epoch() - 1h) / 1ms, line));
}

}  // namespace standby
