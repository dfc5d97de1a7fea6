#pragma once
#include <optional>
#include <string>
#include <vector>

#include "proxy/jobs/switching/instance/bounds_keeper.hpp"
#include "proxy/jobs/switching/instance/caretaker.hpp"
#include "proxy/jobs/switching/instance/host.hpp"
#include "proxy/jobs/switching/instance/instance_status.hpp"
#include "proxy/jobs/switching/instance/news_window.hpp"
#include "proxy/jobs/switching/instance/self_report.hpp"
#include "proxy/relay/filters/switch/client_usage.hpp"

namespace proxy::switching {

// A proxy's part in switches. It follows the journals, steers its host, and concludes a switch whose command is gone.
class Instance {
 public:
  // `name`: host and process.
  Instance(const std::vector<Site>& sites, Host& host, ClientUsage& usage, std::string name);

  InstanceStatus status();
  const std::optional<State>& state() { return journals_.state(); }
  // Called when a reload of the configuration has started another Instance in this process. This one then serves only
  // its existing connections, and no longer runs the Caretaker's work.
  void retire();
  // Gives up the lease for good.
  void withdraw();
  // Tells the others, once the host has stopped forwarding.
  Async<> leave();

 private:
  Member describe();
  void follow();
  void report_news();
  ClientView view_of(const State& state, const Journal& active);
  GroupOrders groups_of(const State& state);

  Async<> age_usage();
  Async<> confirm();

  Host& host_;
  ClientUsage& usage_;
  Journals journals_;
  Scheduler& scheduler_;
  Member member_;
  std::optional<Orders> orders_;
  Rank ordered_;                 // identifies the journal state from which `orders_` was derived
  Phase phase_ = Phase::idle;    // of that state
  Scheduler::Time quiet_since_;  // of the last Gate::quiet
  Scheduler::Time idle_at_, news_taken_at_;
  NewsWindow news_;
  std::optional<Blob> carried_blob_;  // identifies the journal records from which `carried_` was parsed
  std::shared_ptr<const GroupOrders::Carried> carried_;
  std::string damage_, standby_problem_;
  bool has_withdrawn_ = false;
  Signal has_read_;
  Presence presence_;
  std::optional<Caretaker> caretaker_;
  SelfReport report_;
  BoundsKeeper bounds_;
  Async<> admitting_, confirming_, aging_;
};

}  // namespace proxy::switching
