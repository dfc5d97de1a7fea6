#include "mapping/state/state.hpp"

#include <algorithm>
#include <mutex>

#include "mapping/state/impl.hpp"

namespace mapping {

State::State(StateSettings settings, std::vector<Source> sources)
    : impl_(std::make_unique<Impl>(settings, std::move(sources))) {}
State::~State() = default;

bool State::is_undisputed(SourceIndex source) const {
  return is_loaded() && !impl_->is_closed_.load(std::memory_order_acquire) &&
         source.value < impl_->is_settled_.size() && impl_->is_settled_[source.value].load(std::memory_order_acquire);
}

Verdict State::decide(const Identity& identity, Time now, LastHit& last) const {
  return impl_->decide(identity, now, last);
}

Verdict State::verdict_for(const Identity& producer, Time now) const {
  LastHit unused;
  if (producer.pid.value >= 0) return decide(producer, now, unused);
  const auto outcome = see_chained(producer.topic_id, producer.partition, producer.pid);
  return is_deferred(outcome) ? Verdict{outcome} : Verdict{Outcome::mapped, producer.pid};
}

Outcome State::see_chained(const TopicId& topic_id, std::int32_t partition, ProducerId value) const {
  return impl_->see_chained({topic_id, partition}, value);
}

bool State::holds_nothing() const {
  return impl_->holds_nothing_.load(std::memory_order_acquire);
}

void State::close() {
  impl_->is_closed_.store(true, std::memory_order_release);
  ++impl_->generation_;  // nor what sessions remember
}

bool State::is_loaded() const {
  return impl_->is_loaded_.load(std::memory_order_acquire);
}
bool State::is_ready() const {
  return impl_->is_ready_.load(std::memory_order_acquire);
}

void State::start() {
  for (auto& partition : impl_->partitions_) partition.start();
}

std::string State::region_problem(const Source& source) const {
  return impl_->region_problem(source);
}

SourceIndex State::add_source(Source source) {
  return {impl_->add_source(std::move(source))};
}

std::optional<SourceIndex> State::index_of(const std::string& cluster_id) const {
  const auto number = impl_->context_.numbers.find_source(cluster_id);
  return number ? std::optional(SourceIndex{*number}) : std::nullopt;
}

bool State::is_registered(SourceIndex source) const {
  return std::ranges::all_of(impl_->partitions_, [&](const LogPartition& partition) {
    return partition.log().registration_of(source.value) != nullptr;
  });
}

Applied State::apply(std::int32_t log_partition, std::int64_t offset, ByteView key, std::optional<ByteView> value,
                     Time now) {
  return impl_->apply(log_partition, offset, decode(key, value), now);
}

void State::at_end(std::int32_t log_partition, Time now) {
  impl_->partition(log_partition).at_end(now);
  impl_->note_progress();
}

void State::acknowledged(std::uint64_t write_id, Time now) {
  if (const auto purpose = impl_->context_.commands.answered(write_id))
    impl_->partition(purpose->log_partition).acknowledged(write_id, *purpose, now);
}

void State::failed(std::uint64_t write_id, Time now) {
  if (const auto purpose = impl_->context_.commands.answered(write_id))
    impl_->partition(purpose->log_partition).failed(write_id, *purpose, now);
}

void State::set_durable(bool is_durable) {
  const std::lock_guard guard(impl_->context_.lock);
  impl_->context_.is_durable = is_durable;
}

void State::work_on(const Identity& identity, Time now) {
  impl_->work_on(identity, now);
}

void State::tick(Time now) {
  for (auto& partition : impl_->partitions_) partition.tick(now);
}

Time State::next_tick() const {
  auto next = Time::max();
  for (const auto& partition : impl_->partitions_) next = std::min(next, partition.next_tick());
  return next;
}

std::vector<Command> State::take_commands() {
  for (auto& partition : impl_->partitions_) partition.commands_taken();
  return impl_->context_.commands.take_commands();
}

std::vector<Finished> State::take_finished() {
  return impl_->context_.commands.take_finished();
}

const std::vector<std::string>& State::problems() const {
  return impl_->problems_;
}

// ---- For people

std::vector<State::ListedSalt> State::list() const {
  std::vector<ListedSalt> all;
  const auto& numbers = impl_->context_.numbers;
  for (const auto& partition : impl_->partitions_)
    partition.log().each_salt([&](const Ledger::Salt& salt) {
      all.push_back(
          {numbers.salt_key(salt.key), {salt.value, numbers.cluster_id(salt.colliding), salt.time}, salt.region});
    });
  std::ranges::sort(all, {}, &ListedSalt::key);
  return all;
}

std::vector<State::RegisteredSource> State::registrations() const {
  std::vector<RegisteredSource> all;
  std::int32_t number = 0;
  for (const auto& partition : impl_->partitions_) {
    const auto& log = partition.log();
    for (const auto& registered : log.registrations())
      all.push_back({number, registered.region, impl_->context_.numbers.cluster_id(registered.source),
                     log.owner_of(registered.region)->source == registered.source, registered.time});
    ++number;
  }
  return all;
}

std::vector<std::uint64_t> State::salts_by_source() const {
  return impl_->salts_by_source_;
}

const std::string& State::cluster_id(SourceIndex source) const {
  return impl_->context_.numbers.cluster_id(source.value);
}

State::Counts State::counts() const {
  Counts counts{0,
                0,
                impl_->context_.works,
                impl_->context_.lost_claims,
                impl_->unknown_types_,
                impl_->two_salts_,
                impl_->slot_conflicts_};
  for (const auto& partition : impl_->partitions_) {
    counts.salts += partition.log().salts();
    counts.claims += partition.log().claims();
  }
  return counts;
}

}  // namespace mapping
