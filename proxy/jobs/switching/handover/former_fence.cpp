#include "proxy/jobs/switching/handover/former_fence.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/copy/topics/fence_marks.hpp"
#include "proxy/jobs/mirror/cutover/fence.hpp"
#include "proxy/jobs/switching/journal/finding_types.hpp"
#include "proxy/jobs/switching/journal/formats.hpp"

namespace proxy::switching {
namespace {

// The topics of the former cluster that were promoted at the active one.
class FormerTopics {
 public:
  FormerTopics(Journals& journals, State state)
      : state_(std::move(state)),
        former_(journals.of(state_.former).site().client),
        promotions_(journals.of(state_.active).site().client),
        reversals_(former_) {}

  Async<> read() {
    auto reading = cutover::read_records(promotions_);
    co_await former_.refresh_metadata();
    co_await cutover::read_records(reversals_);
    co_await reading;
    for (const auto& [name, record] : promotions_.all()) {
      const auto topic = former_.metadata().topics.find(name);
      if (record && record->is_promoted() && record->source_cluster_id == state_.former &&
          topic != former_.metadata().topics.end() && topic->second.id == record->source_topic_id &&
          !is_superseded(*record, reversals_.find(name)))
        topics_.push_back({name, topic->second.partitions(), *record});
    }
  }

  // The promoted topics' records get the settings first, because `reverse` restores them from there.
  Async<cutover::Fence::Targets> note_settings() {
    co_await cutover::for_each(topics_, [this](const Topic& topic) { return note_settings_of(topic); });
    cutover::Fence::Targets targets;
    for (const auto& topic : topics_) targets.push_back(noted_.at(topic.name).target);
    co_return targets;
  }

  // A repeated call has less to do, so a busy cluster is fenced in the end.
  Async<> fence(kafka::SendGuard guard) {
    cutover::Fence fence(former_, [&guard](const std::string&) { return guard; });
    for (const auto& portion : portions_above(marker_size)) co_await fence.refuse_records(portion);
    for (const auto& portion : portions_above(0)) co_await fence.refuse_markers(portion);
  }

  Async<std::set<std::string>> grown_partitions() {
    std::set<std::string> grown;
    co_await cutover::for_each(topics_, [&](const Topic& topic) { return compare(topic, grown); });
    co_return grown;
  }

 private:
  struct Topic {
    std::string name;
    std::int32_t partitions;
    TopicRecord record;
  };

  struct Noted {
    cutover::Fence::Target target;
    std::int64_t size_limit;
  };

  Async<> note_settings_of(const Topic& topic) {
    const auto config = co_await former_.describe_config(topic.name);
    auto record = topic.record;
    record.unfenced = cutover::unfenced_state(config, record.unfenced, false, false);
    if (record != topic.record) {
      const auto stored = co_await promotions_.replace(topic.name, topic.record, record);
      if (stored != TopicRecords::Stored::yes)
        throw RetriableError("the record of topic " + topic.name + " is changing");
    }
    // After a failover, the record may list an owner mark and a DENY ACL that an interrupted switch has never set, and
    // Fence fails if a listed mark is missing. The size limit stops writes without either, so this fence never requires
    // the mark, and sets no ACL after a failover.
    auto original = *record.unfenced;
    original.has_owner = false;
    original.has_acl = original.has_acl && !state_.attempt.is_failover;
    noted_[topic.name] = {{topic.name, topic.partitions, "", fence_owner(state_.active, topic.name), original},
                          number_of(config, fence_key, INT64_MAX)};
  }

  // The topics whose max.message.bytes is above `size_limit`, in portions. Fence may alter a topic only within
  // TopicRecords::lease of reading its settings, and would miss that deadline with too many topics at once.
  std::vector<cutover::Fence::Targets> portions_above(std::int64_t size_limit) const {
    constexpr std::size_t topics_max = 250;
    std::vector<cutover::Fence::Targets> portions;
    for (const auto& [name, noted] : noted_) {
      if (noted.size_limit <= size_limit) continue;
      if (portions.empty() || portions.back().size() == topics_max) portions.emplace_back();
      portions.back().push_back(noted.target);
    }
    return portions;
  }

  Async<> compare(const Topic& topic, std::set<std::string>& grown) {
    if (!topic.record.is_sealed()) co_return;
    const auto ends = co_await former_.offsets(topic.name, topic.partitions, kafka::OffsetSpec::high_watermark);
    const auto& cutover_offsets = topic.record.cutover.offsets;
    for (std::size_t i = 0; i < ends.size(); ++i)
      if (ends[i] > (i < cutover_offsets.size() ? cutover_offsets[i] : 0))
        grown.insert(fmt::format("{}-{}", topic.name, i));
  }

  State state_;
  kafka::Client& former_;
  TopicRecords promotions_, reversals_;
  std::vector<Topic> topics_;
  std::map<std::string, Noted> noted_;
};

}  // namespace

Async<> fence_former(Journals& journals, Presence& presence, State state) {
  const auto is_due = [term = state.rank.term, former = state.former](const State& current) {
    return current.rank.term == term && current.former == former && !current.is_former_fenced;
  };
  FormerTopics topics(journals, state);
  co_await topics.read();
  const auto targets = co_await topics.note_settings();
  const auto content = serialize(targets);
  const auto note = describe_blob(state.rank.term, "fence-" + state.attempt.id, content);
  co_await journals.of(state.former).store(note, content);
  co_await topics.fence(presence.guard(is_due));

  while (is_due(*journals.state())) {
    auto next = successor(*journals.state());
    next.attempt.fence = note;
    next.is_former_fenced = true;
    co_await journals.advance(next);
  }
}

Async<std::optional<Finding>> find_left_behind(Journals& journals, State state) {
  if (state.attempt.is_failover || state.attempt.from != state.former) co_return std::nullopt;
  FormerTopics topics(journals, state);
  co_await topics.read();
  auto grown = co_await topics.grown_partitions();
  if (grown.empty()) co_return std::nullopt;
  const auto address = journals.of(state.former).address();
  co_return Finding{&found::left_behind, Severity::problem, std::move(grown),
                    "has got records at " + address + " after the clients had left, which only that cluster has",
                    "Point their producer at the proxy. `mirrorpid reverse --save-diverged FILE --recopy` with this "
                    "--config saves them, and makes the topics copies again"};
}

}  // namespace proxy::switching
