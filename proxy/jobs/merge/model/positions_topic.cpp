#include "proxy/jobs/merge/model/positions_topic.hpp"

namespace proxy {

InternalTopic positions_topic(kafka::Client& client, std::string name) {
  return {client,
          std::move(name),
          {{"cleanup.policy", "compact"}, {"unclean.leader.election.enable", "false"}},
          "the positions of the merges into its cluster are unknown"};
}

}  // namespace proxy
