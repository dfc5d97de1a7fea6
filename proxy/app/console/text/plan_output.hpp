#pragma once
#include <boost/json/array.hpp>

#include "proxy/jobs/merge/topics/topic_change.hpp"

// What a merge's dry run says that the run would change.
namespace proxy {

// Whole lines, each after `lead`.
std::string plan_text(std::string_view lead, const TopicPlan& plan);
boost::json::array plan_json(const TopicPlan& plan);

}  // namespace proxy
