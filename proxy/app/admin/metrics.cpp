#include "proxy/app/admin/metrics.hpp"

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <cmath>

#include "proxy/app/admin/login_metrics.hpp"
#include "proxy/app/admin/process_metrics.hpp"
#include "proxy/app/admin/traffic_metrics.hpp"
#include "proxy/app/job_metrics/copy_metrics.hpp"
#include "proxy/app/job_metrics/switch_metrics.hpp"
#include "proxy/base/log.hpp"
#include "proxy/base/memory.hpp"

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
    {"salted_producers", "The producers that have a salt.",
     [](const auto& status) { return number(status.counts.salts); }},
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
    {"two_salts", "How often a producer's salt has changed while it was in use. It should stay 0.",
     [](const auto& status) { return number(status.counts.two_salts); }},
    {"slot_conflicts", "How often two producers got the same ID. It should stay 0.",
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
  auto& unserved =
      add_family(families, "state_producers_unserved_total", "How often a producer needed a salt and did not get it.",
                 prometheus::MetricType::Counter);
  for (std::size_t i = 0; i < mapping::outcomes; ++i)
    if (const auto outcome = static_cast<mapping::Outcome>(i);
        outcome >= mapping::Outcome::not_loaded || outcome == mapping::Outcome::no_salt_left)
      unserved.metric.push_back(
          counter(number(status.works_by_outcome[i]), {{"reason", std::string(describe(outcome))}}));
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
                            "When the first certificate of each `setting` ends, in seconds since 1970.",
                            prometheus::MetricType::Gauge);
  for (const auto& [setting, valid_until, lifetime] : certificates) {
    auto& metric = family.metric.emplace_back();
    metric.label = {{"setting", setting}};
    metric.gauge.value = std::chrono::duration<double>(valid_until.time_since_epoch()).count();
  }
  auto& lifetimes =
      add_family(families, "certificate_lifetime_seconds", "For how long the certificate of each `setting` was issued.",
                 prometheus::MetricType::Gauge);
  for (const auto& certificate : certificates) {
    auto& metric = lifetimes.metric.emplace_back();
    metric.label = {{"setting", certificate.setting}};
    metric.gauge.value = static_cast<double>(certificate.lifetime.count());
  }
}

void add_missing_ports(Families& families, const Service& service) {
  auto& family = add_family(families, "nodes_without_port", "The brokers for which the listener's `nodes` has no port.",
                            prometheus::MetricType::Gauge);
  for (const auto& source : service.config().sources) {
    auto& metric = family.metric.emplace_back();
    metric.label = {{"source", source.name}};
    metric.gauge.value = number(service.server().cluster().without_port(source).size());
  }
}

double unix_seconds(std::chrono::system_clock::time_point time) {
  return std::chrono::duration<double>(time.time_since_epoch()).count();
}

void add_moment(boost::json::object& status, const Server& server) {
  status["time"] = unix_seconds(std::chrono::system_clock::now());
  status["stopping"] = server.is_stopping();
  if (auto conflict = server.cluster().pin().problem(); !conflict.empty()) status["wrong_cluster"] = conflict;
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
  for (std::size_t i = 0; i < refused_defects.size() && is_meant == mapping::is_refused; ++i)
    visit(std::string(advice_for(refused_defects[i]).reason), counters.batches_defective[i].get());
}

boost::json::object object_of(const Counters& counters, bool (*is_meant)(mapping::Outcome)) {
  boost::json::object object;
  each_reason(counters, is_meant, [&](const std::string& reason, std::uint64_t count) { object[reason] = count; });
  return object;
}

}  // namespace

std::string metrics_text(const Service& service) {
  const auto& server = service.server();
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
  add_reasons("batches_refused", "The batches that the proxy has refused, by `reason`.", mapping::is_refused);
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
  gauge("config_refused", "1 while the instance refuses its changed configuration.", service.is_latest_refused ? 1 : 0);
  gauge("ready", "1 while /readyz says so.", server.is_ready() ? 1 : 0);
  gauge("wrong_cluster_addresses", "The destination's addresses that lead to another cluster.",
        number(server.cluster().pin().conflicts().size()));
  add_missing_ports(families, service);
  add_traffic(families, totals);
  add_certificates(families, server.certificates());
  add_process(families);
  const auto store = service.store();
  add_reasons("batches_deferred", "The batches that clients were told to retry, by `reason`.", mapping::is_deferred);
  if (store != nullptr) add_state(families, store->status());
  for (const auto& copy : service.copies())
    add_copy(families, copy.configuration(), copy.status(), std::chrono::system_clock::now());
  if (config::identifies_clients(service.config())) add_users(families, *service.users());
  if (const auto* instance = service.switch_instance()) add_switch(families, instance->status());
  return prometheus::TextSerializer().Serialize(families);
}

std::string status_json(const Service& service) {
  const auto& server = service.server();
  boost::json::array sources;
  for (const auto& total : service.totals()) {
    boost::json::object counters;
    for (const auto* one : total.counters.all) counters[one->name] = one->get();
    counters["batches_refused"] = object_of(total.counters, mapping::is_refused);
    counters["batches_deferred"] = object_of(total.counters, mapping::is_deferred);
    sources.push_back({{"name", total.source},
                       {"region", total.region.value},
                       {"counters", std::move(counters)},
                       {"latency", latency_object(total.counters)}});
  }
  boost::json::array nodes;
  for (const auto& [id, address] : server.cluster().nodes())
    nodes.push_back({{"id", id}, {"address", to_string(address)}});
  boost::json::array certificates;
  for (const auto& [setting, valid_until, lifetime] : server.certificates())
    certificates.push_back({{"setting", setting},
                            {"valid_until", std::chrono::system_clock::to_time_t(valid_until)},
                            {"lifetime_seconds", lifetime.count()}});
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
  if (const auto store = service.store()) status["state"] = state_object(*store);
  for (const auto& copy : service.copies())
    add_copy(status, copy.configuration(), copy.status(), std::chrono::system_clock::now());
  if (config::identifies_clients(service.config())) status["users"] = users_object(*service.users());
  if (const auto* instance = service.switch_instance()) status["switch"] = switch_object(instance->status());
  return boost::json::serialize(status);
}

}  // namespace proxy
