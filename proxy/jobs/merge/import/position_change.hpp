#pragma once
#include "proxy/jobs/merge/groups/sources.hpp"
#include "proxy/jobs/merge/import/plan.hpp"

// `position set`: an operator moves or confirms the positions of a stopped merge, or of its paused topics.
namespace proxy::offset_import {

struct WantedPosition {
  enum class Place { offset, earliest, latest, current };

  std::string topic;
  std::optional<std::int32_t> partition = {};  // nothing: all
  Place place = Place::offset;
  std::int64_t offset = 0;
};

struct PositionChange {
  kafka::TopicPartition partition;
  std::optional<std::int64_t> before;  // nothing: it has no position
  std::int64_t after = 0;
  // In offsets, which can be more than the records.
  std::int64_t repeated = 0, skipped = 0;
  std::string destination = {};  // the topic that gets those records
  std::int64_t serial = 0;       // of `before`
};

struct PositionPlan {
  std::string group = {};
  std::vector<PositionChange> changes = {};
  Findings refusals = {};
  bool is_running = false;  // so its instances have to make the commits
};

// Only reads. Throws std::runtime_error if a cluster cannot be used.
Async<PositionPlan> plan_positions(const group_move::NamedMerge& merge, std::vector<WantedPosition> wanted);

// Plans again, because the operator may have been asked in between. Returns the refusals.
Async<Findings> commit_positions(const group_move::NamedMerge& merge, std::vector<WantedPosition> wanted,
                                 PositionPlan plan);

}  // namespace proxy::offset_import
