#include "proxy/app/commands/commit_command.hpp"

#include <unistd.h>

#include <csignal>
#include <list>

#include "proxy/app/commands/mirror_common.hpp"
#include "proxy/app/commands/question.hpp"
#include "proxy/base/output.hpp"

namespace proxy {

int run_on_merges(CommitCommand& command, const std::string& unchanged,
                  const std::function<int(EventLoop&, std::vector<group_move::NamedMerge>)>& run) {
  signal(SIGPIPE, SIG_IGN);
  for (auto& one : command.merges)
    if (!prepare(one, one.merge)) return exit_usage;
  try {
    EventLoop loop;
    std::list<kafka::WireClient> clients;
    std::vector<group_move::NamedMerge> connected;
    for (const auto& one : command.merges) {
      const kafka::TransportOptions limited{.rate_max = one.merge.rate_max};
      auto& source = clients.emplace_back(loop, one.merge.source, "source", limited);
      const kafka::TransportOptions options{.target = kafka::Target::either,
                                            .listener_of = &source_id_of(one.merge, source.metadata())};
      connected.push_back({one.merge, source, clients.emplace_back(loop, one.destination, "destination", options)});
    }
    return run(loop, std::move(connected));
  } catch (const std::runtime_error& error) {
    complain(unchanged + ": " + error.what());
    return exit_failed;
  }
}

bool confirm_commit(const CommitCommand& command, const std::string& offsets, const std::string& refusals) {
  if (command.format != Format::text || (isatty(STDERR_FILENO) == 1 && isatty(STDOUT_FILENO) != 1))
    std::fputs(offsets.c_str(), stderr);
  std::fputs(refusals.c_str(), stderr);
  if (ask_to_continue()) return true;
  complain(not_confirmed);
  return false;
}

}  // namespace proxy
