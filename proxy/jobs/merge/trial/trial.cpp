#include "proxy/jobs/merge/trial/trial.hpp"

#include "proxy/jobs/merge/model/positions_topic.hpp"
#include "proxy/jobs/merge/trial/internal_topics.hpp"
#include "proxy/jobs/merge/trial/writes.hpp"
#include "proxy/state/topic/settings.hpp"

namespace proxy::merge_trial {
namespace {

using trial::Step;

// A file with only listeners also tries what merges need, because those of other processes may write through them.
void add_writes(trial::Plan& plan, const Needs& needs, Writes& writes) {
  const bool has_runs = std::ranges::any_of(needs.merges, [](const config::Merge& merge) { return merge.pipelining; });
  const Step create{"create", "create a scratch topic", "the steps that write to it", true};
  const Step ids{"ids", "store two equal batches with a negative producer ID, and read them back",
                 "this broker as a destination of the proxy or a merge", true};
  const Step refusal{"refusal", "have the broker reject a batch that the proxy refuses",
                     "the proxy's listeners, because records that they refuse would be stored", needs.has_listeners};
  const Step recovery{"recovery", "find the end of the log, as a restarted merge does",
                      "merging past a crash or a change of leader", !needs.merges.empty()};
  const Step runs{"runs", "send a run of batches with acks=0, and read them back in order",
                  "merges, unless their pipelining is off", has_runs};
  const Step topic_id{"topic_id", "find the topic's ID", "salts, so a producer that needs one waits for ever", false};
  plan.experiments = {{create, std::bind_front(&Writes::create, &writes), {}, true},
                      {ids, std::bind_front(&Writes::repeat_negative_id, &writes), {create}},
                      {refusal, std::bind_front(&Writes::send_refusable, &writes), {create}},
                      {recovery, std::bind_front(&Writes::recover, &writes), {create}},
                      {runs, std::bind_front(&Writes::send_run, &writes), {ids}},
                      {topic_id, std::bind_front(&Writes::find_topic_id, &writes), {create}}};
}

// An internal topic that exists is not tried. An administrator may have created it because the destination refuses it.
void add_internal_topics(trial::Plan& plan, const Needs& needs, kafka::Client& destination) {
  const auto exists = [&](const std::string& topic) { return destination.metadata().topic(topic).partitions() > 0; };
  const auto new_topic = [&] { return plan.topics.emplace_back(trial::scratch_name(destination.scheduler())); };
  if (const auto& state = needs.state;
      state && !exists(state->topic) &&
      !(state->topic == state_topic::usual_name && exists(state_topic::fallback_name))) {
    const Step step{"state", "create a topic like the state topic",
                    "the proxy and merges, until you create the state topic yourself", true};
    plan.experiments.push_back(
        {step, std::bind_front(try_state_topic, std::ref(destination), new_topic(), *state), {}, true});
  }
  if (!needs.merges.empty() && !exists(positions_topic_name)) {
    const Step step{"positions", "create a topic like the one for the merges' positions",
                    "a copy of the positions at the destination, and merges with schema registries",
                    std::ranges::any_of(needs.merges, &config::Merge::translates_schemas)};
    plan.experiments.push_back(
        {step, std::bind_front(try_positions_topic, std::ref(destination), new_topic()), {}, true});
  }
}

trial::Plan plan_of(const Needs& needs, kafka::Client& destination, Writes& writes) {
  using enum kafka::Permission;
  trial::Plan plan{{writes.topic()},
                   {create, read, write, remove, describe_configs},
                   {},
                   {"remove", "delete the scratch topics", "a trial that leaves nothing behind", true}};
  add_writes(plan, needs, writes);
  add_internal_topics(plan, needs, destination);
  return plan;
}

}  // namespace

Needs needs_of(const config::Config& config) {
  Needs needs{!config.sources.empty(), {}, config.state};
  for (const auto& merge : config.merges)
    if (&readable_destination_of(config, merge) == &config.destination) needs.merges.push_back(merge);
  return needs;
}

Async<trial::Verdict> run_trial(const Needs& needs, kafka::Client& destination, std::function<bool()> is_interrupted) {
  co_await destination.refresh_metadata();
  const auto replicas = needs.merges.empty() ? std::nullopt : needs.merges.front().replication_factor;
  Writes writes(destination, trial::scratch_name(destination.scheduler()), replicas);
  const auto plan = plan_of(needs, destination, writes);
  co_return co_await trial::run_plan(plan, destination, is_interrupted);
}

Finding untried_warning() {
  return {&trial::found::cannot_begin,
          Severity::warning,
          {},
          "the trial does not run through a listener, which changes the producer IDs",
          "Run `mirrorpid check --trial` with that proxy's file, which also tries what a merge needs"};
}

}  // namespace proxy::merge_trial
