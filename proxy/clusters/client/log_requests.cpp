// The requests that go to a partition's leader.
#include "codec/client_messages.hpp"
#include "codec/messages.hpp"
#include "proxy/clusters/client/cluster.hpp"

namespace proxy::kafka {
namespace {

using codec::MessageValue;
using codec::Version;
using codec::Writer;

constexpr std::int32_t consumer_replica_id = -1;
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
    auto timestamp = spec == OffsetSpec::high_watermark || spec == OffsetSpec::last_stable ? latest : earliest;
    // Brokers without version 8 have no tiered storage, so their whole log is local.
    if (spec == OffsetSpec::local_log_start && version >= 8) timestamp = earliest_local;
    body.integer(consumer_replica_id).integer(static_cast<std::int8_t>(spec == OffsetSpec::last_stable));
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

Async<std::int64_t> offset_once(Client& client, const TopicPartition& partition, OffsetSpec spec, Freshness freshness) {
  const auto leader = co_await client.leader(partition, freshness);
  co_return co_await client.list_offset(partition, leader, spec);
}

Async<Fetched> read_once(Client& client, const TopicPartition& partition, FetchRequest request, Freshness freshness) {
  const auto leader = co_await client.leader(partition, freshness);
  co_return co_await client.fetch(partition, leader, request);
}

}  // namespace

void Client::add_log_apis(std::vector<const Call*>& apis, Use use) {
  apis.insert(apis.end(), {&fetch_call, &ListOffsets::call, &OffsetForLeaderEpoch::call});
  if (use == Use::write)
    apis.insert(apis.end(), {&DescribeProducers::call, &Produce::call, &WriteTxnMarkers::call, &DeleteRecords::call});
}

Async<std::int64_t> Client::list_offset(const TopicPartition& partition, Leader leader, OffsetSpec spec) {
  return cluster_->request<ListOffsets>(leader.node, partition, {leader.epoch, spec}, "Describe",
                                        static_cast<int>(spec));
}

Async<EpochEnd> Client::epoch_end(const TopicPartition& partition, Leader leader, std::int32_t epoch) {
  return cluster_->request<OffsetForLeaderEpoch>(leader.node, partition, {leader.epoch, epoch}, "Describe");
}

Async<Fetched> Client::fetch(TopicPartition partition, Leader leader, FetchRequest request) {
  try {
    const auto broker = cluster_->broker(leader.node);
    if (request.mode == FetchMode::tail) co_await cluster_->budget().pool(request.pool).acquire(0);
    for (;; request.mode = FetchMode::backlog) {
      auto pending = broker->fetch({partition, leader, request});
      auto fetched = co_await pending;
      if (request.mode != FetchMode::tail || !is_starved(fetched, request.offset)) co_return fetched;
    }
  } catch (const Error& error) {
    throw cluster_->explain(error, "Fetch", {"Read", partition.topic});
  }
}

Async<std::vector<ProducerState>> Client::describe_producers(const TopicPartition& partition, Leader leader) {
  return cluster_->request<DescribeProducers>(leader.node, partition, {}, "Read");
}

Async<Produced> Client::produce(const TopicPartition& partition, Leader leader, std::span<const std::byte> batch,
                                SendGuard guard) {
  return cluster_->request<Produce>(leader.node, partition, {leader.topic_id, batch, std::move(guard)}, "Write");
}

Async<Produced> Client::produce_padding(const TopicPartition& partition, Leader leader,
                                        std::span<const std::byte> batch, SendGuard guard) {
  return cluster_->request<ProducePadding>(leader.node, partition, {leader.topic_id, batch, std::move(guard)}, "Write");
}

Async<> Client::write_markers(const TopicPartition& partition, Leader leader, Markers markers, SendGuard guard) {
  auto pending = cluster_->request<WriteTxnMarkers>(leader.node, partition, {markers, std::move(guard)}, "Alter");
  try {
    co_await pending;
  } catch (const Error& error) {
    if (!error.is_authorization_failure()) throw;
    throw Error(error.code(), std::string(error.what()) + " (ClusterAction instead of Alter before Kafka 3.8)");
  }
}

Async<> Client::delete_records(const TopicPartition& partition, Leader leader, std::int64_t before, SendGuard guard) {
  // Brokers take -1 for the high watermark, so an unknown offset would delete everything.
  if (before < 0) throw std::invalid_argument("DeleteRecords with a negative offset");
  auto pending = cluster_->request<DeleteRecords>(leader.node, partition, {before, std::move(guard)}, "Delete");
  co_await pending;
}

Async<std::int64_t> Client::offset(const TopicPartition& partition, OffsetSpec spec) {
  return retry([this, partition = partition, spec](Freshness freshness) {
    return offset_once(*this, partition, spec, freshness);
  });
}

Async<Fetched> Client::read(const TopicPartition& partition, FetchRequest request) {
  return retry([this, partition = partition, request](Freshness freshness) {
    return read_once(*this, partition, request, freshness);
  });
}

}  // namespace proxy::kafka
