#pragma once
#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <cstddef>
#include <optional>
#include <span>
#include <string>

#include "proxy/kafka/net/outbox.hpp"
#include "proxy/relay/filters/pipeline.hpp"
#include "proxy/relay/session/dial.hpp"
#include "proxy/relay/session/state.hpp"

namespace proxy {

namespace identity {
class Greeting;
}

// A session's way from an accepted socket to a connected broker:
//
//   a balancer's PROXY header --> TLS --> the first request's head --> with `identify`, the login --> the broker
//
// A step that returns false or nothing has noted why the session ends. Bytes that were read ahead stay in
// `from_client`.
class Opening {
 public:
  Opening(SessionState& state, Stream& client, Undecided& from_client, Outbox& to_client, Pipeline& pipeline)
      : state_(state),
        life_(state.life),
        thread_(state.thread),
        client_(client),
        from_client_(from_client),
        to_client_(to_client),
        pipeline_(pipeline) {}

  // All steps before the broker, which so hears nothing of port scans and of wrong passwords.
  asio::awaitable<bool> admit_client();
  // The result has a stream, on which the client's user is logged in if there is one.
  asio::awaitable<std::optional<Dialled>> dial_broker();

 private:
  static constexpr std::chrono::seconds tls_timeout{10};
  static constexpr std::chrono::seconds first_head_timeout{10};  // clients send a request at once

  asio::awaitable<bool> hear_balancer();
  asio::awaitable<bool> accept_tls();
  asio::awaitable<bool> read_first_head();
  asio::awaitable<bool> read_more(bool outlasts_drain);
  bool refuses_own_client(std::span<const std::byte> request);
  // A drain keeps its deadline, and so does a client that has not logged in.
  void clear_deadline() {
    if (!life_.is_draining() && !state_.is_stranger()) life_.clear_deadline();
  }
  void note_refused_connection(const std::string& reason);

  // With `identify`: see identifying.cpp.
  bool asks_for_password() const {
    const auto& identify = state_.listener.source.config.identify;
    return identify && !identify->passwords.empty();
  }
  asio::awaitable<bool> identify_client();
  asio::awaitable<void> delay_refusal();
  asio::awaitable<bool> greet(identity::Greeting& greeting);
  asio::awaitable<bool> tell_versions(codec::RequestHead head);
  bool admit_user(const std::string& name);
  void note_refused_login(const std::string& reason);

  SessionState& state_;
  Lifecycle& life_;
  ThreadContext& thread_;
  Stream& client_;
  Undecided& from_client_;
  Outbox& to_client_;
  Pipeline& pipeline_;
};

}  // namespace proxy
