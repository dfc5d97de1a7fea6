#pragma once
#include "proxy/jobs/merge/model/route.hpp"

namespace proxy {

// Who has written a batch of the destination, as far as its producer ID tells.
enum class Author : std::uint8_t {
  source,        // a merge of this source
  other_source,  // a merge under another id, which may be this source's from before another tool has moved it
  named_source,  // a merge or listener of a source that the same file names, and that is therefore a different one
  chain,         // a merge of any source, into which the batch had been merged
  mirror,        // anybody, before the topic has moved
  client,        // an application or another copying tool
};

// Reads the producer IDs in one topic of the destination. It needs no mapper, so commands can use it too.
class Authors {
 public:
  // `source_ids`: all under which the source's records can have been merged.
  static Async<Authors> read(const MergeRoute& route, std::set<std::string> source_ids);

  Author of(std::int32_t partition, std::int64_t producer_id) const;
  // The id of the other source whose producer this is. Empty if there is none.
  std::string other_source_of(std::int32_t partition, std::int64_t producer_id) const;
  // Whether the destination knows of any other source.
  bool has_other_sources() const { return !others_.empty(); }
  // Whether one has a position in this topic.
  bool is_topic_shared() const { return is_topic_shared_; }

 private:
  struct Identity {
    const OriginTable* table;
    std::vector<mapping::TopicId> topics;  // whose salts count
  };

  std::vector<Identity> identities_;
  std::vector<mapping::Source> others_;
  std::set<std::string> named_ids_;
  bool is_topic_shared_ = false;
};

}  // namespace proxy
