#pragma once
#include "proxy/jobs/copy/model/item_tasks.hpp"
#include "proxy/jobs/mirror/lifecycle/topic_records.hpp"

// A backfill copies a topic's history to a single replica, which is faster, and adds the followers at its end. Ending
// one needs only the destination, because a copy needs its replicas most when its source is gone.
namespace proxy {

// A backfill that does not advance for this long ends early.
inline constexpr std::chrono::minutes backfill_stall_max{5};
// For this long after a topic record has changed, brokers can get requests that other instances based on the old one.
inline constexpr auto backfill_request_age_max = TopicRecords::lease + kafka::transit_max;

inline bool is_backfill(TopicRecord::State state) {
  return state == TopicRecord::State::backfilling || state == TopicRecord::State::replicating;
}

void warn_of_early_end(const std::string& topic, std::string_view reason);

// Gives a copy its replicas back. Returns when enough are in sync, and at once if the copy has no backfill.
Async<> end_backfill(kafka::Client& destination, TopicRecords& records, std::string copy, std::string reason);

// Ends the destination's backfills that nobody works on, whichever mirror has begun them: their source does not
// respond, or their topic was deleted or excluded.
class BackfillWatch {
 public:
  using Stuck = std::set<std::string>;

  // It keeps the copies in `stuck` that lack replicas for a reason that needs the operator.
  BackfillWatch(kafka::Client& destination, Stuck& stuck)
      : destination_(destination), stuck_(stuck), records_(destination) {}

  // Runs until it is cancelled.
  Async<> run();

 private:
  struct Watched {
    TopicRecord::State state;
    Scheduler::Time advanced_at;
    std::int64_t copied = 0;  // the sum of the log end offsets
  };

  Async<> look();
  Async<> watch(std::string copy, TopicRecord record);

  kafka::Client& destination_;
  Stuck& stuck_;
  TopicRecords records_;
  std::map<std::string, Watched> watched_;  // by copy
  ItemTasks ends_{destination_.scheduler()};
};

}  // namespace proxy
