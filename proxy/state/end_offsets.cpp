#include "proxy/state/end_offsets.hpp"

#include <algorithm>
#include <span>
#include <utility>

namespace proxy {
namespace {

constexpr std::chrono::milliseconds pause{100};  // before asking again
constexpr std::chrono::seconds doubt_pause{1};
constexpr int doubts_max = 4;

}  // namespace

EndOffsets::EndOffsets(KafkaClient client, std::string topic, Wake& wake)
    : client_(std::move(client)), topic_(std::move(topic)), wake_(wake), thread_([this] { run(); }) {}

EndOffsets::~EndOffsets() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  asked_.notify_all();
  thread_.join();
}

void EndOffsets::ask(std::int32_t partition) {
  {
    const std::lock_guard lock(mutex_);
    fresh_.push_back(partition);
  }
  asked_.notify_all();
}

std::vector<EndOffsets::Answer> EndOffsets::take_answers() {
  const std::lock_guard lock(mutex_);
  return std::exchange(answers_, {});
}

void EndOffsets::doubt_topic() {
  {
    const std::lock_guard lock(mutex_);
    if (doubts_ == 0) doubts_ = 1;
  }
  asked_.notify_all();
}

bool EndOffsets::is_topic_gone() {
  const std::lock_guard lock(mutex_);
  return doubts_ >= doubts_max;
}

bool EndOffsets::is_unknown_now() {
  const KafkaTopic topic(rd_kafka_topic_new(client_.get(), topic_.c_str(), nullptr));
  const rd_kafka_metadata_t* metadata = nullptr;
  if (rd_kafka_metadata(client_.get(), 0, topic.get(), &metadata, timeout_ms_) != RD_KAFKA_RESP_ERR_NO_ERROR)
    return false;
  const auto error = metadata->topic_cnt == 1 ? metadata->topics[0].err : RD_KAFKA_RESP_ERR_NO_ERROR;
  rd_kafka_metadata_destroy(metadata);
  return error == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART;
}

void EndOffsets::look_for_topic(std::unique_lock<std::mutex>& lock) {
  if (asked_.wait_for(lock, doubt_pause, [&] { return is_stopping_; })) return;
  lock.unlock();
  const bool is_unknown = is_unknown_now();
  lock.lock();
  doubts_ = is_unknown ? doubts_ + 1 : 0;
  if (doubts_ >= doubts_max) wake_.notify();
}

void EndOffsets::learn_leaders() {
  const KafkaTopic topic(rd_kafka_topic_new(client_.get(), topic_.c_str(), nullptr));
  const rd_kafka_metadata_t* metadata = nullptr;
  const auto began_at = std::chrono::steady_clock::now();
  if (rd_kafka_metadata(client_.get(), 0, topic.get(), &metadata, timeout_ms_) != RD_KAFKA_RESP_ERR_NO_ERROR) return;
  // A query for offsets can take several round trips.
  const auto round_trip =
      static_cast<int>((std::chrono::steady_clock::now() - began_at) / std::chrono::milliseconds(1));
  timeout_ms_ = std::clamp(4 * round_trip, timeout_ms_min, 4 * timeout_ms_min);
  leaders_.clear();
  for (const auto& one : std::span(metadata->topics, static_cast<std::size_t>(metadata->topic_cnt)))
    for (const auto& partition : std::span(one.partitions, static_cast<std::size_t>(one.partition_cnt)))
      if (partition.leader >= 0) leaders_[partition.id] = partition.leader;
  rd_kafka_metadata_destroy(metadata);
}

// The first partition, and others of its leader.
std::vector<EndOffsets::Answer> EndOffsets::take_group(std::deque<std::int32_t>& queue, std::size_t size_max) const {
  std::vector<Answer> group;
  const auto leader = leaders_.find(queue.front());
  const auto take = [&](std::int32_t partition) {
    const auto other = leaders_.find(partition);
    const bool joins = group.size() < size_max && leader != leaders_.end() && other != leaders_.end() &&
                       other->second == leader->second;
    if (!group.empty() && !joins) return false;
    group.push_back({partition, 0, 0});
    return true;
  };
  std::deque<std::int32_t> rest;
  for (const auto partition : queue)
    if (!take(partition)) rest.push_back(partition);
  queue = std::move(rest);
  return group;
}

// Not rd_kafka_query_watermark_offsets: it waits for a dead leader, whatever timeout it is given, until that comes
// back.
bool EndOffsets::ask_now(std::vector<Answer>& group) {
  const auto query = [&](std::int64_t which, std::int64_t Answer::* offset) {
    const KafkaOwned<rd_kafka_topic_partition_list_t, rd_kafka_topic_partition_list_destroy> list(
        rd_kafka_topic_partition_list_new(static_cast<int>(group.size())));
    for (const auto& answer : group)
      rd_kafka_topic_partition_list_add(list.get(), topic_.c_str(), answer.partition)->offset = which;
    if (rd_kafka_offsets_for_times(client_.get(), list.get(), timeout_ms_) != RD_KAFKA_RESP_ERR_NO_ERROR) return false;
    return std::ranges::all_of(group, [&](Answer& answer) {
      const auto* found = rd_kafka_topic_partition_list_find(list.get(), topic_.c_str(), answer.partition);
      answer.*offset = found->offset;
      return found->err == RD_KAFKA_RESP_ERR_NO_ERROR && (which != RD_KAFKA_OFFSET_END || found->offset >= 0);
    });
  };
  if (query(RD_KAFKA_OFFSET_BEGINNING, &Answer::first) && query(RD_KAFKA_OFFSET_END, &Answer::end)) return true;
  learn_leaders();  // perhaps another leads them now; nothing else would make this client ask
  return false;
}

void EndOffsets::run() {
  std::unique_lock lock(mutex_);
  for (std::size_t retry_size = SIZE_MAX; !is_stopping_;) {
    if (doubts_ > 0 && doubts_ < doubts_max) {
      look_for_topic(lock);
      continue;
    }
    if (fresh_.empty() && again_.empty()) {
      asked_.wait(lock, [&] { return is_stopping_ || !fresh_.empty() || (doubts_ > 0 && doubts_ < doubts_max); });
      continue;
    }
    if (fresh_.empty() && asked_.wait_for(lock, pause, [&] { return is_stopping_ || !fresh_.empty(); })) continue;
    auto group = fresh_.empty() ? take_group(again_, retry_size) : take_group(fresh_, SIZE_MAX);
    lock.unlock();
    const bool is_answered = ask_now(group);
    if (is_answered && leaders_.empty()) learn_leaders();
    lock.lock();
    // One partition's error fails its whole group, so the groups shrink until it is alone.
    retry_size = is_answered ? SIZE_MAX : group.size() / 2;
    for (const auto& answer : group) is_answered ? answers_.push_back(answer) : again_.push_back(answer.partition);
    if (is_answered && answers_.size() == group.size()) wake_.notify();
  }
}

}  // namespace proxy
