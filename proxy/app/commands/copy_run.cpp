#include "proxy/app/commands/copy_run.hpp"

#include <fmt/format.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <ranges>

#include "proxy/app/commands/client_files.hpp"
#include "proxy/app/commands/mirror_common.hpp"
#include "proxy/app/console/commands.hpp"
#include "proxy/app/console/text/presentation.hpp"
#include "proxy/app/service/job_checks.hpp"
#include "proxy/app/service/runner/runner.hpp"
#include "proxy/base/log.hpp"
#include "proxy/base/output.hpp"
#include "proxy/base/signals.hpp"
#include "proxy/jobs/copy/model/copy_speed.hpp"
#include "proxy/kafka/clusters/cluster_pin.hpp"

namespace proxy {
namespace {

using Clock = std::chrono::steady_clock;

struct Progress {
  std::size_t partitions = 0, stopped = 0, waiting = 0, copying = 0, seeding = 0, falling_behind = 0;
  std::uint64_t records = 0, bytes = 0, offsets = 0, lag = 0;
  std::chrono::milliseconds behind{0};  // of the partition that is furthest behind
  bool is_lag_known = true;             // otherwise `lag` and `behind` are lower bounds

  std::string lag_text(std::size_t width = SIZE_MAX) const {
    return is_lag_known || lag > 0 ? count_text(lag, width) : "?";
  }
  std::string behind_text() const {
    return is_lag_known || lag > 0 ? duration_text(std::chrono::duration<double>(behind).count()) : "?";
  }

  CopySpeed::Sample sample(Clock::time_point at) const {
    return {at, records, bytes, offsets, is_lag_known ? std::optional(lag) : std::nullopt};
  }

  void add(const PartitionStatus& status, std::chrono::system_clock::time_point now) {
    ++partitions;
    stopped += status.state == PartitionStatus::State::stopped ? 1 : 0;
    waiting += status.state == PartitionStatus::State::waiting ? 1 : 0;
    copying += status.state == PartitionStatus::State::copying ? 1 : 0;
    seeding += status.state == PartitionStatus::State::seeding ? 1 : 0;
    falling_behind += status.falls_behind() ? 1 : 0;
    offsets += status.offsets;
    records += status.records;
    bytes += status.bytes;
    lag += static_cast<std::uint64_t>(status.lag().value_or(0));
    is_lag_known = is_lag_known && status.lag().has_value();
    behind = std::max(behind, status.behind(now));
  }
};

// On a terminal a line a topic, renewed each second; else a line of the log each ten seconds.
class Display {
 public:
  ~Display() {
    if (is_terminal_) log::show_below("");
  }

  bool is_due() const { return is_terminal_ || speeds_.empty() || Clock::now() >= next_line_; }

  void show(const MirrorStatus& status) {
    const auto at = Clock::now();
    if (std::exchange(is_retired_, status.is_retired) != status.is_retired && is_retired_) {
      if (is_terminal_) log::show_below("");
      log::info("all topics are promoted or released: this mirror can be stopped, unless a release is to be discarded");
    }
    if (is_retired_) return;
    const auto now = std::chrono::system_clock::now();
    std::map<std::string, Progress> topics;
    Progress all;
    all.is_lag_known = status.is_lag_known();
    for (const auto& [partition, one] : status.partitions) {
      topics[partition.topic].add(one, now);
      all.add(one, now);
    }
    const std::string limit = bottleneck_names[static_cast<std::size_t>(status.bottleneck)];
    const auto problem = status.trouble().empty() ? status.topic_summary() : status.trouble();
    if (is_terminal_) {
      const bool is_starting = !status.has_begun && status.problem.empty();
      draw(topics, is_starting ? "starting: " : "retrying: ", problem, limit + excess_text(status), at);
      return;
    }
    speeds_.try_emplace("", interval).first->second.add(all.sample(at));
    if (at < next_line_) return;
    next_line_ = at + interval;
    const auto& speed = speeds_.at("");
    log::info("copying", {{"topics", std::to_string(topics.size())},
                          {"partitions", std::to_string(all.partitions)},
                          {"waiting", std::to_string(all.waiting)},
                          {"stopped", std::to_string(all.stopped)},
                          {"lag", all.lag_text()},
                          {"behind", all.behind_text()},
                          {"records_a_second", fmt::format("{:.0f}", speed.records())},
                          {"mib_a_second", fmt::format("{:.1f}", speed.bytes() / mib)},
                          {"caught_up_in", status.trouble().empty() ? left(all, speed) : "?"},
                          {"seeding", std::to_string(all.seeding)},
                          {"limit", limit},
                          {"problem", problem}});
  }

 private:
  static constexpr std::chrono::seconds interval{10};
  static constexpr double mib = 1 << 20;

  static std::string left(const Progress& progress, const CopySpeed& speed) {
    if (progress.copying + progress.seeding < progress.partitions) return "?";
    switch (const auto outlook = speed.outlook(); outlook.kind) {
      case CopySpeed::Outlook::Kind::caught_up: return "now";
      case CopySpeed::Outlook::Kind::shrinking:
        return progress.falling_behind > 0 ? "growing" : duration_text(outlook.seconds_left);
      case CopySpeed::Outlook::Kind::growing: return "growing";
      case CopySpeed::Outlook::Kind::unknown: break;
    }
    return "?";
  }

  static std::string excess_text(const MirrorStatus& status) {
    for (const auto& [partition, one] : status.partitions)
      if (one.holes && one.holes->falls_behind && status.bottleneck != Bottleneck::none)
        return fmt::format(". In {}, {}. {}", log::printable(to_string(partition)), describe_excess(*one.holes),
                           excess_remedy(*one.holes));
    return "";
  }

  // Those that are furthest behind, as many as there is room for.
  void draw(const std::map<std::string, Progress>& topics, const char* label, const std::string& problem,
            const std::string& limit, Clock::time_point at) {
    constexpr std::chrono::seconds over{5};
    winsize window{};
    const bool is_known = ioctl(STDERR_FILENO, TIOCGWINSZ, &window) == 0 && window.ws_row > 0;
    const std::size_t rows = is_known ? std::max<std::size_t>(window.ws_row / 2, 3) : 10;
    std::vector<std::pair<std::string, Progress>> sorted(topics.begin(), topics.end());
    std::ranges::stable_sort(sorted, std::greater(), [](const auto& entry) { return entry.second.lag; });
    // A line that the terminal wraps would not be erased.
    const std::size_t width = is_known && window.ws_col > 0 ? window.ws_col : terminal_width;
    constexpr std::size_t cells_width = 55;
    const auto name_width = std::clamp<std::size_t>(width, cells_width + 10, cells_width + 48) - cells_width;
    const auto row = [&](std::string name, const auto&... cells) {
      if (name.size() > name_width) name.replace(name_width / 2, name.size() - name_width + 1, "~");
      return fmt::format("{:<{}} {:>5} {:>9} {:>9} {:>9} {:>6} {:>11}", name, name_width, cells...).substr(0, width) +
             "\n";
    };
    auto lines = row("topic", "parts", "lag", "behind", "records/s", "MiB/s", "left");
    for (const auto& [topic, progress] : sorted) {
      auto& speed = speeds_.try_emplace(topic, over).first->second;
      speed.add(progress.sample(at));
      if (static_cast<std::size_t>(std::ranges::count(lines, '\n')) > rows) continue;
      lines +=
          row(log::printable(topic), count_text(progress.partitions, 5), progress.lag_text(9), progress.behind_text(),
              count_text(static_cast<std::uint64_t>(speed.records()), 9), fmt::format("{:.1f}", speed.bytes() / mib),
              progress.stopped > 0   ? count_text(progress.stopped, 3) + " stopped"
              : progress.waiting > 0 ? count_text(progress.waiting, 3) + " blocked"
              : progress.seeding > 0 ? "seeding"
                                     : left(progress, speed));
    }
    if (sorted.size() > rows) lines += fmt::format("and {} more topics\n", sorted.size() - rows);
    const auto notes = wrap_text("limited by: ", limit, width) + wrap_text(label, problem, width);
    for (const auto note : std::views::split(notes, '\n'))
      if (!note.empty()) lines += fmt::format("{:.{}}\n", std::string_view(note), width);  // the log has the rest
    log::show_below(lines);
  }

  bool is_retired_ = false;
  const bool is_terminal_ = isatty(STDERR_FILENO) == 1;
  std::map<std::string, CopySpeed> speeds_;
  Clock::time_point next_line_ = Clock::now() + interval;
};

enum class RunEnd : std::uint8_t { by_itself, signal, new_credentials };

RunEnd watch_run(const Runner& runner, ClientFiles& files, const sigset_t& signals,
                 const std::function<bool()>& has_failed) {
  Display display;
  constexpr timespec tenth{0, 100'000'000};
  for (int tenths = 0; !runner.has_ended() && !has_failed(); tenths = (tenths + 1) % 10) {
    const int signal_number = sigtimedwait(&signals, nullptr, &tenth);
    if (signal_number == SIGTERM || signal_number == SIGINT) return RunEnd::signal;
    if (files.take_changes(signal_number == SIGHUP)) return RunEnd::new_credentials;
    if (tenths == 0 && display.is_due()) display.show(runner.status());
  }
  return RunEnd::by_itself;
}

}  // namespace

CopyResult run_copy(CopyCommand& command, config::Copy& copy, const std::function<std::unique_ptr<Job>()>& make_job,
                    const std::function<bool()>& has_failed) {
  signal(SIGPIPE, SIG_IGN);
  sigset_t signals = block_signals({SIGTERM, SIGINT, SIGHUP});  // before any thread starts
  const log::Tag tag(copy.kind(), copy.name);
  ClientFiles files(command, copy);
  if (!prepare(command, copy)) return {exit_usage};

  // A run with new credentials must find the same clusters.
  const std::array pins{ClusterPin::of(copy.source), ClusterPin::of(command.destination)};
  std::unique_ptr<Runner> runner;
  std::uint64_t earlier_records = 0, earlier_returning = 0;
  auto cause = RunEnd::new_credentials;
  while (cause == RunEnd::new_credentials) {
    if (const auto former = std::exchange(runner, nullptr)) {
      former->stop();
      earlier_records += former->status().total.records;
      earlier_returning += former->status().total.returning;
    }
    runner = std::make_unique<Runner>(make_job(), command.destination, checks_of(copy), command.is_once);
    if (const auto started = runner->start(); !started) {
      complain(started.error().reason);
      return {exit_usage};
    }
    cause = watch_run(*runner, files, signals, has_failed);
  }
  // A quota can make the stop long, and a second signal would cut it short.
  if (cause == RunEnd::signal) log::info("stopping: waiting for writes in flight");
  sigdelset(&signals, SIGHUP);
  end_at_once_when_asked_again(signals, "writes in flight are checked at the next start",
                               cause == RunEnd::signal ? 1 : 2);
  runner->stop();
  auto status = runner->status();
  status.total.records += earlier_records;
  status.total.returning += earlier_returning;
  const bool is_well = !status.has_failed() && !has_failed();
  const bool was_interrupted = command.is_once && status.outcome == MirrorOutcome::running;
  if (status.total.returning > 0)
    log::info("left out records that were merged into the source; see --chained",
              {{"records", std::to_string(status.total.returning)}});
  const auto* how = was_interrupted ? "ended before all was copied" : "ended";
  if (is_well && status.outcome == MirrorOutcome::copied) how = "all is copied";
  if (is_well && status.outcome == MirrorOutcome::copied_committed) how = "copied, except what the warnings name";
  log::info(how, {{"records", std::to_string(status.total.records)},
                  {"stopped_partitions", std::to_string(status.stopped_partitions())},
                  {"refused_topics", std::to_string(status.refused_topics)}});
  return {is_well && !was_interrupted ? exit_done : exit_failed, status};
}

}  // namespace proxy
