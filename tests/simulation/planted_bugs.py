#!/usr/bin/env python3
"""Plants bugs in copies of the replicator's sources, and fails unless the random simulation finds each one."""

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


BUGS = [
    Bug(
        "a hole from an empty response",
        "read.cpp",
        "if (slice.to > slice.from || slice.from >=",
        "if (is_empty) slice.to = std::max(slice.to, slice.fetched.last_stable_offset);"
        "if (slice.to > slice.from || slice.from >=",
    ),
    # Brokers check no sequence in the first batch of a producer id, so this gives each batch another id.
    Bug(
        "no sequence check",
        "destination_writer.cpp",
        "header.producer_id = id.producer_id();",
        "static std::int64_t turn = 0; header.producer_id = id.producer_id() ^ (++turn % 256) << 32;",
    ),
    Bug("a dropped epoch", "recovery.cpp", "if (mark.epoch < 0)", "mark.epoch = -1; if (mark.epoch < 0)"),
]


def with_option(command: list[str], option: str, value: Path) -> list[str]:
    at = command.index(option) + 1
    return [*command[:at], str(value), *command[at + 1 :]]


def build_with(bug: Bug, build: Path, scratch: Path) -> Path:
    entries = json.loads((build / "compile_commands.json").read_text())
    entry = next(entry for entry in entries if entry["file"].endswith(f"/mirror/replication/{bug.file}"))
    text = Path(entry["file"]).read_text()
    if text.count(bug.right) != 1:
        sys.exit(f"{bug.file} must contain `{bug.right}` once; update this script")
    source, mutant, program = scratch / bug.file, scratch / "mutant.o", scratch / "simulation_tests"
    source.write_text(text.replace(bug.right, bug.wrong))
    compile_command = with_option(with_option(shlex.split(entry["command"]), "-c", source), "-o", mutant)
    subprocess.run([*compile_command, "-w"], cwd=entry["directory"], check=True)

    steps = subprocess.check_output(["ninja", "-t", "commands", "simulation_tests"], cwd=build, text=True)
    link = shlex.split(next(step for step in steps.splitlines()[-1].split("&&") if " -o " in step))
    # The linker takes nothing from the library that an earlier object defines.
    link.insert(link.index("-o"), str(mutant))
    subprocess.run(with_option(link, "-o", program), cwd=build, check=True)
    return program


def first_violation(program: Path, **variables: str) -> re.Match[str] | None:
    command = [str(program), "[random]", "--abort", "--reporter", "compact"]
    result = subprocess.run(command, env=os.environ | variables, stdout=subprocess.PIPE, text=True, check=False)
    return re.search(r"SIMULATION_SEED=(\d+): .*(?=')", result.stdout)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="a build directory in which simulation_tests is built")
    build = parser.parse_args().build.resolve()
    missed = 0
    for bug in BUGS:
        with tempfile.TemporaryDirectory() as scratch:
            violation = first_violation(build_with(bug, build, Path(scratch)))
        # A seed that fails without the bug proves nothing.
        if violation and not first_violation(build / "tests/simulation/simulation_tests", SIMULATION_SEED=violation[1]):
            print(f"found {bug.name}: {violation[0]}")
        else:
            print(f"MISSED {bug.name}")
            missed += 1
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())
