#include "proxy/relay/session/admission.hpp"

#include <algorithm>

namespace proxy {
namespace {

// Whoever has an IPv6 address has all that share its first half.
config::IpAddress counted_as(config::IpAddress client) {
  static const config::Network ipv4 = {*config::parse_ip_address("0.0.0.0"), 96};
  if (!ipv4.contains(client)) std::fill(client.begin() + client.size() / 2, client.end(), std::uint8_t{0});
  return client;
}

}  // namespace

Admission::Admission(const config::Config& config) : config_(config), by_source_(config.sources.size()) {
  std::ranges::generate(by_source_, [] { return std::make_shared<Count>(0); });
}

void Admission::continue_from(const Admission& predecessor) {
  open_ = predecessor.open_;
  std::map<std::string_view, std::shared_ptr<Count>> by_name;
  for (std::size_t index = 0; index < predecessor.by_source_.size(); ++index)
    by_name[predecessor.config_.sources[index].name] = predecessor.by_source_[index];
  for (std::size_t index = 0; index < by_source_.size(); ++index)
    if (const auto same = by_name.find(config_.sources[index].name); same != by_name.end())
      by_source_[index] = same->second;
}

Admission::Place::~Place() {
  if (at_ != nullptr) at_->leave(*this);
}

Result<Admission::Place> Admission::admit(std::size_t source) {
  Place place(*this, source);
  if (const auto counted = config_.sources[source].identify ? Result<>() : count(place); !counted)
    return counted.error();
  return place;
}

Result<> Admission::count(Place& place) {
  const auto source = place.source_;
  place.is_counted_ = true;
  const auto all = ++open_->all, of_source = ++*by_source_[source];
  const auto all_max = config_.limits.connections_max, source_max = config_.sources[source].connections_max;
  if (all_max > 0 && all > all_max) return failure("{} are open, as many as `limits.connections_max` allows", all_max);
  if (source_max > 0 && of_source > source_max)
    return failure("{} of this source are open, as many as its `connections_max` allows", source_max);
  return {};
}

Result<> Admission::admit_client(Place& place, const config::IpAddress& client) {
  const auto& allowed = config_.sources[place.source_].allow_clients;
  const auto is_there = [&](const config::Network& network) { return network.contains(client); };
  if (!allowed.empty() && std::ranges::none_of(allowed, is_there))
    return failure("its address is not one of the source's `allow_clients`");
  const auto client_max = config_.limits.connections_per_address_max;
  if (client_max == 0) return {};
  const auto counted = counted_as(client);
  const std::lock_guard lock(open_->mutex);
  auto& open = open_->by_client[counted];
  if (open >= client_max)
    return failure("{} of its address are open, as many as `limits.connections_per_address_max` allows", client_max);
  ++open;
  place.client_ = counted;
  return {};
}

void Admission::leave(const Place& place) {
  if (place.is_counted_) {
    --open_->all;
    --*by_source_[place.source_];
  }
  if (!place.client_) return;
  const std::lock_guard lock(open_->mutex);
  const auto at = open_->by_client.find(*place.client_);
  if (--at->second == 0) open_->by_client.erase(at);
}

}  // namespace proxy
