#include "proxy/clusters/wire/http_registry.hpp"

#include <algorithm>
#include <atomic>
#include <boost/algorithm/string/predicate.hpp>

#include "proxy/clusters/auth/background.hpp"
#include "proxy/clusters/auth/registry_settings.hpp"
#include "proxy/clusters/client/error.hpp"

namespace proxy::kafka {
namespace {

// Null: the process has too many requests in flight. Silent registries must leave threads for renewing credentials.
std::shared_ptr<const void> take_registry_thread() {
  constexpr int threads_max = 128;
  static std::atomic<int> threads = 0;
  ++threads;
  std::shared_ptr<const void> thread(&threads, [](const void*) { --threads; });
  return threads <= threads_max ? thread : nullptr;
}

std::string escape_segment(const std::string& segment) {
  // Unescaped, these two would name another path.
  if (segment == ".") return "%2E";
  if (segment == "..") return "%2E%2E";
  return auth::url_encode(segment);
}

// An error's text can be printed, and a gateway may repeat the request's Authorization header in it.
bool may_quote_credentials(const auth::HttpResponse& response, const std::string& password) {
  return response.status / 100 != 2 && !password.empty() &&
         (boost::contains(response.body, password) || boost::icontains(response.body, "basic ") ||
          boost::icontains(response.body, "authorization"));
}

class HttpRegistry final : public SchemaRegistry {
 public:
  HttpRegistry(Scheduler& scheduler, auth::RegistrySettings settings)
      : scheduler_(scheduler), settings_(std::move(settings)) {}

  bool may_register() const override { return settings_.may_register; }

  // libcurl blocks, so the request runs on a thread of its own.
  Async<Result<RegistryResponse>> send(RegistryRequest request) override {
    using namespace std::chrono_literals;
    auto http = settings_.base;
    for (const auto& segment : request.path) http.url += "/" + escape_segment(segment);
    if (request.includes_deleted) http.url += "?deleted=true";
    if (!request.body.empty()) http.method = "POST";
    http.form = std::move(request.body);
    auto thread = take_registry_thread();
    for (const auto deadline = scheduler_.now() + 20s; !thread; thread = take_registry_thread()) {
      if (scheduler_.now() > deadline) co_return Failure{"too many requests to schema registries are in flight"};
      co_await scheduler_.sleep(50ms);
    }
    const auto response = auth::in_background<auth::HttpResponse>(
        [http = std::move(http), thread = std::move(thread)] { return auth::send_http(http); });
    for (auto pause = 1ms; !auth::is_ready(response); pause = std::min(pause + 1ms, 50ms))
      co_await scheduler_.sleep(pause);
    const auto& result = response.get();
    if (!result) co_return result.error();
    co_return RegistryResponse{result->status,
                               may_quote_credentials(*result, settings_.base.password) ? "" : result->body};
  }

 private:
  Scheduler& scheduler_;
  const auth::RegistrySettings settings_;
};

}  // namespace

std::unique_ptr<SchemaRegistry> http_registry(Scheduler& scheduler, const config::Cluster& config) {
  auto settings = auth::read_registry_settings(config);
  if (!settings) throw Error(Code::invalid_config, settings.error().reason);
  return std::make_unique<HttpRegistry>(scheduler, std::move(*settings));
}

}  // namespace proxy::kafka
