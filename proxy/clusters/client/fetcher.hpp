#pragma once
#include <list>

#include "codec/messages.hpp"
#include "proxy/clusters/client/channel.hpp"
#include "proxy/clusters/client/types.hpp"

namespace proxy::kafka {

// The memory and rate limits that the replication fetches from all brokers of a cluster share.
struct FetchBudget {
  Semaphore memory;
  std::uint64_t rate_max;  // bytes per second; 0: unlimited
  Scheduler::Time next_fetch = {};
};

// Coalesces the fetches of one mode from one broker, on a connection of their own.
//
// Brokers guarantee a whole batch only to the first partition of a request. A later one that gets nothing although it
// lags stays queued and moves towards the front, so every partition has its turn.
class Fetcher {
 public:
  static constexpr Call by_topic_id{"Fetch", {10, 13}, &codec::fetch::response};

  Fetcher(EventLoop& loop, config::HostPort address, ClientOptions options, FetchMode mode, FetchBudget& budget)
      : channel_(loop, std::move(address), std::move(options)), mode_(mode), budget_(budget) {}

  Async<Fetched> submit(TopicPartition partition, Leader leader, FetchRequest request);

 private:
  struct Entry {
    TopicPartition partition;
    Leader leader;
    FetchRequest request;
    Promise<Fetched> promise;
  };
  using Entries = std::list<Entry>;

  bool is_budgeted() const { return mode_ == FetchMode::backlog || mode_ == FetchMode::tail; }
  std::size_t response_size_max() const;
  Async<> send_queued();
  Async<> exchange();
  const Call& choose_call() const;
  void take_entries();
  void write(codec::Writer& body, codec::Version version) const;
  void complete(const Channel::Response& response, codec::Version version);
  bool complete(Entry& entry, const codec::MessageValue& fields, const Channel::Response& response, bool is_by_id);

  Channel channel_;
  FetchMode mode_;
  FetchBudget& budget_;
  bool redirects_to_followers_ = false;  // the broker has named a preferred read replica
  Entries queue_, in_flight_;
  Async<> sender_;
};

}  // namespace proxy::kafka
