#include "proxy/app/commands/running_instance.hpp"

#include <boost/json/parse.hpp>
#include <set>

namespace proxy {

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

// The destination keeps no trace of such batches, because they lose their transactional bit.
void check_running_listeners(const config::Config& config, preflight::Report& report) {
  if (!config.admin || config.sources.empty()) return;
  const auto response = ask_admin(*config.admin, "/api/v1/status");
  if (!response) return;
  boost::system::error_code ignored;
  const auto status = boost::json::parse(response->body, ignored);
  const auto* running = status.find_pointer("/sources", ignored);
  if (running == nullptr || !running->is_array()) return;
  std::set<std::string, std::less<>> forwarding;
  for (const auto& source : running->get_array()) {
    const auto* name = source.find_pointer("/name", ignored);
    const auto* is_undeclared = source.find_pointer("/transactions_undeclared", ignored);
    if (name != nullptr && name->is_string() && is_undeclared != nullptr && *is_undeclared == true)
      forwarding.emplace(name->get_string());
  }
  for (const auto& source : config.sources)
    if (source.transactions == config::Transactions::refuse && forwarding.contains(source.name))
      report.add(preflight::found::transactions_refused, Severity::problem, {source.name},
                 "the running instance forwards this source's transactional batches, which this program would refuse",
                 "Set isolation.level=read_committed in its copying tool, and then `transactions: committed` on its "
                 "listener");
}

}  // namespace proxy
