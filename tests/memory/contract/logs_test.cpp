#include "codec/frame.hpp"
#include "tests/memory/contract/contract.hpp"

namespace contract {
namespace {

using kafka::FetchMode;

constexpr std::int64_t day = 86'400'000;

memory::Header first_header(const kafka::Fetched& fetched) {
  REQUIRE(fetched.records.size() >= sizeof(memory::Header));
  return codec::load<memory::Header>(fetched.records);
}

Bytes batch_of(const std::vector<codec::Record>& records) {
  return codec::build_batch(records, {.compression = codec::Compression::gzip});
}

}  // namespace

TEST_CASE_METHOD(Contract, "Fetch returns the batches as they were produced, and the first one whole") {
  const auto partition = create("fetched");
  const auto first = batch(3), second = batch(2);
  const auto produced = await(produce(partition, first));
  CHECK(produced.base_offset == 0);
  CHECK(produced.log_append_time == -1);
  CHECK(await(admin.produce(partition, leader(partition), second, nullptr, kafka::BatchKind::padding)).base_offset ==
        3);
  for (const auto spec : {OffsetSpec::log_start, OffsetSpec::local_log_start}) CHECK(offset(partition, spec) == 0);
  for (const auto spec : {OffsetSpec::high_watermark, OffsetSpec::last_stable, OffsetSpec::log_end})
    CHECK(offset(partition, spec) == 5);
  CHECK(size(partition) == std::ssize(first) + std::ssize(second));

  const auto all = await(admin.read(partition, {1, FetchMode::backlog}));
  REQUIRE(all.records.size() == first.size() + second.size());
  CHECK(std::ranges::equal(all.records.last(second.size()).subspan(16), std::span(second).subspan(16)));
  CHECK(first_header(all).partition_leader_epoch == 0);
  CHECK(std::tuple(all.log_start_offset, all.last_stable_offset, all.high_watermark) == std::tuple(0, 5, 5));
  CHECK(all.is_by_topic_id);
  std::ranges::fill(all.records, std::byte{0});
  CHECK(offsets(partition) == Offsets{0, 1, 2, 3, 4});

  CHECK(await(admin.read(partition, {0, FetchMode::alone, 1})).records.size() == first.size());
  const auto limit = static_cast<std::int32_t>(first.size() + 30);
  CHECK(std::ssize(await(admin.read(partition, {0, FetchMode::alone, limit})).records) == limit);
  CHECK(await(admin.read(partition, {5})).records.empty());
  CHECK(error_of(admin.read(partition, {6})) == Code::offset_out_of_range);
}

TEST_CASE_METHOD(Contract, "a tail fetch waits for records") {
  const auto partition = create("tail");
  append(partition, batch(1));
  auto fetching = admin.fetch(partition, leader(partition), {1, FetchMode::tail});
  append(partition, batch(1));
  auto fetched = await(std::move(fetching));
  // The first response of a fetch session reports every partition, with or without records.
  if (fetched.records.empty()) fetched = await(admin.fetch(partition, leader(partition), {1, FetchMode::tail}));
  CHECK(first_header(fetched).base_offset == 1);
}

TEST_CASE_METHOD(Contract, "followers serve Fetch, and other brokers and other leader epochs are refused") {
  const auto partition = create("followed", {}, {1, 2});
  append(partition, batch(2));
  const auto replicas = admin.metadata().topics.at("followed").replicas.at(0);
  auto follower = leader(partition), stranger = follower, early = follower;
  follower.node = replicas.at(1);
  stranger.node = 6 - replicas.at(0) - replicas.at(1);
  ++early.epoch;
  CHECK(eventually([&] { return !await(admin.fetch(partition, follower, {0})).records.empty(); }));
  CHECK(await(admin.list_offset(partition, follower, OffsetSpec::log_end)) == 2);
  CHECK(await(admin.log_size(partition, follower.node)) == size(partition));
  CHECK(error_of(admin.list_offset(partition, follower, OffsetSpec::high_watermark)) == Code::not_leader_or_follower);
  CHECK(error_of(admin.epoch_end(partition, follower, 0)) == Code::not_leader_or_follower);
  for (const auto& other : {follower, stranger}) {
    CHECK(error_of(admin.produce(partition, other, batch(1), nullptr)) == Code::not_leader_or_follower);
    CHECK(error_of(admin.delete_records(partition, other, 1, nullptr)) == Code::not_leader_or_follower);
  }
  CHECK(error_of(admin.write_markers(partition, follower, {7, 0, 0, 1, 1}, nullptr)) == Code::not_leader_or_follower);
  CHECK(error_of(admin.write_markers(partition, stranger, {7, 0, 0, 1, 1}, nullptr)) ==
        Code::unknown_topic_or_partition);
  CHECK(error_of(admin.fetch(partition, stranger, {0})) == Code::not_leader_or_follower);
  CHECK(error_of(admin.log_size(partition, stranger.node)) == Code::no_response);
  CHECK(error_of(admin.fetch(partition, early, {0})) == Code::unknown_leader_epoch);
  CHECK(error_of(admin.list_offset(partition, early, OffsetSpec::log_start)) == Code::unknown_leader_epoch);
}

TEST_CASE_METHOD(Contract, "Produce checks the permission, then the size, then the CRC") {
  const auto partition = create("checked", {{"max.message.bytes", "200"}, {"segment.bytes", "1048576"}});
  CHECK(error_of(alice.produce(partition, leader(partition), corrupted(batch(9)), nullptr)) ==
        Code::topic_authorization_failed);
  CHECK(error_of(produce(partition, corrupted(batch(9)))) == Code::message_too_large);
  CHECK(error_of(produce(partition, corrupted(batch(1)))) == Code::corrupt_message);
  auto moved = batch(1);
  codec::make_refusable(codec::overlay<memory::Header>(moved));
  CHECK(error_of(produce(partition, moved)) == Code::invalid_record);
  CHECK(error_of(produce(partition, batch(1, {7, 0, 0, codec::Compression::none, true}))) ==
        kafka::Code::transactional_id_authorization_failed);
  alter("checked", {{{"max.message.bytes", "2000000"}}});
  CHECK(eventually(
      [&] { return error_of(produce(partition, batch_at(now(), 1 << 20))) == Code::record_list_too_large; }));
  CHECK(offset(partition, OffsetSpec::log_end) == 0);
}

TEST_CASE_METHOD(Contract, "a producer's sequence must continue, and its last five batches are recognised") {
  const auto partition = create("sequenced");
  const std::int64_t id = (std::int64_t{1} << 61) + 5;
  const auto first = batch(2, {id, 3, 40});
  CHECK(append(partition, first) == 0);
  CHECK(error_of(produce(partition, batch(1, {id, 3, 43}))) == Code::out_of_order_sequence_number);
  for (std::int32_t sequence = 42; sequence < 46; ++sequence) append(partition, batch(1, {id, 3, sequence}));
  const auto duplicate = await(produce(partition, first));
  CHECK(duplicate.base_offset == 0);
  CHECK(duplicate.log_append_time == codec::load<memory::Header>(first).max_timestamp);
  append(partition, batch(1, {id, 3, 46}));
  CHECK(error_of(produce(partition, first)) == Code::out_of_order_sequence_number);
  CHECK(error_of(produce(partition, batch(1, {id, 2, 47}))) == Code::invalid_producer_epoch);
  CHECK(error_of(produce(partition, batch(1, {id, 4, 47}))) == Code::out_of_order_sequence_number);
  CHECK(append(partition, batch(3, {id, 4, 0})) == 7);

  await(admin.delete_records(partition, leader(partition), 10, nullptr));
  const auto producers = await(admin.describe_producers(partition, leader(partition)));
  REQUIRE(producers.size() == 1);
  const auto& one = producers.front();
  CHECK(std::tuple(one.producer_id, one.producer_epoch, one.last_sequence, one.coordinator_epoch) ==
        std::tuple(id, 4, 2, -1));
}

TEST_CASE_METHOD(Contract, "pipelined markers follow their batches, and are dropped behind a refused one") {
  const auto partition = create("pipelined", {{"max.message.bytes", "1000"}});
  const auto write = [&](const std::vector<Bytes>& batches, std::int32_t coordinator_epoch) {
    const kafka::PipelinedWrite request{{{batches.begin(), batches.end()}, {7, 0, coordinator_epoch, 8, 2}}};
    return error_of(admin.write_pipelined(partition, leader(partition), request, nullptr));
  };
  CHECK(write({batch(2, {7, 0, 0}), batch(1, {7, 0, 2})}, 8) == Code::none);
  CHECK(offsets(partition) == Offsets{0, 1, 2});
  CHECK(offset(partition, OffsetSpec::high_watermark) == 5);

  for (const auto& refused : {batch(1, {7, 0, 9}), corrupted(batch(1, {7, 0, 3})), batch_at(now(), 2000)}) {
    CHECK(write({refused, batch(1, {7, 0, 3})}, 24) == Code::no_response);
    CHECK(offset(partition, OffsetSpec::log_end) == 5);
  }
  // Refused markers do not undo their batch, and a duplicate does not close the connection.
  CHECK(write({batch(1, {7, 0, 3})}, 0) == Code::transaction_coordinator_fenced);
  CHECK(write({batch(1, {7, 0, 3})}, 24) == Code::none);
  CHECK(offsets(partition) == Offsets{0, 1, 2, 5});
  CHECK(offset(partition, OffsetSpec::log_end) == 8);
}

TEST_CASE_METHOD(Contract, "the steps of a pipelined write keep their order, and go on behind refused markers") {
  const auto partition = create("backfilled");
  const std::array batches{batch(2, {7, 0, 0}), batch(1, {7, 0, 2}), batch(1, {7, 0, 3}), batch(1, {7, 0, 4})};
  const auto step = [&](std::size_t index, std::int32_t coordinator_epoch) {
    return kafka::PipelinedStep{{batches.at(index)}, {7, 0, coordinator_epoch, 8, 1}};
  };
  await(admin.write_pipelined(partition, leader(partition), {step(0, 8), step(1, 16)}, nullptr));
  CHECK(offsets(partition) == Offsets{0, 1, 3});
  await(admin.write_pipelined(partition, leader(partition), {step(2, 0), step(3, 24)}, nullptr));
  CHECK(offsets(partition) == Offsets{0, 1, 3, 5, 6});
  CHECK(offset(partition, OffsetSpec::log_end) == 8);
}

TEST_CASE_METHOD(Contract, "a marker has 78 bytes, and is refused if its producer or coordinator epoch is lower") {
  const auto partition = create("marked", {{"max.message.bytes", "78"}});
  await(write_markers(partition, {7, 2, 8, 8, 3}));
  CHECK(offset(partition, OffsetSpec::log_end) == 3);
  CHECK(size(partition) == std::int64_t{3} * 78);
  const auto fetched = await(admin.read(partition, {0}));
  CHECK(fetched.aborted.empty());
  const auto marker = memory::encode_marker({7, 2, 8, false}, first_header(fetched).max_timestamp);
  CHECK(std::ranges::equal(fetched.records.first(marker.size()), marker));

  CHECK(error_of(write_markers(partition, {7, 1, 99, 0, 1})) == Code::invalid_producer_epoch);
  CHECK(error_of(write_markers(partition, {7, 3, 23, 0, 1})) == Code::transaction_coordinator_fenced);
  await(write_markers(partition, {7, 2, 24, 0, 1}));
  const auto producer = await(admin.describe_producers(partition, leader(partition))).at(0);
  CHECK(std::tuple(producer.producer_epoch, producer.last_sequence, producer.coordinator_epoch) ==
        std::tuple(2, -1, 24));

  alter("marked", {{{"max.message.bytes", "77"}}});
  CHECK(eventually([&] { return error_of(write_markers(partition, {7, 2, 24, 0, 1})) == Code::message_too_large; }));
  alter("marked", {{}, {"max.message.bytes"}});
  CHECK(eventually(
      [&] { return error_of(produce(partition, batch(1, {7, 2, 5}))) == Code::out_of_order_sequence_number; }));
  CHECK(error_of(produce(partition, batch(1, {7, 2, 0}))) == Code::none);
}

TEST_CASE_METHOD(Contract, "a topic restamps, recompresses or refuses records as its settings say") {
  const auto stamped = create("stamped", {{"message.timestamp.type", "LogAppendTime"}, {"compression.type", "lz4"}});
  const auto before = now();
  const auto produced = await(produce(stamped, batch_at(5)));
  CHECK(produced.log_append_time >= before);
  CHECK(records(stamped) == std::vector<memory::Stored>{{0, produced.log_append_time, "key", std::string(20, 'v')}});
  CHECK(memory::compression_of(first_header(await(admin.read(stamped, {0})))) == codec::Compression::lz4);

  const auto limit = std::to_string(day);
  const auto timely =
      create("timely", {{"message.timestamp.before.max.ms", limit}, {"message.timestamp.after.max.ms", limit}});
  CHECK(error_of(produce(timely, batch_at(now() + 2 * day))) == Code::invalid_timestamp);
  CHECK(error_of(produce(timely, batch_of({{now() - 2 * day, "a", ""}, {now(), "b", ""}}))) == Code::invalid_timestamp);
  CHECK(append(timely, batch_at(-1)) == 0);
}

TEST_CASE_METHOD(Contract, "DeleteRecords moves the log start, and needs the delete policy") {
  const auto partition = create("trimmed");
  const auto at = leader(partition);
  append(partition, batch(5));
  CHECK(error_of(admin.delete_records(partition, at, 6, nullptr)) == Code::offset_out_of_range);
  await(admin.delete_records(partition, at, 3, nullptr));
  await(admin.delete_records(partition, at, 1, nullptr));
  CHECK(offset(partition, OffsetSpec::log_start) == 3);
  CHECK(error_of(admin.read(partition, {2})) == Code::offset_out_of_range);
  CHECK(first_header(await(admin.read(partition, {3}))).base_offset == 0);

  const auto compacted = create("untrimmed", {{"cleanup.policy", "compact"}});
  append(compacted, batch(1));
  CHECK(error_of(admin.delete_records(compacted, leader(compacted), 1, nullptr)) == Code::policy_violation);
}

TEST_CASE_METHOD(Contract, "retention by time deletes whole segments, which roll by record timestamps") {
  const auto partition = create("aged", {{"retention.ms", "-1"}, {"segment.ms", std::to_string(10 * day)}});
  for (const auto age : {40, 31, 29, 20, 35}) append(partition, batch_at(now() - age * day));
  CHECK(await(admin.read(partition, {0})).records.size() == 2 * batch_at(0).size());  // the first segment
  alter("aged", {{{"retention.ms", std::to_string(25 * day)}}});
  REQUIRE(eventually([&] { return offset(partition, OffsetSpec::log_start) > 0; }));
  CHECK(offsets(partition) == Offsets{2, 3, 4});
  alter("aged", {{{"retention.ms", std::to_string(day)}}});
  CHECK(eventually([&] { return offset(partition, OffsetSpec::log_start) == 5; }));
  CHECK(eventually([&] { return size(partition) == 0; }));
}

TEST_CASE_METHOD(Contract, "records with timestamp -1 expire with an earlier one of timestamp 1, but not alone") {
  const auto shared = create("timeless", {{"retention.ms", "-1"}}, {6, 1});
  TopicPartition alone{"timeless", 1};
  while (leader(alone).node != leader(shared).node) ++alone.partition;
  append(alone, batch_at(-1));
  append(alone, batch_at(-1));
  append(shared, batch_at(1));
  append(shared, batch_at(-1));
  await(admin.delete_records(shared, leader(shared), 1, nullptr));
  alter("timeless", {{{"retention.ms", std::to_string(day)}}});
  REQUIRE(eventually([&] { return offset(shared, OffsetSpec::log_start) == 2; }));

  // A record with a real timestamp rolls the segment instead. By its deletion, the broker has checked every log again.
  append(shared, batch_at(1));
  append(shared, batch_at(now()));
  REQUIRE(eventually([&] { return offset(shared, OffsetSpec::log_start) > 2; }));
  CHECK(offsets(shared) == Offsets{3});
  CHECK(offsets(alone) == Offsets{0, 1});
}

TEST_CASE_METHOD(Contract, "retention by size deletes a segment only if the rest still reaches the limit") {
  const auto partition = create("sized", {{"segment.bytes", "1048576"}});
  const auto bytes = batch_at(now(), 400'000);
  for (int i = 0; i < 7; ++i) append(partition, bytes);
  alter("sized", {{{"retention.bytes", std::to_string(3 * bytes.size() + 1)}}});
  REQUIRE(eventually([&] { return offset(partition, OffsetSpec::log_start) > 0; }));
  CHECK(offsets(partition) == Offsets{2, 3, 4, 5, 6});
  alter("sized", {{{"retention.bytes", std::to_string(3 * bytes.size())}}});
  REQUIRE(eventually([&] { return offset(partition, OffsetSpec::log_start) > 2; }));
  CHECK(offsets(partition) == Offsets{4, 5, 6});
}

TEST_CASE("the cleaner drops keyless and superseded records of closed segments") {
  Contract test(GENERATE(from_range(releases())));
  const auto partition = test.create("cleaned", {{"segment.ms", "60000"}, {"min.cleanable.dirty.ratio", "0"}}, {2, 1});
  const TopicPartition keyless{"cleaned", 1};
  const auto now = test.now(), old = now - 120'000;
  test.append(partition, batch_of({{old, std::nullopt, "0"}, {old, "a", "1"}, {old, "b", "2"}, {old, "a", "3"}}));
  for (const auto& each : {partition, keyless}) {
    test.append(each, batch_of({{old, std::nullopt, "4"}}));
    test.append(each, batch_of({{now, "b", "5"}, {now, "b", "6"}}));
  }
  test.alter("cleaned", {{{"cleanup.policy", "compact"}}});
  REQUIRE(test.eventually([&] { return test.offsets(partition).size() < 7 && test.offsets(keyless).size() < 3; }));
  CHECK(test.offsets(partition) == Offsets{2, 3, 5, 6});
  CHECK(test.offset(partition, OffsetSpec::log_start) == 0);
  CHECK(test.offset(keyless, OffsetSpec::log_start) == 0);
  // Only Kafka 3.9 keeps the header of the last batch that it has emptied.
  const auto next_batch = [&](const TopicPartition& in, std::int64_t offset) {
    return first_header(test.await(test.admin.read(in, {offset}))).base_offset.value();
  };
  const bool keeps_header = test.release == Release::kafka_3_9;
  CHECK(next_batch(partition, 4) == (keeps_header ? 4 : 5));
  CHECK(next_batch(keyless, 0) == (keeps_header ? 0 : 1));
  CHECK(test.error_of(test.produce(partition, batch_of({{now, std::nullopt, "7"}}))) == Code::invalid_record);
}

TEST_CASE_METHOD(Contract, "a run is appended in order, up to a batch that is refused") {
  const auto partition = create("run");
  const auto write = [&](const std::vector<Bytes>& batches) {
    return error_of(admin.produce_run(partition, leader(partition), {batches.begin(), batches.end()}, nullptr));
  };
  const codec::BatchOptions mapped{-77, 0, 0};
  CHECK(write({batch(1, mapped), batch(1, mapped), batch(2, mapped)}) == Code::none);
  CHECK(offset(partition, OffsetSpec::high_watermark) == 4);
  CHECK(write({batch(1, mapped), corrupted(batch(1, mapped)), batch(1, mapped), batch(1, mapped)}) ==
        Code::no_response);
  CHECK(offset(partition, OffsetSpec::log_end) == 5);
}

TEST_CASE_METHOD(Contract, "ListOffsets finds the first record from a time on") {
  const auto partition = create("timed");
  const auto time = now();
  for (const auto timestamp : {time - 2000, time}) await(produce(partition, batch_at(timestamp)));
  CHECK(await(admin.offset_at(partition, leader(partition), time - 1000)) == 1);
  CHECK(await(admin.offset_at(partition, leader(partition), time + 1)) == -1);
}

}  // namespace contract
