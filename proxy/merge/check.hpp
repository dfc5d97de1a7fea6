#pragma once
#include "proxy/copy/preflight/checks.hpp"

namespace proxy::preflight {

namespace found {
inline constexpr FindingType not_merged{"not_merged"};
inline constexpr FindingType topics_differ{"topics_differ"};
}  // namespace found

// Takes the steps with which the merge would begin, without changing either cluster.
Async<CopyReport> check_merge(const config::Merge& config, kafka::Client& source, kafka::Client& destination);

}  // namespace proxy::preflight
