#include "proxy/relay/session/broker_offers.hpp"

#include <boost/asio/steady_timer.hpp>

#include "proxy/base/finally.hpp"
#include "proxy/relay/session/dial.hpp"

namespace proxy {
namespace {

asio::awaitable<BrokerOffers::Offer> fetch_offer(const ServerContext& server, const Route& route,
                                                 const ListenerContext& listener, Ends client, codec::Version version) {
  const auto options = route.upstream.own_access->options(server.config.limits.connect_timeout);
  const auto dialled = co_await dial(server, route, listener, client, options.tls);
  if (!dialled.stream) co_return dialled.stream.error();
  BrokerConnection broker(**dialled.stream, dialled.address, options);
  auto offer = co_await broker.ask_offer(version);
  if (!offer) route.upstream.nodes.bootstrap_failed(dialled.address);
  co_return offer;
}

}  // namespace

asio::awaitable<BrokerOffers::Offer> BrokerOffers::get(const ServerContext& server, const Route& route,
                                                       const ListenerContext& listener, Ends client,
                                                       codec::Version version) {
  using namespace std::chrono_literals;
  using Clock = std::chrono::steady_clock;
  // On a shared port, a client can name any node ID.
  std::erase_if(entries_, [now = Clock::now()](const auto& entry) { return now >= entry.second->expires_at; });
  auto& kept = entries_[{&route.upstream, listener.node_id, version}];
  const bool is_due = !kept;
  if (is_due) kept = std::make_shared<Entry>();
  const auto entry = kept;
  if (is_due) {
    // A response is cached for only 2 s: a restarted broker may have other versions, and no restart is that quick.
    const Finally settle([entry] {
      if (!entry->offer) entry->offer = Failure{"the request for its versions has failed"};
      entry->expires_at = Clock::now() + (*entry->offer ? 2000ms : 100ms);
    });
    auto offer = co_await fetch_offer(server, route, listener, client, version);
    entry->offer = std::move(offer);
  }
  asio::steady_timer pause(co_await asio::this_coro::executor);
  while (!entry->offer) {
    pause.expires_after(10ms);
    co_await pause.async_wait(no_throw);
  }
  co_return *entry->offer;
}

}  // namespace proxy
