#include "proxy/mirror/model/hole_rates.hpp"

#include <fmt/format.h>

namespace proxy {

std::string describe_excess(const HoleRates& rates) {
  return fmt::format(
      "the source makes about {:.0f} holes a second and the destination allows about {:.0f}, so at these rates the "
      "mirror never catches up",
      rates.source, rates.destination);
}

}  // namespace proxy
