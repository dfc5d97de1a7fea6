#pragma once
#include <prometheus/metric_family.h>

#include <boost/json/object.hpp>

#include "proxy/copy/runner/runner.hpp"

// Mirrors and merges in /metrics and /status.
namespace proxy {

void add_copies(std::vector<prometheus::MetricFamily>& families, const Runners& copies);
void add_copies(boost::json::object& status, const Runners& copies);

}  // namespace proxy
