#include "config/mirrors.hpp"

#include <boost/algorithm/string/predicate.hpp>
#include <boost/regex.hpp>
#include <set>

#include "config/clusters.hpp"
#include "config/fingerprint.hpp"
#include "config/merge_values.hpp"
#include "config/patterns.hpp"

namespace config {
namespace {

Parsed<std::vector<std::string>> parse_pattern_list(std::string_view text) {
  auto patterns = split_list(text);
  for (const auto& pattern : patterns)
    if (auto parsed = parse_pattern(pattern); !parsed.value) return {{}, std::move(parsed.problem)};
  return {std::move(patterns), {}};
}

Parsed<bool> parse_switch(std::string_view text) {
  for (const auto* word : {"on", "true", "yes"})
    if (boost::iequals(text, word)) return {true, {}};
  for (const auto* word : {"off", "false", "no"})
    if (boost::iequals(text, word)) return {false, {}};
  return {{}, "is not a boolean: use true or false"};
}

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

Parsed<std::string> parse_mirror_name(std::string_view text) {
  constexpr std::size_t name_size_max = 64;
  return parse_name(text, name_size_max);
}

Cluster read_cluster(Reader& reader, const Entry& entry, std::string client_key) {
  Cluster cluster{.client_key = std::move(client_key)};
  const Section section(reader, *entry.value, entry.key->place, {"bootstrap_servers", "client", "client_file"});
  read_servers(reader, section, cluster);
  read_client(reader, section, cluster);
  return cluster;
}

// What the items of `mirrors` and `merges` share.
Mirror read_copy(Reader& reader, const YamlNode& node, const Section& section, const std::string& list,
                 std::set<std::string>& names) {
  Mirror mirror;
  mirror.origin = Origin::mirrors;
  mirror.place = node.place;
  mirror.fingerprint = fingerprint(reader, node, NamedFiles::counted);
  const auto name = section.read_required("name", mirror.name, parse_mirror_name);
  if (name && !names.insert(name->value).second)
    reader.complain(name->place, "name " + in_quotes(name->written) + " is already used by another mirror or merge");
  if (const Entry* source = section.require("source"))
    mirror.source = read_cluster(reader, *source, list + "[].source.client");
  section.require("topics");
  read_copy_settings(reader, section, mirror);
  section.read("group", mirror.group, parse_not_empty);
  return mirror;
}

Mirror read_mirror(Reader& reader, const YamlNode& node, std::set<std::string>& names) {
  const Section section(reader, node, node.place,
                        {"name", "source", "topics", "exclude", "groups", "topic_prefix", "group", "rate_max",
                         "memory_max", "session_timeout", "follow_log_start", "log_start_delay", "replication_factor",
                         "start", "seeding", "backfill", "pipelining", "acls", "quotas"});
  auto mirror = read_copy(reader, node, section, "mirrors", names);
  read_patterns(reader, section.find("groups"), mirror.groups);
  section.read("topic_prefix", mirror.topic_prefix, parse_topic_part);
  return mirror;
}

Mirror read_merge(Reader& reader, const YamlNode& node, std::set<std::string>& names) {
  const Section section(reader, node, node.place,
                        {"name", "source", "topics", "exclude", "into", "partitions", "start", "chained", "region",
                         "listener", "group", "rate_max", "memory_max", "session_timeout", "replication_factor"});
  auto mirror = read_copy(reader, node, section, "merges", names);
  mirror.fingerprint += 1;  // a mirror that becomes a merge has changed, although its keys may not have
  auto& merge = mirror.merge.emplace();
  section.read("into", merge.into, parse_merged_topic);
  section.read("partitions", merge.partitions, parse_partition_count);
  section.read("chained", merge.chained, parse_chained);
  const auto region = section.read("region", merge.region, parse_region);
  if (const Entry* listener = section.find("listener"))
    merge.listener = read_cluster(reader, *listener, "merges[].listener.client");
  if (region && merge.listener)
    reader.complain(region->place, "'region' has no effect beside 'listener': give it to that listener's source");
  return mirror;
}

// Two that share a group would each get only some of the partitions.
bool share_a_group(const Mirror& merge, const Mirror& other) {
  return !merge.group.empty() && merge.group == other.group &&
         merge.source.bootstrap_servers == other.source.bootstrap_servers &&
         (!other.merge || other.merge->into != merge.merge->into);
}

void check_merge(Reader& reader, const Config& config, const Mirror& merge) {
  if (!merge.merge->listener && !config.state)
    reader.complain(
        merge.place,
        "a merge needs the state topic to keep its source's producer IDs apart: remove 'state: off', or move "
        "the merge to another file");
  if (config.state && merge.merge->into == config.state->topic)
    reader.complain(merge.place, "'into' is the state topic: choose another one");
  for (const auto& other : config.merges)
    if (&other < &merge && other.source.bootstrap_servers == merge.source.bootstrap_servers &&
        other.topics == merge.topics && other.merge->into == merge.merge->into)
      reader.warn(merge.place,
                  "this has the source, topics and 'into' of '" + other.name + "'. Is the source's address right?");
  for (const auto& other : copies_of(config))
    if (share_a_group(merge, other))
      reader.complain(merge.place,
                      "'group' is also that of '" + other.name + "', which writes elsewhere: give each its own");
}

template <typename ReadItem>
std::vector<Mirror> read_list(Reader& reader, const Entry* entry, const std::string& what, ReadItem read_item) {
  std::vector<Mirror> items;
  if (!entry || !reader.expect(*entry->value, YamlNode::Kind::list)) return items;
  if (entry->value->items.empty()) reader.complain(entry->value->place, "expected at least one " + what);
  for (const YamlNodePtr& item : entry->value->items) items.push_back(read_item(*item));
  return items;
}

}  // namespace

void read_copy_settings(Reader& reader, const Section& section, Mirror& mirror) {
  const Entry* topics = section.find("topics");
  read_patterns(reader, topics, mirror.topics);
  if (topics && topics->value->kind == YamlNode::Kind::list && topics->value->items.empty())
    reader.complain(topics->value->place, "expected at least one topic or pattern; '.*' stands for all");
  read_patterns(reader, section.find("exclude"), mirror.exclude);
  section.read("rate_max", mirror.rate_max, parse_rate);
  section.read("memory_max", mirror.memory_max, parse_memory);
  section.read("session_timeout", mirror.session_timeout, parse_session_timeout);
  section.read("follow_log_start", mirror.follow_log_start, parse_follow_log_start);
  section.read("log_start_delay", mirror.log_start_delay, parse_log_start_delay);
  section.read("replication_factor", mirror.replication_factor, parse_replication_factor);
  section.read("start", mirror.start, parse_start);
  section.read("seeding", mirror.seeding, parse_seeding);
  section.read("backfill", mirror.backfill, parse_backfill);
  section.read("pipelining", mirror.pipelining, parse_pipelining);
  section.read("acls", mirror.acls, parse_switch);
  section.read("quotas", mirror.quotas, parse_switch);
}

Parsed<std::string> parse_topic_part(std::string_view text) {
  constexpr std::size_t size_max = 200;
  if (text.empty()) return {std::string(), {}};
  return parse_name(text, size_max);
}

Parsed<std::string> parse_pattern(std::string_view text) {
  try {
    const boost::regex pattern{std::string(text)};
  } catch (const boost::regex_error&) {
    if (text == "*") return {{}, "is not a regular expression: use '.*' to match all names"};
    if (text.starts_with('*')) return {{}, "is not a regular expression: use '.*' instead of '*' to match any text"};
    return {{}, "is not a regular expression"};
  }
  if (text.empty()) return {{}, "is empty"};
  return {std::string(text), {}};
}

Parsed<std::uint64_t> parse_rate(std::string_view text) {
  return parse_size(text, std::uint64_t{64} << 10, std::uint64_t{1} << 40);
}

Parsed<std::uint64_t> parse_memory(std::string_view text) {
  return parse_size(text, std::uint64_t{8} << 20, std::uint64_t{64} << 30);
}

Parsed<std::chrono::milliseconds> parse_session_timeout(std::string_view text) {
  return parse_duration(text, std::chrono::seconds(6), std::chrono::minutes(5));
}

Parsed<bool> parse_follow_log_start(std::string_view text) {
  if (auto parsed = parse_switch(text); parsed.value) return parsed;
  return {{}, "is not a value of follow_log_start: use on or off"};
}

Parsed<bool> parse_pipelining(std::string_view text) {
  if (auto parsed = parse_switch(text); parsed.value) return parsed;
  return {{}, "is not a value of pipelining: use on or off"};
}

Parsed<std::chrono::milliseconds> parse_log_start_delay(std::string_view text) {
  if (text == "0") return {std::chrono::milliseconds(0), {}};
  return parse_duration(text, std::chrono::seconds(0), std::chrono::days(30));
}

Parsed<std::int16_t> parse_replication_factor(std::string_view text) {
  auto parsed = parse_number(text, 1, INT16_MAX);
  if (!parsed.value) return {{}, std::move(parsed.problem)};
  return {static_cast<std::int16_t>(*parsed.value), {}};
}

namespace {

template <typename Choice>
Parsed<Choice> parse_choice(std::string_view text, const std::string& key) {
  if (boost::iequals(text, "auto")) return {Choice::automatic, {}};
  if (boost::iequals(text, "always")) return {Choice::always, {}};
  if (boost::iequals(text, "never")) return {Choice::never, {}};
  return {{}, "is not a value of " + key + ": use auto, always or never"};
}

}  // namespace

Parsed<Seeding> parse_seeding(std::string_view text) {
  return parse_choice<Seeding>(text, "seeding");
}

Parsed<Backfill> parse_backfill(std::string_view text) {
  return parse_choice<Backfill>(text, "backfill");
}

void read_copies(Reader& reader, const Section& root, Config& config) {
  std::set<std::string> names;
  config.mirrors = read_list(reader, root.find("mirrors"), "mirror",
                             [&](const YamlNode& item) { return read_mirror(reader, item, names); });
  config.merges = read_list(reader, root.find("merges"), "merge",
                            [&](const YamlNode& item) { return read_merge(reader, item, names); });
  const Entry* destination = root.find("destination");
  for (auto* list : {&config.mirrors, &config.merges})
    for (auto& copy : *list) {
      if (config.state) copy.state_topic = config.state->topic;
      // Their own connections go there too, and read such files when they begin.
      if (destination) copy.fingerprint ^= fingerprint(reader, *destination->value, NamedFiles::counted);
    }
  for (const auto& merge : config.merges) check_merge(reader, config, merge);
}

std::vector<Mirror> copies_of(const Config& config) {
  auto copies = config.mirrors;
  copies.insert(copies.end(), config.merges.begin(), config.merges.end());
  return copies;
}

const Cluster& destination_of(const Config& config, const Mirror& copy) {
  if (copy.merge && copy.merge->listener) return *copy.merge->listener;
  return config.destination;
}

}  // namespace config
