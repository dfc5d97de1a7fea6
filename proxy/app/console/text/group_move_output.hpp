#pragma once
#include "proxy/jobs/merge/groups/plan.hpp"

// What `groups move` prints, and its exit code.
namespace proxy::group_move {

std::string offsets_text(const std::vector<GroupPlan>& plans, const Request& request);
std::string refusals_text(const std::vector<GroupPlan>& plans, const Request& request);
std::string plans_json(const std::vector<GroupPlan>& plans, const Request& request);
int exit_code_of(const std::vector<GroupPlan>& plans, const Request& request);

}  // namespace proxy::group_move
