// The replicator's two interfaces: requests travel to the simulated brokers and meet faults on the way.
#include <any>

#include "proxy/jobs/mirror/replication/partition_replicator.hpp"
#include "tests/proxy/jobs/mirror/replication/world.hpp"

namespace simulation {
namespace {

using kafka::Leader;
using proxy::Async;
using Response = proxy::Promise<std::any>;

constexpr int no_response = -2, unknown_topic = 3, request_timed_out = 7, message_too_large = 10,
              not_enough_replicas = 19, offset_not_available = 78, unknown_topic_id = 100, error_code_max = 133;

struct Request {
  const char* api;
  // Runs at the broker, perhaps after the sender has died, so it must not refer to the sender.
  std::function<std::any(World&, Partition&)> serve;
  kafka::SendGuard guard = {};  // set for writes, which keep their order and wait for replication
  Duration wait = {};
  std::optional<std::int64_t> marker_producer_id = {};
  std::int32_t node = -1;  // set for markers
  // Set in a pipelined write: the next request on the connection. The last one has the only response.
  std::shared_ptr<const Request> behind = {};
};

std::exception_ptr error(std::int64_t code) {
  return std::make_exception_ptr(kafka::broker_error(static_cast<kafka::Code>(code)));
}

void serve(World& world, Partition& partition, const Request& request, const Response& response);

// A broker closes the connection if it refuses a batch with acks=0.
void serve_pipelined(World& world, const Request& request, const Response& response) {
  try {
    request.serve(world, world.destination);
  } catch (const kafka::Error&) {
    world.count("pipelined batch refused");
    return world.after(world.random(1, 10) * 1ms, [response] { response.fail(error(no_response)); });
  }
  const bool may_stall = !request.behind->behind || world.random(0, 19) == 0;
  const auto pause =
      may_stall && world.happens(world.faults.stalled_markers, "stalled markers") ? world.random(1, 100) : 0;
  world.after(pause * 1ms,
              [&world, markers = request.behind, response] { serve(world, world.destination, *markers, response); });
}

void serve(World& world, Partition& partition, const Request& request, const Response& response) {
  if (request.behind) return serve_pipelined(world, request, response);
  auto delay = world.random(1, 10) * 1ms;
  if (world.happens(world.faults.throttled, "throttled response")) delay *= 150;
  try {
    if (&partition == &world.source && world.now < world.source_missing_until) refuse(unknown_topic);
    const auto respond = [response, value = request.serve(world, partition)] { response.set(value); };
    if (!request.guard) return world.after(delay, respond);
    const auto lag =
        world.happens(world.faults.slow_replication, "slow replication") ? 240ms : world.faults.replication_lag;
    world.after(lag, [=, &world, &partition, leader = partition.leader, end = partition.log.end] {
      if (partition.leader != leader) return response.fail(error(not_leader));
      partition.replicate(end);
      world.after(delay, respond);
    });
  } catch (const kafka::Error&) {
    world.after(delay, [response, failure = std::current_exception()] { response.fail(failure); });
  }
}

kafka::Fetched serve_fetch(World& world, const Partition& partition, Leader leader, kafka::FetchRequest request) {
  const bool is_source = &partition == &world.source;
  const auto version = is_source ? world.options.fetch_version : 13;
  if (version >= 13 && leader.topic_id != partition.leader.topic_id) refuse(unknown_topic_id);
  if (version < 12) request.last_fetched_epoch = -1;
  const auto& log = partition.route(leader, false);
  if (world.happens(world.faults.partial_response, "partial response"))
    request.size_max = static_cast<std::int32_t>(world.random(1, 400));
  auto fetched = log.read(request);
  fetched.is_by_topic_id = version >= 13;
  if (fetched.records.empty()) return fetched;
  // A broker returns at least one batch of its local log for the first partition of a request.
  if (request.mode != kafka::FetchMode::alone && world.happens(world.faults.empty_response, "empty response"))
    fetched.records = fetched.records.first(world.random(0, 1) == 0 ? 0 : 40);
  // Another broker can fail to read a compacted log from object storage, which ListOffsets does not show. Its last
  // batch is on its disk.
  if (is_source && world.options.is_compacted && log.batches.back()->to >= log.last_stable() &&
      request.offset < log.last_stable() - 1 && world.happens(world.faults.slow_remote_read, "hidden remote read"))
    fetched.records = {};
  if (request.offset < log.local_start && world.happens(world.faults.slow_remote_read, "slow remote read"))
    fetched.records = {};
  return fetched;
}

Offset serve_list_offsets(const Log& log, kafka::OffsetSpec spec) {
  if (spec == kafka::OffsetSpec::log_start) return log.start;
  if (spec == kafka::OffsetSpec::local_log_start) return log.local_start;
  if (log.high_watermark < log.epochs.rbegin()->second) refuse(offset_not_available);
  return spec == kafka::OffsetSpec::last_stable ? log.last_stable() : log.high_watermark;
}

Offset serve_offset_by_time(const Log& log, std::int64_t timestamp) {
  for (const auto& batch : log.batches)
    for (const auto& record : batch->records)
      if (record.offset >= log.start && record.offset < log.last_stable() && record.timestamp >= timestamp)
        return record.offset;
  return -1;
}

// Writes carry no leader epoch. A deposed leader cannot replicate them.
void route_write(const Partition& partition, Leader leader) {
  if (&partition.route({leader.node}, true) != &partition.log) refuse(request_timed_out);
}

kafka::Produced append(World& world, const Landing& landing) {
  auto batch = landing.batch;
  batch.begins_segment = world.settings->seed_phase == SeedPhase::rolling;
  if (world.destination.log.validate(batch) == nullptr)
    world.oracle.check_write(landing);
  else
    world.count("duplicate batch");
  return world.destination.append(std::move(batch), world.timestamp());
}

kafka::Produced serve_produce(World& world, Leader leader, const Landing& landing) {
  const auto& batch = landing.batch;
  route_write(world.destination, leader);
  if (batch.encoded.size() > world.options.batch_size_max) refuse(message_too_large);
  if (world.settings->is_destination_compacted && !std::ranges::all_of(batch.records, &Record::has_key)) {
    world.count("keyless records refused");
    refuse(invalid_record);
  }
  auto produced = append(world, landing);
  produced.throttle_time = std::chrono::milliseconds(world.options.has_quota ? 1 : 0);
  return produced;
}

// KafkaApis.handleWriteTxnMarkersRequest: each marker is appended on its own, and the last one's error is returned.
void serve_markers(World& world, const kafka::Markers& markers, Offset from, int state_losses,
                   std::optional<std::int32_t> pipelined_in = {}, bool follows_refused_markers = false) {
  std::int64_t first = 0, last = markers.count;
  if (world.happens(world.faults.partial_markers, "partly written markers"))
    (markers.count % 2 == 0 ? first : last) = world.random(0, markers.count - 1);
  for (auto i = static_cast<std::int32_t>(first); i < last; ++i) {
    const Batch marker{Batch::Type::abort, markers.producer_id, markers.producer_epoch, -1,
                       markers.coordinator_epoch + i * markers.step};
    try {
      append(world, {marker, from + i, from, state_losses, pipelined_in, follows_refused_markers});
    } catch (const kafka::Error&) {
      if (i + 1 == markers.count) throw;
    }
  }
  if (last < markers.count) refuse(not_enough_replicas);
}

// What the requests of one pipelined write share at the broker.
struct PipelinedRun {
  Leader leader;
  int state_losses;
  bool has_refused_markers = false;
};

Offset end_of(const Batch& batch) {
  return *World::origin(batch.records.back()) + 1;
}

// The two requests of a step, ahead of `behind`. Only the markers of the last step have a response that counts.
Request step_requests(const std::shared_ptr<PipelinedRun>& run, const kafka::PipelinedStep& step,
                      const kafka::SendGuard& guard, std::shared_ptr<const Request> behind) {
  const auto batches = std::make_shared<std::vector<Batch>>();
  std::ranges::transform(step.batches, std::back_inserter(*batches), &Batch::decode);
  const auto append_batches = [run, batches](World& world, Partition&) {
    for (const auto& batch : *batches) {
      const auto from = end_of(batch) - batch.to;
      serve_produce(world, run->leader,
                    {batch, from, from, run->state_losses, run->leader.epoch, run->has_refused_markers});
    }
    return std::any();
  };
  const auto append_markers = [run, markers = step.markers, from = end_of(batches->back()), is_last = !behind](
                                  World& world, Partition& partition) {
    const auto end = partition.log.end;
    try {
      route_write(partition, run->leader);
      serve_markers(world, markers, from, run->state_losses, run->leader.epoch, run->has_refused_markers);
    } catch (const kafka::Error&) {
      if (is_last) throw;
    }
    run->has_refused_markers |= partition.log.end < end + markers.count;
    return std::any();
  };
  Request markers{"WriteTxnMarkers", append_markers, guard};
  markers.behind = std::move(behind);
  Request request{"pipelined Produce", append_batches, guard};
  request.behind = std::make_shared<const Request>(std::move(markers));
  return request;
}

class Connection final : public proxy::SourceLog, public proxy::DestinationLog {
 public:
  Connection(World& world, Instance& instance, Partition& partition)
      : world_(world), instance_(instance), partition_(partition) {}

  Async<Leader> leader(kafka::Freshness freshness) override {
    if (freshness == kafka::Freshness::cached && world_.now < cached_until_) co_return cached_;
    auto pending = call<Leader>({"Metadata", [](World& world, Partition& partition) {
                                   const auto& stale = partition.stale;
                                   const bool is_stale = stale && stale->believes_it_leads &&
                                                         world.happens(world.faults.stale_metadata, "stale metadata");
                                   return is_stale ? stale->known : partition.leader;
                                 }});
    cached_ = co_await pending;
    cached_until_ = world_.now + 3s;
    co_return cached_;
  }

  Async<Offset> list_offset(Leader leader, kafka::OffsetSpec spec) override {
    return call<Offset>({"ListOffsets", [=](World&, Partition& partition) {
                           return serve_list_offsets(partition.route(leader, true), spec);
                         }});
  }

  Async<Offset> offset_at(Leader leader, std::int64_t timestamp) override {
    return call<Offset>({"ListOffsets", [=](World&, Partition& partition) {
                           return serve_offset_by_time(partition.route(leader, true), timestamp);
                         }});
  }

  Async<kafka::EpochEnd> epoch_end(Leader leader, std::int32_t epoch) override {
    return call<kafka::EpochEnd>({"OffsetForLeaderEpoch", [=](World&, Partition& partition) {
                                    return partition.route(leader, true).epoch_end(epoch);
                                  }});
  }

  Async<kafka::Fetched> fetch(Leader leader, kafka::FetchRequest request) override {
    const auto read = [=](World& world, Partition& partition) {
      return serve_fetch(world, partition, leader, request);
    };
    const auto wait = request.mode == kafka::FetchMode::tail ? world_.random(0, 500) * 1ms : 0ms;
    return call<kafka::Fetched>({"Fetch", read, {}, wait});
  }

  Async<std::optional<proxy::Checkpoint>> checkpoint() override {
    return call<std::optional<proxy::Checkpoint>>(
        {"OffsetFetch", [](World& world, Partition&) { return world.checkpoint; }});
  }

  Async<std::vector<kafka::ProducerState>> producers(Leader leader) override {
    // A former leader may report the state from before any loss.
    state_losses_ = leader == partition_.leader ? world_.oracle.state_losses : 0;
    sent_to_ = 0;
    const auto describe = [=](World&, Partition& partition) {
      std::vector<kafka::ProducerState> states;
      for (const auto& [id, producer] : partition.route({leader.node}, false).producers)
        states.push_back({id, producer.epoch, producer.last_sequence(), producer.coordinator_epoch});
      return states;
    };
    return call<std::vector<kafka::ProducerState>>({"DescribeProducers", describe});
  }

  Async<kafka::Produced> produce(Leader leader, std::span<const std::byte> bytes, kafka::SendGuard guard) override {
    const auto batch = std::make_shared<Batch>(Batch::decode(bytes));
    const auto last = World::origin(batch->records.back());
    const auto from = last ? *last + 1 - batch->to : std::max(position(), sent_to_);
    sent_to_ = from + batch->to;
    const auto write = [leader, batch, from, losses = state_losses_](World& world, Partition&) {
      return serve_produce(world, leader, {*batch, from, from, losses});
    };
    auto pending = call<kafka::Produced>({"Produce", write, std::move(guard)});
    const auto produced = co_await pending;
    if (last) instance_.acknowledged_to = from + batch->to;
    co_return produced;
  }

  Async<> write_markers(Leader leader, kafka::Markers markers, kafka::SendGuard guard) override {
    const auto write = [leader, markers, from = position(), losses = state_losses_](World& world,
                                                                                    Partition& partition) {
      route_write(partition, leader);
      serve_markers(world, markers, from, losses);
      return std::any();
    };
    return call<void>({"WriteTxnMarkers", write, std::move(guard), {}, markers.producer_id, leader.node});
  }

  Async<> write_pipelined(Leader leader, kafka::PipelinedWrite write, kafka::SendGuard guard) override {
    const auto run = std::make_shared<PipelinedRun>(PipelinedRun{leader, state_losses_});
    std::shared_ptr<const Request> first;
    for (auto step = write.rbegin(); step != write.rend(); ++step)
      first = std::make_shared<const Request>(step_requests(run, *step, guard, first));
    const auto end = end_of(Batch::decode(write.back().batches.back()));
    world_.count(write.size() > 1 ? "backfill write" : "pipelined write");
    if (world_.happens(world_.faults.regained_in_flight, "leadership regained in flight"))
      world_.after(world_.random(0, 12) * 1ms, [&world = world_] { world.regain_leadership(world.random(0, 2)); });
    auto pending = call<void>(*first);
    co_await pending;
    instance_.acknowledged_to = std::max(instance_.acknowledged_to, end);
  }

  Async<> delete_records(Leader leader, Offset before) override {
    const auto remove = [=](World& world, Partition& partition) {
      route_write(partition, leader);
      partition.delete_before(before, world.timestamp());
      world.oracle.check_deletion(before);
      return std::any();
    };
    return call<void>({"DeleteRecords", remove});
  }

  Async<proxy::Subscribers> subscribers() override {
    return call<proxy::Subscribers>(
        {"DescribeGroups", [](World& world, Partition&) { return world.options.subscribers; }});
  }

 private:
  Offset position() const { return instance_.replicator->status().position; }

  template <typename T>
  Async<T> call(Request request) {
    co_await instance_.clock.yield();
    if (request.guard && !request.guard()) refuse(no_response);
    auto pending = send(request).get(instance_.clock);
    const auto value = co_await pending;
    if constexpr (!std::is_void_v<T>) co_return std::any_cast<T>(value);
  }

  Response share(const Request& request) {
    Response response;
    const auto deliver = [&world = world_, request, response](Duration delay, bool has_result) {
      world.after(delay, [&world, request, to = has_result ? response : Response()] {
        serve(world, world.destination, request, to);
      });
    };
    const auto fail = [&world = world_, response] { world.after(15ms, [=] { response.fail(error(no_response)); }); };
    (*world_.marker_requests)[{instance_.name, request.node}].push_back({*request.marker_producer_id, deliver, fail});
    return response;
  }

  Response send(const Request& request) {
    const auto name = std::string(&partition_ == &world_.source ? "source " : "destination ") + request.api;
    world_.trace(instance_.name + " sends " + name);
    const auto& faults = world_.faults;
    if (request.guard && world_.settings->seed_phase != SeedPhase::none &&
        world_.happens(faults.kill_while_seeding, "kill while seeding"))
      world_.after(world_.random(0, 20) * 1ms, [&world = world_] { world.kill(0s); });
    if (request.marker_producer_id && world_.marker_requests != nullptr) return share(request);
    Duration delay = request.wait + world_.random(1, 10) * 1ms;
    if (request.guard && !request.behind) {
      last_write_arrives_ = std::max(last_write_arrives_, world_.now + delay);
      delay = last_write_arrives_ - world_.now;
    }
    Response response;
    const auto fail = [&](std::int64_t code) { world_.after(delay + 5ms, [=] { response.fail(error(code)); }); };
    const auto deliver = [&](Duration extra, const Response& to) {
      world_.after(delay + extra,
                   [&world = world_, &partition = partition_, request, to] { serve(world, partition, request, to); });
    };
    if (const auto refused = faults.refused.find(name); refused != faults.refused.end()) {
      world_.count("refused request");
      fail(refused->second);
    } else if (world_.happens(faults.error, "error code")) {
      const auto code = world_.random(-3, error_code_max - 1);
      fail(code < 0 ? code : code + 1);
      if (world_.random(0, 1) == 0) deliver(0s, {});
    } else if (world_.happens(faults.lost_response, "lost response")) {
      fail(no_response);
      deliver(0s, {});
    } else if ((request.guard || name.ends_with("DeleteRecords")) &&
               world_.happens(faults.late_request, "late request")) {
      fail(no_response);
      deliver(world_.random(1, world_.random(0, 1) == 0 ? 300 : 5000) * 1ms, {});
    } else {
      deliver(0s, response);
    }
    return response;
  }

  World& world_;
  Instance& instance_;
  Partition& partition_;
  Leader cached_;
  Time cached_until_{}, last_write_arrives_{};
  int state_losses_ = 0;
  Offset sent_to_ = 0;  // locates padding, whose records do not name their offsets
};

}  // namespace

proxy::PartitionLink connect(World& world, Instance& instance) {
  return {instance.context,
          {"orders", 0},
          instance.settings,
          std::make_unique<Connection>(world, instance, world.source),
          std::make_unique<Connection>(world, instance, world.destination)};
}

}  // namespace simulation
