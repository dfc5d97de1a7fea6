#include "proxy/jobs/mirror/trial/trial.hpp"

#include "proxy/jobs/mirror/trial/experiments.hpp"

namespace proxy::trial {
namespace {

struct MirrorExperiment {
  Step step;
  Experiments::Restriction (Experiments::*run)();
  std::vector<Step> needs;
};

const std::vector<MirrorExperiment>& experiments() {
  static const std::vector<MirrorExperiment> all{
      {steps::create, &Experiments::create, {}},
      {steps::records, &Experiments::write_records, {steps::create}},
      {steps::resend, &Experiments::resend, {steps::records}},
      {steps::resume, &Experiments::resume, {steps::records}},
      {steps::markers, &Experiments::write_markers, {steps::records}},
      {steps::padding, &Experiments::pad, {steps::records}},
      {steps::partitions, &Experiments::add_partition, {steps::create}},
      {steps::policy, &Experiments::change_policy, {steps::create}},
      {steps::seeding, &Experiments::seed, {steps::markers, steps::policy}},
      {steps::fence, &Experiments::fence, {steps::resume}},
      {steps::seal, &Experiments::seal, {steps::resume}},
      {steps::settings, &Experiments::change_settings, {steps::create}},
      {steps::backfill, &Experiments::backfill, {steps::create}},
  };
  return all;
}

Plan plan_of(Experiments& scratch, const std::string& topic) {
  using enum kafka::Permission;
  Plan plan{{topic}, {create, read, write, remove, alter, describe_configs, alter_configs}, {}, steps::remove};
  for (const auto& [step, run, needs] : experiments())
    plan.experiments.push_back({step, std::bind_front(run, &scratch), needs, run == &Experiments::create});
  return plan;
}

}  // namespace

Async<Verdict> run_trial(const config::Mirror& config, kafka::Client& destination,
                         std::function<bool()> is_interrupted) {
  const auto topic = scratch_name(destination.scheduler());
  co_await destination.connect(kafka::Use::write);
  Experiments scratch(config, destination, topic);
  co_return co_await run_plan(plan_of(scratch, topic), destination, is_interrupted);
}

void restrict_abilities(const Verdict& verdict, preflight::MirrorReport& report) {
  if (verdict.has_failed(steps::markers) && report.marker_obstacle.empty())
    report.marker_obstacle = "markers have failed in the trial";
  auto& abilities = report.abilities;
  abilities.has_padding &= !verdict.has_failed(steps::padding);
  abilities.has_policy_changes &= !verdict.has_failed(steps::policy);
  abilities.has_backfill &= !verdict.has_failed(steps::markers) && !verdict.has_failed(steps::backfill);
  for (const auto& step : {steps::markers, steps::policy, steps::seeding})
    abilities.has_seeding &= !verdict.has_failed(step);
}

}  // namespace proxy::trial
