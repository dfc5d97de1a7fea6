#include "proxy/mirror/sync/copy_barrier.hpp"

#include <ranges>

#include <fmt/format.h>

#include "proxy/base/finally.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;
using kafka::OffsetSpec;

constexpr std::chrono::milliseconds noticeable_hold = 3s, lasting_hold = 30s;
constexpr std::size_t holders_max = 10;

// One attempt, so that a broker that is down delays no other partition.
Async<std::optional<std::int64_t>> try_offset(kafka::Client& client, TopicPartition partition, OffsetSpec spec) {
  try {
    const auto leader = co_await client.leader(partition, kafka::Freshness::cached);
    co_return co_await client.list_offset(partition, leader, spec);
  } catch (const kafka::Error&) {
    co_return std::nullopt;
  }
}

template <typename Items, typename Look>
Async<> look_at_all(Items& items, Look look) {
  std::vector<Async<>> looking;
  looking.reserve(items.size());
  for (auto& item : items) looking.push_back(look(item));
  for (auto& one : looking) co_await one;
}

}  // namespace

CopyBarrier::CopyBarrier(MirrorClusters& clusters, const TopicSync& topics, FindOwned find_owned)
    : clusters_(clusters),
      topics_(topics),
      find_owned_(std::move(find_owned)),
      passing_(clusters.scheduler, [this] { return run(Purged::awaited); }),
      emptying_(clusters.scheduler, [this] { return run(Purged::ignored); }) {}

Async<> CopyBarrier::pass() {
  co_await passing_();
}

Async<> CopyBarrier::pass_before_emptying() {
  for (;; co_await clusters_.scheduler.sleep(1s)) {
    try {
      co_await emptying_();
      co_return;
    } catch (const std::runtime_error& error) {
      log::debug(error.what());
    }
  }
}

std::vector<OffsetHold> CopyBarrier::holds() const {
  std::vector<OffsetHold> holds;
  if (clusters_.scheduler.timestamp() - began_at_ < noticeable_hold.count()) return holds;
  for (const auto& partition : holders_) holds.push_back({partition, began_at_});
  return holds;
}

Async<kafka::Nothing> CopyBarrier::run(Purged purged) {
  const Finally forget([&] {
    if (purged == Purged::awaited) holders_.clear();
  });
  if (purged == Purged::awaited) {
    began_at_ = clusters_.scheduler.timestamp();
    has_warned_ = false;
  }
  for (bool has_passed = false; !has_passed;) has_passed = co_await await_watermarks(purged);
  co_return kafka::Nothing();
}

// The topics are listed anew, because an application may have created its output topic a moment ago.
Async<bool> CopyBarrier::await_watermarks(Purged purged) {
  auto& scheduler = clusters_.scheduler;
  co_await clusters_.source.refresh_metadata();
  std::vector<Awaited> awaited;
  for (const auto& topic :
       select_topics(clusters_.config, clusters_.source.metadata(), clusters_.destination.metadata()).topics)
    for (std::int32_t index = 0; index < topic.partitions; ++index) awaited.push_back({{topic.name, index}, topic.id});

  bool is_valid = true;
  for (auto pause = 50ms;; pause = std::min(2 * pause, 800ms)) {
    std::erase_if(awaited, [this](const Awaited& one) { return !is_mirrored(one.partition.topic); });
    // Otherwise this wait would never end, even once the new topic has been copied.
    if (std::ranges::any_of(awaited, [this](const Awaited& one) { return is_recreated(one); })) co_return false;
    // The copies are read before the source, because a copy's end also advances over records that the source has
    // purged. In this order, such records were purged before the watermarks are read, so their output lies below the
    // watermarks. look_at_source() detects a later purge.
    auto looking = look_at_all(awaited, [this](Awaited& one) { return look_at_copy(one); });
    co_await looking;
    looking = look_at_all(awaited, [this](Awaited& one) { return look_at_source(one); });
    co_await looking;
    is_valid = is_valid && std::ranges::none_of(awaited, &Awaited::was_purged);
    std::erase_if(awaited, [purged](const Awaited& one) {
      return one.has_arrived || (one.was_purged && purged == Purged::ignored);
    });
    if (awaited.empty()) co_return is_valid || purged == Purged::ignored;
    if (purged == Purged::awaited) report_holds(awaited);
    co_await scheduler.sleep(pause);
  }
}

bool CopyBarrier::is_mirrored(const std::string& topic) const {
  const auto found = topics_.topics().find(topic);
  if (found == topics_.topics().end()) return clusters_.source.metadata().topics.contains(topic);
  const auto state = found->second.state();
  return state != MirroredTopic::State::promoted && state != MirroredTopic::State::left_out;
}

bool CopyBarrier::is_recreated(const Awaited& one) const {
  const auto& listed = clusters_.source.metadata().topics;
  const auto found = listed.find(one.partition.topic);
  return found != listed.end() && found->second.id != mapping::TopicId() && found->second.id != one.source_id;
}

// A topic that is refused, or whose source was recreated, has nothing of the source, whatever its log end is.
Async<std::optional<std::int64_t>> CopyBarrier::copy_end(const Awaited& one) {
  const auto settings = topics_.settings(one.partition.topic);
  if (!settings || (settings->source_id != one.source_id && settings->source_id != mapping::TopicId())) co_return 0;
  if (const auto* owned = find_owned_(one.partition); owned != nullptr && owned->copy == settings->destination_id)
    co_return std::max<std::int64_t>(owned->position, 0);
  const auto copy = clusters_.at_destination(one.partition);
  co_return co_await try_offset(clusters_.destination, copy, OffsetSpec::high_watermark);
}

Async<> CopyBarrier::look_at_copy(Awaited& one) {
  const auto end = co_await copy_end(one);
  one.copied_before = one.copied.value_or(end.value_or(0));
  one.copied = end.value_or(one.copied_before);
}

// If the source's log is truncated, the awaited watermark is lowered, or the copy might never reach it. A copy that is
// longer than its source has diverged and does not count as arrived. That is checked here, because only the instance
// that owns the partition knows of a divergence.
Async<> CopyBarrier::look_at_source(Awaited& one) {
  const auto settings = topics_.settings(one.partition.topic);
  const bool may_be_purged = settings && settings->is_purged_by_applications();
  Async<std::optional<std::int64_t>> listing;
  if (may_be_purged) listing = try_offset(clusters_.source, one.partition, OffsetSpec::log_start);
  const auto end = co_await try_offset(clusters_.source, one.partition, OffsetSpec::high_watermark);
  if (end) one.watermark = std::min(*end, one.watermark.value_or(*end));
  one.has_arrived = end && one.copied >= one.watermark && one.copied <= end;
  if (!may_be_purged) co_return;
  const auto start = co_await listing;
  if (one.copied_before < one.watermark && (!start || *start > one.copied_before)) one.was_purged = true;
}

void CopyBarrier::report_holds(const std::vector<Awaited>& awaited) {
  holders_.clear();
  for (const auto& one : awaited | std::views::take(holders_max)) holders_.push_back(one.partition);
  if (has_warned_ || clusters_.scheduler.timestamp() - began_at_ < lasting_hold.count()) return;
  has_warned_ = true;
  clusters_.warn(fmt::format("group offsets are held back until {}{} copied. `mirrorpid status` says why that waits",
                             to_string(holders_.front()),
                             awaited.size() == 1 ? " is" : fmt::format(" and {} more are", awaited.size() - 1)));
}

}  // namespace proxy
