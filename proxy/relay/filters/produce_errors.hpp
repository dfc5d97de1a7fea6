#pragma once
#include <algorithm>
#include <array>
#include <cstddef>

#include "codec/error_codes.hpp"

// How the brokers' errors in Produce responses are counted.
namespace proxy::produce_errors {

// The errors that no retry of the same batch cures. docker/monitoring/alerts.yaml has the same list.
inline constexpr std::array lasting{codec::Code::corrupt_message,
                                    codec::Code::message_too_large,
                                    codec::Code::invalid_topic,
                                    codec::Code::record_list_too_large,
                                    codec::Code::invalid_required_acks,
                                    codec::Code::topic_authorization_failed,
                                    codec::Code::cluster_authorization_failed,
                                    codec::Code::invalid_timestamp,
                                    codec::Code::unsupported_for_message_format,
                                    codec::Code::policy_violation,
                                    codec::Code::transactional_id_authorization_failed,
                                    codec::Code::unsupported_compression_type,
                                    codec::Code::invalid_record};

inline bool is_lasting(codec::Code code) {
  return std::ranges::contains(lasting, code);
}

// Each code has a counter, with room for those of later Kafka releases. Any other counts as UNKNOWN_SERVER_ERROR (-1).
inline constexpr std::size_t counters = 200;

constexpr std::size_t counter_of(codec::Code code) {
  const auto index = static_cast<std::size_t>(codec::to_wire(code));
  return index < counters ? index : 0;
}
constexpr codec::Code code_of(std::size_t counter) {
  return counter == 0 ? codec::Code::unknown_server_error : static_cast<codec::Code>(counter);
}

}  // namespace proxy::produce_errors
