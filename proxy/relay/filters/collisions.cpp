#include "proxy/relay/filters/collisions.hpp"

#include "proxy/base/clock.hpp"

namespace proxy {
namespace {

using mapping::Decision;
using mapping::Outcome;

constexpr std::size_t questions_max = 1024;

bool is_chained(const Decision& decision, mapping::ProducerId pid) {
  return decision.outcome == Outcome::passed && pid != mapping::no_producer_id;
}

}  // namespace

Collisions::Judgement Collisions::refine(const Decision& decision, mapping::ProducerId pid, const BatchPlace& place) {
  if (place.topic_id ? shared_.state_topic.is(*place.topic_id) : shared_.state_topic.is(place.topic_name))
    return {{Outcome::state_topic, decision.pid}};
  return judge(decision, pid, place);
}

bool Collisions::may_defer(const Decision& decision, mapping::ProducerId pid) const {
  return is_chained(decision, pid) ? !shared_.state.holds_nothing() : depends_on_state(decision);
}

bool Collisions::depends_on_state(const Decision& decision) const {
  const bool cannot_be_natural = decision.outcome == Outcome::is_no_producer_id || decision.is_possible_alias;
  return cannot_be_natural || (decision.outcome == Outcome::mapped && !shared_.state.is_undisputed(source_));
}

// Where a batch is deferred it keeps the id of the decision without memory, a negative one: so the broker does not ask
// its transaction coordinator about it.
Collisions::Judgement Collisions::judge(const Decision& decision, mapping::ProducerId pid, const BatchPlace& place) {
  if (is_chained(decision, pid)) return {{judge_chained(pid, place), decision.pid}};
  if (!depends_on_state(decision)) return {decision};

  const auto topic_id = topic_id_of(place);
  if (!topic_id) return {{Outcome::no_topic_id, decision.pid}};
  const mapping::Identity identity{source_, *topic_id, place.key.partition, pid};
  const auto verdict = shared_.state.decide(identity, now(), last_);
  if (verdict.outcome == Outcome::mapped) {
    if (verdict.needs_work) request_work(identity);
    return {{Outcome::mapped, verdict.mapped}};
  }
  return {{verdict.outcome, decision.pid}, verdict.needs_work ? std::optional(identity) : std::nullopt};
}

Outcome Collisions::judge_chained(mapping::ProducerId pid, const BatchPlace& place) {
  if (const auto topic_id = topic_id_of(place)) return shared_.state.see_chained(*topic_id, place.key.partition, pid);
  // Where nobody has a salt it meets nobody, wherever it goes.
  return shared_.state.holds_nothing() ? Outcome::passed : Outcome::no_topic_id;
}

std::optional<mapping::TopicId> Collisions::topic_id_of(const BatchPlace& place) {
  if (place.topic_id) return place.topic_id;
  const auto at = TopicIds::Clock::now();
  const auto changes = shared_.topic_ids.changes();
  const bool is_same = place.topic_name == last_topic_ && changes == last_changes_;
  if (!is_same || !last_topic_id_ || last_topic_id_->is_stale(at)) {
    last_topic_ = place.topic_name;
    last_changes_ = changes;
    last_topic_id_ = shared_.topic_ids.find(place.topic_name, at);
    const auto doubt = doubts_.find(place.topic_name);
    if (last_topic_id_ && doubt != doubts_.end() && last_topic_id_->since < doubt->second) last_topic_id_.reset();
    if (!last_topic_id_ || last_topic_id_->is_stale(at)) ask(place.topic_name);
  }
  if (!last_topic_id_) return std::nullopt;
  return last_topic_id_->id;
}

bool Collisions::is_state_topic(std::span<const std::byte> topic, bool is_id) const {
  if (!is_id) return shared_.state_topic.is({reinterpret_cast<const char*>(topic.data()), topic.size()});
  mapping::TopicId id;
  std::ranges::copy(topic, id.bytes.begin());
  return shared_.state_topic.is(id);
}

bool Collisions::ask_for_state_topic() {
  if (has_asked_for_state_topic_) return false;
  questions_.insert(shared_.state_topic.name());
  return true;
}

std::set<std::string> Collisions::take_questions() {
  if (questions_.contains(shared_.state_topic.name())) has_asked_for_state_topic_ = true;
  return std::exchange(questions_, {});
}

void Collisions::ask(std::string_view topic_name) {
  if (topic_name.size() > BatchPlace::name_size_max) return;      // there is none
  shared_.topic_ids.need(source_.value, TopicIds::Clock::now());  // or the answer would not be learnt
  if (questions_.size() < questions_max) questions_.emplace(topic_name);
}

void Collisions::learn(std::string_view topic_name, const mapping::TopicId& id) {
  if (id == mapping::TopicId{}) return;
  if (shared_.state_topic.is(topic_name)) shared_.state_topic.learn(id);
  shared_.topic_names.learn(id, topic_name);
  if (!needs_topic_ids()) return;
  shared_.topic_ids.learn(topic_name, id, TopicIds::Clock::now());
}

void Collisions::saw_name_alone(std::string_view topic_name) {
  if (!needs_topic_ids()) return;
  if (doubts_.size() >= questions_max) doubts_.clear();
  doubts_.insert_or_assign(std::string(topic_name), TopicIds::Clock::now());
  last_topic_id_.reset();
  ask(topic_name);
}

}  // namespace proxy
