#pragma once
#include "proxy/jobs/copy/model/status.hpp"
#include "proxy/jobs/copy/reading/logs.hpp"

// The metadata string of the mirror group's commits. Instances of different releases share it, so it must not change.
namespace proxy {

inline constexpr std::string_view diverged_suffix = " is no copy";

inline std::string metadata_of(const Checkpoint& checkpoint) {
  return checkpoint.copy.text() + std::string(checkpoint.is_copy ? "" : diverged_suffix) + checkpoint.details;
}

// Nothing while the partition's position is not known.
inline std::optional<Checkpoint> checkpoint_of(const PartitionStatus& status) {
  if (status.position < 0 && !status.has_diverged()) return std::nullopt;
  return Checkpoint{std::max<std::int64_t>(status.position, 0), status.copy, !status.has_diverged(),
                    status.leader_epoch, status.commit_details};
}

// Empty if a mirror did not make the commit.
inline std::optional<Checkpoint> parse_checkpoint(std::int64_t offset, std::string_view metadata) {
  const bool is_copy = !metadata.ends_with(diverged_suffix);
  if (!is_copy) metadata.remove_suffix(diverged_suffix.size());
  const auto copy = mapping::TopicId::parse(metadata);
  // Any 22 letters, digits and hyphens parse as an ID, but few of an application's words are the text of one.
  if (!copy || copy->text() != metadata) return std::nullopt;
  return Checkpoint{offset, *copy, is_copy};
}

}  // namespace proxy
