// `switch --failover`: sends the clients to the standby as it is, without the active cluster.
#include <fmt/format.h>

#include <utility>

#include "proxy/mirror/lifecycle/recorded_topics.hpp"
#include "proxy/mirror/model/errors.hpp"
#include "proxy/switching/commands.hpp"
#include "proxy/switching/conclusion.hpp"
#include "proxy/switching/formats.hpp"

namespace proxy::switching {
namespace {

class ForcedSwitch final : public cutover::Operation {
 public:
  ForcedSwitch(Command& command, Journal& target)
      : command_(command),
        run_(command.run),
        report_(run_.report),
        journals_(command.journals),
        lost_(*journals_.other_than(target)),
        target_(target),
        client_(target.site().client) {}

  Async<> plan() override {
    state_ = co_await command_.load();
    if (!target_.is_read()) throw FatalError(target_.address() + " does not respond");
    if (is_retreat(state_, target_.cluster_id())) {
      report_.plan = {"lift the fence at " + target_.address() + ", although the switch away from it is committed"};
      report_.warn(found::data_loss, {},
                   "records that clients have written to " + lost_.address() + " since the switch are missing");
    } else if (state_.active == target_.cluster_id()) {
      co_return;
    } else if (state_.phase == Phase::commit) {
      report_.refuse(found::under_way, {},
                     "a switch to that cluster is committed, and the replicas finish it without loss");
    } else if (state_.former == target_.cluster_id()) {
      report_.refuse(found::no_standby, {target_.address()},
                     "is not a standby: it has got no records since the clients left it");
    } else {
      co_await plan_failover();
    }
    if (failover_term(state_).value > mapping::Term::max)
      report_.refuse(found::term_limit, {}, "these clients have been through the most switches possible, 255");
    report_.plan.push_back("send all clients to " + target_.address());
    report_.warn(found::stranded_replicas, {},
                 "stop every replica that can reach only " + lost_.address() + ", because it keeps serving from there");
    report_.warn(found::not_exactly_once, {},
                 "transactional producers may have to be restarted, and exactly-once does not hold across a failover");
  }

  Async<> execute() override {
    Presence presence(journals_, [this] { return command_.member(); });
    Conclusion conclusion(journals_, presence);
    report_.advice = "Repeat the command to finish the failover.";
    auto step = run_.final_step("promote", "making the topics writable", [&] { return promote(conclusion); });
    co_await step;
    step = run_.final_step("open", "sending the clients to " + target_.address(), [this] { return open(); });
    co_await step;
    step = run_.final_step("rejoin", "waiting for the groups to rejoin", [&] { return finish(conclusion); });
    co_await step;
    co_await presence.leave();
    report_.advice =
        fmt::format("The clients now use {}. When {} returns, the replicas fence it; then run `mirrorpid reverse`.",
                    target_.address(), lost_.address());
    if (journals_.state()->former.empty())
      report_.advice =
          fmt::format("The clients now use {}. When {} returns, delete its topics, so that they are copied again.",
                      target_.address(), lost_.address());
  }

 private:
  Async<> plan_failover() {
    cutover::Context context{run_, lost_.site().mirror, lost_.site().client, client_, nullptr};
    const auto failover = cutover::make_failover(context, false);
    co_await failover->plan();
    if (report_.plan.empty() && report_.topics.empty() && !report_.is_refused())
      report_.refuse(found::no_copies, {target_.address()}, "has no copies");
  }

  Async<> promote(Conclusion& conclusion) {
    if (is_retreat(state_, target_.cluster_id())) co_return co_await conclusion.lift_fence(state_, nullptr);
    const auto promoted = co_await conclusion.promote_copies(lost_, target_);
    for (const auto& [name, topic] : promoted.topics) report_.topics[name] = topic;
  }

  // The records of the promoted topics have both ids, and the cutover offsets.
  Async<> describe_copies(mapping::Handover& handover) {
    TopicRecords records(client_, lost_.site().mirror.name);
    co_await cutover::read_records(records);
    for (const auto& topic : select_recorded(lost_.site().mirror, records.all(), client_.metadata()))
      if (const auto record = cutover::current_record(records, topic);
          record && record->is_promoted() && record->source_cluster_id == state_.active)
        handover.topics[topic.name] = {record->source_topic_id, topic.destination_id, {}, record->cutover.offsets};
  }

  // The clients return to the cluster that they were leaving. If they have left, the tables name the other one's ids.
  Async<> describe_originals(mapping::Handover& handover, const mapping::Translation& current) {
    const auto selection = select_topics(target_.site().mirror, client_.metadata(), {});
    std::vector<Async<std::int64_t>> pending;
    for (const auto& partition : cutover::partitions_of(selection.topics))
      pending.push_back(client_.offset(partition, kafka::OffsetSpec::high_watermark));
    const auto ends = co_await gather(std::move(pending));
    auto next = ends.begin();
    for (const auto& topic : selection.topics) {
      const auto row = state_.phase == Phase::open ? current.find_topic(topic.name) : std::nullopt;
      handover.topics[topic.name] = {
          row ? current.tables().topics[*row].broker_id : topic.id, topic.id, {}, {next, next + topic.partitions}};
      next += topic.partitions;
    }
  }

  Async<> open() {
    co_await target_.read();
    const auto latest = *journals_.state();
    if (latest.rank.term > state_.rank.term && latest.active == target_.cluster_id()) co_return;
    if (latest.rank.term > state_.rank.term && !is_retreat(latest, target_.cluster_id()))
      throw FatalError("another switch has moved the clients meanwhile");
    if (latest.phase == Phase::commit && !is_retreat(latest, target_.cluster_id()))
      throw RetriableError("a switch to that cluster has been committed meanwhile");
    state_ = latest;

    const auto current = journals_.translation();
    if (!current) throw FatalError(journals_.damage());
    mapping::Handover handover{failover_term(state_), journals_.scheduler().timestamp()};
    co_await client_.refresh_metadata();
    if (is_retreat(state_, target_.cluster_id()))
      co_await describe_originals(handover, *current);
    else
      co_await describe_copies(handover);
    auto tables = mapping::next_tables(*current, handover);
    tables.sequences.clear();  // the batches that they stand for may not have been copied
    const auto content = serialize(mapping::Translation(handover.term, std::move(tables)).tables());
    Attempt attempt{run_.id, state_.active == target_.cluster_id() ? state_.attempt.to : state_.active,
                    target_.cluster_id(), handover.timestamp};
    attempt.tables = describe_blob(handover.term, "tables-" + run_.id, content);
    co_await target_.store(*attempt.tables, content);
    const bool has_won = co_await journals_.advance(failed_over(state_, attempt));
    if (!has_won) throw RetriableError("the journal has changed meanwhile");
  }

  Async<> finish(Conclusion& conclusion) {
    const auto state = *journals_.state();
    if (state.attempt.id == run_.id && state.phase == Phase::open) co_await conclusion.step(state, "");
  }

  Command& command_;
  cutover::Run& run_;
  cutover::Report& report_;
  Journals& journals_;
  Journal &lost_, &target_;
  kafka::Client& client_;
  State state_;
};

}  // namespace

std::unique_ptr<cutover::Operation> make_switch_failover(Command& command, Journal& target) {
  return std::make_unique<ForcedSwitch>(command, target);
}

}  // namespace proxy::switching
