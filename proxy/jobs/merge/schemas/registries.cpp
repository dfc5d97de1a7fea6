#include "proxy/jobs/merge/schemas/registries.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace proxy::schemas {
namespace {

using kafka::RegistryResponse;

template <auto ReadItem>
auto read_sorted(const boost::json::value& json) {
  std::vector<decltype(ReadItem(json))> items;
  for (const auto& item : json.as_array()) items.push_back(ReadItem(item));
  std::ranges::sort(items);
  return items;
}

}  // namespace

// Repeats a request after 429 and 5xx, so that a long lookup need not start over. Apicurio also responds with 409 if
// two merges create one subject together.
Async<RegistryResponse> Registries::send(const Call& call) {
  using namespace std::chrono_literals;
  if (++requests_ > requests_max || response_bytes_ > response_bytes_max)
    throw ObstacleError(
        {Obstacle::Kind::refused,
         fmt::format("the schema with its references and earlier versions takes over {} requests or {} MiB",
                     requests_max, response_bytes_max >> 20),
         "Register it in " + registry_name(Side::destination) +
             " yourself, with the text that the source's registry returns"});
  last_asked_ = call.side;
  auto& registry = call.side == Side::source ? source_ : destination_;
  auto throttled_until = Scheduler::Time::max();
  for (auto backoff = 250ms;;) {
    co_await registry.pace.wait_for_turn();
    const auto sent_at = scheduler_.now();
    auto response = co_await registry.api.send(call.request);
    if (!response) {
      const auto& [reason, cause] = response.error();
      throw ObstacleError(
          {cause == FailureCause::authentication ? Obstacle::Kind::refused : Obstacle::Kind::unavailable,
           fmt::format("a request to {} fails: {}", registry_name(call.side), reason)});
    }
    registry.pace.note_response(response->status, sent_at);
    if (response->status == 429 && scheduler_.now() < throttled_until) {
      throttled_until = std::min(throttled_until, scheduler_.now() + 10s);
      continue;
    }
    if ((!is_temporary_status(response->status) && response->status != 409) || backoff > 1s) {
      response_bytes_ += response->body.size();
      co_return std::move(*response);
    }
    co_await scheduler_.sleep(backoff);
    backoff *= 2;
  }
}

// Confluent's registry goes on to the default context if no context has the id under that subject. A registry that
// takes the subject for a filter is asked again.
Async<RegistryResponse> Registries::send_about_id(Call& call) {
  auto response = co_await send(call);
  if (response.status != 404) co_return response;
  call.request.subject.clear();
  co_return co_await send(call);
}

void Registries::fail(const Call& call, const RegistryResponse& response) const {
  throw ObstacleError(obstacle_of(call, response, destination_.api));
}

template <typename Read>
auto Registries::read(const Call& call, const RegistryResponse& response, Read read_json) const {
  using Value = std::optional<decltype(read_json(boost::json::value()))>;
  if (response.status == 404) return Value();
  if (response.status / 100 != 2) fail(call, response);
  try {
    return Value(read_json(body_of(response)));
  } catch (const std::exception&) {
    fail(call, response);
  }
}

Async<bool> Registries::probe(Side side) {
  const Call call{side, {{"schemas", "types"}}};
  const auto response = co_await send(call);
  if (response.status != 403 && (response.status != 200 || !body_of(response).is_array())) fail(call, response);
  co_return response.status == 200;
}

// A registry can list its types without authentication, and a user need not be allowed to read the id 1.
Async<> Registries::try_credentials(Side side) {
  const bool is_registry = co_await probe(side);
  const Call call{side, {{"schemas", "ids", "1"}}};
  const auto response = co_await send(call);
  if (response.status == 401 || (!is_registry && response.status != 200 && response.status != 404))
    fail(call, response);
}

Async<std::optional<Schema>> Registries::schema(Side side, Id id, std::string subject) {
  if (id < 0) co_return std::nullopt;
  Call call{side, {.path = {"schemas", "ids", std::to_string(id)}, .subject = std::move(subject)}};
  const auto response = co_await send_about_id(call);
  auto found = read(call, response, read_schema);
  // A wrong URL and a gateway without its backend respond with 404 too.
  if (!found) co_await probe(side);
  co_return found;
}

Async<std::vector<SubjectVersion>> Registries::subjects(Side side, Id id, std::string subject) {
  Call call{side, {{"schemas", "ids", std::to_string(id), "versions"}, true, "", std::move(subject)}};
  const auto response = co_await send_about_id(call);
  co_return read(call, response, read_sorted<read_subject_version>).value_or(std::vector<SubjectVersion>());
}

Async<std::vector<std::int32_t>> Registries::versions(std::string subject) {
  const Call call{Side::source, {{"subjects", std::move(subject), "versions"}}};
  const auto response = co_await send(call);
  co_return read(call, response, read_sorted<read_natural>).value_or(std::vector<std::int32_t>());
}

Async<Schema> Registries::schema(SubjectVersion version) {
  const Call call{Side::source, {{"subjects", version.subject, "versions", std::to_string(version.version)}, true}};
  const auto response = co_await send(call);
  if (auto found = read(call, response, read_schema)) co_return std::move(*found);
  throw ObstacleError({Obstacle::Kind::refused,
                       fmt::format("{} lacks version {} of the subject {}", registry_name(Side::source),
                                   version.version, excerpt(version.subject)),
                       "Give the user of basic.auth.user.info access to it, or restore it there with its former text. "
                       "With another text, consumers decode the records wrongly"});
}

Async<std::optional<Registration>> Registries::look_up(std::string subject, const Schema& schema,
                                                       bool includes_deleted) {
  const Call call{Side::destination, {{"subjects", subject}, includes_deleted, schema_body(schema)}};
  const auto response = co_await send(call);
  const auto read_registration = [&](const boost::json::value& json) {
    const Registration found{read_natural(json.at("id")), read_natural(json.at("version"))};
    // Confluent's registry also searches other contexts, whose ids mean other schemas.
    const auto* found_subject = json.as_object().if_contains("subject");
    return found_subject == nullptr || found_subject->as_string() == subject ? std::optional(found) : std::nullopt;
  };
  co_return read(call, response, read_registration).value_or(std::nullopt);
}

Async<Id> Registries::add(std::string subject, const Schema& schema) {
  const Call call{Side::destination, {{"subjects", std::move(subject), "versions"}, false, schema_body(schema)}};
  const auto response = co_await send(call);
  const auto id = read(call, response, [](const boost::json::value& json) { return read_natural(json.at("id")); });
  if (!id) fail(call, response);
  co_return *id;
}

}  // namespace proxy::schemas
