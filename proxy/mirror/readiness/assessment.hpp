#pragma once
#include "proxy/mirror/access/access_sync.hpp"
#include "proxy/mirror/readiness/group_comparison.hpp"

// Whether a mirror's topics can be failed over, for all of its instances together. Nothing here writes.
namespace proxy::readiness {

// How long a running mirror gets to copy what the source had when the assessment began.
inline constexpr std::chrono::seconds patience{10};

struct Finding {
  std::string code;  // stable, for scripts
  std::string message;
  std::string remedy = {};
  std::set<std::string> subjects = {};  // topics, partitions, groups or ACLs
};

// Findings that differ only in their subject are merged.
class Findings {
 public:
  void add(const std::string& code, const std::string& subject, const std::string& message,
           const std::string& remedy = {});
  const std::vector<Finding>& all() const { return all_; }

 private:
  std::vector<Finding> all_;
};

struct PartitionLag {
  std::optional<std::int64_t> source_end, destination_end;
  std::optional<std::int64_t> behind_ms;    // the age of the oldest record that is not copied
  std::optional<std::int64_t> reported_at;  // set if `source_end` is from a mirror's report, and not measured

  std::optional<std::int64_t> offsets() const {
    if (!source_end || !destination_end) return std::nullopt;
    return std::max<std::int64_t>(*source_end - *destination_end, 0);
  }
};

struct AssessedTopic {
  std::string destination_name;
  std::string state;                          // the topic record's, or missing, unrecorded, fenced, diverged, blocked
  std::vector<PartitionLag> partitions = {};  // without values if the topic is no copy
};

struct Assessment {
  std::int64_t timestamp = 0;
  bool is_source_reachable = true;
  std::optional<std::size_t> instances;         // of the mirror, if its group could be described
  std::map<std::string, AssessedTopic> topics;  // by source name
  GroupComparison groups;
  AccessDifferences access;
  Findings reasons;  // against a failover
  Findings notes;

  bool is_ready() const { return reasons.all().empty(); }
};

// Requests metadata from one server of the source, independently of any other request.
using Probe = std::function<Async<>(const config::HostPort&)>;

// Both clients must be new. If the source does not respond, the result is what mirrors last reported. Throws
// std::runtime_error if the destination fails or the source refuses the credentials, and std::invalid_argument if each
// topic would be its own copy.
Async<Assessment> assess(const config::Mirror& config, kafka::Client& source, kafka::Client& destination, Probe probe);

}  // namespace proxy::readiness
