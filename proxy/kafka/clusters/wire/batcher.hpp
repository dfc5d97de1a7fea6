#pragma once
#include <concepts>

#include "proxy/kafka/clusters/wire/request_queue.hpp"

namespace proxy::kafka {

// Puts the items of one API into a request of a RequestQueue. A request has one item per key. Equal items share a
// result; others are sent in the order of submission.
template <typename Api>
class Batcher final : public RequestQueue::Request {
  static std::unique_ptr<Request> make() { return std::unique_ptr<Request>(new Batcher); }

 public:
  using Key = typename Api::Key;
  using Item = typename Api::Item;
  using Value = typename Api::Value;

  static constexpr RequestQueue::Rules rules{Api::call, Api::lane, Api::in_flight_max, Api::capacity, make};

  // `queue` must have these rules. Cancelling the result withdraws an item that is not sent yet, so the item may refer
  // to the caller's data.
  static Async<Value> submit(RequestQueue& queue, Key key, Item item) {
    std::unique_ptr<RequestQueue::Entry> entry(new Entry(std::move(key), std::move(item)));
    auto result = static_cast<Entry&>(*entry).promise.get(queue.scheduler());
    queue.push(std::move(entry));
    return result;
  }

 private:
  using Fit = RequestQueue::Fit;

  struct Entry final : RequestQueue::Entry {
    Entry(Key&& its_key, Item&& its_item) : key(std::move(its_key)), item(std::move(its_item)) {}

    bool is_abandoned() const override { return promise.is_abandoned(); }
    bool may_be_sent() const override {
      if constexpr (requires { item.guard; }) return !item.guard || item.guard();
      return true;
    }
    void fail(std::exception_ptr error) const override { promise.fail(std::move(error)); }

    Key key;
    Item item;
    Promise<Value> promise;
  };

  Fit fit(const RequestQueue::Entry& queued, std::size_t capacity) const override {
    const auto& entry = static_cast<const Entry&>(queued);
    if (const auto same = items_.find(entry.key); same != items_.end()) {
      if constexpr (std::equality_comparable<Item>)
        if (same->second == entry.item) return Fit::fits;
      return Fit::key_in_use;
    }
    return weight_ + Api::weight(entry.item) > capacity && !items_.empty() ? Fit::full : Fit::fits;
  }

  void add(RequestQueue::Entry& queued) override {
    auto& entry = static_cast<Entry&>(queued);
    const auto weight = Api::weight(entry.item);
    if (items_.try_emplace(entry.key, std::move(entry.item)).second) weight_ += weight;
  }

  std::vector<Channel::Request> requests_before() const override {
    if constexpr (requires { Api::requests_before(items_); }) return Api::requests_before(items_);
    return {};
  }

  void write(codec::Writer& body, codec::Version version) const override { Api::write(body, version, items_); }

  void complete(const RequestQueue::Entries& entries, const codec::MessageValue& response) const override {
    const auto results = Api::read(response, items_);
    for (const auto& queued : entries) {
      const auto& entry = static_cast<const Entry&>(*queued);
      const auto found = results.find(entry.key);
      const auto* result = found == results.end() ? nullptr : &found->second;
      if (const auto* value = std::get_if<Value>(result))
        entry.promise.set(*value);
      else
        RequestQueue::refuse(entry, std::get_if<Error>(result));
    }
  }

  typename Api::Items items_;
  std::size_t weight_ = 0;
};

}  // namespace proxy::kafka
