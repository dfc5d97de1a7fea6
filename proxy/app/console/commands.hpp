#pragma once
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/config.hpp"
#include "proxy/base/log.hpp"

// What the command line offers beside the proxy itself. Data goes to standard output, notes and errors to standard
// error.
namespace proxy {

// The program's exit codes.
inline constexpr int exit_done = 0;
inline constexpr int exit_failed = 1;    // while running
inline constexpr int exit_usage = 2;     // the command line or the configuration is wrong
inline constexpr int exit_findings = 3;  // it worked, and found what it looked for

enum class Format { text, json };

// `joins`: where a process that serves the same is running, beside it on the same ports.
int serve(const std::string& config_path, bool joins);
// Each includes those before it.
enum class CheckDepth { file, connect, trial };
int check(const std::string& config_path, CheckDepth depth, Format format);

struct MapOptions {
  std::string cluster_id;
  std::optional<std::uint32_t> region;  // wins
  std::vector<std::string> pids;        // decimal, or hexadecimal behind 0x
  Format format = Format::text;
};
int map(const MapOptions& options);

int decode(const std::vector<std::string>& pids, Format format);

// What the commands about mirrors and merges share.
struct CopyCommand {
  config::Cluster destination;
  std::string source_properties, destination_properties;  // names of files; empty: none
  bool is_once = false;                                   // ends when all is copied
  bool is_dry_run = false;                                // tells what would be done, and does nothing
  bool has_trial = false;                                 // a dry run that also tries the destination
  bool is_served = false;                                 // `serve` runs with its file on this machine
  log::Level log_level = log::Level::info;
  Format format = Format::text;
};

struct MergeCommand : CopyCommand {
  config::Merge merge;
};
// Merges topics until it is told to stop. The destination is a cluster, or the source's listener of the proxy.
// The summary of `--once` suggests `verify_command`.
int merge(MergeCommand command, const std::string& verify_command);
// Runs the checks of `check --connect` for the merge, and with `has_trial` those of `check --trial`.
int dry_run(MergeCommand command);

struct MirrorCommand : CopyCommand {
  config::Mirror mirror;
  std::shared_ptr<const config::Config> switch_file;  // the file that it is from, if that has `switch`
};
// Copies topics until it is told to stop.
int mirror(MirrorCommand command);

// The options of `promote`, `failover`, `release` and `reverse`.
struct CutoverCommand : MirrorCommand {
  enum class Part { whole, prepare, commit, cancel };  // of `promote`

  bool is_confirmed = false;  // --yes
  Part part = Part::whole;
  bool fences = true;
  bool recopies = false;
  std::string diverged_file;                                     // empty: none
  std::chrono::milliseconds timeout = std::chrono::seconds(90);  // for each wait
};
int promote(CutoverCommand command);
// For these two, the source may have no bootstrap servers.
int failover(CutoverCommand command);
int release(CutoverCommand command);
int discard_release(CutoverCommand command);
// The command's source is the promoted cluster.
int reverse(CutoverCommand command);

// An ApiVersions through each source's listener.
int health(const std::string& config_path, std::chrono::milliseconds timeout, Format format);

}  // namespace proxy
