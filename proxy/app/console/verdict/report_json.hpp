#pragma once
#include <boost/json/object.hpp>

#include "proxy/app/console/verdict/verdict.hpp"

namespace proxy::verdict {

// docs/internals/json.md describes it.
boost::json::object report_json(Question question, const Report& report);

}  // namespace proxy::verdict
