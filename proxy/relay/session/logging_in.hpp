#pragma once
#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <optional>

#include "proxy/relay/session/dial.hpp"
#include "proxy/relay/session/state.hpp"

// How a session of a listener with `identify` logs in at its broker for its user, and renews that login.
namespace proxy {

// Repeats a refused login for as long as `client` waits. It returns nothing if the session is to end, and has then
// noted the cause.
asio::awaitable<std::optional<Dialled>> dial_as_user(SessionState& state, Stream& client);

// No request may be in flight on `broker`, which has `timeout` for each response.
asio::awaitable<Result<>> renew_user_login(SessionState& state, Stream& broker, std::chrono::milliseconds timeout);

// Whether the user has lost its access, or has another password or another identity at the broker now.
bool is_user_revoked(const SessionState& state);

}  // namespace proxy
