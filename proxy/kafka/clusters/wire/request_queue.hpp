#pragma once
#include <list>
#include <memory>

#include "proxy/kafka/clusters/wire/api.hpp"
#include "proxy/kafka/clusters/wire/channel.hpp"

namespace proxy::kafka {

// Coalesces the items of one API for one broker: whatever is submitted while a request is in flight shares the next
// request. Batcher adds the API's types. This part has none, so that its coroutines are compiled once for all APIs.
class RequestQueue {
 public:
  // An item whose caller waits for the result.
  class Entry {
   public:
    virtual ~Entry() = default;
    virtual bool is_abandoned() const = 0;
    virtual bool may_be_sent() const = 0;
    virtual void fail(std::exception_ptr error) const = 0;
  };
  using Entries = std::list<std::unique_ptr<Entry>>;

  enum class Fit { fits, key_in_use, full };

  // The items of one request.
  class Request {
   public:
    virtual ~Request() = default;
    virtual Fit fit(const Entry& entry, std::size_t capacity) const = 0;
    virtual void add(Entry& entry) = 0;  // which fits
    virtual std::vector<Channel::Request> requests_before() const = 0;
    virtual void write(codec::Writer& body, codec::Version version) const = 0;
    virtual void complete(const Entries& entries, const codec::MessageValue& response) const = 0;
  };

  // See Api.
  struct Rules {
    const Call& call;
    Lane lane;
    std::size_t in_flight_max;
    std::size_t (*capacity)(codec::Version);
    std::unique_ptr<Request> (*new_request)();
  };

  RequestQueue(Channel& channel, const Rules& rules) : channel_(channel), rules_(rules) {}

  void push(std::unique_ptr<Entry> entry);
  Scheduler& scheduler() const { return channel_.scheduler(); }
  // Whether an item that is submitted now shares its request with others.
  bool has_queue() const { return !queue_.empty(); }
  // Whether an item that is submitted now has to wait for a response first.
  bool is_busy() const;

  // Without an `error`, the response lacks the entry's key.
  static void refuse(const Entry& entry, const Error* error);

 private:
  Async<> send_queued();
  Async<> exchange();
  Entries take(Request& request);
  static void fail(Entries& entries);

  Channel& channel_;
  const Rules& rules_;
  std::size_t capacity_ = 0;  // of a request in the negotiated version
  Entries queue_;
  Signal completed_;
  std::list<Async<>> in_flight_;
  Async<> sender_;
};

}  // namespace proxy::kafka
