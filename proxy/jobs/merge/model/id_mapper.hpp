#pragma once
#include "mapping/state/state.hpp"
#include "proxy/base/scheduler.hpp"
#include "proxy/jobs/copy/model/status.hpp"
#include "proxy/state/topic/natural_source.hpp"

namespace proxy {

// The proxy's mapping of one source's producer IDs, for a merge that writes to the destination without a listener.
class IdMapper {
 public:
  virtual ~IdMapper() = default;

  // Waits until IDs can be mapped. Throws RetriableError if that takes long, and BlockedError if an operator must act.
  virtual Async<> load(Scheduler& scheduler) = 0;
  // Stores a salt first, if the producer needs one in that partition. Throws RetriableError if that takes too long.
  virtual Async<mapping::ProducerId> map(Scheduler& scheduler, mapping::TopicId topic, std::int32_t partition,
                                         mapping::ProducerId id) = 0;
  // After load().
  virtual MappingStatus status() const = 0;
};

using MakeMapper = std::function<std::unique_ptr<IdMapper>(const std::string& source_id)>;

}  // namespace proxy
