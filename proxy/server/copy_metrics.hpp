#pragma once
#include <prometheus/metric_family.h>

#include <boost/json/object.hpp>

#include "proxy/mirror/service/mirror.hpp"

// Mirrors and merges in /metrics and /status.
namespace proxy {

void add_copies(std::vector<prometheus::MetricFamily>& families, const Mirrors& copies);
void add_copies(boost::json::object& status, const Mirrors& copies);

}  // namespace proxy
