#include "proxy/app/service/history.hpp"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <map>

namespace proxy {
namespace {

template <typename Row>
struct Column {
  const char* name;
  std::uint64_t Row::* value;
};

constexpr Column<SourceSample> source_columns[] = {
    {"sessions", &SourceSample::sessions},
    {"request_bytes", &SourceSample::request_bytes},
    {"response_bytes", &SourceSample::response_bytes},
    {"dial_failures", &SourceSample::dial_failures},
    {"batches_refused", &SourceSample::batches_refused},
    {"nodes_left_out", &SourceSample::nodes_left_out},
    {"ids_marked_upstream", &SourceSample::ids_marked_upstream},
    {"connections_cut", &SourceSample::connections_cut},
    {"faults", &SourceSample::faults},
    {"requests", &SourceSample::requests},
};
constexpr Column<MirrorSample> mirror_columns[] = {
    {"lag_offsets", &MirrorSample::lag_offsets},
    {"behind_seconds", &MirrorSample::behind_seconds},
    {"records", &MirrorSample::records},
    {"bytes", &MirrorSample::bytes},
    {"expired_offsets", &MirrorSample::expired_offsets},
    {"partitions_stopped", &MirrorSample::partitions_stopped},
};

template <typename Row, std::size_t columns>
boost::json::array table(const std::vector<std::string>& names, const std::deque<Sample>& samples,
                         std::vector<Row> Sample::* rows, const Column<Row> (&all)[columns]) {
  boost::json::array table;
  for (std::size_t i = 0; i < names.size(); ++i) {
    boost::json::object series{{"name", names[i]}};
    for (const auto& column : all) {
      boost::json::array values;
      values.reserve(samples.size());
      for (const auto& sample : samples) values.emplace_back((sample.*rows)[i].*column.value);
      series[column.name] = std::move(values);
    }
    table.push_back(std::move(series));
  }
  return table;
}

template <typename Row>
void rearrange(std::deque<Sample>& samples, std::vector<Row> Sample::* rows, const std::vector<std::string>& before,
               const std::vector<std::string>& now) {
  std::map<std::string_view, std::size_t> earlier;
  for (std::size_t i = 0; i < before.size(); ++i) earlier.emplace(before[i], i);
  std::vector<std::pair<std::size_t, std::size_t>> moves;
  for (std::size_t i = 0; i < now.size(); ++i)
    if (const auto from = earlier.find(now[i]); from != earlier.end()) moves.emplace_back(from->second, i);
  for (auto& sample : samples) {
    std::vector<Row> rearranged(now.size());
    for (const auto& [from, to] : moves) rearranged[to] = (sample.*rows)[from];
    sample.*rows = std::move(rearranged);
  }
}

bool is_merge(const Runner& copy) {
  return dynamic_cast<const config::Merge*>(&copy.configuration()) != nullptr;
}

}  // namespace

Sampled sampled(const std::deque<Totals>& totals, const Runners& mirrors) {
  Sampled names;
  for (const auto& total : totals) names.sources.push_back(total.source);
  for (const auto& copy : mirrors) (is_merge(copy) ? names.merges : names.mirrors).push_back(copy.status().name);
  return names;
}

Sample take_sample(const std::deque<Totals>& totals, const Runners& mirrors) {
  Sample sample{std::chrono::system_clock::now(), {}, {}};
  for (const auto& total : totals) {
    const auto& counters = total.counters;
    const auto refused = counters.batches_refused();
    const auto closed = counters.connections_closed.get();
    sample.sources.push_back({std::max(counters.connections.get(), closed) - closed, counters.request_bytes.get(),
                              counters.response_bytes.get(), counters.dial_failures.get(), refused,
                              counters.nodes_left_out.get(), counters.ids_marked_upstream.get(),
                              counters.connections_cut.get(),
                              counters.client_faults.get() + counters.broker_faults.get(), counters.requests.get()});
  }
  for (const auto& mirror : mirrors) {
    const auto status = mirror.status();
    auto& row = (is_merge(mirror) ? sample.merges : sample.mirrors).emplace_back();
    std::chrono::milliseconds behind{0};
    for (const auto& [partition, one] : status.partitions) {
      row.lag_offsets += static_cast<std::uint64_t>(one.lag().value_or(0));
      behind = std::max(behind, one.behind(sample.time));
      row.partitions_stopped += one.state == PartitionStatus::State::stopped ? 1 : 0;
    }
    row.behind_seconds = static_cast<std::uint64_t>(std::chrono::floor<std::chrono::seconds>(behind).count());
    row.records = status.total.records;
    row.bytes = status.total.bytes;
    row.expired_offsets = status.total.expired;
  }
  return sample;
}

void SampleHistory::follow(Sampled names) {
  if (names == names_) return;
  rearrange(samples_, &Sample::sources, names_.sources, names.sources);
  rearrange(samples_, &Sample::mirrors, names_.mirrors, names.mirrors);
  rearrange(samples_, &Sample::merges, names_.merges, names.merges);
  names_ = std::move(names);
}

void SampleHistory::add(Sample sample) {
  if (samples_.size() == samples_max) samples_.pop_front();
  samples_.push_back(std::move(sample));
}

std::string SampleHistory::json() const {
  boost::json::array times;
  for (const auto& sample : samples_)
    times.emplace_back(std::chrono::floor<std::chrono::seconds>(sample.time.time_since_epoch()).count());
  return boost::json::serialize(
      boost::json::object{{"interval_seconds", interval.count()},
                          {"times", std::move(times)},
                          {"sources", table(names_.sources, samples_, &Sample::sources, source_columns)},
                          {"mirrors", table(names_.mirrors, samples_, &Sample::mirrors, mirror_columns)},
                          {"merges", table(names_.merges, samples_, &Sample::merges, mirror_columns)}});
}

}  // namespace proxy
