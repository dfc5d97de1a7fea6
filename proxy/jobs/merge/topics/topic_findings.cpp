#include "proxy/jobs/merge/topics/topic_findings.hpp"

#include <fmt/format.h>
#include <algorithm>

#include "proxy/base/log.hpp"

namespace proxy {

std::vector<Finding> TopicFindings::take(const std::string& topic) {
  auto found = found_.extract(topic);
  return found ? std::move(found.mapped()) : std::vector<Finding>();
}

void TopicFindings::publish(std::vector<Finding>& standing, std::vector<Finding> found) const {
  for (const auto& finding : found) {
    if (mode_ != kafka::AdminMode::apply || std::ranges::contains(standing, finding)) continue;
    const auto topic = list_of(finding.subjects);
    if (finding.is(merge_found::not_merged))
      log::error(fmt::format("topic {} cannot be merged: {}", topic, finding.message), {{"code", finding.type->code}});
    else if (topic.empty() || finding.type->subject == SubjectKind::pattern)
      log::warn(finding.text(), {{"code", finding.type->code}});
    else
      log::warn(finding.explanation(), {{"source_topic", topic}, {"code", finding.type->code}});
  }
  standing = std::move(found);
}

}  // namespace proxy
