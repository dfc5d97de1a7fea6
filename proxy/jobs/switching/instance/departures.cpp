#include "proxy/jobs/switching/instance/departures.hpp"

#include <algorithm>
#include <ranges>

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/model/mirror_selection.hpp"

namespace proxy::switching {
namespace {

struct InstanceIds {
  std::set<std::string> running, ended;
};

InstanceIds instance_ids_in(const std::vector<Journal*>& journals) {
  InstanceIds ids;
  for (const auto* journal : journals) {
    for (const auto& member : journal->members(Journal::gone_silence))
      if (member.is_instance) ids.running.insert(member.id);
    ids.ended.insert_range(std::views::keys(journal->instance_names()));
  }
  for (const auto* journal : journals)
    for (const auto& [id, report] : journal->bounds_reports()) {
      if (id != BoundsReport::ended_instances) ids.ended.insert(id);
      if (report.has_ended) ids.running.erase(id);
    }
  for (const auto& id : ids.running) ids.ended.erase(id);
  return ids;
}

}  // namespace

Async<> Departures::tend(State state) {
  auto& active = journals_.of(state.active);
  auto* standby = journals_.other_than(active);
  const bool has_standby = standby != nullptr && presence_.is_available(*standby);
  auto ids = instance_ids_in(has_standby ? journals_.all() : std::vector{&active});
  if (seen_) seen_->insert_range(ids.running);
  if (!has_standby) {
    // One that stays suffices for a failover to notice that bounds are missing.
    const std::size_t kept_max = standby != nullptr ? 10 : 0;
    co_return co_await erase(active, ids.ended | std::views::drop(kept_max) | std::ranges::to<std::set>());
  }
  // An instance whose file names another standby leaves no trace.
  if (seen_ == ids.running && ids.ended.empty() &&
      standby->bounds_reports().contains(std::string(BoundsReport::ended_instances)))
    co_return;
  co_await store_high_watermarks(active, *standby, state.rank.term);
  seen_ = ids.running;
  co_await erase(active, ids.ended);
  co_await erase(*standby, ids.ended);
}

// The reports of ended instances go, so each partition needs an answer.
Async<> Departures::store_high_watermarks(Journal& active, Journal& standby, mapping::Term term) {
  auto& client = active.site().client;
  const auto translation = journals_.translation();
  if (!translation) throw RetriableError(journals_.damage());
  co_await client.refresh_metadata();
  const auto selection = select_topics(active.site().mirror, client.metadata(), {});
  std::vector<Async<std::vector<std::int64_t>>> pending;
  pending.reserve(selection.topics.size());
  for (const auto& topic : selection.topics)
    pending.push_back(client.offsets(topic.name, topic.partitions, kafka::OffsetSpec::high_watermark));
  const auto ends = co_await gather(std::move(pending));
  OffsetBounds bounds;
  for (const auto& [selected, its_ends] : std::views::zip(selection.topics, ends)) {
    const auto topic = translation->to_client(selected.id).text();
    for (std::int32_t partition = 0; const auto end : its_ends) bounds.raise(topic, partition++, end);
  }
  const BoundsReport report{.id = std::string(BoundsReport::ended_instances), .term = term, .has_ended = true};
  co_await standby.record(report, bounds);
}

Async<> Departures::erase(Journal& journal, std::set<std::string> ids) {
  const auto names = journal.instance_names();
  std::vector<std::string> keys;
  for (const auto& id : ids) {
    if (names.contains(id)) keys.push_back(Journal::member_key(id));
    if (journal.bounds_reports().contains(id)) keys.push_back(Journal::bounds_key(id));
  }
  if (!keys.empty()) co_await journal.erase(std::move(keys));
}

}  // namespace proxy::switching
