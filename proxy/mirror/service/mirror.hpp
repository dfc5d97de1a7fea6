#pragma once
#include <list>
#include <memory>
#include <mutex>
#include <thread>

#include "config/config.hpp"
#include "proxy/base/result.hpp"
#include "proxy/base/scheduler.hpp"
#include "proxy/mirror/merge/id_mapper.hpp"
#include "proxy/mirror/model/status.hpp"

namespace proxy {

// Copies topics to another cluster: the same records at the same offsets, each exactly once.
//
// One thread runs the Engine, and another keeps the instance in its consumer group (Membership).
class Mirror {
 public:
  using MakeMapper = std::function<std::unique_ptr<IdMapper>(Scheduler&, const std::string& source_cluster_id)>;

  // With `is_once` it ends when it has copied what the source had at the start. A merge runs a Merger instead of the
  // Engine. Without `make_mapper`, its `destination` must be the proxy's listener for its source.
  Mirror(config::Mirror config, config::Cluster destination, bool is_once = false, MakeMapper make_mapper = {});
  ~Mirror();
  Mirror(const Mirror&) = delete;
  Mirror& operator=(const Mirror&) = delete;

  // Checks the client properties and the files that they name, without connecting.
  static Result<> check(const config::Mirror& config, const config::Cluster& destination);

  Result<> start();
  // Waits for the writes in flight, syncs the group offsets a last time and leaves the group, within half a minute.
  void stop();

  const config::Mirror& configuration() const { return config_; }
  MirrorStatus status() const;  // a recent snapshot; thread-safe
  bool has_ended() const;       // by itself; the status has the outcome

 private:
  class Runner;

  void run();
  bool has_listener() const { return config_.merge && !make_mapper_; }

  const config::Mirror config_;
  const config::Cluster destination_;
  const bool is_once_;
  const MakeMapper make_mapper_;

  mutable std::mutex mutex_;  // guards the next three
  bool is_stopping_ = false;
  MirrorStatus status_;
  std::unique_ptr<Runner> runner_;
  std::thread thread_;
};

using Mirrors = std::list<Mirror>;

}  // namespace proxy
