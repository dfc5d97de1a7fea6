#pragma once
#include "proxy/base/coalesced.hpp"
#include "proxy/kafka/client/client.hpp"

namespace proxy {

// Pipelining relies on a refused batch ending its connection, so that the markers behind it are dropped. A gateway can
// keep the connection open instead. This tries that out for each broker, and again every ten minutes.
class GatewayCheck {
 public:
  explicit GatewayCheck(kafka::Client& destination) : destination_(destination) {}

  Async<bool> allows_pipelining(std::string topic, kafka::Leader leader);

 private:
  struct Path {
    std::string topic = {};  // that the last caller writes to
    kafka::Leader leader = {};
    bool is_safe = true;
    Scheduler::Time valid_until = Scheduler::Time::min();
    std::optional<Coalesced<bool>> check = {};
  };

  Async<bool> check(Path& path);

  kafka::Client& destination_;
  std::map<std::int32_t, Path> paths_;  // by node
};

}  // namespace proxy
