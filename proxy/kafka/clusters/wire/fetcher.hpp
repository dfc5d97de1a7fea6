#pragma once
#include <list>

#include "proxy/kafka/clusters/wire/channel.hpp"
#include "proxy/kafka/clusters/wire/fetch_api.hpp"
#include "proxy/kafka/clusters/wire/fetch_budget.hpp"
#include "proxy/kafka/clusters/wire/read_quota.hpp"

namespace proxy::kafka {

// Coalesces the fetches of one mode, other than `tail`, from one broker, on a connection of their own.
//
// Brokers guarantee a whole batch only to the first partition of a request. A later one that gets nothing although it
// lags stays queued and moves towards the front, so every partition has its turn.
class Fetcher {
 public:
  Fetcher(Endpoint endpoint, ClientOptions options, FetchMode mode, FetchBudget& budget, ReadQuota& quota)
      : channel_(std::move(endpoint), std::move(options)), mode_(mode), budget_(budget), quota_(quota) {}

  Async<Fetched> submit(FetchItem item);

 private:
  struct Entry {
    FetchItem item;
    Promise<Fetched> promise;
  };
  using Entries = std::list<Entry>;

  Async<> send_queued();
  Async<> exchange();
  void require_patience(Scheduler::Time since) const;
  bool is_admissible(const Entry& entry) const;
  void take_entries();
  std::vector<Semaphore::Permit> share_out(std::size_t response_size);
  const Call& choose_call() const;
  void complete(BrokerConnection::Response& response, codec::Version version, std::size_t size_max);

  Channel channel_;
  FetchMode mode_;
  FetchBudget& budget_;
  ReadQuota& quota_;
  std::optional<Scheduler::Time> dropped_since_;  // the quota has let no response pass since then
  Scheduler::Time paused_until_;                  // by that quota
  bool redirects_to_followers_ = false;           // the broker has named a preferred read replica
  std::size_t link_speed_ = INT32_MAX;            // bytes per second, of the last response if that was slow
  Entries queue_, in_flight_;
  Async<> sender_;
};

}  // namespace proxy::kafka
