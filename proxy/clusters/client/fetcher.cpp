#include "proxy/clusters/client/fetcher.hpp"

#include <tuple>

#include "codec/record_batch.hpp"
#include "proxy/clusters/client/api.hpp"

namespace proxy::kafka {
namespace {

using namespace std::chrono_literals;

constexpr Call by_name{"Fetch", {10, 12}, &codec::fetch::response};
// Before version 11 the leader serves every fetch itself, whatever its replica selector prefers.
constexpr Call leader_only{"Fetch", {10, 10}, &codec::fetch::response};
constexpr codec::Version first_with_topic_ids = 13;

struct Buffer {
  std::vector<std::byte> bytes;
  Semaphore::Permit memory;
};

Fetched read_partition(const codec::MessageValue& fields) {
  Fetched fetched{fields["HighWatermark"].number, fields["LastStableOffset"].number, fields["LogStartOffset"].number};
  for (const auto& aborted : fields["AbortedTransactions"].elements)
    fetched.aborted.push_back({aborted["ProducerId"].number, aborted["FirstOffset"].number});
  fetched.records = fields["Records"].bytes;
  if (const auto& epoch = fields["DivergingEpoch"]; !epoch.elements.empty() && epoch["EndOffset"].number >= 0)
    fetched.diverging_epoch = EpochEnd{int32_of(epoch["Epoch"]), epoch["EndOffset"].number};
  return fetched;
}

}  // namespace

Async<Fetched> Fetcher::submit(TopicPartition partition, Leader leader, FetchRequest request) {
  queue_.push_back({std::move(partition), leader, request, {}});
  auto result = queue_.back().promise.get(channel_.scheduler());
  if (sender_.is_done()) sender_ = send_queued();
  return result;
}

std::size_t Fetcher::response_size_max() const {
  return mode_ == FetchMode::tail ? 1 << 20 : std::min<std::size_t>(8 << 20, budget_.memory.capacity() / 4);
}

Async<> Fetcher::send_queued() {
  auto& scheduler = channel_.scheduler();
  while (!queue_.empty()) {
    co_await scheduler.yield();
    try {
      co_await exchange();
      queue_.splice(queue_.begin(), in_flight_);
    } catch (const std::exception&) {
      queue_.splice(queue_.begin(), in_flight_);
      for (const auto& entry : queue_) entry.promise.fail(std::current_exception());
      queue_.clear();
    }
    // The pause lets records that are produced one by one travel together.
    if (mode_ == FetchMode::tail) co_await scheduler.sleep(5ms);
  }
}

Async<> Fetcher::exchange() {
  auto& scheduler = channel_.scheduler();
  Semaphore::Permit reservation;
  if (is_budgeted()) {
    while (scheduler.now() < budget_.next_fetch) co_await scheduler.sleep_until(budget_.next_fetch);
    // A tail fetch mostly waits at the broker, so it reserves nothing.
    const auto reserved = mode_ == FetchMode::tail ? 0 : response_size_max();
    reservation = co_await budget_.memory.acquire(reserved);
  }
  const auto newest = co_await channel_.ready(by_topic_id);
  take_entries();
  if (in_flight_.empty()) co_return;
  const auto& call = choose_call();
  const BrokerConnection::WriteBody write_body = [this](codec::Writer& body, codec::Version version) {
    write(body, version);
  };
  const auto response = co_await channel_.send(call, write_body);
  if (is_budgeted() && budget_.rate_max > 0)
    budget_.next_fetch = std::max(budget_.next_fetch, scheduler.now()) +
                         std::chrono::microseconds(1'000'000 * response->bytes.size() / budget_.rate_max);
  complete(response, std::min(newest, call.versions.last));
}

const Call& Fetcher::choose_call() const {
  if (redirects_to_followers_) return leader_only;
  const auto lacks_id = [](const Entry& entry) { return entry.leader.topic_id == mapping::TopicId{}; };
  return std::ranges::any_of(in_flight_, lacks_id) ? by_name : by_topic_id;
}

void Fetcher::take_entries() {
  std::erase_if(queue_, [](const Entry& entry) { return entry.promise.is_abandoned(); });
  std::set<std::pair<std::int32_t, std::string_view>> taken;
  for (auto next = queue_.begin(); next != queue_.end();) {
    const auto entry = next++;
    if (taken.emplace(entry->partition.partition, entry->partition.topic).second)
      in_flight_.splice(in_flight_.end(), queue_, entry);
    if (mode_ == FetchMode::alone) break;
  }
}

void Fetcher::write(codec::Writer& body, codec::Version version) const {
  constexpr std::int32_t consumer = -1, min_bytes = 1, no_session = 0, no_session_epoch = -1;
  constexpr std::int8_t read_committed = 1;
  // Before Kafka 3.8 the wait is also the timeout of a read from tiered storage.
  const std::int32_t wait_ms = mode_ == FetchMode::tail ? 100 : mode_ == FetchMode::alone ? 2000 : 500;
  body.integer(consumer).integer(wait_ms).integer(min_bytes).integer(static_cast<std::int32_t>(response_size_max()));
  body.integer(read_committed).integer(no_session).integer(no_session_epoch);
  // The order of partitions matters, so a topic appears once for each run of its partitions.
  std::vector<std::size_t> runs;
  const Entry* previous = nullptr;
  for (const auto& entry : in_flight_) {
    if (previous == nullptr || previous->partition.topic != entry.partition.topic ||
        previous->leader.topic_id != entry.leader.topic_id)
      runs.push_back(0);
    ++runs.back();
    previous = &entry;
  }
  body.array(runs.size());
  auto entry = in_flight_.begin();
  for (const auto count : runs) {
    if (version >= first_with_topic_ids)
      body.raw(entry->leader.topic_id.bytes);
    else
      body.string(entry->partition.topic);
    body.array(count);
    for (std::size_t i = 0; i < count; ++i, ++entry) {
      body.integer(entry->partition.partition).integer(entry->leader.epoch).integer(entry->request.offset);
      if (version >= 12) body.integer(entry->request.last_fetched_epoch);
      body.integer(std::int64_t{-1}).integer(entry->request.size_max).no_tags();
    }
    body.no_tags();
  }
  body.array(0);                       // ForgottenTopicsData
  if (version >= 11) body.string("");  // RackId
  body.no_tags();
}

// Leaves the entries that must be fetched again in `in_flight_`.
void Fetcher::complete(const Channel::Response& response, codec::Version version) {
  const auto& fields = response->fields;
  if (code_of(fields) != Code::none) throw broker_error(code_of(fields));
  if (fields["Responses"].elements.empty() && fields["ThrottleTimeMs"].number > 0) return;
  using Key = std::tuple<std::int32_t, std::string_view, mapping::TopicId>;
  std::map<Key, const codec::MessageValue*> partitions;
  for (const auto& topic : fields["Responses"].elements)
    for (const auto& partition : topic["Partitions"].elements)
      partitions[{int32_of(partition["PartitionIndex"]), topic["Topic"].text(), topic_id_of(topic)}] = &partition;
  const bool is_by_id = version >= first_with_topic_ids;
  Entries again;
  for (auto& entry : in_flight_) {
    const auto& [topic, index] = entry.partition;
    const auto found = partitions.find(is_by_id ? Key(index, "", entry.leader.topic_id) : Key(index, topic, {}));
    if (found == partitions.end())
      entry.promise.fail(std::make_exception_ptr(Error(Code::no_response, "missing from the response")));
    else if (!complete(entry, *found->second, response, is_by_id))
      again.push_back(entry);
  }
  in_flight_ = std::move(again);
}

// False: the entry must be fetched again.
bool Fetcher::complete(Entry& entry, const codec::MessageValue& fields, const Channel::Response& response,
                       bool is_by_id) {
  if (code_of(fields) != Code::none) {
    entry.promise.fail(std::make_exception_ptr(broker_error(code_of(fields))));
    return true;
  }
  if (const auto& replica = fields["PreferredReadReplica"]; !replica.name.empty() && replica.number >= 0) {
    redirects_to_followers_ = true;
    return false;
  }
  auto fetched = read_partition(fields);
  fetched.is_by_topic_id = is_by_id;
  auto records = fetched.records;
  if (codec::take_batch(records).empty() && entry.request.offset < fetched.last_stable_offset &&
      !fetched.diverging_epoch && &entry != &in_flight_.front()) {
    entry.request.size_max = std::max(entry.request.size_max, FetchRequest().size_max);
    return false;
  }
  if (!fetched.records.empty()) {
    // Each partition owns its records, so that a slow one does not keep the whole response in memory.
    const auto buffer = std::make_shared<Buffer>();
    if (in_flight_.size() == 1) {
      buffer->bytes = std::move(response->bytes);
    } else {
      buffer->bytes.assign(fetched.records.begin(), fetched.records.end());
      fetched.records = buffer->bytes;
    }
    if (is_budgeted()) buffer->memory = budget_.memory.take(buffer->bytes.size());
    fetched.owner = buffer;
  }
  entry.promise.set(std::move(fetched));
  return true;
}

}  // namespace proxy::kafka
