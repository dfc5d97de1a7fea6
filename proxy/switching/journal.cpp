#include "proxy/switching/journal.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "codec/crc32c.hpp"
#include "codec/frame.hpp"
#include "proxy/filters/client_view.hpp"
#include "proxy/mirror/lifecycle/clusters.hpp"
#include "proxy/mirror/model/errors.hpp"
#include "proxy/mirror/replication/read.hpp"
#include "proxy/switching/formats.hpp"

namespace proxy::switching {
namespace {

constexpr std::size_t chunk_size = 256 << 10;
constexpr std::string_view blob_prefix = "blob/";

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

// Every replica reads the whole topic when it starts, and only closed segments are compacted, so they are small.
Journal::Journal(Site site)
    : site_(std::move(site)),
      scheduler_(site_.client.scheduler()),
      topic_(site_.client, site_.mirror.name, switch_journal_name,
             {{"cleanup.policy", "compact"},
              {"unclean.leader.election.enable", "false"},
              {"segment.bytes", std::to_string(1 << 20)},
              {"max.message.bytes", std::to_string(2 * chunk_size)}},
             ""),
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
  read_at_ = began_at;
  co_return kafka::Nothing();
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
    const kafka::FetchRequest request{content_.offset, kafka::FetchMode::alone};
    auto slice = co_await read_slice(view, request);
    auto& rest = slice.fetched.records;
    for (auto batch = codec::take_batch(rest); !batch.empty(); batch = codec::take_batch(rest)) {
      const std::int64_t offset = codec::load<codec::RecordBatchHeader>(batch).base_offset;
      const auto records = codec::read_batch(batch);
      if (!records) content_.damage = fmt::format("the batch at offset {} is corrupt", offset);
      for (const auto& one : records ? *records : std::vector<codec::Record>()) apply(one, offset);
    }
    content_.offset = slice.to;
    is_at_end = slice.to >= slice.fetched.last_stable_offset;
  }
}

// Keys of other kinds are left to later releases.
void Journal::apply(const codec::Record& record, std::int64_t offset) {
  const auto key = record.key.value_or("");
  if (record.value.empty()) {
    content_.members.erase(key);
    content_.chunks.erase(key);
  } else if (key.starts_with(blob_prefix)) {
    content_.chunks[key] = record.value;
  } else if (key.starts_with("member/")) {
    // A replica that cannot be understood may still forward, so it has to keep a switch from going on.
    const Member unknown{.id = key, .name = key, .problems = {"its heartbeat is damaged or from a later release"}};
    content_.members[key] = {parse_member(record.value).value_or(unknown), scheduler_.uptime()};
  } else if (key.starts_with("state/")) {
    auto state = parse_switch_state(record.value);
    if (!state)
      content_.damage = fmt::format("the record at offset {} is damaged or from a later release", offset);
    else if (!content_.state || state->rank > content_.state->rank)
      content_.state = std::move(state);
  }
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
  for (std::int32_t i = 0; i < blob.chunks; ++i) content += content_.chunks.at(prefix_of(blob) + std::to_string(i));
  if (checksum_of(content) != blob.checksum) return std::nullopt;
  return content;
}

std::vector<Member> Journal::members(Scheduler::Duration silence) const {
  std::vector<Member> alive;
  for (const auto& [key, sighting] : content_.members)
    if (!read_at_ || *read_at_ - sighting.at <= silence) alive.push_back(sighting.member);
  return alive;
}

std::vector<std::string> Journal::garbage() const {
  constexpr std::chrono::minutes silence{1};
  std::vector<std::string> keys;
  if (!read_at_ || !content_.state) return keys;
  for (const auto& [key, sighting] : content_.members)
    if (*read_at_ - sighting.at > silence) keys.push_back(key);

  // A blob for a later term may be waiting for the state that names it.
  const auto& state = *content_.state;
  const std::array needed{state.tables, state.attempt.fence};
  for (const auto& entry : content_.chunks) {
    const auto& key = entry.first;
    const auto is_part_of = [&](const std::optional<Blob>& blob) { return blob && key.starts_with(prefix_of(*blob)); };
    const auto term = std::strtol(key.c_str() + blob_prefix.size(), nullptr, 10);
    if (term <= state.rank.term.value && std::ranges::none_of(needed, is_part_of)) keys.push_back(key);
  }
  return keys;
}

// ---- Writing

codec::Record Journal::record(std::string key, std::string value) const {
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
  const auto batch = encode_entries(records, {.compression = codec::Compression::gzip});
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
  return append({record(key, serialize(state))});
}

Async<> Journal::announce(Member member) {
  return append({record(key_of(member), serialize(member))});
}

Async<> Journal::erase(std::vector<std::string> keys) {
  std::vector<codec::Record> records;
  records.reserve(keys.size());
  for (auto& key : keys) records.push_back(record(std::move(key), ""));
  return append(std::move(records));
}

Async<> Journal::store(Blob blob, std::string content) {
  for (std::int32_t i = 0; i < blob.chunks; ++i) {
    const auto key = prefix_of(blob) + std::to_string(i);
    auto chunk = content.substr(static_cast<std::size_t>(i) * chunk_size, chunk_size);
    if (const auto stored = content_.chunks.find(key); stored != content_.chunks.end() && stored->second == chunk)
      continue;
    auto appending = append({record(key, std::move(chunk))});
    co_await appending;
  }
}

}  // namespace proxy::switching
