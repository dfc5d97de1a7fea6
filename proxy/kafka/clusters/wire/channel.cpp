#include "proxy/kafka/clusters/wire/channel.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/steady_timer.hpp>
#include <deque>

#include "mapping/cluster_id.hpp"
#include "proxy/base/finally.hpp"
#include "proxy/base/log.hpp"
#include "proxy/kafka/clusters/first_contact.hpp"
#include "proxy/kafka/clusters/listener_probe.hpp"
#include "proxy/kafka/clusters/rdkafka_conf.hpp"
#include "proxy/kafka/clusters/wire/api.hpp"

namespace proxy::kafka {
namespace {

// `source` is nothing for a broker. A client that writes unmapped IDs must never reach one, and the listener of another
// source would give this source's producers the IDs of that one's.
void require_target(const std::string& address, const std::optional<std::string>& source, const std::string& expected,
                    Target& target) {
  if (target == Target::either && !source) target = Target::brokers;
  if (target == Target::brokers && !source) return;
  if (target == Target::brokers)
    throw Error(Code::wrong_listener, address +
                                          " is a listener of the mirrorpid proxy, but another address of the "
                                          "destination is a broker. Name only brokers, or only listeners");
  if (!source)
    throw Error(Code::wrong_listener,
                address +
                    " is not a listener of the mirrorpid proxy. Producer IDs would collide there, and "
                    "brokers would drop records as duplicates. Name only the source's `listen` address, or only "
                    "brokers: in a file, leave out `listener` for that");
  if (source->empty())
    throw Error(Code::wrong_listener, address +
                                          " is a listener of the mirrorpid proxy without a `cluster_id`, as a switch "
                                          "has for applications. Use the brokers' addresses");
  const auto id = mapping::ClusterId::parse(expected);
  if (*source != expected && (!id || id != mapping::ClusterId::parse(*source)))
    throw Error(
        Code::wrong_listener,
        fmt::format("{} is the proxy's listener for cluster {}, but --from is cluster {}. Give --to or `listener` the "
                    "listener of that source, or correct its `cluster_id` in the proxy's configuration",
                    address, *source, expected));
  target = Target::listener;
}

void require_cluster(const std::string& address, const std::string& actual, const std::string& expected,
                     ClusterPin* pin) {
  if (const auto accepted = pin != nullptr ? pin->accept(address, actual) : Result<>(); !accepted)
    throw Error(Code::wrong_cluster, accepted.error().reason);
  if (!expected.empty() && actual != expected) throw wrong_cluster(address, actual, expected);
}

}  // namespace

// Shared with the socket's coroutines, which may outlive the channel and the callers.
struct Channel::Connection : std::enable_shared_from_this<Connection> {
  struct InFlight {
    BrokerConnection::Sent sent;
    Promise<Response> response;
    Admit admit = {};
  };
  using Chunks = std::vector<std::vector<std::byte>>;

  explicit Connection(const Endpoint& endpoint)
      : loop(endpoint.loop), name(to_string(endpoint.address)), silent_at(endpoint.silent_at) {}

  void spawn(asio::awaitable<void> operation) {
    asio::co_spawn(loop.io(), std::move(operation), [self = shared_from_this()](const std::exception_ptr& exception) {
      if (exception) self->fail(exception);
      self->changed.notify();
    });
  }

  void fail(const std::exception_ptr& exception) {
    if (!error) error = exception;
    if (broker) broker->close();
    for (const auto& request : in_flight) request.response.fail(error);
    in_flight.clear();
    admission = {};
  }

  template <typename T>
  void check(const Result<T>& result) const {
    if (error) std::rethrow_exception(error);
    if (result) return;
    if (result.error().cause == FailureCause::silent) *silent_at = loop.now();
    const auto code = is_authentication_failure(result.error()) ? Code::authentication_failed : Code::no_response;
    throw Error(code, name + ": " + result.error().reason, result.error().cause);
  }

  asio::awaitable<void> open(config::HostPort address, ClientOptions options, std::string cluster_id,
                             std::shared_ptr<Expectation> expectation, std::string listener_of) {
    const bool may_be_listener = expectation->target != Target::brokers;
    if (may_be_listener) options.client_id = listener_client_id;
    const auto& servers = expectation->bootstrap_servers;
    const bool is_first = cluster_id.empty() && std::ranges::contains(servers, address);
    auto opening = is_first ? open_bootstrap(address, options, servers, expectation->pin)
                            : BrokerConnection::open(address, options);
    auto opened = co_await std::move(opening);
    if (!opened && is_first && !expectation->pin->is_set())
      if (const auto conflict = expectation->pin->problem(); !conflict.empty())
        throw Error(Code::wrong_cluster, conflict);
    check(opened);
    if (may_be_listener) {
      auto source = co_await (*opened)->ask_listener_source();
      if (!source && source.error().cause == FailureCause::closed && expectation->target == Target::either) {
        opened = co_await BrokerConnection::open(address, options);
        check(opened);
        source = co_await repeat_listener_query(**opened, address, options);
      }
      check(source);
      require_target(name, *source, listener_of, expectation->target);
    }
    // An advertised address can lead to another cluster, whose logs would then pass for this one's.
    if (expectation->pin || !cluster_id.empty()) {
      const auto actual = co_await (*opened)->ask_cluster_id();
      check(actual);
      if (const auto& id = *actual) require_cluster(name, *id, cluster_id, expectation->pin.get());
    }
    broker = std::move(*opened);
    heard_at = loop.now();
  }

  asio::awaitable<void> write(Chunks chunks) {
    for (auto& chunk : chunks) {
      const auto bytes = std::move(chunk);
      const auto written = co_await broker->write(bytes);
      check(written);
    }
    is_writing = false;
    if (!std::exchange(is_reading, true)) spawn(read());
  }

  Async<Semaphore::Permit> admit(std::size_t size) {
    const Finally resume([this] { admitted.cancel(); });
    co_return co_await in_flight.front().admit(size);
  }

  asio::awaitable<void> read() {
    // A response's timeout begins when its request is written completely.
    while (in_flight.size() > (is_writing ? 1U : 0U)) {
      const auto size = co_await broker->receive_size();
      check(size);
      Semaphore::Permit memory;
      if (in_flight.front().admit) {
        admission = admit(*size);
        if (!admission.is_done()) co_await admitted.async_wait(no_throw);
        if (error) std::rethrow_exception(error);
        memory = std::exchange(admission, {}).result();
      }
      auto response = co_await broker->receive_body(in_flight.front().sent, *size);
      check(response);
      response->memory = std::move(memory);
      heard_at = loop.now();
      const auto throttle = throttle_time_of(response->fields);
      in_flight.front().response.set(std::make_shared<BrokerConnection::Response>(std::move(*response)));
      in_flight.pop_front();
      if (throttle.count() <= 0) continue;
      // Jobs notice a quota by their responses, and get none during such a pause.
      if (throttle >= std::chrono::seconds(30))
        log::warn("a quota at the broker pauses a connection: raise the quota of this user or client ID",
                  {{"broker", name}, {"seconds", std::to_string(throttle.count() / 1000)}});
      // The broker mutes the connection meanwhile, so the requests in flight must not time out.
      throttled_until = loop.now() + throttle;
      asio::steady_timer timer(loop.io(), throttled_until);
      co_await timer.async_wait(no_throw);
    }
    is_reading = false;
  }

  bool is_throttled() const { return loop.now() < throttled_until; }
  bool can_write() const { return broker && broker->is_usable() && !is_writing && !is_throttled(); }
  bool has_expired() const {
    return broker && in_flight.empty() && !is_throttled() &&
           (heard_at < *silent_at || !broker->is_usable() || broker->has_peer_ended());
  }

  EventLoop& loop;
  std::string name;
  std::shared_ptr<Scheduler::Time> silent_at;
  std::unique_ptr<BrokerConnection> broker;  // null while connecting
  std::exception_ptr error;
  std::deque<InFlight> in_flight;
  bool is_writing = false, is_reading = false;
  Scheduler::Time heard_at{}, throttled_until{};
  Signal changed;
  asio::steady_timer admitted{loop.io(), Scheduler::Time::max()};
  Async<Semaphore::Permit> admission;  // of the first response
};

Channel::Channel(Endpoint endpoint, ClientOptions options)
    : endpoint_(std::move(endpoint)), options_(std::move(options)) {
  options_.progress_min = 4096;
}

Channel::~Channel() {
  if (connection_ && connection_->broker)
    connection_->fail(
        std::make_exception_ptr(Error(Code::no_response, connection_->name + ": the connection was closed")));
}

Scheduler& Channel::scheduler() const {
  return endpoint_.loop;
}

Async<codec::Version> Channel::ready(const Call& call) {
  constexpr int connects_max = 3;
  for (int connects = 0;;) {
    if (!connection_ || connection_->error || connection_->has_expired()) {
      if (++connects > connects_max)
        throw Error(Code::no_response, to_string(endpoint_.address) + " closes new connections");
      connection_ = std::make_shared<Connection>(endpoint_);
      const auto* listener_of = endpoint_.expectation->listener_of;
      connection_->spawn(connection_->open(endpoint_.address, options_, endpoint_.cluster_id, endpoint_.expectation,
                                           listener_of ? *listener_of : ""));
    }
    const auto connection = connection_;
    if (connection->can_write()) break;
    co_await endpoint_.loop.wait(connection->changed);
    if (connection->error) std::rethrow_exception(connection->error);
  }
  const auto version = connection_->broker->version_of(call);
  if (!version)
    throw Error(Code::unsupported_api,
                fmt::format("mirrorpid needs {} version {} or later (it implements up to {}), which broker {} does "
                            "not offer{}",
                            call.name, call.versions.first, call.versions.last, to_string(endpoint_.address),
                            std::string_view(call.name) == "Metadata" ? ". Is that a controller's port?" : ""));
  co_return *version;
}

Async<bool> Channel::is_ended_by(Request request, Scheduler::Duration limit) {
  co_await ready(*request.call);
  const auto connection = connection_;
  auto encoded = connection->broker->encode(*request.call, request.write_body);
  connection->check(encoded);
  connection->is_writing = true;
  connection->spawn(connection->write(Connection::Chunks(1, encoded->frame)));
  for (const auto deadline = endpoint_.loop.now() + limit; endpoint_.loop.now() < deadline;) {
    co_await endpoint_.loop.sleep(std::chrono::milliseconds(10));
    if (connection->error) std::rethrow_exception(connection->error);
    if (connection->broker->has_peer_ended()) co_return true;
  }
  co_return false;
}

bool Channel::offers(const Call& call) const {
  return connection_->broker->version_of(call).has_value();
}

Async<Channel::Response> Channel::send(const Call& call, const BrokerConnection::WriteBody& write_body,
                                       std::span<const Request> before, Admit admit) {
  // Small requests share a write, and large ones are not copied for it.
  constexpr std::size_t chunk_size = 128 << 10;
  Connection::Chunks chunks;
  const auto encode = [&](const Call& api, const BrokerConnection::WriteBody& write) {
    auto request = connection_->broker->encode(api, write);
    connection_->check(request);
    if (chunks.empty() || chunks.back().size() + request->frame.size() > chunk_size)
      chunks.push_back(std::move(request->frame));
    else
      chunks.back().insert(chunks.back().end(), request->frame.begin(), request->frame.end());
    return request->sent;
  };
  std::vector<Connection::InFlight> awaited;
  for (const auto& request : before)
    if (const auto sent = encode(*request.call, request.write_body); request.has_response)
      awaited.push_back({sent, {}});
  const Promise<Response> response;
  awaited.push_back({encode(call, write_body), response, std::move(admit)});
  connection_->in_flight.insert(connection_->in_flight.end(), awaited.begin(), awaited.end());
  connection_->is_writing = true;
  // A broker reads a request only when it has sent the previous response, so a long write needs a reader.
  if (awaited.size() > 1 && !std::exchange(connection_->is_reading, true)) connection_->spawn(connection_->read());
  connection_->spawn(connection_->write(std::move(chunks)));
  return response.get(endpoint_.loop);
}

}  // namespace proxy::kafka
