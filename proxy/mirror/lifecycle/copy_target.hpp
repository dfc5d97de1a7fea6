#pragma once
#include "proxy/clusters/client/client.hpp"

namespace proxy {

// `--once` gives up when nothing has advanced for this long: twice the longest session timeout.
inline constexpr std::chrono::minutes stall_max{10};

// Up to where `--once` copies a partition.
struct CopyTarget {
  std::int64_t offset;
  bool has_open_transaction;  // which begins at `offset`
};

// Waits a few seconds for open transactions, and logs the offsets that one holds back.
Async<CopyTarget> find_copy_target(kafka::Client& source, kafka::TopicPartition partition, std::string mirror);

}  // namespace proxy
