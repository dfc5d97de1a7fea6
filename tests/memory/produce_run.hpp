#pragma once
#include "tests/memory/connection.hpp"

namespace memory {

struct Run {
  kafka::TopicPartition partition;
  kafka::Leader leader;
  std::vector<Bytes> batches;
  std::shared_ptr<IdListener> listener;
};

// A kafka::BatchRun. Its batches are appended one by one, so anything can happen between them. If the connection
// breaks, the broker still appends those that it has received.
proxy::Async<kafka::Produced> produce_run(std::shared_ptr<Connection> link, Run run);

}  // namespace memory
