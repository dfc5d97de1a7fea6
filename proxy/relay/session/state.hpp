#pragma once
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "codec/messages.hpp"
#include "proxy/kafka/net/proxy_header.hpp"
#include "proxy/kafka/net/stream.hpp"
#include "proxy/relay/filters/fault.hpp"
#include "proxy/relay/session/context.hpp"
#include "proxy/relay/session/lifecycle.hpp"
#include "proxy/relay/session/session_user.hpp"
#include "proxy/relay/session/undecided.hpp"

namespace proxy {

enum class ClientSide : std::uint8_t { open, ended /* it sends no more */, gone /* nor does it read */ };

// What a Session shares with its Opening, its logins and its SessionObserver: whom it connects, and its lifecycle.
struct SessionState {
  const ListenerContext& listener;
  ThreadContext& thread;
  Counters& counters;
  const std::shared_ptr<const Route> route;
  Ends ends;  // as the client sees them, because a balancer may be in between
  Admission::Place admitted;
  std::unique_ptr<SessionUser> user;  // only with `identify`
  SessionQueue::Place place = {};
  config::HostPort broker_address = {};
  Lifecycle life = {};
  ClientSide client_side = ClientSide::open;
  bool has_timed_out = false;

  const std::string& source() const { return listener.source.name; }
  std::string peer() const { return to_text(ends.client); }
  bool is_stranger() const { return user && user->name.empty(); }
  // The APIs that the listener reads or answers.
  const codec::ApiTable& apis() const;

  // Reads one turn's bytes into the thread's buffer. The window begins with those that were undecided.
  codec::Result<std::span<std::byte>> read(Stream& from, Undecided& undecided);

  // Each of these counts a reason for the session's end, and logs it.
  void note_timeout(const ErrorCode& error);
  void note_unreachable(const config::HostPort& address, const Failure& failure);
  void note_refused_request(const char* message, const Fault& fault);
  void note_refused_response(const Fault& fault);
};

}  // namespace proxy
