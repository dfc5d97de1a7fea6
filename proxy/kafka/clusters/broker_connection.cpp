#include "proxy/kafka/clusters/broker_connection.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/steady_timer.hpp>
#include <random>
#include <utility>

#include "codec/client_messages.hpp"
#include "codec/error_codes.hpp"
#include "codec/frame.hpp"
#include "codec/listener_query.hpp"
#include "proxy/base/log.hpp"
#include "proxy/kafka/clusters/auth/authenticate.hpp"
#include "proxy/kafka/clusters/auth/owned.hpp"
#include "proxy/kafka/clusters/wire/metadata_api.hpp"
#include "proxy/kafka/net/connect.hpp"

namespace proxy {
namespace {

using namespace asio::experimental::awaitable_operators;

// Version 0, which every broker and every proxy answers.
constexpr Call api_versions{"ApiVersions", {0, 0}, &codec::api_versions::response};
constexpr std::int32_t response_size_min = sizeof(codec::ResponseHead) - codec::frame_prefix_size;

BrokerConnection::Spoken spoken_in(const codec::MessageValue& response) {
  BrokerConnection::Spoken spoken;
  for (const auto& api : response["ApiKeys"].elements)
    spoken[static_cast<std::int16_t>(api["ApiKey"].number)] = {static_cast<codec::Version>(api["MinVersion"].number),
                                                               static_cast<codec::Version>(api["MaxVersion"].number)};
  return spoken;
}

}  // namespace

BrokerConnection::BrokerConnection(Stream& stream, config::HostPort address, ClientOptions options, Spoken spoken)
    : stream_(&stream), address_(std::move(address)), options_(std::move(options)), spoken_(std::move(spoken)) {
  spoken_.emplace(api_versions.response->api_key, api_versions.versions);
}

// g++ inlines Asio's operator new for this coroutine's frame but not its operator delete, and reports a mismatch.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wmismatched-new-delete"
asio::awaitable<Result<std::unique_ptr<BrokerConnection>>> BrokerConnection::open(config::HostPort address,
                                                                                  ClientOptions options) {
  // The client that owns the login and the TLS context may be destroyed during a pause.
  const auto login = options.login != nullptr ? *options.login : Login();
  if (options.login != nullptr) options.login = &login;
  if (options.tls != nullptr) SSL_CTX_up_ref(options.tls);
  const auth::Owned<SSL_CTX, SSL_CTX_free> tls(options.tls);

  asio::steady_timer timer(co_await asio::this_coro::executor);
  for (int attempts = 1;; ++attempts) {
    auto opened = co_await open_once(address, options);
    if (opened) co_return std::move(opened);
    const auto pause = login_retry_pause(opened.error(), attempts, std::random_device()());
    if (!pause) co_return opened.error();
    log::debug("retrying a login", {{"broker", to_string(address)}, {"reason", opened.error().reason}});
    timer.expires_after(*pause);
    co_await timer.async_wait(no_throw);
  }
}
#pragma GCC diagnostic pop

asio::awaitable<Result<std::unique_ptr<BrokerConnection>>> BrokerConnection::open_once(config::HostPort address,
                                                                                       ClientOptions options) {
  const auto* login = std::exchange(options.login, nullptr);  // the connection outlives it
  const auto deadline = Clock::now() + options.timeout;
  const config::HostPort target{options.ip_address.empty() ? address.host : options.ip_address, address.port};
  const TlsPeer peer{address.host, options.server_name};
  auto stream = co_await connect(target, options.tls, peer, options.timeout);
  if (!stream) co_return explain_tls_failure(stream.error(), options.tls_settings);
  if (options.user_timeout.count() > 0) (*stream)->set_user_timeout(options.user_timeout);
  auto opened = std::make_unique<BrokerConnection>(**stream, std::move(address), std::move(options));
  opened->owned_stream_ = std::move(*stream);
  const auto asked = co_await opened->ask_versions(deadline);
  if (!asked) co_return asked.error();
  if (login != nullptr) {
    const auto logged_in = co_await opened->log_in(*login);
    if (!logged_in) co_return logged_in.error();
  }
  co_return opened;
}

asio::awaitable<Result<>> BrokerConnection::ask_versions(Deadline deadline) {
  const WriteBody no_body = [](codec::Writer&, codec::Version) {};
  const auto sent = co_await send(api_versions, no_body, deadline);
  if (!sent) co_return sent.error();
  const auto answer = co_await receive(*sent, deadline);
  if (!answer) co_return answer.error();
  const auto error = answer->fields["ErrorCode"].number;
  if (error == codec::listener_query::not_a_broker)
    co_return fail(
        "this is a listener of the mirrorpid proxy. Use the brokers' addresses, or correct their advertised.listeners "
        "if they lead here");
  if (error != codec::to_wire(codec::Code::none))
    co_return fail(fmt::format("the broker answers with error {}", error));
  for (const auto& [key, versions] : spoken_in(answer->fields)) spoken_[key] = versions;
  co_return Result<>{};
}

asio::awaitable<Result<BrokerConnection::Offer>> BrokerConnection::ask_offer(codec::Version version) {
  const auto request = encode(api_versions, version, [&](codec::Writer& body, codec::Version) {
    if (version >= 3) body.string(options_.client_id).string("0");
    if (version >= 5) body.null_string().integer(std::int32_t{-1});  // any cluster and any node
    body.no_tags();
  });
  const auto written = co_await write(request.frame);
  if (!written) co_return written.error();
  const auto response = co_await receive(request.sent);
  if (!response) co_return response.error();
  const bool has_error = response->fields["ErrorCode"].number != codec::to_wire(codec::Code::none);
  co_return Offer{codec::Writer(false).raw(response->bytes).frame(),
                  has_error ? Spoken() : spoken_in(response->fields)};
}

asio::awaitable<Result<>> BrokerConnection::log_in(const Login& login) {
  const auto lifetime = co_await auth::authenticate(*this, login, options_.timeout);
  if (!lifetime) co_return lifetime.error();
  constexpr std::chrono::milliseconds lifetime_max = std::chrono::years(1);
  if (lifetime->count() > 0) expires_ = Clock::now() + std::min(*lifetime, lifetime_max) * 8 / 10;
  co_return Result<>{};
}

Result<codec::Version> BrokerConnection::version_of(const Call& call) const {
  if (call.response == &codec::id_query::response) return codec::id_query::version;  // no listener lists it
  const auto spoken = spoken_.find(call.response->api_key);
  if (spoken == spoken_.end()) return Failure{fmt::format("the broker does not speak {}", call.name)};
  const auto version = std::min(call.versions.last, spoken->second.last);
  if (!call.versions.contain(version) || !spoken->second.contain(version))
    return Failure{fmt::format("the broker speaks other versions of {}", call.name)};
  return version;
}

Result<BrokerConnection::Encoded> BrokerConnection::encode(const Call& call, const WriteBody& write_body) {
  const auto negotiated = version_of(call);
  if (!negotiated) return negotiated.error();
  return encode(call, *negotiated, write_body);
}

BrokerConnection::Encoded BrokerConnection::encode(const Call& call, codec::Version version,
                                                   const WriteBody& write_body) {
  const Sent sent{&call, version, ++correlation_id_};
  codec::Writer request(call.response->is_flexible(version));
  request.integer(std::int32_t{0});  // the size of what follows, once it is known
  request.integer(call.response->api_key).integer(version).integer(sent.correlation_id);
  request.classic_string(options_.client_id).no_tags();
  write_body(request, version);
  auto& frame = request.data();
  codec::store(frame, boost::endian::big_int32_t(static_cast<std::int32_t>(frame.size() - codec::frame_prefix_size)));
  return Encoded{sent, std::move(frame)};
}

asio::awaitable<Result<BrokerConnection::Sent>> BrokerConnection::send(const Call& call, WriteBody write_body,
                                                                       Deadline deadline) {
  const auto request = encode(call, write_body);
  if (!request) co_return request.error();
  const auto written = co_await write(request->frame, deadline);
  if (!written) co_return written.error();
  co_return request->sent;
}

asio::awaitable<Result<BrokerConnection::Response>> BrokerConnection::receive(Sent sent, Deadline deadline) {
  const auto size = co_await receive_size(deadline);
  if (!size) co_return size.error();
  co_return co_await receive_body(sent, *size, deadline);
}

asio::awaitable<Result<std::size_t>> BrokerConnection::receive_size(Deadline deadline) {
  std::array<std::byte, codec::frame_prefix_size> prefix;
  const auto done = co_await read(prefix, deadline);
  if (!done) co_return done.error();
  const auto size = codec::Cursor(prefix).integer<std::int32_t>();
  if (constexpr std::int32_t tls_alert = 0x1503; options_.tls == nullptr && size >> 16 == tls_alert)
    co_return fail(authentication_failure("the listener expects TLS: set security.protocol in the cluster's client "
                                          "file (--source-config, --destination-config or client_file)")
                       .reason,
                   FailureCause::authentication);
  if (size < response_size_min || size > options_.response_size_max)
    co_return fail(fmt::format("a response of {} bytes: not from a Kafka broker, or too large", size),
                   FailureCause::not_kafka);
  co_return static_cast<std::size_t>(size);
}

asio::awaitable<Result<BrokerConnection::Response>> BrokerConnection::receive_body(Sent sent, std::size_t size,
                                                                                   Deadline deadline) {
  Response response;
  response.bytes.reserve(size);
  // resize() zeroes its bytes, which costs little for a piece that then stays in the processor's cache.
  while (response.bytes.size() < size) {
    auto piece = std::min<std::size_t>(size - response.bytes.size(), 128 << 10);
    response.bytes.resize(response.bytes.size() + piece);
    const auto done = co_await read(std::span(response.bytes).last(piece), deadline);
    if (!done) co_return done.error();
    extend(deadline, piece);
  }
  codec::Cursor in(response.bytes);
  if (in.integer<std::int32_t>() != sent.correlation_id)
    co_return fail(fmt::format("an answer to another request than {}", sent.call->name));
  const auto& message = *sent.call->response;
  const bool has_tags = message.is_flexible(sent.version) && &message != api_versions.response;  // KIP-511
  const auto header = codec::read_message(codec::headers::response, has_tags ? 1 : 0, in);
  // A broker that does not know a version of ApiVersions says so in version 0.
  const bool is_unknown =
      &message == api_versions.response && in.remaining() >= sizeof(std::int16_t) &&
      codec::load_code(std::span(response.bytes).subspan(in.position())) == codec::Code::unsupported_version;
  auto fields = codec::read_message(message, is_unknown ? 0 : sent.version, in);
  if (!header || !fields) co_return fail(fmt::format("an answer to {} that cannot be read", sent.call->name));
  response.fields = std::move(*fields);
  co_return response;
}

asio::awaitable<Result<BrokerConnection::Response>> BrokerConnection::ask(const Call& call, WriteBody write_body) {
  const auto sent = co_await send(call, std::move(write_body));
  if (!sent) co_return sent.error();
  co_return co_await receive(*sent);
}

asio::awaitable<Result<std::optional<std::string>>> BrokerConnection::ask_cluster_id() {
  static constexpr Call call{"Metadata", {4, 12}, &codec::metadata::response};
  if (!version_of(call)) co_return std::optional<std::string>();
  const WriteBody no_topics = std::bind_front(kafka::write_metadata, std::set<std::string>());
  const auto response = co_await ask(call, no_topics);
  if (!response) co_return response.error();
  co_return std::optional(std::string(response->fields["ClusterId"].text()));
}

asio::awaitable<Result<std::optional<std::string>>> BrokerConnection::ask_listener_source() {
  namespace query = codec::listener_query;
  static constexpr Call call{"ApiVersions", query::response.versions, &query::response};
  const auto request = encode(call, query::version, [](auto& body, auto) { query::write_request(body); });
  const auto written = co_await write(request.frame);
  if (!written) co_return written.error();
  auto response = co_await receive(request.sent);
  if (!response) co_return response.error();
  co_return query::source_in(response->bytes);
}

asio::awaitable<Result<>> BrokerConnection::write(std::span<const std::byte> bytes, Deadline deadline) {
  Result<> ready;
  std::size_t transferred = 0;
  while (ready && !bytes.empty()) {
    const auto done = stream_->write(bytes);
    bytes = bytes.subspan(done.size);
    extend(deadline, transferred += done.size);
    if (done.error) ready = co_await wait(done.error, stream_->wait_writable(), deadline);
  }
  co_return ready;
}

asio::awaitable<Result<>> BrokerConnection::read(std::span<std::byte> bytes, Deadline deadline) {
  Result<> ready;
  std::size_t transferred = 0;
  while (ready && !bytes.empty()) {
    const auto done = stream_->read(bytes);
    bytes = bytes.subspan(done.size);
    extend(deadline, transferred += done.size);
    if (done.error) ready = co_await wait(done.error, stream_->wait_readable(), deadline);
  }
  co_return ready;
}

// After a transfer that could not go on: until it can.
asio::awaitable<Result<>> BrokerConnection::wait(ErrorCode why, asio::awaitable<ErrorCode> ready, Deadline deadline) {
  if (why != asio::error::would_block) {
    if (stream_->tls_error().empty()) co_return fail(std::string(closed), FailureCause::closed);
    co_return fail(std::string(tls_prefix) + stream_->tls_error(), stream_->tls_cause());
  }
  asio::steady_timer timer(co_await asio::this_coro::executor, deadline);
  const auto first = co_await (std::move(ready) || timer.async_wait(no_throw));
  // The clock is asked, too: for a peer that trickles the timer may never be first.
  if (first.index() == 1 || Clock::now() >= deadline)
    co_return fail(fmt::format("no answer within {} ms", options_.timeout.count()), FailureCause::silent);
  co_return Result<>{};
}

void BrokerConnection::extend(Deadline& deadline, std::size_t& transferred) const {
  if (options_.progress_min == 0 || transferred < options_.progress_min) return;
  deadline = Clock::now() + options_.timeout;
  transferred = 0;
}

Failure BrokerConnection::fail(std::string reason, FailureCause cause) {
  stream_->close();
  return explain_tls_failure({std::move(reason), cause}, options_.tls_settings);
}

}  // namespace proxy
