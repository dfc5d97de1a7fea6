#include "proxy/jobs/copy/reading/progress.hpp"

#include "codec/frame.hpp"
#include "proxy/jobs/copy/model/invariant.hpp"

namespace proxy {

using namespace std::chrono_literals;
using State = PartitionStatus::State;

PartitionProgress::PartitionProgress(const PartitionLink& link)
    : link_(link), source_end_seen_at_(link.context.scheduler.now()) {
  status_.copy = link.settings->destination_id;
  status_.reached_timestamp = link.context.scheduler.timestamp();
}

Scheduler::Duration PartitionProgress::failing_for() const {
  return failing_since_ ? link_.context.scheduler.now() - *failing_since_ : Scheduler::Duration();
}

Scheduler::Duration PartitionProgress::source_end_age() const {
  return link_.context.scheduler.now() - source_end_seen_at_;
}

void PartitionProgress::recovered(std::int64_t position, const Tail& tail) {
  status_.source_start = tail.source_start;
  status_.source_stable = tail.source_stable_offset;
  if (position < status_.position)
    warn("the destination lost records, which are copied again", status_.position - position);
  if (status_.position < 0 || position < status_.position) {
    const bool has_records = position > link_.settings->initial_offset(link_.name.partition);
    tombstones_complete_at_ =
        has_records ? std::max(tail.timestamp, link_.settings->complete_at) : link_.context.scheduler.timestamp();
    has_record_timestamp_ = tail.timestamp > 0;
    if (has_record_timestamp_) status_.reached_timestamp = tail.timestamp;
    expired_to_ = 0;
  }
  status_.position = position;
}

void PartitionProgress::saw_source_end(std::int64_t high_watermark) {
  status_.source_end = high_watermark;
  source_end_seen_at_ = link_.context.scheduler.now();
  if (status_.lag() != 0) return seen_ends_.add(high_watermark, link_.context.scheduler.timestamp());
  if (std::exchange(next_pace_warning_, Scheduler::Time::min()) != Scheduler::Time::min())
    link_.context.log(log::Level::info, "the partition has caught up, and no longer falls behind",
                      {{"partition", to_string(link_.name)}});
  // A copy that is complete now is not behind by the age of its last record when the next one arrives.
  tombstones_complete_at_ = status_.reached_timestamp = link_.context.scheduler.timestamp();
}

void PartitionProgress::lost_source_end() {
  status_.source_end = -1;
}

void PartitionProgress::fetched(const kafka::Fetched& response) {
  status_.source_start = response.log_start_offset;
  if (status_.has_open_transaction && status_.position >= status_.source_stable &&
      response.last_stable_offset > status_.source_stable)
    status_.stable_at = link_.context.scheduler.timestamp();
  status_.source_stable = response.last_stable_offset;
  status_.has_open_transaction = response.last_stable_offset < response.high_watermark;
  note_awaited_transaction();
  saw_source_end(std::max(response.high_watermark, response.last_stable_offset));
  if (status_.position >= response.last_stable_offset) succeeded();
}

void PartitionProgress::saw_waiting_batch(std::int64_t timestamp) {
  if (has_record_timestamp_) return;
  has_record_timestamp_ = timestamp > 0;
  if (has_record_timestamp_) status_.reached_timestamp = std::min(status_.reached_timestamp, timestamp);
}

void PartitionProgress::sending(const Write& write) {
  is_padding_next_ = false;
  if (write.kind == Write::Kind::records)
    saw_waiting_batch(codec::load<codec::RecordBatchHeader>(write.batch).max_timestamp);
}

void PartitionProgress::written(const Write& write) {
  const auto count = static_cast<std::uint64_t>(write.to - write.from);
  if (write.kind == Write::Kind::padding) return;  // counts once it is deleted
  if (write.kind == Write::Kind::markers) {
    status_.markers += count;
    if (write.is_pipelined) status_.pipelined += count;
  } else {
    const auto header = codec::load<codec::RecordBatchHeader>(write.batch);
    status_.records += static_cast<std::uint64_t>(header.record_count - write.null_records);
    status_.bytes += write.batch.size();
    // A timestamp in the future must not hide later lag.
    const auto timestamp = std::min(header.max_timestamp.value(), link_.context.scheduler.timestamp());
    status_.reached_timestamp = std::max(status_.reached_timestamp, timestamp);
  }
  advanced(write.to);
}

void PartitionProgress::measured(const std::optional<HoleRates>& rates) {
  status_.holes = rates;
  if (!rates) return;
  status_.holes->may_pipeline = link_.context.may_pipeline;
  const auto now = link_.context.scheduler.now();
  if (!rates->falls_behind || now < next_pace_warning_) return;
  next_pace_warning_ = now + 5min;
  link_.context.log(log::Level::warn, describe_excess(*rates) + ". " + excess_remedy(*status_.holes),
                    {{"partition", to_string(link_.name)}});
}

void PartitionProgress::advanced(std::int64_t position) {
  ensure(position >= status_.position, "copying moves a position forward");
  status_.offsets += static_cast<std::uint64_t>(position - status_.position);
  status_.position = position;
  status_.reached_timestamp = std::max(status_.reached_timestamp, seen_ends_.pass(position));
  note_awaited_transaction();
  succeeded();
}

// The last copied record can be much older than the transaction behind it.
void PartitionProgress::note_awaited_transaction() {
  if (!status_.has_open_transaction || status_.position < status_.source_stable) return;
  if (std::exchange(awaited_transaction_, status_.source_stable) != status_.source_stable)
    status_.stable_at = link_.context.scheduler.timestamp();
}

void PartitionProgress::rewound(std::int64_t position) {
  ensure(position >= 0 && position <= status_.position, "a truncation moves a position back");
  status_.position = position;
}

void PartitionProgress::source_deleted_up_to(std::int64_t source_start) {
  const auto from = std::max({status_.position, expired_to_, link_.settings->initial_offset(link_.name.partition)});
  if (source_start <= from) return;
  expired_to_ = source_start;
  if (is_padding_next_) return;
  status_.expired += static_cast<std::uint64_t>(source_start - from);
  warn("the source deleted records before they were copied", source_start - from);
}

bool PartitionProgress::is_too_late_for_tombstones() const {
  return link_.settings->is_source_compacted && tombstones_complete_at_ &&
         link_.context.scheduler.timestamp() - *tombstones_complete_at_ > link_.settings->delete_retention_ms;
}

bool PartitionProgress::met_compaction_gap(std::string_view remedy) {
  if (!is_too_late_for_tombstones()) return false;
  tombstones_complete_at_.reset();
  warn(
      "the copy was behind for longer than delete.retention.ms, so the source may have removed tombstones and deleted "
      "keys may live on in the copy. " +
          std::string(remedy),
      status_.lag().value_or(0));
  return true;
}

void PartitionProgress::succeeded() {
  if (status_.state == State::stopped) return;
  if (status_.state == State::waiting) link_.context.log(log::Level::info, "going on " + to_string(link_.name), {});
  status_.state = State::copying;
  status_.reason.clear();
  status_.is_stuck = false;
  failing_since_.reset();
}

void PartitionProgress::retrying(const std::string& reason) {
  link_.context.log(log::Level::debug, "recovering the position",
                    {{"partition", to_string(link_.name)}, {"reason", reason}});
  if (!failing_since_) failing_since_ = link_.context.scheduler.now();
  if (failing_for() >= 10s) blocked(reason);
}

void PartitionProgress::blocked(const std::string& reason) {
  if (status_.state != State::waiting)
    link_.context.log(log::Level::warn, "waiting " + to_string(link_.name) + ": " + reason, {});
  status_.state = State::waiting;
  status_.reason = reason;
}

void PartitionProgress::stuck(const std::string& reason) {
  if (!std::exchange(status_.is_stuck, true)) status_.state = State::copying;  // so that the new reason is logged
  blocked(reason);
}

void PartitionProgress::stuck(const std::string& reason, const FindingType& type) {
  if (!std::exchange(status_.is_stuck, true))
    link_.context.log(log::Level::warn, "waiting " + to_string(link_.name) + ": " + reason, {{"code", type.code}});
  status_.state = State::waiting;
  status_.reason = reason;
}

void PartitionProgress::stopped(const std::string& reason, std::string remedy) {
  if (status_.state == State::stopped) return;
  status_.state = State::stopped;
  status_.reason = reason;
  status_.remedy = std::move(remedy);
  link_.context.log(log::Level::error, "stopped " + to_string(link_.name) + ": " + status_.explanation(), {});
}

void PartitionProgress::diverged(const std::string& reason, std::string remedy) {
  status_.position = -1;
  stopped(reason, std::move(remedy));
}

void PartitionProgress::warn(std::string_view message, std::int64_t offsets) const {
  link_.context.log(log::Level::warn, message,
                    {{"partition", to_string(link_.name)}, {"offsets", std::to_string(offsets)}});
}

}  // namespace proxy
