#pragma once
#include "config/types/merge.hpp"
#include "proxy/jobs/copy/preflight/checks.hpp"
#include "proxy/jobs/merge/model/position_store.hpp"
#include "proxy/jobs/merge/topics/topic_change.hpp"

namespace proxy::preflight {

// The source of a merge.
struct MergeReach {
  std::string name;
  std::string source_id = {};
  std::set<std::string> brokers = {};  // of the source, as they advertise themselves
  // For each destination topic whose keys or schema ids the source needs for itself: its problem if another source has
  // them first. Nothing: it does not wait then.
  std::map<std::pair<std::string, Exclusive>, std::optional<Finding>> exclusives = {};
  std::set<std::pair<std::string, Exclusive>> claims = {};  // those of them that it has already
  std::map<std::string, std::string> destinations = {};     // of the topics that it merges
  bool has_groups = false;
};

// What the first waiting records of a merge's topics have shown.
struct Rehearsal {
  std::size_t tried = 0;  // topics
  // The whole lists with which no tried record and no tool's topic would wait. Empty: that list needs no change.
  std::vector<std::string> exclude = {}, translate_schemas = {}, ignore_schemas = {};
};

struct MergeReport : CopyReport {
  MergeReach reach = {};
  Rehearsal rehearsal = {};
  TopicPlan plan = {};
};

// A merge that starts searches the destination itself, and must not read it twice. It also starts without its schema
// registries, and needs no rehearsal.
enum class Positions { checked, left_to_merge };

// Takes the steps with which the merge would begin, without changing either cluster.
Async<MergeReport> check_merge(const config::Merge& config, kafka::Client& source, kafka::Client& destination,
                               Positions positions = Positions::checked);

// Whether a problem keeps the topic from being merged.
bool would_wait(const CopyReport& report, const std::string& topic);

// Reports two merges of one file whose sources have the same id, before either has claimed it.
void check_distinct_sources(const MergeReach& earlier, MergeReport& report);

}  // namespace proxy::preflight
