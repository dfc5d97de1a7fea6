#pragma once
#include "config/types/merge.hpp"
#include "proxy/copy/preflight/checks.hpp"

namespace proxy::preflight {

// The source of a merge.
struct MergeReach {
  std::string name;
  std::string source_id = {};
  std::set<std::string> brokers = {};  // of the source, as they advertise themselves
  bool has_begun = false;
  bool translates_schemas = false;
  // The source's topics whose values are translated or begin like ids, by the topics that they are merged into.
  std::map<std::string, std::string> schema_topics = {};
};

struct MergeReport : CopyReport {
  MergeReach reach = {};
};

// A merge that starts searches the destination itself, and must not read it twice. It also starts without its schema
// registries.
enum class Positions { checked, left_to_merge };

// Takes the steps with which the merge would begin, without changing either cluster.
Async<MergeReport> check_merge(const config::Merge& config, kafka::Client& source, kafka::Client& destination,
                               Positions positions = Positions::checked);

// Reports two merges of one file whose sources have the same id, before either has claimed it.
void check_distinct_sources(const MergeReach& earlier, MergeReport& report);

}  // namespace proxy::preflight
