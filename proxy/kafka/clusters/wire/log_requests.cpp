// The requests that read a partition at its leader.
#include "codec/admin_messages.hpp"
#include "codec/client_messages.hpp"
#include "codec/messages.hpp"
#include "proxy/kafka/clusters/wire/wire_broker.hpp"

namespace proxy::kafka {
namespace {

constexpr std::int32_t consumer_replica_id = -1;
constexpr std::int32_t debugging_replica_id = -2;  // to which the latest offset is the log end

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
    // A broker without version 8 cannot tell which part of its log is local.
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

struct TimeQuery {
  std::int32_t leader_epoch;
  std::int64_t timestamp;
};

struct OffsetsByTime : Api<Lane::admin, TopicPartition, TimeQuery, std::int64_t> {
  static constexpr Call call = ListOffsets::call;

  static void write(Writer& body, Version, const Items& items) {
    constexpr std::int8_t read_committed = 1;
    body.integer(consumer_replica_id).integer(read_committed);
    write_topics(body, items,
                 [&](const Item& item) { body.integer(item.leader_epoch).integer(item.timestamp).no_tags(); });
    body.no_tags();
  }
  static Results read(const MessageValue& response, const Items&) {
    Results results;
    read_topics(response["Topics"], [&](TopicPartition partition, const MessageValue& fields) {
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
  // A pipelined partition waits for this, and must not wait for another partition's request first.
  static constexpr std::size_t in_flight_max = pipelined_writes_max;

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

}  // namespace

void WireBroker::add_log_apis(std::vector<const Call*>& apis, Use use) {
  apis.insert(apis.end(), {&fetch_call, &ListOffsets::call, &OffsetForLeaderEpoch::call});
  if (use != Use::write) return;
  apis.push_back(&DescribeProducers::call);
  add_write_apis(apis);
}

bool WireBroker::offers_epoch_ends(const Channel& connection) {
  return connection.offers(OffsetForLeaderEpoch::call);
}

Async<std::int64_t> WireBroker::list_offset(const TopicPartition& partition, Leader leader, OffsetSpec spec) {
  return submit_for<ListOffsets>(partition, {leader.epoch, spec}, static_cast<int>(spec));
}

Async<std::int64_t> WireBroker::offset_at(const TopicPartition& partition, Leader leader, std::int64_t timestamp) {
  return submit<OffsetsByTime>(partition, {leader.epoch, timestamp});
}

Async<EpochEnd> WireBroker::epoch_end(const TopicPartition& partition, Leader leader, std::int32_t epoch) {
  return submit<OffsetForLeaderEpoch>(partition, {leader.epoch, epoch});
}

Async<Fetched> WireBroker::fetch(TopicPartition partition, Leader leader, FetchRequest request) {
  if (request.mode == FetchMode::tail) co_await budget_.pool(request.pool).acquire(0);
  if (request.is_bulk) co_await budget_.admit_bulk(request);
  for (;; request.mode = FetchMode::backlog) {
    auto pending = submit_fetch({partition, leader, request});
    Fetched fetched;
    try {
      fetched = co_await pending;
    } catch (const Error&) {
      if (request.is_bulk) budget_.settle_bulk(request, 0);
      throw;
    }
    if (request.is_bulk) budget_.settle_bulk(request, fetched.records.size());
    if (request.mode != FetchMode::tail || !is_starved(fetched, request)) co_return fetched;
  }
}

Async<std::vector<ProducerState>> WireBroker::describe_producers(const TopicPartition& partition) {
  return submit<DescribeProducers>(partition, {});
}

Async<std::int64_t> WireBroker::log_size(const TopicPartition& partition) {
  return submit<DescribeLogDirs>(partition, {});
}

}  // namespace proxy::kafka
