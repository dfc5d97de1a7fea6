#include "proxy/jobs/mirror/model/mirror_selection.hpp"

#include <fmt/format.h>

#include "proxy/jobs/mirror/model/remedies.hpp"

namespace proxy {

std::string same_cluster_problem(const config::Mirror& config, const kafka::Metadata& source,
                                 const kafka::Metadata& destination) {
  if (source.cluster_id != destination.cluster_id || !config.topic_prefix.empty()) return "";
  return fmt::format(
      "the source and the destination both have the cluster id {}. {}. If two clusters were formatted with one id, "
      "format the new one with another",
      source.cluster_id, text_of(remedies::separate_clusters, config.origin));
}

Async<Selection> fetch_selection(const config::Mirror& config, kafka::Client& source, kafka::Client& destination) {
  auto pending = destination.refresh_metadata();
  co_await source.refresh_metadata();
  co_await pending;
  co_return select_topics(config, source.metadata(), destination.metadata());
}

}  // namespace proxy
