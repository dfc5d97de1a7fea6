#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <set>
#include "mapping/translation.hpp"
#include "proxy/kafka/client/types.hpp"
#include "proxy/relay/filters/switch/first_batches.hpp"
#include "proxy/relay/filters/switch/offset_bounds.hpp"

namespace proxy {

using kafka::switch_journal_name;
// Clients are not told of these topics, so that a subscription to all topics does not include them.
inline constexpr std::string_view own_topic_prefix = "__mirrorpid_";

// How the active cluster is shown to clients in one term.
struct ClientView {
  std::shared_ptr<const mapping::Translation> translation;
  std::string cluster_id;                                // that of term 0
  std::optional<std::int16_t> transaction_version = {};  // the highest that the peer could continue
  mapping::TopicId journal_id = {};
  std::shared_ptr<FirstBatches> first_batches = {};  // null: the last switch is too long ago to matter to a batch
  std::set<std::string, std::less<>> obsolete_topics = {};  // they hold records that were deleted before the switch
  std::shared_ptr<SharedBounds> bounds = std::make_shared<SharedBounds>();

  bool is_recent() const { return first_batches && !first_batches->has_ended(); }

  bool operator==(const ClientView&) const = default;
};

}  // namespace proxy
