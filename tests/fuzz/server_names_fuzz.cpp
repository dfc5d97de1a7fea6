#include <boost/algorithm/string/case_conv.hpp>

#include "config/server_names.hpp"
#include "proxy/kafka/net/client_hello.hpp"
#include "tests/fuzz/input.hpp"

namespace fuzz {
namespace {

config::Source source_named(const std::string& nodes, const std::string& bootstrap) {
  config::Source source;
  source.nodes.by_name = {nodes, 443};
  source.tls.emplace().server_names = {bootstrap};
  return source;
}

void route_name(std::string name) {
  static const std::array sources{source_named("eu-{node}.hub.test", "eu.hub.test"),
                                  source_named("{node}.us-2.test", "*.us.test")};
  config::NameRoutes routes;
  for (std::size_t index = 0; index < sources.size(); ++index) routes.add(index, sources.at(index));
  const auto route = routes.find(name);
  if (!route) return;
  boost::to_lower(name);
  if (name.ends_with('.')) name.pop_back();
  const auto& source = sources.at(route->source);
  if (route->node_id)
    require(advertised_address(source, *route->node_id) == config::HostPort{name, 443}, "a node has only one name");
  else
    require(source.tls && config::names_overlap(source.tls->server_names.front(), name), "it is a bootstrap name");
  const auto& other = sources.at(1 - route->source).nodes.by_name;
  require(other && !config::names_overlap(other->host, name), "a name belongs to one source");
}

}  // namespace

// A name leads only to the source and node that have it, and a ClientHello is complete only at its end.
// Input: a name, or the first bytes of a connection.
void server_names(Input input) {
  using State = proxy::ClientHello::State;
  route_name({reinterpret_cast<const char*>(input.data()), input.size()});
  const auto hello = proxy::read_client_hello(input);
  if (hello.state != State::complete) return;
  route_name(hello.server_name);
  const auto cut = proxy::read_client_hello(input.first(input.size() / 2));
  require(cut.state == State::incomplete || (cut.state == State::complete && cut.server_name == hello.server_name),
          "the beginning of a ClientHello says nothing else");
}

}  // namespace fuzz
