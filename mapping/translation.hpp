#pragma once
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "mapping/term.hpp"
#include "mapping/topic_id.hpp"

namespace mapping {

// What clients have learnt at former clusters, in terms of the active one. A switch writes these tables once, so
// threads and instances share them without locks.
class Translation {
 public:
  static constexpr std::size_t rows_max = 1'000'000;  // of all tables together
  static constexpr std::int64_t no_end = std::numeric_limits<std::int64_t>::max();

  struct Topic {
    std::string name;
    TopicId client_id, broker_id;

    bool operator==(const Topic&) const = default;
  };

  // A topic is an index into `topics`.
  struct Partition {
    std::uint32_t topic = 0;
    std::int32_t index = 0;

    auto operator<=>(const Partition&) const = default;
  };

  // A transactional producer. The two epochs correspond, and so do those equally far above them.
  struct Transaction {
    ProducerId client_id, broker_id;
    std::int32_t client_epoch = 0, broker_epoch = 0;

    // A lower epoch is a zombie's and becomes 0, because the coordinator takes InitProducerId with its last epoch for a
    // retry. Only an EndTxn that raises epochs is rightly retried with that one.
    std::int16_t to_broker(std::int16_t epoch, bool is_raising_end_txn = false) const;
    bool operator==(const Transaction&) const = default;
  };

  // The sequence that a producer, in this epoch, was to use next in a partition of a former cluster.
  //
  // A transactional producer's batches are counted from there, because a broker that knows the id expects 0. An
  // idempotent producer's batches below it are retries of what the former cluster has appended.
  struct Sequence {
    ProducerId client_id;
    Partition partition;
    std::int32_t epoch = 0, next = 0;
    // `no_end` for a transactional producer. Only release 0.4 reads the time, in milliseconds since 1970.
    std::int64_t expires_at = no_end;

    std::int32_t counted_from_here(std::int32_t sequence) const;
    bool is_appended(std::int32_t sequence) const;
    auto key() const { return std::pair(client_id, partition); }
    bool operator==(const Sequence&) const = default;
  };

  // Where a partition's copied records ended at the failover that began `term`.
  struct Cutover {
    Partition partition;
    Term term;
    std::int64_t offset = 0;

    auto operator<=>(const Cutover&) const = default;
  };

  struct Tables {
    std::vector<Topic> topics = {};  // sorted by name
    std::vector<Transaction> transactions = {};
    std::vector<Sequence> sequences = {};
    std::vector<Cutover> cutovers = {};

    std::size_t rows() const { return topics.size() + transactions.size() + sequences.size() + cutovers.size(); }
    bool operator==(const Tables&) const = default;
  };

  // The rows of one client id.
  struct Producer {
    const Transaction* transaction = nullptr;
    std::span<const Sequence> sequences = {};

    const Sequence* find(Partition partition, std::int16_t epoch) const;
  };

  Translation() = default;
  Translation(Term term, Tables tables);

  Term term() const { return term_; }
  const Tables& tables() const { return tables_; }

  // An id without a row stays: its topic was created in this term.
  TopicId to_broker(const TopicId& client_id) const;
  TopicId to_client(const TopicId& broker_id) const;
  std::optional<std::uint32_t> find_topic(std::string_view name) const;
  std::optional<std::uint32_t> find_topic(const TopicId& broker_id) const;

  Producer find_producer(ProducerId client_id) const;

  // Whether a failover has happened since `then`.
  bool has_failed_over_since(Term then) const { return last_failover_ > then; }
  // The offset up to which the partition still has the records that it had in `then`.
  std::int64_t end_of(Term then, Partition partition) const;

 private:
  Term term_, last_failover_;
  Tables tables_;
  std::vector<std::uint32_t> by_client_id_, by_broker_id_;  // indexes of topics
};

}  // namespace mapping
