#include "mapping/state/impl.hpp"

#include <algorithm>
#include <mutex>
#include <shared_mutex>

namespace mapping {
namespace {

// A place that nothing was written about: whatever is looked up there is not found.
constexpr PlaceNumber no_place = UINT32_MAX;

}  // namespace

// Registrations are never deleted, so only a new source makes a ready state wait again.
void State::Impl::note_progress() {
  if (!is_loaded_.load(std::memory_order_relaxed))
    is_loaded_.store(std::ranges::all_of(partitions_, &LogPartition::is_loaded), std::memory_order_release);
  if (!is_ready_.load(std::memory_order_relaxed))
    is_ready_.store(std::ranges::all_of(partitions_, &LogPartition::is_ready), std::memory_order_release);
}

// ---- Sources

std::string State::Impl::region_problem(const Source& source) const {
  const auto number = context_.numbers.find_source(source.cluster_id);
  if (!number) return "";
  const auto differs = [&](Region first) {
    return "the source " + source.cluster_id + " is registered with region " + std::to_string(first.value) +
           " and configured with " + std::to_string(source.region.value) + ": a source's region never changes";
  };
  for (const auto& partition : partitions_)
    if (const auto* first = partition.log().registration_of(*number); first && first->region != source.region)
      return differs(first->region);
  const auto own = std::ranges::find(context_.sources, *number, &NumberedSource::number);
  return own != context_.sources.end() && own->region != source.region ? differs(own->region) : "";
}

SourceNumber State::Impl::add_source(Source source) {
  SourceNumber number = 0;
  {
    const std::lock_guard guard(context_.lock);
    number = context_.numbers.source(source.cluster_id);
  }
  if (std::ranges::count(context_.sources, number, &NumberedSource::number) > 0) return number;
  context_.sources.push_back({std::move(source), number});
  disputes_.emplace_back(context_.settings.partitions);
  for (auto& partition : partitions_) {
    partition.add_source(number);
    settle_disputes(partition);
  }
  is_ready_.store(false, std::memory_order_release);
  note_progress();
  return number;
}

// ---- Sessions

Verdict State::Impl::decide(const Identity& identity, Time now, LastHit& last) {
  if (last.generation == generation_.load(std::memory_order_acquire) && now < last.until && last.identity == identity)
    return last.verdict;
  if (!is_loaded_.load(std::memory_order_acquire) || is_closed_.load(std::memory_order_acquire))
    return {Outcome::not_loaded};
  const Place place{identity.topic_id, identity.partition};
  const auto& partition = partition_of(place);

  const std::shared_lock guard(context_.lock);
  const auto number = context_.numbers.find(place);
  const IdentityKey key{number.value_or(no_place), identity.source.value, identity.pid};
  const auto situation = context_.judge.judge(partition.log(), key, now);
  last.generation = 0;
  const auto remember = [&](const Verdict& verdict, Time until) {
    last = {identity, verdict, generation_.load(std::memory_order_relaxed), until};
    return verdict;
  };
  switch (situation.kind) {
    case Situation::Kind::natural: return remember({Outcome::mapped, situation.mapped}, Time::max());
    case Situation::Kind::salted:
      return remember({Outcome::mapped, situation.mapped}, situation.time + context_.settings.expiration / 2);
    case Situation::Kind::refresh: return {Outcome::mapped, situation.mapped, true};
    case Situation::Kind::blocked: return {situation.reason};
    default: break;
  }
  const auto outcome = partition.works().outlook(key, situation.kind, now);
  return {outcome, no_producer_id, outcome == Outcome::no_salt};
}

Outcome State::Impl::see_chained(const Place& place, ProducerId value) {
  if (is_closed_.load(std::memory_order_acquire)) return Outcome::not_loaded;
  const auto& partition = partition_of(place);
  const std::shared_lock guard(context_.lock);
  const auto number = context_.numbers.find(place);
  if (number && partition.is_held({*number, value})) return Outcome::chained_slot_held;
  return partition.log().owner_of(layout::region_of(value)) ? Outcome::shared : Outcome::passed;
}

void State::Impl::work_on(const Identity& identity, Time now) {
  const Place place{identity.topic_id, identity.partition};
  auto number = context_.numbers.find(place);
  if (!number) {
    const std::lock_guard guard(context_.lock);
    number = context_.numbers.place(place);
  }
  holds_nothing_.store(false, std::memory_order_release);
  partition_of(place).works().begin({*number, identity.source.value, identity.pid}, now);
}

// ---- What is read

Applied State::Impl::apply(std::int32_t log_partition, std::int64_t offset, const Decoded& decoded, Time now) {
  auto& at = partition(log_partition);
  if (const auto* unknown = std::get_if<UnknownType>(&decoded)) {
    ++unknown_types_;
    return {Applied::Kind::skipped, "type " + std::to_string(unknown->type)};
  }
  if (const auto* undecodable = std::get_if<Undecodable>(&decoded)) {
    // Whose slot it is about nobody knows, so none is given out here any more.
    const std::lock_guard guard(context_.lock);
    at.works().freeze();
    return {Applied::Kind::undecodable, undecodable->reason};
  }
  if (const auto* registration = std::get_if<RegistrationRecord>(&decoded)) return apply(at, offset, *registration);
  const auto held = at.held();
  auto applied = std::holds_alternative<ClaimRecord>(decoded) ? apply(at, offset, std::get<ClaimRecord>(decoded), now)
                                                              : apply(at, std::get<SaltRecord>(decoded), now);
  note_held(at, held);
  return applied;
}

void State::Impl::note_held(const LogPartition& partition, std::uint64_t before) {
  held_ += partition.held() - before;
  holds_nothing_.store(held_ == 0 && context_.works == 0, std::memory_order_release);
}

// Once, and not for each log partition.
void State::Impl::note_problem(std::string problem) {
  if (std::ranges::find(problems_, problem) == problems_.end()) problems_.push_back(std::move(problem));
}

Applied State::Impl::apply(LogPartition& partition, std::int64_t offset, const RegistrationRecord& registration) {
  const auto& [key, value] = registration;
  if (!value) return refuse("a registration was deleted");
  if (value->partitions != context_.settings.partitions) {
    note_problem("the state topic had " + std::to_string(value->partitions) + " partitions when " +
                 key.source_cluster_id + " was registered, and has " + std::to_string(context_.settings.partitions) +
                 " now: their number must never change");
    return refuse(problems_.back());
  }
  SourceNumber source = 0;
  Region first{};
  {
    const std::lock_guard guard(context_.lock);
    source = context_.numbers.source(key.source_cluster_id);
    partition.log_under_lock().add_registration({source, key.region, offset, value->timestamp});
    first = partition.log().registration_of(source)->region;
    ++generation_;
  }
  partition.on_registration(source);
  note_progress();
  settle_disputes(partition);
  const auto own = std::ranges::find(context_.sources, source, &NumberedSource::number);
  if (own != context_.sources.end() && own->region != first) note_problem(region_problem(*own));
  if (first != key.region) return refuse(key.source_cluster_id + " is registered with another region before");
  return {};
}

// Registrations come before whatever is said about a source, and stay.
std::optional<SourceNumber> State::Impl::registered(const LogPartition& partition, std::string_view cluster_id) const {
  const auto source = context_.numbers.find_source(cluster_id);
  return source && partition.log().registration_of(*source) ? source : std::nullopt;
}

Applied State::Impl::apply(LogPartition& partition, const SaltRecord& salt, Time now) {
  const auto& [key, value] = salt;
  const Place place{key.topic_id, key.partition};
  if (&partition_of(place) != &partition) return refuse("a record that belongs into another log partition");
  const auto source = registered(partition, key.source_cluster_id);
  if (!source) return refuse("a record of a source that is not registered before it: " + key.source_cluster_id);
  if (key.original_pid.value < 0) return refuse("a record of a negative producer id");
  if (value && value->salt == 0) return refuse("a record with salt 0, which is none");

  Ledger::SaltChange change{};
  IdentityKey identity{};
  {
    const std::lock_guard guard(context_.lock);
    auto& log = partition.log_under_lock();
    const std::uint64_t salts = log.salts();
    identity = {context_.numbers.place(place), *source, key.original_pid};
    if (value)
      change =
          log.put_salt(identity, value->salt, context_.numbers.source(value->colliding_cluster_id), value->timestamp);
    else
      log.erase_salt(identity);
    salts_by_source_.resize(std::max<std::size_t>(salts_by_source_.size(), *source + 1));
    salts_by_source_[*source] += log.salts() - salts;
    ++generation_;
  }
  if (value) {
    const auto& before = change.before;
    slot_conflicts_ += change.is_conflicted;
    two_salts_ +=
        before && before->value != value->salt && value->timestamp - before->time < context_.settings.expiration;
  }
  partition.works().on_salt(identity, now);
  settle_disputes(partition);
  return {};
}

Applied State::Impl::apply(LogPartition& partition, std::int64_t offset, const ClaimRecord& claim, Time now) {
  const auto& [key, value] = claim;
  const Place place{key.topic_id, key.partition};
  if (&partition_of(place) != &partition) return refuse("a claim that belongs into another log partition");
  if (value) {
    const auto source = registered(partition, value->source_cluster_id);
    if (!source) return refuse("a claim of a source that is not registered before it: " + value->source_cluster_id);
    if (value->original_pid.value < 0) return refuse("a claim of a negative producer id");
    if (value->salt == 0) return refuse("a claim with salt 0, which is none");
    IdentityKey identity{};
    {
      const std::lock_guard guard(context_.lock);
      identity = {context_.numbers.place(place), *source, value->original_pid};
      partition.log_under_lock().put_claim(identity, key.nonce, value->salt, value->timestamp, offset);
      ++generation_;
    }
    partition.works().on_claim(identity, key.nonce, now);
  } else {
    const std::lock_guard guard(context_.lock);
    if (const auto number = context_.numbers.find(place)) partition.log_under_lock().erase_claim(*number, key.nonce);
    ++generation_;
  }
  settle_disputes(partition);
  return {};
}

void State::Impl::settle_disputes(LogPartition& partition) {
  for (std::size_t index = 0; index < disputes_.size(); ++index) {
    auto& dispute = disputes_[index];
    const auto source = context_.sources[index].number;
    const auto region = context_.sources[index].region;
    const auto* owner = partition.log().owner_of(region);
    const bool is_undisputed = owner && owner->source == source && partition.log().held_in(region) == 0;
    if (dispute.is_undisputed_in[partition.number()] == is_undisputed) continue;
    dispute.is_undisputed_in[partition.number()] = is_undisputed;
    dispute.left += is_undisputed ? -1 : 1;
    if (source < is_settled_.size()) is_settled_[source].store(dispute.left == 0, std::memory_order_release);
  }
}

}  // namespace mapping
