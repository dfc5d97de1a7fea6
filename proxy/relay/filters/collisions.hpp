#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "mapping/pid_mapper.hpp"
#include "mapping/state/state.hpp"
#include "proxy/base/clock.hpp"
#include "proxy/relay/filters/batch_place.hpp"
#include "proxy/relay/filters/topic_ids.hpp"

namespace proxy {

// What all sessions share about collisions; absent with `state: off`.
struct CollisionContext {
  using RequestWork = std::function<void(const mapping::Identity&)>;
  CollisionContext(const mapping::State& the_state, RequestWork the_request_work, std::string topic)
      : state(the_state), request_work(std::move(the_request_work)), state_topic(std::move(topic)) {}

  const mapping::State& state;
  const RequestWork request_work;  // on a salt; on any thread
  StateTopicName state_topic;
  TopicIds topic_ids;
  TopicNames topic_names;
};

// One session's view of collisions: takes what the memoryless mapping says of a batch, and says what it becomes given
// what is remembered. In the normal case, an owner's producer, that is one atomic load.
//
// Its invariant: nothing is written for a client that no broker knows. A deferred batch goes to the broker, made
// refusable; the work on its salt begins with the broker's 87, which shows that the topic and the partition are there
// and that the client may write to it. For acks=0, see SaltWait.
class Collisions {
 public:
  // `shared` must outlive it.
  Collisions(CollisionContext& shared, mapping::SourceIndex source) : shared_(shared), source_(source) {}

  struct Judgement {
    mapping::Decision decision;
    std::optional<mapping::Identity> work = {};  // of a deferred batch: to be asked for when a broker has judged it
  };
  // `pid`: as the client has sent it.
  Judgement refine(const mapping::Decision& decision, mapping::ProducerId pid, const BatchPlace& place);
  // Whether refine() could defer the batch in some partition.
  bool may_defer(const mapping::Decision& decision, mapping::ProducerId pid) const;

  // What the ID of a batch would become now, or no_producer_id if the batch would be refused. It starts no work.
  mapping::ProducerId stored_id(const mapping::TopicId& topic, std::int32_t partition, mapping::ProducerId pid) const {
    return shared_.state.verdict_for({source_, topic, partition, pid}, now()).mapped;
  }

  void request_work(const mapping::Identity& identity) { shared_.request_work(identity); }
  // The partitions for which the broker would not take a batch, as it has told the current SaltWait.
  std::set<PartitionKey> unwritable;

  // `topic`: its name, or the 16 bytes of its id.
  bool is_state_topic(std::span<const std::byte> topic, bool is_id) const;

  // Names of topics whose ids are to be asked for on the session's own broker connection.
  const std::set<std::string>& questions() const { return questions_; }
  std::set<std::string> take_questions();
  bool knows_state_topic() const { return shared_.state_topic.is_id_known(); }
  // Once a session. False: it was, and a client that is told no id of it may not change it either.
  bool ask_for_state_topic();
  void learn(std::string_view topic_name, const mapping::TopicId& id);
  // A broker knows no topic of that name: if it comes back, it is another one.
  void forget_topic(std::string_view topic_name) { shared_.topic_ids.forget(topic_name); }
  // A client that speaks a Metadata without ids has asked for this topic.
  void saw_name_alone(std::string_view topic_name);

 private:
  Judgement judge(const mapping::Decision& decision, mapping::ProducerId pid, const BatchPlace& place);
  bool depends_on_state(const mapping::Decision& decision) const;
  std::optional<mapping::TopicId> topic_id_of(const BatchPlace& place);
  mapping::Outcome judge_chained(mapping::ProducerId pid, const BatchPlace& place);
  void ask(std::string_view topic_name);
  // Where nobody ever takes a salt, nothing has to be learnt from Metadata answers.
  bool needs_topic_ids() const {
    return !shared_.state.is_undisputed(source_) || shared_.topic_ids.are_needed(source_.value, TopicIds::Clock::now());
  }

  CollisionContext& shared_;
  mapping::SourceIndex source_;
  mapping::LastHit last_;
  std::string last_topic_;  // whose id is `last_topic_id_`: found without the lock that all threads share
  std::optional<TopicIds::Known> last_topic_id_;
  std::uint64_t last_changes_ = 0;  // as of then
  // Who asks for a topic again may have cause to, since it may be another one by now: what was learnt before counts for
  // him no more.
  std::map<std::string, TopicIds::Clock::time_point, std::less<>> doubts_;
  std::set<std::string> questions_;
  bool has_asked_for_state_topic_ = false;
};

}  // namespace proxy
