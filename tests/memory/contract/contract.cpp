#include "tests/memory/contract/contract.hpp"

#include "codec/frame.hpp"

namespace contract {
namespace {

proxy::Async<> pause(proxy::Scheduler& scheduler) {
  co_await scheduler.sleep(20ms);
}

}  // namespace

std::vector<Release> releases() {
  if (const auto real = real_release()) return {*real};
  return {Release::kafka_3_9, Release::kafka_4_4};
}

Acl allow(const std::string& user, Permission operation, Resource resource, std::string name) {
  return {resource, Acl::Pattern::literal, std::move(name), "User:" + user, "*", operation};
}

Acl deny(const std::string& user, Permission operation, Resource resource, std::string name) {
  auto acl = allow(user, operation, resource, std::move(name));
  acl.permission = Acl::Permission::deny;
  return acl;
}

Bytes corrupted(Bytes batch) {
  batch[offsetof(memory::Header, crc)] ^= std::byte{1};
  return batch;
}

Contract::Contract(Release chosen)
    : release(chosen),
      site(real_release() ? real_site() : memory_site(release)),
      admin(site->transport("admin"), site->config("admin"), "cluster"),
      alice(site->transport("alice"), site->config("alice"), "cluster"),
      bob(site->transport("bob"), site->config("bob"), "cluster") {
  for (auto* client : {&admin, &alice, &bob}) await(client->connect(kafka::Use::write));
}

Contract::~Contract() {
  if (!added_.empty()) CHECK_NOTHROW(remove_acls(added_));
}

bool Contract::eventually(const std::function<bool()>& condition) {
  auto& scheduler = site->scheduler();
  for (const auto deadline = scheduler.now() + 1min; scheduler.now() < deadline; await(pause(scheduler))) {
    try {
      if (condition()) return true;
    } catch (const kafka::Error& error) {
      if (!error.is_retriable()) throw;
    }
  }
  return false;
}

void Contract::at_every_broker(const std::function<bool(std::int32_t)>& condition) {
  const auto brokers = admin.metadata().brokers;
  for (const auto& broker : brokers)
    if (!eventually([&] { return condition(broker.first); }))
      throw std::runtime_error("a change has not reached broker " + std::to_string(broker.first));
}

TopicPartition Contract::create(const std::string& topic, kafka::Configs configs, kafka::TopicShape shape) {
  await(admin.create_topic(topic, shape, std::move(configs), AdminMode::apply));
  at_every_broker([&](std::int32_t node) { return !await(admin.describe_config_at(node, topic)).values.empty(); });
  await(admin.topic(topic, Freshness::refreshed));
  for (TopicPartition partition{topic, 0}; partition.partition < shape.partitions; ++partition.partition)
    REQUIRE(eventually(
        [&] { return await(admin.list_offset(partition, leader(partition), OffsetSpec::high_watermark)) == 0; }));
  return {topic, 0};
}

void Contract::alter(const std::string& topic, const kafka::ConfigChanges& changes) {
  await(admin.alter_config(topic, changes, AdminMode::apply));
  at_every_broker([&](std::int32_t node) {
    const auto config = await(admin.describe_config_at(node, topic));
    return std::ranges::includes(config.values, changes.values) &&
           std::ranges::none_of(changes.resets, [&](const std::string& key) { return config.overrides.contains(key); });
  });
}

void Contract::add_acls(const std::vector<Acl>& acls) {
  added_.insert(added_.end(), acls.begin(), acls.end());
  REQUIRE(await(admin.create_acls(acls, nullptr)).empty());
  at_every_broker([&](std::int32_t node) {
    const auto seen = await(admin.describe_acls(node)).value();
    return std::ranges::all_of(acls, [&](const Acl& acl) { return seen.contains(acl); });
  });
}

void Contract::remove_acls(const std::vector<Acl>& acls) {
  await(admin.delete_acls(acls, nullptr));
  at_every_broker([&](std::int32_t node) {
    const auto seen = await(admin.describe_acls(node)).value();
    return std::ranges::none_of(acls, [&](const Acl& acl) { return seen.contains(acl); });
  });
}

Bytes Contract::batch(std::size_t count, const codec::BatchOptions& options) const {
  return codec::build_batch(std::vector<codec::Record>(count, {now(), "key", std::string(20, 'v')}), options);
}

Bytes Contract::batch_at(std::int64_t timestamp, std::size_t value_size) {
  const codec::Record record{timestamp, "key", std::string(value_size, 'v')};
  return codec::build_batch(std::span(&record, 1), {});
}

kafka::Leader Contract::leader(const TopicPartition& partition) {
  return await(admin.leader(partition, Freshness::cached));
}

proxy::Async<kafka::Produced> Contract::produce(const TopicPartition& partition, const Bytes& bytes) {
  return admin.produce(partition, leader(partition), bytes, nullptr);
}

std::int64_t Contract::append(const TopicPartition& partition, const Bytes& bytes) {
  return await(produce(partition, bytes)).base_offset;
}

proxy::Async<> Contract::write_markers(const TopicPartition& partition, kafka::Markers markers) {
  return admin.write_markers(partition, leader(partition), markers, nullptr);
}

std::int64_t Contract::offset(const TopicPartition& partition, OffsetSpec spec) {
  return await(admin.offset(partition, spec));
}

std::int64_t Contract::size(const TopicPartition& partition) {
  return await(admin.log_size(partition, leader(partition).node));
}

std::vector<memory::Stored> Contract::records(const TopicPartition& partition) {
  std::vector<memory::Stored> all;
  const auto start = offset(partition, OffsetSpec::log_start), end = offset(partition, OffsetSpec::last_stable);
  for (auto next = start; next < end;) {
    auto fetched = await(admin.read(partition, {next}));
    if (fetched.records.empty()) break;
    for (auto one = codec::take_batch(fetched.records); !one.empty(); one = codec::take_batch(fetched.records)) {
      const auto header = codec::load<memory::Header>(one);
      next = header.last_offset() + 1;
      REQUIRE(memory::visit_records(one, [&](const memory::RecordView& record) {
        if (!header.is_control() && record.offset >= start) all.push_back(record.copy());
      }));
    }
  }
  return all;
}

Offsets Contract::offsets(const TopicPartition& partition) {
  Offsets all;
  std::ranges::transform(records(partition), std::back_inserter(all), &memory::Stored::offset);
  return all;
}

std::optional<kafka::Transaction> Contract::unfinished(const std::string& transactional_id) {
  const auto all = await(admin.transactions({}));
  const auto found = std::ranges::find(all, transactional_id, &kafka::Transaction::id);
  return found == all.end() ? std::nullopt : std::optional(*found);
}

}  // namespace contract
