#include "proxy/merge/schemas/rule.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <ranges>

namespace proxy::schemas {
namespace {

[[noreturn]] void give_up(Obstacle::Kind kind, std::string message, std::string remedy = {}) {
  throw Interruption(Obstacle{kind, std::move(message), std::move(remedy)});
}

// A schema of the source, and the subject that it belongs under at the destination.
struct Original {
  Schema schema;
  std::string merged_subject;
  std::optional<SubjectVersion> place = {};  // at the source, if the merged subject continues that one
};

// Record names have no hyphen, so a subject with one is another topic's. A colon begins a context.
bool is_record_name(std::string_view name) {
  return !name.empty() && name.find_first_of("-:") == std::string_view::npos && name != "key" && name != "value";
}

Original find_original(Dialogue& dialogue, const Question& question) {
  const auto [part, id] = question.use;
  const auto shown_id = static_cast<std::uint32_t>(id);
  const auto schema = dialogue.schema(Side::source, id);
  if (!schema) give_up(Obstacle::Kind::unknown, fmt::format("{} has no id {}", registry_name(Side::source), shown_id));
  const auto places = dialogue.subjects(Side::source, id);
  const auto prefix = question.topic + "-", merged_prefix = question.merged_topic + "-";
  for (const auto& place : places)
    if (place.subject == prefix + name_of(part)) return {*schema, merged_prefix + name_of(part), place};
  if (!question.is_declared)
    give_up(Obstacle::Kind::unknown,
            fmt::format("the id {} does not belong to the subject {}{} in {}{}", shown_id, prefix, name_of(part),
                        registry_name(Side::source), places.empty() ? "" : ", but to " + excerpt(places[0].subject)));
  for (const auto& place : places)
    if (place.subject.starts_with(prefix) && is_record_name(std::string_view(place.subject).substr(prefix.size())))
      return {*schema, merged_prefix + place.subject.substr(prefix.size()), place};
  for (const auto& place : places)
    if (is_record_name(place.subject)) return {*schema, place.subject, place};
  return {*schema, merged_prefix + name_of(part)};
}

bool has_same_references(const Schema& one, const Schema& other) {
  auto first = one.references, second = other.references;
  std::ranges::sort(first);
  std::ranges::sort(second);
  return first == second;
}

// Finds the source's schemas in the destination's registry.
class Counterparts {
 public:
  enum class Mode : std::uint8_t { registering, looking_up, verifying };

  Counterparts(Dialogue& dialogue, Mode mode) : dialogue_(dialogue), mode_(mode) {}

  // The schema with the destination's versions in its references. Nothing: the destination lacks one of them.
  std::optional<Schema> with_references(Schema schema, int depth) {
    if (schema.has_rules && mode_ != Mode::verifying)
      give_up(Obstacle::Kind::refused, "the schema has data rules, which are not translated",
              "Let the topic's consumers use the source's registry, and ignore that part");
    if (!schema.references.empty() && depth >= reference_depth_max)
      give_up(Obstacle::Kind::refused, fmt::format("the schema's references are nested over {} deep", depth),
              "Check them for a cycle in " + registry_name(Side::source));
    for (auto& reference : schema.references) {
      auto& target = reference.target;
      if (!versions_.contains(target)) {
        const auto found = find({dialogue_.schema(target), target.subject, target}, depth + 1);
        if (!found) return std::nullopt;
        versions_[target] = found->version ? *found->version : version_of(found->id, target.subject);
      }
      target.version = versions_.at(target);
    }
    return schema;
  }

  // Only a verification returns nothing for an absent schema.
  std::optional<Registration> find(const Original& original, int depth) {
    const auto& subject = original.merged_subject;
    const auto schema = with_references(original.schema, depth);
    if (!schema) return std::nullopt;
    // A lookup can return the id of an equal text that has other references.
    const auto found = dialogue_.look_up(subject, *schema, mode_ == Mode::verifying);
    if (found && has_references_of(found->id, *schema)) return found;
    if (mode_ == Mode::verifying) return std::nullopt;
    if (mode_ == Mode::looking_up)
      give_up(Obstacle::Kind::refused,
              fmt::format("{} lacks the schema under the subject {}, and auto.register.schemas is false",
                          registry_name(Side::destination), excerpt(subject)),
              "Register it there with the text that the source's registry returns, or remove that setting");
    if (original.place) add_earlier_versions(*original.place, subject, depth);
    // No second lookup follows, because a registry that adds its own metadata to a schema would not find it.
    const auto id = dialogue_.add(subject, *schema);
    if (has_references_of(id, *schema)) return Registration{id, std::nullopt};
    give_up(Obstacle::Kind::refused,
            fmt::format(
                "{} returns the id {} for a schema of the subject {}, but that id has other references or another type",
                registry_name(Side::destination), id, excerpt(subject)),
            "Apicurio does that if only the references differ. Use another registry at the destination");
  }

 private:
  [[noreturn]] static void lacks_own_id(Id id) {
    give_up(Obstacle::Kind::unavailable, fmt::format("{} does not show the id {}, which it has just returned",
                                                     registry_name(Side::destination), id));
  }

  bool has_references_of(Id id, const Schema& schema) {
    const auto stored = dialogue_.schema(Side::destination, id);
    if (!stored && mode_ != Mode::verifying) lacks_own_id(id);
    return stored && stored->type == schema.type && has_same_references(*stored, schema);
  }

  std::int32_t version_of(Id id, const std::string& subject) {
    auto places = dialogue_.subjects(Side::destination, id);
    std::erase_if(places, [&](const SubjectVersion& place) { return place.subject != subject; });
    if (places.empty()) lacks_own_id(id);
    return places.back().version;
  }

  // Another partition can meet an earlier version later, which would then be refused or become the latest. The versions
  // before one that the destination has were dealt with when that one was registered.
  void add_earlier_versions(const SubjectVersion& place, const std::string& subject, int depth) {
    auto versions = dialogue_.versions(place.subject);
    std::erase_if(versions, [&](std::int32_t version) { return version >= place.version; });
    if (versions.size() > earlier_versions_max) versions.erase(versions.begin(), versions.end() - earlier_versions_max);
    std::vector<Schema> absent;
    bool is_present = false;
    for (; !versions.empty() && !is_present; versions.pop_back())
      ignoring_refusals([&] {
        auto schema = *with_references(dialogue_.schema({place.subject, versions.back()}), depth);
        is_present = dialogue_.look_up(subject, schema, false).has_value();
        if (!is_present) absent.push_back(std::move(schema));
      });
    for (; !absent.empty(); absent.pop_back()) ignoring_refusals([&] { dialogue_.add(subject, absent.back()); });
  }

  static void ignoring_refusals(const auto& requests) {
    try {
      requests();
    } catch (const Interruption& interruption) {
      const auto* obstacle = std::get_if<Obstacle>(&interruption.cause);
      if (obstacle == nullptr || obstacle->kind != Obstacle::Kind::refused) throw;
    }
  }

  Dialogue& dialogue_;
  const Mode mode_;
  std::map<SubjectVersion, std::int32_t> versions_;  // at the destination, by the source's
};

template <typename Value>
Step<Value> step_of(std::span<const Response> responses, const auto& decide) {
  try {
    Dialogue dialogue(responses);
    return decide(dialogue);
  } catch (const Interruption& interruption) {
    return std::visit([](const auto& cause) { return Step<Value>(cause); }, interruption.cause);
  }
}

}  // namespace

Step<Id> translate(const Question& question, bool may_register, std::span<const Response> responses) {
  return step_of<Id>(responses, [&](Dialogue& dialogue) {
    Counterparts counterparts(dialogue,
                              may_register ? Counterparts::Mode::registering : Counterparts::Mode::looking_up);
    return counterparts.find(find_original(dialogue, question), 0)->id;
  });
}

Step<bool> has_same_schema(const Question& question, Id stored, std::span<const Response> responses) {
  return step_of<bool>(responses, [&](Dialogue& dialogue) {
    Counterparts counterparts(dialogue, Counterparts::Mode::verifying);
    const auto original = find_original(dialogue, question);
    if (const auto found = counterparts.find(original, 0); found && found->id == stored) return true;
    // Another tool's copies can have a right id that the merged topic's subject lacks.
    const auto other = dialogue.schema(Side::destination, stored);
    if (!other || other->type != original.schema.type || other->text != original.schema.text) return false;
    const auto wanted = counterparts.with_references(original.schema, 0);
    return wanted && has_same_references(*other, *wanted);
  });
}

Step<std::monostate> try_registry(Side side, std::span<const Response> responses) {
  return step_of<std::monostate>(responses, [&](Dialogue& dialogue) {
    dialogue.try_credentials(side);
    return std::monostate();
  });
}

}  // namespace proxy::schemas
