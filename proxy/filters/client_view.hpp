#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "mapping/translation.hpp"

namespace proxy {

inline constexpr const char* switch_journal_name = "__mirrorpid_switch";

// How the active cluster is shown to clients in one term.
struct ClientView {
  std::shared_ptr<const mapping::Translation> translation;
  std::string cluster_id;                                // that of term 0
  std::optional<std::int16_t> transaction_version = {};  // the highest that the peer could continue
  mapping::TopicId journal_id = {};

  bool operator==(const ClientView&) const = default;
};

}  // namespace proxy
