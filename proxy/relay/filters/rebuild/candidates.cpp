#include "proxy/relay/filters/rebuild/candidates.hpp"

#include <map>

#include "proxy/relay/filters/copied_batch.hpp"

namespace proxy::rebuild {
namespace {

PartitionKey key_of(const codec::ProducePartition& partition) {
  // A longer name is no topic's, and hashing all of it for each partition would take long.
  const auto topic = partition.topic.first(std::min(partition.topic.size(), BatchPlace::name_size_max + 1));
  return {PartitionKey::hash(topic), codec::load<boost::endian::big_int32_t>(partition.index)};
}

bool has_no_records(std::span<std::byte> batch) {
  return codec::overlay<codec::RecordBatchHeader>(batch).record_count == 0;
}

// Empty if the partition's records stay as they are.
std::span<std::byte> batch_to_rebuild(std::span<std::byte> records) {
  const auto batch = codec::take_batch(records);
  if (batch.size() < sizeof(codec::RecordBatchHeader)) return {};
  const auto& header = codec::overlay<codec::RecordBatchHeader>(batch);
  if (header.magic != 2 || !is_unfit_copy(header)) return {};
  // Brokers refuse a second batch, and ignore a part of one.
  const bool is_alone = has_no_records(batch) ? records.empty() : codec::take_batch(records).empty();
  return is_alone ? batch : std::span<std::byte>();
}

// A response names each partition once. If the request names it twice, an empty batch's success could hide an error.
void drop_ambiguous(std::vector<Candidate>& candidates, std::span<std::byte> frame) {
  std::map<PartitionKey, int> mentions;
  for (const auto& one : candidates)
    if (has_no_records(one.batch)) mentions[key_of(one.partition)] = 0;
  if (mentions.empty()) return;
  const auto error = codec::for_each_partition(frame, [&](const codec::ProducePartition& partition) {
    if (const auto found = mentions.find(key_of(partition)); found != mentions.end()) ++found->second;
  });
  std::erase_if(candidates, [&](const Candidate& one) {
    return has_no_records(one.batch) && (error || mentions.at(key_of(one.partition)) > 1);
  });
}

}  // namespace

BatchPlace Candidate::place() const {
  BatchPlace place;
  partition.has_topic_id ? place.enter_by_id(partition.topic) : place.enter_by_name(partition.topic);
  place.key = key_of(partition);
  return place;
}

Result<std::vector<Candidate>> find_candidates(std::span<std::byte> frame) {
  std::vector<Candidate> candidates;
  std::size_t number = 0;
  const auto error = codec::for_each_partition(frame, [&](const codec::ProducePartition& partition) {
    const auto batch = batch_to_rebuild(partition.records);
    if (!batch.empty() && candidates.size() <= candidates_max) candidates.push_back({partition, batch, number});
    ++number;
  });
  if (error) return Failure{error.message()};
  if (candidates.size() <= candidates_max) drop_ambiguous(candidates, frame);
  return candidates;
}

std::vector<PartitionKey> keys_of(std::span<std::byte> frame, std::span<const std::size_t> numbers) {
  std::vector<PartitionKey> keys;
  if (numbers.empty()) return keys;
  std::size_t number = 0;
  const auto error = codec::for_each_partition(frame, [&](const codec::ProducePartition& partition) {
    if (std::ranges::binary_search(numbers, number++)) keys.push_back(key_of(partition));
  });
  return error ? std::vector<PartitionKey>() : keys;
}

}  // namespace proxy::rebuild
