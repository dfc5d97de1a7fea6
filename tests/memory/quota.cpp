#include "tests/memory/quota.hpp"

namespace memory {

using namespace std::chrono_literals;

std::chrono::milliseconds ByteQuota::record(std::int64_t bytes, std::int64_t rate, Time now) {
  if (rate == 0) return {};
  while (!samples_.empty() && now - samples_.front().began_at >= 11s) samples_.pop_front();
  if (samples_.empty() || now - samples_.back().began_at >= 1s) samples_.push_back({now, 0});
  samples_.back().bytes += bytes;
  std::int64_t sum = 0;
  for (const auto& sample : samples_) sum += sample.bytes;
  // Kafka takes a younger window for ten whole samples.
  const auto window = 10s + std::chrono::floor<std::chrono::milliseconds>(now - samples_.front().began_at) % 1s;
  return std::max(std::chrono::milliseconds(1000 * sum / rate) - window, 0ms);
}

}  // namespace memory
