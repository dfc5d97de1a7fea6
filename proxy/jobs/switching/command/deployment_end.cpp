// `switch end`: removes the journals of a deployment whose instances have stopped.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "proxy/jobs/switching/command/commands.hpp"
#include "proxy/jobs/switching/journal/confirmation.hpp"
#include "proxy/relay/filters/switch/client_view.hpp"

namespace proxy::switching {
namespace {

class DeploymentEnd final : public cutover::Operation {
 public:
  explicit DeploymentEnd(Command& command)
      : command_(command), journals_(command.journals), report_(command.run.report) {}

  // If the file has no journal of its own, it stands for the deployment whose journal is in its way.
  Async<> plan() override {
    const auto failures = co_await journals_.read_all();
    if (!failures.empty())
      throw FatalError(fmt::format("{}. If that cluster is gone, remove it from the file", fmt::join(failures, "; ")));
    for (auto* journal : journals_.all())
      if (journal->exists() && (journals_.is_own(*journal) || journal->is_damaged())) doomed_.push_back(journal);
    co_await refuse_instances();
    for (const auto* journal : doomed_) {
      const auto& state = journal->state();
      report_.plan.push_back(fmt::format("DELETE {} at {}", switch_journal_name, journal->address()));
      if (state && state->active != journal->cluster_id())
        report_.warn(found::copies_remain, {journal->address()},
                     "is not the active cluster, and keeps its topics as copies or with their fence");
    }
    if (const auto& state = journals_.state(); state && !state->is_between_switches() && state->phase != Phase::open)
      report_.refuse(found::under_way, {}, fmt::format("a switch is in phase {}", to_string(state->phase)),
                     "Run an instance until it has ended");
    warn_of_other_clusters();
    if (const auto* active = journals_.state() ? journals_.find(journals_.state()->active) : nullptr)
      next_ = " A new one for these topics needs " + active->address() + " as its `destination`.";
    if (doomed_.empty()) report_.advice = "The clusters have no journal.";
  }

  Async<> execute() override {
    co_await refuse_instances();
    if (report_.is_refused()) throw FatalError("an instance has started since the plan");
    for (auto* journal : doomed_) {
      co_await command_.run.step("delete", "deleting the journal at " + journal->address(),
                                 [journal] { return remove(*journal); });
    }
    report_.advice = "The deployment has ended." + next_;
  }

 private:
  void warn_of_other_clusters() {
    const auto& state = journals_.state();
    if (!state) return;
    std::set others{state->first_cluster, state->active, state->former, state->attempt.from, state->attempt.to};
    others.erase("");
    for (const auto* journal : journals_.all()) others.erase(journal->cluster_id());
    if (!others.empty())
      report_.warn(found::journal_remains, others, "is not in this file, and keeps its journal",
                   "If it is used again, first run `mirrorpid switch end` with a file that names only it");
  }

  Async<> refuse_instances() {
    std::vector<Async<std::vector<Member>>> pending;
    pending.reserve(doomed_.size());
    for (auto* journal : doomed_) pending.push_back(watch_members(*journal));
    const auto by_journal = co_await gather(std::move(pending));
    std::set<std::string> names;
    for (const auto& members : by_journal)
      for (const auto& instance : only_instances(members)) names.insert(instance.name);
    if (!names.empty())
      report_.refuse(found::replicas_running, names, "still runs", "Move its clients off the proxy, and stop it");
  }

  static Async<> remove(Journal& journal) {
    co_await journal.site().client.refresh_metadata();
    co_await journal.read();
    if (!journal.exists()) co_return;
    co_await journal.remove();
    throw RetriableError("a broker may still list it");
  }

  Command& command_;
  Journals& journals_;
  cutover::Report& report_;
  std::vector<Journal*> doomed_;
  std::string next_;  // the advice on another deployment
};

}  // namespace

std::unique_ptr<cutover::Operation> make_deployment_end(Command& command) {
  return std::make_unique<DeploymentEnd>(command);
}

}  // namespace proxy::switching
