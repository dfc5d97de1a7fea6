#include "proxy/app/service/merge_memory.hpp"

#include <malloc.h>

#include "proxy/base/container_limits.hpp"
#include "proxy/base/log.hpp"
#include "proxy/base/record_budget.hpp"

namespace proxy {

std::uint64_t default_merge_memory(std::span<const config::Merge> merges, std::optional<std::uint64_t> container) {
  std::uint64_t largest = 0;
  for (const auto& merge : merges) largest = std::max(largest, merge.memory_max);
  return std::min(2 * largest, container.value_or(UINT64_MAX) / 4);
}

void limit_merge_memory(std::span<const config::Merge> merges, std::uint64_t configured) {
  if (merges.empty()) return;
  const auto bytes = configured > 0 ? configured : default_merge_memory(merges, container_memory());
  RecordBudget::of_process().set_capacity(bytes);
  RecordBudget::of_searches().set_capacity(bytes);
  if (merges.front().is_from_file())
    log::info(configured > 0 ? "`limits.merge_memory_max` is set" : "`limits.merge_memory_max` has its default",
              {{"bytes", std::to_string(bytes)}});
  // With an arena for each thread, the memory that one merge has freed would be of no use to the next.
  mallopt(M_ARENA_MAX, 1);
  // In the heap, large batches of different sizes would leave holes of several times the budget. Setting that limit
  // also ends the automatic one for the heap's free end.
  mallopt(M_MMAP_THRESHOLD, 17 << 20);  // just above the usual Fetch response
  mallopt(M_TRIM_THRESHOLD, 64 << 20);
}

}  // namespace proxy
