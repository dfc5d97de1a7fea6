#include "tests/switching/consumer.hpp"

#include <fmt/format.h>

namespace switch_simulation {

using namespace std::chrono_literals;
using kafka::Code;
using proxy::Async;

namespace {

constexpr std::chrono::seconds poll_interval_max{2}, commit_interval{5};

}  // namespace

Consumer::Consumer(Environment& environment, GroupLedger& ledger, Settings settings)
    : environment_(environment),
      clock_(environment.world.clock),
      ledger_(ledger),
      client_(clock_, environment.dial_of_member(settings.number), ledger.topic,
              fmt::format("{}-{}", ledger.group, settings.number)),
      sender_{ledger.group, {}, settings.is_static ? client_.client_id : ""},
      commits_only_after_records_(settings.commits_only_after_records),
      renewed_at_(clock_.now()),
      polling_(keep_polling()) {}

Async<NetworkClient::Response> Consumer::to_coordinator(wire::Request request) {
  if (!coordinator_) {
    auto finding =
        client_.call(std::nullopt, wire::find_coordinator_request(sender_.group, kafka::CoordinatorType::group));
    const auto found = co_await finding;
    if (found && found->error() == Code::none) coordinator_ = static_cast<std::uint16_t>((*found)["Port"].number);
  }
  if (coordinator_) {
    const auto sent_at = clock_.now();
    auto calling = client_.call(coordinator_, request);
    auto response = co_await calling;
    const auto error = response ? response->error() : Code::not_coordinator;
    if (request.key != wire::ApiKey::offset_commit && (error == Code::none || error == Code::rebalance_in_progress))
      renewed_at_ = sent_at;
    if (error == Code::not_coordinator || error == Code::coordinator_not_available) {
      coordinator_.reset();
    } else if (error != Code::coordinator_load_in_progress) {
      failures_ = 0;
      co_return response;
    }
  }
  const auto backoff = std::min(NetworkClient::retry_backoff * (1 << std::min(failures_++, 4)), 1000ms);
  co_await clock_.sleep(backoff);
  co_return std::nullopt;
}

Async<Code> Consumer::commit() {
  next_commit_ = clock_.now() + commit_interval;
  for (;;) {
    std::map<std::int32_t, std::int64_t> offsets;
    for (const auto& [partition, position] : positions_)
      if (!position.is_committed) offsets[partition] = *position.offset;
    if (offsets.empty()) co_return Code::none;
    auto calling = to_coordinator(wire::offset_commit_request(sender_, ledger_.topic, offsets));
    const auto response = co_await calling;
    if (!response) continue;
    for (const auto& [partition, offset] : offsets)
      positions_.at(partition).is_committed =
          response->error() == Code::none && positions_.at(partition).offset == offset;
    co_return response->error();
  }
}

memory::Partitions Consumer::owned() const {
  memory::Partitions partitions;
  for (const auto& entry : positions_) partitions.insert(entry.first);
  return partitions;
}

void Consumer::pause_all_but(const memory::Partitions& kept) {
  for (auto& [partition, position] : positions_) position.is_paused = !kept.contains(partition);
}

void Consumer::own(const memory::Partitions& partitions) {
  if (partitions == owned()) return;
  environment_.world.note(fmt::format("{} owns [{}]", client_.client_id, fmt::join(partitions, " ")));
  for (const auto partition : owned()) {
    if (partitions.contains(partition)) continue;
    positions_.erase(partition);
    ledger_.revoke(partition);
  }
  for (const auto partition : partitions)
    if (positions_.try_emplace(partition).second) ledger_.assign(partition);
}

void Consumer::lose_partitions() {
  if (!positions_.empty()) ledger_.disturb(client_.client_id + " has lost its partitions");
  own({});
}

void Consumer::note_stable() {
  const auto is_reading = [](const auto& entry) { return entry.second.offset.has_value(); };
  has_progressed |= ledger_.has_owners() && !positions_.empty() && std::ranges::all_of(positions_, is_reading);
}

void Consumer::report(const wire::Message& response) {
  environment_.oracle.report(fmt::format("{} has got error {} for API {}", client_.client_id,
                                         static_cast<int>(response.error()), static_cast<int>(response.key)));
}

Async<> Consumer::keep_polling() {
  for (;;) {
    co_await clock_.sleep(clock_.between(200ms, poll_interval_max));
    if (clock_.now() + poll_interval_max >= renewed_at_ + wire::session_timeout) ledger_.excuse();
    const auto service = environment_.service();
    if (!polls() || !service || service->gate >= proxy::Gate::holding) continue;
    for (auto& [partition, position] : positions_)
      if (!position.is_paused) fetch(*service, partition, position);
  }
}

void Consumer::fetch(const Service& service, std::int32_t index, Position& position) {
  const auto& cluster = service.cluster;
  const kafka::TopicPartition partition{ledger_.topic, index};
  if (cluster.leader(partition) < 0) return;
  const auto end = cluster.last_stable(partition);
  const auto start = position.offset ? *position.offset : cluster.committed(sender_.group, partition);
  const bool is_reset = start < cluster.log_start(partition) || start > cluster.log_end(partition);
  if (is_reset || !position.offset) {
    position.offset = is_reset ? end : start;
    position.is_committed = !is_reset || commits_only_after_records_;
    ledger_.resume(cluster, index, *position.offset, is_reset);
  }
  if (service.gate >= proxy::Gate::quiet || *position.offset >= end) return;
  if (!commits_only_after_records_ || has_records(cluster, partition, *position.offset, end))
    position.is_committed = false;
  position.offset = end;
  ledger_.advance(cluster, index, end);
}

}  // namespace switch_simulation
