// Both ends of the benchmark's connections, and the relay between them that it compares with.
//
//   traffic relay PORT TO_PORT            passes bytes on and looks at nothing
//   traffic sink PORT ANSWER [CERT KEY]   takes requests; answers Fetch with the frame in the file ANSWER, others
//                                         briefly, and none where that file is empty
//   traffic push PORT REQUEST SECONDS N   N connections write the frames of the file REQUEST, which ask for no answer
//   traffic ask PORT REQUEST SECONDS N M  ... one request for each answer, with M in flight
//   traffic hold PORT N [REQUEST]         N connections that say a first request and nothing more, until a line comes
//
// A sink's cluster ID is the variable CLUSTER_ID, or else `sink`.
// The last three connect through TLS where the variable TLS is set. `push` and `ask` print the bytes that went through,
// the bytes a second, and of the answers the median and the 99th percentile of their times in microseconds.

#include <fcntl.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <sys/sendfile.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>
#include <boost/endian/conversion.hpp>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <iostream>
#include <iterator>
#include <memory>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

namespace {

namespace asio = boost::asio;
using tcp = asio::ip::tcp;
using Clock = std::chrono::steady_clock;

// Another one may pace what it sends, which on loopback measures nothing but that.
void use_cubic(int socket) {
  setsockopt(socket, IPPROTO_TCP, TCP_CONGESTION, "cubic", 5);
  const int on = 1;
  setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
}

// ---- The relay

asio::awaitable<void> pass_on(std::shared_ptr<tcp::socket> from, std::shared_ptr<tcp::socket> to) {
  std::vector<char> buffer(64 << 10);
  try {
    for (;;) {
      const auto size = co_await from->async_read_some(asio::buffer(buffer), asio::use_awaitable);
      co_await asio::async_write(*to, asio::buffer(buffer, size), asio::use_awaitable);
    }
  } catch (const boost::system::system_error&) {  // one side has ended
    boost::system::error_code ignored;
    to->shutdown(tcp::socket::shutdown_send, ignored);
  }
}

asio::awaitable<void> relay(asio::io_context& io, unsigned short port, unsigned short to_port) {
  const auto loopback = asio::ip::address_v4::loopback();
  tcp::acceptor acceptor(io, {loopback, port});
  for (;;) {
    auto client = std::make_shared<tcp::socket>(co_await acceptor.async_accept(asio::use_awaitable));
    auto broker = std::make_shared<tcp::socket>(io);
    const tcp::endpoint there(loopback, to_port);
    co_await broker->async_connect(there, asio::use_awaitable);
    use_cubic(client->native_handle());
    use_cubic(broker->native_handle());
    asio::co_spawn(io, pass_on(client, broker), asio::detached);
    asio::co_spawn(io, pass_on(broker, client), asio::detached);
  }
}

// ---- The ends, which block: they have threads of their own

class Connection {
 public:
  Connection(tcp::socket socket, SSL_CTX* tls, bool is_server) : socket_(std::move(socket)) {
    use_cubic(socket_.native_handle());
    if (tls == nullptr) return;
    ssl_.reset(SSL_new(tls));
    SSL_set_fd(ssl_.get(), socket_.native_handle());
    if ((is_server ? SSL_accept(ssl_.get()) : SSL_connect(ssl_.get())) != 1) throw std::runtime_error("no handshake");
  }

  // False: the other side has ended.
  bool read(char* to, std::size_t size) {
    while (size > 0) {
      const auto got =
          ssl_ ? SSL_read(ssl_.get(), to, static_cast<int>(size)) : recv(socket_.native_handle(), to, size, 0);
      if (got <= 0) return false;
      to += got;
      size -= static_cast<std::size_t>(got);
    }
    return true;
  }
  // Drops what comes until the other side ends.
  void drain() {
    constexpr std::size_t size = 16 << 20;
    std::vector<char> buffer(256 << 10);
    if (ssl_)
      while (SSL_read(ssl_.get(), buffer.data(), static_cast<int>(buffer.size())) > 0) continue;
    else
      while (recv(socket_.native_handle(), nullptr, size, MSG_TRUNC) > 0) continue;  // which copies nothing
  }
  // A whole file, which is not copied where there is no TLS: what is measured is the relay, and not these ends.
  bool write_file(int file, const std::string& content) {
    if (ssl_) return write(content.data(), content.size());
    for (off_t at = 0; std::cmp_less(at, content.size());)
      if (sendfile(socket_.native_handle(), file, &at, content.size()) <= 0) return false;
    return true;
  }
  // Says that no more comes, and waits until the other side has taken all and says so, too.
  void finish() {
    if (ssl_) SSL_shutdown(ssl_.get());
    shutdown(socket_.native_handle(), SHUT_WR);
    drain();
  }
  bool write(const char* from, std::size_t size) {
    while (size > 0) {
      const auto put = ssl_ ? SSL_write(ssl_.get(), from, static_cast<int>(size))
                            : send(socket_.native_handle(), from, size, MSG_NOSIGNAL);
      if (put <= 0) return false;
      from += put;
      size -= static_cast<std::size_t>(put);
    }
    return true;
  }

 private:
  struct FreeSsl {
    void operator()(SSL* ssl) const { SSL_free(ssl); }
  };
  tcp::socket socket_;
  std::unique_ptr<SSL, FreeSsl> ssl_;
};

std::string read_file(const char* path) {
  std::ifstream file(path, std::ios::binary);
  if (!file) throw std::runtime_error(std::string("cannot read ") + path);
  return {std::istreambuf_iterator<char>(file), {}};
}

std::uint32_t number(const char* at) {
  return boost::endian::load_big_u32(reinterpret_cast<const unsigned char*>(at));
}

// Reads a frame and drops all but its first bytes. 0: the other side has ended.
std::size_t read_frame(Connection& from, std::array<char, 12>& head, std::vector<char>& buffer) {
  if (!from.read(head.data(), head.size())) return 0;
  std::size_t left = number(head.data()) + 4 - head.size();
  const auto size = left + head.size();
  while (left > 0) {
    const auto part = std::min(left, buffer.size());
    if (!from.read(buffer.data(), part)) return 0;
    left -= part;
  }
  return size;
}

// A listener with `identify` begins with ApiVersions 0 and Metadata 4 of its own. The first response offers only those.
bool answer_login(Connection& proxy, std::array<char, 12>& head, std::vector<char>& buffer) {
  std::string versions("\0\0\0\x10....\0\0\0\0\0\x01\0\x03\0\x04\0\x04", 20), metadata(26, '\0');
  const char* const named = std::getenv("CLUSTER_ID");
  const std::string cluster_id = named ? named : "sink";
  metadata.insert(18, cluster_id);  // behind its length
  metadata[17] = static_cast<char>(cluster_id.size());
  metadata[3] = static_cast<char>(metadata.size() - 4);
  std::memcpy(&versions[4], &head[8], 4);
  if (!proxy.write(versions.data(), versions.size()) || read_frame(proxy, head, buffer) == 0) return false;
  std::memcpy(&metadata[4], &head[8], 4);
  return proxy.write(metadata.data(), metadata.size());
}

void serve(std::unique_ptr<Connection> client, std::string answer) {
  constexpr char produce = 0, fetch = 1, api_versions = 18;
  constexpr std::uint32_t acknowledged = 2;  // the correlation id of measure.py's Produce requests that want a response
  std::array<char, 12> head;
  std::vector<char> buffer(256 << 10);
  std::string brief("\0\0\0\x08\0\0\0\0\0\0\0\0", 12);  // a correlation id and four bytes
  while (read_frame(*client, head, buffer) > 0) {
    const bool is_of_proxy = head[5] == api_versions && head[7] == 0 && std::string_view(&buffer[2], 9) == "mirrorpid";
    if (is_of_proxy && answer_login(*client, head, buffer)) continue;
    if (answer.empty()) return client->drain();
    if (head[5] == produce && number(&head[8]) != acknowledged) continue;
    if (head[5] == api_versions) continue;  // librdkafka aborts on a malformed response
    auto& reply = head[5] == fetch || head[5] == produce ? answer : brief;
    std::memcpy(&reply[4], &head[8], 4);  // the correlation id
    if (!client->write(reply.data(), reply.size())) return;
  }
}

// `answer`: nothing where requests ask for none.
int sink(unsigned short port, const std::string& answer, SSL_CTX* tls) {
  asio::io_context io;
  tcp::acceptor acceptor(io, {asio::ip::address_v4::loopback(), port});
  for (;;) {
    std::thread([socket = acceptor.accept(), answer, tls]() mutable {
      try {
        auto client = std::make_unique<Connection>(std::move(socket), tls, true);
        serve(std::move(client), answer);
      } catch (const std::exception&) {  // whoever only looked whether somebody listens
      }
    }).detach();
  }
}

std::unique_ptr<Connection> connect(asio::io_context& io, unsigned short port, SSL_CTX* tls) {
  tcp::socket socket(io);
  socket.connect({asio::ip::address_v4::loopback(), port});
  return std::make_unique<Connection>(std::move(socket), tls, false);
}

// With no request `in_flight`, none is answered.
int load(int in_flight, unsigned short port, const std::string& path, double seconds, int connections, SSL_CTX* tls) {
  const bool asks = in_flight > 0;
  const auto request = read_file(path.c_str());
  const int file = open(path.c_str(), O_RDONLY);
  std::atomic<std::uint64_t> bytes = 0;
  std::atomic<bool> is_over = false;
  std::vector<std::vector<double>> times(static_cast<std::size_t>(connections));  // microseconds
  asio::io_context io;
  std::vector<std::thread> threads;
  for (auto& mine : times)
    threads.emplace_back([&] {
      const auto to = connect(io, port, tls);
      std::array<char, 12> head;
      std::vector<char> buffer(256 << 10);
      for (int ahead = 1; ahead < in_flight; ++ahead) to->write(request.data(), request.size());
      while (!is_over) {
        const auto sent_at = Clock::now();
        const bool is_sent = asks ? to->write(request.data(), request.size()) : to->write_file(file, request);
        if (!is_sent) throw std::runtime_error("the connection ended");
        const auto answered = asks ? read_frame(*to, head, buffer) : 0;
        if (asks && answered == 0) throw std::runtime_error("the connection ended without an answer");
        bytes += request.size() + answered;
        if (asks) mine.push_back(std::chrono::duration<double, std::micro>(Clock::now() - sent_at).count());
      }
      to->finish();
    });
  const auto begin = Clock::now();
  std::this_thread::sleep_for(std::chrono::duration<double>(seconds));
  is_over = true;
  for (auto& thread : threads) thread.join();
  const auto took = std::chrono::duration<double>(Clock::now() - begin).count();
  std::vector<double> all;
  for (const auto& mine : times) all.insert(all.end(), mine.begin(), mine.end());
  std::ranges::sort(all);
  const auto percentile = [&](std::size_t percent) { return all.empty() ? 0 : all[(all.size() - 1) * percent / 100]; };
  std::printf("%llu %.0f %.0f %.0f\n", static_cast<unsigned long long>(bytes.load()), static_cast<double>(bytes) / took,
              percentile(50), percentile(99));
  return 0;
}

int hold(unsigned short port, int connections, std::string request, SSL_CTX* tls) {
  const std::string heartbeat("\0\0\0\x0a\0\x0c\0\0\0\0\0\x07\0\0", 14);  // an API that the proxy does not read
  if (request.empty()) request = heartbeat;
  std::array<char, 12> head;
  std::vector<char> buffer(256 << 10);
  asio::io_context io;
  std::vector<std::unique_ptr<Connection>> all;
  for (int i = 0; i < connections; ++i) {
    all.push_back(connect(io, port, tls));
    if (!all.back()->write(request.data(), request.size()) || read_frame(*all.back(), head, buffer) == 0)
      throw std::runtime_error("no answer");
  }
  std::puts("ready");
  std::fflush(stdout);
  std::string line;
  std::getline(std::cin, line);
  return 0;
}

int run(const std::vector<std::string>& words) {
  const auto port = [&](std::size_t at) { return static_cast<unsigned short>(std::stoi(words.at(at))); };
  const auto& what = words.at(0);
  if (what == "relay") {
    asio::io_context io(1);
    asio::co_spawn(io, relay(io, port(1), port(2)), asio::detached);
    return static_cast<int>(io.run());
  }
  if (what == "sink") {
    SSL_CTX* tls = words.size() > 3 ? SSL_CTX_new(TLS_server_method()) : nullptr;
    if (tls && (SSL_CTX_use_certificate_chain_file(tls, words[3].c_str()) != 1 ||
                SSL_CTX_use_PrivateKey_file(tls, words.at(4).c_str(), SSL_FILETYPE_PEM) != 1))
      throw std::runtime_error("cannot use this certificate and key");
    return sink(port(1), read_file(words.at(2).c_str()), tls);
  }
  SSL_CTX* tls = std::getenv("TLS") ? SSL_CTX_new(TLS_client_method()) : nullptr;
  if (what == "hold")
    return hold(port(1), std::stoi(words.at(2)), words.size() > 3 ? read_file(words[3].c_str()) : "", tls);
  if (what == "push" || what == "ask")
    return load(what == "ask" ? std::stoi(words.at(5)) : 0, port(1), words.at(2), std::stod(words.at(3)),
                std::stoi(words.at(4)), tls);
  throw std::runtime_error("unknown: " + what);
}

}  // namespace

int main(int count, char** words) {
  std::signal(SIGPIPE, SIG_IGN);  // OpenSSL writes to whoever has gone
  try {
    return run({words + 1, words + count});
  } catch (const std::exception& error) {
    std::fprintf(stderr, "traffic: %s\n", error.what());
    return 1;
  }
}
