#include "proxy/mirror/partition.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <random>
#include <utility>

#include "codec/frame.hpp"
#include "codec/records.hpp"
#include "proxy/base/recent.hpp"

namespace proxy {
namespace {

constexpr std::size_t planned_size_max = 1 << 20;  // bytes of one partition that wait to be sent; one answer more comes
constexpr std::size_t under_way_max = 5;           // batches: as many as brokers remember of a producer
constexpr int refusals_max = 5;
constexpr std::int64_t markers_max = 10'000;  // in a request

std::uint32_t random_number() {
  static thread_local std::mt19937 engine{std::random_device{}()};
  return static_cast<std::uint32_t>(engine());
}

}  // namespace

Partition::Partition(const MirrorContext& context, TopicPartition at_source)
    : context_(context),
      here_(std::move(at_source)),
      there_{context.topic_prefix + here_.topic, here_.partition},
      news_(context.source.executor(), Clock::time_point::max()),
      id_(context.region) {}

void Partition::stop() {
  is_stopping_ = true;
  news_.cancel();
}

asio::awaitable<void> Partition::run() {
  status_.state = PartitionStatus::State::starting;
  status_.reason.clear();
  while (!is_stopping_) {
    std::optional<std::string> trouble;
    bool is_urgent = false, is_over = false;
    try {
      era_ = context_.lease.era();
      co_await take_over();
      while (!context_.lease.holds() && !is_stopping_) co_await wait(std::chrono::milliseconds(20));
      // Others may have written before the lease began.
      if (context_.lease.era() == era_) co_await copy();
    } catch (const LookAgain& again) {
      trouble = again.why;
    } catch (const Blocked& blocked) {
      trouble = blocked.why;
      is_urgent = true;
    } catch (const Stopped& stopped) {
      trouble = stopped.why;
      is_over = true;
    } catch (const std::exception& error) {  // one partition must not end the others, nor the proxy beside them
      trouble = std::string("internal error: ") + error.what();
      is_over = true;
    }
    const auto has_all_answers = [this] {
      return !inbox_ ||
             std::ranges::all_of(inbox_->under_way, [](const auto& batch) { return batch->answer.has_value(); });
    };
    while (!has_all_answers()) co_await news();
    steps_.clear();  // what waits for a partition in trouble must not fill the memory
    inbox_.reset();
    if (!trouble || is_stopping_) continue;
    trouble_at_ = Clock::now();
    if (is_over) {
      if (!is_copy_) status_.position = -1;
      status_.state = PartitionStatus::State::stopped;
      status_.reason = *trouble;
      log::error("stopped " + to_string(here_) + ": " + *trouble, {{"mirror", context_.name}});
      co_return;
    }
    report_trouble(*trouble, is_urgent);
    constexpr std::chrono::milliseconds soon{20}, later{5000}, at_last{1000};
    const auto since = std::chrono::floor<std::chrono::milliseconds>(trouble_at_ - trouble_since_);
    co_await wait(is_urgent ? later : soon * (1 + random_number() % 10) + std::min(since / 20, at_last));
  }
}

asio::awaitable<void> Partition::news() {
  news_.expires_at(Clock::time_point::max());
  co_await news_.async_wait(no_throw);
}

bool Partition::note_destination(const mapping::TopicId& topic) {
  if (topic == status_.copy || is_made_anew_) return false;
  is_made_anew_ = true;
  status_.position = -1;
  news_.cancel();
  return true;
}

asio::awaitable<void> Partition::wait(std::chrono::milliseconds duration) {
  const auto end = Clock::now() + duration;
  while (!is_stopping_ && Clock::now() < end) {
    news_.expires_at(end);
    co_await news_.async_wait(no_throw);
  }
}

// Most of what goes wrong heals within seconds, and is no news.
void Partition::report_trouble(const std::string& why, bool is_urgent) {
  constexpr std::chrono::seconds patience{10};
  log::debug("looking at the destination again",
             {{"mirror", context_.name}, {"partition", to_string(here_)}, {"reason", why}});
  if (trouble_since_ == Clock::time_point()) trouble_since_ = Clock::now();
  if (!is_urgent && Clock::now() - trouble_since_ < patience) return;
  status_.state = PartitionStatus::State::waiting;
  const bool is_new = std::exchange(status_.reason, why) != why;
  if (is_new && !std::exchange(is_reported_, true))
    log::warn("waiting " + to_string(here_) + ": " + why, {{"mirror", context_.name}});
}

void Partition::moved_to(std::int64_t offset) {
  written_at_ = Clock::now();
  status_.position = offset;
  status_.source_end = std::max(status_.source_end, offset);
  is_well();
}

// It got on, or has nothing left to do: a look at the destination alone is no proof of that.
void Partition::is_well() {
  status_.state = PartitionStatus::State::copying;
  status_.reason.clear();
  trouble_since_ = {};
  if (std::exchange(is_reported_, false)) log::milestone("going on " + to_string(here_), {{"mirror", context_.name}});
}

void Partition::check_lease() const {
  if (is_stopping_) throw LookAgain{"it is no longer this instance's"};
  if (!context_.lease.holds() || context_.lease.era() != era_)
    throw LookAgain{"not heard from the group for half of the session's time-out"};
}

void Partition::check(std::int16_t error_code, const std::string& what, const std::string& right,
                      bool is_source) const {
  if (error_code == error::none) return;
  const auto& cluster = is_source ? context_.source : context_.destination;
  const auto& topic = is_source ? here_.topic : there_.topic;
  const auto space = right.find(' ');
  if (error_code == error::topic_authorization_failed || error_code == error::cluster_authorization_failed)
    throw Blocked{fmt::format(
        "{}: {} has no permission for it at the {}: kafka-acls.sh --add --allow-principal {} --operation {} {}", what,
        cluster.access().principal(), is_source ? "source" : "destination", cluster.access().principal(),
        right.substr(0, space), right.ends_with("Cluster") ? "--cluster" : "--topic " + topic)};
  if (error_code == error::unknown_topic_id || error_code == error::inconsistent_topic_id)
    throw LookAgain{fmt::format("topic {} was deleted or made anew", topic)};
  throw LookAgain{what + ": error " + error_text(error_code)};
}

// ---- What is read

asio::awaitable<void> Partition::copy() {
  while (!is_stopping_) {
    check_lease();
    if (is_made_anew_) throw LookAgain{"the topic at the destination was deleted and made anew"};
    while (!inbox_->fetched.empty()) {
      auto answer = std::move(inbox_->fetched.front());
      inbox_->fetched.pop_front();
      take_fetched(std::move(answer));
    }
    co_await take_answers();
    order_more();
    const auto under_way = inbox_->under_way.size();
    if (!steps_.empty()) {
      const bool is_hole = steps_.front().batch.empty();
      if (under_way == 0) co_await look_before_writing();
      // The first one alone: were it refused, a broker that does not know the id would take the second one.
      if (is_hole ? under_way == 0 : under_way < (id_.is_compared() ? under_way_max : 1)) {
        auto step = std::move(steps_.front());
        steps_.pop_front();
        if (!is_hole) {
          append(std::move(step));
        } else {
          // What was read of what comes after it must not fill the memory for so long.
          if (step.to - step.from > markers_max) read_from(step.to);
          co_await write_markers(step.from, step.to);
        }
        continue;
      }
    } else if (under_way == 0) {
      if (refused_) throw Stopped{refused_->reason};
      if (must_look_closer_) {
        co_await look_closer();
        continue;
      }
      if (expired_to_ >= 0) {
        co_await skip_expired(std::exchange(expired_to_, -1));
        continue;
      }
      if (is_at_end_) is_well();
    }
    co_await news();
  }
}

// Answers to what was ordered before find nobody.
void Partition::read_from(std::int64_t offset) {
  inbox_ = std::make_shared<Inbox>();
  steps_.clear();
  planned_size_ = 0;
  planned_to_ = offset;
  refused_.reset();
  expired_to_ = last_epoch_ = -1;
  is_ordered_ = is_at_end_ = must_look_closer_ = false;
}

void Partition::order_more() {
  if (is_ordered_ || refused_ || must_look_closer_ || expired_to_ >= 0 || planned_size_ >= planned_size_max) return;
  is_ordered_ = true;
  auto done = [this, inbox = std::weak_ptr(inbox_)](Fetcher::Answer answer) {
    const auto alive = inbox.lock();  // and so this is, too
    if (!alive) return;
    alive->fetched.push_back(std::move(answer));
    news_.cancel();
  };
  context_.fetcher(source_.node, is_at_end_).order({here_, planned_to_, last_epoch_, source_topic_}, std::move(done));
}

void Partition::take_fetched(Fetcher::Answer answer) {
  is_ordered_ = false;
  if (answer.failure) throw LookAgain{answer.failure->reason};
  const auto& fetched = answer.fetched;
  if (fetched.diverges_from) {
    is_copy_ = false;
    throw Stopped{fmt::format(
        "the source's log was truncated: what was copied from offset {} on is not there any more. Delete the topic at "
        "the destination to copy it anew, or leave it as it is and exclude it",
        *fetched.diverges_from)};
  }
  if (fetched.error_code == error::offset_out_of_range) {
    must_look_closer_ = true;
    return;
  }
  check(fetched.error_code, "Fetch", "Read on Topic", true);
  add_plan(fetched, std::move(answer.owner), answer.was_full);
}

void Partition::add_plan(const FetchedLog& fetched, std::shared_ptr<const void> owner, bool was_full) {
  status_.source_end = std::max(fetched.high_watermark, fetched.last_stable_offset);
  auto plan = make_plan(planned_to_, fetched, std::move(owner), merges_);
  // Nothing, or the beginning of a large batch: perhaps only because others had filled the answer.
  must_look_closer_ = !was_full && plan.to == planned_to_ && !plan.refused && plan.to < fetched.last_stable_offset;
  for (auto& step : plan.steps) {
    planned_size_ += step.batch.size();
    steps_.push_back(std::move(step));
  }
  planned_to_ = plan.to;
  if (plan.last_epoch >= 0) last_epoch_ = plan.last_epoch;
  refused_ = std::move(plan.refused);
  is_at_end_ = planned_to_ >= fetched.last_stable_offset;
}

// Asks for the partition alone, so that the answer says what is there.
asio::awaitable<void> Partition::look_closer() {
  must_look_closer_ = false;
  const FetchOrder order{here_, planned_to_, last_epoch_, source_topic_};
  constexpr std::size_t reserved = 1 << 20;
  co_await context_.budget.reserve(reserved);
  auto told = co_await fetch_alone(*source_.broker, order, Isolation::read_committed);
  context_.budget.release(reserved);
  auto alone = need(std::move(told));
  const auto& fetched = alone.fetched;
  if (fetched.diverges_from) take_fetched({.fetched = fetched});  // stops the partition
  if (fetched.error_code == error::offset_out_of_range) {
    const auto start = co_await source_start();
    if (start > planned_to_) {
      expired_to_ = start;
      co_return;
    }
    co_await doubt_source(planned_to_);
  }
  check(fetched.error_code, "Fetch", "Read on Topic", true);
  doubts_ = 0;
  const auto end = fetched.last_stable_offset;
  const bool is_empty = fetched.records.empty();
  const auto owner = context_.budget.hold(std::move(alone.response));
  add_plan(fetched, owner, false);
  if (!must_look_closer_) co_return;
  must_look_closer_ = false;
  if (!is_empty) throw Stopped{fmt::format("the source's log cannot be read at offset {}", planned_to_)};
  steps_.push_back({planned_to_, end});
  planned_to_ = end;
  last_epoch_ = -1;
  is_at_end_ = true;
}

// ---- What is written

// Who has written nothing for a while may not know that the topic has changed, and the broker would append all the
// same.
asio::awaitable<void> Partition::look_before_writing() {
  constexpr std::chrono::seconds recent{1};
  if (Clock::now() - written_at_ < recent) co_return;
  id_.may_be_forgotten();
  const auto end = co_await log_end();
  if (end != steps_.front().from)
    throw LookAgain{fmt::format("the destination's log ends at offset {}, not at {}", end, steps_.front().from)};
  written_at_ = Clock::now();
  check_lease();
}

void Partition::append(Step step) {
  planned_size_ -= std::min(planned_size_, step.batch.size());
  const auto before = codec::load<codec::RecordBatchHeader>(step.batch);
  auto header = before;
  header.base_offset = 0;
  header.producer_id = id_.producer_id();
  header.producer_epoch = id_.epoch();
  header.base_sequence = id_.take_sequence(header.record_count);
  codec::replace_header(before, header);
  codec::store(step.batch, header);
  const auto batch = std::make_shared<UnderWay>(UnderWay{step.from, step.to, step.batch.size(), step.timestamp});
  inbox_->under_way.push_back(batch);
  context_.appender(destination_.node)
      .order({there_, step.batch}, step.owner, [this, batch, inbox = std::weak_ptr(inbox_)](Appender::Answer answer) {
        batch->answer = std::move(answer);
        if (!inbox.expired()) news_.cancel();
      });
}

asio::awaitable<void> Partition::take_answers() {
  auto& under_way = inbox_->under_way;
  while (!under_way.empty() && under_way.front()->answer) {
    const auto batch = under_way.front();
    under_way.pop_front();
    co_await judge(*batch);
  }
}

asio::awaitable<void> Partition::judge(const UnderWay& batch) {
  if (batch.answer->failure) throw LookAgain{batch.answer->failure->reason};
  const auto& appended = batch.answer->appended;
  switch (appended.error_code) {
    case error::message_too_large:
    case error::record_list_too_large:
      if (std::exchange(merges_, false)) throw LookAgain{"the destination takes no batches of that size"};
      if (++refusals_ > refusals_max)
        throw Blocked{
            fmt::format("the batch at offset {} has {} bytes, more than the destination takes: raise "
                        "max.message.bytes of topic {} there",
                        batch.from, batch.size, there_.topic)};
      break;
    case error::corrupt_message:
    case error::invalid_record:
    case error::invalid_timestamp:
      if (++refusals_ > refusals_max)
        throw Stopped{fmt::format("the destination refuses the batch at offset {}: error {}{}{}", batch.from,
                                  error_text(appended.error_code), appended.message.empty() ? "" : ", ",
                                  appended.message)};
      break;
    default: break;
  }
  check(appended.error_code, fmt::format("the batch at offset {}", batch.from), "Write on Topic");
  if (appended.base_offset < batch.from)
    throw LookAgain{
        fmt::format("the batch at offset {} was taken for the one at {}", batch.from, appended.base_offset)};
  if (appended.base_offset > batch.from) {
    check_lease();  // else it was the next owner
    const auto who = co_await who_wrote(batch.from);
    is_copy_ = false;
    throw Stopped{
        fmt::format("somebody else writes to topic {} at the destination: {}. Offset {} is there at {} now, "
                    "and cannot be moved: keep others from the topic, delete it, and let it be copied anew",
                    there_.topic, who, batch.from, appended.base_offset)};
  }
  id_.was_compared();
  refusals_ = 0;
  status_.records += static_cast<std::uint64_t>(batch.to - batch.from);
  status_.bytes += batch.size;
  status_.copied_timestamp = std::max(status_.copied_timestamp, batch.timestamp);
  moved_to(batch.to);
}

asio::awaitable<void> Partition::write_markers(std::int64_t from, std::int64_t to) {
  while (from < to) {
    const auto count = static_cast<std::int32_t>(std::min(to - from, markers_max));
    check_lease();
    const std::function<void()> check_now = [this] { check_lease(); };
    const auto markers = id_.take_markers(from, count, random_number());
    if (!markers) {
      co_await wait(std::chrono::seconds(2));
      throw LookAgain{fmt::format("too many takeovers at offset {}", from)};
    }
    const auto code = need(co_await proxy::write_markers(*destination_.broker, there_, *markers, check_now));
    check(code, fmt::format("markers at offset {}, where the source has no record", from), "Alter on Cluster");
    const auto end = co_await log_end();
    from += count;
    if (end < from) throw LookAgain{fmt::format("markers were written up to offset {} instead of {}", end, from)};
    if (end > from) {
      check_lease();
      const auto who = co_await who_wrote(from);
      is_copy_ = false;
      throw Stopped{
          fmt::format("somebody else writes to topic {} at the destination: {}. Keep others from the topic, "
                      "delete it, and let it be copied anew",
                      there_.topic, who)};
    }
    id_.markers_written(end);
    status_.markers += static_cast<std::uint64_t>(count);
    moved_to(from);
  }
}

// The source has deleted what is before `to`.
asio::awaitable<void> Partition::skip_expired(std::int64_t to) {
  constexpr std::int64_t records_max = 100'000;  // in a batch, which has 150 KB then
  auto from = planned_to_;
  last_epoch_ = -1;
  const auto start = need(co_await ask_log_start(*destination_.broker, there_));
  check(start.error_code, "where the log begins", "Describe on Topic");
  if (from > start.offset) {
    // Somebody may read here: null records, even for a moment, would be seen.
    status_.expired += static_cast<std::uint64_t>(to - from);
    log::warn("the source deleted records before they were copied",
              {{"mirror", context_.name}, {"partition", to_string(here_)}, {"offsets", std::to_string(to - from)}});
    co_await write_markers(from, to);
    planned_to_ = to;
    co_return;
  }
  // Deletes nothing, and tells whether it may.
  const auto code = need(co_await delete_records(*destination_.broker, there_, start.offset));
  check(code, fmt::format("beginning at offset {}, as the source does", to), "Delete on Topic");
  while (from < to) {
    check_lease();
    const auto count = static_cast<std::int32_t>(std::min(to - from, records_max));
    const auto owner = std::make_shared<std::vector<std::byte>>(make_filler(count));
    append({from, from + count, *owner, owner, 0});
    while (!inbox_->under_way.empty()) {
      if (!inbox_->under_way.front()->answer) co_await news();
      co_await take_answers();
    }
    status_.records -= static_cast<std::uint64_t>(count);
    from += count;
  }
  const auto deleted = need(co_await delete_records(*destination_.broker, there_, to));
  check(deleted, "deleting records", "Delete on Topic");
  planned_to_ = to;
}

}  // namespace proxy
