#pragma once
#include <boost/container/flat_set.hpp>

#include "proxy/jobs/merge/schemas/framing.hpp"

namespace proxy::schemas {

// Tells whether the records of a partition have schema ids in their headers or values, without a registry.
//
// A producer has one serializer for a topic, so one value without an id spares reading its other batches. Binary values
// can begin like an id by chance. So where other values lack one, the same id has to appear twice.
class IdDetector {
 public:
  // Whole batches of magic 2.
  void inspect(std::span<std::byte> batches);
  bool has_found() const { return is_certain_ || (last_id_ && !has_other_values_); }

 private:
  bool lacks_ids(std::span<const std::byte> batch);

  boost::container::flat_set<std::pair<std::int64_t, std::int16_t>> without_ids_;  // producers and their epochs
  std::optional<Id> last_id_;
  int longs_left_ = 100;
  bool is_certain_ = false, has_other_values_ = false;
};

}  // namespace proxy::schemas
