#pragma once
#include "proxy/jobs/merge/import/plan.hpp"

// The report of `import offsets`.
namespace proxy::offset_import {

// The positions of the merges that may be committed, and what the operator has to know before that.
std::string positions_text(const std::vector<ImportPlan>& plans, const ImportRequest& request);
std::string refusals_text(const std::vector<ImportPlan>& plans, const ImportRequest& request);
std::string imports_json(const std::vector<ImportPlan>& plans, const ImportRequest& request);
int exit_code_of(const std::vector<ImportPlan>& plans, const ImportRequest& request);

}  // namespace proxy::offset_import
