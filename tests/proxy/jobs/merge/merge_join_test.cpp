// Joined batches and the origin header.
#include "codec/frame.hpp"
#include "codec/record_content.hpp"
#include "proxy/jobs/merge/model/commit.hpp"
#include "proxy/jobs/merge/model/labels.hpp"
#include "proxy/jobs/merge/model/position_store.hpp"
#include "proxy/jobs/merge/sending/merge_plan.hpp"
#include "tests/proxy/jobs/merge/merging.hpp"

namespace standby {
namespace {

using codec::Compression;
using memory::Header;

// A source's log, and the batches that a merge makes of it.
struct SourceBytes {
  void append(int count, const codec::BatchOptions& options, std::size_t size = 10) {
    std::vector<codec::Record> records;
    records.reserve(static_cast<std::size_t>(count));
    for (int i = 0; i < count; ++i)
      records.push_back({1000 + end + i, std::to_string(end + i), std::string(size, 'v')});
    append(codec::build_batch(records, options));
  }
  void append(memory::Bytes batch) {
    auto header = codec::load<Header>(batch);
    header.base_offset = end;
    codec::store(batch, header);
    end += header.record_count;
    log.insert(log.end(), batch.begin(), batch.end());
  }
  std::vector<memory::Bytes> sent(const proxy::BatchForm& form) {
    proxy::MergePlan plan({{.records = log}, 0, end}, form);
    std::vector<memory::Bytes> batches;
    for (auto write = plan.next(); write; write = plan.next())
      batches.emplace_back(write->batch.begin(), write->batch.end());
    return batches;
  }

  memory::Bytes log;
  std::int64_t end = 0;
};

const proxy::BatchForm joining{.batches = config::Batches::join};

Keys keys_in(const std::vector<memory::Bytes>& batches) {
  Keys keys;
  for (const auto& batch : batches)
    REQUIRE(memory::visit_records(batch, [&](const auto& record) {
      CHECK(record.timestamp == 1000 + std::stoi(std::string(*record.key)));
      keys.emplace_back(*record.key);
    }));
  return keys;
}

std::vector<int> counts_in(const std::vector<memory::Bytes>& batches) {
  std::vector<int> counts;
  counts.reserve(batches.size());
  for (const auto& batch : batches) counts.push_back(codec::load<Header>(batch).record_count);
  return counts;
}

// The encoded headers of each record.
std::vector<memory::Bytes> headers_in(const memory::Bytes& batch) {
  std::vector<memory::Bytes> headers;
  REQUIRE(memory::visit_records(batch, [&](const auto& record) {
    const auto parts = codec::RecordContent::parse(record.content);
    REQUIRE(parts);
    headers.emplace_back(parts->headers.begin(), parts->headers.end());
  }));
  return headers;
}

// A merge that is killed with 20 records stored behind its commit, between which some are aborted.
struct KilledJoin : Merging {
  void kill() {
    create_orders();
    start_merge();
    REQUIRE(has_merged());
    run_for(5s);
    const auto position = a.log_end(orders);
    for (int i = 0; i < 4; ++i) {
      write_batches(a, orders, 5, i);
      a.append_aborted(orders, 2);
    }
    while (b.log_end(orders) < 30) run_for(1ms);
    mirror.reset();
    REQUIRE(a.committed(group(), orders) == position);
  }
  proxy::Copied take_over() {
    start_merge();
    REQUIRE(run_until([&] { return a.committed(group(), orders) == a.log_end(orders); }, 2min));
    return mirror->status().total;
  }
};

}  // namespace

TEST_CASE("small batches of all codecs are joined, and large or mapped ones pass between them") {
  SourceBytes source;
  for (int codec = 0; codec < 5; ++codec) source.append(1, {codec, 0, 0, static_cast<Compression>(codec)});
  source.append(10, {7, 0, 0}, 1000);
  source.append(2, {});
  source.append(1, {mapping::layout::pack({9}, {7}).value, 0, 0});
  source.append(1, {7, 0, 10});
  auto whole = source;
  const auto kept = whole.sent({}), joined = source.sent(joining);
  CHECK(counts_in(joined) == std::vector{5, 10, 2, 1, 1});
  CHECK(keys_in(joined) == keys_in(kept));
  CHECK(joined.at(1) == kept.at(5));
  CHECK(joined.at(3) == kept.at(7));
  const auto first = codec::load<Header>(joined.at(0));
  CHECK(first.producer_id == proxy::joined_producer_id);
  CHECK(static_cast<Compression>(first.attributes & codec::compression_mask) == Compression::gzip);
}

TEST_CASE("a joined batch counts its gaps, and ends where they or its size would be too large") {
  SourceBytes source;
  source.append(1, {});
  source.end += 3;
  source.append(1, {});
  source.end += INT16_MAX;
  source.append(100, {}, 50);
  auto form = joining;
  form.size_max = 4000;
  const auto joined = source.sent(form);
  CHECK(codec::load<Header>(joined.at(0)).record_count == 2);
  CHECK(codec::load<Header>(joined.at(0)).producer_epoch == 3);
  CHECK(joined.size() == 3);
  for (const auto& batch : joined) CHECK(batch.size() <= 4000);
  CHECK(keys_in(joined).size() == 102);
}

TEST_CASE("the records before a corrupt batch are joined and sent") {
  SourceBytes source;
  for (int i = 0; i < 3; ++i) source.append(1, {});
  source.log.back() ^= std::byte{1};
  proxy::MergePlan plan({{.records = source.log}, 0, 3}, joining);
  CHECK(plan.next().value_or(proxy::Write{}).to == 2);
  CHECK_THROWS_WITH(plan.next(), "the source's batch at offset 2 is corrupt");
}

TEST_CASE("a record gets the origin header behind its own, unless it has one") {
  const auto compression = static_cast<Compression>(GENERATE(range(0, 5)));
  const auto batches = GENERATE(config::Batches::keep, config::Batches::join);
  SourceBytes source;
  source.append(2, {7, 1, 5, compression}, GENERATE(10U, 100'000U));
  const auto with = [&](const memory::Bytes& batch, const char* name, const char* value) {
    SourceBytes log;
    log.append(batch);
    return log.sent({SIZE_MAX, batches, 0, name, value}).at(0);
  };
  const auto once = with(source.log, "origin", "eu");
  const auto origin = codec::encode_header("origin", "eu");
  CHECK(headers_in(once) == std::vector{origin, origin});
  CHECK(keys_in({once}) == Keys{"0", "1"});
  CHECK(headers_in(with(once, "origin", "hub")) == std::vector{origin, origin});
  auto both = origin;
  std::ranges::copy(codec::encode_header("orig", "hub"), std::back_inserter(both));
  CHECK(headers_in(with(once, "orig", "hub")) == std::vector{both, both});
  const auto header = codec::load<Header>(once);
  CHECK(static_cast<Compression>(header.attributes & codec::compression_mask) == compression);
  if (batches == config::Batches::keep) CHECK((header.producer_id == 7 && header.base_sequence == 5));
}

TEST_CASE("the next owner recognises a killed merge's records, whatever form either gives them") {
  KilledJoin pair;
  pair.forth.maps_ids = GENERATE(true, false);
  pair.options().batches = GENERATE(config::Batches::keep, config::Batches::join);
  pair.options().origin_header = GENERATE("", "origin");
  pair.kill();
  pair.write_batches(pair.a, orders, 5);
  pair.options().batches = GENERATE(config::Batches::keep, config::Batches::join);
  pair.options().origin_header = GENERATE("", "from");
  const auto total = pair.take_over();
  CHECK(total.recognized == 20);
  CHECK(total.doubts == 0);
  CHECK(merged_keys(pair.b, orders) == merged_keys(pair.a, orders));
  const auto counts = pair.verify_merge().at(0).counts;
  CHECK((counts.records == 35 && counts.differences() == 0));
}

TEST_CASE("a joined batch is recognised after the source has deleted its first records") {
  KilledJoin pair;
  pair.options().batches = config::Batches::join;
  pair.kill();
  pair.a.delete_records(orders, 20);
  CHECK(pair.take_over().doubts == 0);
  CHECK(pair.b.log_end(orders) == 30);
  CHECK(pair.verify_merge().at(0).counts.differences() == 0);
}

TEST_CASE("joined records without a position stop the partition") {
  Merging pair;
  pair.create_orders();
  pair.options().batches = config::Batches::join;
  pair.options().origin_header = GENERATE("", "origin");
  REQUIRE(pair.merge_once() == 0);
  pair.a.delete_group(pair.group());
  pair.b.delete_topic(proxy::positions_topic_name);
  CHECK(pair.merge_once() == 1);
  CHECK(pair.has_logged("the partition has no position"));
  CHECK(pair.b.log_end(orders) == 10);
}

TEST_CASE("verify finds joined records that are missing or doubled, among equal ones of another partition") {
  Merging pair;
  pair.a.create_topic("orders", 2, 1);
  pair.options().partitions = 1;
  pair.options().batches = config::Batches::join;
  pair.options().origin_header = "origin";
  const std::vector<codec::Record> same{{pair.clock.timestamp(), "same", "v"}};
  const auto write = [&] {
    for (int i = 0; i < 20; ++i) REQUIRE(pair.a.produce("User:admin", {"orders", i % 2}, same));
  };
  write();
  REQUIRE(pair.merge_once() == 0);
  write();
  pair.a.commit(pair.group(), {"orders", 0}, 13);
  pair.a.commit(pair.group(), {"orders", 1}, 7);
  REQUIRE(pair.merge_once() == 1);
  const auto verdicts = pair.verify_merge();
  CHECK((verdicts.at(0).counts.missing == 3 && verdicts.at(0).counts.doubled == 0));
  CHECK((verdicts.at(1).counts.missing == 0 && verdicts.at(1).counts.doubled == 3));
}

TEST_CASE("verify passes for equal joined records between gaps, some of which the source has deleted") {
  Merging pair;
  pair.a.create_topic("orders", 1, 1);
  pair.options().batches = config::Batches::join;
  const std::vector<codec::Record> same{{pair.clock.timestamp(), "same", "v"}};
  for (int i = 0; i < 20; ++i) {
    REQUIRE(pair.a.produce("User:admin", orders, same));
    pair.a.append_aborted(orders, 1);
  }
  REQUIRE(pair.merge_once() == 0);
  const auto deleted = GENERATE(0, 1, 10, 19);
  pair.a.delete_records(orders, pair.a.read(orders).at(static_cast<std::size_t>(deleted)).offset);
  const auto counts = pair.verify_merge().at(0).counts;
  CHECK(counts.differences() == 0);
  CHECK(std::cmp_equal(counts.records, 20 - deleted));
}

TEST_CASE("a record that the destination refuses is named, and those joined before it arrive") {
  Merging pair;
  pair.a.create_topic("orders", 1, 1);
  pair.b.create_topic("orders", 1, 1, {{"cleanup.policy", "compact"}});
  pair.options().topics = {"orders"};
  pair.options().batches = config::Batches::join;
  pair.write_batches(pair.a, orders, 7);
  REQUIRE(pair.a.produce("User:admin", orders, {{pair.clock.timestamp(), std::nullopt, "v"}}));
  pair.write_batches(pair.a, orders, 7);
  CHECK(pair.merge_once() == 1);
  CHECK(pair.has_logged("the batch at offset 7: "));
  CHECK(pair.b.log_end(orders) == 7);
}

TEST_CASE("a commit of a joining merge says so until it has stopped cleanly") {
  proxy::CommitDetails details{.partition = 3, .offset = 1200, .is_joining = true};
  const std::string text = " partition=3 offset=1200 shifted=0 clean=0 complete=0 first=0 joining=3";
  CHECK(text_of(details) == text);
  CHECK(proxy::parse_commit({7, "dgBbuQQyQMieIszxSu7PrQ" + text}).details == details);
  details.is_clean = true;
  CHECK(text_of(details) == " partition=3 offset=1200 shifted=0 clean=1 complete=0 first=0");
}

}  // namespace standby
