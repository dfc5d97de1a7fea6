#include "config/conversion/job.hpp"

#include <algorithm>

#include "config/mirrors.hpp"

namespace config::conversion {
namespace {

// False after a refusal.
bool read_boolean(Setting& setting) {
  if (!setting.expect_literal()) return false;
  if (is_same_word(setting.value, "true")) return true;
  if (!is_same_word(setting.value, "false")) setting.refuse("The value is neither true nor false. Correct it.");
  return false;
}

// A periodic task of MirrorMaker, such as `sync.topic.acls`.
struct PeriodicTask {
  bool is_on = false;
  Setting* setting = nullptr;  // that decides this
};

// A negative interval turns a task off too.
PeriodicTask read_task(const Connector& connector, const std::string& name, bool is_on_by_default, Ledger& ledger) {
  auto* enabled = connector.find(name + ".enabled");
  if (enabled == nullptr)
    enabled =
        &ledger.add_unwritten(connector.declaration->place, name + ".enabled", is_on_by_default ? "true" : "false");
  if (!read_boolean(*enabled)) return {false, enabled};
  auto* interval = connector.find(name + ".interval.seconds");
  if (interval == nullptr || !interval->value.starts_with('-')) return {true, enabled};
  if (enabled->kind != Setting::Kind::unwritten) enabled->ignore("Its negative interval turns it off.");
  return {false, interval};
}

void refuse_plugins(const Connector& connector) {
  struct Plugin {
    const char* key;
    std::string_view standard;
    const char* refusal;
  };
  constexpr std::string_view bytes = "org.apache.kafka.connect.converters.ByteArrayConverter";
  constexpr const char* converter =
      "Any converter but ByteArrayConverter changes records, and mirrorpid does not. Remove it if readers accept the "
      "source's bytes.";
  constexpr const char* filter = "mirrorpid cannot run a custom filter. Remove it, and write its choice as patterns.";
  constexpr Plugin plugins[] = {
      {"key.converter", bytes, converter},
      {"value.converter", bytes, converter},
      {"header.converter", bytes, converter},
      {"topic.filter.class", "org.apache.kafka.connect.mirror.DefaultTopicFilter", filter},
      {"config.property.filter.class", "org.apache.kafka.connect.mirror.DefaultConfigPropertyFilter", filter},
      {"transforms", "",
       "mirrorpid does not transform records. Remove it if readers accept the source's records and topic names."}};
  for (const auto& [key, standard, refusal] : plugins) {
    auto* setting = connector.find(key);
    if (setting == nullptr || !setting->expect_literal()) continue;
    if (names_class(setting->value, standard))
      setting->carry("mirrorpid behaves in this way without a setting.");
    else
      setting->refuse(refusal);
  }
}

void refuse_group_filter(const Connector& checkpoint) {
  auto* filter = checkpoint.find("group.filter.class");
  if (filter != nullptr && !names_class(filter->value, "org.apache.kafka.connect.mirror.DefaultGroupFilter"))
    filter->refuse("mirrorpid cannot run a custom filter. Remove it, and write its choice as `groups`.");
}

class FlowConverter {
 public:
  FlowConverter(const Flow& flow, const Choices& choices, Ledger& ledger)
      : flow_(flow), source_(*flow.source), choices_(choices), ledger_(ledger) {}

  ConvertedJob convert() {
    job_.name = source_.source;
    job_.source = convert_source(source_, ledger_);
    job_.destination = convert_destination(source_, ledger_);
    job_.selection = convert_topics(source_, ledger_);
    refuse_plugins(source_);
    convert_replication_factor();
    convert_start();
    convert_isolation();
    convert_topic_tasks();
    convert_acl_sync();
    if (flow_.heartbeat != nullptr) convert_heartbeats(*flow_.heartbeat);
    if (is_merge()) locate_offsets();
    return job_;
  }

 private:
  bool is_merge() const { return choices_.kind == JobKind::merge; }

  void convert_replication_factor() {
    constexpr std::string_view otherwise = "New topics get the replication factor that mirrorpid chooses by default.";
    auto* factor = source_.find("replication.factor");
    if (factor == nullptr)
      return ledger_.add_unwritten(source_.declaration->place, "replication.factor").ignore(otherwise);
    if (!factor->expect_literal()) return;
    if (factor->value == "-1") return factor->ignore(otherwise);
    const auto parsed = parse_replication_factor(factor->value);
    if (!parsed) return factor->refuse("The value is neither -1 nor a number from 1 to 32767. Correct it.");
    job_.replication_factor = *parsed;
    factor->carry("It becomes `replication_factor`.");
  }

  void convert_start() {
    auto* reset = source_.first_of({"source.consumer.auto.offset.reset", "consumer.auto.offset.reset"});
    if (reset == nullptr || !reset->expect_literal()) return;
    if (is_same_word(reset->value, "earliest")) return reset->carry("mirrorpid starts there by default.");
    job_.starts_at_latest =
        is_merge() && is_same_word(reset->value, "latest") && choices_.earlier_copies == EarlierCopies::none;
    if (job_.starts_at_latest)
      reset->carry("It becomes `start`.");
    else if (is_merge())
      reset->lose("A partition without a position starts at its first record, because a takeover must not skip any.");
    else
      reset->lose("The mirror copies each partition from its first record, unless you add `start`.");
  }

  void convert_isolation() {
    auto* level = source_.first_of({"source.consumer.isolation.level", "consumer.isolation.level"});
    if (level == nullptr) level = &ledger_.add_unwritten(source_.declaration->place, "consumer.isolation.level");
    if (is_same_word(level->value, "read_committed"))
      level->carry("mirrorpid copies only committed records.");
    else
      level->lose(
          "Readers can see a change if the source has transactions. MirrorMaker also copied open and aborted ones, and "
          "mirrorpid copies only committed records.");
  }

  // An operator excludes these settings to give the copies limits of their own.
  void convert_excluded_properties() {
    auto* excluded = source_.first_of({"config.properties.exclude", "config.properties.blacklist"});
    if (excluded == nullptr || !may_match(*excluded, {"retention.ms", "retention.bytes", "delete.retention.ms",
                                                      "max.message.bytes", "cleanup.policy"}))
      return;
    excluded->lose(is_merge() ? "With `alter_topics: all`, the merge raises the retention and message size of "
                                "MirrorMaker's topics to the source's. To keep theirs, set `alter_topics: created`, "
                                "and add partitions yourself."
                              : "A mirror has its own rules for retention, compaction and message sizes, and excludes "
                                "no setting.");
  }

  void convert_topic_tasks() {
    const auto configs = read_task(source_, "sync.topic.configs", true, ledger_);
    job_.alters_all_topics = is_merge() && configs.is_on;
    if (configs.is_on)
      configs.setting->carry(
          is_merge() ? "It becomes `alter_topics: all`, which raises partition counts, retention and message sizes."
                     : "A mirror follows its topics' settings.");
    else
      configs.setting->lose(is_merge() ? "A merge still raises the retention and message size of the topics that it "
                                         "creates. A topic that MirrorMaker has created waits when its source gets "
                                         "more partitions, unless you add `alter_topics: all`."
                                       : "A mirror always follows its topics' settings.");
    if (configs.is_on || !is_merge()) convert_excluded_properties();
    const auto refresh = read_task(source_, "refresh.topics", true, ledger_);
    if (refresh.is_on)
      refresh.setting->carry("mirrorpid finds new topics while it runs.");
    else
      refresh.setting->lose("mirrorpid always copies the new topics that match.");
  }

  void convert_acl_sync() {
    const auto [is_on, setting] = read_task(source_, "sync.topic.acls", true, ledger_);
    if (!is_on) return setting->carry("No ACLs are synced.");
    if (is_merge()) return setting->lose("A merge does not sync ACLs. Grant access at the destination yourself.");
    job_.syncs_acls = setting->kind != Setting::Kind::unwritten;
    if (job_.syncs_acls)
      setting->carry("It becomes `acls`.");
    else
      setting->lose("MirrorMaker syncs ACLs by default, and a mirror does not. Add `acls: true` if you need them.");
  }

  void convert_heartbeats(const Connector& heartbeat) {
    const auto [is_on, setting] = read_task(heartbeat, "emit.heartbeats", true, ledger_);
    if (is_on)
      setting->lose("mirrorpid writes no heartbeats. Watch its lag with `mirrorpid status` or its metrics.");
    else
      setting->carry("No heartbeats are written.");
  }

  void locate_offsets() {
    constexpr std::size_t name_size_max = 249;  // of a topic
    job_.offsets = {job_.name, job_.selection.alias, {}, {}, source_.platform};
    // `import offsets` needs no name unless two connectors disagree, so one that a command cannot show is left out.
    const auto is_shown = [](char c) { return c >= ' ' && c <= '~' && c != '$' && c != '{'; };
    if (source_.name.size() <= name_size_max && std::ranges::all_of(source_.name, is_shown))
      job_.offsets.connector = source_.name;
    auto* topic = source_.find("offsets.storage.topic");
    if (topic == nullptr || !topic->expect_literal()) return;
    if (!parse_name(topic->value, name_size_max)) return topic->refuse("The value is not a topic's name. Correct it.");
    job_.offsets.topic = topic->value;
    topic->carry("The next steps import the offsets from this topic.");
  }

  const Flow& flow_;
  const Connector& source_;
  const Choices& choices_;
  Ledger& ledger_;
  ConvertedJob job_;
};

}  // namespace

bool is_running(const Connector& connector) {
  auto* cause = connector.stopped_by;
  if (auto* enabled = connector.find("enabled"); enabled != nullptr && !read_boolean(*enabled)) cause = enabled;
  if (cause == nullptr) return true;
  if (connector.kind == Connector::Kind::source)
    cause->refuse("The source connector does not run. Remove this setting to convert its flow, or remove the flow.");
  else
    cause->ignore("The connector does not run, so nothing replaces it.");
  return false;
}

ConvertedJob convert_flow(const Flow& flow, const Choices& choices, Ledger& ledger) {
  return FlowConverter(flow, choices, ledger).convert();
}

std::vector<std::string> convert_checkpoints(const Connector& checkpoint, bool shares_topics, Ledger& ledger) {
  refuse_group_filter(checkpoint);
  const auto checkpoints = read_task(checkpoint, "emit.checkpoints", true, ledger);
  if (checkpoints.is_on)
    checkpoints.setting->lose("mirrorpid writes no checkpoints, so RemoteClusterUtils cannot translate offsets.");
  else
    checkpoints.setting->carry("No checkpoints are written.");
  const auto [is_on, setting] = read_task(checkpoint, "sync.group.offsets", false, ledger);
  if (!is_on) {
    setting->carry("No group offsets are synced.");
  } else if (!checkpoints.is_on) {
    setting->ignore("MirrorMaker syncs no group offsets without checkpoints.");
  } else if (shares_topics) {
    setting->lose(
        "Several flows give their topics the same names at one destination, and groups cannot follow into a topic with "
        "several sources. Run `mirrorpid groups move` when a group moves. If the flows share no topic, add `groups`.");
    for (const auto* key : {"groups", "groups.exclude", "groups.blacklist"})
      if (auto* selection = checkpoint.find(key)) selection->lose("The flow's group sync is lost.");
  } else {
    setting->carry("The job keeps the offsets of `groups` at the destination.");
    return convert_groups(checkpoint, ledger);
  }
  return {};
}

}  // namespace config::conversion
