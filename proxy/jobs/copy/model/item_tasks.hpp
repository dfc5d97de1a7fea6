#pragma once
#include <functional>
#include <map>
#include <string>

#include "proxy/base/log.hpp"
#include "proxy/base/scheduler.hpp"

namespace proxy {

struct Problem {
  std::string text;  // empty: none
  bool is_retriable = true;
};

// Runs one coroutine per topic, group or partition, so that an item that fails or hangs delays no other. It keeps each
// item's last error, and logs it when it changes.
class ItemTasks {
 public:
  explicit ItemTasks(Scheduler& scheduler) : scheduler_(scheduler) {}

  // Does nothing while the item's previous run is in progress. `name` introduces its errors: "group billing".
  void start(const std::string& name, const std::function<Async<>()>& work);
  // Forgets the finished items that were not started since the last call.
  void sweep();
  void cancel(const std::string& name);
  void cancel_running();
  Async<> wait_for_all();

  // One item's error and the number of others. Retriable if any is.
  Problem problem() const;
  bool has_failed(const std::string& name) const;

 private:
  struct Item {
    Async<> task;
    Problem problem;
    bool is_current = true;
  };

  Async<> run(std::string name, Async<> work);
  void report(const std::string& name, Problem problem);

  Scheduler& scheduler_;
  log::Limit log_;
  Signal finished_;
  std::map<std::string, Item> items_;
};

}  // namespace proxy
