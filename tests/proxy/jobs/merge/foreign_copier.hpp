#pragma once
#include <fmt/format.h>

#include "codec/frame.hpp"
#include "codec/record_content.hpp"
#include "codec/varint.hpp"
#include "proxy/app/console/text/offset_import_output.hpp"
#include "proxy/jobs/merge/import/offset_import.hpp"
#include "tests/proxy/jobs/world/world.hpp"

// Another copying tool, and `import offsets`.
namespace standby {

// Its first header is `id`, which the copier keeps, and its second one `traceparent`, which the copier replaces.
struct TracedRecord {
  std::int64_t timestamp;
  std::string key;
  std::optional<std::string> value;
  std::string id = {}, trace = {};
  std::int64_t offset = -1;
};

// The client of an administrator.
inline kafka::Client admin_of(World& world, Cluster& cluster) {
  return {world.network.transport("User:admin", {}, nullptr, {}, nullptr), cluster.config(), "cluster"};
}

inline void write_traced(World& world, Cluster& cluster, const TopicPartition& partition, const TracedRecord& record) {
  std::vector<std::byte> content;
  const auto add_number = [&](std::int64_t number) {
    std::array<std::byte, codec::varint_size_max> bytes{};
    std::copy_n(bytes.begin(), codec::write_varint(bytes.data(), number), std::back_inserter(content));
  };
  for (const auto& field : {std::optional(record.key), record.value}) {
    add_number(field ? std::ssize(*field) : -1);
    if (field) std::ranges::copy(std::as_bytes(std::span(*field)), std::back_inserter(content));
  }
  add_number(2);
  for (const auto& header : {codec::encode_header("id", record.id), codec::encode_header("traceparent", record.trace)})
    std::ranges::copy(header, std::back_inserter(content));
  codec::BatchWriter writer(codec::Compression::none);
  writer.begin_record(record.timestamp, content.size());
  writer.append_content(content);
  const auto batch = writer.finish();
  auto client = admin_of(world, cluster);
  cluster.propagate();
  const auto leader = world.clock.run(client.leader(partition, kafka::Freshness::refreshed));
  world.clock.run(client.produce(partition, leader, batch, [] { return true; }));
}

// With the first header's value as the id, which must be short.
inline std::vector<TracedRecord> read_traced(World& world, Cluster& cluster, const TopicPartition& partition) {
  std::vector<TracedRecord> records;
  auto client = admin_of(world, cluster);
  for (auto offset = cluster.log_start(partition); offset < cluster.last_stable(partition);) {
    auto fetched = world.clock.run(client.read(partition, {offset}));
    for (auto batch = codec::take_batch(fetched.records); !batch.empty(); batch = codec::take_batch(fetched.records)) {
      memory::visit_records(batch, [&](const memory::RecordView& view) {
        const auto headers = codec::RecordContent::parse(view.content)->headers;
        if (headers.empty() || view.offset < offset) return;
        const auto id = headers.subspan(4, std::to_integer<std::size_t>(headers[3]) / 2);
        records.push_back({view.timestamp, std::string(*view.key), std::string(*view.value),
                           std::string(reinterpret_cast<const char*>(id.data()), id.size()), "", view.offset});
      });
      offset = codec::load<memory::Header>(batch).last_offset() + 1;
    }
  }
  return records;
}

// As MirrorMaker 2 stores it.
inline std::string offset_key(const std::string& alias, const TopicPartition& partition,
                              const std::string& connector = "MirrorSourceConnector") {
  return fmt::format(R"(["{}",{{"cluster":"{}","partition":{},"topic":"{}"}}])", connector, alias, partition.partition,
                     partition.topic);
}

// Copies as MirrorMaker 2 does with tracing, and stores its offsets now and then.
class ForeignCopier {
 public:
  ForeignCopier(World& world, Cluster& from, Cluster& to, std::string alias)
      : world_(world), from_(from), to_(to), alias_(std::move(alias)) {
    if (!to.has_topic(offsets_topic())) to.create_topic(offsets_topic(), 3, 1, {{"cleanup.policy", "compact"}});
  }

  std::string offsets_topic() const { return fmt::format("mm2-offsets.{}.internal", alias_); }

  void copy(const TopicPartition& partition, int count_max = INT32_MAX) {
    for (auto record : read_traced(world_, from_, partition)) {
      if (record.offset < copied_to_[partition] || count_max-- <= 0) continue;
      record.trace = "copier";
      if (changes_values) record.value = "changed " + *record.value;
      write_traced(world_, to_, partition, record);
      copied_to_[partition] = record.offset + 1;
      furthest_[partition] = std::max(furthest_[partition], record.offset + 1);
    }
  }

  void store_offsets() {
    for (const auto& [partition, next] : copied_to_)
      if (next > stored_to_[partition])
        to_.produce(
            "User:admin", {offsets_topic(), partition.partition % 3},
            {{world_.clock.timestamp(), offset_key(alias_, partition), fmt::format(R"({{"offset":{}}})", next - 1)}});
    stored_to_ = copied_to_;
  }

  // It goes on at its stored offsets.
  void crash() { copied_to_ = stored_to_; }
  // Whether it has copied records after its stored offset, or after its place since a crash.
  bool has_unstored(const TopicPartition& partition) { return furthest_[partition] > stored_to_[partition]; }
  bool is_repeating(const TopicPartition& partition) { return furthest_[partition] > copied_to_[partition]; }

  bool changes_values = false;

 private:
  World& world_;
  Cluster &from_, &to_;
  std::string alias_;
  std::map<TopicPartition, std::int64_t> copied_to_, stored_to_, furthest_;
};

// One run of `import offsets` with a file that has these merges.
class OffsetImporter {
 public:
  OffsetImporter(World& world, std::vector<Route> file, const proxy::offset_import::ImportRequest& request = {})
      : world_(world), file_(std::move(file)), request_(request), import_(connect(), request) {
    world_.clock.run(import_.plan());
  }

  // Returns the exit code.
  int commit() {
    world_.clock.run(import_.commit());
    return exit_code_of(import_.plans(), request_);
  }
  std::string text() const {
    return positions_text(import_.plans(), request_) + refusals_text(import_.plans(), request_);
  }
  std::string json() const { return imports_json(import_.plans(), request_); }

 private:
  std::vector<proxy::group_move::NamedMerge> connect() {
    std::vector<proxy::group_move::NamedMerge> merges;
    for (const auto& route : file_) {
      auto& clients = clients_.emplace_back(world_, route);
      merges.push_back({*route.merge, clients.source, clients.destination});
    }
    return merges;
  }

  World& world_;
  const std::vector<Route> file_;
  const proxy::offset_import::ImportRequest request_;
  std::list<Clients> clients_;
  proxy::offset_import::OffsetImport import_;
};

}  // namespace standby
