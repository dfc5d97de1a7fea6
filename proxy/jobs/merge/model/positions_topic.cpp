#include "proxy/jobs/merge/model/positions_topic.hpp"

namespace proxy {

InternalTopic positions_topic(kafka::Client& client, std::string name) {
  return {client,
          std::move(name),
          {{"cleanup.policy", "compact"}, {"unclean.leader.election.enable", "false"}},
          "the merge's positions are only in its group at the source"};
}

}  // namespace proxy
