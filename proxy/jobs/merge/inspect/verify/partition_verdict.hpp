#pragma once
#include "proxy/checks/finding.hpp"
#include "proxy/jobs/merge/inspect/verify/id_pairs.hpp"
#include "proxy/jobs/merge/inspect/verify/tally.hpp"

namespace proxy::inspect {

struct PartitionVerdict {
  kafka::TopicPartition source, destination;
  std::int64_t from = 0, to = 0;  // the source's offsets that were read
  std::int64_t imported = 0;      // the offsets before it are left to another copier, and are not counted
  Counts counts = {};
  bool has_copy_before_import = false;       // recognised by its content
  std::optional<StoredCopy> last_copy = {};  // of `counts.last_found`
  // Records that another merge wrote to the source, and that this one does not copy because of its `chained` setting.
  std::uint64_t left_out = 0;
  std::int64_t last_left_out = -1;  // the offset of the last one, or of a later one that is withheld
  std::uint64_t lost = 0;           // offsets that the source has deleted before they were merged
  // The destination's partition has equal records of unknown writers, so a copy by content can be somebody else's.
  bool is_ambiguous = false;
  bool is_compacted = false;               // the destination has removed records from the middle of its log
  std::string failure = {};                // why the source could not be read to `to`, which makes the rest meaningless
  std::vector<Finding> findings = {};      // about records that are lost or withheld
  std::vector<std::string> remedies = {};  // for the other differences
  std::optional<std::int64_t> reset_to = {};  // the position that a remedy sets
  IdPairs id_pairs = {};
  std::uint64_t wrong_schema = 0;  // keys and values whose stored id does not mean the source's schema

  std::int64_t left_to_copier() const { return std::max<std::int64_t>(imported - from, 0); }
  std::uint64_t differences() const { return counts.differences() + lost + wrong_schema; }
  // The findings' explanations, and then the other remedies.
  std::vector<std::string> all_remedies() const {
    std::vector<std::string> texts;
    texts.reserve(findings.size() + remedies.size());
    for (const auto& finding : findings) texts.push_back(finding.explanation());
    texts.append_range(remedies);
    return texts;
  }
};

}  // namespace proxy::inspect
