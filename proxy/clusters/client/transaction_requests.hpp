#pragma once
#include "proxy/clusters/client/client.hpp"

namespace proxy::kafka {

struct Transaction {
  std::string id;
  bool is_ongoing = false;            // false: it has ended, and some markers are not written yet
  std::set<std::string> topics = {};  // that are still to get a marker
};

// The transactions that will write markers. Brokers omit the ids that the principal may not describe, and list none
// before Kafka 3.0.
Async<std::vector<Transaction>> unfinished_transactions(Client& client);

}  // namespace proxy::kafka
