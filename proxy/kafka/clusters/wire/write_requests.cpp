// The requests that change a partition's log.
#include "codec/admin_messages.hpp"
#include "codec/client_messages.hpp"
#include "codec/listener_query.hpp"
#include "codec/messages.hpp"
#include "codec/records.hpp"
#include "proxy/kafka/clusters/wire/wire_broker.hpp"

namespace proxy::kafka {
namespace {

constexpr std::int32_t replication_timeout_ms = 5000;
constexpr std::int16_t acks_all = -1, acks_none = 0;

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

  static void write(Writer& body, Version version, const Items& items, std::int16_t acks = acks_all) {
    constexpr std::size_t overhead = 40;
    auto size = body.data().size() + overhead;
    for (const auto& [partition, item] : items) size += item.batch.size() + partition.topic.size() + overhead;
    body.data().reserve(size);
    body.null_string().integer(acks).integer(replication_timeout_ms);
    const auto write_topic = [&](std::string_view name, const Item& item) {
      version >= 13 ? body.raw(item.topic_id.bytes) : body.string(name);
    };
    write_topics(body, items, [&](const Item& item) { body.bytes(item.batch).no_tags(); }, write_topic);
    body.no_tags();
  }
  static Results read(const MessageValue& response, const Items& items) {
    std::map<mapping::TopicId, std::string_view> names;
    for (const auto& [partition, item] : items) names[item.topic_id] = partition.topic;
    const auto throttle_time = throttle_time_of(response);
    Results results;
    for (const auto& topic : response["Responses"].elements) {
      const bool is_by_id = topic["Name"].bytes.empty();
      const std::string name(is_by_id ? names[topic_id_of(topic)] : topic["Name"].text());
      for (const auto& fields : topic["PartitionResponses"].elements)
        results.emplace(
            TopicPartition{name, int32_of(fields["Index"])},
            result(fields, {fields["BaseOffset"].number, fields["LogAppendTimeMs"].number, throttle_time, is_by_id}));
    }
    return results;
  }
};

struct ProducePadding : Produce {
  static constexpr Lane lane = Lane::padding;
};

// The items' `batches` with acks=0. A Produce request takes one batch per partition.
template <typename Items>
std::vector<Channel::Request> unacknowledged(const Items& items) {
  std::vector<Produce::Items> rounds;
  for (const auto& [partition, item] : items) {
    rounds.resize(std::max(rounds.size(), item.batches.size()));
    for (std::size_t i = 0; i < item.batches.size(); ++i)
      rounds[i].emplace(partition, ProduceItem{item.topic_id, item.batches[i], nullptr});
  }
  std::vector<Channel::Request> requests;
  requests.reserve(rounds.size());
  for (auto& round : rounds)
    requests.push_back({&Produce::call, [batches = std::move(round)](Writer& body, Version version) {
                          Produce::write(body, version, batches, acks_none);
                        }});
  return requests;
}

struct RunItem : ProduceItem {
  BatchRun batches;  // before `batch`
};

// A broker also appends the requests that wait on a closed connection, possibly seconds later. So a connection has one
// request with acks=all in flight, and nothing behind it.
struct ProduceRun : Api<Lane::runs, TopicPartition, RunItem, Produced> {
  static constexpr Call call = Produce::call;
  static constexpr std::size_t connections = 4;
  static std::size_t capacity(Version version) { return Produce::capacity(version); }
  static std::size_t weight(const Item& item) {
    auto size = item.batch.size();
    for (const auto& batch : item.batches) size += batch.size();
    return size;
  }

  static std::vector<Channel::Request> requests_before(const Items& items) { return unacknowledged(items); }
  static void write(Writer& body, Version version, const Items& items) {
    Produce::write(body, version, last_batches(items));
  }
  static Results read(const MessageValue& response, const Items& items) {
    return Produce::read(response, last_batches(items));
  }

  static Produce::Items last_batches(const Items& items) {
    Produce::Items last;
    for (const auto& [partition, item] : items)
      last.emplace_hint(last.end(), partition, ProduceItem{item.topic_id, item.batch, nullptr});
    return last;
  }
};

struct StoredIds : Api<Lane::offsets, codec::id_query::Producer, Nothing, std::optional<std::int64_t>> {
  static constexpr Call call{"ApiVersions", codec::id_query::response.versions, &codec::id_query::response};
  static std::size_t capacity(Version) { return codec::id_query::producers_max; }

  static void write(Writer& body, Version, const Items& items) {
    std::vector<Key> producers;
    for (const auto& entry : items) producers.push_back(entry.first);
    codec::id_query::write_request(body, producers);
  }
  static Results read(const MessageValue& response, const Items& items) {
    codec::Cursor ids(code_of(response) == Code::none ? response["Ids"].bytes : std::span<std::byte>());
    Results results;
    for (const auto& entry : items) {
      const auto id = ids.integer<std::int64_t>();
      results.emplace(entry.first, id < -1 ? Value(id) : std::nullopt);
    }
    return results;
  }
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
  static Results read(const MessageValue& response, const Items& = {}) {
    Results results;
    for (const auto& marker : response["Markers"].elements)
      read_topics(marker["Topics"], [&](const TopicPartition& partition, const MessageValue& fields) {
        if (auto& slot = results[partition]; code_of(fields) != Code::none) slot = result(fields);
      });
    return results;
  }
};

struct PipelinedItem {
  PipelinedWrite steps;
  mapping::TopicId topic_id;
  SendGuard guard;
};

// The partitions share each request. Their steps are aligned at the end, so that the last response has every result.
struct Pipelined : Api<Lane::pipelined, TopicPartition, PipelinedItem, Nothing> {
  static constexpr Call call = WriteTxnMarkers::call;

  // As much as a Produce request and a WriteTxnMarkers request take.
  static std::size_t weight(const Item& item) {
    std::size_t markers = 0, bytes = 0;
    for (const auto& step : item.steps) {
      markers += static_cast<std::size_t>(step.markers.count);
      for (const auto& batch : step.batches) bytes += batch.size();
    }
    return markers + bytes * capacity(0) / Produce::capacity(0);
  }

  static std::vector<Channel::Request> requests_before(const Items& items) {
    std::size_t steps = 0;
    for (const auto& entry : items) steps = std::max(steps, entry.second.steps.size());
    std::vector<Channel::Request> requests;
    for (auto left = steps; left > 0; --left) {
      std::ranges::move(unacknowledged(batches_at(items, left)), std::back_inserter(requests));
      if (left == 1) break;
      auto write_markers = [markers = markers_at(items, left)](Writer& body, Version version) {
        WriteTxnMarkers::write(body, version, markers);
      };
      requests.push_back({&call, std::move(write_markers), true});
    }
    return requests;
  }
  static void write(Writer& body, Version version, const Items& items) {
    WriteTxnMarkers::write(body, version, markers_at(items, 1));
  }
  static Results read(const MessageValue& response, const Items&) { return WriteTxnMarkers::read(response); }

 private:
  struct Batches {
    mapping::TopicId topic_id;
    std::span<const std::span<const std::byte>> batches;
  };

  // These take the step of each partition after which `left` - 1 remain.
  static std::map<TopicPartition, Batches> batches_at(const Items& items, std::size_t left) {
    std::map<TopicPartition, Batches> all;
    for (const auto& [partition, item] : items)
      if (item.steps.size() >= left) all[partition] = {item.topic_id, item.steps[item.steps.size() - left].batches};
    return all;
  }
  static WriteTxnMarkers::Items markers_at(const Items& items, std::size_t left) {
    WriteTxnMarkers::Items all;
    for (const auto& [partition, item] : items)
      if (item.steps.size() >= left) all[partition] = {item.steps[item.steps.size() - left].markers, nullptr};
    return all;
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

// Partition -1 cannot exist, so the broker refuses the batch. Nothing follows it, because a gateway that would connect
// anew in silence may still end the connection for a request that it has lost.
Async<bool> send_refused_batch(Endpoint endpoint, ClientOptions options, std::string topic, mapping::TopicId id) {
  const std::array records{codec::Record{0, "", ""}};
  const auto batch = codec::build_batch(records, {});
  const Produce::Items items{{{std::move(topic), -1}, {id, batch, nullptr}}};
  Channel channel(std::move(endpoint), std::move(options));
  const Channel::Request request{
      &Produce::call, [&items](Writer& body, Version version) { Produce::write(body, version, items, acks_none); }};
  co_return co_await channel.is_ended_by(request, std::chrono::seconds(3));
}

}  // namespace

void WireBroker::add_write_apis(std::vector<const Call*>& apis) {
  apis.push_back(&Produce::call);
}

void WireBroker::note_write_features(const Channel& connection, Features& features) {
  features.has_markers = connection.offers(WriteTxnMarkers::call);
  features.has_delete_records = connection.offers(DeleteRecords::call);
}

Async<Produced> WireBroker::produce(const TopicPartition& partition, Leader leader, std::span<const std::byte> batch,
                                    BatchKind kind, SendGuard guard) {
  ProduceItem item{leader.topic_id, batch, std::move(guard)};
  return kind == BatchKind::padding ? submit<ProducePadding>(partition, std::move(item))
                                    : submit_for<Produce>(partition, std::move(item));
}

Async<Produced> WireBroker::produce_run(const TopicPartition& partition, Leader leader, BatchRun batches,
                                        SendGuard guard) {
  auto& turn = run_turn_;
  const auto& rules = Batcher<ProduceRun>::rules;
  // A broker handles a connection's requests in turn, so runs that do not fit into one request take the next.
  std::size_t bytes = 0;
  for (const auto& batch : batches) bytes += batch.size();
  if (!queue_for(rules, turn, turn).has_queue()) queued_run_bytes_ = 0;
  queued_run_bytes_ += bytes;
  if (queued_run_bytes_ > std::max(bytes, ProduceRun::capacity(0))) {
    queued_run_bytes_ = bytes;
    turn = (turn + 1) % ProduceRun::connections;
  }
  for (std::size_t tried = 0; tried < ProduceRun::connections && queue_for(rules, turn, turn).is_busy(); ++tried)
    turn = (turn + 1) % ProduceRun::connections;
  const auto last = batches.back();
  batches.pop_back();
  return Batcher<ProduceRun>::submit(queue_for(rules, turn, turn), partition,
                                     {{leader.topic_id, last, std::move(guard)}, std::move(batches)});
}

Async<std::optional<std::int64_t>> WireBroker::stored_id(const TopicPartition& partition, Leader leader,
                                                         std::int64_t producer_id) {
  return submit<StoredIds>({leader.topic_id.bytes, partition.partition, producer_id}, {});
}

Async<Nothing> WireBroker::write_markers(const TopicPartition& partition, Markers markers, SendGuard guard) {
  return submit<WriteTxnMarkers>(partition, {markers, std::move(guard)});
}

// A broker reads a connection's next request only when the markers are replicated, so the connections take turns.
Async<Nothing> WireBroker::write_pipelined(const TopicPartition& partition, Leader leader, PipelinedWrite write,
                                           SendGuard guard) {
  auto& turn = pipelined_turn_;
  const auto& rules = Batcher<Pipelined>::rules;
  if (!queue_for(rules, turn, turn).has_queue()) turn = (turn + 1) % pipelined_writes_max;
  return Batcher<Pipelined>::submit(queue_for(rules, turn, turn), partition,
                                    {std::move(write), leader.topic_id, std::move(guard)});
}

Async<bool> WireBroker::closes_after_refusal(const std::string& topic, Leader leader) {
  return send_refused_batch(endpoint_, access_.options(read_timeout), topic, leader.topic_id);
}

Async<Nothing> WireBroker::delete_records(const TopicPartition& partition, std::int64_t before, SendGuard guard) {
  return submit<DeleteRecords>(partition, {before, std::move(guard)});
}

}  // namespace proxy::kafka
