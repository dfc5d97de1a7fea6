// `release --discard`: deletes released topics, so that mirrors copy them again.
#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/cutover/operations.hpp"
#include "proxy/jobs/mirror/lifecycle/recorded_topics.hpp"

namespace proxy::cutover {
namespace {

class Discard final : public Operation {
 public:
  explicit Discard(Context& context)
      : context_(context), report_(context.run.report), destination_(context.destination), records_(destination_) {}

  Async<> plan() override {
    auto connecting = destination_.connect(kafka::Use::write);
    co_await context_.source.connect(kafka::Use::read);
    co_await connecting;
    topics_ = co_await select();
    report_records(report_, records_, topics_);
    if (topics_.empty()) co_return;
    report_.plan = {"delete " + count_of(topics_.size(), "released topic") +
                    " at the destination, and the groups' offsets in them. This cannot be cancelled"};
    report_.warn(
        found::data_loss, {},
        "the records that were written since the release are lost, and so are those that the source has deleted");
  }

  Async<> execute() override {
    const auto current = co_await select();
    const auto id_of = [](const SelectedTopic& topic) { return std::pair(topic.name, topic.destination_id); };
    if (report_.is_refused() || !std::ranges::equal(current, topics_, {}, id_of, id_of))
      throw FatalError("the topics have changed since the plan");
    auto step = context_.run.step("transactions", "waiting for the transactions in the released topics",
                                  [this] { return require_no_transactions(); });
    co_await step;
    report_.advice = "Repeat the command to finish.";
    step = context_.run.final_step("delete", "deleting the released topics", [this] {
      return for_each(topics_, [this](const SelectedTopic& topic) { return remove(topic); });
    });
    co_await step;
    for (const auto& topic : topics_) report_.topics[topic.destination_name] = {"missing"};
    report_.advice = "A running mirror copies the topics again. They are a standby when `mirrorpid status` says Ready.";
  }

 private:
  Async<Topics> select() {
    const auto selection = co_await fetch_selection(context_.config, context_.source, destination_);
    co_await read_records(records_);
    Topics released;
    std::set<std::string> names;
    for (const auto& topic : select_recorded(context_.config, records_.all(), destination_.metadata())) {
      const auto record = current_record(records_, topic);
      if (topic.destination_partitions == 0 || !record || !record->is_promoted() || !may_delete(topic, *record))
        continue;
      released.push_back(topic);
      names.insert(topic.destination_name);
    }
    if (released.empty() && !report_.is_refused() && !selection.unmatched.empty())
      throw FatalError(selection.unmatched_message());
    if (released.empty()) co_return released;
    const auto active =
        co_await destination_.retry([&](kafka::Freshness) { return find_active_groups(destination_, names, ""); });
    for (const auto& group : active.all())
      if (!is_accepted(context_.config.accepted, found::group_active, group))
        report_.refuse(found::group_active, {group}, "the group still reads a released topic",
                       "Stop its consumers at the destination, and wait until it is empty");
    co_return released;
  }

  // Adds the reason to the report if not.
  bool may_delete(const SelectedTopic& topic, const TopicRecord& record) {
    const auto& source = context_.source.metadata();
    const auto original = source.topics.find(topic.name);
    if (!record.is_released)
      report_.warn(found::past_commit, {topic.name}, "was promoted and not released, so it stays as it is");
    else if (record.source_cluster_id != source.cluster_id)
      report_.refuse(found::other_source, {topic.name}, "was the copy of cluster " + record.source_cluster_id,
                     "check --from");
    else if (original == source.topics.end() || original->second.id != record.source_topic_id)
      report_.refuse(found::last_copy, {topic.name},
                     "was deleted at the source or may not be described there, so this may be its last copy",
                     "Exclude it");
    else
      return true;
    return false;
  }

  // A coordinator writes its markers by the topic's name, so those for a deleted topic would land in its new copy.
  Async<> require_no_transactions() {
    FenceTargets targets;
    for (const auto& topic : topics_)
      targets.push_back({topic.destination_name, topic.destination_partitions, {}, {}, {}});
    co_await transactions_.require_no_transactions(targets);
  }

  Async<> remove(const SelectedTopic& topic) {
    try {
      co_await destination_.delete_topic(topic.destination_name, topic.destination_id, nullptr);
    } catch (const kafka::Error& error) {
      if (error.code() != kafka::Code::unknown_topic_or_partition && error.code() != kafka::Code::unknown_topic_id)
        throw;
    }
  }

  Context& context_;
  Report& report_;
  kafka::Client& destination_;
  TopicRecords records_;
  TransactionWatch transactions_{destination_};
  Topics topics_;
};

}  // namespace

std::unique_ptr<Operation> make_discard(Context& context) {
  return std::make_unique<Discard>(context);
}

}  // namespace proxy::cutover
