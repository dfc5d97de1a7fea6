#include "proxy/jobs/merge/schemas/translator.hpp"

#include "proxy/base/log.hpp"
#include "proxy/jobs/copy/model/selection.hpp"

namespace proxy::schemas {

using namespace std::chrono_literals;

Parts translated_parts(const config::Merge& merge, const std::string& topic) {
  auto parts = no_parts;
  for (const auto part : both_parts)
    parts[part] = merge.translates_schemas() && !matches(merge.ignore_schemas, topic + "-" + name_of(part));
  return parts;
}

std::optional<Id> Translator::find(const std::string& topic, Use use) const {
  const auto ids = cache_.find(topic);
  if (ids == cache_.end()) return std::nullopt;
  const auto id = ids->second.find(use);
  if (id == ids->second.end()) return std::nullopt;
  return id->second.destination->known.id;
}

void Translator::note_change(const IdWatch::Entry& entry, const IdChange& change) {
  const auto has_entry = [&](const auto& one) {
    return one.second.source.get() == &entry || one.second.destination.get() == &entry;
  };
  for (auto& [topic, ids] : cache_) {
    const auto erased = std::erase_if(ids, has_entry);
    if (erased == 0) continue;
    cached_ -= erased;
    changes_.try_emplace(topic, change);
    log::warn("a schema id has changed in " + registry_name(change.side),
              {{"topic", topic}, {"id", std::to_string(change.id)}});
  }
}

std::optional<IdChange> Translator::take_change(const std::string& topic) {
  const auto change = changes_.extract(topic);
  return change ? std::optional(change.mapped()) : std::nullopt;
}

void Translator::forget(const std::string& topic) {
  if (const auto ids = cache_.extract(topic)) cached_ -= ids.mapped().size();
  changes_.erase(topic);
}

Question Translator::question_of(std::string topic, std::string merged_topic, Use use) const {
  const bool is_declared = matches(merge_.translate_schemas, topic + "-" + name_of(use.part));
  return {std::move(topic), std::move(merged_topic), use, is_declared};
}

Async<> Translator::run(Lookup& lookup, Question question) {
  const auto turn = co_await turns_.acquire(1);
  try {
    const auto ids = co_await translate(lookup.registries, question, destination_.api.may_register());
    if (++cached_ > cached_max) {
      cache_.clear();
      cached_ = 1;
    }
    cache_[question.topic][question.use] = {source_ids_.add(ids.source), destination_ids_.add(ids.destination)};
    log::info("translating a schema id", {{"topic", question.topic},
                                          {"part", name_of(question.use.part)},
                                          {"from", std::to_string(question.use.id)},
                                          {"to", std::to_string(ids.destination.id)}});
    lookup.expires_at = scheduler_.now();
  } catch (const ObstacleError& error) {
    lookup.obstacle = error.obstacle;
    lookup.expires_at = scheduler_.now() + (lookup.obstacle->kind == Obstacle::Kind::unavailable ? 2s : 10s);
  }
  lookup.ended.notify();
}

Async<std::optional<Obstacle>> Translator::look_up(std::string topic, std::string merged_topic, Use use,
                                                   Scheduler::Duration timeout) {
  if (find(topic, use)) co_return std::nullopt;
  const auto now = scheduler_.now();
  const auto has_expired = [now](const Lookup& one) { return one.expires_at && *one.expires_at <= now; };
  if (now >= next_sweep_) {
    std::erase_if(lookups_, [&](const auto& entry) { return has_expired(*entry.second); });
    next_sweep_ = now + 10s;
  }
  auto& slot = lookups_[{topic, use}];
  if (!slot || has_expired(*slot)) {
    slot = std::make_shared<Lookup>(registries());
    slot->task = run(*slot, question_of(std::move(topic), std::move(merged_topic), use));
  }
  const auto lookup = slot;
  if (!lookup->expires_at) co_await scheduler_.wait(lookup->ended, now + timeout);
  if (lookup->expires_at) co_return lookup->obstacle;
  const auto side = lookup->registries.last_asked();
  const bool is_throttled = (side == Side::source ? source_ : destination_).pace.is_throttled();
  const auto cause =
      side ? registry_name(*side) + (is_throttled ? " limits its requests with HTTP 429" : " has not responded yet")
           : std::string("the schema registries are busy with other ids");
  co_return Obstacle{Obstacle::Kind::unavailable, cause};
}

Async<Semaphore::Permit> Translator::take_commands_turn() {
  auto turn = co_await turns_.acquire(1);
  if (scheduler_.now() < outage_until_) throw ObstacleError(*outage_);
  co_return turn;
}

void Translator::note_outage(const Obstacle& obstacle) {
  if (obstacle.kind != Obstacle::Kind::unavailable || scheduler_.now() < outage_until_) return;
  outage_ = obstacle;
  outage_until_ = scheduler_.now() + 30s;
}

Async<Meaning> Translator::verify(Question question, Id stored) {
  const auto turn = co_await take_commands_turn();
  auto requests = registries();
  try {
    co_return co_await compare_schemas(requests, std::move(question), stored);
  } catch (const ObstacleError& error) {
    note_outage(error.obstacle);
    throw;
  }
}

Async<> Translator::rehearse(Question question) {
  const auto turn = co_await take_commands_turn();
  auto requests = registries();
  try {
    co_await schemas::rehearse(requests, std::move(question), destination_.api.may_register());
  } catch (const ObstacleError& error) {
    note_outage(error.obstacle);
    throw;
  }
}

Async<> Translator::check(Side side) {
  auto requests = registries();
  co_await requests.try_credentials(side);
}

}  // namespace proxy::schemas
