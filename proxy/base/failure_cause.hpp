#pragma once
#include <cstdint>

namespace proxy {

// The reasons for a failure that callers treat differently.
enum class FailureCause : std::uint8_t {
  other,
  closed,     // by the peer
  silent,     // no connection or no response in time
  not_kafka,  // the peer's response is no Kafka frame
  tls,
  untrusted_certificate,  // this and the next two: of the server
  wrong_certificate_name,
  wrong_certificate_dates,
  refused_client_certificate,
  authentication,  // it lasts until somebody changes credentials or certificates
  login_busy,      // the broker or the source of credentials may accept the same login in a moment
  needs_restore,   // of the state topic, so no setting helps
};

// Of an HTTP response.
constexpr bool is_temporary_status(long status) {
  return status >= 500 || status == 408 || status == 429;
}

}  // namespace proxy
