#pragma once
#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "config/types/cluster.hpp"
#include "config/types/state_topic.hpp"
#include "mapping/state/state.hpp"
#include "proxy/base/log.hpp"
#include "proxy/state/configs.hpp"
#include "proxy/state/reader.hpp"
#include "proxy/state/store.hpp"
#include "proxy/state/writer.hpp"

namespace proxy {

// What a StateStore's thread does once there is a topic: it brings what is read to the State, and what the State
// commands to the topic.
class StateOwner {
 public:
  struct Calls {
    std::function<std::set<mapping::Identity>()> take_requests;
    std::function<std::vector<std::weak_ptr<Enrolment>>()> take_enrolments;
    std::function<void(const StateStore::Status&)> report;
  };

  StateOwner(const config::Destination& destination, const config::StateTopic& config,
             const state_topic::Location& location, mapping::State& state, Enrolments& enrolments, Wake& wake,
             Calls calls)
      : destination_(destination),
        config_(config),
        advice_(destination, config),
        was_reserved_(location.must_move()),
        state_(state),
        enrolments_(enrolments),
        wake_(wake),
        calls_(std::move(calls)) {
    config_.topic = location.name;
  }

  // Until `is_stopping`, or until it has to give up.
  Result<> run(const std::atomic<bool>& is_stopping);

 private:
  using Clock = std::chrono::steady_clock;

  Result<> open();
  void on_record(std::int32_t partition, std::int64_t offset, mapping::ByteView key,
                 std::optional<mapping::ByteView> value);
  void on_read_error(std::int32_t partition, std::int64_t offset, rd_kafka_resp_err_t error, const std::string& text);
  void on_end(std::int32_t partition);
  void on_lost(std::int32_t partition);
  void on_deleted(std::int32_t partition, std::int64_t first);
  void on_written(std::uint64_t id, rd_kafka_resp_err_t error);
  std::optional<Failure> refusal_of_write(rd_kafka_resp_err_t error) const;
  void look_at_writer(rd_kafka_resp_err_t error);
  void carry_out();
  void take_finished();
  void look_at_enrolments();
  void look_at_start(bool is_registering);
  void look_at_problems();
  void look_at_policy();
  void hold_salts();
  void report();
  void fail(Failure failure);

  const config::Destination& destination_;
  config::StateTopic config_;
  state_topic::Advice advice_;
  bool was_reserved_;  // at the start
  mapping::State& state_;
  Enrolments& enrolments_;
  Wake& wake_;
  Calls calls_;
  std::unique_ptr<StateReader> reader_;
  std::unique_ptr<StateWriter> writer_;
  std::optional<PolicyWatch> policy_;  // at the reader's client

  StateStore::Status status_;
  Result<> result_;              // the first failure: it ends
  std::optional<Failure> lock_;  // a restore has locked the topic
  std::string last_read_error_;
  std::size_t problems_said_ = 0;
  bool is_started_ = false;
  bool is_compacted_ = true;
  bool has_lost_records_ = false;
  std::set<std::int32_t> unchecked_;  // since it is compacted again: partitions that may have lost records meanwhile
  bool is_failing_ = false;           // the last write failed
  bool is_slow_ = false;
  Clock::time_point begin_ = Clock::now();
  Clock::time_point next_report_ = begin_;
  Clock::time_point next_patience_ = begin_;
  log::Limit refused_records_, read_errors_, write_errors_, unserved_;
};

}  // namespace proxy
