#include "proxy/app/admin/traffic_metrics.hpp"

#include <string>

namespace proxy {
namespace {

using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;

ClientMetric counter(const Totals& total, const char* label, std::string_view name, double value) {
  ClientMetric metric;
  metric.label = {{"source", total.source}, {label, std::string(name)}};
  metric.counter.value = value;
  return metric;
}

ClientMetric histogram(const Totals& total, const Histogram& counted) {
  ClientMetric metric;
  metric.label = {{"source", total.source}};
  auto& shown = metric.histogram;
  for (std::size_t i = 0; i < Histogram::bounds.size(); ++i) {
    shown.sample_count += counted.count(i);
    shown.bucket.push_back({shown.sample_count, static_cast<double>(Histogram::bounds[i]) / 1e6});
  }
  shown.sample_count += counted.count(Histogram::bounds.size());
  shown.sample_sum = std::chrono::duration<double>(counted.sum()).count();
  return metric;
}

}  // namespace

void add_traffic(std::vector<MetricFamily>& families, const std::deque<Totals>& totals) {
  const auto add = [&](const char* name, const char* help, MetricType type, const auto& show) {
    auto& family = families.emplace_back(MetricFamily{name, help, type, {}});
    for (const auto& total : totals) show(family.metric, total);
  };
  add("mirrorpid_proxy_latency_seconds", "The delay that the proxy adds to each request and response.",
      MetricType::Histogram,
      [](auto& metrics, const Totals& total) { metrics.push_back(histogram(total, total.counters.proxy_latency)); });
  add("mirrorpid_broker_latency_seconds",
      "The brokers' response time, except for Fetch, ShareFetch, JoinGroup and SyncGroup.", MetricType::Histogram,
      [](auto& metrics, const Totals& total) { metrics.push_back(histogram(total, total.counters.broker_latency)); });
  add("mirrorpid_api_requests_total", "Requests begun by clients, by Kafka's name of the API.", MetricType::Counter,
      [](auto& metrics, const Totals& total) {
        const auto& counts = total.counters.requests_by_api;
        for (std::size_t key = 0; key < counts.size(); ++key) {
          const auto count = counts[key].get();
          const auto name = key < codec::api_names.size() ? codec::api_names[key] : "unknown";
          if (count > 0) metrics.push_back(counter(total, "api", name, static_cast<double>(count)));
        }
      });
  // An alert sees a counter's first increase only if the series has existed before.
  add("mirrorpid_produce_errors_total",
      "The brokers' errors for the partitions of Produce requests, by Kafka's `code`.", MetricType::Counter,
      [](auto& metrics, const Totals& total) {
        for (std::size_t index = 0; index < produce_errors::counters; ++index) {
          const auto count = total.counters.errors_by_code[index].get();
          const auto code = produce_errors::code_of(index);
          if (count > 0 || produce_errors::is_lasting(code))
            metrics.push_back(counter(total, "code", std::to_string(codec::to_wire(code)), static_cast<double>(count)));
        }
      });
  add("mirrorpid_disconnects_total", "The client connections that have ended, by `cause`.", MetricType::Counter,
      [](auto& metrics, const Totals& total) {
        for (std::size_t i = 0; i < cause_names.size(); ++i)
          metrics.push_back(
              counter(total, "cause", cause_names[i], static_cast<double>(total.counters.disconnects[i].get())));
      });
  add("mirrorpid_paused_seconds_total",
      "The time for which connections were paused. `waits_for` is a slow `client` or `broker`, outstanding `answers` "
      "(`limits.in_flight_max`, or the order of copied batches) or `memory`.",
      MetricType::Counter, [](auto& metrics, const Totals& total) {
        for (std::size_t i = 0; i < pause_names.size(); ++i)
          metrics.push_back(
              counter(total, "waits_for", pause_names[i], static_cast<double>(total.counters.paused[i].get()) / 1e6));
      });
}

boost::json::object latency_object(const Counters& counters) {
  boost::json::object latency;
  const auto add = [&](const char* name, const Histogram& counted) {
    const auto seconds = counted.recent_quantile(0.99);
    latency[name] = seconds ? boost::json::value(*seconds) : boost::json::value();
  };
  add("proxy_p99_seconds", counters.proxy_latency);
  add("broker_p99_seconds", counters.broker_latency);
  return latency;
}

}  // namespace proxy
