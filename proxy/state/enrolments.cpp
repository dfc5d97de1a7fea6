#include "proxy/state/enrolments.hpp"

#include <algorithm>

namespace proxy {

std::optional<Result<mapping::SourceIndex>> Enrolment::result() const {
  const std::lock_guard lock(mutex_);
  return result_;
}

void Enrolment::decide(Result<mapping::SourceIndex> result) {
  const std::lock_guard lock(mutex_);
  if (!result_) result_ = std::move(result);
}

void Enrolments::add(std::weak_ptr<Enrolment> enrolment) {
  pending_.push_back({std::move(enrolment)});
  for (std::int32_t partition = 0; partition < partitions_; ++partition) unread_.insert(partition);
  state_.start();
}

bool Enrolments::advance() {
  std::erase_if(pending_, [](const Pending& one) { return one.enrolment.expired(); });
  for (auto& one : pending_) {
    const auto enrolment = one.enrolment.lock();
    if (!enrolment || one.result) continue;
    // A source that the topic has already needs no new reading, and so works while a partition is offline.
    if (const auto known = state_.index_of(enrolment->source().cluster_id);
        !one.index && (!known || !state_.is_registered(*known)) && !unread_.empty())
      continue;
    if (auto problem = state_.region_problem(enrolment->source()); !problem.empty()) {
      one.result = Failure{std::move(problem)};
      continue;
    }
    if (!one.index) one.index = state_.add_source(enrolment->source());
    if (state_.is_registered(*one.index)) one.result = *one.index;
  }
  return std::ranges::any_of(pending_, [](const Pending& one) { return !one.result; });
}

void Enrolments::announce() {
  std::erase_if(pending_, [](const Pending& one) {
    if (const auto enrolment = one.enrolment.lock(); enrolment && one.result) enrolment->decide(*one.result);
    return one.result.has_value();
  });
}

void Enrolments::refuse_all(const Failure& failure) {
  for (auto& one : pending_) one.result = failure;
  announce();
}

}  // namespace proxy
