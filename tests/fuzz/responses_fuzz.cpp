#include "proxy/relay/filters/pipeline.hpp"
#include "tests/fuzz/stream.hpp"
#include "tests/fuzz/view.hpp"

namespace fuzz {
namespace {

Passed<proxy::ResponseStream> receive(Input bytes, const codec::Api& api, codec::Version version, std::size_t piece,
                                      const proxy::ClientView* view) {
  static const codec::Endpoint endpoint{"proxy.example.org", 19090};
  const codec::Advertise advertise = [](std::int32_t node) {
    return node % 2 == 0 ? std::optional(endpoint) : std::nullopt;
  };
  proxy::InFlight in_flight(64);
  for (int i = 0; i < 4; ++i) in_flight.push({.correlation_id = 0, .api_key = api.key, .version = version});
  proxy::TrafficObserver nobody;
  const mapping::PidMapper mapper({42});
  proxy::ClientUsage usage;
  const auto& apis = view != nullptr ? codec::switch_apis : codec::proxy_apis;
  const auto gate = version % 2 == 0 ? proxy::Gate::open : proxy::Gate::settling;
  proxy::Pipeline pipeline({mapper, advertise, in_flight, nobody, 1 << 20, nullptr, {}, {}, {}, apis, gate}, view,
                           &usage);
  return pass(pipeline.responses, bytes, piece);
}

}  // namespace

// What a broker answers is rewritten alike in whatever pieces it comes.
// Input: which API (from 64 on: with `switch`; from 128 on: of those that a switch translates; from 240 on: of groups),
// its version, the size of the pieces less one, then the responses, all with correlation id 0.
void responses(Input input) {
  const std::size_t choice = take_byte(input);
  const auto& api = choice < 128   ? codec::apis[choice % codec::apis.size()]
                    : choice < 240 ? codec::translated_apis[choice % codec::translated_apis.size()]
                                   : codec::membership_apis[choice % codec::membership_apis.size()];
  const auto versions = api.served.last - api.served.first + 1;
  const auto version = static_cast<codec::Version>(api.served.first + take_byte(input) % versions);
  const auto piece = std::size_t{1} + take_byte(input);
  const auto* view = choice < 64 ? nullptr : &switched_view();
  require(receive(input, api, version, input.size(), view).is_like(receive(input, api, version, piece, view)),
          "cutting changes nothing");
}

}  // namespace fuzz
