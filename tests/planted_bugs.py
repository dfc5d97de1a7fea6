#!/usr/bin/env python3
"""Plants bugs in copies of the program's sources, and fails unless a simulation's default seeds find each one."""

import argparse
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

REPOSITORY = Path(__file__).resolve().parents[1]


class Bug(NamedTuple):
    """`wrong` replaces `right`, and has `@` in its place. BUG is true only while this bug is sought, so that one build
    serves all."""

    name: str
    file: str
    right: str
    wrong: str
    violation: str = ""  # words that the simulation must report


BUG_SWITCH = """#include <cstdlib>
static bool is_planted(int number) {
  static const int sought = std::atoi(std::getenv("PLANTED_BUG"));
  return number == sought;
}
"""

REPLICATOR_BUGS = [
    Bug("a hole from an empty response", "proxy/jobs/copy/reading/read.cpp",
        "if (slice.to > slice.from || slice.from >=",
        "if (BUG && is_empty) slice.to = std::max(slice.to, slice.fetched.last_stable_offset); @"),
    Bug("a cleaned tail from empty responses alone", "proxy/jobs/copy/reading/cleaned_tail.cpp",
        "if (local_start > from) co_return false;", "@ if (BUG) co_return true;"),
    # Brokers check no sequence in the first batch of a producer id, so this gives each batch another id.
    Bug("no sequence check", "proxy/jobs/mirror/replication/destination_writer.cpp",
        "header.producer_id = id.producer_id();",
        "@ static std::int64_t turn = 0; if (BUG) header.producer_id = id.producer_id() ^ (++turn % 256) << 32;"),
    Bug("a batch behind unconfirmed markers", "proxy/jobs/mirror/replication/destination_writer.cpp",
        "actual == end) co_return;", "BUG || @"),
    Bug("a dropped epoch", "proxy/jobs/mirror/replication/recovery.cpp", "if (mark.epoch < 0)",
        "if (BUG) mark.epoch = -1; @"),
]

VERIFY_PASSES = Bug("a verify that always passes", "proxy/jobs/mirror/verify/verification.cpp", "co_return verdict;",
                    "if (BUG) verdict = {}; @", "verify")
STATUS_IS_READY = Bug("a status that is always Ready", "proxy/jobs/mirror/assessment/rules.cpp",
                      "return findings.findings();",
                      "if (BUG && facts.request.purpose == Purpose::status) return {}; @", "status")

STANDBY_BUGS = [
    Bug("a fence without an owner", "proxy/jobs/copy/topics/fence_marks.cpp", 'cluster_id + "/" + copy',
        '(BUG ? std::string("anybody") : @)'),
    Bug("retention.bytes restored blindly", "proxy/jobs/mirror/cutover/restoration.cpp", "size_limit(limit, *content)",
        "(BUG ? limit : @)"),
    Bug("Ready without a look at the ISR", "proxy/jobs/mirror/lifecycle/copy_settings.cpp",
        " || !has_quorum", "@ && !BUG"),
    Bug("an offset that does not wait", "proxy/jobs/mirror/sync/group_sync.cpp", "co_await barrier_.pass();",
        "if (BUG) co_await clusters_.scheduler.yield(); else @"),
    Bug("a purge that does not wait", "proxy/jobs/mirror/sync/log_start_sync.cpp",
        "settings.is_purged_by_applications()", "!BUG && @"),
    Bug("an original that becomes a copy", "proxy/jobs/mirror/lifecycle/lineage.cpp",
        "std::ranges::contains(lineage, copy)) return true;", "!BUG && @"),
    Bug("a history that follows a late source", "proxy/jobs/mirror/lifecycle/copy_settings.cpp",
        "settings.history_ends = record->history_ends;", "if (!BUG) @"),
    Bug("a backfill that nobody ends", "proxy/jobs/mirror/instance/mirror_job.cpp",
        "co_await watch.run();", "if (!BUG) @"),
    VERIFY_PASSES,
    STATUS_IS_READY,
    Bug("a verify that never passes", "proxy/jobs/mirror/verify/verification.cpp", "co_return verdict;",
        'if (BUG) ++verdict.differences["orders"]; @', "verify fails for an exact copy"),
    Bug("a metric that is always ready", "proxy/jobs/mirror/assessment/instance_view.cpp", "return texts_of(",
        "if (BUG) return {}; @"),
    Bug("a deletion that is advised without a warning", "proxy/jobs/mirror/model/remedies.cpp",
        "return remedy.deletion ==",
        'if (BUG && remedy.deletion == Deletion::offered) return "Then delete it at the destination"; @', "last copy"),
    Bug("a held offset that is committed", "proxy/jobs/mirror/sync/group_sync.cpp", "state.released = passed->second;",
        "{ if (BUG) state.released = entry.second; else @ }", "internal error: expected that a held offset"),
    Bug("an overtaken topic that is not recorded", "proxy/jobs/mirror/sync/copy_barrier.cpp",
        "unrecorded_) co_await recording_();", "!BUG && @"),
]

MERGE_BUGS = [
    Bug("a match without the ID", "proxy/jobs/merge/matching/matcher.cpp", "there.producer_id != *stored_id",
        "(!BUG && @)"),
    Bug("equal sequences of two partitions", "proxy/jobs/merge/model/labels.cpp", " || is_shifted", "@ && !BUG"),
    Bug("joined batches of another source", "proxy/jobs/merge/matching/destination_scan.cpp",
        "*stored_id != header_.producer_id",
        "(!BUG && @)"),
    Bug("a header that hides a record", "proxy/jobs/merge/matching/matcher.cpp", "stored.has_content_of(sent) &&",
        "(!BUG || stored.content == sent.content) && @"),
    Bug("no wait for late batches", "proxy/jobs/merge/recovery/recognition.cpp",
        "has_waited && !has_found", "BUG || @"),
    Bug("a position only in the group", "proxy/jobs/merge/position/position.cpp", "commit : facts.stored)",
        "commit : BUG ? commits : facts.stored)"),
    Bug("offsets without their epoch", "proxy/jobs/merge/position/takeover.cpp",
        "if (mark.epoch >= 0 && ", "@ !BUG && "),
    Bug("a run that is not checked", "proxy/jobs/merge/sending/run_writer.cpp", "if (run.size() > 1) stored =",
        "if (BUG) stored.length = run.size(); else @"),
    Bug("a skip to the source's end after a deletion", "proxy/jobs/merge/instance/partition_recovery.cpp",
        "state_.progress.advanced(tail.source_start);",
        "@ if (BUG) state_.progress.advanced(tail.source_stable_offset);"),
    Bug("a verify that always passes", "proxy/app/console/verdict/merge_reports.cpp", "one.differences() == 0",
        "BUG || @", "verify"),
    Bug("the last merge decides the exit code", "proxy/app/console/verdict/verdict.cpp",
        "worse_exit_code(report.exit_code, checked.exit_code)", "BUG ? checked.exit_code : @", "overlooks a merge"),
    Bug("a verify that overlooks duplicates", "proxy/jobs/merge/inspect/verify/tally.cpp",
        "sighting.surplus > 0", "!BUG && @",
        "verify"),
    Bug("a status without problems", "proxy/jobs/merge/inspect/status/status.cpp", "co_return status;",
        "if (BUG) status.findings = {}; @", "status"),
    Bug("a remedy that repeats too much", "proxy/jobs/merge/inspect/verify/remedies.cpp",
        "std::to_string(proposal.offset)", "std::to_string(BUG ? 0 : proposal.offset)"),
    Bug("a proof from a recurring value", "proxy/jobs/merge/inspect/verify/proposal.cpp", "(counts.has_last_twin &&",
        "@ !BUG &&", "copier"),
    Bug("a copier's last offset as the position", "proxy/jobs/merge/import/connect_offsets.cpp", "*last + 1",
        "BUG ? *last : @", "copier"),
    Bug("a loss that is no problem", "proxy/jobs/merge/model/verdict.cpp",
        "loss.until <= route.clusters.scheduler.timestamp()", "BUG || @"),
    Bug("a position that the source does not confirm", "proxy/jobs/merge/position/confirmation.cpp", "!has_reason",
        "!BUG && @", "clone"),
    Bug("the sources' ends before the hub's", "proxy/jobs/merge/groups/move_search.cpp",
        "co_await note_hub_ends();\n  co_await note_source_ends();",
        "if (BUG) { co_await note_source_ends(); co_await note_hub_ends(); co_return; } @", "group skips"),
    Bug("an application's commit that is replaced", "proxy/jobs/merge/following/rules.cpp",
        "has_foreign_commit(topic, group)) return stamps;", "!BUG && @", "commits of an application"),
    Bug("a rewind that is not followed", "proxy/jobs/merge/following/rules.cpp",
        "stamp.offset = std::min(stamp.offset, mark.offset);", "if (!BUG) @", "following group"),
    Bug("a commit below the log start", "proxy/jobs/merge/following/rules.cpp",
        "stamp.offset = std::max(stamp.offset, facts.log_start);", "if (!BUG) @", "following group"),
    Bug("a commit that passes others' records", "proxy/jobs/merge/following/rules.cpp",
        "marks.newest().offset - commit > marks.alone()", "!BUG && @", "skips"),
    Bug("others' records that count as alone", "proxy/jobs/merge/model/marks.cpp", "rise == copies.records ?",
        "BUG || @", "skips"),
    Bug("recognised records that do not count as alone", "proxy/jobs/merge/instance/partition_recovery.cpp",
        "state_.details.marks.add({mark, count_found, count_found});",
        "if (BUG) state_.details.marks.add_uncounted(mark); else @", "stuck"),
    Bug("offsets that follow before their release", "proxy/jobs/merge/following/rules.cpp",
        "std::min(group.at_source, released)", "BUG ? group.at_source : @", "overtaken its output"),
    Bug("runs while throttled", "proxy/jobs/merge/sending/run_writer.cpp",
        "produced.is_throttled()) broker.allowance.note_t", "!BUG && @", "while the merge was throttled"),
    Bug("runs of any size under a quota", "proxy/jobs/merge/model/run_allowance.cpp",
        "std::max(accepted / 8 * 7, initial_bytes)", "BUG ? SIZE_MAX : @", "under a quota"),
    Bug("a stop that leaves its run behind", "proxy/jobs/merge/sending/run_writer.cpp",
        "sent_at_ + 2 * RunAllowance::window", "BUG ? sent_at_ : @", "under a quota"),
    Bug("a mark that goes back", "proxy/jobs/merge/sending/run_writer.cpp", "co_return stored;",
        "if (BUG) stored.mark.position %= 50; @", ": internal error: expected that marks ascend"),
    Bug("a position that goes back", "proxy/jobs/merge/instance/partition_sender.cpp",
        "state_.progress.advanced(end.position);",
        "state_.progress.advanced(BUG ? end.position - 1 : end.position);",
        "internal error: expected that copying moves"),
]

SWITCH_BUGS = [
    Bug("a batch before the first one", "proxy/relay/filters/switch/first_batches.cpp", "if (has_ended())",
        "if (BUG || has_ended())"),
    Bug("a zombie one epoch behind", "mapping/translation.cpp", "is_raising_end_txn ? 1 : 0)", "BUG || @"),
    Bug("a commit below the log start", "proxy/jobs/switching/preflight/positions.cpp", "commit >= range.start &&",
        "commit >= (BUG ? 0 : range.start) &&"),
    Bug("a commit without its fencing", "proxy/relay/filters/switch/group_rewriter.cpp",
        "codec::commit_as(frame, carried.placeholder_id, carried.generation)",
        'BUG && api_key == 28 ? codec::commit_as(frame, "", -1) : @'),
    Bug("a group with a late member that is called clean", "proxy/jobs/switching/handover/handover_rules.cpp",
        "late.empty() && has_returned &&", "(BUG || late.empty()) && has_returned &&"),
    Bug("a short lease between switches", "proxy/jobs/switching/journal/presence.cpp",
        "std::max(lease_end_, idle_lease_end_)", "(BUG ? lease_end_ : @)"),
    Bug("a journal that names every group as unclean", "proxy/jobs/switching/handover/handover_rules.cpp",
        "!group.is_clean() && tally", "(BUG || !group.is_clean()) && tally", "is not called clean"),
    Bug("an unclean group without a finding", "proxy/jobs/switching/handover/handover_rules.cpp",
        "&& !is_revoking() && (is_carried()", "&& !BUG @", "and the command succeeds"),
    Bug("a switch status without problems", "proxy/jobs/switching/command/overview.cpp", "co_return view;",
        "if (BUG) view.problems = {}; @", "switch status passes"),
    Bug("a failover that leaves out an instance's bounds", "proxy/jobs/switching/instance/bounds_keeper.cpp",
        "state.has_open_gaps() && current_.term", "!BUG && @", "was handed out before"),
    Bug("clients that resume before the gaps are filled", "proxy/jobs/switching/journal/state.cpp",
        "state.has_open_gaps() ? Gate::holding", "!BUG && @", "was handed out before"),
    VERIFY_PASSES,
    STATUS_IS_READY,
    Bug("a switch without its hold", "proxy/jobs/switching/command/lead.cpp",
        "co_await enter(Phase::hold);", "if (!BUG) @",
        "internal error: expected that phase"),
    Bug("a move without its tables", "proxy/jobs/switching/command/ending.cpp",
        "co_await journals_.advance(opened(state_));", "if (BUG) state_.attempt.tables.reset(); @", "exits with 1"),
]


def with_option(command: list[str], option: str, value: Path) -> list[str]:
    at = command.index(option) + 1
    return [*command[:at], str(value), *command[at + 1 :]]


def files_of(unit: str) -> list[Path]:
    """The source files that one compile command covers."""
    is_unity = Path(unit).parent.name == "Unity"
    return [
        (REPOSITORY / name).resolve()
        for name in (re.findall(r'#include "(.*)"', Path(unit).read_text()) if is_unity else [unit])
    ]


def plant(bugs: list[Bug]) -> dict[Path, str]:
    texts: dict[Path, str] = {}
    for number, bug in enumerate(bugs):
        path = REPOSITORY / bug.file
        text = texts.get(path) or path.read_text()
        if text.count(bug.right) != 1:
            sys.exit(f"{bug.file} must contain `{bug.right}` once; update this script")
        texts[path] = text.replace(bug.right, bug.wrong.replace("BUG", f"is_planted({number})").replace("@", bug.right))
    return texts


def compile_with(texts: dict[Path, str], entry: dict[str, str], source: Path) -> str:
    parts = [f'#line 1 "{one}"\n{texts.get(one) or one.read_text()}' for one in files_of(entry["file"])]
    source.write_text(BUG_SWITCH + "".join(parts))
    command = with_option(with_option(shlex.split(entry["command"]), "-c", source), "-o", source.with_suffix(".o"))
    subprocess.run([*command, "-w"], cwd=entry["directory"], check=True)
    return str(source.with_suffix(".o"))


def build_with(bugs: list[Bug], target: str, build: Path, scratch: Path, pool: ThreadPoolExecutor) -> Path:
    texts = plant(bugs)
    entries = json.loads((build / "compile_commands.json").read_text())
    units = {next(i for i, entry in enumerate(entries) if path in files_of(entry["file"])) for path in texts}
    mutants = list(pool.map(lambda i: compile_with(texts, entries[i], scratch / f"unit_{i}.cpp"), sorted(units)))
    program = scratch / target
    steps = subprocess.check_output(["ninja", "-t", "commands", target], cwd=build, text=True)
    link = shlex.split(next(step for step in steps.splitlines()[-1].split("&&") if " -o " in step))
    # The linker takes nothing from the library that an earlier object defines.
    link[link.index("-o") : link.index("-o")] = mutants
    subprocess.run(with_option(link, "-o", program), cwd=build, check=True)
    return program


def replicator_violation(program: Path, bug: int, seed: str | None) -> re.Match[str] | None:
    command = [str(program), "[random]", "--abort", "--reporter", "compact"]
    # Some bugs show in only one of thousands of runs. The search ends at the first violation.
    variables = {"SIMULATION_SEED": seed} if seed else {"SIMULATION_RUNS": "20000"}
    variables["PLANTED_BUG"] = str(bug)
    result = subprocess.run(command, env=os.environ | variables, stdout=subprocess.PIPE, text=True, check=False)
    return re.search(r"SIMULATION_SEED=(\d+): .*(?=')", result.stdout)


def seed_violation(program: Path, bug: int, seed: str | None) -> re.Match[str] | None:
    command, variables = [str(program), *([seed] if seed else [])], os.environ | {"PLANTED_BUG": str(bug)}
    with subprocess.Popen(command, env=variables, stdout=subprocess.PIPE, text=True) as run:
        violation = next(filter(None, (re.match(r"seed (\d+): .*", line) for line in run.stdout or [])), None)
        run.kill()
    return violation


SIMULATIONS = {
    "replicator": (Path("tests/proxy/jobs/mirror/replication/simulation_tests"), REPLICATOR_BUGS, replicator_violation),
    "standby": (Path("tests/proxy/jobs/mirror/standby_simulation"), STANDBY_BUGS, seed_violation),
    "merge": (Path("tests/proxy/jobs/merge/merge_simulation"), MERGE_BUGS, seed_violation),
    "switch": (Path("tests/proxy/jobs/switching/switch_simulation"), SWITCH_BUGS, seed_violation),
}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("simulation", choices=SIMULATIONS)
    parser.add_argument("build", type=Path, help="a build directory in which the simulation is built")
    arguments = parser.parse_args()
    build = arguments.build.resolve()
    program, bugs, first_violation = SIMULATIONS[arguments.simulation]
    with tempfile.TemporaryDirectory() as scratch, ThreadPoolExecutor(min(os.cpu_count() or 1, 4)) as pool:
        mutant = build_with(bugs, program.name, build, Path(scratch), pool)

        def is_found(number: int, bug: Bug) -> bool:
            violation = first_violation(mutant, number, None)
            # A seed that fails without the bug proves nothing.
            found = bool(violation and bug.violation in violation[0] and not first_violation(mutant, -1, violation[1]))
            print(f"{'found' if found else 'MISSED'} {bug.name}: {violation[0] if violation else ''}", flush=True)
            return found

        results = list(pool.map(is_found, range(len(bugs)), bugs))
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
