#include "proxy/base/log.hpp"

#include <fmt/chrono.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <boost/locale/utf.hpp>
#include <cerrno>
#include <condition_variable>
#include <cstdlib>
#include <deque>
#include <mutex>
#include <thread>
#include <vector>

#include "proxy/base/recent.hpp"

namespace proxy::log {
namespace {

constexpr std::string_view level_names[] = {"trace", "debug", "info", "warning", "error"};

std::atomic<Level> lowest_level = Level::info;
std::atomic<bool> as_json = false;

// However long that takes. False: standard error is closed, or its disk is full.
bool write_out(std::string_view text) {
  while (!text.empty()) {
    const auto written = ::write(STDERR_FILENO, text.data(), text.size());
    if (written >= 0) {
      text.remove_prefix(static_cast<std::size_t>(written));
    } else if (errno == EAGAIN) {
      pollfd room{STDERR_FILENO, POLLOUT, 0};
      ::poll(&room, 1, -1);
    } else if (errno != EINTR) {
      return false;
    }
  }
  return true;
}

// RFC 3339, in UTC.
std::string timestamp() {
  const auto now = std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now());
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z", fmt::gmtime(std::chrono::system_clock::to_time_t(now)),
                     now.time_since_epoch().count() % 1000);
}

// The size of the UTF-8 character that begins `text`, or 0 if it is invalid or must be escaped.
std::size_t printable_character_size(std::string_view text) {
  namespace utf = boost::locale::utf;
  auto end = text.begin();
  const auto code = utf::utf_traits<char>::decode(end, text.end());
  const auto within = [code](std::uint32_t low, std::uint32_t high) { return code >= low && code <= high; };
  // C0 and C1 controls; line separators and bidirectional overrides; bidirectional isolates.
  const bool is_control = code < ' ' || within(0x7f, 0x9f) || within(0x2028, 0x202e) || within(0x2066, 0x2069);
  return utf::is_valid_codepoint(code) && !is_control ? static_cast<std::size_t>(end - text.begin()) : 0;
}

// Values come from peers: not longer than a line should have, and ASCII, so that a line of JSON is JSON.
std::string tame(std::string_view value, std::size_t size_max = 300) {
  std::string text(value.substr(0, size_max));
  std::ranges::replace_if(text, [](char c) { return static_cast<unsigned char>(c) >= 0x7f; }, '?');
  if (value.size() > size_max) text += fmt::format("... ({} bytes)", value.size());
  return text;
}

// Bare where it is one word, else in quotes: a line must stay one line.
std::string in_quotes(std::string_view value) {
  const auto is_plain = [](char c) { return c > ' ' && c < 0x7f && c != '"' && c != '\\' && c != '='; };
  bool is_word = !value.empty();
  for (const char c : value) is_word = is_word && is_plain(c);
  if (is_word) return std::string(value);
  return boost::json::serialize(boost::json::string_view(value.data(), value.size()));
}

template <typename Range>
std::string line_of(Level level, std::string_view message, const Range& fields) {
  const auto level_name = level_names[static_cast<std::size_t>(level)];
  if (as_json) {
    boost::json::object line{{"time", timestamp()},
                             {"level", boost::json::string_view(level_name.data(), level_name.size())},
                             {"message", boost::json::string_view(message.data(), message.size())}};
    for (const auto& [key, value] : fields) line[boost::json::string_view(key.data(), key.size())] = tame(value);
    return boost::json::serialize(line) + "\n";
  }
  auto line = fmt::format("{} {} {}", timestamp(), level_name, message);
  for (const auto& [key, value] : fields) line.append(" ").append(key).append("=").append(in_quotes(tame(value)));
  return line + "\n";
}

// Lines on their way to a reader who may stall: only its own thread waits for him. That thread may hang in a write for
// ever, so it is never joined, and its object never destroyed.
class Background {
 public:
  Background() {
    std::thread([this] { run(); }).detach();
  }

  void add(std::string line) {
    const std::lock_guard lock(mutex_);
    if (lines_.size() == lines_max) {
      lines_.pop_front();
      ++dropped_;
    }
    lines_.push_back(std::move(line));
    changed_.notify_all();
  }

  std::uint64_t dropped() {
    const std::lock_guard lock(mutex_);
    return dropped_;
  }

  void wait_until_written(std::chrono::milliseconds timeout) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, timeout, [this] { return lines_.empty() && !is_writing_; });
  }

 private:
  [[noreturn]] void run() {
    std::uint64_t told = 0;
    std::unique_lock lock(mutex_);
    for (;;) {
      changed_.wait(lock, [this] { return !lines_.empty(); });
      std::string text;
      if (dropped_ > told)
        text = line_of(Level::error, "log lines were dropped here: standard error is not read fast enough",
                       Fields{{"dropped", std::to_string(dropped_ - told)}});
      told = dropped_;
      text += lines_.front();
      lines_.pop_front();
      is_writing_ = true;
      lock.unlock();
      const bool is_written = write_out(text);
      lock.lock();
      is_writing_ = false;
      if (!is_written) ++dropped_;
      changed_.notify_all();
    }
  }

  static constexpr std::size_t lines_max = 8192;

  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::string> lines_;
  bool is_writing_ = false;
  std::uint64_t dropped_ = 0;
};

void (*diversion)(Level, std::string_view, std::span<const Field>) = nullptr;
Background* background = nullptr;  // where there is none, who logs writes

// What stands below the last line.
std::mutex below_mutex;
std::string below;

void write_above(const std::string& line) {
  const std::lock_guard lock(below_mutex);
  if (below.empty()) {
    write_out(line);
    return;
  }
  // To the beginning of its first line, and all from there on erased.
  write_out(fmt::format("\x1b[{}F\x1b[J{}{}", std::ranges::count(below, '\n'), line, below));
}

// Never destroyed: threads may log until the process ends.
Recent& remembered() {
  static auto* const recent = new Recent;
  return *recent;
}

thread_local const Field* tag = nullptr;

std::vector<Field> tagged(std::span<const Field> fields) {
  std::vector<Field> all(fields.begin(), fields.end());
  if (tag != nullptr && std::ranges::count(all, tag->first, &Field::first) == 0) all.push_back(*tag);
  return all;
}

template <typename Range>
void remember(Level level, std::string_view message, const Range& fields) {
  constexpr std::size_t message_size_max = 1000;
  Event event{std::chrono::system_clock::now(), level, tame(printable(message), message_size_max), {}};
  for (const auto& [key, value] : tagged(fields)) event.fields.emplace_back(key, tame(value));
  remembered().add(std::move(event));
}

template <typename Range>
void write_fields(Level level, std::string_view message, const Range& fields) {
  if (diversion) return diversion(level, message, tagged(fields));
  if (level >= Level::warn) remember(level, message, fields);
  if (level < lowest_level) return;
  auto line = line_of(level, printable(message), tagged(fields));
  if (background)
    background->add(std::move(line));
  else
    write_above(line);
}

}  // namespace

std::string printable(std::string_view text) {
  std::string result;
  result.reserve(text.size());
  while (!text.empty()) {
    const auto size = printable_character_size(text);
    if (size > 0)
      result += text.substr(0, size);
    else
      result += fmt::format("\\x{:02x}", static_cast<unsigned char>(text.front()));
    text.remove_prefix(std::max<std::size_t>(size, 1));
  }
  return result;
}

void configure(Level level, bool json) {
  lowest_level = level;
  as_json = json;
}

void divert(void (*sink)(Level, std::string_view, std::span<const Field>)) {
  diversion = sink;
}

void write_in_background() {
  background = new Background;
  std::atexit(finish);
}

void show_below(std::string lines) {
  const std::lock_guard lock(below_mutex);
  const auto erase = below.empty() ? "" : fmt::format("\x1b[{}F\x1b[J", std::ranges::count(below, '\n'));
  below = std::move(lines);
  write_out(erase + below);
}

std::uint64_t dropped() {
  return background ? background->dropped() : 0;
}

void finish() {
  if (background) background->wait_until_written(std::chrono::seconds(1));
}

Recent::Events recent() {
  return remembered().events();
}

void milestone(std::string_view message, Fields fields) {
  remember(Level::info, message, fields);
  info(message, fields);
}

void write(Level level, std::string_view message, Fields fields) {
  write_fields(level, message, fields);
}

Tag::Tag(std::string_view key, std::string value)
    : field_(key, std::move(value)), outer_(std::exchange(tag, &field_)) {}

Tag::~Tag() {
  tag = outer_;
}

void Limit::write(Level level, std::string_view message, Fields fields, std::chrono::steady_clock::time_point now) {
  if (now - begin_ >= interval) {
    begin_ = now;
    lines_ = 0;
  }
  if (lines_ >= lines_max) {
    ++left_out_;
    return;
  }
  ++lines_;
  if (left_out_ == 0) return write_fields(level, message, fields);
  std::vector<Field> all(fields);
  all.emplace_back("left_out", std::to_string(std::exchange(left_out_, 0)));
  write_fields(level, message, all);
}

}  // namespace proxy::log
