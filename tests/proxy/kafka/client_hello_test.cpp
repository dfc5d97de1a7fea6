#include "proxy/kafka/net/client_hello.hpp"

#include "proxy/kafka/net/tls.hpp"
#include "tests/support/catch.hpp"

namespace proxy::client_hello_test {
namespace {

std::vector<std::byte> hello_of(const std::string& name, int version_max) {
  const auto context = make_unverified_tls();
  SSL_CTX_set_max_proto_version(context.get(), version_max);
  const std::unique_ptr<SSL, void (*)(SSL*)> ssl(SSL_new(context.get()), SSL_free);
  BIO* out = BIO_new(BIO_s_mem());
  SSL_set_bio(ssl.get(), BIO_new(BIO_s_mem()), out);
  if (!name.empty()) SSL_set_tlsext_host_name(ssl.get(), name.c_str());
  SSL_connect(ssl.get());
  std::vector<std::byte> bytes(BIO_ctrl_pending(out));
  BIO_read(out, bytes.data(), static_cast<int>(bytes.size()));
  return bytes;
}

}  // namespace

TEST_CASE("a ClientHello tells its server name once it is whole") {
  const std::string name = GENERATE("eu-7.hub.test", "");
  const auto bytes = hello_of(name, GENERATE(TLS1_2_VERSION, TLS1_3_VERSION));
  for (std::size_t size = 0; size < bytes.size(); ++size)
    REQUIRE(read_client_hello(std::span(bytes).first(size)).state == ClientHello::State::incomplete);
  const auto hello = read_client_hello(bytes);
  CHECK(hello.state == ClientHello::State::complete);
  CHECK(hello.server_name == name);
}

TEST_CASE("a Kafka request is no ClientHello") {
  const std::string_view request("\0\0\0\x0a\0\x12\0\0\0\0\0\x01\xff\xff", 14);
  const auto hello = read_client_hello(std::as_bytes(std::span(request)));
  CHECK(hello.state == ClientHello::State::malformed);
  CHECK(!hello.problem.empty());
}

}  // namespace proxy::client_hello_test
