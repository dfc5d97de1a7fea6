#include "proxy/relay/logins/broker_login.hpp"

#include <algorithm>
#include <utility>

#include "codec/messages.hpp"
#include "proxy/base/log.hpp"
#include "proxy/kafka/clusters/auth/authenticate.hpp"
#include "proxy/relay/logins/user_file.hpp"

namespace proxy {

std::string label_of(const config::Cluster& cluster) {
  return cluster.bootstrap_servers.empty() ? "" : to_string(cluster.bootstrap_servers.front());
}

Result<std::shared_ptr<BrokerLogin>> BrokerLogin::make(config::Cluster settings, std::string user) {
  auto access = Access::make(settings);
  if (!access) return access.error();
  auto login = std::make_shared<BrokerLogin>();
  const auto named = sasl_identity(settings);
  login->identity_ = log::printable(named.empty() ? (*access)->principal() : named);
  login->user_ = std::move(user);
  login->settings_ = std::move(settings);
  login->access_ = std::move(*access);
  return login;
}

ClientOptions BrokerLogin::options() const {
  auto options = access_->options(std::chrono::seconds(10));
  if (settings_.tls) options.server_name = settings_.tls->server_name;
  return options;
}

bool BrokerLogin::can_renew(const BrokerLogin& earlier) const {
  const auto *now = options().login, *before = earlier.options().login;
  return now != nullptr && before != nullptr && now->mechanism == before->mechanism &&
         now->username == before->username;
}

bool BrokerLogin::may_attempt(std::int32_t node, Clock::time_point now) {
  const std::lock_guard lock(mutex_);
  const auto failing = attempted_at_.find(node);
  if (failing == attempted_at_.end() || now > failing->second + failure_validity) return true;
  if (now < failing->second + retry_interval) return false;
  failing->second = now;
  return true;
}

void BrokerLogin::note_failure(std::int32_t node, const std::string& reason, Clock::time_point now) {
  const std::lock_guard lock(mutex_);
  std::erase_if(attempted_at_, [now](const auto& entry) { return now > entry.second + failure_validity; });
  if (attempted_at_.empty())
    log::error(
        "cannot log in at a broker for a user: check its file",
        {{"user", user_}, {"cluster", label_of(settings_)}, {"file", settings_.client_file}, {"reason", reason}});
  attempted_at_[node] = now;
}

void BrokerLogin::note_success(std::int32_t node) {
  const std::lock_guard lock(mutex_);
  if (attempted_at_.erase(node) > 0 && attempted_at_.empty())
    log::info("a user's login works again", {{"user", user_}, {"cluster", label_of(settings_)}});
}

bool BrokerLogin::is_failing(Clock::time_point now) const {
  const std::lock_guard lock(mutex_);
  return std::ranges::any_of(attempted_at_,
                             [now](const auto& entry) { return now <= entry.second + failure_validity; });
}

asio::awaitable<Result<std::chrono::milliseconds>> log_in(BrokerConnection& broker, ClientOptions options) {
  if (options.login != nullptr) co_return co_await auth::authenticate(broker, *options.login, options.timeout);
  static constexpr Call no_topics{"Metadata", {4, 4}, &codec::metadata::response};
  const BrokerConnection::WriteBody write = [](codec::Writer& body, codec::Version) {
    body.array(0).integer(std::int8_t{0});
  };
  const auto response = co_await broker.ask(no_topics, write);
  if (response) co_return std::chrono::milliseconds(0);
  if (response.error().cause != FailureCause::closed) co_return response.error();
  co_return authentication_failure("the broker closes a connection without a login: check security.protocol");
}

}  // namespace proxy
