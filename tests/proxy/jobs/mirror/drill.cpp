#include "tests/proxy/jobs/mirror/drill.hpp"

#include <fmt/format.h>
#include <deque>

namespace standby {

using namespace std::chrono_literals;

Drill::Drill(World& its_world, Cluster& its_source, Cluster& its_standby)
    : world(its_world), source(its_source), standby(its_standby), path(default_route(source, standby)) {
  path.config.topics = {pattern};
  path.config.group = "mirrorpid-drill";
  path.config.acls = false;
  create_topic(input.topic);
  create_topic(output.topic);
  process();
}

void Drill::create_topic(const std::string& name, const kafka::Configs& configs) {
  source.create_topic(name, 1, source.options().default_replication_factor, configs);
  source.alter_config(name, {{{"retention.ms", "2592000000"}}});  // outlasts a week's outage
  topics.push_back(name);
  write(source, {name, 0});
}

void Drill::write(Cluster& cluster, const TopicPartition& partition, std::size_t size) {
  const auto key = "d" + std::to_string(records.records().size());
  const auto offset =
      cluster.produce("User:admin", partition, {{world.clock.timestamp(), key, std::string(size, 'v')}});
  require(offset.has_value(), fmt::format("{} at {} refuses a record", to_string(partition), cluster.id()));
  records.add(cluster, partition, *offset, key);
}

void Drill::process() {
  write(source, input);
  outputs_[source.log_end(input) - 1] = "d" + std::to_string(records.records().size());
  write(source, output);
  source.commit(group, input, source.log_end(input));
}

bool Drill::skips_input_from(std::int64_t offset) const {
  std::set<std::optional<std::string>> copied;
  for (const auto& record : standby.read(output)) copied.insert(record.key);
  return std::any_of(outputs_.begin(), outputs_.lower_bound(offset),
                     [&](const auto& one) { return !copied.contains(one.second); });
}

// A mirror commits the end that the copy had when its round began.
Async<> Drill::watch_offsets() {
  std::set<std::pair<std::string, std::int64_t>> allowed;
  std::deque<std::int64_t> recent_ends;
  for (;;) {
    co_await world.clock.sleep(20ms);
    recent_ends.push_back(standby.has_topic(input.topic) ? standby.log_end(input) : 0);
    if (recent_ends.size() > 500) recent_ends.pop_front();
    for (const auto* name : {group, "drill-new"}) {
      allowed.emplace(name, source.committed(name, input));
      const auto offset = standby.committed(name, input);
      if (offset >= 0 && allowed.emplace(name, offset).second &&
          (offset < std::ranges::min(recent_ends) || offset > recent_ends.back()))
        invented_ = fmt::format("group {} has never had the offset {}", name, offset);
    }
  }
}

void Drill::start_mirror() {
  if (!mirror) mirror = standby::start_mirror(world, path);
}

void Drill::await_copy() {
  start_mirror();
  require(world.run_until([this] { return audit().difference().empty(); }, 3min), "the drill's copy does not catch up");
  world.run_for(3s);
}

double Drill::metric(std::string_view name) const {
  Metrics metrics;
  mirror->add_metrics(metrics);
  return metrics.sum(name);
}

Route Drill::path_of(const std::string& topic) const {
  auto selection = path;
  selection.config.topics = {topic};
  return selection;
}

void Drill::excuse_last_copies(const Cluster& cluster, const std::string& topic, const Cause& cause) {
  const auto is_last_copy = records.only_at(cluster);
  records.excuse(cause, [&](const auto& one) { return one.log.partition.topic == topic && is_last_copy(one); });
}

void Drill::require_alarm(const std::string& code) {
  if (mirror) world.run_for(37s);  // the metrics allow a lag of 30 s
  const auto readiness = audit().status();
  require(readiness.reasons.contains(code), fmt::format("status does not report {}: {}", code, readiness.text));
  audit().verify();
  if (const auto difference = audit().difference(); mirror && !difference.empty())
    require(metric("mirror_failover_ready") == 0, "failover_ready is 1, but " + difference);
}

void Drill::require_healthy() const {
  audit().require_healthy([this](Metrics& metrics) { mirror->add_metrics(metrics); });
}

void Drill::exclude(const std::string& topic) {
  std::erase(topics, topic);
  path.config.exclude.push_back(topic);
  mirror.reset();
}

void Drill::select_all() {
  path.config.topics = {pattern};
  mirror = standby::start_mirror(world, path);
}

void Drill::delete_copy(const std::string& topic) {
  if (standby.has_topic(topic)) standby.delete_topic(topic);
}

void Drill::cancel(const Route& selection) {
  require(world.run(Verb::cancel, selection).exit_code == 0, "the advised --cancel fails");
}

bool Drill::follow_remedy(const proxy::Finding& problem) {
  const auto subject = std::ranges::find_if(topics, [&](const auto& name) {
    return problem.text().starts_with(name) || has_words(problem.text(), " " + name);
  });
  const auto topic = subject == topics.end() ? "" : *subject;
  const std::pair<const char*, std::function<void()>> remedies[] = {
      {"`mirrorpid mirror`", [this] { start_mirror(); }},
      {"A running mirror corrects", [this] { start_mirror(); }},
      {"Wait for the mirror", [] {}},
      {"Let the mirror copy it", [this] { start_mirror(); }},
      {"Offsets wait until every topic", [] {}},
      {"Start its brokers", [this] { standby.start(); }},
      {"Check its address and the network", [this] { source.start(); }},
      {"Check the pattern", [this] { path.config.topics = {pattern}; }},
      {"Exclude the topic", [&] { exclude(topic); }},
      {"delete it at the destination", [&] { delete_copy(topic); }},
      {"Select it again", [this] { select_all(); }},
      {"`mirrorpid release --discard`",
       [&] {
         excuse_last_copies(standby, topic, because::warned_deletion);
         require(world.run(Verb::discard, path_of(topic)).exit_code == 0, "the advised --discard fails");
       }},
      {"Only if nobody needs them, delete the topic at the destination",
       [&] {
         excuse_last_copies(standby, topic, because::warned_deletion);
         delete_copy(topic);
         if (has_words(problem.explanation(), "and run `mirrorpid promote --cancel` for it")) cancel(path_of(topic));
       }},
      {"undo it with --cancel", [this] { cancel(path); }},
      {"delete the group there", [this] { standby.delete_group(group); }},
      {"kafka-transactions.sh", [this] { source.end_transaction(group, false); }},
      {"Let it catch up", [this] { process(); }},
  };
  std::vector<std::size_t> offered;
  for (std::size_t index = 0; index < std::size(remedies); ++index)
    if (has_words(problem.explanation(), remedies[index].first)) offered.push_back(index);
  if (offered.empty()) return false;
  const auto& [words, act] = remedies[offered.at(static_cast<std::size_t>(world.draw(offered.size())))];
  world.happen(std::string("remedy: ") + words);
  act();
  return true;
}

void Drill::recover() {
  for (int round = 0;; ++round) {
    const auto readiness = audit().status();
    if (readiness.is_ready()) break;
    bool has_remedy = false;
    for (const auto& problem : readiness.problems) has_remedy |= follow_remedy(problem);
    require(has_remedy && round < 6, "the remedies do not help: " + readiness.text);
    world.run_for(15s);
    if (!source.has_open_transaction(group)) records.check();
  }
  fail_over_when_ready();
}

Outcome Drill::lose_source_and_fail_over(const Route& selection) {
  source.stop();
  auto outcome = world.run(Verb::failover, selection);
  const bool is_output_excluded = std::ranges::count(path.config.exclude, output.topic) > 0;
  require(outcome.exit_code != 0 || !skips_input() || is_output_excluded,
          "a failover skips input in silence: " + outcome.text());
  return outcome;
}

void Drill::fail_over_when_ready() {
  process();
  await_copy();
  require_healthy();
  const auto outcome = lose_source_and_fail_over(path);
  require(outcome.exit_code == 0 && audit().difference().empty(), "a failover after Ready fails: " + outcome.text());
  records.check();
}

}  // namespace standby
