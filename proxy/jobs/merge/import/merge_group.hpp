#pragma once
#include "proxy/jobs/merge/model/route.hpp"

// Commits to a merge's group by a command that is no member.
namespace proxy::offset_import {

// A coordinator refuses such a commit while the group has any member, whichever topics that merges.
Async<std::optional<Finding>> find_running_merge(MergeClusters& clusters);

Async<> commit_from_outside(kafka::Client& source, std::string group, kafka::GroupOffsets offsets);

}  // namespace proxy::offset_import
