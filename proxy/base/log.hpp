#pragma once
#include <chrono>
#include <cstdint>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>
#include <utility>

// The program's log: one line an event, on standard error. As text `message key=value ...`, or as JSON an object with
// the same keys, for which every value is a string.
namespace proxy::log {

enum class Level { trace, debug, info, warn, error };
using Field = std::pair<std::string_view, std::string>;
using Fields = std::initializer_list<Field>;

// Lines below `level` are left out; before this is called, those below `info`.
void configure(Level level, bool as_json);

// Gives all lines to `sink` instead of standard error, or with null stops that. Only for a program with one thread.
void divert(void (*sink)(Level level, std::string_view message, std::span<const Field> fields));

// Called once, before threads start. From then on a thread of its own writes the lines: whoever reads standard error
// may stall, and nobody here waits for him. Of the lines that find no room the oldest are dropped, and counted.
void write_in_background();
std::uint64_t dropped();
// Waits until all is written, but no longer than a second. exit() does it; _exit() does not.
void finish();

// On a terminal: whole lines that stay below all others; each call replaces them. Not with write_in_background().
void show_below(std::string lines);

// Makes text from a peer safe for one line of a terminal or a log. Each byte of a control character, line separator,
// bidirectional override or invalid UTF-8 sequence becomes `\xNN`. Applying it twice changes nothing more.
// Log messages pass through it automatically; the text given to show_below() does not.
std::string printable(std::string_view text);

void write(Level level, std::string_view message, Fields fields = {});
inline void debug(std::string_view message, Fields fields = {}) {
  write(Level::debug, message, fields);
}
inline void info(std::string_view message, Fields fields = {}) {
  write(Level::info, message, fields);
}
inline void warn(std::string_view message, Fields fields = {}) {
  write(Level::warn, message, fields);
}
inline void error(std::string_view message, Fields fields = {}) {
  write(Level::error, message, fields);
}

// While it lives, every line of this thread ends with the field, unless the line has that key already.
class Tag {
 public:
  Tag(std::string_view key, std::string value);
  ~Tag();
  Tag(const Tag&) = delete;
  Tag& operator=(const Tag&) = delete;

 private:
  const Field field_;
  const Field* const outer_;
};

// Lets through so many lines of one kind in each interval and counts the others: a peer must not be able to fill a
// disk. Belongs to one thread.
class Limit {
 public:
  static constexpr int lines_max = 20;
  static constexpr std::chrono::seconds interval{10};

  // Adds how many lines of this kind were left out since the last one.
  void write(Level level, std::string_view message, Fields fields,
             std::chrono::steady_clock::time_point now = std::chrono::steady_clock::now());

 private:
  std::chrono::steady_clock::time_point begin_{};
  int lines_ = 0;
  std::uint64_t left_out_ = 0;
};

}  // namespace proxy::log
