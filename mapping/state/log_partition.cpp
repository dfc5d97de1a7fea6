#include "mapping/state/log_partition.hpp"

#include <algorithm>

namespace mapping {
namespace {

constexpr std::size_t deletions_max = 1000;  // of one sweep
constexpr int sweeps_in_expiration = 16;

}  // namespace

LogPartition::LogPartition(std::int32_t number, StateContext& context)
    : number_(number),
      context_(context),
      log_(Hash{context.settings.process_nonce}),
      commands_(number, context.commands),
      works_(log_, commands_, context),
      sweep_interval_(context.settings.expiration / sweeps_in_expiration) {}

// ---- What the store says

void LogPartition::on_registration(SourceNumber source) {
  if (const auto own = own_sources_.find(source); own != own_sources_.end()) own->second.is_under_way = false;
}

void LogPartition::at_end(Time now) {
  const auto reading = commands_.at_end();
  if (!is_loaded_) {
    is_loaded_ = true;
    // Not all proxies, nor all log partitions, at the same time.
    const auto spread = mix(context_.settings.process_nonce + static_cast<std::uint32_t>(number_));
    next_sweep_ = now + sweep_interval_ * static_cast<std::int64_t>(spread % 16) / 16;
    register_sources(now);
  }
  works_.at_end(reading, now);
  if (sweep_end_ != 0 && sweep_end_ <= reading) sweep(now);
}

void LogPartition::acknowledged(std::uint64_t write, const Purpose& purpose, Time now) {
  if (purpose.kind == Purpose::Kind::deletion) commands_.deletion_answered();
  if (purpose.kind == Purpose::Kind::claim || purpose.kind == Purpose::Kind::salt)
    works_.acknowledged(write, purpose, now);
}

void LogPartition::failed(std::uint64_t write, const Purpose& purpose, Time now) {
  switch (purpose.kind) {
    case Purpose::Kind::deletion: return commands_.deletion_answered();  // a later sweep will see to it
    case Purpose::Kind::registration: {
      auto& own = own_sources_[purpose.source];
      own.is_under_way = false;
      own.until = now + context_.pause(++own.failures);
      return;
    }
    case Purpose::Kind::claim:
    case Purpose::Kind::salt: return works_.failed(write, purpose, now);
  }
}

// ---- Registrations

bool LogPartition::is_ready() const {
  if (!is_loaded_) return false;
  for (const auto& entry : own_sources_)
    if (!log_.registration_of(entry.first)) return false;
  return true;
}

void LogPartition::register_sources(Time now) {
  for (const auto& source : context_.sources) {
    auto& own = own_sources_[source.number];
    if (own.is_under_way || now < own.until || log_.registration_of(source.number)) continue;
    own.is_under_way = true;
    // A new nonce each time: the first one may be in the log all the same, and must keep its place there.
    commands_.write_registration(source.number,
                                 encode(RegistrationKey{source.region, source.cluster_id, context_.nonces.next()}),
                                 encode(RegistrationValue{context_.settings.partitions, now}));
  }
}

// ---- What is over

std::vector<Bytes> LogPartition::what_is_over(std::size_t count_max, Time now) const {
  std::vector<Bytes> keys;
  const auto is_over = [&](const auto& entry) {
    return keys.size() < count_max && !works_.contains(entry.key) && context_.judge.is_over(log_, entry, now);
  };
  log_.each_claim([&](const Ledger::Claim& claim) {
    if (!is_over(claim)) return;
    const auto& place = context_.numbers.place(claim.key.place);
    keys.push_back(encode(ClaimKey{place.topic_id, place.partition, claim.nonce}));
  });
  log_.each_salt([&](const Ledger::Salt& salt) {
    if (is_over(salt)) keys.push_back(encode(context_.numbers.salt_key(salt.key)));
  });
  return keys;
}

void LogPartition::sweep(Time now) {
  sweep_end_ = 0;
  auto keys = what_is_over(deletions_max, now);
  next_sweep_ = keys.size() < deletions_max ? now + sweep_interval_ : now;
  for (auto& key : keys) commands_.erase(std::move(key));
}

// ---- Time

void LogPartition::tick(Time now) {
  if (!is_loaded_) return;
  register_sources(now);
  works_.tick(now);
  // While deletions are under way what they delete is still seen.
  if (now < next_sweep_ || sweep_end_ != 0 || commands_.is_deleting()) return;
  if (what_is_over(1, now).empty())
    next_sweep_ = now + sweep_interval_;
  else
    sweep_end_ = commands_.need_end();
}

Time LogPartition::next_tick() const {
  if (!is_loaded_) return Time::max();
  auto next = works_.next_tick();
  if (sweep_end_ == 0 && !commands_.is_deleting()) next = std::min(next, next_sweep_);
  for (const auto& [source, own] : own_sources_)
    if (!own.is_under_way && !log_.registration_of(source)) next = std::min(next, own.until);
  return next;
}

}  // namespace mapping
