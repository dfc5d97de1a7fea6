#pragma once
#include "proxy/jobs/copy/model/selection.hpp"
#include "proxy/jobs/merge/model/route.hpp"

namespace proxy {

// Why a topic of the source is not merged, if it is a mirror's copy: its records would circulate, or its original is
// merged. The finding is a problem if the merge names the topic literally.
Async<std::optional<Finding>> judge_mirror_copy(MergeClusters& clusters, SelectedTopic topic);

}  // namespace proxy
