// The requests that go to a partition's leader.
#include "codec/admin_messages.hpp"
#include "codec/client_messages.hpp"
#include "codec/messages.hpp"
#include "proxy/clusters/wire/wire_broker.hpp"

namespace proxy::kafka {
namespace {

using codec::MessageValue;
using codec::Version;
using codec::Writer;

constexpr std::int32_t consumer_replica_id = -1;
constexpr std::int32_t debugging_replica_id = -2;  // to which the latest offset is the log end
constexpr std::int32_t replication_timeout_ms = 5000;

struct OffsetQuery {
  std::int32_t leader_epoch;
  OffsetSpec spec;
  bool operator==(const OffsetQuery&) const = default;
};

struct ListOffsets : Api<Lane::offsets, TopicPartition, OffsetQuery, std::int64_t> {
  static constexpr Call call{"ListOffsets", {4, 8}, &codec::list_offsets::response};

  static void write(Writer& body, Version version, const Items& items) {
    constexpr std::int64_t latest = -1, earliest = -2, earliest_local = -4;
    const auto spec = items.begin()->second.spec;
    auto timestamp = spec == OffsetSpec::log_start || spec == OffsetSpec::local_log_start ? earliest : latest;
    // Brokers without version 8 have no tiered storage, so their whole log is local.
    if (spec == OffsetSpec::local_log_start && version >= 8) timestamp = earliest_local;
    body.integer(spec == OffsetSpec::log_end ? debugging_replica_id : consumer_replica_id);
    body.integer(static_cast<std::int8_t>(spec == OffsetSpec::last_stable));
    write_topics(body, items, [&](const Item& item) { body.integer(item.leader_epoch).integer(timestamp).no_tags(); });
    body.no_tags();
  }
  static Results read(const MessageValue& response, const Items&) {
    Results results;
    read_topics(response["Topics"], [&](TopicPartition partition, const MessageValue& fields) {
      if (code_of(fields) != Code::none || fields["Offset"].number >= 0)
        results.emplace(std::move(partition), result(fields, fields["Offset"].number));
    });
    return results;
  }
};

struct EpochQuery {
  std::int32_t leader_epoch;
  std::int32_t epoch;
};

struct OffsetForLeaderEpoch : Api<Lane::offsets, TopicPartition, EpochQuery, EpochEnd> {
  static constexpr Call call{"OffsetForLeaderEpoch", {3, 4}, &codec::offset_for_leader_epoch::response};

  static void write(Writer& body, Version, const Items& items) {
    body.integer(consumer_replica_id);
    write_topics(body, items, [&](const Item& item) { body.integer(item.leader_epoch).integer(item.epoch).no_tags(); });
    body.no_tags();
  }
  static Results read(const MessageValue& response, const Items&) {
    Results results;
    const auto add = [&](TopicPartition partition, const MessageValue& fields) {
      results.emplace(std::move(partition),
                      result(fields, {int32_of(fields["LeaderEpoch"]), fields["EndOffset"].number}));
    };
    read_topics(response["Topics"], add, "Topic", "Partition");
    return results;
  }
};

struct DescribeProducers : Api<Lane::offsets, TopicPartition, Nothing, std::vector<ProducerState>> {
  static constexpr Call call{"DescribeProducers", {0, 0}, &codec::describe_producers::response};

  static void write(Writer& body, Version, const Items& items) {
    write_topics(body, items, [](Nothing) {});
    body.no_tags();
  }
  static Results read(const MessageValue& response, const Items&) {
    Results results;
    read_topics(response["Topics"], [&](TopicPartition partition, const MessageValue& fields) {
      Value producers;
      for (const auto& producer : fields["ActiveProducers"].elements)
        producers.push_back({producer["ProducerId"].number, int32_of(producer["ProducerEpoch"]),
                             int32_of(producer["LastSequence"]), int32_of(producer["CoordinatorEpoch"])});
      results.emplace(std::move(partition), result(fields, std::move(producers)));
    });
    return results;
  }
};

struct DescribeLogDirs : Api<Lane::admin, TopicPartition, Nothing, std::int64_t> {
  static constexpr Call call{"DescribeLogDirs", {3, 3}, &codec::describe_log_dirs::response};

  static void write(Writer& body, Version, const Items& items) {
    write_topics(body, items, [](Nothing) {});
    body.no_tags();
  }

  static Results read(const MessageValue& response, const Items&) {
    if (code_of(response) != Code::none) throw broker_error(code_of(response));
    Results results;
    for (const auto& directory : response["Results"].elements)
      read_topics(directory["Topics"], [&](TopicPartition partition, const MessageValue& fields) {
        if (fields["IsFutureKey"].number == 0) results.emplace(std::move(partition), fields["PartitionSize"].number);
      });
    return results;
  }
};

struct ProduceItem {
  mapping::TopicId topic_id;
  std::span<const std::byte> batch;
  SendGuard guard;
};

struct Produce : Api<Lane::produce, TopicPartition, ProduceItem, Produced> {
  // From version 13 on, the topic id keeps a batch out of a recreated topic.
  static constexpr Call call{"Produce", {7, 13}, &codec::produce::response};
  static constexpr std::size_t in_flight_max = 4;
  static std::size_t capacity(Version) { return 4 << 20; }
  static std::size_t weight(const Item& item) { return item.batch.size(); }

  static void write(Writer& body, Version version, const Items& items) {
    constexpr std::int16_t acks_all = -1;
    constexpr std::size_t overhead = 40;
    auto size = body.data().size() + overhead;
    for (const auto& [partition, item] : items) size += item.batch.size() + partition.topic.size() + overhead;
    body.data().reserve(size);
    body.null_string().integer(acks_all).integer(replication_timeout_ms);
    const auto write_topic = [&](std::string_view name, const Item& item) {
      version >= 13 ? body.raw(item.topic_id.bytes) : body.string(name);
    };
    write_topics(body, items, [&](const Item& item) { body.bytes(item.batch).no_tags(); }, write_topic);
    body.no_tags();
  }
  static Results read(const MessageValue& response, const Items& items) {
    std::map<mapping::TopicId, std::string_view> names;
    for (const auto& [partition, item] : items) names[item.topic_id] = partition.topic;
    Results results;
    for (const auto& topic : response["Responses"].elements) {
      const std::string name(topic["Name"].bytes.empty() ? names[topic_id_of(topic)] : topic["Name"].text());
      for (const auto& fields : topic["PartitionResponses"].elements)
        results.emplace(TopicPartition{name, int32_of(fields["Index"])},
                        result(fields, {fields["BaseOffset"].number, fields["LogAppendTimeMs"].number}));
    }
    return results;
  }
};

struct ProducePadding : Produce {
  static constexpr Lane lane = Lane::padding;
};

struct MarkersItem {
  Markers markers;
  SendGuard guard;
};

struct WriteTxnMarkers : Api<Lane::markers, TopicPartition, MarkersItem, Nothing> {
  static constexpr Call call{"WriteTxnMarkers", {1, 1}, &codec::write_txn_markers::response};
  static std::size_t weight(const Item& item) { return static_cast<std::size_t>(item.markers.count); }

  static void write(Writer& body, Version, const Items& items) {
    constexpr std::int8_t aborted = 0;
    std::size_t count = 0;
    for (const auto& [partition, item] : items) count += weight(item);
    body.array(count);
    for (const auto& [partition, item] : items) {
      const auto& markers = item.markers;
      for (std::int32_t i = 0; i < markers.count; ++i) {
        body.integer(markers.producer_id).integer(markers.producer_epoch).integer(aborted);
        body.array(1).string(partition.topic).array(1).integer(partition.partition).no_tags();
        body.integer(markers.coordinator_epoch + i * markers.step).no_tags();
      }
    }
    body.no_tags();
  }
  static Results read(const MessageValue& response, const Items&) {
    Results results;
    for (const auto& marker : response["Markers"].elements)
      read_topics(marker["Topics"], [&](const TopicPartition& partition, const MessageValue& fields) {
        if (auto& slot = results[partition]; code_of(fields) != Code::none) slot = result(fields);
      });
    return results;
  }
};

struct Deletion {
  std::int64_t before;
  SendGuard guard;
};

struct DeleteRecords : Api<Lane::deletes, TopicPartition, Deletion, Nothing> {
  static constexpr Call call{"DeleteRecords", {1, 2}, &codec::delete_records::response};

  static void write(Writer& body, Version, const Items& items) {
    write_topics(body, items, [&](const Item& item) { body.integer(item.before).no_tags(); });
    body.integer(replication_timeout_ms).no_tags();
  }
  static Results read(const MessageValue& response, const Items&) {
    Results results;
    read_topics(response["Topics"], [&](TopicPartition partition, const MessageValue& fields) {
      results.emplace(std::move(partition), result(fields));
    });
    return results;
  }
};

}  // namespace

void WireBroker::add_log_apis(std::vector<const Call*>& apis, Use use) {
  apis.insert(apis.end(), {&fetch_call, &ListOffsets::call, &OffsetForLeaderEpoch::call});
  if (use == Use::write)
    apis.insert(apis.end(), {&DescribeProducers::call, &Produce::call, &WriteTxnMarkers::call, &DeleteRecords::call});
}

Async<std::int64_t> WireBroker::list_offset(const TopicPartition& partition, Leader leader, OffsetSpec spec) {
  return submit<ListOffsets>(partition, {leader.epoch, spec}, static_cast<int>(spec));
}

Async<EpochEnd> WireBroker::epoch_end(const TopicPartition& partition, Leader leader, std::int32_t epoch) {
  return submit<OffsetForLeaderEpoch>(partition, {leader.epoch, epoch});
}

Async<Fetched> WireBroker::fetch(TopicPartition partition, Leader leader, FetchRequest request) {
  if (request.mode == FetchMode::tail) co_await budget_.pool(request.pool).acquire(0);
  for (;; request.mode = FetchMode::backlog) {
    auto pending = submit_fetch({partition, leader, request});
    auto fetched = co_await pending;
    if (request.mode != FetchMode::tail || !is_starved(fetched, request.offset)) co_return fetched;
  }
}

Async<std::vector<ProducerState>> WireBroker::describe_producers(const TopicPartition& partition) {
  return submit<DescribeProducers>(partition, {});
}

Async<std::int64_t> WireBroker::log_size(const TopicPartition& partition) {
  return submit<DescribeLogDirs>(partition, {});
}

Async<Produced> WireBroker::produce(const TopicPartition& partition, Leader leader, std::span<const std::byte> batch,
                                    BatchKind kind, SendGuard guard) {
  ProduceItem item{leader.topic_id, batch, std::move(guard)};
  return kind == BatchKind::padding ? submit<ProducePadding>(partition, std::move(item))
                                    : submit<Produce>(partition, std::move(item));
}

Async<Nothing> WireBroker::write_markers(const TopicPartition& partition, Markers markers, SendGuard guard) {
  return submit<WriteTxnMarkers>(partition, {markers, std::move(guard)});
}

Async<Nothing> WireBroker::delete_records(const TopicPartition& partition, std::int64_t before, SendGuard guard) {
  return submit<DeleteRecords>(partition, {before, std::move(guard)});
}

}  // namespace proxy::kafka
