// The findings about one topic.
#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include "config/patterns.hpp"
#include "proxy/base/shell.hpp"
#include "proxy/base/time_text.hpp"
#include "proxy/jobs/mirror/assessment/findings.hpp"
#include "proxy/jobs/mirror/assessment/standing.hpp"
#include "proxy/jobs/mirror/lifecycle/lineage.hpp"
#include "proxy/jobs/mirror/lifecycle/replicas.hpp"
#include "proxy/jobs/mirror/sync/backfill_end.hpp"
#include "proxy/jobs/mirror/sync/ownership.hpp"

namespace proxy::assessment {
namespace {

using State = TopicRecord::State;
using Phase = TopicRecord::Phase;
using Progress = PartitionFacts::Progress;

// What is older does not count among the latest records. Kafka lets a transaction stay open for 15 minutes.
constexpr std::chrono::milliseconds lag_max = std::chrono::minutes(20);

std::string connection_options(const ClusterFacts& cluster, std::string_view address_flag, std::string_view file_flag) {
  auto options = fmt::format("{} {}", address_flag, shell_word(to_string(cluster.brokers.begin()->second)));
  if (!cluster.client_file.empty()) options += fmt::format(" {} {}", file_flag, shell_word(cluster.client_file));
  return options;
}

class TopicRules {
 public:
  TopicRules(const Facts& facts, const TopicFacts& topic, bool has_copies, bool has_open_transaction,
             Collector& findings)
      : facts_(facts),
        topic_(topic),
        name_(topic.topic.name),
        record_(topic.destination.record),
        standing_(standing_of(facts, topic)),
        has_copies_(has_copies),
        has_open_transaction_(has_open_transaction),
        findings_(findings) {}

  void run() {
    assess_standing();
    // The code that `switch status` has for these.
    if (facts_.request.config.is_of_switch() &&
        (standing_ == Standing::former_source || standing_ == Standing::reversing ||
         standing_ == Standing::promoted_back))
      add(kinds::no_standby, "the standby's is not a copy");
    const bool is_copy = record_ && record_->is_copied() && standing_ != Standing::former_source;
    if (is_copy) assess_state();
    if (is_copy || is_copyable(standing_) || standing_ == Standing::former_source ||
        (record_ && record_->state == State::committed))
      assess_availability();
    if (is_copy || is_copyable(standing_)) assess_partitions();
    if (is_copyable(standing_) && topic_.source.exists()) assess_settings();
    if (is_copyable(standing_) && topic_.source.exists() && standing_ != Standing::missing)
      assess_fence(facts_, topic_, findings_);
    for (const auto* promoted : {&record_, &topic_.source.record}) assess_unrestored(*promoted);
  }

 private:
  void add(const Kind& kind, const std::string& message, const std::string& remedy = {}) {
    findings_.add(kind, name_, message, remedy);
  }
  void add(const Kind& kind, const std::string& message, Remedy remedy) { add(kind, message, facts_.remedy(remedy)); }

  // Topics are often promoted a few at a time, which says nothing against the rest. A switch moves all at once.
  bool are_others_copies() const { return has_copies_ && !facts_.request.config.is_of_switch(); }

  // The preflight prints a whole command for each topic, and the others one sentence for all.
  std::string reverse_remedy(const ClusterFacts& from, const ClusterFacts& to, Remedy otherwise) const {
    if (!facts_.request.config.topic_prefix.empty()) return facts_.remedy(remedies::avoid_name);
    if (facts_.request.purpose != Purpose::preflight) return facts_.remedy(otherwise);
    return fmt::format("Exclude it, or make the old source a copy with `mirrorpid reverse {} {} {}{}`",
                       connection_options(from, "--from", "--source-config"),
                       connection_options(to, "--to", "--destination-config"), name_.starts_with('-') ? "-- " : "",
                       shell_word(config::escape_dots(name_)));
  }

  void assess_standing() {
    const auto make_copy = [this] { return reverse_remedy(facts_.source, facts_.destination, remedies::make_copy); };
    switch (standing_) {
      case Standing::unreadable:
        return add(kinds::unreadable_record, "the topic record is damaged or from a later release",
                   "Upgrade mirrorpid.");
      case Standing::reversing:
        return add(kinds::reversing, "`mirrorpid reverse` has not finished with it",
                   record_->state == State::recopying ? "Unless that is still running, repeat it with --recopy."
                                                      : "Unless that is still running, repeat it.");
      case Standing::promoted_deleted:
        return add(kinds::promoted_deleted, "it was promoted and then deleted", remedies::discard_promotion);
      case Standing::original:
        return add(are_others_copies() ? kinds::some_original : kinds::original,
                   "the destination has the original, and the source its copy",
                   has_copies_ ? "Exclude it." : facts_.remedy(remedies::use_other_direction));
      case Standing::returning:
        if (is_live_after_move(topic_.source.record)) return add(kinds::unreversed, unreversed_reason, make_copy());
        return add(are_others_copies() ? kinds::left_out : kinds::original, returning_reason(facts_.request.config),
                   is_a_copy(topic_.source.record) ? "Exclude it, or name it to restore it." : "Exclude it.");
      case Standing::hidden:
        return add(kinds::hidden_copy, "its copy may not be described", "Grant Describe, or exclude it.");
      case Standing::missing:
        if (topic_.source.exists())
          add(kinds::missing, "the destination has no copy, or it may not be described", remedies::start_mirror);
        return;
      case Standing::former_source:
        return add(
            record_ ? kinds::stale : kinds::former_source,
            "at the destination it is the fenced source of an earlier promotion, and lacks all that was written since",
            make_copy());
      case Standing::unrecorded:
        if (is_emptied_original()) return add(kinds::diverged, emptied_reason, remedies::resolve_divergence);
        if (facts_.request.purpose == Purpose::failover && !has_settings_of_copy(topic_.destination.config))
          return add(kinds::unrecorded, "it is not a copy, and stays as it is");
        if (topic_.has_subscribers)
          return findings_.add(kinds::topic_in_use, name_, in_use_reason, in_use_remedy, in_use_offer);
        return add(facts_.request.purpose == Purpose::failover ? kinds::unrecorded_copy : kinds::unrecorded,
                   "no readable topic record says that the destination topic is a copy of this source",
                   remedies::record_copy);
      case Standing::promoted_back:
        return add(kinds::stale, "it has since been promoted at the source, so the destination is stale", make_copy());
      case Standing::copied_back:
        if (facts_.uses_source() && is_listed_as_outgrown())
          add(kinds::outgrown, outgrown_reason,
              "Both clusters have had writes. Stop the producers at one of them, and run `mirrorpid verify`.");
        if (!facts_.has_source())
          return add(kinds::copied_back, "it was promoted, and was last mirrored in the other direction",
                     "If its applications have moved back to the source since, their later records are missing here.");
        // The command would have gone the other way if it had read the source in time.
        if (facts_.request.purpose == Purpose::promote && facts_.request.config.origin == config::Origin::mirrors)
          return add(kinds::original, "it is mirrored in the other direction", "Repeat the command.");
        return add(are_others_copies() ? kinds::some_copied_back : kinds::copied_back,
                   "it was promoted, and is mirrored in the other direction", remedies::use_other_direction);
      case Standing::promoted: return assess_promoted();
      case Standing::foreign_copy: return assess_foreign_copy();
      case Standing::orphan:
        if (topic_.source.permissions.is_hidden)
          return add(kinds::hidden_source, "it has a copy, but may not be described at the source",
                     "Grant Describe, or exclude it.");
        return add(kinds::deleted_source,
                   "it was deleted at the source, and a copy that followed its log start does not expire",
                   remedies::release_orphan);
      case Standing::copy: return;
    }
  }

  // See check_written_topic().
  bool is_emptied_original() const {
    const auto existing = topic_.partitions | std::views::take(topic_.topic.destination_partitions);
    return !has_been_copy(topic_.stored, topic_.topic, topic_.destination.config) &&
           std::ranges::any_of(existing, &PartitionFacts::is_emptied) &&
           std::ranges::none_of(existing, &PartitionFacts::overlaps);
  }

  // Records that applications have written after the cutover do not count. An adopted copy can hold older records of
  // applications, which put its cutover too early.
  std::int64_t copied_end(std::size_t index) const {
    const auto& cutover = record_->cutover.offsets;
    if (record_->is_promoted() && !record_->is_adopted && index < cutover.size() && cutover[index] >= 0)
      return cutover[index];
    return topic_.partitions[index].destination_end.value_or(INT64_MAX);
  }

  void assess_first_records() {
    // What applications have written to an adopted copy since its failover hides the lack.
    const bool has_failed = std::ranges::contains(record_->failed_for, kinds::incomplete.code);
    for (std::size_t i = 0; i < topic_.partitions.size(); ++i)
      if (has_failed || lacks_first_copy(*record_, static_cast<std::int32_t>(i), copied_end(i),
                                         topic_.partitions[i].source_end.value_or(INT64_MAX)))
        return add(kinds::incomplete, "its first copy is not finished, so it lacks more than the latest records",
                   facts_.uses_source() ? "" : "Only the source has them.");
  }

  bool is_listed_as_outgrown() const {
    return facts_.list.contains(name_) && facts_.list.at(name_).state == ListEntry::State::outgrown;
  }

  // After a failover of all topics, the source's later records are for `reverse`.
  bool is_outgrown() const {
    const bool is_listed = is_listed_as_outgrown();
    if (!facts_.uses_source()) return is_listed;
    std::vector<std::int64_t> ends;
    ends.reserve(topic_.partitions.size());
    for (const auto& partition : topic_.partitions) ends.push_back(partition.source_end.value_or(0));
    const auto is_copy = [this](const TopicFacts& other) { return standing_of(facts_, other) == Standing::copy; };
    return facts_.request.purpose == Purpose::status && record_->is_sealed() &&
           has_outgrown(*record_, topic_.topic, ends) &&
           (is_listed || (has_copies_ && std::ranges::any_of(facts_.topics, is_copy)));
  }

  void assess_promoted() {
    if (record_->is_released && facts_.request.purpose == Purpose::failover)
      return findings_.add(
          kinds::released, name_,
          "it was released, so it has the records and commits of that test, and lacks the source's since",
          "Reset the groups that `group_ahead` names.", "To use the topic as it is in a further run of the failover");
    if (record_->is_released && record_->state == State::promoted)
      return add(kinds::released, "it was released, and a mirror copies it again only after it is deleted",
                 remedies::exclude_released);
    // The run that promoted the topic may have ended before it could fail for the missing records.
    if (facts_.request.purpose == Purpose::failover) assess_first_records();
    if (record_->state == State::committed)
      add(kinds::committed, "the topic is promoted, but its settings and ACLs may not be restored",
          remedies::finish_commit);
    else if (!is_outgrown())
      add(are_others_copies() ? kinds::some_promoted : kinds::promoted,
          fmt::format("it was promoted at {}, and nothing has been copied since",
                      past_time_text(record_->cutover.timestamp, facts_.timestamp)),
          reverse_remedy(facts_.destination, facts_.source, remedies::prepare_failback));
    else if (facts_.uses_source())  // otherwise see assess_list()
      add(kinds::outgrown, outgrown_reason, remedies::discard_trial);
    if (!record_->is_sealed() || !topic_.source.exists()) return;
    const auto ends = topic_.partitions | std::views::transform(&PartitionFacts::source_end);
    if (!std::ranges::equal(ends, record_->cutover.offsets, [](auto end, auto offset) { return end == offset; }))
      add(kinds::incomplete_promotion, "it was promoted or failed over, but the source does not end at the cutover",
          "`mirrorpid reverse` lists the records that were not copied.");
    else if (facts_.request.fences && facts_.request.prepares && topic_.source.config.value(fence_key) != "0")
      add(kinds::incomplete_promotion, "it was promoted or failed over, but the source is not fenced",
          "Run `mirrorpid reverse`.");
  }

  void assess_unrestored(const std::optional<TopicRecord>& record) {
    const bool is_copy = &record == &record_;
    const auto& config = is_copy ? topic_.destination.config : topic_.source.config;
    if (!record || !record->unrestored || is_fenced(config)) return;
    const std::string place = is_copy ? "at the destination, " : "at the source, ";
    for (const auto& [key, value] : *record->unrestored)
      if (config.value(key) == value) add(kinds::unrestored, place + describe_unrestored(*record, key));
  }

  // A mirror takes over the copy of another cluster if the logs agree, as when the middle of a chain is removed.
  void assess_foreign_copy() {
    const auto origin = fmt::format("the destination has a copy from cluster {}", record_->source_cluster_id);
    if (!topic_.source.exists() || topic_.has_divergence())
      return add(kinds::replaced_source,
                 fmt::format("{}. The source is a new or another cluster, {}, so this may be the only copy", origin,
                             facts_.source.id),
                 remedies::check_replaced_source);
    const auto existing = topic_.partitions | std::views::take(topic_.topic.destination_partitions);
    if (std::ranges::none_of(existing, &PartitionFacts::overlaps) &&
        !is_in_chain(*record_, {facts_.source.id, name_}, topic_.source.record))
      return add(kinds::replaced_source, origin + ", and it has no record that the source has",
                 remedies::leave_to_owner);
    add(kinds::foreign_copy, origin, remedies::check_foreign_copy);
    if (!record_->is_synced()) add(kinds::foreign_promotion, "it is being promoted as the copy of another cluster");
  }

  void assess_state() {
    const auto* lack =
        record_->replicas ? "partitions that are backfilled lack replicas" : "a compacted topic can have padding";
    const auto unfinished = std::string("the first copy is unfinished: records are missing, and ") + lack;
    if (record_->phase() == Phase::first_copy && facts_.request.purpose != Purpose::failover)
      add(kinds::first_copy, unfinished, remedies::finish_first_copy);
    else if (record_->phase() == Phase::first_copy)
      add(record_->state == State::replicating ? kinds::replicating : kinds::first_copy,
          unfinished + (record_->replicas ? ". The failover adds them, and until enough are in sync, "
                                            "the topic refuses writes with acks=all"
                                          : ""));
    else
      assess_first_records();
    if (record_->is_end_unconfirmed || (is_backfill(record_->state) && !facts_.uses_source()))
      add(kinds::unconfirmed_end,
          "no mirror has compared the copy with its source since a backfill, so its last records may be at wrong "
          "offsets",
          facts_.uses_source() ? facts_.remedy(remedies::start_mirror)
                               : "Run `mirrorpid verify` when the source responds.");
    assess_tombstones();
    if (record_->state == State::cancelling)
      add(kinds::promoting, "a promotion is being cancelled, and the source may refuse writes",
          remedies::finish_cancellation);
    else if (record_->phase() == Phase::promoting)
      add(kinds::promoting, "a promotion is unfinished, and the source may refuse writes",
          record_->state == State::prepared ? remedies::finish_prepared : remedies::finish_promotion);
    if (!topic_.may_be_running)
      add(kinds::idle, std::string("no mirror is running, so new records and commits are not copied") +
                           (has_retention(topic_.destination.config) ? "" : ", and nothing is deleted from the copy"));
  }

  void assess_tombstones() {
    if (record_->may_lack_tombstones || std::ranges::any_of(topic_.partitions, &PartitionFacts::may_lack_tombstones))
      add(kinds::missed_tombstones,
          "the copy has been behind for longer than delete.retention.ms, so deleted keys may live on in it",
          facts_.uses_source()
              ? "Let a mirror catch up, and run `mirrorpid verify`. If that finds differences, copy the topic again."
              : "Delete those keys again if you know them.");
  }

  void assess_availability() {
    for (const auto index : unavailable_partitions(facts_, topic_.destination))
      findings_.add(kinds::unavailable, to_string(TopicPartition{topic_.topic.destination_name, index}),
                    "the partition has no leader or too few replicas in sync at the destination, and refuses writes",
                    record_ && record_->replicas && record_->replicas->assignment.contains(index) && lacks_leader(index)
                        ? lost_replica_remedy
                        : "Start its brokers.");
  }

  bool lacks_leader(std::int32_t index) const {
    return !facts_.destination.brokers.contains(
        topic_.destination.metadata.leaders.at(static_cast<std::size_t>(index)).node);
  }

  void assess_settings() {
    const auto &source = topic_.source, &copy = topic_.destination;
    const auto counts = fmt::format("{} partitions at the source, {} at the destination", source.metadata.partitions(),
                                    copy.metadata.partitions());
    if (copy.metadata.partitions() > source.metadata.partitions())
      add(kinds::more_partitions, counts, remedies::resolve_divergence);
    else if (copy.exists() && copy.metadata.partitions() < source.metadata.partitions() && !topic_.has_divergence())
      add(kinds::fewer_partitions, counts, remedies::start_mirror);

    const std::int64_t wanted = replication_factor_of(with_all_replicas(source.metadata, source.record));
    const std::int64_t replicas =
        copy.exists() ? replication_factor_of(with_all_replicas(copy.metadata, record_))
                      : std::min<std::int64_t>(facts_.request.config.replication_factor.value_or(INT16_MAX),
                                               std::ssize(facts_.destination.brokers));
    if (replicas < wanted)
      add(kinds::weaker_copy,
          fmt::format("the replication factor is {} at the source and {} at the destination", wanted, replicas),
          "kafka-reassign-partitions.sh adds replicas.");
    const auto min_in_sync = number_of(real_config(source.config, source.record), min_in_sync_key, 1);
    const auto is_below = [&](std::int64_t in_sync) { return in_sync < std::min(min_in_sync, replicas); };
    const bool is_backfilled = record_ && record_->replicas;
    if (!is_backfilled && std::ranges::any_of(copy.metadata.in_sync_counts, is_below))
      add(kinds::too_few_replicas, "the copy has fewer replicas in sync than the source's min.insync.replicas",
          "Start its brokers, or add replicas with kafka-reassign-partitions.sh.");
    for (const auto& line : disputed_settings(source.config))
      add(kinds::disputed_default, line, "Set it on the topic.");
    if (standing_ == Standing::copy && record_->state == State::mirroring && !topic_.has_divergence()) {
      const auto needed = desired_config(real_config(source.config, source.record), {Retention::source});
      if (const auto key = harmful_setting(config_changes(needed, copy.config), copy.config))
        add(kinds::harmful_setting,
            fmt::format("{}={} at the destination would delete or change records", *key, copy.config.value(*key)),
            "A running mirror corrects that. Keep tools that manage topic settings away from copies.");
    }
    if (record_)
      for (const auto& [key, value] : delayed_retention(*record_, real_config(source.config, source.record)))
        add(kinds::config_adjusted,
            fmt::format("the source has lowered {} within log_start_delay, so a promotion restores the earlier {}", key,
                        value));
    if (!topic_.config_refusal.empty())
      add(kinds::config_refused, "the copy cannot be created or configured: " + topic_.config_refusal);
    for (const auto& line : describe_adjustments(topic_.adjustments)) add(kinds::config_adjusted, line);
  }

  void assess_partitions() {
    for (const auto& [index, partition] : std::views::enumerate(topic_.partitions))
      assess_partition(to_string(TopicPartition{name_, static_cast<std::int32_t>(index)}), partition);
    if (!topic_.foreign_group.empty())
      add(kinds::foreign_group,
          "the mirror's own group " + topic_.foreign_group +
              " has an application's member at the source, whose partitions are not copied",
          "Stop that member, and give the application another group");
  }

  void assess_partition(const std::string& name, const PartitionFacts& partition) {
    const auto& report = partition.report;
    if (!partition.divergence.empty() && standing_ != Standing::foreign_copy)
      findings_.add(kinds::diverged, name, "it is not a copy: " + partition.divergence,
                    facts_.remedy(remedies::resolve_divergence));
    if (partition.lost_offset)
      findings_.add(kinds::records_deleted, name, "the copy has lost records at its start that the source still has",
                    "`mirrorpid verify` gives the offsets. " + recopy_advice(settings_of(topic_)) + ".");
    if (record_ && !partition.lag()) add(kinds::unknown_lag, "the lag is unknown");
    // The remedy for divergence copies the whole topic again, and no waiting helps the partitions that the copy lacks.
    if (topic_.has_divergence()) return;
    assess_hold(name, partition);
    if (!topic_.destination.exists()) return;

    if (partition.progress == Progress::unknown) assess_last_report(name, partition);
    if (partition.has_long_transaction(facts_.timestamp))
      findings_.add(kinds::long_transaction, name,
                    "an open transaction at the source has held back the copy for over 5 minutes",
                    "Find it with kafka-transactions.sh. If it is that old, let it commit or abort it.");
    else if (partition.progress == Progress::in_transaction)
      findings_.add(kinds::open_transaction, name, "records in and after an open transaction are copied when it ends");

    const bool waits_for_output = has_open_transaction_ && topic_.may_be_running && report.problem.empty() &&
                                  may_have_connector_offsets(name_, topic_.source.config);
    const bool is_behind = partition.progress == Progress::behind && !waits_for_output;
    if (partition.progress == Progress::behind && waits_for_output)
      findings_.add(kinds::open_transaction, name,
                    "it may have Kafka Connect's offsets, which wait for the open transactions of the other topics");
    const auto holes = partition.hole_rates(facts_.timestamp);
    // A new mirror tries again, so that alone does not stop a promotion.
    if (!topic_.may_be_running && is_behind && report.is_stopped)
      findings_.add(kinds::blocked, name, "the last mirror had stopped it: " + report.problem, report.remedy);
    if (!topic_.may_be_running && (is_behind || partition.progress == Progress::in_transaction))
      add(kinds::not_running, "records are not copied, and no mirror is running for the topic", remedies::start_mirror);
    else if (is_behind && !report.problem.empty())
      findings_.add(report.is_stopped ? kinds::stopped : kinds::blocked, name, report.problem, report.remedy);
    else if (topic_.may_be_running && facts_.uses_source() && holes && holes->falls_behind && partition.lag() != 0)
      findings_.add(kinds::falling_behind, name, describe_excess(*holes), excess_remedy(*holes));
    else if (is_behind && report.is_throttled)
      add(kinds::lagging, "the copy did not catch up within 10 s, because a quota at the source throttles the mirror",
          "Raise consumer_byte_rate or request_percentage for the mirror's user or client ID there.");
    else if (is_behind)
      add(kinds::lagging, "the copy did not catch up within 10 s",
          "Wait for the mirror. Its log and status page show what limits it.");
  }

  // Every partition reports a problem once its source is lost, so only those count that were not going to end.
  void assess_last_report(const std::string& name, const PartitionFacts& partition) {
    const auto& report = partition.report;
    const bool is_deleted = facts_.list.contains(name_) && facts_.list.at(name_).state == ListEntry::State::deleted;
    const bool has_stopped = report.source_end < 0 || ((report.is_stopped || report.is_stuck) && partition.lag() != 0);
    if (!report.problem.empty() && has_stopped && !is_deleted)
      findings_.add(kinds::stopped, name, "the mirror had stopped it: " + report.problem);
    else if (!report.problem.empty())
      findings_.add(kinds::blocked, name, "last reported: " + report.problem);
    if (!has_stopped && !is_deleted && partition.behind_ms > lag_max.count())
      findings_.add(kinds::far_behind, name,
                    "the copy was over 20 minutes behind, so it lacks more than the latest records");
  }

  void assess_hold(const std::string& name, const PartitionFacts& partition) {
    if (!facts_.has_held_groups() || (facts_.list.contains(name_) && facts_.list.at(name_).gap)) return;
    if (partition.progress == Progress::in_transaction && !partition.has_long_transaction(facts_.timestamp)) return;
    if (has_open_transaction_ && may_have_connector_offsets(name_, topic_.source.config)) return;
    const bool is_failing = !partition.report.problem.empty() ||
                            (facts_.list.contains(name_) && facts_.list.at(name_).state == ListEntry::State::refused);
    const auto* remedy = partition.progress == Progress::in_transaction
                             ? "The offsets follow when its open transaction has ended."
                         : is_failing ? "Remove the cause, or exclude its topic."
                                      : "Wait for the mirror. The offsets follow when it has copied that record.";
    if (partition.holding_ms)
      findings_.add(kinds::offsets_held, name,
                    fmt::format("its oldest record that is not copied has held back the groups' offsets for {} s",
                                *partition.holding_ms / 1000),
                    remedy);
  }

  const Facts& facts_;
  const TopicFacts& topic_;
  const std::string& name_;
  const std::optional<TopicRecord>& record_;
  Standing standing_;
  bool has_copies_, has_open_transaction_;  // among the selected topics
  Collector& findings_;
};

}  // namespace

void assess_topics(const Facts& facts, Collector& findings) {
  const bool has_copies = std::ranges::any_of(
      facts.topics, [&](const TopicFacts& topic) { return is_copyable(standing_of(facts, topic)); });
  const bool has_open_transaction = std::ranges::any_of(facts.topics, [](const TopicFacts& topic) {
    return std::ranges::contains(topic.partitions, Progress::in_transaction, &PartitionFacts::progress);
  });
  for (const auto& topic : facts.topics) TopicRules(facts, topic, has_copies, has_open_transaction, findings).run();
}

std::string describe_unrestored(const TopicRecord& record, const std::string& key) {
  const auto value = record.unrestored->at(key), real = record.real_configs()[key];
  const auto lead = fmt::format("{} is {} instead of {}, because ", key, value, real);
  if (key == "retention.bytes")
    return lead +
           (value == "-1" ? "the size of the log is unknown (that needs Describe on the cluster)"
                          : "that limit would delete records that the source has") +
           fmt::format(". Lower it when applications have written {} bytes to each partition", real);
  if (key == "retention.ms" && record.is_chained)
    return lead + "the source is a copy too, and may have older records. Lower it if they may go";
  if (key == "retention.ms" && !record.held_retention.empty())
    return lead + "an earlier promotion had left it so, and there may be older records. Lower it if they may go";
  if (key == "retention.ms")
    return lead + fmt::format(
                      "brokers would take the first records, which have no timestamp, for expired. Lower it "
                      "{} ms after the cutover",
                      real);
  if (key == min_in_sync_key) return lead + "the topic has too few replicas in sync. Raise it when it has more";
  return lead + "the cluster refuses that";
}

}  // namespace proxy::assessment
