#include "proxy/app/admin/page.hpp"

#include <fmt/format.h>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include "proxy/base/recent.hpp"
#include "proxy/kafka/identity/scram.hpp"

namespace proxy {

const std::string_view page_html =
#include "page_html.inc"  // a string literal that CMake makes of page.html
    ;

namespace {

// As a policy names a piece of the page: by the hash of what stands between its tags.
std::string hash_between(std::string_view begin, std::string_view end) {
  const auto from = page_html.find(begin) + begin.size();
  const auto text = page_html.substr(from, page_html.find(end, from) - from);
  return fmt::format("'sha256-{}'", scram::to_base64(scram::digest(scram::Hash::sha256, text)));
}

}  // namespace

std::string page_policy() {
  return fmt::format(
      "default-src 'none'; script-src {}; style-src {}; connect-src 'self'; base-uri 'none'; form-action 'none'; "
      "frame-ancestors 'none'",
      hash_between("<script>", "</script>"), hash_between("<style>", "</style>"));
}

std::string events_json() {
  constexpr const char* level_names[] = {"trace", "debug", "info", "warning", "error"};  // as the log has them
  boost::json::array events;
  for (const auto& event : log::recent()) {
    boost::json::object fields;
    for (const auto& [key, value] : event->fields) fields[key] = value;
    const auto time = std::chrono::duration<double>(event->time.time_since_epoch());
    events.push_back({{"time", time.count()},
                      {"level", level_names[static_cast<std::size_t>(event->level)]},
                      {"message", event->message},
                      {"fields", std::move(fields)}});
  }
  return boost::json::serialize(boost::json::object{{"events", std::move(events)}});
}

}  // namespace proxy
