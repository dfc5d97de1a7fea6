#include "proxy/filters/switch/client_usage.hpp"

#include <utility>

#include "codec/frame.hpp"
#include "codec/request_peek.hpp"

namespace proxy {

void ClientUsage::note_mechanism(const std::string& mechanism) {
  const std::lock_guard lock(mutex_);
  mechanisms_.insert(mechanism);
}

std::set<std::string> ClientUsage::mechanisms() const {
  const std::lock_guard lock(mutex_);
  return mechanisms_;
}

template <typename Id>
void ClientUsage::note(std::set<Id> ClientReport::* ids, Id id) {
  constexpr std::size_t ids_max = 200'000;
  const std::lock_guard lock(mutex_);
  if (auto& noted = current_.*ids; noted.size() < ids_max)
    noted.insert(id);
  else if (!noted.contains(id))
    current_.is_complete = false;
}

void ClientUsage::age() {
  const std::lock_guard lock(mutex_);
  previous_ = std::exchange(current_, {});
  ++period_;
}

ClientReport ClientUsage::report() const {
  constexpr std::size_t client_ids_max = 5;
  const std::lock_guard lock(mutex_);
  auto report = current_;
  report.members.insert(previous_.members.begin(), previous_.members.end());
  report.producers.insert(previous_.producers.begin(), previous_.producers.end());
  report.is_complete = current_.is_complete && previous_.is_complete;
  for (const auto* connection : connections_)
    for (std::size_t key = 0; key < connection->lowest_versions_.size(); ++key) {
      const auto version = connection->lowest_versions_[key];
      if (version == ConnectionUsage::unused) continue;
      auto& client_ids = report.versions[{static_cast<std::int16_t>(key), version}];
      if (client_ids.size() < client_ids_max) client_ids.insert(connection->client_id_);
    }
  return report;
}

std::set<std::uint64_t> ClientUsage::held_members() const {
  const std::lock_guard lock(mutex_);
  std::set<std::uint64_t> held;
  for (const auto* connection : connections_)
    if (const auto member = connection->held_member_.load(std::memory_order_relaxed);
        member != ConnectionUsage::nobody && held.size() < held_max)
      held.insert(member);
  return held;
}

ConnectionUsage::ConnectionUsage(ClientUsage& usage) : usage_(usage) {
  lowest_versions_.fill(unused);
  const std::lock_guard lock(usage_.mutex_);
  place_ = usage_.connections_.insert(usage_.connections_.end(), this);
}

ConnectionUsage::~ConnectionUsage() {
  const std::lock_guard lock(usage_.mutex_);
  usage_.connections_.erase(place_);
}

void ConnectionUsage::note_request(std::span<std::byte> bytes) {
  constexpr std::size_t client_id_size_max = 64;
  const auto head = codec::load<codec::RequestHead>(bytes);
  const auto sender = codec::peek_sender(bytes);
  if (!sender.member_id.empty()) usage_.note(&ClientReport::members, member_hash(sender.member_id));

  const auto key = static_cast<std::size_t>(head.api_key.value());
  const std::int16_t version = head.api_version;
  if (key >= lowest_versions_.size() || version < 0 || version >= lowest_versions_[key]) return;
  const std::lock_guard lock(usage_.mutex_);
  lowest_versions_[key] = static_cast<std::int8_t>(version);
  if (client_id_.empty()) client_id_ = sender.client_id.substr(0, client_id_size_max);
}

void ConnectionUsage::note_producer(mapping::ProducerId broker_id) {
  const std::pair producer(broker_id, usage_.period_.load(std::memory_order_relaxed));
  if (std::exchange(last_producer_, producer) != producer) usage_.note(&ClientReport::producers, broker_id.value);
}

}  // namespace proxy
