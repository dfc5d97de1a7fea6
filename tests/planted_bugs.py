#!/usr/bin/env python3
"""Plants bugs in copies of the program's sources, and fails unless a random simulation finds each one."""

import argparse
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple


class Bug(NamedTuple):
    name: str
    file: str
    right: str
    wrong: str


REPLICATOR_BUGS = [
    Bug(
        "a hole from an empty response",
        "proxy/copy/reading/read.cpp",
        "if (slice.to > slice.from || slice.from >=",
        "if (is_empty) slice.to = std::max(slice.to, slice.fetched.last_stable_offset);"
        "if (slice.to > slice.from || slice.from >=",
    ),
    # Brokers check no sequence in the first batch of a producer id, so this gives each batch another id.
    Bug(
        "no sequence check",
        "proxy/mirror/replication/destination_writer.cpp",
        "header.producer_id = id.producer_id();",
        "static std::int64_t turn = 0; header.producer_id = id.producer_id() ^ (++turn % 256) << 32;",
    ),
    Bug(
        "a batch behind unconfirmed markers",
        "proxy/mirror/replication/destination_writer.cpp",
        "if (actual == end) co_return;",
        "co_return;",
    ),
    Bug(
        "a dropped epoch",
        "proxy/mirror/replication/recovery.cpp",
        "if (mark.epoch < 0)",
        "mark.epoch = -1; if (mark.epoch < 0)",
    ),
]
STANDBY_BUGS = [
    Bug(
        "a fence without an owner",
        "proxy/copy/topics/fence_marks.cpp",
        'cluster_id + "/" + copy',
        'std::string("anybody")',
    ),
    Bug(
        "retention.bytes restored blindly",
        "proxy/mirror/cutover/restoration.cpp",
        "size_limit(limit, *content)",
        "limit",
    ),
    Bug("Ready without a look at the ISR", "proxy/mirror/lifecycle/copy_settings.cpp", " || !has_quorum", ""),
    Bug("an offset that does not wait", "proxy/mirror/sync/group_sync.cpp", "co_await barrier_->pass();",
        "co_await clusters_.scheduler.yield();"),
    Bug(
        "a purge that does not wait",
        "proxy/mirror/sync/log_start_sync.cpp",
        "barrier_ != nullptr && settings.is_purged_by_applications()",
        "false",
    ),
    Bug(
        "an original that becomes a copy",
        "proxy/mirror/lifecycle/lineage.cpp",
        "if (std::ranges::count(lineage, copy) > 0) return true;",
        "",
    ),
    Bug(
        "a history that follows a late source",
        "proxy/mirror/lifecycle/copy_settings.cpp",
        "settings.history_ends = record->history_ends;",
        "",
    ),
    Bug("a backfill that nobody ends", "proxy/mirror/instance/mirror_job.cpp", "co_await watch.run();", "co_return;"),
]
MERGE_BUGS = [
    Bug("a match without the ID", "proxy/merge/destination_scan.cpp", "there.producer_id != *stored_id", "false"),
    Bug("equal sequences of two partitions", "proxy/merge/labels.cpp", " || is_shifted", ""),
    Bug("joined batches of another source", "proxy/merge/destination_scan.cpp",
        "*stored_id != header_.producer_id", "false"),
    Bug("a header that hides a record", "proxy/merge/destination_scan.cpp", "stored.has_content_of(sent) &&",
        "stored.content == sent.content &&"),
    Bug("no wait for late batches", "proxy/merge/recognition.cpp", "has_waited && !has_found", "true"),
    Bug("a position only in the group", "proxy/merge/position.cpp", "commit : facts.stored)", "commit : commits)"),
    Bug("offsets without their epoch", "proxy/merge/takeover.cpp", "if (mark.epoch >= 0 && ", "if (false && "),
    Bug("a run that is not checked", "proxy/merge/run_writer.cpp", "if (run.size() > 1) stored =",
        "stored.length = run.size(); if (false) stored ="),
]

SWITCH_BUGS = [
    Bug("a batch before the first one", "proxy/filters/switch/first_batches.cpp", "if (has_ended())", "if (true)"),
    Bug(
        "a zombie one epoch behind",
        "mapping/translation.cpp",
        "(is_raising_end_txn ? 1 : 0)",
        "1",
    ),
    Bug(
        "a commit below the log start",
        "proxy/switching/preflight/positions.cpp",
        "commit >= range.start &&",
        "commit >= 0 &&",
    ),
    Bug(
        "a commit without its fencing",
        "proxy/filters/switch/group_rewriter.cpp",
        "codec::commit_as(frame, carried.placeholder_id, carried.generation)",
        'api_key == 28 ? codec::commit_as(frame, "", -1) '
        ": codec::commit_as(frame, carried.placeholder_id, carried.generation)",
    ),
    Bug(
        "a group with a late member that is called clean",
        "proxy/switching/handover/handover_rules.cpp",
        "return late.empty() && has_returned &&",
        "return has_returned &&",
    ),
    Bug(
        "a short lease between switches",
        "proxy/switching/journal/presence.cpp",
        "std::max(lease_end_, idle_lease_end_)",
        "lease_end_",
    ),
]


def with_option(command: list[str], option: str, value: Path) -> list[str]:
    at = command.index(option) + 1
    return [*command[:at], str(value), *command[at + 1 :]]


def files_of(unit: str) -> list[Path]:
    """The source files that one compile command covers."""
    is_unity = Path(unit).parent.name == "Unity"
    return [
        Path(name).resolve()
        for name in (re.findall(r'#include "(.*)"', Path(unit).read_text()) if is_unity else [unit])
    ]


def build_with(bug: Bug, target: str, build: Path, scratch: Path) -> Path:
    entries = json.loads((build / "compile_commands.json").read_text())
    original = Path(__file__).resolve().parents[1] / bug.file
    entry = next(entry for entry in entries if original in files_of(entry["file"]))
    text = original.read_text()
    if text.count(bug.right) != 1:
        sys.exit(f"{bug.file} must contain `{bug.right}` once; update this script")
    source, mutant, program = scratch / "mutant.cpp", scratch / "mutant.o", scratch / target
    changed = scratch / original.name
    changed.write_text(text.replace(bug.right, bug.wrong))
    source.write_text("".join(f'#include "{changed if one == original else one}"\n' for one in files_of(entry["file"])))
    compile_command = with_option(with_option(shlex.split(entry["command"]), "-c", source), "-o", mutant)
    subprocess.run([*compile_command, "-w"], cwd=entry["directory"], check=True)

    steps = subprocess.check_output(["ninja", "-t", "commands", target], cwd=build, text=True)
    link = shlex.split(next(step for step in steps.splitlines()[-1].split("&&") if " -o " in step))
    # The linker takes nothing from the library that an earlier object defines.
    link.insert(link.index("-o"), str(mutant))
    subprocess.run(with_option(link, "-o", program), cwd=build, check=True)
    return program


def replicator_violation(program: Path, seed: str | None) -> re.Match[str] | None:
    command = [str(program), "[random]", "--abort", "--reporter", "compact"]
    # Some bugs show in only one of thousands of runs. The search ends at the first violation.
    variables = {"SIMULATION_SEED": seed} if seed else {"SIMULATION_RUNS": "20000"}
    result = subprocess.run(command, env=os.environ | variables, stdout=subprocess.PIPE, text=True, check=False)
    return re.search(r"SIMULATION_SEED=(\d+): .*(?=')", result.stdout)


def seed_violation(program: Path, seed: str | None) -> re.Match[str] | None:
    result = subprocess.run([str(program), *([seed] if seed else [])], stdout=subprocess.PIPE, text=True, check=False)
    return re.search(r"^seed (\d+): .*", result.stdout, re.MULTILINE)


SIMULATIONS = {
    "replicator": (Path("tests/mirror/replication/simulation_tests"), REPLICATOR_BUGS, replicator_violation),
    "standby": (Path("tests/mirror/standby_simulation"), STANDBY_BUGS, seed_violation),
    "merge": (Path("tests/merge/merge_simulation"), MERGE_BUGS, seed_violation),
    "switch": (Path("tests/switching/switch_simulation"), SWITCH_BUGS, seed_violation),
}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("simulation", choices=SIMULATIONS)
    parser.add_argument("build", type=Path, help="a build directory in which the simulation is built")
    arguments = parser.parse_args()
    build = arguments.build.resolve()
    program, bugs, first_violation = SIMULATIONS[arguments.simulation]
    missed = 0
    for bug in bugs:
        with tempfile.TemporaryDirectory() as scratch:
            violation = first_violation(build_with(bug, program.name, build, Path(scratch)), None)
        # A seed that fails without the bug proves nothing.
        if violation and not first_violation(build / program, violation[1]):
            print(f"found {bug.name}: {violation[0]}")
        else:
            print(f"MISSED {bug.name}")
            missed += 1
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())
