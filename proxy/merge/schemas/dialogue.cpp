#include "proxy/merge/schemas/dialogue.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <stdexcept>

namespace proxy::schemas {
namespace {

// The readers of responses throw if the JSON has another form.
std::int32_t read_natural(const boost::json::value& json) {
  const auto number = json.to_number<std::int32_t>();
  if (number < 0) throw std::invalid_argument("negative");
  return number;
}

SubjectVersion read_subject_version(const boost::json::value& json) {
  SubjectVersion read{std::string(json.at("subject").as_string()), read_natural(json.at("version"))};
  if (read.subject.empty()) throw std::invalid_argument("no subject");
  return read;
}

Schema read_schema(const boost::json::value& json) {
  Schema schema{"AVRO", json.at("schema").as_string(), {}};
  if (const auto* type = json.as_object().if_contains("schemaType"); type != nullptr && !type->is_null())
    schema.type = type->as_string();
  if (const auto* list = json.as_object().if_contains("references"); list != nullptr && !list->is_null())
    for (const auto& one : list->as_array())
      schema.references.push_back({std::string(one.at("name").as_string()), read_subject_version(one)});
  if (const auto* rules = json.as_object().if_contains("ruleSet"); rules != nullptr && !rules->is_null())
    for (const auto& kind : rules->as_object())
      schema.has_rules = schema.has_rules || (kind.value().is_array() && !kind.value().get_array().empty());
  return schema;
}

template <auto ReadItem>
auto read_sorted(const boost::json::value& json) {
  std::vector<decltype(ReadItem(json))> items;
  for (const auto& item : json.as_array()) items.push_back(ReadItem(item));
  std::ranges::sort(items);
  return items;
}

// Registries that know only Avro reject the newer fields.
std::string schema_body(const Schema& schema) {
  boost::json::object body{{"schema", schema.text}};
  if (schema.type != "AVRO") body["schemaType"] = schema.type;
  boost::json::array references;
  for (const auto& [name, target] : schema.references)
    references.push_back({{"name", name}, {"subject", target.subject}, {"version", target.version}});
  if (!references.empty()) body["references"] = std::move(references);
  return boost::json::serialize(body);
}

// A registry says why it refuses a schema. The texts of its other errors add nothing to their status.
std::string refusal_text(const Response& response) {
  const auto* object = response.body.if_object();
  const auto* message = object != nullptr ? object->if_contains("message") : nullptr;
  if ((response.status != 409 && response.status != 422) || message == nullptr || !message->is_string()) return "";
  return " (" + excerpt(message->get_string()) + ")";
}

const char* remedy_for_status(long status) {
  if (status == 401) return "Set basic.auth.user.info=USER:PASSWORD in that cluster's client properties";
  if (status == 403) return "Give the user of basic.auth.user.info access to that subject";
  if (status == 409)
    return "The schema is not compatible with the subject's versions there. Change that subject's compatibility "
           "level, or merge this source into another topic";
  if (status == 422) return "Register the schema there yourself, or correct the cause";
  return "Check the registry's URL. Redirects are not followed, and the URL of Apicurio 2 ends in /apis/ccompat/v6";
}

}  // namespace

std::string registry_name(Side side) {
  return side == Side::source ? "the source's schema registry" : "the destination's schema registry";
}

bool is_temporary(long status) {
  return status >= 500 || status == 408 || status == 429;
}

std::string excerpt(std::string_view text) {
  constexpr std::size_t size_max = 300;
  std::string shown(text.substr(0, size_max));
  std::ranges::replace_if(shown, [](char letter) { return letter < ' ' || letter > '~'; }, '?');
  return text.size() > size_max ? shown + "..." : shown;
}

const Response& Dialogue::response_to(const Call& call) {
  if (rest_.empty())
    throw Interruption(Request{
        call.side, {call.path, call.includes_deleted, call.schema != nullptr ? schema_body(*call.schema) : ""}});
  return std::exchange(rest_, rest_.subspan(1)).front();
}

void Dialogue::fail(const Call& call, const Response& response) {
  const auto request = fmt::format("{} /{}", call.schema != nullptr ? "POST" : "GET", fmt::join(call.path, "/"));
  auto message = fmt::format("{} responds to {} with HTTP {}{}", registry_name(call.side), excerpt(request),
                             response.status, refusal_text(response));
  if (is_temporary(response.status)) throw Interruption(Obstacle{Obstacle::Kind::unavailable, std::move(message)});
  if (response.status / 100 == 2) message += ", but not with a registry's JSON";
  throw Interruption(Obstacle{Obstacle::Kind::refused, std::move(message), remedy_for_status(response.status)});
}

template <typename Parse>
auto Dialogue::find(const Call& call, Parse parse) -> std::optional<decltype(parse(boost::json::value()))> {
  const auto& response = response_to(call);
  if (response.status == 404) return std::nullopt;
  if (response.status / 100 != 2) fail(call, response);
  try {
    return parse(response.body);
  } catch (const std::exception&) {
    fail(call, response);
  }
}

bool Dialogue::probe(Side side) {
  const Call call{side, {"schemas", "types"}};
  const auto& response = response_to(call);
  if (response.status != 403 && (response.status != 200 || !response.body.is_array())) fail(call, response);
  return response.status == 200;
}

// A registry can list its types without authentication, and a user need not be allowed to read the id 1.
void Dialogue::try_credentials(Side side) {
  const bool is_registry = probe(side);
  const Call call{side, {"schemas", "ids", "1"}};
  const auto& response = response_to(call);
  if (response.status == 401 || (!is_registry && response.status != 200 && response.status != 404))
    fail(call, response);
}

std::optional<Schema> Dialogue::schema(Side side, Id id) {
  if (id < 0) return std::nullopt;
  auto found = find({side, {"schemas", "ids", std::to_string(id)}}, read_schema);
  // A wrong URL and a gateway without its backend respond with 404 too.
  if (!found) probe(side);
  return found;
}

std::vector<std::int32_t> Dialogue::versions(const std::string& subject) {
  return find({Side::source, {"subjects", subject, "versions"}}, read_sorted<read_natural>)
      .value_or(std::vector<std::int32_t>());
}

std::vector<SubjectVersion> Dialogue::subjects(Side side, Id id) {
  const Call call{side, {"schemas", "ids", std::to_string(id), "versions"}, true};
  return find(call, read_sorted<read_subject_version>).value_or(std::vector<SubjectVersion>());
}

Schema Dialogue::schema(const SubjectVersion& version) {
  const Call call{Side::source, {"subjects", version.subject, "versions", std::to_string(version.version)}, true};
  if (auto found = find(call, read_schema)) return std::move(*found);
  throw Interruption(Obstacle{Obstacle::Kind::refused,
                              fmt::format("{} lacks version {} of the subject {}", registry_name(Side::source),
                                          version.version, excerpt(version.subject)),
                              "Restore it there, or give the user of basic.auth.user.info access to it"});
}

std::optional<Registration> Dialogue::look_up(const std::string& subject, const Schema& schema, bool includes_deleted) {
  const auto read = [&](const boost::json::value& json) {
    const Registration found{read_natural(json.at("id")), read_natural(json.at("version"))};
    // Confluent's registry also searches other contexts, whose ids mean other schemas.
    const auto* found_subject = json.as_object().if_contains("subject");
    return found_subject == nullptr || found_subject->as_string() == subject ? std::optional(found) : std::nullopt;
  };
  return find({Side::destination, {"subjects", subject}, includes_deleted, &schema}, read).value_or(std::nullopt);
}

Id Dialogue::add(const std::string& subject, const Schema& schema) {
  const Call call{Side::destination, {"subjects", subject, "versions"}, false, &schema};
  const auto id = find(call, [](const boost::json::value& json) { return read_natural(json.at("id")); });
  if (!id) fail(call, {404, {}});
  return *id;
}

}  // namespace proxy::schemas
