#include "proxy/state/setup.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "proxy/base/log.hpp"
#include "proxy/base/number.hpp"
#include "proxy/kafka/clusters/wire/transport.hpp"
#include "proxy/state/configs.hpp"
#include "proxy/state/refusal.hpp"
#include "proxy/state/topic/creation.hpp"
#include "proxy/state/topic/settings.hpp"
#include "proxy/state/topic/survey.hpp"

namespace proxy {
namespace {

using Attempt = StateTopicSetup::Attempt;

constexpr std::chrono::milliseconds slice{500};  // of a wait that cannot be interrupted
constexpr int metadata_attempts = 10;
constexpr int request_timeout_ms = 10'000;
constexpr std::chrono::seconds spread_time{10};  // in which all brokers know a new topic

Async<> wait_until_done(Scheduler& scheduler, const Async<state_topic::Location>& task,
                        const std::atomic<bool>& is_stopping) {
  while (!task.is_done() && !is_stopping) co_await scheduler.sleep(std::chrono::milliseconds(5));
}

Attempt judge(StateOperation operation, rd_kafka_resp_err_t error, const std::string& topic, const char* text) {
  if (auto refused = refusal_of(operation, error, topic)) return {Attempt::Kind::refused, std::move(refused->reason)};
  return {Attempt::Kind::again, text ? text : rd_kafka_err2str(error)};
}

}  // namespace

Attempt StateTopicSetup::prepare(Use use, const std::atomic<bool>& is_stopping) {
  if (!client_) {
    auto conf = make_conf(destination_);
    if (!conf) return {Attempt::Kind::refused, conf.error().reason};
    rd_kafka_conf_set_opaque(conf->get(), this);
    rd_kafka_conf_set_error_cb(conf->get(), [](rd_kafka_t*, int code, const char* text, void* self) {
      auto& topic = *static_cast<StateTopicSetup*>(self);
      if (auto refused = login_refusal_of(static_cast<rd_kafka_resp_err_t>(code), text))
        topic.login_failure_ = std::move(refused->reason);
    });
    // A consumer: the metadata requests of a producer may create topics.
    auto client = make_client(RD_KAFKA_CONSUMER, std::move(*conf));
    if (!client) return {Attempt::Kind::refused, client.error().reason};
    client_ = std::move(*client);
  }
  auto outcome = locate(is_stopping);
  if (outcome.kind == Attempt::Kind::done) outcome = look(use, is_stopping);
  if (outcome.kind == Attempt::Kind::done && location_.must_move()) log::warn(advice_.move());
  // A new client begins at the bootstrap servers again, and has forgotten that the topic was missing.
  if (outcome.kind == Attempt::Kind::again) client_.reset();
  const bool is_new = made_ && std::chrono::steady_clock::now() < *made_ + spread_time;
  if (outcome.kind == Attempt::Kind::again && is_new) outcome.kind = Attempt::Kind::made;
  return outcome;
}

Attempt StateTopicSetup::not_yet(std::string reason) {
  rd_kafka_poll(client_.get(), 0);
  if (login_failure_.empty()) return {Attempt::Kind::again, std::move(reason)};
  return {Attempt::Kind::refused, login_failure_};
}

Attempt StateTopicSetup::fetch_metadata(Metadata& metadata, const std::atomic<bool>& is_stopping) {
  const KafkaTopic topic(rd_kafka_topic_new(client_.get(), location_.name.c_str(), nullptr));
  auto error = RD_KAFKA_RESP_ERR__TIMED_OUT;
  for (int i = 0; i < metadata_attempts && error != RD_KAFKA_RESP_ERR_NO_ERROR; ++i) {
    if (is_stopping) return {Attempt::Kind::again, "stopped"};
    const rd_kafka_metadata_t* found = nullptr;
    const auto timeout = i < 4 || !login_failure_.empty() ? slice : 3 * slice;  // a round trip can outlast one slice
    error = rd_kafka_metadata(client_.get(), 0, topic.get(), &found, static_cast<int>(timeout.count()));
    metadata.reset(found);
    rd_kafka_poll(client_.get(), 0);
  }
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) return not_yet(rd_kafka_err2str(error));
  login_failure_.clear();  // one broker let us in
  return {Attempt::Kind::done, {}};
}

// librdkafka can neither ask each broker nor tell whether a missing topic is internal, so this takes the other client.
Attempt StateTopicSetup::locate(const std::atomic<bool>& is_stopping) {
  if (config_.topic != state_topic::usual_name || made_) return {Attempt::Kind::done, {}};
  // A failed connection or login is reported in the same words with any name.
  Metadata metadata;
  if (auto fetched = fetch_metadata(metadata, is_stopping); fetched.kind != Attempt::Kind::done) return fetched;
  try {
    EventLoop loop;
    kafka::WireClient client(loop, destination_, "destination");
    auto located = state_topic::locate(client, config_.topic);
    loop.run(wait_until_done(loop, located, is_stopping));
    if (!located.is_done()) return {Attempt::Kind::again, "stopped"};
    location_ = located.result();
  } catch (const kafka::Error& error) {
    // Settings and old brokers that only librdkafka supports keep the usual name. check_configs() still finds a lock.
    if (error.code() == kafka::Code::invalid_config || error.code() == kafka::Code::unsupported_api)
      return {Attempt::Kind::done, {}};
    return {error.is_retriable() ? Attempt::Kind::again : Attempt::Kind::refused, error.what()};
  }
  if (location_.obstacle == state_topic::Obstacle::none) return {Attempt::Kind::done, {}};
  if (location_.obstacle == state_topic::Obstacle::upgrading) return {Attempt::Kind::again, advice_.about(location_)};
  return {Attempt::Kind::refused, advice_.about(location_), FailureCause::needs_restore};
}

Attempt StateTopicSetup::look(Use use, const std::atomic<bool>& is_stopping) {
  Metadata metadata;
  if (auto fetched = fetch_metadata(metadata, is_stopping); fetched.kind != Attempt::Kind::done) return fetched;
  if (metadata->topic_cnt != 1) return not_yet("the answer is about another topic");
  const auto& found = metadata->topics[0];
  if (found.err == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART) {
    if (made_) return not_yet("the topic was created and is not known to all brokers yet");
    if (use == Use::read)
      return {
          Attempt::Kind::refused,
          fmt::format("the destination has no topic '{}': no mirrorpid has been started with it, or `state.topic` "
                      "is another one there. If it was deleted, restore its backup before you start a merge or proxy",
                      location_.name)};
    return create(metadata->broker_cnt, is_stopping);
  }
  if (found.err != RD_KAFKA_RESP_ERR_NO_ERROR && found.err != RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE)
    return judge(StateOperation::describe, found.err, location_.name, nullptr);
  partitions_ = found.partition_cnt;
  copies_ = std::numeric_limits<int>::max();
  for (int i = 0; i < found.partition_cnt; ++i) copies_ = std::min(copies_, found.partitions[i].replica_cnt);
  if (use == Use::serve && partitions_ != config_.partitions)
    return {
        Attempt::Kind::refused,
        fmt::format("the state topic '{}' has {} partitions and `state.partitions` says {}: the number must never "
                    "change. If partitions were added, use another `state.topic`; if not, set `state.partitions: {}`",
                    location_.name, partitions_, config_.partitions, partitions_)};
  if (use == Use::serve && config_.checks_configs)
    if (auto checked = check_configs(is_stopping); checked.kind != Attempt::Kind::done) return checked;
  for (int i = 0; i < found.partition_cnt; ++i)
    if (found.partitions[i].leader < 0)
      return not_yet(fmt::format("partition {} of '{}' has no leader", found.partitions[i].id, location_.name));
  if (use == Use::serve) warn_of_few_copies(metadata->broker_cnt);
  return {Attempt::Kind::done, {}};
}

// At each start: a cluster that was small, or half down, when the topic was made may have more brokers now.
void StateTopicSetup::warn_of_few_copies(int brokers) const {
  if (config_.replication_factor || copies_ >= state_topic::replicas_wanted || brokers == 1) return;
  log::warn(
      fmt::format(
          "the state topic has few copies: if they are lost, nobody knows any more which producer ids are in use. With "
          "three brokers, give it three with kafka-reassign-partitions.sh{}",
          config_.is_assumed ? "" : ". To keep fewer, set `state.replication_factor`"),
      {{"topic", location_.name}, {"copies", std::to_string(copies_)}, {"brokers", std::to_string(brokers)}});
}

Attempt StateTopicSetup::create(int brokers, const std::atomic<bool>& is_stopping) {
  if (brokers == 0) return not_yet("no broker is up yet");
  const int copies = state_topic::replicas_for(config_, static_cast<std::size_t>(brokers));
  const auto choices = state_topic::setting_choices(expiration_, copies);
  for (std::size_t index = 0;; ++index) {
    auto [attempt, may_concern_settings] = create_with(choices[index], copies, brokers, is_stopping);
    if (made_ && index > 0)
      log::warn(
          "the destination refuses some settings of the state topic, which has the brokers' defaults instead",
          {{"topic", location_.name}, {"configs", state_topic::dropped_settings(choices.front(), choices[index])}});
    if (!may_concern_settings || index + 1 == choices.size()) return attempt;
  }
}

StateTopicSetup::Creation StateTopicSetup::create_with(const kafka::Configs& settings, int copies, int brokers,
                                                       const std::atomic<bool>& is_stopping) {
  char why[256] = "";
  const KafkaOwned<rd_kafka_NewTopic_t, rd_kafka_NewTopic_destroy> topic(
      rd_kafka_NewTopic_new(location_.name.c_str(), config_.partitions, copies, why, sizeof why));
  if (!topic) return {{Attempt::Kind::refused, why}};
  for (const auto& [name, value] : settings) rd_kafka_NewTopic_set_config(topic.get(), name.c_str(), value.c_str());

  const KafkaOwned<rd_kafka_AdminOptions_t, rd_kafka_AdminOptions_destroy> options(
      rd_kafka_AdminOptions_new(client_.get(), RD_KAFKA_ADMIN_OP_CREATETOPICS));
  rd_kafka_AdminOptions_set_request_timeout(options.get(), request_timeout_ms, why, sizeof why);
  rd_kafka_AdminOptions_set_operation_timeout(options.get(), request_timeout_ms / 2, why, sizeof why);
  const KafkaQueue queue(rd_kafka_queue_new(client_.get()));
  auto* topics = topic.get();
  rd_kafka_CreateTopics(client_.get(), &topics, 1, options.get(), queue.get());
  const auto event = wait_for(queue.get(), is_stopping);
  if (!event) return {{Attempt::Kind::again, "stopped"}};
  if (const auto error = rd_kafka_event_error(event.get()); error != RD_KAFKA_RESP_ERR_NO_ERROR) {
    const auto outcome = judge(StateOperation::create, error, location_.name, rd_kafka_event_error_string(event.get()));
    return {outcome.kind == Attempt::Kind::again ? not_yet(outcome.reason) : outcome};
  }
  std::size_t count = 0;
  const auto* result = rd_kafka_CreateTopics_result_topics(rd_kafka_event_CreateTopics_result(event.get()), &count);
  const auto error = count == 1 ? rd_kafka_topic_result_error(result[0]) : RD_KAFKA_RESP_ERR__BAD_MSG;
  const auto* text = count == 1 ? rd_kafka_topic_result_error_string(result[0]) : nullptr;
  return {judge_creation(error, text, copies, brokers),
          state_topic::may_refuse_settings(static_cast<kafka::Code>(error))};
}

Attempt StateTopicSetup::judge_creation(rd_kafka_resp_err_t error, const char* text, int copies, int brokers) {
  switch (error) {
    case RD_KAFKA_RESP_ERR_NO_ERROR:
      made_ = std::chrono::steady_clock::now();
      log::info("created the state topic", {{"topic", location_.name},
                                            {"partitions", std::to_string(config_.partitions)},
                                            {"replication_factor", std::to_string(copies)}});
      return {Attempt::Kind::again, "the topic was created and is not known to all brokers yet"};
    case RD_KAFKA_RESP_ERR_TOPIC_ALREADY_EXISTS: return {Attempt::Kind::again, rd_kafka_err2str(error)};
    case RD_KAFKA_RESP_ERR_INVALID_REPLICATION_FACTOR:
      if (!config_.replication_factor) return {Attempt::Kind::again, "a broker went while the topic was made"};
      return {
          Attempt::Kind::refused,
          fmt::format("the state topic '{}' cannot be created with replication factor {}: the destination has {} "
                      "broker{} ({}): set `state.replication_factor` to at most that, or start the others",
                      location_.name, copies, brokers, brokers == 1 ? "" : "s", text ? text : rd_kafka_err2str(error))};
    case RD_KAFKA_RESP_ERR_INVALID_CONFIG:
    case RD_KAFKA_RESP_ERR_INVALID_PARTITIONS:
    case RD_KAFKA_RESP_ERR_INVALID_REQUEST:
    case RD_KAFKA_RESP_ERR_POLICY_VIOLATION:
      return {Attempt::Kind::refused,
              fmt::format("cannot create the state topic '{}' ({}). {}", location_.name,
                          text ? text : rd_kafka_err2str(error), advice_.creation(location_.name, copies))};
    default: return judge(StateOperation::create, error, location_.name, text);
  }
}

Attempt StateTopicSetup::check_configs(const std::atomic<bool>& is_stopping) {
  const KafkaQueue queue(rd_kafka_queue_new(client_.get()));
  ask_for_configs(client_.get(), location_.name, queue.get());
  const auto event = wait_for(queue.get(), is_stopping);
  if (!event) return {Attempt::Kind::again, "stopped"};
  const auto configs = configs_in(event.get());
  if (configs.error != RD_KAFKA_RESP_ERR_NO_ERROR)
    return judge(StateOperation::describe_configs, configs.error, location_.name, configs.error_text.c_str());
  if (auto locked = refusal_of_lock(configs, location_.name, advice_))
    return {Attempt::Kind::refused, locked->reason, locked->cause};
  if (auto refused =
          refusal_of_policy(configs.value("cleanup.policy"), location_.name, destination_.bootstrap_servers.front()))
    return {Attempt::Kind::refused, refused->reason + " or choose another `state.topic`"};
  const auto retention_ms = number_or<std::int64_t>(configs.value("delete.retention.ms"), 0);
  // The topic's creator has stored its expiration there. A shorter one would delete salts that others still use.
  if (config_.is_assumed && retention_ms > expiration_.count())
    return {Attempt::Kind::refused, fmt::format("the state topic '{}' has delete.retention.ms={}, so its users have a "
                                                "longer `state.producer_id_expiration`",
                                                location_.name, retention_ms)};
  if (std::exchange(has_warned_, true)) return {Attempt::Kind::done, {}};
  const auto advise = [&](std::string_view name, std::string_view wanted) {
    log::warn("the state topic has a setting that should be changed", {{"topic", location_.name},
                                                                       {"config", std::string(name)},
                                                                       {"value", configs.value(name)},
                                                                       {"wanted", std::string(wanted)}});
  };
  if (retention_ms < expiration_.count()) advise("delete.retention.ms", fmt::format(">= {}", expiration_.count()));
  if (configs.value("unclean.leader.election.enable") == "true") advise("unclean.leader.election.enable", "false");
  if (copies_ > 1 && configs.value("min.insync.replicas") == "1") advise("min.insync.replicas", "2");
  return {Attempt::Kind::done, {}};
}

KafkaEvent StateTopicSetup::wait_for(rd_kafka_queue_t* queue, const std::atomic<bool>& is_stopping) {
  while (!is_stopping)  // the request has a timeout of its own, and then there is an event
    if (KafkaEvent event{rd_kafka_queue_poll(queue, static_cast<int>(slice.count()))}) return event;
  return nullptr;
}

}  // namespace proxy
