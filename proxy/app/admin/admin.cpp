#include "proxy/app/admin/admin.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include <fmt/format.h>
#include <algorithm>
#include <boost/beast/core.hpp>
#include <boost/beast/http.hpp>
#include <deque>
#include <initializer_list>
#include <memory>
#include <thread>

#include "config/network.hpp"
#include "proxy/app/admin/metrics.hpp"
#include "proxy/app/admin/page.hpp"
#include "proxy/app/service/history.hpp"
#include "proxy/base/log.hpp"
#include "proxy/kafka/net/listen.hpp"
#include "proxy/kafka/net/proxy_header.hpp"
#include "proxy/kafka/net/stream.hpp"

namespace proxy {
namespace {

namespace beast = boost::beast;
namespace http = beast::http;

constexpr std::chrono::seconds request_timeout{10};
constexpr std::uint32_t request_size_max = 16 << 10;
constexpr std::size_t connections_max = 32;  // at a time: they must take no client's place

using Request = http::request<http::empty_body>;
using Response = http::response<http::string_body>;

struct Shown {
  const Service& service;
  std::function<void()> drain;
  SampleHistory history = {};
  bool is_on_loopback = false;
};

bool is_loopback(const tcp::endpoint& endpoint) {
  // An IPv4 address can be written as an IPv6 address, which Asio does not count as loopback.
  ErrorCode ignored;
  return asio::ip::make_address(config::canonical_host(endpoint.address().to_string()), ignored).is_loopback();
}

// Or in the same container's network.
bool is_on_this_machine(const tcp::endpoint& peer) {
  const auto address = address_of(peer);
  return address == config::parse_ip_address("127.0.0.1") || address == config::parse_ip_address("::1");
}

// Not from who asked: a page in a browser says whose it is, and most reverse proxies whom they ask for.
bool is_passed_on(const Request& request) {
  return std::ranges::any_of(std::initializer_list<std::string_view>{"Origin", "Forwarded", "X-Forwarded-For", "Via"},
                             [&](auto field) { return request.count(field) != 0; });
}

// A web page can make its own name resolve to loopback (DNS rebinding), and then read the responses. Its requests still
// have that name. A request without Host is no browser's.
bool names_this_machine(const Request& request) {
  std::string host(request[http::field::host]);
  if (const auto colon = host.find_last_of(":]"); colon != std::string::npos && host[colon] == ':') host.resize(colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  // parse_ip_address() would ignore all that follows a percent sign.
  const bool is_address = host.find('%') == std::string::npos && config::parse_ip_address(host).has_value();
  return host.empty() || is_address || beast::iequals(host, "localhost");
}

void answer_to_drain(const Request& request, Response& response, const tcp::endpoint& peer, const Shown& shown) {
  if (!is_on_this_machine(peer) || is_passed_on(request)) {
    response.result(http::status::forbidden);
    response.body() = "only programs on the same machine or in the same pod may ask for that\n";
    return;
  }
  shown.drain();
  response.result(http::status::accepted);
  response.body() = "stopping: requests in flight are answered before\n";
}

std::string reason_not_ready(const Server& server) {
  std::string text;
  for (const auto& [name, otherwise, is_met] : server.conditions())
    if (!is_met) text += fmt::format("{}{}: {}", text.empty() ? "" : "; ", name, otherwise);
  return text;
}

// Each condition on a line of its own, as Kubernetes' own endpoints have it.
std::string explain(const Server& server) {
  std::string text;
  bool is_ready = true;
  for (const auto& [name, otherwise, is_met] : server.conditions()) {
    text += is_met ? fmt::format("[+]{} ok\n", name) : fmt::format("[-]{} failed: {}\n", name, otherwise);
    is_ready = is_ready && is_met;
  }
  return text + (is_ready ? "readyz check passed\n" : "readyz check failed\n");
}

asio::awaitable<void> keep_history(Shown& shown) {
  const auto executor = co_await asio::this_coro::executor;
  asio::steady_timer timer(executor);
  for (;;) {
    {
      const auto lock = shown.service.lock();
      const auto totals = shown.service.totals();
      shown.history.follow(sampled(totals, shown.service.copies()));
      shown.history.add(take_sample(totals, shown.service.copies()));
    }
    timer.expires_after(SampleHistory::interval);
    co_await timer.async_wait(no_throw);
  }
}

void answer_with_page(Response& response) {
  response.set(http::field::content_type, "text/html; charset=utf-8");
  response.set("Content-Security-Policy", page_policy());
  response.set("Referrer-Policy", "no-referrer");
  response.body() = page_html;
}

Response answer(const Request& request, const tcp::endpoint& peer, const Shown& shown) {
  Response response(http::status::ok, request.version());
  response.set(http::field::content_type, "text/plain; charset=utf-8");
  response.set(http::field::cache_control, "no-store");
  response.set("X-Content-Type-Options", "nosniff");  // lines of the log hold what strangers sent
  const auto& service = shown.service;
  const auto lock = service.lock();
  const std::string path(request.target().substr(0, request.target().find('?')));
  if (shown.is_on_loopback && !names_this_machine(request)) {
    response.result(http::status::forbidden);
    response.body() = "on a loopback address, the header Host must be localhost or an IP address\n";
  } else if (path == "/drain" && request.method() == http::verb::post) {
    answer_to_drain(request, response, peer, shown);
  } else if (path == "/drain") {
    response.result(http::status::method_not_allowed);
    response.set(http::field::allow, "POST");
    response.body() = "POST\n";
  } else if (request.method() != http::verb::get && request.method() != http::verb::head) {
    response.result(http::status::method_not_allowed);
    response.set(http::field::allow, "GET, HEAD");
    response.body() = "GET or HEAD\n";
  } else if (path == "/") {
    answer_with_page(response);
  } else if (path == "/livez") {
    response.body() = "ok\n";
  } else if (path == "/readyz") {
    response.body() = service.server().is_ready() ? "ok\n" : "not ready: " + reason_not_ready(service.server()) + "\n";
    if (!service.server().is_ready()) response.result(http::status::service_unavailable);
    if (request.target().find("?verbose") != std::string_view::npos) response.body() = explain(service.server());
  } else if (path == "/metrics") {
    response.set(http::field::content_type, "text/plain; version=0.0.4; charset=utf-8");
    response.body() = metrics_text(service);
  } else if (path == "/api/v1/status") {
    response.set(http::field::content_type, "application/json");
    response.body() = status_json(service) + "\n";
  } else if (path == "/api/v1/history") {
    response.set(http::field::content_type, "application/json");
    response.body() = shown.history.json() + "\n";
  } else if (path == "/api/v1/events") {
    response.set(http::field::content_type, "application/json");
    response.body() = events_json() + "\n";
  } else {
    response.result(http::status::not_found);
    response.body() = "/ /livez /readyz /metrics /api/v1/status /api/v1/history /api/v1/events /drain\n";
  }
  return response;
}

asio::awaitable<void> converse(std::shared_ptr<beast::tcp_stream> shared, const Shown& shown) {
  auto& stream = *shared;
  beast::flat_buffer buffer(request_size_max);
  ErrorCode gone;
  const auto peer = stream.socket().remote_endpoint(gone);
  for (;;) {
    stream.expires_after(request_timeout);
    Request request;
    const auto [read_error, received] = co_await http::async_read(stream, buffer, request, no_throw);
    if (read_error) co_return;
    auto response = answer(request, peer, shown);
    // Nobody who means well asks again before he has the answer, and others wait meanwhile.
    const bool keeps_alive = request.keep_alive() && buffer.size() == 0;
    response.keep_alive(keeps_alive);
    response.prepare_payload();
    if (request.method() == http::verb::head) response.body().clear();
    const auto [write_error, sent] = co_await http::async_write(stream, response, no_throw);
    if (write_error || !keeps_alive) co_return;
  }
}

asio::awaitable<void> accept(tcp::acceptor& acceptor, const Shown& shown) {
  asio::steady_timer pause(acceptor.get_executor());
  std::deque<std::weak_ptr<beast::tcp_stream>> open;  // the oldest first
  for (;;) {
    auto [error, socket] = co_await acceptor.async_accept(no_throw);
    if (!error) {
      std::erase_if(open, [](const auto& stream) { return stream.expired(); });
      if (open.size() >= connections_max) {
        open.front().lock()->close();  // a probe comes last, and is answered at once
        open.pop_front();
      }
      const auto stream = std::make_shared<beast::tcp_stream>(std::move(socket));
      open.push_back(stream);
      asio::co_spawn(acceptor.get_executor(), converse(stream, shown), asio::detached);
      continue;
    }
    pause.expires_after(std::chrono::milliseconds(100));
    co_await pause.async_wait(no_throw);
  }
}

}  // namespace

class Admin::Endpoint {
 public:
  Endpoint(config::HostPort listen, const Service& service, std::function<void()> drain)
      : listen_(std::move(listen)), shown_{service, std::move(drain)} {}
  ~Endpoint() {
    io_.stop();
    if (thread_.joinable()) thread_.join();
  }

  Result<> start(bool may_wait) {
    const auto error = listen();
    if (error == asio::error::address_in_use && may_wait)
      asio::co_spawn(io_, wait_for_port(), asio::detached);
    else if (error)
      return failure("admin cannot listen on {}: {}", to_string(listen_), error.message());
    asio::co_spawn(io_, keep_history(shown_), asio::detached);
    thread_ = std::thread([this] { io_.run(); });
    return {};
  }

 private:
  ErrorCode listen() {
    auto bound = bind_to(io_, listen_);
    auto error = bound ? ErrorCode() : bound.error();
    if (bound) bound->listen(asio::socket_base::max_listen_connections, error);
    if (error) return error;
    const auto own = bound->local_endpoint(error);
    if (error) return error;
    shown_.is_on_loopback = is_loopback(own);
    acceptor_ = std::move(*bound);
    asio::co_spawn(io_, accept(*acceptor_, shown_), asio::detached);
    return {};
  }

  asio::awaitable<void> wait_for_port() {
    log::info("the admin endpoint waits until another process leaves its port", {{"listen", to_string(listen_)}});
    asio::steady_timer pause(io_);
    while (listen()) {
      pause.expires_after(std::chrono::milliseconds(200));
      co_await pause.async_wait(no_throw);
    }
  }

  config::HostPort listen_;
  Shown shown_;
  asio::io_context io_{1};
  std::optional<tcp::acceptor> acceptor_;
  std::thread thread_;
};

Admin::Admin(const config::HostPort& listen, const Service& service, std::function<void()> drain)
    : endpoint_(std::make_unique<Endpoint>(listen, service, std::move(drain))) {}
Admin::~Admin() = default;

Result<> Admin::start(bool may_wait) {
  return endpoint_->start(may_wait);
}

}  // namespace proxy
