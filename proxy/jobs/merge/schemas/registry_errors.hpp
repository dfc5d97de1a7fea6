#pragma once
#include "proxy/jobs/merge/schemas/obstacle.hpp"
#include "proxy/kafka/client/registry.hpp"

// What a schema registry's error means, and what the operator can do about it.
namespace proxy::schemas {

enum class Side : std::uint8_t { source, destination };

// "the source's schema registry"
std::string registry_name(Side side);

struct Call {
  Side side;
  kafka::RegistryRequest request;
};

// A registry's text as a message may have it: short, and in printable ASCII.
std::string excerpt(std::string_view text);

Obstacle obstacle_of(const Call& call, const kafka::RegistryResponse& response,
                     const kafka::SchemaRegistry& destination);

}  // namespace proxy::schemas
