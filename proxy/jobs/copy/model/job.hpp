#pragma once
#include "config/types/copy.hpp"
#include "proxy/base/record_budget.hpp"
#include "proxy/jobs/copy/model/instance.hpp"
#include "proxy/jobs/copy/model/selection.hpp"
#include "proxy/kafka/client/client.hpp"

namespace proxy {

// Begins the default groups of mirrors and merges.
inline constexpr std::string_view mirror_group_prefix = "mirrorpid-";

// A mirror or a merge, as the Runner sees it. The runner connects, joins the group, and starts an instance.
class Job {
 public:
  // What an instance works with. The clients outlive it.
  struct Setting {
    kafka::Client& source;
    kafka::Client& destination;
    // Returns nothing while the instance may not write. Otherwise a number that changes whenever the lease has lapsed.
    std::function<std::optional<std::uint64_t>()> lease;
    Instance::Subscribe subscribe;
    bool is_once;
    RecordBudget::Account* searches = nullptr;  // of RecordBudget::of_searches()
  };

  virtual ~Job() = default;

  // On any thread.
  virtual const config::Copy& config() const = 0;
  // The log line that says that the job has begun.
  virtual const char* activity() const = 0;
  // Whether the destination's addresses must be those of Kafka brokers, of a listener of the proxy, or may be either.
  virtual kafka::Target target() const { return kafka::Target::brokers; }
  // How many bytes of the process's RecordBudget a byte from the source can come to need. 0: the job has no part in it.
  virtual std::size_t copies_of_a_record() const { return 0; }

  // The `cluster_id` that such a listener must have. The reference follows the metadata.
  virtual const std::string& source_id(const kafka::Metadata& source) const { return source.cluster_id; }
  // One attempt to reach both clusters, without changing them. After any error but FatalError, the runner may try
  // again.
  virtual Async<> connect(kafka::Client& source, kafka::Client& destination) = 0;
  // The rest of that attempt, which may create topics.
  virtual Async<> prepare(kafka::Client& /*source*/, kafka::Client& /*destination*/) { co_return; }
  // After a failed attempt: the status of a job that needs its source no more.
  virtual Async<std::optional<MirrorStatus>> retired_status(kafka::Client&) { co_return std::nullopt; }
  // The work that must go on while the source does not respond. It runs from before connect() until it is cancelled.
  virtual Async<> tend_destination(kafka::Client&) { co_return; }

  // The instances' consumer group at the source.
  virtual std::string group(const std::string& destination_id) const = 0;
  // Within which time that group assigns new partitions.
  virtual std::chrono::milliseconds assignment_interval(const kafka::Metadata& source) const {
    return metadata_interval(source);
  }
  // How old the published status may be while there is nothing to copy.
  virtual std::chrono::milliseconds idle_status_interval() const { return {}; }
  // Once, after prepare() has succeeded.
  virtual std::unique_ptr<Instance> start(Setting setting) = 0;

  // The error if the job is stopped before it has an instance. Empty: nothing is left undone.
  virtual std::string unstarted_problem() const { return ""; }
  // The warning if the group refuses the last commit of revoked partitions. Empty: their next owner does not need it.
  virtual std::string handover_problem() const { return ""; }
};

}  // namespace proxy
