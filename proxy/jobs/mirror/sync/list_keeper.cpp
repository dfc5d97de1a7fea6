#include "proxy/jobs/mirror/sync/list_keeper.hpp"

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/lifecycle/safe_offsets.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;

// Instances with different files overwrite each other's entries, and do so only this often.
constexpr auto list_repair_interval = 30s;
constexpr std::chrono::milliseconds list_renewal_interval = 5min;  // the list's topic has a retention
constexpr auto list_age_max = 30s;

constexpr auto single_run_suffix = "/once";  // readers ignore it

bool is_of_service(const ListEntry& entry) {
  return entry.state != ListEntry::State::deselected && !entry.mirror.ends_with(single_run_suffix);
}

// A one-off run with fewer topics must not take them out of a service's list.
std::string id_of_single_run(const std::string& id, const ListEntries& stored, const std::string& topic) {
  const auto found = stored.find(topic);
  return found != stored.end() && is_of_service(found->second) ? found->second.mirror : id + single_run_suffix;
}

}  // namespace

ListKeeper::ListKeeper(MirrorClusters& clusters, const TopicSync& topics, GapStore& store)
    : clusters_(clusters),
      topics_(topics),
      store_(store),
      id_(list_id(clusters.config, clusters.group)),
      key_prefix_(list_key_prefix(clusters.source.metadata().cluster_id, clusters.config.topic_prefix)),
      written_at_(clusters.scheduler.now()) {}

Async<> ListKeeper::run() {
  for (;;) {
    const bool is_starting = !written_ && clusters_.scheduler.now() < written_at_ + 5s;
    const auto pause = is_starting ? 200ms : has_grown_.empty() ? 2000ms : 4000ms;
    co_await clusters_.scheduler.sleep(pause);
    co_await update();
  }
}

Async<> ListKeeper::update() {
  // A command's stand-in selects only the command's topics.
  if (!topics_.selection() || clusters_.config.copies_only_records()) co_return;
  try {
    co_await measure_();
    if (clusters_.scheduler.now() >= refused_until_) co_await write_();
  } catch (const std::runtime_error& error) {
    log::debug(std::string("cannot store the topic list: ") + error.what());
  }
  read_lacking();
}

Async<Gaps> ListKeeper::record_outgrown() {
  Gaps gaps;
  if (topics_.count(MirroredTopic::State::promoted) == 0) co_return gaps;
  co_await measure_();
  const auto is_news = [this](const auto& one) {
    return one.second &&
           !(written_ && written_->contains(one.first) && written_->at(one.first).state == ListEntry::State::outgrown);
  };
  if (std::ranges::any_of(has_grown_, is_news)) co_await write_();
  // The gap outlasts the state, which ends as soon as a failover test is discarded.
  for (const auto& [name, has_grown] : has_grown_)
    if (const auto& record = readable_record(clusters_.records.all(), clusters_.config.topic_prefix + name);
        has_grown && record && !record->unfenced)
      gaps[name] = Gap::overtaken;
  co_return gaps;
}

Async<std::set<std::string>> ListKeeper::left_to_service() {
  using enum ListEntry::State;
  const auto& config = clusters_.config;
  std::set<std::string> services, others;
  if (clusters_.is_service) co_return others;
  co_await store_.refresh();
  const auto stored = parse_list_entries(store_.values(), key_prefix_);
  for (const auto& [name, entry] : stored)
    if (is_of_service(entry) && selects(config, name)) services.insert(entry.mirror);
  for (const auto& [name, entry] : stored)
    if (services.contains(entry.mirror) &&
        (entry.state == starting || entry.state == mirrored || entry.state == refused) &&
        !matches(config.topics, name) && !matches(config.exclude, name))
      others.insert(name);
  co_return others;
}

bool ListKeeper::is_outdated() const {
  // A mirror that may not use the list's topic has no list that could mislead a failover.
  if (!written_) return topics_.selection() && refused_until_ == Scheduler::Time();
  return clusters_.scheduler.now() > written_at_ + list_age_max;
}

void ListKeeper::read_lacking() {
  const auto& config = clusters_.config;
  lacking_ = read_topic_list(store_.values(), clusters_.records.all(), clusters_.source.metadata().cluster_id, config);
  deselected_ =
      deselected_copies(lacking_, clusters_.records.all(), clusters_.destination.metadata(), config.topic_prefix);
  std::erase_if(lacking_, [&](const auto& one) { return !one.second.is_lacking() || !selects(config, one.first); });
}

Async<kafka::Nothing> ListKeeper::measure_promoted() {
  std::vector<std::pair<SelectedTopic, TopicRecord>> promoted;
  has_copies_ = false;
  const auto& records = clusters_.records.all();
  for (const auto& [name, topic] : topics_.topics()) {
    const auto stored = records.find(topic.topic().destination_name);
    if (stored == records.end() || !stored->second) continue;
    const auto& record = *stored->second;
    has_copies_ = has_copies_ || record.is_copied();
    if (record.is_promoted() && topic.state() == MirroredTopic::State::promoted)
      promoted.emplace_back(topic.topic(), record);
    else
      has_grown_.erase(name);
  }
  std::erase_if(has_grown_, [this](const auto& one) { return !topics_.topics().contains(one.first); });
  std::vector<Async<>> pending;
  if (has_copies_) final_ends_.clear();
  for (const auto& [topic, record] : promoted)
    if (record.is_sealed() && (has_copies_ || !record.is_released)) pending.push_back(measure(topic, record));
  for (auto& one : pending) co_await one;
  co_return kafka::Nothing();
}

// A topic that cannot be measured keeps its state, and must not hold the offsets for long.
Async<> ListKeeper::measure(SelectedTopic topic, TopicRecord promotion) {
  try {
    co_await finishes_within(clusters_.scheduler, 5s, compare_ends(topic, promotion));
  } catch (const std::runtime_error& error) {
    log::debug(error.what());
  }
}

Async<> ListKeeper::compare_ends(const SelectedTopic& topic, const TopicRecord& promotion) {
  const auto ends = co_await clusters_.source.offsets(topic.name, topic.partitions, kafka::OffsetSpec::high_watermark);
  // A real failover of all topics leaves later records at the source too, so only further growth counts then.
  if (!has_copies_ && final_ends_.try_emplace(topic.name, ends).first->second == ends) co_return;
  const bool has_grown = co_await lacks_later_records(clusters_, topic, promotion, ends);
  if (!std::exchange(has_grown_[topic.name], has_grown) && has_grown)
    clusters_.warn("topic " + topic.name +
                   " was promoted, but its source has later records, which are not copied. `mirrorpid status` says "
                   "what to do");
}

ListEntry::State ListKeeper::state_of(const MirroredTopic& topic, const ListEntries& stored) const {
  using enum ListEntry::State;
  const auto& name = topic.topic().name;
  if (topic.state() == MirroredTopic::State::refused) return refused;
  const auto record = clusters_.records.all().find(topic.topic().destination_name);
  if (record == clusters_.records.all().end() || !record->second) return starting;
  if (!record->second->is_promoted()) return record->second->is_copied() ? mirrored : starting;
  if (const auto measured = has_grown_.find(name); measured != has_grown_.end())
    return measured->second ? outgrown : promoted;
  return stored.contains(name) && stored.at(name).state == outgrown ? outgrown : promoted;
}

ListEntries ListKeeper::current_entries(const ListEntries& stored) const {
  ListEntries entries;
  for (const auto& name : topics_.deleted()) entries[name] = {id_, ListEntry::State::deleted};
  // A topic stays among these until several listings have confirmed its deletion.
  for (const auto& [name, topic] : topics_.topics())
    if (topic.state() != MirroredTopic::State::left_out) entries[name] = {id_, state_of(topic, stored)};
  for (const auto& name : topics_.hidden()) entries[name] = {id_, ListEntry::State::hidden};
  const auto& records = clusters_.records.all();
  for (auto& [name, entry] : entries)
    if (const auto record = records.find(clusters_.config.topic_prefix + name);
        record != records.end() && record->second)
      entry.copy_id = record->second->destination_topic_id.text();
  for (auto& [name, entry] : entries) {
    if (!clusters_.is_service) entry.mirror = id_of_single_run(id_, stored, name);
    entry.timestamp = clusters_.scheduler.timestamp();
  }
  return entries;
}

// An instance with the earlier selection may still be running, and takes its topics back. So after the start, only
// entries that nobody renews are deselected.
ListEntries ListKeeper::deselected_entries(const ListEntries& stored, const ListEntries& selected) {
  const auto& config = clusters_.config;
  for (const auto& [name, entry] : stored)
    if (selected.contains(name) && entry.state != ListEntry::State::deselected) own_lists_.insert(entry.mirror);
  const auto renewed_since = clusters_.scheduler.timestamp() - 2 * list_renewal_interval.count();
  ListEntries entries;
  for (const auto& [name, entry] : stored) {
    // A failover leaves out the copy of a deleted topic, which it would otherwise promote.
    if (selected.contains(name) || entry.state == ListEntry::State::deleted || selects(config, name)) continue;
    if (!clusters_.is_service && !entry.mirror.ends_with(single_run_suffix)) continue;
    const auto& record = readable_record(clusters_.records.all(), config.topic_prefix + name);
    const bool is_own =
        own_lists_.contains(entry.mirror) || (config.is_from_file() && record && record->mirror.name == config.name &&
                                              record->mirror.group == clusters_.group);
    if (is_own && (!written_ || entry.timestamp < renewed_since || entry.state == ListEntry::State::deselected))
      entries[name] = {id_, ListEntry::State::deselected, entry.copy_id, entry.timestamp,
                       matches(config.exclude, name)};
  }
  return entries;
}

Async<kafka::Nothing> ListKeeper::write() {
  if (!written_) {
    co_await clusters_.records.refresh();
    co_await store_.refresh();
  }
  const auto now = clusters_.scheduler.now();
  const auto timestamp = clusters_.scheduler.timestamp();
  const bool repairs = !written_ || now >= next_repair_;
  const bool renews = std::abs(timestamp - renewed_at_) >= list_renewal_interval.count();
  const auto stored = parse_list_entries(store_.values(), key_prefix_);
  auto entries = current_entries(stored);
  const auto has = [](const ListEntries& all, const ListEntries::value_type& one) {
    const auto found = all.find(one.first);
    return found != all.end() && found->second.says_the_same(one.second);
  };
  GapStore::Writes writes;
  for (const auto& one : entries) {
    const auto found = stored.find(one.first);
    const bool is_listed = found != stored.end() && found->second.state != ListEntry::State::deselected;
    if (renews || !is_listed || (!has(stored, one) && (repairs || !has(*written_, one))))
      writes.emplace_back(key_prefix_ + one.first, serialize(one.second));
  }
  // The offsets of a one-off run overtake the topics that the earlier runs had and this one lacks.
  if (repairs && (clusters_.is_service || !clusters_.config.groups.empty()))
    for (const auto& one : deselected_entries(stored, entries))
      if (renews || !has(stored, one)) writes.emplace_back(key_prefix_ + one.first, serialize(one.second));
  // The entry of a topic that is gone from both clusters would otherwise last until the retention ends. A gap would
  // count again without it.
  const auto& copies = clusters_.destination.metadata().topics;
  const auto gaps = repairs ? store_.entries() : GapEntries();
  for (const auto& [name, entry] : stored)
    if (repairs && entry.mirror.starts_with(id_) && !entries.contains(name) &&
        (entry.state == ListEntry::State::outgrown || !copies.contains(clusters_.config.topic_prefix + name)) &&
        std::ranges::none_of(gaps, [&topic = name](const auto& one) { return one.second.gaps.contains(topic); }))
      writes.emplace_back(key_prefix_ + name, "");
  const auto is_newly_outgrown = [&](const auto& one) {
    return one.second.state == ListEntry::State::outgrown && !has(stored, one);
  };
  // Offsets have not waited for such a topic since its commit point, which comes seconds before it can be measured.
  if (clusters_.holds_offsets() && std::ranges::any_of(entries, is_newly_outgrown))
    co_await store_safe_offsets(clusters_, store_, Overtaking::may_have_begun);
  if (!co_await store_.put(std::move(writes))) {
    refused_until_ = now + 1min;  // brokers log each denied request
    throw BlockedError("the destination refuses __mirrorpid_progress");
  }
  written_ = std::move(entries);
  written_at_ = now;
  if (repairs) next_repair_ = now + list_repair_interval;
  if (renews) renewed_at_ = timestamp;
  co_return kafka::Nothing();
}

}  // namespace proxy
