#pragma once
#include <string>

namespace proxy {

// What a merge has beside a mirror's configuration.
struct MergeOptions {
  std::string into;  // the topic at the destination; empty: each topic keeps its name
};

}  // namespace proxy
