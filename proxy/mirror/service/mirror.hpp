#pragma once
#include <list>
#include <memory>
#include <mutex>
#include <thread>

#include "config/config.hpp"
#include "proxy/base/result.hpp"
#include "proxy/mirror/model/merge_options.hpp"
#include "proxy/mirror/model/status.hpp"

namespace proxy {

// Copies topics to another cluster: the same records at the same offsets, each exactly once.
//
// One thread runs the Engine, and another keeps the instance in its consumer group (Membership).
class Mirror {
 public:
  // With `is_once` it ends when it has copied what the source had at the start. With `merge` it runs a Merger instead.
  Mirror(config::Mirror config, config::Cluster destination, bool is_once = false,
         std::optional<MergeOptions> merge = {});
  ~Mirror();
  Mirror(const Mirror&) = delete;
  Mirror& operator=(const Mirror&) = delete;

  // Checks the client properties and the files that they name, without connecting.
  static Result<> check(const config::Mirror& config, const config::Cluster& destination);

  Result<> start();
  // Waits for the writes in flight, syncs the group offsets a last time and leaves the group, within half a minute.
  void stop();

  MirrorStatus status() const;  // a recent snapshot; thread-safe
  bool has_ended() const;       // by itself; the status has the outcome

 private:
  class Runner;

  void run();

  const config::Mirror config_;
  const config::Cluster destination_;
  const bool is_once_;
  const std::optional<MergeOptions> merge_;

  mutable std::mutex mutex_;  // guards the next three
  bool is_stopping_ = false;
  MirrorStatus status_;
  std::unique_ptr<Runner> runner_;
  std::thread thread_;
};

using Mirrors = std::list<Mirror>;

}  // namespace proxy
