#include "proxy/jobs/merge/schemas/registry_errors.hpp"

#include <fmt/ranges.h>

#include "proxy/base/shell.hpp"
#include "proxy/jobs/merge/schemas/registry_json.hpp"

namespace proxy::schemas {
namespace {

// A registry says why it refuses a schema. The texts of its other errors add nothing to their status.
std::string refusal_text(const kafka::RegistryResponse& response) {
  const auto body = body_of(response);
  const auto* object = body.if_object();
  const auto* message = object != nullptr ? object->if_contains("message") : nullptr;
  if ((response.status != 409 && response.status != 422) || message == nullptr || !message->is_string()) return "";
  return " (" + excerpt(message->get_string()) + ")";
}

std::string remedy_for(const Call& call, long status, const kafka::SchemaRegistry& destination) {
  const auto& path = call.request.path;
  if (status == 401) return "Set basic.auth.user.info=USER:PASSWORD in that cluster's client properties";
  if (status == 403) return "Give the user of basic.auth.user.info access to that subject";
  if (status == 409 && call.side == Side::destination && path.front() == "subjects")
    return fmt::format(
        "The schema is not compatible with the subject's versions there, which can be another source's, or this one's "
        "earlier versions. If the subject may have incompatible versions, run the next command with your credentials. "
        "A consumer that expects one version then fails at the records of another: curl -X PUT -H 'Content-Type: "
        "application/json' -d '{{\"compatibility\":\"NONE\"}}' {}",
        shell_word(destination.url_of({"config", path.at(1)})));
  if (status == 422)
    return "Correct the cause, or register the schema there yourself, with the text that the source's registry returns";
  return fmt::format(
      "Check the registry's URL{}. Redirects are not followed, and the URL of Apicurio 2 ends in /apis/ccompat/v6",
      status == 404
          ? ", and the permissions of the user of basic.auth.user.info, because Karapace responds with 404 to "
            "a user who lacks one"
          : "");
}

}  // namespace

std::string registry_name(Side side) {
  return side == Side::source ? "the source's schema registry" : "the destination's schema registry";
}

std::string excerpt(std::string_view text) {
  constexpr std::size_t size_max = 300;
  std::string shown(text.substr(0, size_max));
  std::ranges::replace_if(shown, [](char letter) { return letter < ' ' || letter > '~'; }, '?');
  return text.size() > size_max ? shown + "..." : shown;
}

Obstacle obstacle_of(const Call& call, const kafka::RegistryResponse& response,
                     const kafka::SchemaRegistry& destination) {
  const auto request =
      fmt::format("{} /{}", call.request.body.empty() ? "GET" : "POST", fmt::join(call.request.path, "/"));
  auto message = fmt::format("{} responds to {} with HTTP {}{}", registry_name(call.side), excerpt(request),
                             response.status, refusal_text(response));
  if (is_temporary_status(response.status)) return {Obstacle::Kind::unavailable, std::move(message)};
  if (response.status / 100 == 2) message += ", but not with a registry's JSON";
  return {Obstacle::Kind::refused, std::move(message), remedy_for(call, response.status, destination)};
}

}  // namespace proxy::schemas
