// The states of a topic record, and the changes between them.
#include "proxy/jobs/copy/records/topic_record.hpp"

namespace proxy {
namespace {

using Phase = TopicRecord::Phase;
using enum TopicRecord::State;

constexpr unsigned new_topic = 1U << 31;  // no record, or one about another topic or source

template <typename... States>
constexpr unsigned any_of(States... states) {
  return ((1U << static_cast<unsigned>(states)) | ...);
}

struct Row {
  TopicRecord::State state;
  std::string_view name;
  Phase phase;
  unsigned predecessors;  // besides the state itself
  bool has_owner;         // false: no command is at work in this state
};

constexpr unsigned any_copy =
    any_of(padding, seeding, rolling, cleaning, backfilling, replicating, mirroring, promoting, prepared, cancelling);

constexpr std::array table{
    Row{padding, "padding", Phase::first_copy, new_topic, false},
    Row{seeding, "seeding", Phase::first_copy, new_topic, false},
    Row{rolling, "rolling", Phase::first_copy, any_of(seeding), false},
    Row{cleaning, "cleaning", Phase::first_copy, any_of(rolling), false},
    Row{backfilling, "backfilling", Phase::first_copy, new_topic | any_of(padding), false},
    Row{replicating, "replicating", Phase::first_copy, new_topic | any_of(backfilling), false},
    Row{mirroring, "mirroring", Phase::mirroring,
        new_topic | any_of(padding, cleaning, replicating, cancelling, reversing), false},
    Row{promoting, "promoting", Phase::promoting, any_of(mirroring, prepared, cancelling), true},
    Row{prepared, "prepared", Phase::promoting, any_of(promoting), false},
    // A promotion is discarded after its commit point only once the promoted topic is deleted.
    Row{cancelling, "cancelling", Phase::promoting, any_of(promoting, prepared, committed, promoted), true},
    // `failover` commits any copy.
    Row{committed, "committed", Phase::promoted, any_copy, true},
    // `reverse` puts the record back if it finds the topic in use.
    Row{promoted, "promoted", Phase::promoted, new_topic | any_of(committed, reversing), false},
    Row{reversing, "reversing", Phase::reversing, new_topic | any_of(mirroring, committed, promoted, recopying), true},
    Row{recopying, "recopying", Phase::reversing, any_of(reversing), true},
};

static_assert(std::ranges::is_sorted(table, {}, &Row::state) &&
              table.size() == static_cast<std::size_t>(recopying) + 1);

const Row& row_of(TopicRecord::State state) {
  return table.at(static_cast<std::size_t>(state));
}

}  // namespace

Phase TopicRecord::phase() const {
  return row_of(state).phase;
}

bool is_valid_change(const std::optional<TopicRecord>& before, const std::optional<TopicRecord>& after) {
  if (!after) return !before || before->state == reversing;
  const bool is_continued = before && before->destination_topic_id == after->destination_topic_id &&
                            before->source_cluster_id == after->source_cluster_id;
  if (is_continued && before->state == after->state) return true;
  return (row_of(after->state).predecessors & (is_continued ? any_of(before->state) : new_topic)) != 0;
}

TopicRecord in_state(TopicRecord record, TopicRecord::State state) {
  if (record.state == replicating && state == mirroring) record.is_end_unconfirmed = true;
  record.state = state;
  if (!row_of(state).has_owner) record.owner.clear();
  if (state != promoted) record.is_reversed = false;
  if (state == mirroring) {
    record.unfenced.reset();
    record.replicas.reset();
  }
  if (state == mirroring || state == promoting) {
    record.is_released = false;
    record.cutover = {};
    record.promoted_starts.clear();
    record.unrestored.reset();
  }
  return record;
}

std::string_view to_string(TopicRecord::State state) {
  return row_of(state).name;
}

std::optional<TopicRecord::State> parse_state(std::string_view name) {
  const auto* row = std::ranges::find(table, name, &Row::name);
  return row == table.end() ? std::nullopt : std::optional(row->state);
}

}  // namespace proxy
