#pragma once
#include "proxy/mirror/model/mirror_selection.hpp"

namespace proxy::verification {

// Connects to both clusters and returns the mirror's topics. Throws std::runtime_error if a cluster is unreachable or
// lacks an API, or if a pattern matches no topic.
inline Async<Selection> discover_topics(const config::Mirror& config, kafka::Client& source, kafka::Client& destination,
                                        kafka::Use destination_use) {
  auto pending = destination.connect(destination_use);
  co_await source.connect(kafka::Use::read);
  co_await pending;
  auto selection = co_await fetch_selection(config, source, destination);
  if (!selection.unmatched.empty()) throw std::runtime_error(selection.unmatched_message());
  for (const auto& topic : selection.topics)
    if (topic.partitions == 0) throw std::runtime_error("the source reports no partitions of " + topic.name);
  co_return selection;
}

}  // namespace proxy::verification
