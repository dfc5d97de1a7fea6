#pragma once
#include <cstdint>
#include <set>
#include <string>

namespace memory {

// The address that brokers see of every member.
inline constexpr const char* member_host = "/10.0.0.1";

using Partitions = std::set<std::int32_t>;

// What a consumer of one topic tells its group: version 1 of ConsumerProtocolSubscription. The simulated leaders write
// assignments in this form too, since nobody but the members reads them.
struct Subscription {
  std::string topic;
  Partitions owned = {};

  static Subscription parse(std::string bytes);
  std::string serialize() const;
};

}  // namespace memory
