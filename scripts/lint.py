#!/usr/bin/env python3
"""Runs clang-tidy, ruff, mypy and shellcheck on the files that scripts/lint-exempt.txt does not list."""

import argparse
import concurrent.futures
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[1]
PYTHON_TOOLS = REPOSITORY / "build/venv/bin"
CHECKERS = ("clang-tidy", "ruff", "mypy", "shellcheck")
IGNORED_FOLDER = re.compile(r"build(-[^/]*)?|\.(?!ci$)[^/]+|.*/node_modules")
INCLUDE = re.compile(r'^#include "([^"]+)"', re.MULTILINE)
CLANG_TIDY = "clang-tidy-22"
PASSED = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "mirrorpid/clang-tidy"
PASSED_SECONDS_MAX = 7 * 86400  # bounds the folder, and how long a change of the system's headers goes unnoticed


def checkers_of(name: str) -> tuple[str, ...]:
    """The checkers for a file. Every name in this script is relative to the repository."""
    path = REPOSITORY / name
    if path.suffix in (".cpp", ".hpp"):
        return ("clang-tidy",)
    if path.suffix == ".py":
        return ("ruff",) if name.startswith("tests/") else ("ruff", "mypy")
    if path.suffix == ".sh" or (not path.suffix and re.match(rb"#!.*\b(ba|da)?sh\b", path.read_bytes())):
        return ("shellcheck",)
    return ()


def exempt_files() -> set[str]:
    lines = (REPOSITORY / "scripts/lint-exempt.txt").read_text().splitlines()
    return {line for line in lines if line and not line.startswith("#")}


def source_files() -> set[str]:
    """Walks the tree, because a source archive has no git index."""
    found: set[str] = set()
    for folder, folders, files in os.walk(REPOSITORY):
        relative = Path(folder).relative_to(REPOSITORY)
        folders[:] = [name for name in folders if not IGNORED_FOLDER.fullmatch(str(relative / name))]
        found.update(str(relative / name) for name in files if Path(folder, name).is_file())
    return {name for name in found if checkers_of(name)}


def included_by(names: list[str]) -> set[str]:
    """The repository's headers that these files include, directly or not."""
    found: set[str] = set()
    pending = list(names)
    while pending:
        for header in INCLUDE.findall((REPOSITORY / pending.pop()).read_text()):
            if header not in found and (REPOSITORY / header).is_file():
                found.add(header)
                pending.append(header)
    return found


def write_units(sources: list[str], build: Path, alone: bool) -> list[Path]:
    """Writes build/lint/compile_commands.json, and returns the files to run clang-tidy on.

    Most of its time goes into the headers, so sources that the build compiles together are checked together."""
    folder = build / "lint"
    folder.mkdir(exist_ok=True)
    pending = {(REPOSITORY / name).resolve() for name in sources}
    entries = []
    groups: list[Path] = []
    for entry in json.loads((build / "compile_commands.json").read_text()):
        if Path(entry["file"]).parent.name != "Unity":
            entries.append(entry)
            continue
        members = [(REPOSITORY / name).resolve() for name in INCLUDE.findall(Path(entry["file"]).read_text())]
        selected = [] if alone else [member for member in members if member in pending]
        if len(selected) > 1:
            # The analyzer follows included source files only under this name.
            group = folder / f"UnifiedSource{len(groups)}.cpp"
            group.write_text("".join(f'#include "{one}"  // NOLINT(bugprone-suspicious-include)\n' for one in selected))
            groups.append(group)
            members.append(group)
            pending -= set(selected)
        for path in members:
            entries.append({**entry, "file": str(path), "command": entry["command"].replace(entry["file"], str(path))})
    (folder / "compile_commands.json").write_text(json.dumps(entries))
    # Largest first, so that the last command does not keep one core busy for long.
    return groups + sorted(pending, key=lambda path: (-path.stat().st_size, path))


def clang_tidy_commands(names: list[str], build: Path, alone: bool) -> list[list[str]]:
    """A header costs a command only if none of these source files includes it."""
    covered = included_by([name for name in names if name.endswith(".cpp")])
    checked = (included_by(names) | set(names)) - exempt_files()
    header_filter = "/(" + "|".join(re.escape(name) for name in sorted(checked)) + ")$"
    options = ["--quiet", f"-p={build / 'lint'}", "--config-file=.clang-tidy", f"--header-filter={header_filter}"]
    return [[CLANG_TIDY, *options, str(unit)] for unit in write_units(sorted(set(names) - covered), build, alone)]


def digest_of(unit: Path, entries: list[dict[str, str]], version: str) -> str | None:
    """Covers the unit's flags, sources and headers, wherever the repository lies. None if some of them are unknown."""
    members = INCLUDE.findall(unit.read_text()) if unit.name.startswith("UnifiedSource") else [unit]
    sources = [str(Path(member).relative_to(REPOSITORY)) for member in members]
    names = [*sources, *sorted(included_by(sources))]
    texts = [(REPOSITORY / name).read_text() for name in names]
    flags = [entry.get("command") for entry in entries if entry["file"] == str(unit)]
    if not flags or None in flags or not set(INCLUDE.findall("".join(texts))) <= set(names):
        return None
    rules = [(REPOSITORY / name).read_text() for name in (".clang-tidy", "scripts/lint.py", "scripts/lint-exempt.txt")]
    command = str(flags).replace(str(unit), "").replace(str(REPOSITORY), "")
    return hashlib.sha256(json.dumps([version, rules, command, names, texts]).encode()).hexdigest()


def marks_of(commands: list[list[str]], build: Path) -> list[Path | None]:
    """For each clang-tidy command, the file in PASSED that stands for its success."""
    PASSED.mkdir(parents=True, exist_ok=True)
    for mark in PASSED.iterdir():
        if mark.stat().st_mtime < time.time() - PASSED_SECONDS_MAX:
            mark.unlink(missing_ok=True)
    version = subprocess.check_output([CLANG_TIDY, "--version"], text=True)
    entries = json.loads((build / "lint/compile_commands.json").read_text())
    digests = (digest_of(Path(command[-1]), entries, version) for command in commands)
    return [PASSED / digest if digest else None for digest in digests]


def commands_of(checker: str, names: list[str], build: Path, alone: bool) -> list[list[str]]:
    if not names:
        return []
    if checker == "clang-tidy":
        return clang_tidy_commands(names, build, alone)
    command = {
        "ruff": [str(PYTHON_TOOLS / "ruff"), "check"],
        "mypy": [str(PYTHON_TOOLS / "mypy")],
        "shellcheck": ["shellcheck", "--external-sources"],
    }[checker]
    return [command + names]


def passes(command: list[str], mark: Path | None, build: Path) -> bool:
    """Runs a checker, unless `mark` says that it has passed, and prints its output if it fails."""
    if mark and mark.exists():
        return True
    try:
        result = subprocess.run(command, cwd=REPOSITORY, capture_output=True, errors="replace", check=False)
    except FileNotFoundError:
        print(f"{command[0]} is missing: run scripts/install_python_packages.sh", flush=True)
        return False
    if result.returncode != 0:
        print(result.stdout + result.stderr, flush=True)
    elif mark and [mark] == marks_of([command], build):  # an edit or another run may have changed what was checked
        mark.touch()
    return result.returncode == 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("files", nargs="*", type=Path, help="default: the whole repository")
    parser.add_argument("--only", choices=CHECKERS, action="append", help="run this checker; may be repeated")
    parser.add_argument("--build", type=Path, default=REPOSITORY / "build/dev", help="a build configured for clang")
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)), help="default: one per core")
    parser.add_argument("--alone", action="store_true", help="run clang-tidy on each file alone, and anew")
    options = parser.parse_args()
    for path in options.files:
        if not path.is_file() or not path.resolve().is_relative_to(REPOSITORY):
            parser.error(f"{path} is not a file of this repository")
    selected = {str(path.resolve().relative_to(REPOSITORY)) for path in options.files} or source_files()
    selected -= exempt_files()

    failed = False
    for checker in options.only or CHECKERS:
        names = sorted(name for name in selected if checker in checkers_of(name))
        if checker == "clang-tidy" and names and not (options.build / "compile_commands.json").is_file():
            print(f"{options.build} has no compile commands: run cmake --preset dev")
            results = [False]
        else:
            commands = commands_of(checker, names, options.build.resolve(), options.alone)
            remembers = checker == "clang-tidy" and commands and not options.alone and shutil.which(CLANG_TIDY)
            marks = marks_of(commands, options.build.resolve()) if remembers else [None] * len(commands)
            with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
                results = list(pool.map(passes, commands, marks, [options.build.resolve()] * len(commands)))
        print(f"{checker}: {'passed' if all(results) else 'FAILED'} (files: {len(names)})", flush=True)
        failed |= not all(results)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
