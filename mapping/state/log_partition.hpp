#pragma once
#include <cstdint>
#include <map>
#include <vector>

#include "mapping/state/context.hpp"
#include "mapping/state/works.hpp"

namespace mapping {

// One partition of the state topic: what has been read of it, the registrations of this process's sources in it, and
// the deletion of what is over (rules 2 and 6 of README.md).
//
// What sessions read is changed by the owner thread alone and under the context's lock, so the owner reads it without.
class LogPartition {
 public:
  LogPartition(std::int32_t number, StateContext& context);
  LogPartition(const LogPartition&) = delete;
  LogPartition& operator=(const LogPartition&) = delete;

  std::size_t number() const { return static_cast<std::size_t>(number_); }

  // ---- Read by sessions, under the shared lock.
  const Ledger& log() const { return log_; }
  const Works& works() const { return works_; }
  // By a salt record, a claim that holds, or a work of ours.
  bool is_held(const Slot& slot) const { return works_.holds(slot) || log_.is_held(slot); }

  // ---- The owner thread.
  void start() { commands_.need_end(); }
  Ledger& log_under_lock() { return log_; }
  Works& works() { return works_; }
  std::uint64_t held() const { return log_.salts() + log_.claims(); }
  void add_source(SourceNumber source) { own_sources_[source]; }
  void on_registration(SourceNumber source);
  void at_end(Time now);
  void acknowledged(std::uint64_t write, const Purpose& purpose, Time now);
  void failed(std::uint64_t write, const Purpose& purpose, Time now);
  void tick(Time now);
  Time next_tick() const;
  void commands_taken() { commands_.taken(); }
  bool is_loaded() const { return is_loaded_; }
  bool is_ready() const;

 private:
  struct OwnSource {
    bool is_under_way = false;
    int failures = 0;
    Time until{};
  };

  void register_sources(Time now);
  void sweep(Time now);
  std::vector<Bytes> what_is_over(std::size_t count_max, Time now) const;

  std::int32_t number_;
  StateContext& context_;
  Ledger log_;
  PartitionCommands commands_;
  Works works_;
  std::map<SourceNumber, OwnSource> own_sources_;
  bool is_loaded_ = false;

  Duration sweep_interval_;
  Time next_sweep_ = Time::max();
  std::uint64_t sweep_end_ = 0;  // the reading to the end that the sweep waits for, or 0
};

}  // namespace mapping
