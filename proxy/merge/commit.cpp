#include "proxy/merge/commit.hpp"

#include <fmt/format.h>

#include <charconv>

namespace proxy {
namespace {

// Unknown keys are left for later releases.
std::optional<CommitDetails> parse_details(std::string_view text) {
  const auto number = [&](std::string_view key) {
    std::int64_t value = -1;
    if (const auto at = text.find(fmt::format(" {}=", key)); at != std::string_view::npos)
      std::from_chars(text.data() + at + key.size() + 2, text.data() + text.size(), value);
    return value;
  };
  const auto partition = number("partition"), offset = number("offset");
  if (partition < 0 || partition > INT32_MAX || offset < 0) return std::nullopt;
  return CommitDetails{static_cast<std::int32_t>(partition),
                       offset,
                       number("shifted") == 1,
                       number("clean") == 1,
                       std::max<std::int64_t>(number("complete"), 0),
                       static_cast<std::int32_t>(std::clamp<std::int64_t>(number("first"), 0, INT32_MAX))};
}

}  // namespace

bool MergeCommit::is_for(const TopicSettings& settings) const {
  return !pair || *pair == topic_pair_id(settings);
}

mapping::TopicId topic_pair_id(const TopicSettings& settings) {
  mapping::TopicId id;
  std::ranges::transform(settings.source_id.bytes, settings.destination_id.bytes, id.bytes.begin(), std::bit_xor());
  return id;
}

std::string text_of(const CommitDetails& details) {
  return fmt::format(" partition={} offset={} shifted={:d} clean={:d} complete={} first={}", details.partition,
                     details.offset, details.is_shifted, details.is_clean, details.complete_at,
                     details.first_partitions);
}

std::optional<MergeCommit> find_commit(const kafka::GroupOffsets& commits, const TopicPartition& partition) {
  const auto found = commits.find(partition);
  if (found == commits.end() || found->second.offset < 0) return std::nullopt;
  const std::string_view metadata = found->second.metadata;
  MergeCommit commit{found->second.offset, found->second.leader_epoch,
                     mapping::TopicId::parse(metadata.substr(0, metadata.find(' ')))};
  if (commit.pair) commit.details = parse_details(metadata);
  return commit;
}

bool supersedes(const MergeCommit& other, const std::optional<MergeCommit>& own, const TopicSettings& settings) {
  if (!other.is_for(settings)) return false;
  if (!own || !own->is_for(settings)) return true;
  const auto rank = [](const MergeCommit& commit) {
    return std::pair(commit.position, commit.details && !commit.details->is_clean);
  };
  return own->pair && rank(other) > rank(*own);
}

}  // namespace proxy
