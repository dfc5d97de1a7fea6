#include "proxy/switching/journals.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "proxy/filters/client_view.hpp"
#include "proxy/mirror/model/errors.hpp"
#include "proxy/switching/formats.hpp"

namespace proxy::switching {
namespace {

Async<> read_with_retries(Journal& journal) {
  constexpr int attempts = 3;
  for (int attempt = 1;; ++attempt) {
    try {
      co_await journal.read();
      co_return;
    } catch (const std::runtime_error&) {
      if (attempt == attempts) throw;
    }
    co_await journal.site().client.scheduler().sleep(std::chrono::milliseconds(200));
  }
}

}  // namespace

Async<std::string> failure_of(Scheduler& scheduler, Scheduler::Duration limit, Async<> task) {
  try {
    const bool has_finished = co_await finishes_within(scheduler, limit, std::move(task));
    co_return has_finished ? "" : fmt::format("no response within {} s", limit / std::chrono::seconds(1));
  } catch (const std::runtime_error& error) {
    co_return error.what();
  }
}

Journals::Journals(const std::vector<Site>& sites) {
  for (const auto& site : sites) all_.emplace_back(site);
}

Journal* Journals::find(const std::string& cluster_id) {
  const auto found = std::ranges::find(all_, cluster_id, &Journal::cluster_id);
  return found == all_.end() || cluster_id.empty() ? nullptr : &*found;
}

Journal& Journals::of(const std::string& cluster_id) {
  if (auto* journal = find(cluster_id)) return *journal;
  throw RetriableError("cluster " + cluster_id + " does not respond as `destination` or as `switch.peer`");
}

Journal* Journals::other_than(const Journal& journal) {
  if (all_.size() < 2) return nullptr;
  return &journal == &all_.front() ? &all_.back() : &all_.front();
}

// A journal that is still being read may show a state whose tables it has deleted since.
const std::optional<State>& Journals::state() {
  for (const auto& journal : all_) {
    const auto& found = journal.state();
    if (!journal.is_read() || !found || (state_ && found->rank <= state_->rank)) continue;
    if (state_ && found->first_cluster != state_->first_cluster) continue;
    state_ = found;
    changed.notify();
  }
  return state_;
}

std::optional<std::string> Journals::find(const Blob& blob) const {
  for (const auto& journal : all_)
    if (auto content = journal.find(blob)) return content;
  return std::nullopt;
}

std::shared_ptr<const mapping::Translation> Journals::translation() {
  if (!state() || state_->tables == translated_) return translation_;
  auto content = find(*state_->tables);
  auto tables = content ? parse_tables(std::move(*content)) : std::nullopt;
  if (!tables) return nullptr;
  translation_ = std::make_shared<const mapping::Translation>(state_->rank.term, std::move(*tables));
  translated_ = state_->tables;
  return translation_;
}

std::string Journals::damage() {
  for (const auto& journal : all_)
    if (!journal.damage().empty())
      return fmt::format("{} at {}: {}. Upgrade mirrorpid, or delete that topic if the other cluster has a sound copy",
                         switch_journal_name, journal.address(), journal.damage());
  if (all_.size() == 2 && !all_.front().cluster_id().empty() && all_.front().cluster_id() == all_.back().cluster_id())
    return "`destination` and `switch.peer` both have the cluster id " + all_.front().cluster_id() +
           ": correct the addresses, or format the new cluster with another id";
  if (!state()) return "";
  for (const auto& journal : all_)
    if (journal.state() && journal.state()->first_cluster != state_->first_cluster)
      return fmt::format("the two clusters' {} topics belong to different proxies: delete the standby's, and restart",
                         switch_journal_name);
  if (!translation())
    return fmt::format("the tables of term {} in {} are damaged or from a later release", state_->rank.term.value,
                       switch_journal_name);
  const bool are_known = std::ranges::none_of(all_, [](const Journal& one) { return one.cluster_id().empty(); });
  if (are_known && find(state_->active) == nullptr)
    return "the active cluster is " + state_->active +
           ", which is neither `destination` nor `switch.peer`: name it as one of them";
  return "";
}

Async<bool> Journals::advance(State next) {
  auto& journal = of(next.active);
  co_await journal.propose(next);
  co_return state() == next;
}

Async<> Journals::copy_to(Journal& journal) {
  if (!journal.is_read() || !state() || !damage().empty()) co_return;
  const auto copied = *state_;
  if (copied.tables && !journal.has(*copied.tables)) {
    auto content = find(*copied.tables);
    if (!content) content = serialize(translation_->tables());
    if (describe_blob({}, "", *content).checksum != copied.tables->checksum) co_return;
    co_await journal.store(*copied.tables, std::move(*content));
  }
  if (!journal.state() || journal.state()->rank < copied.rank) co_await journal.propose(copied);
}

Async<std::vector<std::string>> Journals::read_all() {
  std::vector<Async<std::string>> pending;
  pending.reserve(all_.size());
  for (auto& journal : all_) pending.push_back(failure_of(scheduler(), lease, read_with_retries(journal)));
  auto failures = co_await gather(std::move(pending));
  std::erase(failures, "");
  co_return failures;
}

}  // namespace proxy::switching
