#pragma once
#include <algorithm>
#include <array>

#include "proxy/checks/acceptance.hpp"
#include "proxy/kafka/client/types.hpp"

// What `import offsets` is asked, and what it makes of each merge. The *copier* is the tool that the merge replaces.
namespace proxy::offset_import {

namespace refused {
inline constexpr FindingType not_checked{"not_checked"};
inline constexpr FindingType no_offsets{"no_offsets"};
inline constexpr FindingType several_connectors{"several_connectors"};
inline constexpr FindingType bad_offset{
    .code = "bad_offset",
    .if_accepted = "those partitions get no position, and records are lost if the other offsets are wrong too"};
inline constexpr FindingType members{"members"};
inline constexpr FindingType changed{"changed"};
inline constexpr FindingType no_copies{.code = "no_copies",
                                       .if_accepted = "that topic never gets the records before the copier's offsets"};
inline constexpr FindingType recreated{.code = "recreated",
                                       .if_accepted = "records are lost if the offsets belong to the former topic"};
inline constexpr FindingType records_deleted{.code = "records_deleted",
                                             .if_accepted = "the merge begins after them, and reports no loss"};
inline constexpr std::array acceptable{&bad_offset, &no_copies, &recreated, &records_deleted};
}  // namespace refused

struct ImportRequest {
  std::string copier_group = {};          // at the source; empty: the offsets are Kafka Connect's
  std::string offsets_topic = {};         // at the destination; empty: that of a dedicated MirrorMaker 2
  std::optional<std::string> alias = {};  // nothing: the merge's source id. MirrorMaker 2 allows an empty one
  std::string connector = {};             // empty: any
  AcceptedCodes accepted = {};
  std::chrono::milliseconds timeout = std::chrono::seconds(90);  // for an open transaction in the offsets topic
};

struct StoredOffset {
  std::optional<std::int64_t> next;  // what the copier would read next. Nothing: it cannot be read
  // In milliseconds since 1970. A consumer group needs none, because its offsets are deleted with their topic.
  std::optional<std::int64_t> stored_at = {};
};
// By partition and connector.
using ConnectorOffsets = std::map<std::string, StoredOffset>;
using CopierOffsets = std::map<kafka::TopicPartition, ConnectorOffsets>;

struct PartitionImport {
  kafka::TopicPartition partition;
  std::optional<std::int64_t> copier_offset = {};  // nothing: the copier has stored none
  std::optional<std::int64_t> before = {};         // the merge's position
  std::optional<std::int64_t> position = {};       // to commit; nothing: the partition stays as it is
  std::int64_t deleted = 0;  // offsets that the source has deleted before the copier or the merge had passed them

  bool operator==(const PartitionImport&) const = default;
};

struct ImportPlan {
  std::string merge;  // its name; empty on a command line
  std::string source_id = {}, group = {};
  std::string origin = {};  // where the offsets were read
  bool translates_schemas = false;
  std::vector<PartitionImport> partitions = {};
  Findings findings = {};  // before any is accepted
  bool is_committed = false;
  std::string error = {};  // a cluster cannot be used, or the commit has failed

  void refuse(const FindingType& type, std::string message, std::string remedy = {}) {
    findings.add(type, Severity::problem, {}, std::move(message), std::move(remedy));
  }
  void refuse_topic(const FindingType& type, const std::string& topic, std::string message, std::string remedy = {}) {
    findings.add(type, Severity::problem, {topic}, std::move(message), std::move(remedy));
  }
  Findings judged(const AcceptedCodes& accepted) const {
    return with_overrides(findings, refused::acceptable, accepted);
  }
  bool may_commit(const ImportRequest& request) const {
    return error.empty() && !judged(request.accepted).has(Severity::problem);
  }
  bool has_changes() const {
    return std::ranges::any_of(partitions, [](const PartitionImport& one) { return one.position.has_value(); });
  }
};

}  // namespace proxy::offset_import
