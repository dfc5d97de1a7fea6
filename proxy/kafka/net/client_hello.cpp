#include "proxy/kafka/net/client_hello.hpp"

#include <openssl/err.h>

#include <new>
#include <string_view>

#include "proxy/kafka/net/tls.hpp"

namespace proxy {
namespace {

// The extension is a list with one entry (RFC 6066): the list's length, the type host_name, and the name's length.
int note_server_name(SSL* ssl, int* /*alert*/, void* /*argument*/) {
  constexpr std::size_t head_size = 5;
  const unsigned char* data = nullptr;
  std::size_t size = 0;
  if (SSL_client_hello_get0_ext(ssl, TLSEXT_TYPE_server_name, &data, &size) == 1 && size > head_size) {
    const std::span extension(data, size);
    const auto name = extension.subspan(head_size);
    if (extension[2] == TLSEXT_NAMETYPE_host_name && (std::size_t{extension[3]} << 8 | extension[4]) == name.size())
      static_cast<ClientHello*>(SSL_get_app_data(ssl))->server_name.assign(name.begin(), name.end());
  }
  return SSL_CLIENT_HELLO_RETRY;  // suspends the handshake
}

SSL_CTX& hello_context() {
  // It is never freed, because a thread can still use it while the process exits.
  static SSL_CTX* const context = [] {
    auto* made = SSL_CTX_new(TLS_server_method());
    if (made == nullptr) throw std::bad_alloc();
    SSL_CTX_set_client_hello_cb(made, note_server_name, nullptr);
    return made;
  }();
  return *context;
}

}  // namespace

ClientHello read_client_hello(std::span<const std::byte> bytes) {
  ClientHello hello;
  if (bytes.empty()) return hello;
  const std::unique_ptr<SSL, void (*)(SSL*)> ssl(SSL_new(&hello_context()), SSL_free);
  if (!ssl) return {ClientHello::State::malformed, {}, "out of memory"};
  BIO* in = BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size()));
  BIO_set_mem_eof_return(in, -1);  // more bytes can follow
  SSL_set_bio(ssl.get(), in, BIO_new(BIO_s_null()));
  SSL_set_app_data(ssl.get(), &hello);
  ERR_clear_error();
  const int outcome = SSL_get_error(ssl.get(), SSL_accept(ssl.get()));
  if (outcome == SSL_ERROR_WANT_CLIENT_HELLO_CB) {
    hello.state = ClientHello::State::complete;
  } else if (outcome != SSL_ERROR_WANT_READ) {
    const char* reason = ERR_reason_error_string(ERR_peek_last_error());
    hello = {ClientHello::State::malformed, {}, reason != nullptr ? reason : "TLS error"};
  }
  ERR_clear_error();
  return hello;
}

std::string write_client_hello(const std::string& server_name) {
  const auto context = make_unverified_tls();
  const std::unique_ptr<SSL, void (*)(SSL*)> ssl(SSL_new(context.get()), SSL_free);
  if (!ssl) throw std::bad_alloc();
  BIO* out = BIO_new(BIO_s_mem());
  SSL_set_bio(ssl.get(), BIO_new(BIO_s_mem()), out);
  if (!server_name.empty()) SSL_set_tlsext_host_name(ssl.get(), server_name.c_str());
  SSL_connect(ssl.get());  // stops where it needs the server's response
  std::string bytes(BIO_ctrl_pending(out), '\0');
  BIO_read(out, bytes.data(), static_cast<int>(bytes.size()));
  ERR_clear_error();
  return bytes;
}

}  // namespace proxy
