#pragma once
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <set>

#include "mapping/state/state.hpp"
#include "proxy/base/result.hpp"

namespace proxy {

// A listener's or a merge's request to have its source in the state store. Any thread may look at it. Dropping it
// withdraws the request, so that a configuration which was never taken registers no region.
class Enrolment {
 public:
  explicit Enrolment(mapping::Source source) : source_(std::move(source)) {}

  const mapping::Source& source() const { return source_; }
  // Nothing until the source is registered or refused.
  std::optional<Result<mapping::SourceIndex>> result() const;
  void decide(Result<mapping::SourceIndex> result);

 private:
  const mapping::Source source_;
  mutable std::mutex mutex_;
  std::optional<Result<mapping::SourceIndex>> result_;
};

// Adds the requested sources to a State, in their order, on its owner thread. A registration is for ever, so a source
// is added only after the whole topic was read once more, and has shown no other region for it.
class Enrolments {
 public:
  Enrolments(mapping::State& state, std::int32_t partitions) : state_(state), partitions_(partitions) {}

  void add(std::weak_ptr<Enrolment> enrolment);
  void at_end(std::int32_t partition) { unread_.erase(partition); }
  // Adds the sources that may be added now. Returns whether any is still to be registered.
  bool advance();
  // Tells those that are registered or refused.
  void announce();
  void refuse_all(const Failure& failure);

 private:
  struct Pending {
    std::weak_ptr<Enrolment> enrolment;
    std::optional<mapping::SourceIndex> index = {};  // once the source is added
    std::optional<Result<mapping::SourceIndex>> result = {};
  };

  mapping::State& state_;
  std::int32_t partitions_;
  std::set<std::int32_t> unread_;  // the partitions that were not read to their end since the last request
  std::list<Pending> pending_;
};

}  // namespace proxy
