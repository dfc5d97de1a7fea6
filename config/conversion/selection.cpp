#include "config/conversion/selection.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/regex.hpp>
#include <cctype>

#include "config/merges.hpp"
#include "config/mirrors.hpp"
#include "config/patterns.hpp"

namespace config::conversion {
namespace {

// What Boost would read otherwise than Java, or what would reach into the next item, because MirrorMaker joins a list
// into one expression. Empty if the pattern has nothing of the kind.
std::string_view unportable_construct(std::string_view pattern, bool is_last) {
  if (pattern.contains("&&")) return "an intersection of classes with &&";
  bool is_in_class = false;
  for (std::size_t i = 0; i < pattern.size(); ++i) {
    const auto rest = pattern.substr(i);
    if (rest.starts_with("\\Q")) {
      i = pattern.find("\\E", i);
      if (i++ == std::string_view::npos) return "a \\Q without its \\E";
    } else if (rest[0] == '\\') {
      if (rest.size() > 1 && rest[1] >= '1' && rest[1] <= '9') return "a back reference";
      ++i;
    } else if (rest[0] == '[' || rest[0] == ']') {
      if (rest[0] == '[' && is_in_class) return "a class inside a class";
      is_in_class = rest[0] == '[';
    } else if (rest.starts_with("(?") && !is_last) {
      const auto end = rest.find_first_not_of("idmsuxU-", 2);
      if (end != std::string_view::npos && rest[end] == ')') return "a flag that also applies to the later items";
    }
  }
  return {};
}

// The items of a list of patterns. None after a refusal.
std::vector<std::string> convert_patterns(Setting& setting) {
  constexpr std::size_t size_max = 100'000;  // bounds the time to compile them
  if (!setting.expect_literal()) return {};
  const auto refused = [&](const std::string& reason) {
    setting.refuse(reason);
    return std::vector<std::string>();
  };
  if (setting.value.size() > size_max)
    return refused("The list is longer than 100 kB. Use patterns in place of names.");
  auto items = split_at_commas(setting.value);
  for (std::size_t i = 0; i < items.size(); ++i) {
    if (std::ranges::any_of(items[i], [](unsigned char c) { return std::iscntrl(c) != 0; }))
      return refused(
          fmt::format("Item {} has a line break or a control character. Separate items with commas.", i + 1));
    if (const auto construct = unportable_construct(items[i], i + 1 == items.size()); !construct.empty())
      return refused(fmt::format("Item {} has {}, which is not converted. Rewrite it.", i + 1, construct));
    if (const auto parsed = parse_pattern(items[i]); !parsed)
      return refused(fmt::format("Item {} {}. Every comma ends an item.", i + 1, parsed.error()));
  }
  return items;
}

// The first of the keys that is set, or else its default.
Setting& setting_or_default(const Connector& connector, std::initializer_list<std::string> keys, const char* value,
                            Ledger& ledger) {
  auto* setting = connector.first_of(keys);
  return setting != nullptr ? *setting : ledger.add_unwritten(connector.declaration->place, *keys.begin(), value);
}

// A value that becomes a part of topics' names. Empty after a refusal.
std::string name_part(Setting& setting) {
  if (!setting.expect_literal()) return "";
  if (parse_topic_part(setting.value)) return setting.value;
  setting.refuse("The value must be empty, or have up to 200 letters, digits, dots, hyphens and underscores.");
  return "";
}

bool keeps_names(Setting& policy) {
  const bool is_identity = names_class(policy.value, "org.apache.kafka.connect.mirror.IdentityReplicationPolicy") ||
                           policy.value == "io.strimzi.kafka.connect.mirror.IdentityReplicationPolicy";
  if (is_identity)
    policy.carry("Topics keep their names.");
  else if (names_class(policy.value, "org.apache.kafka.connect.mirror.DefaultReplicationPolicy"))
    policy.carry("Topics get the source's alias and the separator as a prefix.");
  else if (policy.expect_literal())
    policy.refuse(
        "A custom policy may give topics any name. Remove it, and set `into` or `topic_prefix` in the output.");
  return is_identity;
}

// MirrorMaker leaves these out whatever its filter says, except `heartbeats`, which means nothing without it.
std::vector<std::string> internal_topics(const Connector& source, const std::string& separator) {
  auto* is_used = source.find("replication.policy.internal.topic.separator.enabled");
  if (is_used != nullptr && is_used->expect_literal()) is_used->carry("It decides which internal topics are excluded.");
  const auto inner = escape_dots(is_used == nullptr || is_same_word(is_used->value, "true") ? separator : ".");
  return {"__.*",
          R"(\..*)",
          "heartbeats",
          R"(mm2.*\.internal)",
          fmt::format("mm2.*{}internal", inner),
          fmt::format(".*{0}checkpoints{0}internal", inner)};
}

// MirrorMaker splits a name at each separator, and takes it for a copy of the destination's topic if a part before the
// last is the destination's alias. An empty separator splits it into characters.
std::optional<std::string> returning_topics(const std::string& alias, const std::string& separator, bool is_identity) {
  const auto* rest = is_identity ? ".*heartbeats" : ".+";  // that policy gives only such names a prefix
  if (separator.empty()) return alias.size() == 1 ? std::optional(".*" + escape_dots(alias) + rest) : std::nullopt;
  if (alias.contains(separator)) return std::nullopt;
  return fmt::format("(.*{0})?{1}{0}{2}", escape_dots(separator), escape_dots(alias), rest);
}

}  // namespace

TopicSelection convert_topics(const Connector& source, Ledger& ledger) {
  const auto read = [&](std::initializer_list<std::string> keys, const char* value) -> Setting& {
    return setting_or_default(source, keys, value, ledger);
  };
  auto& source_alias = read({"source.cluster.alias"}, "source");
  auto& target_alias = read({"target.cluster.alias"}, "target");
  auto& separator_setting = read({"replication.policy.separator"}, ".");
  const bool is_identity = keeps_names(read({"replication.policy.class"}, "DefaultReplicationPolicy"));
  const auto separator = name_part(separator_setting);
  TopicSelection selection;
  selection.alias = name_part(source_alias);
  if (!is_identity) selection.prefix = selection.alias + separator;
  if (const auto into = parse_merged_topic(selection.prefix + "{topic}"); !into)
    source_alias.refuse("The prefix that it makes " + into.error() + ".");
  source_alias.carry("It names the source.");
  target_alias.carry("It names the destination.");
  separator_setting.carry(is_identity ? "It is a part of the internal topics' names." : "It ends the prefix.");
  if (is_identity)
    ledger.note(
        "Even IdentityReplicationPolicy gives a prefix to topics whose names end in `heartbeats`. mirrorpid keeps "
        "their "
        "names, so give such a topic a job of its own with that prefix.");

  auto& topics = read({"topics"}, ".*");
  selection.topics = convert_patterns(topics);
  if (selection.topics.empty()) topics.refuse("The list is empty, so MirrorMaker has copied nothing. Name the topics.");
  topics.carry(selection.topics == std::vector<std::string>{".*"} ? "It selects all topics, and becomes `topics`."
                                                                  : "It becomes `topics`.");

  auto& exclude = read({"topics.exclude", "topics.blacklist"}, R"(.*\.replica)");
  selection.exclude = convert_patterns(exclude);
  exclude.carry("It becomes `exclude`, together with internal topics and the destination's own.");
  auto always = internal_topics(source, separator);
  if (const auto returning = returning_topics(name_part(target_alias), separator, is_identity))
    always.push_back(*returning);
  for (auto& pattern : always)
    if (!std::ranges::contains(selection.exclude, pattern)) selection.exclude.push_back(std::move(pattern));
  ledger.note(
      "MirrorMaker of Kafka 3 also left out `.*[-.]internal`. If you replace that version, readers can see new topics, "
      "unless you add that pattern to `exclude`.");
  if (exclude.key.ends_with("topics.blacklist"))
    ledger.note(
        "MirrorMaker of Kafka 4 ignores `topics.blacklist`. If you replace that version, readers of those topics get "
        "no more records, unless you remove the key and import again.");
  ledger.note("MirrorMaker also copied the source's `heartbeats`, whose readers get no more records.");
  return selection;
}

bool may_match(const Setting& list, std::initializer_list<const char*> names) {
  constexpr std::size_t size_max = 10'000;  // bounds the time to compile them
  const bool may_be_template = list.kind != Setting::Kind::text || list.value.find_first_of("${") != std::string::npos;
  if (may_be_template || list.value.size() > size_max) return true;
  try {
    return std::ranges::any_of(split_at_commas(list.value), [&](const std::string& item) {
      const boost::regex pattern(item);
      return std::ranges::any_of(names, [&](const char* name) { return boost::regex_match(name, pattern); });
    });
  } catch (const std::runtime_error&) {
    return true;
  }
}

std::vector<std::string> convert_groups(const Connector& checkpoint, Ledger& ledger) {
  auto& groups = setting_or_default(checkpoint, {"groups"}, ".*", ledger);
  auto& exclude = setting_or_default(checkpoint, {"groups.exclude", "groups.blacklist"},
                                     "console-consumer-.*,connect-.*,__.*", ledger);
  auto patterns = convert_patterns(groups);
  const auto excluded = convert_patterns(exclude);
  // No job has a key for the groups to leave out.
  if (!patterns.empty() && !excluded.empty()) {
    patterns = {fmt::format("(?!(?:{})$)(?:{})", fmt::join(excluded, "|"), fmt::join(patterns, "|"))};
    if (!parse_pattern(patterns.front())) groups.refuse("It cannot be joined with the excluded groups. Simplify it.");
  }
  groups.carry("It becomes `groups`.");
  exclude.carry("It becomes a negative lookahead in `groups`.");
  return patterns;
}

}  // namespace config::conversion
