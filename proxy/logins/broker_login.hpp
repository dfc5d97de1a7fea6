#pragma once
#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "config/client_file.hpp"
#include "proxy/clusters/access.hpp"

namespace proxy {

// How a log line or a metric names a cluster.
std::string label_of(const config::Cluster& cluster);

// One user's client file for one cluster, and whether the brokers accept it. All threads share it.
class BrokerLogin {
 public:
  using Clock = std::chrono::steady_clock;
  // While the login fails, the user's connections share one attempt in this time.
  static constexpr std::chrono::seconds retry_interval{1};

  // The file inherits the CA and the terms of the cluster's `tls`, and nothing that could identify mirrorpid itself.
  static Result<std::shared_ptr<BrokerLogin>> make(const config::Cluster& cluster, std::string user,
                                                   const std::string& path, const config::ClientFile& file);

  const config::Cluster& settings() const { return settings_; }
  std::string principal() const { return access_->principal(); }
  // Valid while this object lives.
  ClientOptions options() const;
  // Brokers refuse to renew a session under another mechanism or name.
  bool can_renew(const BrokerLogin& earlier) const;

  bool may_attempt(Clock::time_point now);
  // Both log a change.
  void note_failure(const std::string& reason, Clock::time_point now);
  void note_success();
  bool is_failing() const;

 private:
  std::string user_;
  config::Cluster settings_;
  std::unique_ptr<const Access> access_;
  mutable std::mutex mutex_;
  std::optional<Clock::time_point> next_attempt_;  // while it fails
};

// Logs in on a connection whose broker has told its versions, and returns the session's lifetime; zero: no limit.
// Without SASL it sends a request instead, which a broker that wants a login or another certificate refuses.
asio::awaitable<Result<std::chrono::milliseconds>> log_in(BrokerConnection& broker, ClientOptions options);

}  // namespace proxy
