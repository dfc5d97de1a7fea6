#include "proxy/jobs/mirror/access/privacy_check.hpp"

#include <fmt/format.h>

#include "proxy/jobs/copy/model/errors.hpp"

namespace proxy {

Async<> PrivacyCheck::require(SelectedTopic topic, kafka::Freshness freshness) {
  // The acceptance may be meant for the mirror's public topics, so the others still get their ACLs first.
  const bool is_accepted = clusters_.accepts("open_copy");
  if (is_accepted && !clusters_.config.acls) co_return;
  if (freshness == kafka::Freshness::refreshed || clusters_.scheduler.now() >= valid_until_) co_await read_();
  if (clusters_.config.acls && accesses_.source.acls && accesses_.destination.acls &&
      !access_.has_synced(topic.destination_id) && freshness == kafka::Freshness::refreshed) {
    if (co_await is_empty(topic)) {
      co_await access_.sync_new_copy(topic.destination_id);
      co_await read_();
    }
  }
  if (is_accepted) co_return;
  const auto leak = accesses_.leak(topic.name, topic.destination_name);
  if (!leak) co_return;
  const bool is_new = co_await is_empty(topic);
  throw FatalError(fmt::format("{}{}. {}", leak->cause, is_new ? "" : ". What has been copied is still readable there",
                               leak->remedy));
}

Async<kafka::Nothing> PrivacyCheck::read() {
  accesses_ = co_await read_accesses(clusters_.source, clusters_.destination);
  valid_until_ = clusters_.scheduler.now() + std::chrono::seconds(20);
  co_return kafka::Nothing();
}

Async<bool> PrivacyCheck::is_empty(const SelectedTopic& topic) {
  try {
    const auto ends = co_await clusters_.destination.offsets(topic.destination_name, topic.destination_partitions,
                                                             kafka::OffsetSpec::high_watermark);
    co_return std::ranges::all_of(ends, [](std::int64_t end) { return end == 0; });
  } catch (const kafka::Error& error) {
    if (error.code() != kafka::Code::leader_not_available) throw;
    co_return true;  // an offline partition must not keep the others from starting
  }
}

}  // namespace proxy
