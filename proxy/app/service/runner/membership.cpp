#include "proxy/app/service/runner/membership.hpp"

#include <algorithm>
#include <cstring>
#include <future>
#include <system_error>
#include <utility>

#include "proxy/base/log.hpp"

namespace proxy {
namespace {

std::atomic<int> still_leaving = 0;

using List = KafkaOwned<rd_kafka_topic_partition_list_t, rd_kafka_topic_partition_list_destroy>;

Membership::Partitions partitions_in(const rd_kafka_topic_partition_list_t& list) {
  Membership::Partitions partitions;
  for (int i = 0; i < list.cnt; ++i) partitions.push_back({list.elems[i].topic, list.elems[i].partition});
  return partitions;
}

}  // namespace

Membership::Membership(const config::Copy& config, const std::string& group, Lease& lease, Calls calls)
    : config_(config), group_(group), lease_(lease), calls_(std::move(calls)) {}

Result<> Membership::start(std::chrono::milliseconds metadata_interval) {
  auto conf = make_conf(config_.source);
  if (!conf) return conf.error();
  set(*conf, "group.id", group_);
  set(*conf, "client.id", std::string(kafka::mirror_member_id));
  set(*conf, "enable.auto.commit", "false");
  set(*conf, "auto.offset.reset", "earliest");
  set(*conf, "partition.assignment.strategy", "cooperative-sticky");
  set(*conf, "topic.metadata.refresh.interval.ms", std::to_string(metadata_interval.count()));
  set(*conf, "session.timeout.ms", std::to_string(config_.session_timeout.count()));
  set(*conf, "heartbeat.interval.ms", std::to_string(config_.session_timeout.count() / 6));
  // With the default, a connection that a gateway has dropped keeps the instance out of its group for a minute.
  if (std::ranges::none_of(config_.source.client, [](const auto& one) { return one.first == "socket.timeout.ms"; }))
    set(*conf, "socket.timeout.ms", "10000");
  rd_kafka_conf_set_opaque(conf->get(), this);
  rd_kafka_conf_set_rebalance_cb(
      conf->get(), [](rd_kafka_t*, rd_kafka_resp_err_t what, rd_kafka_topic_partition_list_t* partitions, void* self) {
        static_cast<Membership*>(self)->rebalance(what, partitions);
      });
  auto consumer = make_client(RD_KAFKA_CONSUMER, std::move(*conf));
  if (!consumer) return consumer.error();
  consumer_ = std::move(*consumer);
  rd_kafka_poll_set_consumer(consumer_.get());
  commits_.reset(rd_kafka_queue_new(consumer_.get()));
  events_.reset(rd_kafka_queue_get_consumer(consumer_.get()));
  thread_ = std::thread([this] { run(); });
  return {};
}

Membership::~Membership() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
    wake();
  }
  if (thread_.joinable()) thread_.join();
}

void Membership::subscribe(std::set<std::string> topics) {
  const std::lock_guard lock(mutex_);
  topics_ = std::move(topics);
  if (topics_ != subscribed_) wake();
}

void Membership::wake() {
  if (events_) rd_kafka_queue_yield(events_.get());
}

void Membership::run() {
  const log::Tag tag(config_.kind(), config_.name);
  using namespace std::chrono_literals;
  auto next_commit = std::chrono::steady_clock::now();
  while (!is_stopping_) {
    subscribe_now();
    // Without the lease, writes wait until a commit's response is seen.
    const auto until_commit =
        std::chrono::ceil<std::chrono::milliseconds>(next_commit - std::chrono::steady_clock::now());
    const auto wait = lease_.holds() ? std::max(until_commit, 0ms) : 100ms;
    const KafkaMessage message(rd_kafka_consumer_poll(consumer_.get(), static_cast<int>(wait.count())));
    if (message && message->err != RD_KAFKA_RESP_ERR_NO_ERROR) {
      const std::string reason = rd_kafka_message_errstr(message.get());
      const bool is_denied = message->err == RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED;
      if (is_denied && reason != problem())
        log::warn("the source denies Read on the group: `check --connect` prints the command that grants it",
                  {{"group", group_}});
      failures_.write(log::Level::debug, "the mirror's group", {{"reason", reason}});
      const std::lock_guard lock(mutex_);
      problem_ = reason;
    }
    take_commits(0);
    if (std::chrono::steady_clock::now() < next_commit && (lease_.era() > 0 || commits_in_flight_ > 0)) continue;
    next_commit = std::chrono::steady_clock::now() + commit_interval * (committed_.size() > 1000 ? 2 : 1);
    if (commits_in_flight_ > 0) continue;
    auto positions = calls_.positions();
    const bool is_renewal_due = !lease_.holds() || Lease::now() - committed_at_ >= config_.session_timeout / 6;
    if (is_renewal_due || positions != committed_) commit(std::move(positions));
  }
  leave();
}

// As rd_kafka_consumer_close(), which waits for the answer to a commit as long as librdkafka sends it again: where the
// source was lost meanwhile, for five minutes.
void Membership::leave() {
  constexpr int poll_ms = 100, polls_max = 50;  // in which nothing comes
  {
    const std::lock_guard lock(mutex_);
    events_.reset();
  }
  KafkaQueue last_calls(rd_kafka_queue_new(consumer_.get()));
  const KafkaError error(rd_kafka_consumer_close_queue(consumer_.get(), last_calls.get()));
  const auto take_calls = [&](int timeout_ms) {  // of rebalance()
    KafkaMessage(rd_kafka_consume_queue(last_calls.get(), timeout_ms));
  };
  const auto is_closed = [](rd_kafka_t* consumer) { return rd_kafka_consumer_closed(consumer) == 1; };
  for (int i = 0; i < polls_max && !error && !is_closed(consumer_.get()); ++i) take_calls(poll_ms);
  take_calls(0);
  lease_.give_up();
  last_calls.reset();
  commits_.reset();
  // rd_kafka_destroy() can hang after a subscribed topic was deleted, so it is waited for only briefly.
  const bool has_left = error || is_closed(consumer_.get());
  const auto destroyed = std::make_shared<std::promise<void>>();
  const auto future = destroyed->get_future();
  ++still_leaving;
  try {
    std::thread([=, pin = consumer_.get_deleter().pin, consumer = consumer_.release()] {
      while (!has_left && !is_closed(consumer)) std::this_thread::sleep_for(std::chrono::seconds(1));
      rd_kafka_destroy(consumer);
      --still_leaving;
      destroyed->set_value();
    }).detach();
    if (has_left) future.wait_for(std::chrono::seconds(3));
  } catch (const std::system_error&) {  // no thread can be had for that: it is left as it is
  }
}

bool Membership::is_any_leaving() {
  return still_leaving > 0;
}

void Membership::subscribe_now() {
  std::set<std::string> topics;
  {
    const std::lock_guard lock(mutex_);
    if (topics_ == subscribed_) return;
    topics = subscribed_ = topics_;
  }
  const List list(rd_kafka_topic_partition_list_new(static_cast<int>(topics.size())));
  for (const auto& topic : topics) rd_kafka_topic_partition_list_add(list.get(), topic.c_str(), RD_KAFKA_PARTITION_UA);
  const auto error =
      topics.empty() ? rd_kafka_unsubscribe(consumer_.get()) : rd_kafka_subscribe(consumer_.get(), list.get());
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR)
    log::error("cannot join the mirror's group", {{"reason", rd_kafka_err2str(error)}});
}

std::string Membership::problem() const {
  const std::lock_guard lock(mutex_);
  return problem_;
}

void Membership::rebalance(rd_kafka_resp_err_t what, rd_kafka_topic_partition_list_t* partitions) {
  const auto changed = partitions_in(*partitions);
  // librdkafka tracks the group's assignment by itself. Giving the consumer none of it saves a fetcher per partition.
  const List none(rd_kafka_topic_partition_list_new(0));
  KafkaError error;
  committed_.clear();
  if (what == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS) {
    {
      const std::lock_guard lock(mutex_);
      problem_.clear();
    }
    error.reset(rd_kafka_incremental_assign(consumer_.get(), none.get()));
    owned_.insert(changed.begin(), changed.end());
    calls_.assigned(changed);
  } else {
    if (rd_kafka_assignment_lost(consumer_.get()) == 1) {
      lease_.give_up();
      calls_.lost();
    }
    const auto last_positions = calls_.revoked(changed);
    const bool may_retry = !is_stopping_ && rd_kafka_assignment_lost(consumer_.get()) == 0;
    if (!commit_now(last_positions) && !(may_retry && commit_now(last_positions))) calls_.uncommitted();
    for (const auto& partition : changed) owned_.erase(partition);
    error.reset(rd_kafka_incremental_unassign(consumer_.get(), none.get()));
  }
  if (error) log::warn("the mirror's group", {{"reason", rd_kafka_error_string(error.get())}});
  if (!changed.empty())
    log::info(what == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS ? "partitions taken over" : "partitions handed over",
              {{"partitions", std::to_string(changed.size())}});
}

// Returns whether the group has accepted the positions within a few seconds.
bool Membership::commit_now(const Positions& positions) {
  constexpr int patience_ms = 1000;
  take_commits(patience_ms);
  if (commits_in_flight_ > 0) return false;
  commit(positions);
  take_commits(patience_ms);
  const auto is_accepted = [this](const auto& entry) {
    return !owned_.contains(entry.first) || committed_.contains(entry.first);
  };
  return commits_in_flight_ == 0 && std::ranges::all_of(positions, is_accepted);
}

// The answer comes to `commits_`.
void Membership::commit(Positions positions) {
  if (commits_in_flight_ > 0) return;
  // A position that is published late must not replace the next owner's commit.
  std::erase_if(positions, [this](const auto& entry) { return !owned_.contains(entry.first); });
  if (positions.empty()) return;
  // A coordinator stores a request as one batch, which may have 1 MB by default.
  constexpr std::size_t request_size_max = 400'000, overhead = 50;
  std::vector<List> lists;
  std::size_t size = 0;
  auto before = committed_.begin();
  for (const auto& [partition, position] : positions) {
    // An unchanged position is left out, except for one that renews the lease.
    while (before != committed_.end() && before->first < partition) ++before;
    if (!lists.empty() && before != committed_.end() && before->first == partition && before->second == position)
      continue;
    if (lists.empty() || size > request_size_max) {
      lists.emplace_back(rd_kafka_topic_partition_list_new(1));
      size = 0;
    }
    auto* one = rd_kafka_topic_partition_list_add(lists.back().get(), partition.topic.c_str(), partition.partition);
    const auto copy = metadata_of(position);
    size += group_.size() + partition.topic.size() + copy.size() + overhead;
    one->offset = position.offset;
    rd_kafka_topic_partition_set_leader_epoch(one, position.leader_epoch);
    one->metadata = strdup(copy.c_str());  // which the list frees
    one->metadata_size = copy.size();
  }
  committed_at_ = Lease::now();
  for (const auto& list : lists)
    if (rd_kafka_commit_queue(consumer_.get(), list.get(), commits_.get(), nullptr, nullptr) ==
        RD_KAFKA_RESP_ERR_NO_ERROR)
      ++commits_in_flight_;
  committed_ = commits_in_flight_ == lists.size() ? std::move(positions) : Positions();
}

void Membership::take_commits(int timeout_ms) {
  while (commits_in_flight_ > 0) {
    const KafkaEvent event(rd_kafka_queue_poll(commits_.get(), timeout_ms));
    if (!event) return;
    --commits_in_flight_;
    auto error = rd_kafka_event_error(event.get());
    const auto* list = rd_kafka_event_topic_partition_list(event.get());
    for (int i = 0; list != nullptr && i < list->cnt; ++i)
      if (list->elems[i].err != RD_KAFKA_RESP_ERR_NO_ERROR)
        committed_.erase({list->elems[i].topic, list->elems[i].partition});
    // Who is no member any more is refused for all; a topic that is gone, or may not be read, for itself alone.
    for (int i = 0; list != nullptr && i < list->cnt; ++i) {
      error = list->elems[i].err;
      if (error == RD_KAFKA_RESP_ERR_NO_ERROR) break;
    }
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) {
      lease_.renew(committed_at_);
    } else {
      committed_.clear();
      failures_.write(log::Level::debug, "positions were not committed", {{"reason", rd_kafka_err2str(error)}});
    }
  }
}

}  // namespace proxy
