#pragma once
#include <span>
#include <string>

#include "codec/crc32c.hpp"
#include "mapping/cluster_id.hpp"
#include "mapping/state/state.hpp"

namespace proxy {

// A cluster ID or a site's name as the state topic registers it, unless the configuration gives it a region.
inline mapping::Source natural_source(const std::string& cluster_id) {
  if (const auto id = mapping::ClusterId::parse(cluster_id)) return {id->text(), id->region()};
  return {cluster_id, {codec::crc32c(std::as_bytes(std::span(cluster_id)))}};
}

}  // namespace proxy
