#pragma once
#include <coroutine>
#include <exception>
#include <optional>
#include <utility>
#include <vector>

namespace proxy {

namespace detail {
template <typename T>
struct AsyncValue {
  std::optional<T> value;
  void return_value(T result) { value.emplace(std::move(result)); }
  T take() { return std::move(*value); }
};
template <>
struct AsyncValue<void> {
  void return_void() {}
  void take() {}
};
}  // namespace detail

// A coroutine that starts when it is called and is cancelled when it is destroyed. To run several concurrently, call
// them all and then await each. Only its owner awaits it, once. Unlike Asio's awaitable it needs no executor, so the
// same code runs on sockets and on simulated time.
template <typename T = void>
class [[nodiscard]] Async {
 public:
  struct promise_type : detail::AsyncValue<T> {  // NOLINT(readability-identifier-naming): the language's name
    std::coroutine_handle<> continuation = std::noop_coroutine();
    std::exception_ptr exception;

    struct Final : std::suspend_always {
      std::coroutine_handle<> await_suspend(std::coroutine_handle<promise_type> self) const noexcept {
        return self.promise().continuation;
      }
    };
    Async get_return_object() { return Async(std::coroutine_handle<promise_type>::from_promise(*this)); }
    std::suspend_never initial_suspend() const noexcept { return {}; }
    Final final_suspend() const noexcept { return {}; }
    void unhandled_exception() noexcept { exception = std::current_exception(); }
  };

  Async() = default;  // no coroutine; counts as done
  Async(Async&& other) noexcept : handle_(std::exchange(other.handle_, nullptr)) {}
  Async& operator=(Async&& other) noexcept {
    Async previous(std::move(other));
    std::swap(handle_, previous.handle_);
    return *this;
  }
  ~Async() {
    if (handle_) handle_.destroy();
  }

  bool is_done() const { return !handle_ || handle_.done(); }
  // Returns or throws the result of a finished coroutine.
  T result() { return Awaiter{handle_}.await_resume(); }
  auto operator co_await() const { return Awaiter{handle_}; }

 private:
  using Handle = std::coroutine_handle<promise_type>;

  struct Awaiter {
    Handle handle;
    bool await_ready() const { return handle.done(); }
    void await_suspend(std::coroutine_handle<> caller) const { handle.promise().continuation = caller; }
    T await_resume() const {
      if (handle.promise().exception) std::rethrow_exception(handle.promise().exception);
      return handle.promise().take();
    }
  };

  explicit Async(Handle handle) : handle_(handle) {}

  Handle handle_;
};

// The results of concurrent coroutines, in order. The first exception cancels the rest.
template <typename T>
Async<std::vector<T>> gather(std::vector<Async<T>> tasks) {
  std::vector<T> results;
  results.reserve(tasks.size());
  for (auto& task : tasks) {
    results.push_back(co_await task);
  }
  co_return results;
}

}  // namespace proxy
