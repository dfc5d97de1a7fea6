#pragma once
#include <list>
#include <memory>
#include <mutex>
#include <thread>

#include "proxy/base/result.hpp"
#include "proxy/jobs/copy/model/job.hpp"
#include "proxy/jobs/copy/preflight/first_start.hpp"

namespace proxy {

// Runs a mirror or a merge. One thread runs the job's instance, and another keeps it in its consumer group
// (Membership).
class Runner {
 public:
  // With `is_once` it ends when it has copied what the source had at the start.
  Runner(std::unique_ptr<Job> job, config::Cluster destination, preflight::CheckCopy checks, bool is_once = false);
  ~Runner();
  Runner(const Runner&) = delete;
  Runner& operator=(const Runner&) = delete;

  // Checks the client properties and the files that they name, without connecting.
  static Result<> check(const config::Copy& config, const config::Cluster& destination);

  Result<> start();
  // Waits for the writes in flight, lets the instance finish and leaves the group, within half a minute.
  void stop();

  const config::Copy& configuration() const { return job_->config(); }
  kafka::Target target() const { return job_->target(); }
  MirrorStatus status() const;  // a recent snapshot; thread-safe
  bool has_reversed_topics() const;
  bool has_ended() const;  // by itself; the status has the outcome

 private:
  class Run;

  const std::unique_ptr<Job> job_;
  const config::Cluster destination_;
  const preflight::CheckCopy checks_;  // of a first start
  const bool is_once_;

  mutable std::mutex mutex_;  // guards the status
  MirrorStatus status_;
  std::unique_ptr<Run> run_;
  std::thread thread_;
};

using Runners = std::list<Runner>;

}  // namespace proxy
