#pragma once
#include <functional>
#include <map>
#include <string>
#include <variant>

#include "config/types/merge.hpp"
#include "proxy/base/scheduler.hpp"
#include "proxy/merge/schemas/rule.hpp"

namespace proxy::schemas {

// The parts of a topic's records that the merge's settings translate.
Parts translated_parts(const config::Merge& merge, const std::string& topic);

// Sends the rule's requests to the two registries of a merge, and caches its results.
class Translator {
 public:
  static constexpr std::size_t cached_max = 100'000, requests_max = 2000, response_bytes_max = 8 << 20;

  Translator(const config::Merge& merge, Scheduler& scheduler, kafka::SchemaRegistry& source,
             kafka::SchemaRegistry& destination)
      : merge_(merge), scheduler_(scheduler), source_(source), destination_(destination) {}

  // The destination's id, if it is cached.
  std::optional<Id> find(const std::string& topic, Use use) const;
  // For a topic that may have been recreated on either side, together with its subjects.
  void forget(const std::string& topic);
  // Waits until find() has the id, but at most for `timeout`. The lookup goes on after that, and callers share it.
  Async<std::optional<Obstacle>> look_up(std::string topic, std::string merged_topic, Use use,
                                         Scheduler::Duration timeout);

  // See rule.hpp. These two cache nothing.
  Async<std::variant<Obstacle, bool>> verify(std::string topic, std::string merged_topic, Use use, Id stored);
  Async<std::optional<Obstacle>> check(Side side);

 private:
  // One that runs, or that has ended a moment ago. Keeping a failed one limits the rate of requests.
  struct Lookup {
    std::optional<Side> waits_for;  // nothing: for its turn
    std::optional<Obstacle> obstacle;
    std::optional<Scheduler::Time> expires_at;  // set at its end
    Signal ended;
    Async<> task;
  };
  template <typename Value>
  using Decision = std::function<Step<Value>(std::span<const Response>)>;

  Question question_of(std::string topic, std::string merged_topic, Use use) const;
  Async<> run(Lookup& lookup, Question question);
  template <typename Value>
  Async<std::variant<Obstacle, Value>> decide(Decision<Value> decision, std::optional<Side>* waits_for = nullptr);
  Async<Result<kafka::RegistryResponse>> send(Request request);

  const config::Merge& merge_;
  Scheduler& scheduler_;
  kafka::SchemaRegistry &source_, &destination_;
  Semaphore turns_{scheduler_, 32};
  std::map<std::string, std::map<Use, Id>> cache_;  // by topic
  std::size_t cached_ = 0;
  std::map<std::pair<std::string, Use>, std::shared_ptr<Lookup>> lookups_;
  Scheduler::Time next_sweep_ = Scheduler::Time::min();
  // It also ends the verifications that wait for their turn, so that a command waits for one timeout only.
  std::optional<Obstacle> outage_;
  Scheduler::Time outage_until_ = Scheduler::Time::min();
};

}  // namespace proxy::schemas
