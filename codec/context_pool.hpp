#pragma once
#include <memory>
#include <mutex>
#include <vector>

namespace codec {

// Keeps a few contexts of a compression library for all threads, because creating one takes longer than a small batch
// does. A context for each thread would make the memory grow with the number of merges.
template <typename Context>
class ContextPool {
 public:
  static std::unique_ptr<Context> take() {
    auto& pool = instance();
    const std::lock_guard lock(pool.mutex_);
    if (pool.idle_.empty()) return std::make_unique<Context>();
    auto context = std::move(pool.idle_.back());
    pool.idle_.pop_back();
    return context;
  }

  static void keep(std::unique_ptr<Context> context) {
    constexpr std::size_t idle_max = 8;
    auto& pool = instance();
    const std::lock_guard lock(pool.mutex_);
    if (pool.idle_.size() < idle_max) pool.idle_.push_back(std::move(context));
  }

 private:
  static ContextPool& instance() {
    static ContextPool pool;
    return pool;
  }

  std::mutex mutex_;
  std::vector<std::unique_ptr<Context>> idle_;
};

}  // namespace codec
