#pragma once
#include "proxy/jobs/copy/records/internal_topic.hpp"

namespace proxy {

// The topic in which merges keep a copy of their positions. Only a trial gives it another name.
InternalTopic positions_topic(kafka::Client& client, std::string name = positions_topic_name);

}  // namespace proxy
