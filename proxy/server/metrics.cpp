#include "proxy/server/metrics.hpp"

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <cmath>

#include "proxy/base/log.hpp"
#include "proxy/base/memory.hpp"
#include "proxy/mirror/instance/instance_view.hpp"
#include "proxy/server/process_metrics.hpp"
#include "proxy/server/switch_metrics.hpp"
#include "proxy/server/traffic_metrics.hpp"

namespace proxy {
namespace {

// Of the state topic, as of the last second.
struct StateRow {
  const char* name;
  const char* help;
  double (*value)(const StateStore::Status& status);
};

double number(std::uint64_t count) {
  return static_cast<double>(count);
}

constexpr StateRow state_gauges[] = {
    {"ready", "1 when the state topic is loaded and every source registered.",
     [](const auto& status) { return status.is_ready ? 1.0 : 0.0; }},
    {"durable", "0 while the state topic may lose records, or when it has: no new salts are assigned.",
     [](const auto& status) { return status.is_durable ? 1.0 : 0.0; }},
    {"salted_producers", "Producers that have a salt.", [](const auto& status) { return number(status.counts.salts); }},
    {"claims", "Claims that stand.", [](const auto& status) { return number(status.counts.claims); }},
    {"producers_worked_on", "Producers whose salt is being written.",
     [](const auto& status) { return number(status.counts.works); }},
    {"writes_under_way", "Records that are not acknowledged yet.",
     [](const auto& status) { return number(status.writes_under_way); }},
    {"oldest_write_seconds", "How long the oldest of them has been under way.",
     [](const auto& status) { return std::chrono::duration<double>(status.oldest_write).count(); }},
};
constexpr StateRow state_counters[] = {
    {"records_read", "Records read.", [](const auto& status) { return number(status.records_read); }},
    {"records_of_unknown_types", "Records of types that this version does not know.",
     [](const auto& status) { return number(status.counts.unknown_types); }},
    {"writes", "Records that were acknowledged or failed.", [](const auto& status) { return number(status.writes); }},
    {"writes_failed", "Records that were not acknowledged in `state.write_timeout`.",
     [](const auto& status) { return number(status.writes_failed); }},
    {"claims_lost", "Claims that another proxy's came before.",
     [](const auto& status) { return number(status.counts.lost_claims); }},
    {"two_salts", "Producers in use that were given another salt: never, if all is well.",
     [](const auto& status) { return number(status.counts.two_salts); }},
    {"slot_conflicts", "Records for a slot that another's record holds: never, if all is well.",
     [](const auto& status) { return number(status.counts.slot_conflicts); }},
};

prometheus::ClientMetric counter(double value, std::vector<prometheus::ClientMetric::Label> labels) {
  prometheus::ClientMetric metric;
  metric.label = std::move(labels);
  metric.counter.value = value;
  return metric;
}

using Families = std::vector<prometheus::MetricFamily>;

prometheus::MetricFamily& add_family(Families& families, const std::string& name, const char* help,
                                     prometheus::MetricType type) {
  auto& family = families.emplace_back();
  family.name = "mirrorpid_" + name;
  family.help = help;
  family.type = type;
  return family;
}

void add_state(Families& families, const StateStore::Status& status) {
  for (const auto& row : state_gauges) {
    prometheus::ClientMetric metric;
    metric.gauge.value = row.value(status);
    add_family(families, std::string("state_") + row.name, row.help, prometheus::MetricType::Gauge)
        .metric.push_back(std::move(metric));
  }
  for (const auto& row : state_counters)
    add_family(families, std::string("state_") + row.name + "_total", row.help, prometheus::MetricType::Counter)
        .metric.push_back(counter(row.value(status), {}));
  auto& unserved = add_family(families, "state_producers_unserved_total", "Works on a salt that ended without one.",
                              prometheus::MetricType::Counter);
  const auto add_reason = [&](mapping::Outcome outcome, std::string_view label) {
    const auto count = status.works_by_outcome[static_cast<std::size_t>(outcome)];
    unserved.metric.push_back(counter(number(count), {{"reason", std::string(label)}}));
  };
  for (auto i = static_cast<std::size_t>(mapping::Outcome::not_loaded); i < mapping::outcomes; ++i)
    add_reason(static_cast<mapping::Outcome>(i), describe(static_cast<mapping::Outcome>(i)));
  add_reason(mapping::Outcome::no_salt_left, "no slot was found");  // as dashboards know it here
}

boost::json::object state_object(const StateStore& store) {
  const auto status = store.status();
  boost::json::object object;
  const auto add = [&](const StateRow& row) {
    const auto value = row.value(status);
    if (value == std::floor(value))
      object[row.name] = static_cast<std::uint64_t>(value);
    else
      object[row.name] = value;
  };
  for (const auto& row : state_gauges) add(row);
  for (const auto& row : state_counters) add(row);
  return object;
}

void add_certificates(Families& families, const std::vector<CertificateEnd>& certificates) {
  if (certificates.empty()) return;
  auto& family = add_family(families, "certificate_expiry_timestamp_seconds",
                            "When the first certificate of a file that was loaded ends, in seconds since 1970.",
                            prometheus::MetricType::Gauge);
  for (const auto& [setting, valid_until] : certificates) {
    auto& metric = family.metric.emplace_back();
    metric.label = {{"setting", setting}};
    metric.gauge.value = std::chrono::duration<double>(valid_until.time_since_epoch()).count();
  }
}

// ---- Mirrors

struct MirrorRow {
  const char* name;
  const char* help;
  std::uint64_t Copied::* value;
};
constexpr MirrorRow mirror_counters[] = {
    {"records", "Records copied.", &Copied::records},
    {"bytes", "Bytes of record batches copied.", &Copied::bytes},
    {"markers", "Offsets filled because consumers see no record there at the source.", &Copied::markers},
    {"pipelined_markers", "Markers that were written without waiting for replicas in between.", &Copied::pipelined},
    {"expired_offsets", "Offsets that the source had deleted before they were copied.", &Copied::expired},
    {"deleted_within_retention_offsets", "Offsets deleted from copies, after the source, before retention would have.",
     &Copied::deleted},
};

struct MirrorGauge {
  const char* name;
  const char* help;
  double (*value)(const MirrorStatus& status);
};
constexpr MirrorGauge mirror_gauges[] = {
    {"groups", "Synced groups that have offsets for this instance's partitions.",
     [](const auto& status) { return number(status.groups.size()); }},
    {"group_lag_offsets", "The sum of the differences between these groups' offsets in the two clusters.",
     [](const auto& status) { return GroupTotals(status).lag; }},
    {"group_behind_seconds", "The longest time that a commit seen at the source has not reached the destination.",
     [](const auto& status) { return GroupTotals(status).behind_seconds; }},
    {"partitions_falling_behind", "Partitions whose source makes holes faster than the mirror can fill them.",
     [](const auto& status) { return number(status.falling_behind()); }},
    {"failover_ready", "1 while this instance knows of nothing against a failover.",
     [](const auto& status) { return failover_obstacles(status).empty() ? 1.0 : 0.0; }},
    {"promoted", "1 once every topic is promoted.", [](const auto& status) { return status.is_retired ? 1.0 : 0.0; }},
};

struct MirrorState {
  explicit MirrorState(const MirrorStatus& status) {
    const auto now = std::chrono::system_clock::now();
    for (const auto& [partition, one] : status.partitions) {
      ++partitions[static_cast<std::size_t>(one.state)];
      lag += static_cast<std::uint64_t>(one.lag().value_or(0));
      behind = std::max(behind, one.behind(now));
    }
  }

  std::array<std::uint64_t, std::size(PartitionStatus::state_names)> partitions{};
  std::uint64_t lag = 0;
  std::chrono::milliseconds behind{0};
};

void add_mirrors(Families& families, const Mirrors& mirrors) {
  const auto gauge = [&](const char* name, const char* help) -> prometheus::MetricFamily& {
    return add_family(families, std::string("mirror_") + name, help, prometheus::MetricType::Gauge);
  };
  const auto add = [](prometheus::MetricFamily& family, double value,
                      std::vector<prometheus::ClientMetric::Label> labels) {
    prometheus::ClientMetric metric;
    metric.label = std::move(labels);
    metric.gauge.value = value;
    family.metric.push_back(std::move(metric));
  };
  std::vector<MirrorStatus> all;
  for (const auto& mirror : mirrors) all.push_back(mirror.status());
  auto& partitions = gauge("partitions", "Partitions that this instance owns, by how they are.");
  for (const auto& status : all)
    for (std::size_t i = 0; i < std::size(PartitionStatus::state_names); ++i)
      add(partitions, number(MirrorState(status).partitions[i]),
          {{"mirror", status.name}, {"state", PartitionStatus::state_names[i]}});
  auto& lag = gauge("lag_offsets", "Offsets that the source has and the copy has not, of this instance's partitions.");
  for (const auto& status : all) {
    const auto offsets = MirrorState(status).lag;
    add(lag, offsets > 0 || status.is_lag_known() ? number(offsets) : std::nan(""), {{"mirror", status.name}});
  }
  auto& behind =
      gauge("behind_seconds", "How old the last record copied is, of the partition that is furthest behind.");
  for (const auto& status : all) {
    const auto seconds = std::chrono::duration<double>(MirrorState(status).behind).count();
    add(behind, seconds > 0 || status.is_lag_known() ? seconds : std::nan(""), {{"mirror", status.name}});
  }
  auto& problem = gauge("problem",
                        "1 while a cluster does not answer, topics or groups cannot be looked after, or it has not "
                        "begun: the lag says nothing.");
  for (const auto& status : all) add(problem, status.is_lag_known() ? 0 : 1, {{"mirror", status.name}});
  auto& limited = gauge("limited", "1 for the limit that a mirror with a backlog has hit.");
  for (const auto& status : all)
    for (std::size_t i = 1; i < std::size(bottleneck_names); ++i)
      add(limited, i == static_cast<std::size_t>(status.bottleneck) ? 1 : 0,
          {{"mirror", status.name}, {"limit", bottleneck_names[i]}});
  auto& topics = gauge("topics", "Selected topics, by state.");
  for (const auto& status : all)
    for (std::size_t i = 0; i < std::size(TopicStatus::state_names); ++i)
      add(topics,
          static_cast<double>(
              std::ranges::count(status.topics, static_cast<TopicStatus::State>(i), &TopicStatus::state)),
          {{"mirror", status.name}, {"state", TopicStatus::state_names[i]}});
  for (const auto& row : mirror_gauges) {
    auto& family = gauge(row.name, row.help);
    for (const auto& status : all) add(family, row.value(status), {{"mirror", status.name}});
  }
  for (const auto& row : mirror_counters) {
    auto& family =
        add_family(families, std::string("mirror_") + row.name + "_total", row.help, prometheus::MetricType::Counter);
    for (const auto& status : all)
      family.metric.push_back(counter(number(status.total.*row.value), {{"mirror", status.name}}));
  }
}

boost::json::array mirrors_array(const Mirrors& mirrors, const std::vector<config::Mirror>& configs) {
  boost::json::array all;
  for (const auto& mirror : mirrors) {
    const auto status = mirror.status();
    const MirrorState state(status);
    boost::json::object object{{"name", status.name},
                               {"group", status.group},
                               {"problem", status.trouble()},
                               {"idle", !status.has_begun && status.problem.empty() && !status.idle.empty()}};
    for (std::size_t i = 0; i < std::size(PartitionStatus::state_names); ++i)
      object[std::string("partitions_") + PartitionStatus::state_names[i]] = state.partitions[i];
    object["lag_offsets"] = state.lag;
    object["limit"] = bottleneck_names[static_cast<std::size_t>(status.bottleneck)];
    object["lag_known"] = status.is_lag_known();
    object["behind_seconds"] = std::chrono::duration<double>(state.behind).count();
    for (const auto& row : mirror_counters) object[row.name] = status.total.*row.value;
    boost::json::array troubled;  // the others need nobody's attention
    for (const auto& [partition, one] : status.partitions)
      if (!one.reason.empty())
        troubled.push_back({{"partition", to_string(partition)},
                            {"state", PartitionStatus::state_names[static_cast<std::size_t>(one.state)]},
                            {"reason", one.explanation()}});
    object["troubled"] = std::move(troubled);
    object["refused_topics"] = status.refused_topics;
    auto& source = object["source"].emplace_array();
    if (const auto config = std::ranges::find(configs, status.name, &config::Mirror::name); config != configs.end())
      for (const auto& address : config->source.bootstrap_servers) source.emplace_back(to_string(address));
    add_readiness(object, status);
    all.push_back(std::move(object));
  }
  return all;
}

double unix_seconds(std::chrono::system_clock::time_point time) {
  return std::chrono::duration<double>(time.time_since_epoch()).count();
}

void add_moment(boost::json::object& status, const Server& server) {
  status["time"] = unix_seconds(std::chrono::system_clock::now());
  status["stopping"] = server.is_stopping();
  if (const auto problem = server.cluster().problem())
    status["destination_problem"] = {{"reason", problem->reason}, {"since", unix_seconds(problem->since)}};
}

// Calls visit(reason, count) for each outcome of a group.
template <typename Visit>
void each_reason(const Counters& counters, bool (*is_meant)(mapping::Outcome), const Visit& visit) {
  for (std::size_t i = 0; i < mapping::outcomes; ++i) {
    const auto outcome = static_cast<mapping::Outcome>(i);
    if (is_meant(outcome)) visit(std::string(describe(outcome)), counters.batches_kept_back[i].get());
  }
  // This reason was released, so queries may name it. Such batches are counted as refused now.
  if (is_meant == mapping::is_deferred) visit("no slot was found", std::uint64_t{0});
}

boost::json::object object_of(const Counters& counters, bool (*is_meant)(mapping::Outcome)) {
  boost::json::object object;
  each_reason(counters, is_meant, [&](const std::string& reason, std::uint64_t count) { object[reason] = count; });
  return object;
}

}  // namespace

std::string metrics_text(const Service& service) {
  const auto& server = service.server();
  const auto& mirrors = service.mirrors();
  const auto totals = service.totals();
  Families families;
  const auto add = [&](const std::string& name, const char* help) -> prometheus::MetricFamily& {
    return add_family(families, name + "_total", help, prometheus::MetricType::Counter);
  };
  const Counters none;
  const auto& names = none.all;
  for (std::size_t i = 0; i < names.size(); ++i) {
    auto& family = add(names[i]->name, names[i]->help);
    for (const auto& total : totals)
      family.metric.push_back(counter(number(total.counters.all[i]->get()), {{"source", total.source}}));
  }
  const auto add_reasons = [&](const char* name, const char* help, bool (*is_meant)(mapping::Outcome)) {
    auto& family = add(name, help);
    for (const auto& total : totals)
      each_reason(total.counters, is_meant, [&](const std::string& reason, std::uint64_t count) {
        family.metric.push_back(counter(number(count), {{"source", total.source}, {"reason", reason}}));
      });
  };
  add_reasons("batches_refused", "Record batches made refusable, so that brokers answer INVALID_RECORD.",
              mapping::is_refused);
  auto& reloads = add("config_reloads", "Changed configurations, by whether they were taken.");
  reloads.metric.push_back(counter(number(service.reloads), {{"result", "taken"}}));
  reloads.metric.push_back(counter(number(service.reloads_failed), {{"result", "refused"}}));
  add("log_lines_dropped", "Log lines that standard error did not take in time.")
      .metric.push_back(counter(number(log::dropped()), {}));
  const auto gauge = [&](const char* name, const char* help, double value) {
    prometheus::ClientMetric metric;
    metric.gauge.value = value;
    add_family(families, name, help, prometheus::MetricType::Gauge).metric.push_back(std::move(metric));
  };
  gauge("memory_held_bytes", "Memory that connections share, of `limits.memory_max`.",
        number(MemoryBudget::shared().used()));
  gauge("memory_max_bytes", "`limits.memory_max`.", number(MemoryBudget::shared().max()));
  gauge("ready", "1 while /readyz says so.", server.is_ready() ? 1 : 0);
  add_traffic(families, totals);
  add_certificates(families, server.certificates());
  add_process(families);
  const auto* store = server.store();
  add_reasons(
      "batches_deferred", "Record batches whose client was told to try again.",
      store != nullptr ? mapping::is_deferred : +[](mapping::Outcome) { return false; });
  if (store != nullptr) add_state(families, store->status());
  if (!mirrors.empty()) add_mirrors(families, mirrors);
  if (const auto* replica = server.replica()) add_switch(families, replica->status());
  return prometheus::TextSerializer().Serialize(families);
}

std::string status_json(const Service& service) {
  const auto& server = service.server();
  const auto& mirrors = service.mirrors();
  boost::json::array sources;
  for (const auto& total : service.totals()) {
    boost::json::object counters;
    for (const auto* one : total.counters.all) counters[one->name] = one->get();
    counters["batches_refused"] = object_of(total.counters, mapping::is_refused);
    if (server.store() != nullptr) counters["batches_deferred"] = object_of(total.counters, mapping::is_deferred);
    sources.push_back({{"name", total.source},
                       {"region", total.region.value},
                       {"counters", std::move(counters)},
                       {"latency", latency_object(total.counters)}});
  }
  boost::json::array nodes;
  for (const auto& [id, address] : server.cluster().nodes())
    nodes.push_back({{"id", id}, {"address", to_string(address)}});
  boost::json::array certificates;
  for (const auto& [setting, valid_until] : server.certificates())
    certificates.push_back({{"setting", setting}, {"valid_until", std::chrono::system_clock::to_time_t(valid_until)}});
  const auto descriptors = count_descriptors();
  boost::json::object status{{"version", MIRRORPID_VERSION},
                             {"ready", server.is_ready()},
                             {"log_lines_dropped", log::dropped()},
                             {"memory_held_bytes", MemoryBudget::shared().used()},
                             {"memory_max_bytes", MemoryBudget::shared().max()},
                             {"process_open_fds", descriptors.open},
                             {"process_max_fds", descriptors.max},
                             {"sources", std::move(sources)},
                             {"destination_nodes", std::move(nodes)},
                             {"configuration_refused", service.is_latest_refused.load()},
                             {"certificates", std::move(certificates)}};
  add_moment(status, server);
  if (server.store() != nullptr) status["state"] = state_object(*server.store());
  if (!mirrors.empty()) status["mirrors"] = mirrors_array(mirrors, service.mirror_configs());
  if (const auto* replica = server.replica()) status["switch"] = switch_object(replica->status());
  return boost::json::serialize(status);
}

}  // namespace proxy
