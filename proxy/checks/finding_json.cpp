#include "proxy/checks/finding_json.hpp"

#include "proxy/base/log.hpp"

namespace proxy {

boost::json::object finding_json(const Finding& finding) {
  boost::json::array subjects;
  for (const auto& subject : finding.subjects) subjects.emplace_back(log::printable(subject));
  boost::json::object json{{"code", finding.type->code},
                           {"severity", name_of(finding.severity)},
                           {"subjects", std::move(subjects)},
                           {"left_out", finding.is_left_out},
                           {"accepted", finding.is_accepted},
                           {"message", log::printable(finding.message)},
                           {"remedy", log::printable(finding.remedy)}};
  if (finding.partition) json["partition"] = *finding.partition;
  return json;
}

boost::json::array findings_json(const std::vector<Finding>& findings) {
  boost::json::array rows;
  for (const auto& finding : findings) rows.push_back(finding_json(finding));
  return rows;
}

}  // namespace proxy
