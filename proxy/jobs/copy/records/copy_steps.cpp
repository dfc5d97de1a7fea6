#include "proxy/jobs/copy/records/copy_steps.hpp"

#include "proxy/jobs/copy/records/json_fields.hpp"
#include "proxy/jobs/copy/records/topic_record.hpp"

namespace proxy {
namespace {

constexpr std::int64_t steps_version = 1;

// No position depends on the steps, so those that are not understood are left out.
CopySteps parse_steps(const std::string& text) {
  return parse_object(text, [](const auto& json) { return steps_from_json(json.at("steps")); }).value_or(CopySteps());
}

using StepEnd = mapping::TopicId CopyStep::*;

CopySteps walk_steps(const CopySteps& steps, const mapping::TopicId& start, StepEnd near, StepEnd far,
                     std::set<mapping::TopicId> visited) {
  constexpr std::size_t steps_max = 500;
  CopySteps found;
  std::vector queue{start};
  for (std::size_t index = 0; index < queue.size(); ++index) {
    if (!visited.insert(queue[index]).second) continue;
    for (const auto& step : steps) {
      if (step.*near != queue[index] || found.size() == steps_max) continue;
      found.insert(step);
      queue.push_back(step.*far);
    }
  }
  return found;
}

}  // namespace

bool is_merged(const MergePositions& merges, const std::string& name, const mapping::TopicId& id) {
  const auto destination_of = [](const boost::json::value& json) {
    return topic_id_field(json, "destination_topic_id");
  };
  const auto prefix = name + ":";
  for (auto at = merges.lower_bound(prefix); at != merges.end() && at->first.starts_with(prefix); ++at)
    if (parse_object(at->second, destination_of, INT64_MAX) == id) return true;
  return false;
}

CopySteps steps_into(const mapping::TopicId& topic, const MergePositions& merges, const TopicRecord* record) {
  CopySteps steps;
  if (record != nullptr && !record->is_promoted()) {
    steps = record->source_steps;
    steps.insert({record->source_topic_id, topic});
  } else {
    const auto prefix = steps_prefix(topic);
    for (auto at = merges.lower_bound(prefix); at != merges.end() && at->first.starts_with(prefix); ++at)
      steps.merge(parse_steps(at->second));
  }
  // Before Kafka 2.8 all topics have the same id.
  std::erase_if(steps,
                [](const CopyStep& step) { return step.from == mapping::TopicId() || step.to == mapping::TopicId(); });
  return steps;
}

CopySteps steps_before(const CopyStep& last, const CopySteps& steps) {
  return walk_steps(steps, last.from, &CopyStep::to, &CopyStep::from, {last.to});
}

CopySteps steps_from(const mapping::TopicId& topic, const CopySteps& steps) {
  return walk_steps(steps, topic, &CopyStep::from, &CopyStep::to, {});
}

// No topic's name has a slash, so these keys differ from those of the progress reports.
std::string steps_prefix(const mapping::TopicId& to) {
  return "/" + to.text() + "/";
}

std::string steps_key(const CopyStep& last) {
  return steps_prefix(last.to) + last.source_id + "/" + last.from.text();
}

std::string steps_value(const CopySteps& steps) {
  if (steps.empty()) return "";
  return boost::json::serialize(boost::json::object{{"version", steps_version}, {"steps", steps_to_json(steps)}});
}

boost::json::array steps_to_json(const CopySteps& steps) {
  boost::json::array json;
  for (const auto& step : steps)
    json.push_back(boost::json::object{
        {"from", step.from.text()}, {"to", step.to.text()}, {"source_id", step.source_id}, {"group", step.group}});
  return json;
}

CopySteps steps_from_json(const boost::json::value& json) {
  CopySteps steps;
  for (const auto& step : json.as_array()) {
    const auto from = mapping::TopicId::parse(field(step, "from")), to = mapping::TopicId::parse(field(step, "to"));
    if (from && to) steps.insert({*from, *to, field(step, "source_id"), field(step, "group")});
  }
  return steps;
}

}  // namespace proxy
