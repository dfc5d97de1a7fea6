#include "proxy/relay/session/state.hpp"

#include <algorithm>

#include "codec/api_names.hpp"
#include "codec/login_apis.hpp"
#include "codec/switch_apis.hpp"
#include "proxy/kafka/identity/greeting.hpp"

namespace proxy {
namespace {

void log_fault(const SessionState& state, log::Limit& limit, const char* message, const Fault& fault) {
  limit.write(log::Level::warn, message,
              {{"reason", fault.reason},
               {"source", state.source()},
               {"listener", to_string(state.listener.bound)},
               {"peer", state.peer()},
               {"api", codec::api_name(fault.api_key)},
               {"version", std::to_string(fault.api_version)},
               {"correlation_id", std::to_string(fault.correlation_id)},
               {"offset", std::to_string(fault.offset)}});
}

}  // namespace

const codec::ApiTable& SessionState::apis() const {
  if (route->view) return codec::switch_apis;
  return user ? codec::identify_apis : codec::proxy_apis;
}

codec::Result<std::span<std::byte>> SessionState::read(Stream& from, Undecided& undecided) {
  auto& buffer = thread.buffer;
  // Undecided bytes are at most one turn's. If they exceed their place in the buffer, less is read behind them.
  const auto kept = undecided.size();
  const auto begin = std::min(buffer.size(), std::max(kept, ThreadContext::carry_max));
  const auto turn_size = is_stranger() ? identity::Greeting::frame_size_max : thread.turn_size.bytes();
  const auto done = from.read(std::span(buffer).subspan(begin, std::min(turn_size, buffer.size() - begin)));
  note_timeout(done.error);
  if (done.error) return done.error;
  if (done.size == 0) return asio::error::make_error_code(asio::error::eof);
  return undecided.join(std::span(buffer).subspan(begin - std::min(begin, kept)), done.size);
}

// With that error, the kernel has given up a peer that takes nothing.
void SessionState::note_timeout(const ErrorCode& error) {
  if (error != asio::error::timed_out || has_timed_out) return;
  has_timed_out = true;
  life.note_cause(Cause::timeout);
  counters.connections_idle.add();
  thread.cut_offs.write(log::Level::warn, "connection closed: a peer took nothing for `limits.tcp_user_timeout`",
                        {{"source", source()}, {"peer", peer()}});
}

void SessionState::note_unreachable(const config::HostPort& address, const Failure& failure) {
  counters.dial_failures.add();
  life.note_cause(Cause::unreachable);
  thread.dial_failures.write(log::Level::warn, "connection closed: the broker is unreachable",
                             {{"source", source()},
                              {"node", listener.node_id ? std::to_string(*listener.node_id) : "bootstrap"},
                              {"address", address.host.empty() ? "" : to_string(address)},
                              {"peer", peer()},
                              {"reason", failure.reason}});
}

void SessionState::note_refused_request(const char* message, const Fault& fault) {
  const bool is_denied = fault.kind == Fault::Kind::denied;
  (is_denied ? counters.requests_denied : counters.client_faults).add();
  life.note_cause(is_denied ? Cause::denied : Cause::client_fault);
  if (is_denied)
    log_fault(*this, thread.denials, "connection closed: a request that its client may not send", fault);
  else if (fault.kind == Fault::Kind::over_limit)
    log_fault(*this, thread.client_faults, "connection closed: a request exceeds a limit", fault);
  else
    log_fault(*this, thread.client_faults, message, fault);
}

void SessionState::note_refused_response(const Fault& fault) {
  counters.broker_faults.add();
  life.note_cause(Cause::broker_fault);
  log_fault(*this, thread.broker_faults, "connection closed: cannot parse a response", fault);
}

}  // namespace proxy
