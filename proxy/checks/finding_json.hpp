#pragma once
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include "proxy/checks/finding.hpp"

namespace proxy {

// With the keys code, severity, subjects, left_out, accepted, message and remedy.
boost::json::object finding_json(const Finding& finding);
boost::json::array findings_json(const std::vector<Finding>& findings);

}  // namespace proxy
