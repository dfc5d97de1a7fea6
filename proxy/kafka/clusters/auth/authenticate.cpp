#include "proxy/kafka/clusters/auth/authenticate.hpp"

#include <boost/algorithm/string/replace.hpp>
#include <boost/asio/steady_timer.hpp>

#include "codec/client_messages.hpp"
#include "codec/error_codes.hpp"
#include "codec/messages.hpp"
#include "proxy/kafka/clusters/auth/credential_cache.hpp"
#include "proxy/kafka/clusters/auth/kerberos.hpp"

namespace proxy::auth {
namespace {

using std::chrono::milliseconds;

constexpr Call sasl_handshake{"SaslHandshake", {1, 1}, &codec::sasl_handshake::response};
constexpr Call sasl_authenticate{"SaslAuthenticate", {0, 2}, &codec::sasl_authenticate::response};

class Authentication {
 public:
  Authentication(BrokerConnection& broker, Login login, milliseconds timeout)
      : broker_(broker), login_(std::move(login)), timeout_(timeout) {}

  asio::awaitable<Result<milliseconds>> run() {
    auto done = co_await negotiate();
    if (done) done = co_await get_token();
    if (!done) co_return done.error();
    if (is_kerberos())
      done = co_await exchange_gssapi();
    else
      done = co_await exchange();
    if (done) co_return lifetime_;
    if (login_.credentials && is_authentication_failure(done.error())) login_.credentials->refresh_early();
    co_return done.error();
  }

 private:
  bool is_kerberos() const { return login_.mechanism == "GSSAPI"; }

  // Polls, because the worker thread may outlive the event loop and so cannot post to it.
  template <typename T>
  asio::awaitable<Result<T>> wait(std::shared_future<Result<T>> future) {
    constexpr milliseconds step_max{32};
    const auto deadline = std::chrono::steady_clock::now() + timeout_;
    asio::steady_timer timer(co_await asio::this_coro::executor);
    for (milliseconds step{1}; !is_ready(future); step = std::min(2 * step, step_max)) {
      if (std::chrono::steady_clock::now() >= deadline)
        co_return failure("no response from the {} within {} ms",
                          is_kerberos() ? "Kerberos KDC" : "source of the token", timeout_.count());
      timer.expires_after(step);
      co_await timer.async_wait(no_throw);
    }
    co_return future.get();
  }

  asio::awaitable<Result<>> negotiate() {
    const auto response = co_await broker_.ask(
        sasl_handshake, [&](codec::Writer& body, codec::Version) { body.string(login_.mechanism); });
    if (!response) co_return response.error();
    if (response->fields["ErrorCode"].number == codec::to_wire(codec::Code::none)) co_return Result<>{};
    std::string offered;
    for (const auto& mechanism : response->fields["Mechanisms"].elements)
      offered.append(offered.empty() ? "" : ", ").append(mechanism.elements[0].text());
    if (offered.empty())
      co_return authentication_failure("this listener does not use SASL: check security.protocol and the port");
    co_return authentication_failure(
        fmt::format("the broker does not offer sasl.mechanism {}, only {}", login_.mechanism, offered));
  }

  asio::awaitable<Result<>> get_token() {
    Result<Token> token;
    if (login_.credentials) {
      const auto future = login_.credentials->get();
      token = co_await wait(future);
    } else if (login_.mechanism == "OAUTHBEARER") {
      const auto future = in_background<Token>([file = login_.token_file] { return read_token(file); });
      token = co_await wait(future);
    }
    if (!token) co_return token.error();
    token_ = token->text;
    token_origin_ = token->origin;
    co_return Result<>{};
  }

  // A broker's own callback handler may quote what it was sent. Short passwords are left alone: they also occur as
  // ordinary words, and hiding those would give them away.
  Failure refusal(std::string reason) const {
    constexpr std::size_t word_size_max = 8;
    for (const auto* secret : {&login_.password, &token_})
      if (secret->size() > word_size_max) boost::replace_all(reason, *secret, "[hidden]");
    if (is_login_rate_limit(reason))
      return {reason + ". The broker limits the rate of new connections: try again", FailureCause::login_busy};
    if (!token_origin_.empty())
      reason += fmt::format(". The token is {}, which need kafka-cluster:Connect", token_origin_);
    return authentication_failure(reason);
  }

  asio::awaitable<Result<>> send(const std::string& message) {
    const auto response = co_await broker_.ask(sasl_authenticate, [&](codec::Writer& body, codec::Version) {
      body.bytes(std::as_bytes(std::span(message))).no_tags();
    });
    if (!response) co_return response.error();
    if (response->fields["ErrorCode"].number != codec::to_wire(codec::Code::none))
      co_return refusal(fmt::format("login refused: {}", response->fields["ErrorMessage"].text()));
    challenge_ = response->fields["AuthBytes"].text();
    lifetime_ = milliseconds(response->fields["SessionLifetimeMs"].number);
    co_return Result<>{};
  }

  asio::awaitable<Result<>> exchange() {
    SaslDialog dialog(login_, random_nonce(), token_);
    while (!dialog.is_last()) {
      const auto message = dialog.next(challenge_);
      if (!message) co_return refusal(message.error().reason);
      const auto sent = co_await send(message->text);
      if (!sent) co_return sent;
    }
    if (const auto checked = dialog.check_last(challenge_); !checked) co_return refusal(checked.error().reason);
    co_return Result<>{};
  }

  asio::awaitable<Result<>> exchange_gssapi() {
    constexpr int steps_max = 10;
    const auto gssapi = std::make_shared<GssapiExchange>(login_.service_name, broker_.address().host, token_);
    for (int step = 0; step < steps_max; ++step) {
      const auto future =
          in_background<SaslDialog::Message>([gssapi, challenge = challenge_] { return gssapi->step(challenge); });
      const auto message = co_await wait(future);
      if (!message) co_return message.error();
      const auto sent = co_await send(message->text);
      if (!sent || gssapi->is_complete()) co_return sent;
    }
    co_return authentication_failure("the broker does not complete the GSSAPI exchange");
  }

  BrokerConnection& broker_;
  Login login_;
  milliseconds timeout_, lifetime_{0};
  std::string token_, token_origin_, challenge_;
};

}  // namespace

asio::awaitable<Result<milliseconds>> authenticate(BrokerConnection& broker, Login login, milliseconds timeout) {
  Authentication authentication(broker, std::move(login), timeout);
  co_return co_await authentication.run();
}

}  // namespace proxy::auth
