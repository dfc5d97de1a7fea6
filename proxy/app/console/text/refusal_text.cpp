#include "proxy/app/console/text/refusal_text.hpp"

#include <fmt/format.h>

namespace proxy {
namespace {

std::string reason_text(const std::vector<std::string>& reasons) {
  return reasons.front() +
         (reasons.size() > 1 ? fmt::format(" (and {} more; --format json lists all)", reasons.size() - 1) : "");
}

}  // namespace

std::string accepted_text(const Objections::value_type& objection) {
  const auto& [refusal, reasons] = objection;
  return with_code(refusal.code, fmt::format("is accepted, so {}: {}", refusal.if_accepted, reason_text(reasons)));
}

std::string refused_text(const Objections::value_type& objection) {
  const auto& [refusal, reasons] = objection;
  return "refused: " + with_code(refusal.code, reason_text(reasons)) +
         (refusal.if_accepted.empty() ? "" : fmt::format(". With --accept {}, {}", refusal.code, refusal.if_accepted));
}

void add_objections(boost::json::object& row, const Objections& objections, const std::set<Refusal>& accepted) {
  for (const auto* key : {"refusals", "accepted"}) row[key].emplace_array();
  auto& details = row["reasons"].emplace_object();
  for (const auto& [refusal, reasons] : objections) {
    const std::string code(refusal.code);
    row.at(accepted.contains(refusal) ? "accepted" : "refusals").as_array().emplace_back(code);
    details[code] = boost::json::array(reasons.begin(), reasons.end());
  }
}

}  // namespace proxy
