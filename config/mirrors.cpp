#include "config/mirrors.hpp"

#include <boost/algorithm/string/predicate.hpp>
#include <boost/regex.hpp>
#include <expected>
#include <set>

#include "config/accepted.hpp"
#include "config/clusters.hpp"
#include "config/file_limits.hpp"
#include "config/fingerprint.hpp"
#include "config/merges.hpp"
#include "config/patterns.hpp"

namespace config {
namespace {

Parsed<std::vector<std::string>> parse_pattern_list(std::string_view text) {
  auto patterns = split_list(text);
  for (const auto& pattern : patterns)
    if (auto parsed = parse_pattern(pattern); !parsed) return std::unexpected(std::move(parsed.error()));
  return patterns;
}

Parsed<std::string> parse_mirror_name(std::string_view text) {
  constexpr std::size_t name_size_max = 64;
  return parse_name(text, name_size_max);
}

Mirror read_mirror(Reader& reader, const YamlNode& node, const Config& config, std::set<std::string>& names) {
  const Section section(reader, node, node.place,
                        {"name",
                         "source",
                         "topics",
                         "exclude",
                         "groups",
                         "topic_prefix",
                         "group",
                         "rate_max",
                         "memory_max",
                         "session_timeout",
                         "follow_log_start",
                         "log_start_delay",
                         "replication_factor",
                         "start",
                         "seeding",
                         "backfill",
                         "pipelining",
                         "hold_offsets",
                         "acls",
                         "quotas",
                         "linger",
                         "accept"});
  Mirror mirror;
  read_copy(reader, node, section, config, names, RegistryKey::refused, mirror);
  read_mirror_settings(reader, section, mirror);
  const Entry* groups = section.find("groups");
  mirror.has_default_groups = groups == nullptr;
  if (groups != nullptr) mirror.groups.clear();
  read_patterns(reader, groups, mirror.groups);
  expand_all_groups(mirror);
  section.read("topic_prefix", mirror.topic_prefix, parse_topic_part);
  return mirror;
}

}  // namespace

void read_patterns(Reader& reader, const Entry* entry, std::vector<std::string>& patterns) {
  if (!entry) return;
  const auto add = [&](const std::string& pattern, const Text& text) {
    patterns.push_back(pattern);
    if (const auto warning = pattern_warning(pattern))
      reader.warn(text.place, text.from_environment
                                  ? in_quotes(text.written) +
                                        " looks like a shell wildcard or a list, but is one regular expression"
                                  : *warning);
  };
  if (entry->value->kind == YamlNode::Kind::text) {
    if (const auto list = reader.read(*entry->value, parse_pattern_list))
      for (const auto& pattern : list->value) add(pattern, list->text);
  } else if (reader.expect(*entry->value, YamlNode::Kind::list)) {
    for (const YamlNodePtr& item : entry->value->items)
      if (const auto pattern = reader.read(*item, parse_pattern)) add(pattern->value, pattern->text);
  }
}

Cluster read_cluster(Reader& reader, const Entry& entry, std::string client_key, RegistryKey registry) {
  Cluster cluster{.client_key = std::move(client_key)};
  const auto& place = entry.key->place;
  const auto section =
      registry == RegistryKey::allowed
          ? Section(reader, *entry.value, place, {"bootstrap_servers", "client", "client_file", "schema_registry"})
          : Section(reader, *entry.value, place, {"bootstrap_servers", "client", "client_file"});
  read_schema_registry(reader, section, registry, cluster);
  read_servers(reader, section, cluster);
  read_client(reader, section, cluster);
  return cluster;
}

void read_copy_settings(Reader& reader, const Section& section, Copy& copy) {
  const Entry* topics = section.find("topics");
  read_patterns(reader, topics, copy.topics);
  if (topics && topics->value->kind == YamlNode::Kind::list && topics->value->items.empty())
    reader.complain(topics->value->place, "expected at least one topic or pattern; '.*' stands for all");
  read_patterns(reader, section.find("exclude"), copy.exclude);
  section.read("rate_max", copy.rate_max, parse_rate);
  section.read("memory_max", copy.memory_max, parse_memory);
  section.read("session_timeout", copy.session_timeout, parse_session_timeout);
  section.read("replication_factor", copy.replication_factor, parse_replication_factor);
  section.read("start", copy.start, parse_start);
  section.read("pipelining", copy.pipelining, parse_pipelining);
  section.read("linger", copy.linger, parse_linger);
}

void read_mirror_settings(Reader& reader, const Section& section, Mirror& mirror) {
  read_accepted(reader, section, mirror, parse_mirror_codes);
  section.read("follow_log_start", mirror.follow_log_start, parse_follow_log_start);
  section.read("log_start_delay", mirror.log_start_delay, parse_log_start_delay);
  section.read("seeding", mirror.seeding, parse_seeding);
  section.read("backfill", mirror.backfill, parse_backfill);
  section.read("hold_offsets", mirror.offset_hold, parse_hold_offsets);
  section.read("acls", mirror.acls, parse_boolean);
  section.read("quotas", mirror.quotas, parse_boolean);
}

void read_copy(Reader& reader, const YamlNode& node, const Section& section, const Config& config,
               std::set<std::string>& names, RegistryKey registry, Copy& copy) {
  copy.origin = Origin::mirrors;
  copy.place = node.place;
  // Its own connections go to the destination too, and read such files when they begin.
  copy.fingerprint = fingerprint(reader, node, NamedFiles::counted) ^ config.destination.fingerprint_with_files;
  if (config.state) copy.state_topic = config.state->topic;
  const auto name = section.read_required("name", copy.name, parse_mirror_name);
  if (name && !names.insert(name->value).second)
    reader.complain(name->place, "name " + in_quotes(name->written) + " is already used by another mirror or merge");
  if (const Entry* source = section.require("source"))
    copy.source = read_cluster(reader, *source, copy.kind() + std::string("s[].source.client"), registry);
  section.require("topics");
  read_copy_settings(reader, section, copy);
  section.read("group", copy.group, parse_not_empty);
}

std::vector<YamlNodePtr> items_of(Reader& reader, const Entry* list, const std::string& what) {
  if (!list || !reader.expect(*list->value, YamlNode::Kind::list)) return {};
  if (list->value->items.empty()) reader.complain(list->value->place, "expected at least one " + what);
  const auto items = reader.items(*list->value, jobs_max, what + "s");
  return {items.begin(), items.end()};
}

Parsed<std::string> parse_topic_part(std::string_view text) {
  constexpr std::size_t size_max = 200;
  if (text.empty()) return std::string();
  return parse_name(text, size_max);
}

Parsed<std::string> parse_pattern(std::string_view text) {
  try {
    const boost::regex pattern{std::string(text)};
  } catch (const boost::regex_error&) {
    if (text == "*") return std::unexpected("is not a regular expression: use '.*' to match all names");
    if (text.starts_with('*'))
      return std::unexpected("is not a regular expression: use '.*' instead of '*' to match any text");
    return std::unexpected("is not a regular expression");
  }
  if (text.empty()) return std::unexpected("is empty");
  return std::string(text);
}

Parsed<std::uint64_t> parse_rate(std::string_view text) {
  if (text.ends_with("B/s") || text.ends_with("i/s")) text.remove_suffix(2);  // mb/s could be bits
  return parse_size(text, std::uint64_t{64} << 10, std::uint64_t{1} << 40);
}

Parsed<std::uint64_t> parse_memory(std::string_view text) {
  return parse_size(text, std::uint64_t{8} << 20, std::uint64_t{64} << 30);
}

Parsed<std::chrono::milliseconds> parse_session_timeout(std::string_view text) {
  return parse_duration(text, std::chrono::seconds(6), std::chrono::minutes(5));
}

Parsed<bool> parse_follow_log_start(std::string_view text) {
  if (auto parsed = parse_boolean(text)) return parsed;
  return std::unexpected("is not a value of follow_log_start: use on or off");
}

Parsed<bool> parse_pipelining(std::string_view text) {
  if (auto parsed = parse_boolean(text)) return parsed;
  return std::unexpected("is not a value of pipelining: use on or off");
}

Parsed<std::chrono::milliseconds> parse_hold_offsets(std::string_view text) {
  if (const auto is_on = parse_boolean(text)) return *is_on ? unbounded_hold : std::chrono::milliseconds(0);
  if (auto parsed = parse_duration(text, std::chrono::seconds(1), std::chrono::days(30))) return parsed;
  return std::unexpected("is not a value of hold_offsets: use on, off, or a duration from 1s to 30d, such as 90m");
}

Parsed<std::chrono::milliseconds> parse_log_start_delay(std::string_view text) {
  return parse_duration(text, std::chrono::seconds(0), std::chrono::days(30));
}

Parsed<std::int16_t> parse_replication_factor(std::string_view text) {
  auto parsed = parse_number(text, 1, INT16_MAX);
  if (!parsed) return std::unexpected(std::move(parsed.error()));
  return static_cast<std::int16_t>(*parsed);
}

namespace {

template <typename Choice>
Parsed<Choice> parse_when(std::string_view text, const std::string& key) {
  if (boost::iequals(text, "auto")) return Choice::automatic;
  if (boost::iequals(text, "always")) return Choice::always;
  if (boost::iequals(text, "never")) return Choice::never;
  return std::unexpected("is not a value of " + key + ": use auto, always or never");
}

}  // namespace

Parsed<Seeding> parse_seeding(std::string_view text) {
  return parse_when<Seeding>(text, "seeding");
}

Parsed<Backfill> parse_backfill(std::string_view text) {
  return parse_when<Backfill>(text, "backfill");
}

void read_mirrors(Reader& reader, const Section& root, Config& config, std::set<std::string>& names) {
  for (const auto& item : items_of(reader, root.find("mirrors"), "mirror"))
    config.mirrors.push_back(read_mirror(reader, *item, config, names));
}

std::vector<const Copy*> copies_of(const Config& config) {
  std::vector<const Copy*> copies;
  for (const auto& mirror : config.mirrors) copies.push_back(&mirror);
  for (const auto& merge : config.merges) copies.push_back(&merge);
  return copies;
}

void expand_all_groups(Mirror& mirror) {
  for (auto& pattern : mirror.groups)
    if (pattern == "all") pattern = ".*";
}

}  // namespace config
