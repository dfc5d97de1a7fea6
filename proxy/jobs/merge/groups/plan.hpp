#pragma once
#include <array>

#include "proxy/checks/acceptance.hpp"
#include "proxy/jobs/merge/following/stamp.hpp"
#include "proxy/kafka/client/types.hpp"

// What `groups move` is asked, and what it makes of each group. The *hub* is the merges' destination.
namespace proxy::group_move {

namespace refused {
inline constexpr FindingType not_checked{"not_checked"};
inline constexpr FindingType no_offsets{"no_offsets"};
inline constexpr FindingType target_members{"target_members"};
inline constexpr FindingType members{.code = "members", .if_accepted = "the group's later progress is read again"};
inline constexpr FindingType has_offsets{.code = "has_offsets", .if_accepted = "those offsets are replaced"};
inline constexpr FindingType other_sources{.code = "other_sources",
                                           .if_accepted = "the earlier records of such sources are skipped"};
inline constexpr FindingType merge_behind{.code = "merge_behind", .if_accepted = "more records are read again"};
inline constexpr FindingType records_missing{.code = "records_missing", .if_accepted = "those records are skipped"};
inline constexpr std::array acceptable{&members, &has_offsets, &other_sources, &merge_behind, &records_missing};
}  // namespace refused

enum class Direction : std::uint8_t { to_hub, back };

struct Request {
  std::vector<std::string> groups;  // patterns
  Direction direction = Direction::to_hub;
  AcceptedCodes accepted = {};
  std::chrono::milliseconds timeout = std::chrono::seconds(90);  // of each wait
};

struct PlannedOffset {
  std::string source_id;  // where it is committed; empty: at the hub
  kafka::TopicPartition partition;
  std::int64_t offset = 0;
  std::int64_t reread = 0;                     // an upper bound, in records
  std::optional<following::Stamp> stamp = {};  // if the group is to follow the merge from there on
};

struct GroupPlan {
  enum class Commit : std::uint8_t { none, done, failed };

  std::string group;
  std::vector<PlannedOffset> offsets = {};
  Findings findings = {};                   // before any is accepted
  std::set<std::string> other_topics = {};  // that the group reads too, and whose offsets stay behind
  Commit commit = Commit::none;
  std::string commit_error = {};

  void refuse(const FindingType& type, std::string message, std::string remedy = {}) {
    findings.add(type, Severity::problem, {}, std::move(message), std::move(remedy));
  }
  Findings judged(const AcceptedCodes& accepted) const {
    return with_overrides(findings, refused::acceptable, accepted, group);
  }
  bool is_refused(const Request& request) const { return judged(request.accepted).has(Severity::problem); }
  std::int64_t reread() const {
    std::int64_t sum = 0;
    for (const auto& one : offsets) sum += one.reread;
    return sum;
  }
};

}  // namespace proxy::group_move
