#pragma once
#include <typeindex>

#include "proxy/clusters/access.hpp"
#include "proxy/clusters/client/batcher.hpp"
#include "proxy/clusters/client/fetch_session.hpp"
#include "proxy/clusters/client/fetcher.hpp"

namespace proxy::kafka {

// The connections and request queues of one broker, each created on first use.
class Broker {
 public:
  Broker(EventLoop& loop, config::HostPort address, const Access& access, FetchBudget& budget)
      : loop_(loop),
        address_(std::move(address)),
        access_(access),
        budget_(budget),
        session_(loop, address_, access.options(read_timeout), budget) {}

  Channel& channel(Lane lane) {
    auto& slot = channels_[lane];
    if (slot) return *slot;
    auto options = access_.options(timeout_of(lane));
    if (lane == Lane::groups || lane == Lane::admin || lane == Lane::deletes) options.user_timeout = transit_max;
    slot = std::make_unique<Channel>(loop_, address_, std::move(options));
    return *slot;
  }

  // Items share a request only within a `queue`, for APIs with a field that applies to the whole request.
  template <typename Api>
  Batcher<Api>& batcher(int queue) {
    auto& slot = batchers_[{typeid(Api), queue}];
    if (!slot) slot = std::make_shared<Batcher<Api>>(channel(Api::lane));
    return *static_cast<Batcher<Api>*>(slot.get());
  }

  Async<Fetched> fetch(FetchItem item) {
    const auto mode = item.request.mode;
    if (mode == FetchMode::tail) return session_.submit(std::move(item));
    auto& slot = fetchers_[mode];
    if (!slot) slot = std::make_unique<Fetcher>(loop_, address_, access_.options(read_timeout), mode, budget_);
    return slot->submit(std::move(item));
  }

 private:
  static constexpr std::chrono::seconds read_timeout{10};

  static std::chrono::seconds timeout_of(Lane lane) {
    switch (lane) {
      case Lane::metadata: return std::chrono::seconds(5);  // another broker can respond instead
      case Lane::admin:
      case Lane::produce:
      case Lane::padding:
      case Lane::markers: return std::chrono::seconds(30);
      default: return read_timeout;
    }
  }

  EventLoop& loop_;
  config::HostPort address_;
  const Access& access_;
  FetchBudget& budget_;
  std::map<Lane, std::unique_ptr<Channel>> channels_;
  std::map<std::pair<std::type_index, int>, std::shared_ptr<void>> batchers_;
  std::map<FetchMode, std::unique_ptr<Fetcher>> fetchers_;
  FetchSession session_;
};

}  // namespace proxy::kafka
