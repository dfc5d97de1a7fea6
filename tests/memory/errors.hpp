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
inline constexpr kafka::Code coordinator_load_in_progress{14}, illegal_generation{22}, rebalance_in_progress{27},
    member_id_required{79}, fenced_instance_id{82}, fenced_member_epoch{110}, stale_member_epoch{113};
// NOLINTEND(clang-analyzer-optin.core.EnumCastOutOfRange)
}  // namespace code

[[noreturn]] inline void refuse(kafka::Code error, std::string_view message = {}) {
  throw kafka::broker_error(error, message);
}

inline void check(kafka::Code error) {
  if (error != kafka::Code::none) refuse(error);
}

// The error code of a call, as a response has it.
template <typename Call>
std::int16_t code_of(Call call) {
  try {
    call();
    return 0;
  } catch (const kafka::Error& error) {
    return static_cast<std::int16_t>(error.code());
  }
}

}  // namespace memory
