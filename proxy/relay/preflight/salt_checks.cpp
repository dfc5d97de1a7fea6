#include "proxy/relay/preflight/salt_checks.hpp"

#include <algorithm>
#include <list>

#include "codec/messages.hpp"
#include "proxy/base/log.hpp"
#include "proxy/kafka/clusters/access.hpp"
#include "proxy/kafka/clusters/wire/channel.hpp"
#include "proxy/kafka/clusters/wire/transport.hpp"
#include "proxy/relay/preflight/first_start.hpp"
#include "proxy/relay/server/server.hpp"
#include "proxy/state/listing.hpp"

namespace proxy::preflight {
namespace {

using RegisteredSources = std::vector<mapping::State::RegisteredSource>;

// False for a broker that cannot be asked, which another check reports.
Async<bool> lacks_topic_id_request(EventLoop& loop, config::HostPort address, ClientOptions options) {
  static constexpr Call any_metadata{"Metadata", {0, 12}, &codec::metadata::response};
  static constexpr Call sessions_request{"Metadata", {11, 11}, &codec::metadata::response};
  const std::string any_cluster;
  kafka::Channel channel({loop, std::move(address), any_cluster}, std::move(options));
  try {
    co_await channel.ready(any_metadata);
    co_return !channel.offers(sessions_request);
  } catch (const kafka::Error&) {
    co_return false;
  }
}

Async<bool> lacks_topic_ids(EventLoop& loop, const config::Destination& destination) {
  const auto access = Access::make(destination);
  if (!access) co_return false;  // reported as unchecked
  kafka::WireClient client(loop, destination, "destination");
  try {
    co_await client.refresh_metadata();
  } catch (const kafka::Error& error) {
    co_return error.code() == kafka::Code::unsupported_api;
  }
  // Brokers can have the request and still report no IDs, as Kafka does with an old inter.broker.protocol.version.
  const auto& metadata = client.metadata();
  const auto lacks_id = [](const auto& topic) { return topic.second.id == mapping::TopicId(); };
  if (!metadata.topics.empty() && std::ranges::all_of(metadata.topics, lacks_id)) co_return true;
  std::list<Async<bool>> probes;
  for (const auto& broker : metadata.brokers)
    probes.push_back(lacks_topic_id_request(loop, broker.second, (*access)->options(std::chrono::seconds(10))));
  for (auto& probe : probes) {
    const bool lacks_request = co_await probe;
    if (lacks_request) co_return true;
  }
  co_return false;
}

Result<RegisteredSources> read_registered_sources(EventLoop& loop, const config::Config& config) {
  try {
    const auto history = loop.run(ask_history(loop, config, config.destination));
    if (!history) return history.error();
    if (!history->has_served) return RegisteredSources();
  } catch (const kafka::Error& error) {
    return Failure{error.what()};
  }
  StateListing listing;
  const auto read = listing.read(config.destination, *config.state, [](const std::string&) {});
  if (!read) return read.error();
  return listing.registrations();
}

// A region belongs to the source that was registered first, and new sources are registered in the file's order.
void report_salted_sources(const std::vector<config::Source>& sources, const RegisteredSources& registered,
                           Report& report) {
  std::map<mapping::Region, std::set<std::string>> owners;  // which can differ between the state topic's partitions
  std::set<std::string> known;
  for (const auto& one : registered) {
    known.insert(one.cluster_id);
    if (one.is_owner) owners[one.region].insert(one.cluster_id);
  }
  for (const auto& source : sources) {
    const auto id = cluster_id_of(source);
    const auto region = region_of(source);
    auto& its_owners = owners[region];
    if (its_owners.empty()) its_owners.insert(id);
    const auto other = std::ranges::find_if(its_owners, [&](const auto& owner) { return owner != id; });
    if (other == its_owners.end()) continue;
    report.add(found::no_topic_ids, Severity::problem, {},
               fmt::format("source {} needs salts, because cluster {} owns its region {}, but salts need topic IDs, "
                           "which the destination lacks",
                           source.name, log::printable(*other), region.value),
               known.contains(id) ? "Give the source another `region`, and also another `cluster_id`, because a "
                                    "registered cluster keeps its region"
                                  : "Give the source another `region`");
  }
}

}  // namespace

void check_salts(const config::Config& config, Report& report) {
  if (!config.state || config.sources.empty()) return;
  EventLoop loop;
  if (!loop.run(lacks_topic_ids(loop, config.destination))) return;
  const auto registered = read_registered_sources(loop, config);
  if (!registered)
    report.add(found::unchecked, Severity::warning, {},
               "cannot tell whether a source shares its region with a registered one: " + registered.error().reason);
  report_salted_sources(config.sources, registered ? *registered : RegisteredSources(), report);
}

}  // namespace proxy::preflight
