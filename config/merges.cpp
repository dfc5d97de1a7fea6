#include "config/merges.hpp"

#include <bitset>
#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/predicate.hpp>
#include <boost/regex.hpp>
#include <expected>
#include <map>
#include <unordered_map>

#include "config/accepted.hpp"
#include "config/file_limits.hpp"
#include "config/mirrors.hpp"
#include "config/patterns.hpp"
#include "config/topic_template.hpp"

namespace config {
namespace {

std::optional<std::chrono::milliseconds> parse_time(const std::string& text) {
  using namespace std::chrono;
  static const boost::regex form(R"((\d{4})[-/.](\d\d?)[-/.](\d\d?))"
                                 R"((?:[T ]([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d)(?:\.(\d{1,9}))?)?)"
                                 R"( ?(?:Z|UTC|GMT|([+-])([01]\d|2[0-3])(?::?([0-5]\d))?)| UTC)?)",
                                 boost::regex::icase);
  boost::smatch parts;
  if (!boost::regex_match(text, parts, form)) return std::nullopt;
  const auto number = [&](int index) { return parts[index].matched ? std::stoi(parts[index]) : 0; };
  const auto date = year(number(1)) / number(2) / number(3);
  if (!date.ok()) return std::nullopt;
  const auto zone = (hours(number(9)) + minutes(number(10))) * (parts[8] == "-" ? -1 : 1);
  const milliseconds fraction(std::stoi((parts[7].str() + "000").substr(0, 3)));
  return sys_days(date).time_since_epoch() + hours(number(4)) + minutes(number(5)) + seconds(number(6)) + fraction -
         zone;
}

Merge read_merge(Reader& reader, const YamlNode& node, const Config& config, std::set<std::string>& names) {
  const Section section(reader, node, node.place,
                        {"name",           "source",         "topics",          "exclude",
                         "into",           "partitions",     "groups",          "start",
                         "chained",        "region",         "listener",        "group",
                         "rate_max",       "memory_max",     "session_timeout", "replication_factor",
                         "pipelining",     "batches",        "linger",          "origin_header",
                         "source_id",      "earlier_copies", "alter_topics",    "translate_schemas",
                         "ignore_schemas", "accept",         "paused"});
  Merge merge;
  read_copy(reader, node, section, config, names, RegistryKey::allowed, merge);
  merge.fingerprint += 1;  // a mirror that becomes a merge has changed, although its keys may not have
  section.read("into", merge.into, parse_merged_topic);
  section.read("partitions", merge.partitions, parse_partition_count);
  read_patterns(reader, section.find("paused"), merge.paused);
  if (merge.paused.size() == 1 && boost::regex_match(merge.paused[0], boost::regex("true|yes|on", boost::regex::icase)))
    reader.complain(section.find("paused")->key->place,
                    "'paused' takes topics, so this pauses nothing: write paused: ['.*'] to pause all");
  read_patterns(reader, section.find("groups"), merge.groups);
  if (!merge.groups.empty() && merge.partitions)
    reader.complain(section.find("groups")->key->place,
                    "'groups' cannot follow a merge with 'partitions', because one offset cannot stand for several "
                    "source partitions: remove one of the keys. `mirrorpid groups move` works with 'partitions'");
  if (const Entry* own = section.find("group");
      own != nullptr && (own->value->kind == YamlNode::Kind::list || merge.group.contains('*')))
    reader.warn(own->key->place,
                "'group' names the merge's own consumer group. For groups that follow it, write 'groups'");
  section.read("chained", merge.chained, parse_chained);
  section.read("batches", merge.batches, parse_batches);
  read_accepted(reader, section, merge, parse_merge_codes);
  section.read("alter_topics", merge.alter_topics, parse_alter_topics);
  section.read("origin_header", merge.origin_header, parse_header_name);
  section.read("source_id", merge.source_id, parse_source_id);
  if (const auto choice = section.read("earlier_copies", merge.earlier_copies, parse_earlier_copies);
      choice && !start_conflict(merge).empty())
    reader.complain(choice->place, "'earlier_copies' " + start_conflict(merge));
  const auto region = section.read("region", merge.region, parse_region);
  if (const Entry* listener = section.find("listener"))
    merge.listener = read_cluster(reader, *listener, "merges[].listener.client", RegistryKey::refused);
  read_schema_settings(reader, section, config.destination, merge);
  if (region && merge.listener)
    reader.complain(region->place, "'region' has no effect beside 'listener': give it to that listener's source");
  return merge;
}

// Two copies that share a group would each get only some of the partitions.
void refuse_shared_group(Reader& reader, const Merge& merge, const Copy& other) {
  if (!merge.group.empty() && merge.group == other.group &&
      merge.source.bootstrap_servers == other.source.bootstrap_servers)
    reader.complain(merge.place,
                    "'group' is also that of '" + other.name + "', which writes elsewhere: give each its own");
}

using MergeSet = std::bitset<jobs_max>;  // by index

// For each merge, those that write one of its topics. Different patterns can select the same topic too, which only the
// clusters can tell.
std::vector<MergeSet> writers_of_same_topics(const std::vector<Merge>& merges) {
  const auto patterns_of = [](const Merge& merge) -> std::vector<std::string_view> {
    if (merge.listener) return {};
    if (!merge.into.empty() && !TopicTemplate::parse(merge.into)) return {""};  // all go into one topic
    return {merge.topics.begin(), merge.topics.end()};
  };
  std::map<std::string_view, std::unordered_map<std::string_view, MergeSet>> writers;  // by `into` and pattern
  for (std::size_t index = 0; index < merges.size(); ++index)
    for (const auto pattern : patterns_of(merges[index])) writers[merges[index].into][pattern].set(index);
  std::vector<MergeSet> all(merges.size());
  for (std::size_t index = 0; index < merges.size(); ++index)
    for (const auto pattern : patterns_of(merges[index])) all[index] |= writers[merges[index].into][pattern];
  return all;
}

void check_merge(Reader& reader, const Config& config, const Merge& merge, const MergeSet& same_topic) {
  if (!merge.listener && !config.state)
    reader.complain(
        merge.place,
        "a merge needs the state topic to keep its source's producer IDs apart: remove 'state: off', or move "
        "the merge to another file");
  if (config.state && merge.into == config.state->topic)
    reader.complain(merge.place, "'into' is the state topic: choose another one");
  for (const auto& mirror : config.mirrors) refuse_shared_group(reader, merge, mirror);
  for (std::size_t index = 0; index < config.merges.size(); ++index) {
    const auto& other = config.merges[index];
    if (&other < &merge && !merge.source_id.empty() && other.source_id == merge.source_id &&
        other.source.bootstrap_servers != merge.source.bootstrap_servers)
      reader.warn(merge.place, "'source_id' is also that of '" + other.name +
                                   "', which reads from other addresses: give each cluster its own");
    if (&other != &merge && !merge.groups.empty() && same_topic[index])
      reader.warn(merge.place, "'groups' cannot follow into a topic that '" + other.name +
                                   "' writes too: give each source its own, as 'into: SITE.{topic}' does");
    if (other.into != merge.into)
      refuse_shared_group(reader, merge, other);
    else if (&other < &merge && other.source.bootstrap_servers == merge.source.bootstrap_servers &&
             other.topics == merge.topics)
      reader.warn(merge.place,
                  "this has the source, topics and 'into' of '" + other.name + "'. Is the source's address right?");
  }
}

}  // namespace

void read_merges(Reader& reader, const Section& root, Config& config, std::set<std::string>& names) {
  for (const auto& item : items_of(reader, root.find("merges"), "merge"))
    config.merges.push_back(read_merge(reader, *item, config, names));
  const auto same_topics = writers_of_same_topics(config.merges);
  for (std::size_t index = 0; index < config.merges.size(); ++index)
    check_merge(reader, config, config.merges[index], same_topics[index]);
}

std::string start_conflict(const Merge& merge) {
  if (merge.earlier_copies != EarlierCopies::resume || merge.start.kind != Start::Kind::latest) return "";
  return "is continue, but a start at latest would skip what was written since the last copy: start at earliest or at "
         "a time";
}

void note_other_sources(Reader& reader, Config& config) {
  std::size_t size = 0;
  for (const auto& listener : config.sources) size += sizeof(std::string) + listener.cluster_id.size();
  if (size * config.merges.size() > listener_ids_size_max)
    return reader.complain(
        config.merges.back().place,
        "each merge keeps the cluster IDs of all listeners, and this file has too many of both: move "
        "some merges to another process");
  for (auto& merge : config.merges) {
    for (const auto& listener : config.sources) merge.other_source_ids.push_back(listener.cluster_id);
    for (const auto& other : config.merges) {
      if (&other == &merge) continue;
      merge.other_merges.push_back(other.name);
      if (!other.source_id.empty()) merge.other_source_ids.push_back(other.source_id);
    }
  }
}

const Cluster& destination_of(const Config& config, const Merge& merge) {
  if (merge.listener) return *merge.listener;
  return config.destination;
}

const Cluster& readable_destination_of(const Config& config, const Merge& merge) {
  const auto is_its = [&](const Source& source) {
    return is_listener(source, merge.listener->bootstrap_servers.front());
  };
  if (merge.listener && std::ranges::none_of(config.sources, is_its)) return *merge.listener;
  return config.destination;
}

Parsed<std::string> parse_merged_topic(std::string_view text) {
  if (text.empty()) return parse_not_empty(text);
  if (text.starts_with("__")) return std::unexpected("begins with __, which is reserved for internal topics");
  const auto pattern = TopicTemplate::parse(text);
  const auto fixed = pattern ? pattern->prefix + pattern->suffix : std::string(text);
  if (fixed.find_first_of("{}") != std::string::npos)
    return std::unexpected("has braces, which are allowed only around one {topic}, as in eu.{topic}");
  auto parsed = parse_topic_part(pattern && !fixed.empty() ? pattern->name_for("t") : fixed);
  if (parsed && !fixed.empty()) *parsed = text;
  return parsed;
}

Parsed<Batches> parse_batches(std::string_view text) {
  return parse_choice<Batches>(text, {{"keep", Batches::keep}, {"join", Batches::join}});
}

Parsed<std::chrono::milliseconds> parse_linger(std::string_view text) {
  return parse_duration(text, {}, std::chrono::seconds(1));
}

Parsed<std::string> parse_header_name(std::string_view text) {
  constexpr std::size_t size_max = 200;
  if (text.empty()) return parse_not_empty(text);
  if (text.size() > size_max || !std::ranges::all_of(text, [](char letter) { return letter > ' ' && letter <= '~'; }))
    return std::unexpected("is not a header's name: use up to 200 ASCII characters without spaces, such as origin");
  // A mistaken header name would stay in every merged record. So this refuses the likely mistakes: the next option
  // after a forgotten value, NAME=VALUE, and a boolean.
  if (text.starts_with('-') || text.contains('=') || text == "true" || text == "false" || text == "on" || text == "off")
    return std::unexpected("must be the header's name alone, such as origin. Leave the setting out for no header");
  return std::string(text);
}

// It is stored between colons, commas and spaces.
Parsed<std::string> parse_source_id(std::string_view text) {
  static const boost::regex form(R"((?!--)[A-Za-z0-9._-]{1,64})");
  if (text.empty()) return parse_not_empty(text);
  if (!boost::regex_match(text.begin(), text.end(), form))
    return std::unexpected(
        "is not a source's id: use up to 64 letters, digits, dots, hyphens and underscores, such as eu-1");
  return std::string(text);
}

Parsed<std::int32_t> parse_partition_count(std::string_view text) {
  auto parsed = parse_number(text, 1, 100'000);
  if (!parsed) return std::unexpected(std::move(parsed.error()));
  return static_cast<std::int32_t>(*parsed);
}

Parsed<Chained> parse_chained(std::string_view text) {
  return parse_choice<Chained>(text, {{"auto", Chained::automatic}, {"copy", Chained::copy}, {"skip", Chained::skip}});
}

Parsed<EarlierCopies> parse_earlier_copies(std::string_view text) {
  return parse_choice<EarlierCopies>(
      text, {{"ask", EarlierCopies::ask}, {"continue", EarlierCopies::resume}, {"none", EarlierCopies::none}});
}

Parsed<AlterTopics> parse_alter_topics(std::string_view text) {
  return parse_choice<AlterTopics>(text, {{"created", AlterTopics::created}, {"all", AlterTopics::all}});
}

Parsed<Start> parse_start(std::string_view text) {
  if (boost::iequals(text, "earliest")) return Start{Start::Kind::earliest};
  if (boost::iequals(text, "latest")) return Start{Start::Kind::latest};
  if (const auto time = parse_time(std::string(text)); time && time->count() >= 0)
    return Start{Start::Kind::time, time->count()};
  return std::unexpected(
      "is not a start: use earliest, latest, a day such as 2026-12-01, or a time with its zone such as "
      "2026-12-01T08:00:00Z");
}

}  // namespace config
