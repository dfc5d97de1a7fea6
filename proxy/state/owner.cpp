#include "proxy/state/owner.hpp"

#include <algorithm>

#include "proxy/base/clock.hpp"
#include "proxy/state/refusal.hpp"
#include "proxy/state/reservation_watch.hpp"
#include "proxy/state/topic/settings.hpp"

namespace proxy {
namespace {

constexpr int records_at_a_time = 1000;
constexpr std::chrono::seconds report_interval{1};
constexpr std::chrono::seconds patience_interval{10};  // between two lines about a start that takes long
constexpr std::chrono::seconds slow{1};                // a write that takes longer is worth a line

template <typename Duration>
std::string in_milliseconds(Duration duration) {
  return std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(duration).count());
}

}  // namespace

Result<> StateOwner::open() {
  StateReader::Events events;
  events.record = [this](auto partition, auto offset, auto key, auto value) {
    on_record(partition, offset, key, value);
  };
  events.end = [this](auto partition) { on_end(partition); };
  events.error = [this](auto partition, auto offset, auto error, const auto& text) {
    on_read_error(partition, offset, error, text);
  };
  events.lost = [this](auto partition) { on_lost(partition); };
  events.deleted = [this](auto partition, auto first) { on_deleted(partition, first); };
  events.gone = [this] {
    fail(
        failure("the state topic '{}' was deleted: what was read from it is no longer valid. Restore its backup with "
                "{}, and then restart mirrorpid",
                config_.topic, advice_.restore_command()));
  };
  auto reader = StateReader::make(destination_, config_, wake_, std::move(events));
  if (!reader) return reader.error();
  reader_ = std::move(*reader);
  policy_.emplace(reader_->client(), config_.topic);
  auto writer =
      StateWriter::make(destination_, config_, wake_, [this](auto id, auto result) { on_written(id, result); });
  if (!writer) return writer.error();
  writer_ = std::move(*writer);
  return {};
}

Result<> StateOwner::run(const std::atomic<bool>& is_stopping) {
  begin_ = Clock::now();
  next_patience_ = begin_ + patience_interval;
  if (auto opened = open(); !opened) return opened;
  std::jthread watch;
  if (config_.topic == state_topic::usual_name && !was_reserved_)
    watch = watch_for_reservation(destination_, advice_.move());
  state_.start();
  for (auto& enrolment : calls_.take_enrolments()) enrolments_.add(std::move(enrolment));
  while (!is_stopping && result_) {
    carry_out();
    const bool has_more = reader_->poll(records_at_a_time);
    look_at_writer(writer_->poll());
    look_at_problems();
    look_at_enrolments();
    for (const auto& identity : calls_.take_requests()) state_.work_on(identity, now());
    if (now() >= state_.next_tick()) state_.tick(now());
    carry_out();
    take_finished();
    look_at_policy();
    if (Clock::now() >= next_report_) report();
    if (has_more) continue;
    const auto until_tick = std::max(state_.next_tick() - now(), mapping::Duration::zero());
    wake_.wait(std::min<mapping::Duration>(until_tick, report_interval));
  }
  writer_->give_up(RD_KAFKA_RESP_ERR__DESTROY);
  return result_;
}

// What was served until now was right; from here on nothing is known.
void StateOwner::fail(Failure failure) {
  state_.close();
  if (result_) result_ = std::move(failure);
}

// ---- What is read

void StateOwner::on_record(std::int32_t partition, std::int64_t offset, mapping::ByteView key,
                           std::optional<mapping::ByteView> value) {
  ++status_.records_read;
  const auto applied = state_.apply(partition, offset, key, value, now());
  if (applied.kind == mapping::Applied::Kind::applied || applied.kind == mapping::Applied::Kind::skipped) return;
  const bool is_undecodable = applied.kind == mapping::Applied::Kind::undecodable;
  if (is_undecodable && !is_started_)
    return fail(failure(
        "the record at offset {} of partition {} of the state topic '{}' cannot be decoded ({}): a newer mirrorpid "
        "wrote it, then run that version everywhere; or something else did, then keep it from this topic (ACLs) and "
        "give mirrorpid one of its own with `state.topic`",
        offset, partition, config_.topic, applied.reason));
  refused_records_.write(is_undecodable ? log::Level::error : log::Level::warn,
                         is_undecodable ? "cannot decode a record of the state topic: no new salts are assigned in "
                                          "its partition; run the newest mirrorpid everywhere"
                                        : "ignoring a record of the state topic",
                         {{"topic", config_.topic},
                          {"partition", std::to_string(partition)},
                          {"offset", std::to_string(offset)},
                          {"reason", applied.reason}});
}

void StateOwner::on_read_error(std::int32_t partition, std::int64_t offset, rd_kafka_resp_err_t error,
                               const std::string& text) {
  if (partition < 0) {  // a connection; one that is lost is made again
    const bool matters = error == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN || login_refusal_of(error, text);
    if (!matters) return log::debug("consumer of the state topic", {{"reason", text}});
  } else if (!is_started_) {
    if (auto refused = refusal_of(StateOperation::read, error, config_.topic)) return fail(std::move(*refused));
    if (error == RD_KAFKA_RESP_ERR__BAD_MSG)
      return fail(
          failure("partition {} of the state topic '{}' cannot be read at offset {} ({}): what stands there is "
                  "damaged; let the leader restore it from another replica",
                  partition, config_.topic, offset, text));
  }
  last_read_error_ = text;
  read_errors_.write(log::Level::warn, "cannot read the state topic; retrying",
                     {{"topic", config_.topic}, {"partition", std::to_string(partition)}, {"reason", text}});
}

void StateOwner::on_lost(std::int32_t partition) {
  fail(failure(
      "partition {} of the state topic '{}' is shorter than what was read of it: the topic was recreated, or a "
      "leader was elected that lacked records. What was read from it is no longer valid: restart every mirrorpid",
      partition, config_.topic));
}

void StateOwner::on_deleted(std::int32_t partition, std::int64_t first) {
  auto lost = failure(
      "partition {} of the state topic '{}' begins at offset {}: records were deleted from it, and nobody can tell any "
      "more which producer ids are in use. Stop every mirrorpid and all copying tools, and restore a backup with {}",
      partition, config_.topic, first, advice_.restore_command());
  lost.cause = FailureCause::needs_restore;
  // Brokers that were upgraded since the start may keep their own records in the topic.
  if (!is_started_ && !was_reserved_) lost.reason += ", or start over with " + advice_.delete_command(config_.topic);
  if (!is_started_) return fail(std::move(lost));
  hold_salts();
  if (!std::exchange(has_lost_records_, true))
    log::error("no new salts are assigned, and no mirrorpid can start: " + lost.reason);
}

void StateOwner::on_end(std::int32_t partition) {
  if (unchecked_.erase(partition) != 0 && unchecked_.empty() && is_compacted_ && !has_lost_records_) {
    status_.is_durable = true;
    state_.set_durable(true);
    log::info("the state topic is compacted again and has lost nothing; salts are assigned again",
              {{"topic", config_.topic}});
  }
  state_.at_end(partition, now());
  enrolments_.at_end(partition);
}

// ---- What is written

void StateOwner::on_written(std::uint64_t id, rd_kafka_resp_err_t error) {
  ++status_.writes;
  if (error == RD_KAFKA_RESP_ERR_NO_ERROR) {
    status_.obstacle.clear();
    if (std::exchange(is_failing_, false))
      log::info("writing to the state topic works again", {{"topic", config_.topic}});
    return state_.acknowledged(id, now());
  }
  ++status_.writes_failed;
  state_.failed(id, now());
  if (error == RD_KAFKA_RESP_ERR__DESTROY) return;
  is_failing_ = true;
  const auto refused = refusal_of_write(error);
  // The commands get a line of their own, because the log shortens a long field.
  if (refused && refused->cause == FailureCause::needs_restore &&
      std::exchange(status_.obstacle, refused->reason) != refused->reason)
    log::error(refused->reason);
  write_errors_.write(log::Level::error,
                      "cannot write to the state topic; producers that need a salt are told to retry",
                      {{"topic", config_.topic}, {"reason", refused ? refused->reason : rd_kafka_err2str(error)}});
  look_at_writer(error);
}

std::optional<Failure> StateOwner::refusal_of_write(rd_kafka_resp_err_t error) const {
  if (lock_) return lock_;
  if (error == RD_KAFKA_RESP_ERR_TOPIC_EXCEPTION && config_.topic == state_topic::usual_name)
    return Failure{advice_.move(), FailureCause::needs_restore};
  return refusal_of(StateOperation::write, error, config_.topic);
}

// Also before anything is to be written: that it may not be is better said at the start.
void StateOwner::look_at_writer(rd_kafka_resp_err_t error) {
  if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return;
  auto refused = refusal_of_write(error);
  if (refused && is_started_) enrolments_.refuse_all(*refused);
  if (refused && !is_started_) fail(std::move(*refused));
}

void StateOwner::carry_out() {
  for (const auto& command : state_.take_commands()) {
    const auto* write = std::get_if<mapping::Write>(&command);
    if (write == nullptr)
      reader_->read_to_end(std::get<mapping::ReadToEnd>(command).log_partition);
    else if (lock_)  // brokers that were rolled back would take it
      on_written(write->id, RD_KAFKA_RESP_ERR_TOPIC_EXCEPTION);
    else
      writer_->write(*write);
  }
}

void StateOwner::take_finished() {
  for (const auto& [identity, outcome] : state_.take_finished()) {
    ++status_.works_by_outcome[static_cast<std::size_t>(outcome)];
    if (outcome == mapping::Outcome::mapped) continue;
    unserved_.write(log::Level::warn, "a producer has no salt",
                    {{"reason", std::string(describe(outcome))},
                     {"source", state_.cluster_id(identity.source)},
                     {"topic_id", identity.topic_id.text()},
                     {"partition", std::to_string(identity.partition)},
                     {"producer_id", std::to_string(identity.pid.value)}});
  }
}

// ---- How it is going

void StateOwner::look_at_problems() {
  const auto& problems = state_.problems();
  if (problems_said_ == problems.size()) return;
  if (!is_started_) return fail({problems.front()});
  // The same in most partitions.
  log::error("the state topic and the configuration do not agree", {{"reason", problems[problems_said_]}});
  problems_said_ = problems.size();
}

void StateOwner::look_at_policy() {
  const auto configs = policy_->poll();
  // librdkafka does not report a missing topic to a reader that is less than 30 s old.
  if (configs && configs->error == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART) reader_->doubt_topic();
  if (!configs || configs->error != RD_KAFKA_RESP_ERR_NO_ERROR) return;
  if (!lock_) lock_ = refusal_of_lock(*configs, config_.topic, advice_);
  if (lock_) status_.obstacle = lock_->reason;
  const auto refused = lock_ ? lock_
                             : refusal_of_policy(configs->value("cleanup.policy"), config_.topic,
                                                 destination_.bootstrap_servers.front());
  if (is_compacted_ == !refused) return;
  is_compacted_ = !refused;
  if (refused) {
    hold_salts();
    log::error("no new salts are assigned, and producers that need one are told to retry: " + refused->reason);
  } else {
    for (std::int32_t partition = 0; partition < config_.partitions; ++partition) unchecked_.insert(partition);
    state_.start();
  }
}

// What would be written now might be deleted, and the id given to somebody else. Who has one keeps it.
void StateOwner::hold_salts() {
  status_.is_durable = false;
  state_.set_durable(false);
}

// Nobody is enrolled to a store that may still fail to start.
void StateOwner::look_at_enrolments() {
  if (!result_) return;
  for (auto& enrolment : calls_.take_enrolments()) enrolments_.add(std::move(enrolment));
  const bool is_registering = enrolments_.advance();
  if (!is_started_) look_at_start(is_registering);
  if (is_started_) enrolments_.announce();
}

void StateOwner::look_at_start(bool is_registering) {
  const auto at = Clock::now();
  if (state_.is_ready() && !is_registering) {
    is_started_ = true;
    log::info("state topic loaded", {{"topic", config_.topic},
                                     {"records", std::to_string(status_.records_read)},
                                     {"salted", std::to_string(state_.counts().salts)},
                                     {"milliseconds", in_milliseconds(at - begin_)}});
    report();
  } else if (at >= next_patience_) {
    next_patience_ = at + patience_interval;
    log::warn("still loading the state topic; accepting no connections until it is loaded",
              {{"topic", config_.topic},
               {"records", std::to_string(status_.records_read)},
               {"seconds", std::to_string(std::chrono::floor<std::chrono::seconds>(at - begin_).count())},
               {"writes_under_way", std::to_string(writer_->under_way())},
               {"last_error", last_read_error_}});
  }
}

void StateOwner::report() {
  const auto at = Clock::now();
  next_report_ = at + report_interval;
  const auto oldest = writer_->oldest(at);
  if (oldest > slow && !std::exchange(is_slow_, true))
    log::warn("writes to the state topic are slow; producers that need a salt are told to retry",
              {{"topic", config_.topic},
               {"writes", std::to_string(writer_->under_way())},
               {"milliseconds", in_milliseconds(oldest)}});
  if (oldest <= slow) is_slow_ = false;
  const auto before = status_.counts;
  status_.counts = state_.counts();
  status_.is_ready = is_started_;
  status_.writes_under_way = writer_->under_way();
  status_.oldest_write = std::chrono::duration_cast<std::chrono::milliseconds>(oldest);
  if (status_.counts.lost_claims != before.lost_claims)
    log::info("lost claims to other mirrorpids; trying other salts",
              {{"claims", std::to_string(status_.counts.lost_claims - before.lost_claims)}});
  if (status_.counts.two_salts != before.two_salts)
    log::error("a producer in use got a different salt",
               {{"producers", std::to_string(status_.counts.two_salts - before.two_salts)}});
  if (status_.counts.slot_conflicts != before.slot_conflicts)
    log::error("two producers got the same id; the later one is not served",
               {{"producers", std::to_string(status_.counts.slot_conflicts - before.slot_conflicts)}});
  calls_.report(status_);
}

}  // namespace proxy
