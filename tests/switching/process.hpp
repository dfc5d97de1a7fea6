#pragma once
#include <array>

#include "proxy/switching/journals.hpp"
#include "tests/standby/world.hpp"

namespace switch_simulation {

namespace switching = proxy::switching;
using memory::Cluster;
using proxy::Async;
using standby::World;
using Sites = std::array<Cluster*, 2>;  // the destination and the peer

// A process with connections to both clusters.
class SiteProcess : public standby::Process {
 public:
  // It can no longer reach these clusters.
  void cut_off(std::vector<const Cluster*> clusters);

 protected:
  SiteProcess(World& world, Sites clusters);
  standby::Route route_from(std::size_t site) const;

  World& world_;
  Sites clusters_;
  std::list<proxy::kafka::Client> clients_;
  std::vector<switching::Site> sites_;
};

}  // namespace switch_simulation
