#include "proxy/kafka/clusters/listener_probe.hpp"

namespace proxy {

// As for BrokerConnection::open().
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wmismatched-new-delete"
asio::awaitable<Result<std::optional<std::string>>> repeat_listener_query(BrokerConnection& witness,
                                                                          config::HostPort address,
                                                                          ClientOptions options) {
  constexpr int repetitions = 3;
  for (int count = 0; count < repetitions; ++count) {
    const auto opened = co_await BrokerConnection::open(address, options);
    if (!opened) co_return opened.error();
    const auto before = co_await (*opened)->ask_cluster_id();
    if (!before) co_return before.error();
    const auto source = co_await (*opened)->ask_listener_source();
    if (source || source.error().cause != FailureCause::closed) co_return source;
    const auto after = co_await witness.ask_cluster_id();
    if (!after) co_return after.error();
  }
  co_return std::optional<std::string>();
}
#pragma GCC diagnostic pop

}  // namespace proxy
