#pragma once
#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <memory>
#include <string>

#include "config/host_port.hpp"
#include "proxy/base/result.hpp"
#include "proxy/kafka/net/stream.hpp"

namespace proxy {

// Whom a TLS connection is meant to reach.
struct TlsPeer {
  std::string host = {};              // sent by SNI, on which gateways route; empty: the host that is connected to
  std::string certificate_name = {};  // that its certificate must have; empty: the host
};

// Connects to `address` (a name is resolved, all its addresses are tried), and through TLS where a context is given,
// within `timeout`. `preface`: sent before anything else.
asio::awaitable<Result<std::unique_ptr<Stream>>> connect(config::HostPort address, SSL_CTX* tls, TlsPeer peer,
                                                         std::chrono::milliseconds timeout, std::string preface = {});

}  // namespace proxy
