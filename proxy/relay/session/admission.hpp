#pragma once
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "config/config.hpp"
#include "proxy/base/result.hpp"

namespace proxy {

inline constexpr std::string_view connection_refused = "connection refused";  // as the log says it

// Who may connect to a source, and how many at a time. On any thread.
class Admission {
 public:
  // Of one connection; free again when this ends.
  class Place {
   public:
    Place(Place&& other) noexcept
        : at_(std::exchange(other.at_, nullptr)),
          source_(other.source_),
          is_counted_(other.is_counted_),
          client_(other.client_) {}
    Place& operator=(Place&&) = delete;
    ~Place();

   private:
    friend Admission;
    Place(Admission& at, std::size_t source) : at_(&at), source_(source) {}
    Admission* at_;
    std::size_t source_;
    bool is_counted_ = false;
    std::optional<config::IpAddress> client_;  // that is counted
  };

  // `config` must outlive it.
  explicit Admission(const config::Config& config);

  // Before the first connection: those that outlive a reload count against the new limits too.
  void continue_from(const Admission& predecessor);

  // `source`: its index. A failure says which limit.
  Result<Place> admit(std::size_t source);
  // What admit() leaves out for a source with `identify`, until the client has a user.
  Result<> count(Place& place);
  // Who it is: known later than that somebody comes where a balancer is in between.
  Result<> admit_client(Place& place, const config::IpAddress& client);

 private:
  using Count = std::atomic<std::uint32_t>;
  struct Open {
    Count all = 0;
    std::mutex mutex;
    std::map<config::IpAddress, std::uint32_t> by_client;  // only where that has a limit
  };

  void leave(const Place& place);

  const config::Config& config_;
  std::shared_ptr<Open> open_ = std::make_shared<Open>();
  std::vector<std::shared_ptr<Count>> by_source_;
};

}  // namespace proxy
