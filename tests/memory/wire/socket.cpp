#include "tests/memory/wire/socket.hpp"

#include "codec/frame.hpp"

namespace memory::wire {

std::pair<std::unique_ptr<Socket>, std::unique_ptr<Socket>> Socket::pair(Clock& clock) {
  const auto forth = std::make_shared<Direction>(), back = std::make_shared<Direction>();
  return {std::make_unique<Socket>(clock, back, forth), std::make_unique<Socket>(clock, forth, back)};
}

Socket::~Socket() {
  in_->reader = nullptr;
  send({});
  set_stalled(false);
}

void Socket::add(std::span<const std::byte> bytes) {
  if (!bytes.empty()) send({bytes.begin(), bytes.end()});
}

void Socket::send(Bytes segment) {
  delay(clock_.between(latency_min, latency_max));
  out_->segments.emplace_back(out_->last_arrival, std::move(segment));
  if (out_->reader != nullptr && out_->segments.size() == 1) out_->reader->notify();
}

void Socket::delay(Duration duration) {
  out_->last_arrival = std::max(out_->last_arrival, clock_.now() + duration);
}

void Socket::set_stalled(bool is_stalled) {
  out_->is_stalled = is_stalled;
  if (out_->reader != nullptr) out_->reader->notify();
}

Time Socket::next_arrival() const {
  return in_->segments.empty() || in_->is_stalled ? Time::max() : in_->segments.front().first;
}

std::span<std::byte> Socket::input() {
  for (; next_arrival() <= clock_.now(); in_->segments.pop_front()) {
    const auto& segment = in_->segments.front().second;
    has_ended_ = segment.empty();
    input_.insert(input_.end(), segment.begin(), segment.end());
  }
  return input_;
}

void Socket::consume(std::size_t size) {
  input_.erase(input_.begin(), input_.begin() + static_cast<std::ptrdiff_t>(size));
}

std::optional<Bytes> Socket::take_frame() {
  const auto bytes = input();
  if (bytes.size() < codec::frame_prefix_size) return std::nullopt;
  const std::size_t size = codec::frame_prefix_size + codec::load<boost::endian::big_uint32_t>(bytes);
  if (bytes.size() < size) return std::nullopt;
  Bytes frame(bytes.data(), bytes.data() + size);
  consume(size);
  return frame;
}

}  // namespace memory::wire
