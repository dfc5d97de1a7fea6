#include "tests/proxy/jobs/merge/simulation/audit.hpp"

#include <fmt/format.h>

#include "proxy/jobs/merge/model/findings.hpp"
#include "proxy/jobs/merge/model/verdict.hpp"
#include "tests/proxy/jobs/world/verdicts.hpp"

namespace standby {

using namespace std::chrono_literals;
using proxy::Finding;
using proxy::is_loss;
using proxy::inspect::MergeStatus;
using proxy::inspect::PartitionVerdict;
namespace found = proxy::merge_found;

namespace {

std::int64_t number_after(const std::string& text, std::string_view words) {
  return std::stoll(text.substr(text.find(words) + words.size()));
}

TopicPartition partition_of(const Finding& finding) {
  return {*finding.subjects.begin(), static_cast<std::int32_t>(number_after(finding.message, "partition "))};
}

bool awaits_operator(const Finding& finding) {
  return finding.severity == proxy::Severity::problem &&
         (lacks_position(finding) || finding.is(found::position_inferred) || finding.is(found::position_reset));
}

bool is_ok(const std::vector<PartitionVerdict>& verdicts) {
  return std::ranges::all_of(verdicts, [](const PartitionVerdict& one) { return one.differences() == 0; });
}

bool explains_failure(const Finding& finding) {
  return (finding.severity == proxy::Severity::problem && !finding.is(found::not_running)) || finding.is(found::doubts);
}

// One file has all sites.
void require_worst_exit_code(Hub& hub) {
  std::vector<Route> file;
  file.reserve(hub.sites.size());
  for (const auto& site : hub.sites) file.push_back(site.route);
  const auto answer = ask(hub.world, Question::status, file);
  const auto passes = [](const auto& job) { return job.exit_code == 0; };
  require(answer.jobs.size() == file.size() && passes(answer) == std::ranges::all_of(answer.jobs, passes),
          "status of a file overlooks a merge");
}

}  // namespace

MergeStatus ask_status(World& world, const Route& route) {
  const auto answer = ask(world, Question::status, {route});
  if (!answer.errors.empty()) throw std::runtime_error(answer.errors);
  auto status = std::get<MergeStatus>(answer.jobs.at(0).facts);
  require(status.is_ok() == (answer.exit_code == 0), "status has the wrong exit code");
  for (const auto& finding : status.findings.all())
    world.note(fmt::format("status {}: {}", route.merge->name, finding.text()));
  return status;
}

std::vector<PartitionVerdict> ask_verify(World& world, const Route& route) {
  const auto answer = ask(world, Question::verify, {route});
  if (!answer.errors.empty()) throw std::runtime_error(answer.errors);
  auto verdicts = std::get<proxy::inspect::MergeVerification>(answer.jobs.at(0).facts).partitions;
  require(is_ok(verdicts) == (answer.exit_code == 0), "verify has the wrong exit code");
  return verdicts;
}

void audit_all(Hub& hub) {
  for (auto& site : hub.sites) hub.kill_instances(site);
  std::set<char> unsure;
  for (auto& site : hub.sites)
    if (!MergeAudit(hub, site).consult()) unsure.insert(site.name);
  hub.ledger.check("no remedy is left", [](const auto&) { return true; });
  const bool lacks_record = hub.ledger.has([&](const Ledger::Record& record) {
    const auto& copies = record.copies;
    const auto is_confirmed = [&](const Ledger::Record* one) {
      return one->is_at_source && !unsure.contains(one->site);
    };
    return !copies.has_expired && std::ranges::count_if(copies.originals, is_confirmed) > std::ssize(copies.offsets);
  });
  require(!lacks_record, "verify overlooks a missing twin that its source still has");
  hub.any_site().cluster().append_aborted({"orders", 0}, 1);  // so that site lags
  require_worst_exit_code(hub);
}

void MergeAudit::drain() {
  hub_.kill_instances(site_);
  if (!merge_once()) consult();
}

bool MergeAudit::consult() {
  hub_.kill_instances(site_);
  std::optional<bool> has_succeeded;  // the last run
  for (int round = 0; round < 6; ++round) {
    world_.run_for(site_.route.merge->session_timeout + 2s);
    const auto status = ask_status(world_, site_.route);
    const auto verdicts = ask_verify(world_, site_.route);
    hub_.ledger.count(*hub_.destination);
    judge(status, has_succeeded == true);
    require(has_succeeded != false || std::ranges::any_of(status.findings.all(), explains_failure),
            "a merge fails without a reason");
    require(verdicts.size() == hub_.partitions_of(site_).size(), "verify leaves out partitions");
    for (const auto& verdict : verdicts) judge(verdict, is_ok(verdicts));
    require(
        is_ok(verdicts) || std::ranges::any_of(verdicts, [](const auto& one) { return !one.all_remedies().empty(); }),
        "verify fails without a remedy");
    ++world_.counts[is_ok(verdicts) ? "verify passes" : "verify fails"];
    ++world_.counts[status.is_ok() ? "status passes" : "status fails"];

    bool must_run = false;
    for (const auto& finding : status.findings.all()) must_run |= follow(finding);
    for (const auto& verdict : verdicts)
      for (const auto& remedy : verdict.all_remedies()) must_run |= follow(remedy, verdict.source);
    for (const auto& partition : std::exchange(without_position_, {}))
      hub_.reset(site_, partition, site_.cluster().log_start(partition));  // @earliest
    if (!must_run)
      return std::ranges::none_of(verdicts, [this](const auto& one) {
        return one.counts.missing > 0 || (one.counts.by_content > 0 && hub_.has(Event::destination_moves));
      });
    // One site recovers as a service, which has metrics, and the other with `--once`.
    has_succeeded = ((&site_ != &hub_.sites.front() && round == 0) || merge_as_service()) && merge_once();
  }
  throw Violation("the remedies do not help");
}

// ---- Running the merge

bool MergeAudit::merge_once() {
  if (world_.copy_once(hub_.in_some_form(site_.route)) != 0) return false;
  hub_.ledger.count(*hub_.destination);
  check_merged("--once exits with 0");
  return true;
}

bool MergeAudit::merge_as_service() {
  const auto size_before = hub_.merged_size();
  const auto partitions = static_cast<double>(hub_.partitions_of(site_).size());
  site_.instances[0] = start_mirror(world_, hub_.in_some_form(site_.route));
  Metrics metrics;
  site_.instances[0]->add_metrics(metrics);
  const auto is_level = [&] {
    return metrics.sum("merge_lag_offsets") == 0 && metrics.sum("merge_partitions", "copying") == partitions;
  };
  // Without pipelining a distant backlog can take long, so the limit counts from the last time that the lag shrank.
  auto least_lag = std::numeric_limits<double>::max();
  const auto waits = [&] { return std::ranges::any_of(site_.instances[0]->status().findings, awaits_operator); };
  for (int seconds = 0; !is_level() && !waits(); ++seconds) {
    if (const auto lag = metrics.sum("merge_lag_offsets");
        metrics.sum("merge_partitions", "copying") == partitions && lag < least_lag) {
      least_lag = lag;
      seconds = 0;
    }
    require(seconds < 300, "the metrics show a lag for ever");
    world_.run_for(1s);
    site_.instances[0]->add_metrics(metrics = {});
  }
  ++world_.counts["metrics compared"];
  if (is_level()) {
    const auto findings = site_.instances[0]->status().findings;
    const bool has_loss = std::ranges::any_of(findings, is_loss);
    const bool has_problem = has_loss || std::ranges::any_of(findings, [](const Finding& one) {
                               return one.is(found::keeps_other_records) && !one.is_accepted;
                             });
    require((metrics.sum("merge_problem") == 1) == has_problem &&
                (metrics.sum_if_any("merge_findings", "problem") > 0) == has_problem,
            "the metrics have the wrong verdict");
    const bool is_alone = hub_.happened.empty();
    const auto unexplained = static_cast<double>(hub_.merged_size() - size_before) - metrics.sum("merge_records_total");
    require(is_alone ? unexplained == 0 : unexplained >= 0, "the metrics miscount the copied records");
    hub_.ledger.count(*hub_.destination);
    if (!has_loss) check_merged("the metrics show no lag");
  }
  hub_.kill_instances(site_);
  return is_level();
}

void MergeAudit::check_merged(const std::string& claim) {
  hub_.ledger.check(claim, [this](const Ledger::Record& record) { return record.site == site_.name; });
  const bool hides_expiry = hub_.ledger.has([this](const Ledger::Record& record) {
    const auto [from, to] = site_.unaccepted_expiry;
    return record.site == site_.name && record.log.partition == TopicPartition{"orders", 0} && record.offset >= from &&
           record.offset < to && record.copies.offsets.empty();
  });
  require(!hides_expiry, claim + ", although records have expired");
}

// ---- status

// Whether the simulation has done what the finding tells of.
bool MergeAudit::is_true(const Finding& finding) const {
  using enum Event;
  const auto has = [this](auto... events) { return (site_.happened.contains(events) || ...); };
  if (finding.is(found::source_id_changed)) return has(source_id_changes);
  if (finding.is(found::position_inferred)) return has(source_moves, destination_moves);
  if (finding.is(found::source_truncated)) return has(source_moves, source_election);
  if (finding.is(found::destination_truncated)) return has(destination_moves, unclean_election, destination_recreated);
  if (finding.is(found::position_reset) || finding.is(found::foreign_group)) return hub_.has_resets(site_);
  // A source that fails just after its topic was recreated does not show which came first.
  if (finding.is(found::records_deleted) && has_words(finding.message, "while the source was out of reach"))
    return has(source_recreated);
  if (finding.is(found::records_deleted)) return has(source_deletes) || (has(source_compacted) && has(long_outage));
  if (finding.is(found::run_damaged)) return has(gateway, unclean_election, destination_recreated);
  if (finding.is(found::keeps_other_records)) return has(source_compacted);
  if (finding.is(found::topics_differ)) {
    const auto settings = hub_.destination->topic_config(merged).overrides;
    return settings.contains("compression.type") || settings.contains("message.timestamp.type") || has(source_grows);
  }
  // A listener cannot tell a salt that it has not stored yet from one that has expired.
  const bool may_lack_salt = !site_.route.maps_ids && hub_.are_sites_twins;
  if (finding.is(found::doubts))
    return may_lack_salt || hub_.destination->log_start({merged, 0}) > 0 || hub_.handicap != nullptr ||
           has(source_moves, destination_moves) || hub_.has_resets(site_) ||
           has(gateway, quota, unclean_election, source_election, old_file, source_recreated, destination_recreated,
               source_id_changes);
  return false;
}

void MergeAudit::judge_missing_position(const TopicPartition& partition) {
  const bool may_have_lost_it = hub_.has_misdirected || hub_.moves() > 1 ||
                                (hub_.moves() > 0 && (hub_.has(Event::group_expires) || hub_.has(Event::long_outage)));
  const bool holds_equal = hub_.ledger.has([&](const Ledger::Record& record) {
    return record.is_in(site_.name, partition) && !record.copies.offsets.empty();
  });
  // Nothing tells whose an equal record is once a mirror has copied it.
  require(holds_equal && (may_have_lost_it || hub_.has(Event::destination_moves)),
          to_string(partition) + " waits for a position without need");
}

void MergeAudit::judge(const MergeStatus& status, bool has_caught_up) {
  std::map<TopicPartition, std::int64_t> reached;
  for (const auto& topic : status.topics) {
    require(!topic.is_being_merged(), "status shows a stopped merge as running");
    for (TopicPartition partition{topic.name, 0}; const auto& lag : topic.partitions) {
      require(lag.source_end == site_.cluster().log_end(partition), "status shows a wrong end of the source");
      require(!has_caught_up || lag.offsets == 0, "status shows a lag after a complete run");
      reached[partition] = lag.source_end - lag.offsets;
      ++partition.partition;
    }
  }
  require(reached.size() == hub_.partitions_of(site_).size(), "status leaves out partitions");
  hub_.ledger.check("status shows it as merged", [&](const Ledger::Record& record) {
    return record.site == site_.name && record.is_at_source && record.offset < reached.at(record.log.partition);
  });
  if (status.is_ok()) check_merged("status has no problem");
  require(status.is_ok() || !has_caught_up, "status has a problem after a complete run");
  for (const auto& finding : status.findings.all()) {
    if (lacks_position(finding))
      judge_missing_position(partition_of(finding));
    else
      require(finding.is(found::not_running) || is_true(finding), "status has a false alarm: " + finding.text());
  }
}

// The other remedies only lead to `verify`, or prevent the next time.
bool MergeAudit::follow(const Finding& finding) {
  if (lacks_position(finding)) without_position_.insert(partition_of(finding));
  if (finding.is(found::run_damaged) && has_words(finding.remedy, "pipelining to off")) hub_.sends_runs = false;
  const bool is_problem = finding.severity == proxy::Severity::problem;
  if (is_problem && (finding.is(found::position_inferred) || finding.is(found::keeps_other_records))) {
    world_.happen(fmt::format("remedy: accept {}", finding.type->code));
    require(has_words(finding.text(), fmt::format("--accept {}", finding.type->code)), "no way on: " + finding.text());
    site_.route.merge->accepted.insert(finding.type->code);
  }
  if (is_problem && finding.is(found::position_reset)) follow_reset(finding.text(), partition_of(finding));
  if (is_loss(finding) && has_words(finding.remedy, "@current")) {
    world_.happen("remedy: accept the loss");
    const auto partition = partition_of(finding);
    hub_.reset(site_, partition,
               std::max(site_.cluster().committed(hub_.group(), partition), site_.cluster().log_start(partition)));
    site_.unaccepted_expiry = {};
  }
  return is_problem;
}

// ---- verify

void MergeAudit::judge(const PartitionVerdict& verdict, bool has_passed) {
  auto truth = hub_.ledger.truth_of(site_.name, verdict.source);
  const auto& counts = verdict.counts;
  const auto text = fmt::format(
      "verify finds {} missing, {} doubled and {} reordered records of {} at {}, where there are {} to {}, {} to {} "
      "and {} to {}",
      counts.missing, counts.doubled, counts.out_of_order, to_string(verdict.source), site_.name, truth.missing.least,
      truth.missing.most, truth.doubled.least, truth.doubled.most, truth.reordered.least, truth.reordered.most);
  require(counts.undecided + counts.by_content == 0 || hub_.moves() > 0 || hub_.has(Event::other_copier),
          "verify is unsure without a reason");
  require(counts.undecided == 0 || truth.doubled.most + truth.reordered.most + truth.copies_of_twins > 0,
          "verify suspects records that nothing equals");
  require(verdict.lost == 0 || site_.happened.contains(Event::source_deletes),
          "verify reports a loss without a reason");
  require(!has_passed || truth.missing.least + truth.doubled.least + truth.reordered.least == 0,
          "it passes, although " + text);
  require(truth.missing.allow(counts.missing) && counts.doubled + counts.undecided >= truth.doubled.least &&
              counts.out_of_order + counts.undecided >= truth.reordered.least,
          text);
  require(counts.skipped + counts.compacted + verdict.left_out == 0 && counts.expired <= truth.expired,
          "verify excuses records without a reason");
  require(counts.differences() > 0 || counts.records + counts.expired == truth.records, "verify miscounts the records");
  require(counts.doubled <= truth.doubled.most && truth.reordered.allow(counts.out_of_order), text);
}

bool MergeAudit::follow(const std::string& remedy, const TopicPartition& partition) {
  // These leave the topic as it is, are for a late `start`, or are those of `status`.
  for (const auto* words : {"Let consumers pass over", "Write the missing ones", "No producer ID tells", "on purpose",
                            "Raise its retention", "retention is unlimited", "has equal records"})
    if (has_words(remedy, words)) return false;
  world_.note(fmt::format("verify {} at {}: {}", to_string(partition), site_.name, remedy));
  if (has_words(remedy, "position set"))
    follow_reset(remedy, partition);
  else
    require(has_words(remedy, "Let it run"), "verify has an unexpected remedy: " + remedy);
  return true;
}

// Only what the remedy has announced gets an excuse, so the ledger shows any other harm.
void MergeAudit::follow_reset(const std::string& remedy, const TopicPartition& partition) {
  world_.happen("remedy: reset");
  const auto names_source = has_words(remedy, "--from " + to_string(site_.cluster().address(1))) ||
                            has_words(remedy, "--merge " + site_.route.merge->name);
  require(names_source && has_words(remedy, fmt::format(" {}:{}@", partition.topic, partition.partition)),
          "the remedy has a wrong source or partition: " + remedy);
  const bool is_proved = !has_words(remedy, "No offset is proved");
  const auto offset =
      is_proved ? number_after(remedy, "@") : number_after(remedy.substr(remedy.rfind("Offset ")), "records, and ");
  if (!is_proved)
    hub_.excuse_repetition(because::remedy, [&](const Ledger::Record& record) {
      return record.is_in(site_.name, partition) && record.offset >= offset && !record.copies.offsets.empty();
    });
  hub_.reset(site_, partition, offset);
  without_position_.erase(partition);
}

}  // namespace standby
