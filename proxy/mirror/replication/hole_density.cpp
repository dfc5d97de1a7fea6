#include "proxy/mirror/replication/hole_density.hpp"

#include "codec/frame.hpp"
#include "proxy/mirror/replication/committed_filter.hpp"
#include "proxy/mirror/replication/hole_pace.hpp"

namespace proxy {

Async<double> newest_hole_density(LogView source, std::int64_t offsets, Semaphore& memory) {
  constexpr std::int32_t sample_size = 2 * bytes_per_hole_max;
  const auto permit = co_await memory.acquire(sample_size);
  const auto end = co_await source.log.list_offset(source.leader, kafka::OffsetSpec::last_stable);
  const kafka::FetchRequest request{std::max<std::int64_t>(end - offsets, 0), kafka::FetchMode::lookup, sample_size};
  const auto slice = co_await read_slice(source, request);
  CommittedFilter filter(slice.fetched.aborted);
  std::int64_t holes = 0;
  bool is_in_hole = false;
  auto rest = slice.fetched.records;
  for (auto batch = codec::take_batch(rest); !batch.empty(); batch = codec::take_batch(rest)) {
    const bool is_hole = filter.classify(batch) != CommittedFilter::Kind::committed;
    if (is_hole && !is_in_hole) ++holes;
    is_in_hole = is_hole;
  }
  co_return static_cast<double>(holes) / static_cast<double>(std::max<std::int64_t>(slice.to - slice.from, 1));
}

}  // namespace proxy
