#include "proxy/merge/schemas/translator.hpp"

#include <fmt/format.h>

#include <boost/json/parse.hpp>

#include "proxy/base/log.hpp"
#include "proxy/copy/model/selection.hpp"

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
  return id == ids->second.end() ? std::nullopt : std::optional(id->second);
}

void Translator::forget(const std::string& topic) {
  if (const auto ids = cache_.extract(topic)) cached_ -= ids.mapped().size();
}

Question Translator::question_of(std::string topic, std::string merged_topic, Use use) const {
  const bool is_declared = matches(merge_.translate_schemas, topic + "-" + name_of(use.part));
  return {std::move(topic), std::move(merged_topic), use, is_declared};
}

// Repeats a request after 429 and 5xx, so that a long decision need not start over. Apicurio also responds with 409 if
// two merges create one subject together.
Async<Result<kafka::RegistryResponse>> Translator::send(Request request) {
  auto& registry = request.side == Side::source ? source_ : destination_;
  for (auto backoff = 250ms;; backoff *= 2) {
    auto response = co_await registry.send(request.http);
    if (!response || (!is_temporary(response->status) && response->status != 409) || backoff > 1s) co_return response;
    co_await scheduler_.sleep(backoff);
  }
}

template <typename Value>
Async<std::variant<Obstacle, Value>> Translator::decide(Decision<Value> decision, std::optional<Side>* waits_for) {
  const auto turn = co_await turns_.acquire(1);
  std::vector<Response> responses;
  for (std::size_t bytes = 0; responses.size() < requests_max && bytes <= response_bytes_max;) {
    auto step = decision(responses);
    if (auto* result = std::get_if<Value>(&step)) co_return *result;
    if (auto* obstacle = std::get_if<Obstacle>(&step)) co_return std::move(*obstacle);
    const auto& request = std::get<Request>(step);
    if (waits_for != nullptr) *waits_for = request.side;
    const auto response = co_await send(request);
    if (!response) {
      const auto& [reason, cause] = response.error();
      const auto kind = cause == FailureCause::authentication ? Obstacle::Kind::refused : Obstacle::Kind::unavailable;
      co_return Obstacle{kind, fmt::format("a request to {} fails: {}", registry_name(request.side), reason)};
    }
    boost::system::error_code ignored;
    responses.push_back({response->status, boost::json::parse(response->body, ignored)});
    bytes += response->body.size();
  }
  co_return Obstacle{Obstacle::Kind::refused,
                     fmt::format("the schema with its references and earlier versions takes over {} requests or {} MiB",
                                 requests_max, response_bytes_max >> 20),
                     "Register it in " + registry_name(Side::destination) + " yourself"};
}

Async<> Translator::run(Lookup& lookup, Question question) {
  const Decision<Id> decision = std::bind_front(translate, question, destination_.may_register());
  const auto outcome = co_await decide(decision, &lookup.waits_for);
  if (const auto* id = std::get_if<Id>(&outcome)) {
    if (++cached_ > cached_max) {
      cache_.clear();
      cached_ = 1;
    }
    cache_[question.topic][question.use] = *id;
    log::info("translating a schema id", {{"mirror", merge_.name},
                                          {"topic", question.topic},
                                          {"part", name_of(question.use.part)},
                                          {"from", std::to_string(question.use.id)},
                                          {"to", std::to_string(*id)}});
    lookup.expires_at = scheduler_.now();
  } else {
    lookup.obstacle = std::get<Obstacle>(outcome);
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
    slot = std::make_shared<Lookup>();
    slot->task = run(*slot, question_of(std::move(topic), std::move(merged_topic), use));
  }
  const auto lookup = slot;
  if (!lookup->expires_at) co_await scheduler_.wait(lookup->ended, now + timeout);
  if (lookup->expires_at) co_return lookup->obstacle;
  const auto cause = lookup->waits_for ? registry_name(*lookup->waits_for) + " has not responded yet"
                                       : std::string("the schema registries are busy with other ids");
  co_return Obstacle{Obstacle::Kind::unavailable, cause};
}

Async<std::variant<Obstacle, bool>> Translator::verify(std::string topic, std::string merged_topic, Use use,
                                                       Id stored) {
  const auto question = question_of(std::move(topic), std::move(merged_topic), use);
  const Decision<bool> decision = [&](std::span<const Response> responses) {
    return scheduler_.now() < outage_until_ ? Step<bool>(*outage_) : has_same_schema(question, stored, responses);
  };
  auto outcome = co_await decide(decision);
  const auto* obstacle = std::get_if<Obstacle>(&outcome);
  if (obstacle != nullptr && obstacle->kind == Obstacle::Kind::unavailable && scheduler_.now() >= outage_until_) {
    outage_ = *obstacle;
    outage_until_ = scheduler_.now() + 30s;
  }
  co_return outcome;
}

Async<std::optional<Obstacle>> Translator::check(Side side) {
  const Decision<std::monostate> decision = std::bind_front(try_registry, side);
  const auto outcome = co_await decide(decision);
  if (const auto* obstacle = std::get_if<Obstacle>(&outcome)) co_return *obstacle;
  co_return std::nullopt;
}

}  // namespace proxy::schemas
