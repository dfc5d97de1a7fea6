#pragma once
#include <boost/asio/io_context.hpp>
#include <thread>

#include "proxy/clusters/access.hpp"
#include "proxy/clusters/cluster_pin.hpp"

namespace proxy {

// Tells whether a forwarded connection has reached the pinned cluster. That connection cannot ask before its client has
// authenticated, so the proxy asks on a connection of its own to the same IP address. All workers share those
// connections, which run on a thread of this class, so that a broker sees few additional logins.
class AddressCheck {
 public:
  // `timeout` applies to each step of a check.
  AddressCheck(const config::Cluster& cluster, std::chrono::milliseconds timeout);
  ~AddressCheck();
  AddressCheck(const AddressCheck&) = delete;
  AddressCheck& operator=(const AddressCheck&) = delete;

  // Call it once the forwarded connection is established, and before anything is sent on it. On any thread.
  asio::awaitable<Result<>> confirm(config::HostPort address, std::string ip_address);

 private:
  struct Probe;
  using ProbePtr = std::shared_ptr<Probe>;

  asio::awaitable<Result<>> share_probe(config::HostPort address, std::string ip_address);
  asio::awaitable<Result<>> ask(ProbePtr probe, config::HostPort address, std::string ip_address);
  asio::awaitable<void> keep_connections();

  const std::shared_ptr<ClusterPin> pin_;
  const Result<std::unique_ptr<const Access>> access_;
  const std::chrono::milliseconds timeout_;
  std::string client_id_;  // as librdkafka's, which a gateway may go by
  asio::io_context io_{1};
  // By address and IP address: a gateway that routes by SNI has several brokers behind one IP address.
  std::map<std::pair<std::string, std::string>, ProbePtr> probes_;
  std::thread thread_;
};

}  // namespace proxy
