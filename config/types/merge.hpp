#pragma once
#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "config/types/copy.hpp"

namespace config {

// What a merge does with the batches that were merged into its source. `automatic` leaves out those of its destination.
enum class Chained { automatic, copy, skip };

// Whether a merge sends each batch as it is, with its producer's ID, or joins those that are too small for a request.
enum class Batches { keep, join };

// Whether the destination may have a source's records from before the merge. `resume` is written "continue".
enum class EarlierCopies { ask, resume, none };

// The destination topics whose partition count and limits a merge raises: those that a merge has created, or all.
enum class AlterTopics { created, all };

// A copy with mapped producer IDs, into topics that have other writers.
struct Merge final : Copy {
  Merge() { pipelining = false; }  // brokers check no sequence of a mapped ID, so they cannot keep a run in order

  std::string into = {};                        // see topic_template.hpp; empty: each topic keeps its name
  std::optional<std::int32_t> partitions = {};  // partition n goes to n modulo this; unset: to n
  std::vector<std::string> groups = {};         // that follow it, as regular expressions; none: no group does
  std::vector<std::string> paused = {};         // patterns of topics that are watched, and not copied
  Chained chained = Chained::automatic;
  Batches batches = Batches::join;
  AlterTopics alter_topics = AlterTopics::created;
  std::string origin_header = {};            // the name of a header that records get; empty: none
  std::optional<std::uint32_t> region = {};  // as a source's
  std::optional<Cluster> listener = {};      // of a proxy, in a file; unset there: the merge maps the IDs itself
  std::string source_id = {};  // replaces the source's cluster id in all that a merge stores; empty: nothing does

  EarlierCopies earlier_copies = EarlierCopies::ask;
  // What else the file names. Those are different sources, so their equal records are no copies.
  std::vector<std::string> other_merges = {}, other_source_ids = {};

  // Patterns for TOPIC-key and TOPIC-value: parts that have schema ids of any subject, and parts that have none.
  std::vector<std::string> translate_schemas = {}, ignore_schemas = {};

  const char* kind() const override { return "merge"; }
  bool translates_schemas() const { return !source.schema_registry.empty(); }
  bool changes_records() const { return !origin_header.empty() || translates_schemas(); }
};

}  // namespace config
