#pragma once
#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <random>
#include <vector>

#include "proxy/relay/filters/order_rule.hpp"

namespace proxy::order_simulation {

// What a client does with a batch that has failed. All but the first wait for the batches in flight, and then send
// their oldest batch first.
enum class Habit : std::uint8_t {
  retries_each_alone,  // after a backoff of its own that grows to a second, and so in any order
  retries,
  gives_up,  // after three retries, as sarama does
  gives_up_at_once,
  goes_back,      // to a checkpoint, before batches that are stored already
  changes_bytes,  // of its oldest batch, at each attempt
  changes_epoch,  // after giving its oldest batch up, as the Java producer does
  splits,         // if the broker finds the batch too large
};

// A client, the rule of its connection, and a broker that refuses all batches during some outages.
class Simulation {
 public:
  using Time = OrderRule::Time;
  using Duration = Time::duration;

  static constexpr int partitions = 3;
  static constexpr std::uint32_t records = 4000, batch_records = 8;  // of each partition

  struct Partition {
    std::vector<std::uint32_t> log;  // each record's first copy
    std::vector<std::uint32_t> given_up;
  };
  struct Outcome {
    std::vector<Partition> partitions = std::vector<Partition>(Simulation::partitions);
    Duration longest_recovery = {};  // from the broker's last error in a partition to a refusal there
    Duration longest_stall = {};     // the same, but from the last stored batch if that is later
    int refusals = 0, closed_connections = 0;
  };

  Simulation(Habit habit, std::uint32_t seed);
  Outcome run();

 private:
  struct Batch {
    int partition = 0;
    std::uint32_t first = 0, end = 0;  // records
    std::uint32_t epoch = 0, variant = 0;
    int failures = 0;
    Time due_at = {};
    std::uint32_t epoch_start = 0;  // the record with the sequence 0
  };
  struct Producer {
    std::uint32_t next = 0, epoch = 0, epoch_start = 0;
    std::vector<Batch> failed;
    std::size_t in_flight = 0;
    std::vector<bool> is_stored = std::vector<bool>(records);
    Time broker_error_at = {}, stored_at = {};
  };
  enum class Reply : std::uint8_t { stored, retriable, too_large };
  struct Request {
    std::vector<Batch> batches;
    std::vector<Reply> replies = {};
  };

  bool chance(std::uint32_t percent) { return random_() % 100 < percent; }
  bool is_done() const;
  OrderRule::Batch as_seen(const Batch& batch) const;
  std::optional<Batch> next_batch(int partition);
  void send();
  void forward();
  Reply reply_to(const Batch& batch);
  void respond();
  void receive();
  void take_error(Batch batch, Reply reply);
  void give_up(const Batch& batch);
  void reconnect();

  Habit habit_;
  std::mt19937 random_;
  std::size_t window_ = 1 + random_() % 5;
  bool sends_offsets_ = chance(50);
  std::optional<OrderRule> rule_;
  Time now_ = Time() + std::chrono::hours(1);
  Time outage_ends_at_, next_outage_at_ = now_;
  std::vector<Producer> producers_ = std::vector<Producer>(partitions);
  std::deque<Request> sent_, forwarded_, answered_;
  Outcome outcome_;
};

}  // namespace proxy::order_simulation
