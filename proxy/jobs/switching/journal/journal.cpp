#include "proxy/jobs/switching/journal/journal.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "codec/crc32c.hpp"
#include "codec/frame.hpp"
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/reading/read.hpp"
#include "proxy/jobs/copy/topics/topic_admin.hpp"
#include "proxy/jobs/mirror/lifecycle/recorded_topics.hpp"
#include "proxy/jobs/switching/journal/formats.hpp"
#include "proxy/relay/filters/switch/client_view.hpp"

namespace proxy::switching {
namespace {

constexpr std::size_t chunk_size = 256 << 10;
constexpr std::string_view blob_prefix = "blob/";
constexpr const char *pairing_key = "pairing", *inquiry_key = "inquiry", *failover_key = "failover";
constexpr const char* bounds_inquiry_key = "bounds-inquiry";

// Every instance reads the whole topic when it starts, so it must not depend on the cluster's defaults to stay short.
// Only closed segments are compacted.
kafka::Configs compaction_settings() {
  return {{"cleanup.policy", "compact"},
          {"min.compaction.lag.ms", "0"},
          {"min.cleanable.dirty.ratio", "0.5"},
          {"segment.bytes", std::to_string(1 << 20)}};
}

kafka::Configs journal_settings() {
  auto settings = compaction_settings();
  settings["unclean.leader.election.enable"] = "false";
  settings["max.message.bytes"] = std::to_string(2 * chunk_size);
  return settings;
}

TopicPartition journal_partition() {
  return {switch_journal_name, 0};
}

std::string prefix_of(const Blob& blob) {
  return fmt::format("{}{}/{}/", blob_prefix, blob.term.value, blob.name);
}

std::uint32_t checksum_of(const std::string& content) {
  return codec::crc32c(std::as_bytes(std::span(content)));
}

}  // namespace

Blob describe_blob(mapping::Term term, std::string name, const std::string& content) {
  const auto checksum = checksum_of(content);
  // A retry may have other content, which must not mix with the chunks of the first.
  return {term, fmt::format("{}-{:08x}", name, checksum),
          static_cast<std::int32_t>((content.size() + chunk_size - 1) / chunk_size), checksum};
}

Async<std::string> failure_of(const Journal& journal, Scheduler::Duration limit, Async<> task) {
  auto& scheduler = journal.site().client.scheduler();
  Signal finished;
  auto running = notify_after(std::move(task), finished);
  while (!running.is_done()) {
    const auto progress = journal.progress();
    co_await scheduler.wait(finished, scheduler.now() + limit);
    if (!running.is_done() && journal.progress() == progress)
      co_return fmt::format("no response within {} s", limit / std::chrono::seconds(1));
  }
  try {
    running.result();
    co_return "";
  } catch (const std::runtime_error& error) {
    co_return error.what();
  }
}

Journal::Journal(Site site)
    : site_(std::move(site)),
      scheduler_(site_.client.scheduler()),
      topic_(site_.client, switch_journal_name, journal_settings(), ""),
      read_(scheduler_, [this] { return read_to_end(); }) {}

// ---- Reading

// Any failure makes the next call look the leader up again.
Async<std::optional<kafka::Leader>> Journal::find_leader() {
  const auto partition = journal_partition();
  const auto freshness = std::exchange(freshness_, kafka::Freshness::refreshed);
  try {
    const auto leader = co_await site_.client.leader(partition, freshness);
    freshness_ = kafka::Freshness::cached;
    co_return leader;
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::unknown_topic_or_partition) throw;
    co_return std::nullopt;
  }
}

Async<kafka::Nothing> Journal::read_to_end() {
  const auto began_at = scheduler_.uptime();
  if (!is_read()) co_await site_.client.refresh_metadata();  // sighting() needs all topics
  const auto leader = co_await find_leader();
  if (!leader || leader->topic_id != content_.topic_id) content_ = {leader ? leader->topic_id : mapping::TopicId()};
  try {
    if (leader) co_await read_from(*leader);
  } catch (const kafka::Error& error) {
    freshness_ = kafka::Freshness::refreshed;
    if (error.code() != kafka::Code::offset_out_of_range) throw;
    content_ = {};
    read_at_.reset();
    throw RetriableError(std::string(switch_journal_name) + " has become shorter");
  }
  if (!is_read() && content_.state && !content_.pairing) co_await read_former_servers();
  if (!content_.state) co_await read_moved_topics();
  read_at_ = began_at;
  co_return kafka::Nothing();
}

// Release 0.3 has recorded addresses only in the records of the topics that it has promoted.
Async<> Journal::read_former_servers() {
  if (content_.state->rank.term == mapping::Term()) co_return;
  try {
    const auto records = co_await load_records(site_.client);
    for (const auto& [name, record] : records)
      if (record && record->is_promoted()) content_.former_servers.insert_range(record->mirror.source);
  } catch (const std::runtime_error& error) {
    // They matter only while the destination is silent.
    log::debug("cannot read the topic records at " + address() + ": " + error.what());
  }
}

// The topic records outlive a journal, and tell where an ended deployment has left its clients.
Async<> Journal::read_moved_topics() {
  if (content_.moved_topics && scheduler_.uptime() < content_.moved_topics_read_at + std::chrono::seconds(5)) co_return;
  co_await site_.client.refresh_metadata();
  const auto records = co_await load_records(site_.client);
  auto moved = std::make_shared<MovedTopics>();
  for (const auto& topic : select_recorded(site_.mirror, records, site_.client.metadata()))
    if (const auto record = record_about(records, topic.name, topic.destination_id);
        record && record->mirror.name == site_.mirror.name)
      moved->emplace(topic.name, *record);
  content_.moved_topics = std::move(moved);
  content_.moved_topics_read_at = scheduler_.uptime();
}

Async<> Journal::read_from(kafka::Leader leader) {
  KafkaLog<> log(site_.client, journal_partition());
  const LogView view{scheduler_, log, leader, true, "journal"};
  if (content_.offset < 0) {
    read_at_.reset();
    content_.offset = co_await log.list_offset(leader, kafka::OffsetSpec::log_start);
  }
  // A Fetch at the end of the log would wait for records, and delay the next read.
  const auto end = co_await log.list_offset(leader, kafka::OffsetSpec::last_stable);
  for (bool is_at_end = content_.offset == end; !is_at_end;) {
    auto slice = co_await read_slice(view, {content_.offset, kafka::FetchMode::alone});
    auto& rest = slice.fetched.records;
    for (auto batch = codec::take_batch(rest); !batch.empty(); batch = codec::take_batch(rest)) {
      const std::int64_t offset = codec::load<codec::RecordBatchHeader>(batch).base_offset;
      const auto records = codec::read_batch(batch);
      if (!records) content_.damage = fmt::format("the batch at offset {} is corrupt", offset);
      for (const auto& one : records ? *records : std::vector<codec::Record>()) apply(one, offset);
    }
    content_.offset = slice.to;
    is_at_end = slice.to >= slice.fetched.last_stable_offset;
    if (!is_at_end && slice.to > slice.from) ++progress_;
  }
}

// Keys of other kinds are left to later releases.
void Journal::apply(const codec::Record& record, std::int64_t offset) {
  const auto key = record.key.value_or("");
  if (key.starts_with(bounds_prefix)) {
    const auto id = key.substr(bounds_prefix.size());
    content_.bounds_reports.erase(id);
    if (auto report = parse_bounds_report(record.value)) content_.bounds_reports.emplace(id, std::move(*report));
  } else if (record.value.empty()) {
    content_.members.erase(key);
    content_.chunks.erase(key);
  } else if (key.starts_with(blob_prefix)) {
    content_.chunks[key] = {record.value, scheduler_.uptime()};
  } else if (key.starts_with(member_prefix)) {
    content_.members[key] = {record.value, scheduler_.uptime()};
  } else if (key.starts_with("state/")) {
    apply_state(record, offset);
  } else if (key == pairing_key) {
    content_.pairing = parse_pairing(record.value);
  } else if (key == failover_key) {
    content_.failover_note = parse_failover_note(record.value);
  } else if (key == inquiry_key) {
    content_.inquiry = record.value.substr(0, 16);
  } else if (key == bounds_inquiry_key) {
    content_.bounds_inquiry = record.value.substr(0, 16);
  }
}

void Journal::apply_state(const codec::Record& record, std::int64_t offset) {
  auto state = parse_switch_state(record.value);
  if (!state) content_.damage = fmt::format("the record at offset {} is damaged or from a later release", offset);
  if (!state) return;
  if (auto& known = content_.state) {
    // Release 0.3 drops the deployment's id from the states that it writes.
    if (state->deployment.empty()) state->deployment = known->deployment;
    if (known->deployment.empty() && state->rank == known->rank) known->deployment = state->deployment;
    if (state->rank <= known->rank) return;
  }
  content_.moved_topics.reset();
  content_.state = std::move(state);
}

ClusterSighting Journal::sighting() const {
  ClusterSighting sighting{{}, address()};
  for (const auto& server : site_.client.cluster().bootstrap_servers()) sighting.servers.insert(to_string(server));
  if (!is_read()) return sighting;
  sighting.id = cluster_id();
  sighting.state = content_.state;
  sighting.pairing = content_.pairing;
  sighting.has_topics = std::ranges::any_of(site_.client.metadata().topics, [](const auto& entry) {
    return !entry.first.starts_with('_') && entry.second.partitions() > 0;
  });
  sighting.former_servers = content_.former_servers;
  sighting.damage = content_.damage;
  sighting.moved_topics = content_.moved_topics;
  return sighting;
}

bool Journal::has(const Blob& blob) const {
  const auto prefix = prefix_of(blob);
  for (std::int32_t i = 0; i < blob.chunks; ++i)
    if (!content_.chunks.contains(prefix + std::to_string(i))) return false;
  return true;
}

std::optional<std::string> Journal::find(const Blob& blob) const {
  if (!has(blob)) return std::nullopt;
  std::string content;
  for (std::int32_t i = 0; i < blob.chunks; ++i)
    content += content_.chunks.at(prefix_of(blob) + std::to_string(i)).bytes;
  if (checksum_of(content) != blob.checksum) return std::nullopt;
  return content;
}

// An instance that cannot be understood may still forward, so it has to keep a switch from going on.
const Member& Journal::Heartbeat::member(const std::string& key) const {
  if (!parsed)
    parsed = std::make_unique<const Member>(
        parse_member(text).value_or(Member{.id = key.substr(member_prefix.size()),
                                           .name = key,
                                           .problems = {"its heartbeat is damaged or from a later release"}}));
  return *parsed;
}

Scheduler::Duration Journal::silence_of(const Heartbeat& heartbeat) const {
  return read_at_.value_or(heartbeat.read_at) - heartbeat.read_at;
}

std::vector<Member> Journal::members(Scheduler::Duration silence) const {
  std::vector<Member> alive;
  for (const auto& [key, heartbeat] : content_.members)
    if (silence_of(heartbeat) <= silence) alive.push_back(heartbeat.member(key));
  return alive;
}

std::vector<Member> Journal::lease_holders() const {
  std::vector<Member> holders;
  for (const auto& [key, heartbeat] : content_.members)
    if (const auto& member = heartbeat.member(key); member.is_instance && silence_of(heartbeat) <= member.lease)
      holders.push_back(member);
  return holders;
}

void Journal::note_outage() {
  for (auto& entry : content_.members) entry.second.read_at = scheduler_.uptime();
}

std::map<std::string, std::string> Journal::instance_names() const {
  std::map<std::string, std::string> names;
  for (const auto& [key, heartbeat] : content_.members)
    if (const auto& member = heartbeat.member(key); member.is_instance) names[member.id] = member.name;
  return names;
}

std::vector<std::string> Journal::garbage() const {
  std::vector<std::string> keys;
  if (!read_at_ || !content_.state) return keys;
  for (const auto& [key, heartbeat] : content_.members)
    if (silence_of(heartbeat) > gone_silence && !heartbeat.member(key).is_instance) keys.push_back(key);

  // A blob for a later term may be waiting for the state that names it, and a new one for its reader.
  const auto& state = *content_.state;
  std::vector needed{state.tables, state.attempt.fence, state.attempt.earlier_fence, state.attempt.members,
                     state.attempt.standby_transactions};
  for (const auto& entry : content_.bounds_reports) needed.emplace_back(entry.second.bounds);
  for (const auto& entry : content_.chunks) {
    const auto& key = entry.first;
    const auto is_part_of = [&](const std::optional<Blob>& blob) { return blob && key.starts_with(prefix_of(*blob)); };
    const auto term = std::strtol(key.c_str() + blob_prefix.size(), nullptr, 10);
    if (term <= state.rank.term.value && *read_at_ - entry.second.read_at > gone_silence &&
        std::ranges::none_of(needed, is_part_of))
      keys.push_back(key);
  }
  return keys;
}

// ---- Writing

codec::Record Journal::entry(std::string key, std::string value) const {
  return {scheduler_.timestamp(), std::move(key), std::move(value)};
}

Async<> Journal::append(std::vector<codec::Record> records) {
  auto leader = co_await find_leader();
  if (!leader) {
    co_await topic_.create(kafka::AdminMode::apply);
    leader = co_await find_leader();
    if (!leader) throw RetriableError(std::string(switch_journal_name) + " is being created");
  }
  const auto partition = journal_partition();
  // Most records are heartbeats of some hundred bytes, which every reader would have to decompress.
  constexpr std::size_t small_size = 1024;
  const bool is_small = records.size() == 1 && records.front().value.size() < small_size;
  const auto batch =
      encode_entries(records, {.compression = is_small ? codec::Compression::none : codec::Compression::gzip});
  freshness_ = kafka::Freshness::refreshed;  // also if this is cancelled
  const auto produced = co_await site_.client.produce(partition, *leader, batch, nullptr);
  freshness_ = kafka::Freshness::cached;
  co_await read();
  if (content_.topic_id != leader->topic_id || content_.offset <= produced.base_offset)
    throw RetriableError(std::string(switch_journal_name) + " has changed its leader");
}

Async<> Journal::propose(State state) {
  const auto key = fmt::format("state/{}/{}/{:08x}{:08x}", state.rank.term.value, state.rank.version,
                               scheduler_.random(), scheduler_.random());
  return append({entry(key, serialize(state))});
}

Async<> Journal::announce(Member member) {
  return append({entry(member_key(member.id), serialize(member))});
}

Async<> Journal::record(const Pairing& pairing) {
  return append({entry(pairing_key, serialize(pairing))});
}

Async<> Journal::record(const FailoverNote& note) {
  return append({entry(failover_key, serialize(note))});
}

Async<> Journal::record(BoundsReport report, OffsetBounds bounds) {
  const auto content = serialize(bounds);
  // The random part keeps the chunks of an equal report from being taken for those that are about to be erased.
  report.bounds = describe_blob(report.term, fmt::format("bounds-{:08x}", scheduler_.random()), content);
  co_await store(report.bounds, content);
  co_await append({entry(bounds_key(report.id), serialize(report))});
}

Async<> Journal::inquire() {
  return inquire(inquiry_key);
}

Async<> Journal::inquire_bounds() {
  return inquire(bounds_inquiry_key);
}

Async<> Journal::inquire(const char* key) {
  return append({entry(key, fmt::format("{:08x}{:08x}", scheduler_.random(), scheduler_.random()))});
}

Async<> Journal::update_settings() {
  try {
    const auto current = co_await site_.client.describe_config(switch_journal_name);
    auto changes = compaction_settings();
    std::erase_if(changes, [&](const auto& one) { return current.overrides.contains(one.first); });
    co_await apply_config(site_.client, switch_journal_name, std::nullopt, changes, kafka::AdminMode::apply);
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    log::info(fmt::format("{} keeps its settings: {}", switch_journal_name, error.what()));
  }
}

Async<> Journal::remove() {
  return site_.client.delete_topic(switch_journal_name, content_.topic_id, nullptr);
}

Async<> Journal::erase(std::vector<std::string> keys) {
  std::vector<codec::Record> records;
  records.reserve(keys.size());
  for (auto& key : keys) records.push_back(entry(std::move(key), ""));
  return append(std::move(records));
}

Async<> Journal::store(Blob blob, std::string content) {
  for (std::int32_t i = 0; i < blob.chunks; ++i) {
    const auto key = prefix_of(blob) + std::to_string(i);
    auto chunk = content.substr(static_cast<std::size_t>(i) * chunk_size, chunk_size);
    if (const auto stored = content_.chunks.find(key); stored != content_.chunks.end() && stored->second.bytes == chunk)
      continue;
    co_await append({entry(key, std::move(chunk))});
  }
}

}  // namespace proxy::switching
