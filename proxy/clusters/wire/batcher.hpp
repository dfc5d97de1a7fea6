#pragma once
#include <concepts>
#include <list>
#include <set>

#include "proxy/clusters/wire/api.hpp"
#include "proxy/clusters/wire/channel.hpp"

namespace proxy::kafka {

// Coalesces the items of one API for one broker: whatever is submitted while a request is in flight shares the next
// request. A request has one item per key. Equal items share a result; others are sent in the order of submission.
template <typename Api>
class Batcher {
 public:
  using Key = typename Api::Key;
  using Item = typename Api::Item;
  using Value = typename Api::Value;

  explicit Batcher(Channel& channel) : channel_(channel) {}

  // Cancelling the result withdraws an item that is not sent yet, so the item may refer to the caller's data.
  Async<Value> submit(Key key, Item item) {
    queue_.push_back({std::move(key), std::move(item), {}});
    auto result = queue_.back().promise.get(channel_.scheduler());
    if (sender_.is_done()) sender_ = send_queued();
    return result;
  }

  // Whether an item that is submitted now shares its request with others.
  bool has_queue() const { return !queue_.empty(); }
  // Whether an item that is submitted now has to wait for a response first.
  bool is_busy() const {
    return std::ranges::any_of(in_flight_, [](const Async<>& request) { return !request.is_done(); });
  }

 private:
  struct Entry {
    Key key;
    Item item;
    Promise<Value> promise;
  };
  using Entries = std::list<Entry>;

  Async<> send_queued() {
    constexpr std::size_t single_items_in_flight_max = 64;
    auto& scheduler = channel_.scheduler();
    while (!queue_.empty()) {
      std::erase_if(in_flight_, [](const Async<>& request) { return request.is_done(); });
      if (in_flight_.size() >= (capacity_ == 1 ? single_items_in_flight_max : Api::in_flight_max)) {
        co_await scheduler.wait(completed_);
        continue;
      }
      co_await scheduler.yield();
      try {
        const auto version = co_await channel_.ready(Api::call);
        capacity_ = Api::capacity(version);
        in_flight_.push_back(exchange());
      } catch (const std::exception&) {
        fail(queue_);
      }
    }
  }

  Async<> exchange() {
    typename Api::Items items;
    auto entries = take(items);
    if (entries.empty()) co_return;
    try {
      const BrokerConnection::WriteBody write = [&items](codec::Writer& body, codec::Version version) {
        Api::write(body, version, items);
      };
      std::vector<Channel::Request> before;
      if constexpr (requires { Api::requests_before(items); }) before = Api::requests_before(items);
      const auto response = co_await channel_.send(Api::call, write, before);
      complete(entries, Api::read(response->fields, items));
    } catch (const std::exception&) {
      fail(entries);
      fail(queue_);  // a queued batch must not overtake one that may have been lost
    }
    completed_.notify();
  }

  Entries take(typename Api::Items& items) {
    Entries taken;
    std::size_t weight = 0;
    for (auto next = queue_.begin(); next != queue_.end();) {
      const auto entry = next++;
      if (is_withdrawn(*entry)) {
        queue_.erase(entry);
      } else if (const auto same = items.find(entry->key); same != items.end()) {
        if constexpr (std::equality_comparable<Item>)
          if (same->second == entry->item) taken.splice(taken.end(), queue_, entry);
      } else {
        weight += Api::weight(entry->item);
        if (weight > capacity_ && !items.empty()) break;
        items.emplace(entry->key, std::move(entry->item));
        taken.splice(taken.end(), queue_, entry);
      }
    }
    return taken;
  }

  static bool is_withdrawn(const Entry& entry) {
    if (entry.promise.is_abandoned()) return true;
    if constexpr (requires { entry.item.guard; }) {
      if (entry.item.guard && !entry.item.guard()) {
        entry.promise.fail(std::make_exception_ptr(not_sent()));
        return true;
      }
    }
    return false;
  }

  static void complete(const Entries& entries, const typename Api::Results& results) {
    for (const auto& entry : entries) {
      const auto found = results.find(entry.key);
      if (found == results.end())
        entry.promise.fail(std::make_exception_ptr(Error(Code::no_response, "missing from the response")));
      else if (const auto* error = std::get_if<Error>(&found->second))
        entry.promise.fail(std::make_exception_ptr(*error));
      else
        entry.promise.set(std::get<Value>(found->second));
    }
  }

  static void fail(Entries& entries) {
    for (const auto& entry : entries) entry.promise.fail(std::current_exception());
    entries.clear();
  }

  Channel& channel_;
  std::size_t capacity_ = 0;  // of a request in the negotiated version
  Entries queue_;
  Signal completed_;
  std::list<Async<>> in_flight_;
  Async<> sender_;
};

}  // namespace proxy::kafka
