#pragma once
#include <functional>

#include "config/config.hpp"
#include "mapping/state/state.hpp"
#include "proxy/base/result.hpp"

namespace proxy {

// The contents of the state topic as a proxy would load them. It writes nothing.
class StateListing {
 public:
  using Warn = std::function<void(const std::string&)>;

  // `warn` is told of records that are unreadable or deleted.
  Result<> read(const config::Destination& destination, const config::StateTopic& config, const Warn& warn);

  std::vector<mapping::State::ListedSalt> salted() const { return state_->list(); }
  std::vector<mapping::State::RegisteredSource> registrations() const { return state_->registrations(); }
  std::int32_t partitions() const { return partitions_; }
  const std::string& topic() const { return topic_; }

 private:
  std::optional<mapping::State> state_;
  std::int32_t partitions_ = 0;
  std::string topic_;
};

}  // namespace proxy
