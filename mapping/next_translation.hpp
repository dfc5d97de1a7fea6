#pragma once
#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "mapping/translation.hpp"

namespace mapping {

// What a switch has found at the cluster that the clients leave ("old"), and prepared at the other one ("new").
struct Handover {
  struct Producer {
    ProducerId id;
    std::int32_t epoch = 0;
  };

  // As DescribeProducers reports it.
  struct Writer {
    std::int32_t partition = 0;
    Producer producer;
    std::int32_t last_sequence = -1;
  };

  struct Topic {
    TopicId old_id, new_id;
    std::vector<Writer> writers = {};
    std::vector<std::int64_t> cutover = {};  // by partition; only of a failover
  };

  struct Transaction {
    Producer old_producer, new_producer;
    // The transactional id's producer id a moment earlier. It differs if the epoch has just overflowed.
    ProducerId earlier_id = no_producer_id;
  };

  Term term;  // the one that begins
  std::int64_t timestamp = 0;
  std::map<std::string, Topic> topics = {};
  std::vector<Transaction> transactions = {};
  bool is_term_recent = false;  // the one that ends began within the retry window
};

// How long after a switch a retry of a batch that the former cluster has appended is recognised.
inline constexpr std::chrono::minutes retry_window{10};

// The tables of the next term: new rows, and those of `current` that a client may still need.
Translation::Tables next_tables(const Translation& current, const Handover& handover);

}  // namespace mapping
