// `promote`: the planned move of topics to their copies, in which nothing is lost.
#include <algorithm>

#include "proxy/base/finally.hpp"
#include "proxy/base/log.hpp"
#include "proxy/jobs/copy/topics/fence_marks.hpp"
#include "proxy/jobs/mirror/cutover/activation.hpp"
#include "proxy/jobs/mirror/cutover/preparation.hpp"
#include "proxy/jobs/mirror/cutover/rollback.hpp"

namespace proxy::cutover {
namespace {

class Promotion final : public Operation, private Preparation {
 public:
  Promotion(Context& context, PromotionOptions options) : Preparation(context, options, nullptr) {}

  Async<> plan() override {
    co_await make_plan();
    try {
      co_await require_settable(destination_, facts().groups, context_.config.origin);
    } catch (const RetriableError& error) {
      report_.warn(found::group_active, {}, error.what(), "The promotion waits for that");
    }
  }

  Async<> execute() override {
    const Finally describe([this] {
      report_records(report_, records(), moving_);
      report_records(report_, records(), committed_);
    });
    co_await check_plan();
    std::exception_ptr error;
    try {
      co_await claim_topics();
      if (!moving_.empty()) {
        co_await synchronise();
        co_await close();
      }
      run_.check_signals();
    } catch (const std::exception& failure) {
      log::warn(std::string("cancelling: ") + failure.what());
      error = std::current_exception();
    }
    report_.advice = "The source may be fenced. Repeat the command, or run it with --cancel.";
    if (error) {
      const bool is_open = co_await roll_back(run_, source_, destination_, records(), *claim_, moving_);
      report_.advice = is_open && moving_.size() == report_.topics.size()
                           ? "Nothing was promoted, and the source accepts writes."
                           : "`mirrorpid status` shows the state of each topic.";
      std::rethrow_exception(error);
    }
    co_await commit();
  }

 private:
  Async<> close() {
    run_.restart_timeout();
    const auto all = targets();
    Fence::Targets fenced, open;
    std::ranges::copy_if(all, std::back_inserter(fenced),
                         [](const Fence::Target& one) { return one.original.has_value(); });
    std::ranges::copy_if(fenced, std::back_inserter(open),
                         [this](const Fence::Target& one) { return sources_.at(one.name).value(fence_key) != "0"; });
    Async<> task;
    if (!open.empty()) {
      fenced_at_ = source_.scheduler().now();
      task = run_.step("fence", "fencing the source", [&] { return fence_.refuse_records(open); });
      co_await task;
    }
    if (!open.empty() || fenced.size() < all.size()) {
      task = run_.step("transactions", "waiting for writes and transactions to end",
                       [&] { return fence_.transactions().require_quiet(all); });
      co_await task;
    }
    task = run_.step("drain", "copying the last records", [this] { return drain_->catch_up(); });
    co_await task;
    if (!fenced.empty()) {
      task =
          run_.step("close", "closing the fence to transaction markers", [&] { return fence_.refuse_markers(fenced); });
      co_await task;
    }
    co_await outwait_earlier_command();
    task = run_.step("compare", "copying the final group offsets and comparing the log ends",
                     [this] { return compare(); });
    co_await task;
  }

  Async<> compare() {
    co_await drain_->add_partitions();
    const auto all = targets();
    const auto ends = co_await fence_.transactions().stable_ends(all);
    co_await drain_->require_level(ends);
    if (!options_.fences) co_await drain_->close_gaps();
    drain_->end_holds(Applications::running);
    co_await drain_->sync_final_groups(Applications::running);

    auto checking = for_each(all, [this](const Fence::Target& target) { return fence_.require_closed(target); });
    const auto final_ends = co_await fence_.transactions().stable_ends(all);
    co_await checking;
    if (final_ends != ends) throw RetriableError("the source still receives writes: stop its producers");
    const bool has_grown = co_await drain_->add_partitions();
    if (has_grown) throw RetriableError("a topic got more partitions meanwhile");
    co_await drain_->require_level(ends);
    co_await fence_.transactions().report_unfinished(all, report_);
    fence_.probe().report_unconfirmed(report_);
    note_cutover(ends);
  }

  Async<> commit() {
    co_await store_cutover();
    report_records(report_, records(), moving_);
    for (const auto& topic : moving_)
      for (auto& partition : report_.topics[topic.destination_name].partitions) partition.lag = 0;
    if (!options_.commits) {
      report_.advice = "The topics are prepared. Run the command with --commit to finish, or with --cancel to go back.";
      co_return;
    }
    report_.advice = "The promotion is past its commit point. Repeat the command to finish it.";
    committed_.append_range(moving_);
    co_await activate(run_, destination_, records(), *claim_, committed_, Applications::running);
    if (fenced_at_)
      report_.writes_blocked_ms = (source_.scheduler().now() - *fenced_at_) / std::chrono::milliseconds(1);
    report_.advice = "Point producers and consumers at " + context_.destination_address() + ".";
  }

  std::optional<Scheduler::Time> fenced_at_;
};

}  // namespace

std::unique_ptr<Operation> make_promotion(Context& context, PromotionOptions options) {
  return std::make_unique<Promotion>(context, options);
}

}  // namespace proxy::cutover
