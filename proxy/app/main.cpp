#include <fcntl.h>
#include <unistd.h>

#include <cstdio>

#include "proxy/app/console/options/syntax.hpp"
#include "proxy/app/service/runner/membership.hpp"
#include "proxy/base/log.hpp"
#include "proxy/base/output.hpp"

int main(int argc, char** argv) {
  using namespace proxy;
  // A standard descriptor that was closed would become a socket's or a file's number, and log lines went there.
  for (int opened = 0; opened >= 0 && opened <= STDERR_FILENO;) {
    opened = open("/dev/null", O_RDWR);
    if (opened > STDERR_FILENO) close(opened);
  }
  cli::Command program{
      .name = "mirrorpid",
      .summary = "A producer ID proxy for Apache Kafka that also merges, mirrors and moves topics",
      .usages = {"SUBCOMMAND [OPTIONS]"},
      .options = {{"--version", "", "Print the version"}},
      .examples = {"serve --config proxy.yaml", "merge --from eu:9092 --source-id eu --to hub:9092 orders --into all",
                   "mirror --from a:9092 --to b:9092 orders", "switch --help"},
      .subcommands = {cli::merge_command(), cli::groups_command(), cli::position_command(), cli::import_command()}};
  for (auto& command : cli::service_commands()) program.subcommands.push_back(std::move(command));
  for (auto& command : cli::mirror_commands()) program.subcommands.push_back(std::move(command));
  program.subcommands.push_back(cli::switch_command());
  program.subcommands.push_back(cli::explain_command());

  int result = cli::dispatch(program, {argv + std::min(argc, 1), argv + argc});
  if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0) {
    complain("standard output cannot be written");
    result = exit_failed;
  }
  if (Membership::is_any_leaving()) {
    log::finish();
    _exit(result);
  }
  return result;
}
