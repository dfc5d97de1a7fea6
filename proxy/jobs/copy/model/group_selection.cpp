#include "proxy/jobs/copy/model/group_selection.hpp"

#include "proxy/jobs/copy/model/job.hpp"
#include "proxy/jobs/copy/model/selection.hpp"

namespace proxy {

std::vector<kafka::Group> select_groups(const std::string& pattern, const std::vector<kafka::Group>& listed,
                                        const std::string& own_group) {
  const std::vector one{pattern};
  std::vector<kafka::Group> selected;
  for (const auto& group : listed)
    if (matches(one, group.id)) selected.push_back(group);
  auto name = pattern;
  std::erase(name, '\\');
  if (selected.empty() && name.find_first_of("^$*+?()[]{}|") == std::string::npos && matches(one, name))
    selected.push_back({name});
  std::erase_if(selected,
                [&](const auto& group) { return group.id == own_group || group.id.starts_with(mirror_group_prefix); });
  return selected;
}

void require_complete(const kafka::GroupListing& listing, const kafka::Metadata& source) {
  if (!listing.errors.empty()) throw kafka::Error(listing.errors.front());
  // No broker lists the groups of an offline partition of the offsets topic.
  for (const auto& leader : source.topic("__consumer_offsets").leaders)
    if (!source.brokers.contains(leader.node))
      throw kafka::Error(kafka::Code::leader_not_available, "a group coordinator of the source is offline");
}

}  // namespace proxy
