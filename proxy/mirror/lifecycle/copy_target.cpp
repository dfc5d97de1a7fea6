#include "proxy/mirror/lifecycle/copy_target.hpp"

#include <fmt/format.h>

#include "proxy/base/log.hpp"

namespace proxy {

Async<CopyTarget> find_copy_target(kafka::Client& source, kafka::TopicPartition partition, std::string mirror) {
  using namespace std::chrono_literals;
  auto& scheduler = source.scheduler();
  const auto end = co_await source.offset(partition, kafka::OffsetSpec::high_watermark);
  for (const auto deadline = scheduler.now() + 5s;;) {
    const auto stable = co_await source.offset(partition, kafka::OffsetSpec::last_stable);
    if (stable >= end) co_return CopyTarget{stable, false};
    if (scheduler.now() >= deadline) {
      log::warn(fmt::format("{}: offsets {} to {} are left out, because an open transaction at the source begins at "
                            "offset {}",
                            to_string(partition), stable, end - 1, stable),
                {{"mirror", mirror}});
      co_return CopyTarget{stable, true};
    }
    co_await scheduler.sleep_until(scheduler.next_tick(500ms));
  }
}

}  // namespace proxy
