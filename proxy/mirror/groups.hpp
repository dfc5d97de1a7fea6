#pragma once
#include <atomic>
#include <chrono>
#include <map>
#include <optional>
#include <string>

#include "config/config.hpp"
#include "proxy/clusters/admin_client.hpp"
#include "proxy/clusters/client/client.hpp"
#include "proxy/clusters/requests.hpp"
#include "proxy/net/event_loop.hpp"

namespace proxy {

// Carries the committed offsets of the source's consumer groups to the destination, where they mean the same records.
//
// Never past what is copied, never back, and not while the group is active there: then the brokers refuse it. So a
// group that has moved to the destination goes on undisturbed, whatever the source remembers of it.
class Groups {
 public:
  using Offsets = std::map<TopicPartition, std::int64_t>;  // topics by their names at the source

  // `own_group`: the mirror's, which stays at home.
  Groups(const config::Mirror& config, const config::Cluster& destination, std::string own_group,
         const std::atomic<bool>& is_stopping)
      : config_(config),
        destination_config_(destination),
        own_group_(std::move(own_group)),
        is_stopping_(is_stopping) {}

  // `copied`: the next offset to copy of each partition that this instance owns; of others somebody else takes care.
  Result<> sync(const Offsets& copied);

 private:
  Result<std::vector<std::string>> groups();
  Result<Offsets> offsets_of(kafka::Client& cluster, const std::string& group, const std::string& prefix);
  Result<> write(const std::string& group, const Offsets& offsets);

  const config::Mirror& config_;
  const config::Cluster& destination_config_;
  const std::string own_group_;
  const std::atomic<bool>& is_stopping_;
  std::optional<AdminClient> source_, destination_;
  EventLoop loop_;
  kafka::Client source_client_{loop_, config_.source, "source"};
  kafka::Client destination_client_{loop_, destination_config_, "destination"};
  struct Known {
    Offsets offsets;  // as they were written there, or found to be further
    // Brokers forget groups that are idle for long, and keep those that are written again.
    std::chrono::steady_clock::time_point look_at{}, renew_at{};
  };
  std::map<std::string, Known> known_;
};

}  // namespace proxy
