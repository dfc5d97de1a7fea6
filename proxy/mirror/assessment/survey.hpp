#pragma once
#include "proxy/mirror/assessment/facts.hpp"

namespace proxy::assessment {

// Requests metadata from one server of the source, independently of any other request.
using Probe = std::function<Async<>(const config::HostPort&)>;

// Gathers what the request's purpose needs. `status` and `failover` do without a source that does not respond, and go
// by what mirrors last reported; only `status` needs `probe`.
//
// Throws std::runtime_error if a cluster that is needed fails or refuses the credentials, and std::invalid_argument if
// each topic would be its own copy.
Async<Facts> survey(Request request, kafka::Client& source, kafka::Client& destination, Probe probe = nullptr);

}  // namespace proxy::assessment
