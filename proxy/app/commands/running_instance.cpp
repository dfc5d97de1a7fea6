#include "proxy/app/commands/running_instance.hpp"

#include <boost/json/parse.hpp>
#include <optional>

namespace proxy {
namespace {

// The destination keeps no trace of such batches, because they lose their transactional bit.
std::optional<Finding::Subjects> ask_who_forwards_transactions(const config::Config& config) {
  if (!config.admin) return std::nullopt;
  const auto response = ask_admin(*config.admin, "/api/v1/status");
  if (!response) return std::nullopt;
  boost::system::error_code ignored;
  const auto status = boost::json::parse(response->body, ignored);
  const auto* sources = status.find_pointer("/sources", ignored);
  if (sources == nullptr || !sources->is_array()) return std::nullopt;
  Finding::Subjects names;
  for (const auto& source : sources->get_array()) {
    const auto* name = source.find_pointer("/name", ignored);
    const auto* is_undeclared = source.find_pointer("/transactions_undeclared", ignored);
    if (name != nullptr && name->is_string() && is_undeclared != nullptr && *is_undeclared == true)
      names.emplace(name->get_string());
  }
  return names;
}

}  // namespace

config::HostPort own_address(const config::HostPort& listen) {
  if (!config::is_wildcard(listen.host)) return listen;
  return {listen.host.find(':') == std::string::npos ? "127.0.0.1" : "::1", listen.port};
}

// On loopback, the endpoint would refuse a host name of `admin.listen`.
Result<auth::HttpResponse> ask_admin(const config::Admin& admin, const char* path) {
  return auth::send_http({.peer = "admin endpoint",
                          .url = "http://" + to_string(own_address(admin.listen)) + path,
                          .headers = {"Host: localhost"},
                          .route = auth::HttpRoute::local});
}

void check_running_listeners(const config::Config& config, bool has_served, preflight::Report& report) {
  Finding::Subjects without_key;
  for (const auto& source : config.sources)  // a source without an ID is for a switch's applications
    if (!source.transactions_place && !source.cluster_id.empty()) without_key.insert(source.name);
  if (without_key.empty()) return;
  const std::string remedy =
      "isolation.level=read_committed in its copying tool, and then `transactions: committed` on its listener";
  if (auto forwarding = ask_who_forwards_transactions(config)) {
    std::erase_if(*forwarding, [&](const auto& name) { return !without_key.contains(name); });
    if (!forwarding->empty())
      report.add(preflight::found::transactions_refused, Severity::problem, std::move(*forwarding),
                 "the running instance forwards transactional batches, which this program would refuse",
                 "Set " + remedy);
  } else if (has_served) {
    report.add(preflight::found::transactions_refused, Severity::warning, std::move(without_key),
               "transactional batches are refused without the key `transactions`, and no admin endpoint tells whether "
               "the running deployment forwards any",
               "If the source has transactions, set " + remedy + ". Otherwise set `transactions: refuse`");
  }
}

}  // namespace proxy
