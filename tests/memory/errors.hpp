#pragma once
#include "proxy/clusters/client/error.hpp"

namespace memory {

namespace kafka = proxy::kafka;

// The error codes that brokers send and kafka::Code does not name.
namespace code {
// NOLINTBEGIN(clang-analyzer-optin.core.EnumCastOutOfRange)
inline constexpr kafka::Code request_timed_out{7}, coordinator_not_available{15}, not_coordinator{16},
    out_of_order_sequence{45}, invalid_producer_epoch{47}, invalid_txn_state{48}, invalid_producer_id_mapping{49},
    concurrent_transactions{51}, coordinator_fenced{52}, producer_fenced{90}, fenced_leader_epoch{74},
    unknown_leader_epoch{75}, transaction_abortable{120};
// NOLINTEND(clang-analyzer-optin.core.EnumCastOutOfRange)
}  // namespace code

[[noreturn]] inline void refuse(kafka::Code error, std::string_view message = {}) {
  throw kafka::broker_error(error, message);
}

inline void check(kafka::Code error) {
  if (error != kafka::Code::none) refuse(error);
}

}  // namespace memory
