#pragma once
#include "proxy/state/store.hpp"

namespace proxy {

// The one StateStore that a process's listeners and merges share, on any thread. It exists from the first need on.
class SharedStore {
 public:
  // `on_failure`: as the StateStore's.
  SharedStore(config::Destination destination, config::StateTopic config, std::function<void()> on_failure)
      : destination_(std::move(destination)), config_(std::move(config)), on_failure_(std::move(on_failure)) {}

  // A store that has failed to start does not try again, so it is replaced.
  std::shared_ptr<StateStore> open() {
    const std::lock_guard lock(mutex_);
    if (!store_ || store_->has_failed_to_start())
      store_ = std::make_shared<StateStore>(destination_, config_, on_failure_);
    return store_;
  }
  // Null until open() is called.
  std::shared_ptr<const StateStore> current() const {
    const std::lock_guard lock(mutex_);
    return store_;
  }

 private:
  const config::Destination destination_;
  const config::StateTopic config_;
  const std::function<void()> on_failure_;
  mutable std::mutex mutex_;
  std::shared_ptr<StateStore> store_;
};

}  // namespace proxy
