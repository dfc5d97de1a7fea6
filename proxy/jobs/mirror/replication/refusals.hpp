#pragma once
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/model/remedies.hpp"

namespace proxy {

// Tells a broker that never takes a write from one that refuses it in passing, so no single response stops a
// partition. Apache Kafka refuses the mirror's producer id while two instances race, which a recovery ends. Another
// broker may refuse it always.
class Refusals {
 public:
  enum class Verdict {
    passing,
    stuck,  // a setting or a repair can let the write pass
    lasting,
  };

  // `is_filling`: the error came while markers or padding were written. A gateway that does not allow their APIs
  // closes the connection, but so does a broker that has too many.
  Verdict note(const kafka::Error& error, bool is_filling, Scheduler::Time now);
  Verdict note(const MarkersRefused& refusal);
  // The destination's log has another end than at the last attempt.
  void moved() { count_ = 0; }
  void written(bool is_markers);

  // Why the partition stops at `offset` after this error. A broker that has forgotten a marker refuses the next batch.
  std::string reason(const kafka::Error& error, std::int64_t offset) const;
  std::optional<Remedy> remedy() const;

 private:
  int count_ = 0;  // in a row
  Scheduler::Time began_at_;
  int marker_count_ = 0;       // since markers were last written
  std::string marker_reason_;  // since anything was last written
};

}  // namespace proxy
