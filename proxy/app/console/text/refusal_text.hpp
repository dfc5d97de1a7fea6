#pragma once
#include <boost/json/object.hpp>

#include "proxy/app/console/text/finding_text.hpp"
#include "proxy/jobs/merge/model/refusal.hpp"

// How `groups move` and `import offsets` report their refusals.
namespace proxy {

std::string accepted_text(const Objections::value_type& objection);
std::string refused_text(const Objections::value_type& objection);
// Adds the keys refusals, accepted and reasons.
void add_objections(boost::json::object& row, const Objections& objections, const std::set<Refusal>& accepted);

// The last line, or nothing if no plan has an objection.
std::string explain_line(const auto& plans, const std::set<Refusal>& accepted) {
  ExplainHint hint;
  for (const auto& plan : plans)
    for (const auto& [refusal, reasons] : plan.objections)
      hint.note(refusal.code, accepted.contains(refusal) ? Severity::warning : Severity::problem);
  return hint.line();
}

}  // namespace proxy
