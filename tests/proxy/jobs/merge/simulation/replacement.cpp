#include "tests/proxy/jobs/merge/simulation/replacement.hpp"

#include "proxy/jobs/merge/model/findings.hpp"
#include "tests/proxy/jobs/merge/foreign_copier.hpp"
#include "tests/proxy/jobs/merge/simulation/audit.hpp"
#include "tests/proxy/jobs/world/verdicts.hpp"

namespace standby {
namespace {

using namespace std::chrono_literals;

class Replacement {
 public:
  explicit Replacement(World& world) : world_(world) {
    site_.create_topic(topic, partitions, 1);
    hub_.create_topic(topic, partitions, 1, {{"message.timestamp.type", is_stamped_ ? "LogAppendTime" : "CreateTime"}});
    route_.merge->name = "replacement";
    route_.merge->topics = {topic};
    route_.merge->earlier_copies = config::EarlierCopies::ask;
    copier_.changes_values = world.one_in(6);
  }

  void run() {
    for (int left = 5 + world_.draw(25); left > 0; --left) take_step();
    if (world_.one_in(6)) repeat_last_copy();
    if (world_.one_in(2)) copier_.store_offsets();
    for (auto& log : logs_) log.copied = count_copies(log);
    switch (world_.draw(3)) {
      case 0: import_offsets(); break;
      case 1: follow_verify(); break;
      default: break;
    }
    // The manual says that `ask` cannot recognise changed values.
    if (copier_.changes_values || world_.one_in(2)) route_.merge->earlier_copies = config::EarlierCopies::resume;
    for (int round = 0; follow_status(); ++round) require(round < 2, "the remedies after a copier do not help");
    // Repeating one partition frees the copier's records, which can equal the other's if they have no time of their
    // own.
    const bool may_wait = is_stamped_ && recurrence_ > 0 && std::ranges::any_of(logs_, &Log::may_repeat);
    require(world_.copy_once(route_) == 0 || (may_wait && follow_status() && world_.copy_once(route_) == 0),
            "the merge fails after a copier");
    for (auto& log : logs_) judge(log);
  }

 private:
  static constexpr const char* topic = "traced";
  static constexpr std::int32_t partitions = 2;

  struct Log {
    TopicPartition partition;
    std::map<std::string, int> copied = {};  // by id: how often the copier has written it, also if that has expired
    std::set<std::string> expired = {};      // at the hub
    // What a message that the operator has followed has announced.
    bool may_lose = false, may_repeat = false;
  };

  void take_step() {
    auto& log = logs_.at(static_cast<std::size_t>(world_.draw(partitions)));
    switch (world_.draw(10)) {
      case 0: return copier_.crash();
      case 1: return copier_.store_offsets();
      case 2: return expire_at_site(log);
      case 3: return expire_at_hub(log);
      case 4:
      case 5:
      case 6: return copier_.copy(log.partition, 1 + world_.draw(6));
      default: break;
    }
    const auto time = world_.clock.timestamp();
    for (int left = 1 + world_.draw(4); left > 0; --left) {
      const auto id = std::to_string(++records_);
      const auto value = world_.draw(3) < recurrence_ ? fmt::format("state {}", world_.draw(3)) : id;
      write_traced(world_, site_, log.partition, {time, "k", value, id, "app"});
    }
    world_.run_for(2ms);
  }

  // A record that the copier repeats after a crash equals the next one, which it has not reached.
  void repeat_last_copy() {
    for (const auto& log : logs_) copier_.copy(log.partition, records_);
    copier_.store_offsets();
    const auto& partition = logs_.front().partition;
    const auto time = world_.clock.timestamp();
    for (int i = 0; i < 2; ++i)
      write_traced(world_, site_, partition, {time, "k", "twin", std::to_string(++records_), "app"});
    copier_.copy(partition, 1);
    copier_.crash();
    copier_.copy(partition, 1);
  }

  void expire_at_site(const Log& log) {
    const auto start = site_.log_start(log.partition);
    site_.delete_records(log.partition, std::min(start + world_.draw(4), site_.log_end(log.partition)));
  }

  // The newest copy stays, because the manual excludes a destination that has deleted all.
  void expire_at_hub(Log& log) {
    const auto copies = read_traced(world_, hub_, log.partition);
    if (copies.size() < 2 || !world_.one_in(3)) return;
    const auto count = 1 + static_cast<std::size_t>(world_.draw(copies.size() - 1));
    for (const auto& copy : std::span(copies).first(count)) log.expired.insert(copy.id);
    hub_.delete_records(log.partition, copies[count].offset);
  }

  std::map<std::string, int> count_copies(const Log& log) {
    std::map<std::string, int> counts;
    for (const auto& record : read_traced(world_, hub_, log.partition)) ++counts[record.id];
    return counts;
  }

  void import_offsets() {
    OffsetImporter importer(world_, {route_}, {.accepted = {proxy::offset_import::refused::records_deleted.code}});
    const auto exit_code = importer.commit();
    world_.note("import offsets: " + importer.text());
    require(exit_code == 0 || has_words(importer.text(), "no_offsets"), "the import of a copier's offsets is refused");
    if (exit_code != 0) return;
    world_.happen("copier: offsets imported");
    // The manual says that the search cannot recognise changed values.
    for (auto& log : logs_) log.may_repeat = copier_.has_unstored(log.partition) && copier_.changes_values;
  }

  // Either offset of a choice, or the only one.
  void follow_reset(Log& log, const std::string& remedy) {
    world_.note(fmt::format("{}: {}", to_string(log.partition), remedy));
    const auto number_after = [&](std::string_view words) {
      return std::stoll(remedy.substr(remedy.rfind(words) + words.size()));
    };
    std::int64_t offset = 0;
    if (!has_words(remedy, "@OFFSET")) {
      world_.happen("copier: proved offset");
      offset = number_after("@");
    } else if (world_.one_in(2)) {
      world_.happen("copier: higher offset");
      offset = number_after("Offset ");
      log.may_lose = true;
      log.may_repeat = log.may_repeat || !has_words(remedy, "repeats nothing");
    } else {
      world_.happen("copier: lower offset");
      offset = number_after("records, and ");
      log.may_repeat = true;
    }
    site_.commit(proxy::group_of(*route_.merge, hub_.id()), log.partition, offset);
  }

  void follow_verify() {
    for (const auto& verdict : ask_verify(world_, route_))
      for (const auto& remedy : verdict.all_remedies())
        if (has_words(remedy, "position set"))
          follow_reset(logs_.at(static_cast<std::size_t>(verdict.source.partition)), remedy);
  }

  // Returns whether a partition would wait.
  bool follow_status() {
    bool waits = false;
    for (const auto& finding : ask_status(world_, route_).findings.with(proxy::Severity::problem)) {
      if (!lacks_position(finding)) continue;
      waits = true;
      if (has_words(finding.text(), "position set"))
        follow_reset(logs_.at(has_words(finding.message, "partition 1") ? 1 : 0), finding.text());
      else
        route_.merge->earlier_copies = config::EarlierCopies::resume;
    }
    return waits;
  }

  // The copier has copied a deleted equal record after this one was written. It has reached none of the records that
  // the site still has, or the hub has kept only the copy that it repeated after a crash. Neither log shows the
  // difference to a copy of this one.
  bool has_deleted_twin(Log& log, const std::vector<TracedRecord>& originals, const TracedRecord& record) {
    const auto was_copied = [&](const TracedRecord& one) { return log.copied[one.id] > 0; };
    const bool is_behind = std::ranges::none_of(originals, was_copied);
    return std::ranges::any_of(read_traced(world_, hub_, log.partition), [&](const TracedRecord& copy) {
      const bool is_deleted = std::ranges::count(originals, copy.id, &TracedRecord::id) == 0;
      return is_deleted && was_copied(copy) && (is_behind || log.expired.contains(copy.id)) &&
             copy.value == record.value && copy.timestamp >= record.timestamp;
    });
  }

  void judge(Log& log) {
    auto stored = count_copies(log);
    const auto originals = read_traced(world_, site_, log.partition);
    for (auto* cluster : {&site_, &hub_})
      for (const auto& one : read_traced(world_, *cluster, log.partition))
        world_.note(fmt::format("{} at offset {} of {}: {}", one.id, one.offset,
                                cluster == &site_ ? "the site" : "the hub", *one.value));
    for (const auto& record : originals) {
      const bool was_copied = log.copied[record.id] > 0 || log.expired.contains(record.id);
      const auto merged_copies = stored[record.id] - log.copied[record.id];
      // Nothing shows how far a copier had come before its crash once the hub has deleted those copies.
      const bool is_hidden = log.copied[record.id] == 0 && copier_.is_repeating(log.partition);
      const auto name = fmt::format("after a copier, offset {} of {}", record.offset, to_string(log.partition));
      require(was_copied || merged_copies > 0 || log.may_lose || has_deleted_twin(log, originals, record),
              name + " is lost");
      require(merged_copies <= (was_copied && !is_hidden && !log.may_repeat ? 0 : 1), name + " is duplicated");
    }
  }

  World& world_;
  Cluster &site_ = world_.add({.name = "site"}), &hub_ = world_.add({.name = "hub"});
  Route route_ = merge_route(world_, site_, hub_, "site");
  ForeignCopier copier_{world_, site_, hub_, "site"};
  const bool is_stamped_ = world_.one_in(2);
  const std::int32_t recurrence_ = world_.draw(4);  // so many of three values recur
  std::array<Log, partitions> logs_{{{{topic, 0}}, {{topic, 1}}}};
  int records_ = 0;
};

}  // namespace

void replace_foreign_copier(World& world) {
  Replacement(world).run();
}

}  // namespace standby
