#include "proxy/kafka/clusters/wire/request_queue.hpp"

namespace proxy::kafka {

void RequestQueue::push(std::unique_ptr<Entry> entry) {
  queue_.push_back(std::move(entry));
  if (sender_.is_done()) sender_ = send_queued();
}

bool RequestQueue::is_busy() const {
  return std::ranges::any_of(in_flight_, [](const Async<>& request) { return !request.is_done(); });
}

void RequestQueue::refuse(const Entry& entry, const Error* error) {
  entry.fail(
      std::make_exception_ptr(error != nullptr ? *error : Error(Code::no_response, "missing from the response")));
}

Async<> RequestQueue::send_queued() {
  constexpr std::size_t single_items_in_flight_max = 64;
  while (!queue_.empty()) {
    std::erase_if(in_flight_, [](const Async<>& request) { return request.is_done(); });
    if (in_flight_.size() >= (capacity_ == 1 ? single_items_in_flight_max : rules_.in_flight_max)) {
      co_await scheduler().wait(completed_);
      continue;
    }
    co_await scheduler().yield();
    try {
      const auto version = co_await channel_.ready(rules_.call);
      capacity_ = rules_.capacity(version);
      in_flight_.push_back(exchange());
    } catch (const std::exception&) {
      fail(queue_);
    }
  }
}

Async<> RequestQueue::exchange() {
  const auto request = rules_.new_request();
  auto entries = take(*request);
  if (entries.empty()) co_return;
  try {
    const BrokerConnection::WriteBody write = [&request](codec::Writer& body, codec::Version version) {
      request->write(body, version);
    };
    const auto before = request->requests_before();
    const auto response = co_await channel_.send(rules_.call, write, before);
    request->complete(entries, response->fields);
  } catch (const std::exception&) {
    fail(entries);
    fail(queue_);  // a queued batch must not overtake one that may have been lost
  }
  completed_.notify();
}

RequestQueue::Entries RequestQueue::take(Request& request) {
  Entries taken;
  for (auto next = queue_.begin(); next != queue_.end();) {
    const auto place = next++;
    auto& entry = **place;
    if (entry.is_abandoned()) {
      queue_.erase(place);
      continue;
    }
    const auto fit = request.fit(entry, capacity_);
    if (fit == Fit::full) break;
    if (fit == Fit::key_in_use) continue;
    // The guard comes last, because its owner takes a write that has passed it for sent.
    if (entry.may_be_sent()) {
      request.add(entry);
      taken.splice(taken.end(), queue_, place);
    } else {
      entry.fail(std::make_exception_ptr(not_sent()));
      queue_.erase(place);
    }
  }
  return taken;
}

void RequestQueue::fail(Entries& entries) {
  for (const auto& entry : entries) entry->fail(std::current_exception());
  entries.clear();
}

}  // namespace proxy::kafka
