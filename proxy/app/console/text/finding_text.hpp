#pragma once
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "proxy/checks/finding.hpp"

// How text reports show the codes that `explain` takes. JSON and the log have a field for the code instead.
namespace proxy {

// "[not_running] orders: ...".
std::string with_code(std::string_view code, std::string_view text);
std::string coded_text(const Finding& finding);
std::vector<std::string> coded_texts(const std::vector<Finding>& findings);
// One for each type: that of its first finding, with the number of the others.
std::vector<std::string> coded_summaries(const std::vector<Finding>& findings);

// The last line of a report. It names the first of the report's most severe findings.
class ExplainHint {
 public:
  // `code` must outlive the hint.
  void note(std::string_view code, Severity severity);
  void note(std::span<const Finding> findings);

  // With its newline. Empty if nothing was noted.
  std::string line() const;

 private:
  std::string_view code_;
  Severity severity_ = Severity::warning;
};

}  // namespace proxy
