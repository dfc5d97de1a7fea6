#include "proxy/jobs/mirror/replication/refusals.hpp"

#include <fmt/format.h>
#include "proxy/jobs/copy/model/errors.hpp"

namespace proxy {
namespace {

Refusals::Verdict verdict_if_repeated(const kafka::Error& error, bool is_filling) {
  using enum Refusals::Verdict;
  using kafka::Code;
  switch (error.code()) {
    case Code::unknown_server_error:
    case Code::unsupported_for_message_format:
    case Code::invalid_timestamp:
    case Code::message_too_large:
    case Code::record_list_too_large: return stuck;
    case Code::out_of_order_sequence_number:
    case Code::duplicate_sequence_number:
    case Code::invalid_producer_epoch:
    case Code::invalid_txn_state:
    case Code::invalid_producer_id_mapping:
    case Code::transaction_coordinator_fenced:
    case Code::unknown_producer_id: return lasting;
    case Code::no_response: return is_filling ? stuck : passing;
    default: return error.is_unsupported() ? lasting : passing;
  }
}

}  // namespace

Refusals::Verdict Refusals::note(const kafka::Error& error, bool is_filling, Scheduler::Time now) {
  constexpr int count_min = 20;
  constexpr std::chrono::seconds duration_min{30};
  const auto verdict = verdict_if_repeated(error, is_filling);
  if (count_ == 0) began_at_ = now;
  count_ = verdict == Verdict::passing ? 0 : std::min(count_ + 1, count_min);
  return count_ == count_min && now >= began_at_ + duration_min ? verdict : Verdict::passing;
}

Refusals::Verdict Refusals::note(const MarkersRefused& refusal) {
  constexpr int count_min = 5;
  marker_reason_ = refusal.what();
  return ++marker_count_ >= count_min ? Verdict::lasting : Verdict::passing;
}

void Refusals::written(bool is_markers) {
  count_ = 0;
  marker_reason_.clear();
  if (is_markers) marker_count_ = 0;
}

std::string Refusals::reason(const kafka::Error& error, std::int64_t offset) const {
  if (!marker_reason_.empty()) return marker_reason_;
  return fmt::format("every attempt to copy offset {} was refused ({})", offset, error.what());
}

std::optional<Remedy> Refusals::remedy() const {
  return marker_reason_.empty() ? std::optional(remedies::try_destination) : std::nullopt;
}

}  // namespace proxy
