#include "tests/proxy/jobs/mirror/replication/world.hpp"

#include <fmt/format.h>

#include "proxy/jobs/mirror/replication/partition_replicator.hpp"

namespace simulation {

Instance::Instance(World& world, std::string label)
    : name(std::move(label)), clock(world.now), context{clock, {7}, comparisons, {}, {}, {}} {
  context.lease = [this] { return clock.now() < lease_until ? std::optional(era) : std::nullopt; };
  context.random = [&world] { return static_cast<std::uint32_t>(world.random(0, UINT32_MAX)); };
  context.log = [&world](proxy::log::Level level, std::string_view message, proxy::log::Fields fields) {
    std::string line(message);
    for (const auto& [key, value] : fields) line += fmt::format(" {}={}", key, value);
    world.trace(line);
    if (level > proxy::log::Level::debug) world.messages += line + '\n';
  };
}

Instance::~Instance() = default;

void Instance::drop_partition() {
  closing.reset();
  replicator.reset();
  acknowledged_to = 0;
  lost_from.reset();
}

World::World(const Options& chosen)
    : options(chosen),
      source(chosen.has_topic_ids ? 1 : 0, chosen.source_start),
      destination(2, 0),
      instances{{{*this, "A"}, {*this, "B"}}},
      random_(chosen.seed) {
  for (auto& instance : instances) instance.context.may_pipeline = options.may_pipeline;
  sync_topic();
  after(0s, [this] { tick(); });
}

void World::run_for(Duration duration) {
  for (const auto end = now + duration; now < end;) {
    while (events_.begin()->first <= now) events_.extract(events_.begin()).mapped()();
    auto next = end;
    for (auto& instance : instances)
      next = std::min(next, now < instance.paused_until ? instance.paused_until : instance.clock.run_due());
    now = std::min(next, events_.begin()->first);
  }
}

void World::after(Duration delay, std::function<void()> event) {
  events_.emplace(now + delay, std::move(event));
}

// The standard's distributions differ between libraries, which would change what a seed means.
std::int64_t World::random(std::int64_t min, std::int64_t max) {
  return min + static_cast<std::int64_t>(random_() % static_cast<std::uint64_t>(max - min + 1));
}

bool World::happens(int percent, const char* fault) {
  if (percent == 0 || random(1, 100) > percent) return false;
  count(fault);
  return true;
}

void World::count(const std::string& event) {
  ++counts[event];
  trace(event);
}

void World::trace(const std::string& line) {
  trace_hash = trace_hash * 31 + std::hash<std::string>()(line) + static_cast<std::uint64_t>(timestamp());
  if (!options.prints_trace) return;
  const auto describe = [](const Partition& partition) {
    return fmt::format("e{} {}..{}/{}", partition.leader.epoch, partition.log.start, partition.log.high_watermark,
                       partition.log.end);
  };
  fmt::print("{:6} p{} [{} | {}] {}\n", (now - Time(1h)) / 1ms, options.partition, describe(source),
             describe(destination), line);
}

void World::produce(Partition& partition, std::string_view keys, Batch batch) {
  batch.has_append_time = options.has_append_time && &partition == &source;
  batch.to = 0;
  for (const char key : keys) {
    const auto lower = static_cast<char>(std::tolower(key));
    const auto value = lower == key ? std::optional<std::string>("value") : std::nullopt;
    const auto header = fmt::format("{}@{}", ++records_produced_, partition.log.end + batch.to);
    batch.records.push_back({batch.to++, timestamp() - random(1, 50), Record::content_of(lower, value, header)});
    batch.max_timestamp = std::max(batch.max_timestamp, batch.records.back().timestamp);
  }
  const auto known = partition.log.producers.find(batch.producer_id);
  batch.sequence = known == partition.log.producers.end() ? 0 : known->second.last_sequence() + 1;
  trace(fmt::format("producer {} appends {}", batch.producer_id, keys));
  partition.append(std::move(batch), timestamp());
}

void World::commit_steadily(Duration interval, Duration duration) {
  constexpr std::int64_t producer_id = 3;
  if (duration <= 0s) return;
  produce(source, std::string_view("abcdefg").substr(static_cast<std::size_t>(random(4, 6))),
          {Batch::Type::transactional, producer_id});
  source.append({Batch::Type::commit, producer_id}, timestamp());
  source.replicate();
  after(interval, [=, this] { commit_steadily(interval, duration - interval); });
}

std::optional<Offset> World::origin(const Record& record) {
  if (!record.has_key()) return std::nullopt;
  return std::stoll(record.content.substr(record.content.rfind('@') + 1));
}

void World::compact(Partition& partition, Log& replica, Offset to) {
  if (&partition == &destination && settings->seed_phase != SeedPhase::none && !has_missed_roll_)
    to = std::min(to, replica.active_segment_start());
  for (const auto offset : replica.compact(to, timestamp(), delete_retention_ms, options.fetch_version >= 13))
    partition.removed_at.emplace(offset, timestamp());
}

void World::truncate_source(Offset to) {
  const auto committed = source.committed;
  source.truncate(to);
  if (source.committed < committed) oracle.source_truncated();
}

void World::truncate_destination(Offset to) {
  const auto rolled_at = destination.log.active_segment_start();
  destination.truncate(to);
  if (settings->seed_phase == SeedPhase::cleaning && destination.log.end <= rolled_at) miss_roll();
  ++oracle.state_losses;
  oracle.has_destination_lost_records = true;
}

void World::regain_leadership(Offset lost) {
  destination.replicate(std::max(destination.follower.end, destination.log.end - lost));
  destination.elect();
  destination.elect(Partition::FormerLeader::follows, 1);
}

void World::recreate_source() {
  source = Partition(options.has_topic_ids ? ++last_topic_id_ : 0, 0);
  // Fetching by name relies on deletion, creation and regrowth taking at least a second.
  if (options.fetch_version < 13) source_missing_until = now + 1s;
  checkpoint.reset();  // brokers delete a deleted topic's group offsets
  for (auto& instance : instances) {
    instance.acknowledged_to = 0;
    instance.lost_from.reset();
  }
  oracle.damage("the source was recreated");
}

void World::recreate_destination() {
  destination = Partition(++last_topic_id_, 0);
  ++oracle.state_losses;
  oracle.has_destination_lost_records = true;
}

void World::write_foreign(std::string_view keys, std::int64_t producer_id) {
  produce(destination, keys,
          {.producer_id = producer_id, .begins_segment = settings->seed_phase == SeedPhase::rolling});
  oracle.damage("another producer wrote");
}

proxy::PartitionStatus World::status() {
  return owner().replicator ? owner().replicator->status() : proxy::PartitionStatus();
}

void World::kill(Duration outage) {
  owner().drop_partition();
  ++generation_;
  unassigned_until_ = now + outage;
  session_until_ = unassigned_until_ + session_timeout;
}

void World::pause(Duration duration) {
  owner().paused_until = now + duration;
}

void World::hand_over() {
  auto& instance = owner();
  if (instance.replicator && !instance.closing && now >= instance.paused_until)
    instance.closing = instance.replicator->close();
}

void World::tick() {
  after(250ms, [this] { tick(); });
  source.replicate();
  destination.replicate();
  sync_topic();
  if (now > session_until_) {
    ++generation_;
    session_until_ = now + session_timeout;
  }
  for (auto& instance : instances)
    if (now >= std::max({instance.paused_until, commits_fail_until, unassigned_until_})) heartbeat(instance);
  oracle.check_status();
}

// Stands in for the topic task.
void World::sync_topic() {
  if (!settings || settings->destination_id != destination.leader.topic_id) {
    settings = std::make_shared<proxy::TopicSettings>();
    settings->source_id = source.leader.topic_id;
    settings->destination_id = destination.leader.topic_id;
    settings->initial_offsets = std::vector{source.log.start};
    settings->is_source_compacted = options.is_compacted;
    settings->delete_retention_ms = delete_retention_ms;
    settings->batch_size_max = options.batch_size_max;
    if (options.is_seeded) plan_seeding();
    if (options.is_backfilled) settings->backfilled = {0};
  }
  if (settings->seed_phase != SeedPhase::none) return advance_seeding();
  if (options.is_compacted && status().copy == settings->destination_id &&
      status().position >= settings->initial_offset(0))
    settings->is_destination_compacted = true;
}

void World::plan_seeding() {
  std::set<Offset> taken;
  for (const auto& batch : source.log.batches) {
    if (batch->is_marker() && !batch->is_emptied_marker) taken.insert(batch->from);
    for (const auto& record : batch->records) taken.insert(record.offset);
  }
  auto last_hole = source.log.last_stable() - 1;
  while (taken.contains(last_hole)) --last_hole;
  if (last_hole <= source.log.start) return;
  settings->seed_ends = std::vector{last_hole};
  settings->seed_phase = SeedPhase::writing;
  has_missed_roll_ = false;
  count("seeding began");
}

// The padding stays in the active segment until that is closed by its age. The simulation skips the wait.
void World::miss_roll() {
  has_missed_roll_ = true;
  count("missed roll");
}

// Like next_state() of the topic task, this reads the replicas and not the replicator's status.
void World::advance_seeding() {
  if (random(0, 1) == 0) return;
  auto& phase = settings->seed_phase;
  const auto end = settings->seed_ends.front();
  const auto replicated = std::min(destination.log.high_watermark, destination.follower.high_watermark);
  if (phase == SeedPhase::writing && replicated >= end) {
    phase = SeedPhase::rolling;
    settings->is_destination_compacted = true;
    trace("rolling");
    if (destination.log.end > end) miss_roll();
  } else if (phase == SeedPhase::rolling && replicated > end) {
    phase = SeedPhase::cleaning;
    trace("cleaning");
  } else if (phase == SeedPhase::cleaning) {
    auto& replica = destination.log.has_keyless_records(end) ? destination.log : destination.follower;
    if (replica.has_keyless_records(end)) return compact(destination, replica);
    phase = SeedPhase::none;
    count("seeding ended");
  }
}

void World::refresh_settings(Instance& instance) {
  if (!instance.settings || instance.settings->destination_id != settings->destination_id)
    instance.settings = options.is_seeded ? std::make_shared<proxy::TopicSettings>(*settings) : settings;
  else if (instance.settings->seed_phase == settings->seed_phase || !happens(faults.stale_phase, "phase seen late"))
    *instance.settings = *settings;
}

// Stands in for the group membership.
void World::heartbeat(Instance& instance) {
  refresh_settings(instance);
  if (instance.replicator &&
      (instance.generation != generation_ || instance.replicator->link().settings != instance.settings))
    instance.drop_partition();
  if (&instance != &owner()) return;
  session_until_ = now + session_timeout;
  if (!instance.replicator) {
    trace(instance.name + " is assigned the partition");
    instance.generation = generation_;
    instance.replicator = std::make_unique<proxy::PartitionReplicator>(connect(*this, instance));
    return;
  }
  if (now >= instance.lease_until) ++instance.era;
  instance.lease_until = now + Duration(session_timeout) / 2;
  const auto& reported = instance.replicator->status();
  if (reported.has_diverged()) checkpoint = {0, reported.copy, false};
  if (reported.position >= 0) checkpoint = {reported.position, reported.copy};
  if (instance.closing && instance.closing->is_done()) {
    instance.closing->result();
    instance.drop_partition();
    ++generation_;
  }
}

}  // namespace simulation
