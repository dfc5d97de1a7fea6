#!/usr/bin/env python3
"""Runs clang-tidy, ruff, mypy and shellcheck on the files that scripts/lint-exempt.txt does not list."""

import argparse
import concurrent.futures
import os
import re
import subprocess
import sys
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[1]
PYTHON_TOOLS = REPOSITORY / "build/lint-venv/bin"
CHECKERS = ("clang-tidy", "ruff", "mypy", "shellcheck")
IGNORED_FOLDER = re.compile(r"build(-[^/]*)?|\.(?!ci$)[^/]+|.*/node_modules")
INCLUDE = re.compile(r'^#include "([^"]+)"', re.MULTILINE)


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


def clang_tidy_commands(names: list[str], build: Path) -> list[list[str]]:
    """One command per source file. A header costs a command only if none of these source files includes it."""
    covered = included_by([name for name in names if name.endswith(".cpp")])
    headers = (included_by(names) | set(names)) - exempt_files()
    header_filter = "/(" + "|".join(re.escape(name) for name in sorted(headers)) + ")$"
    # Largest first, so that the last command does not keep one core busy for long.
    units = sorted(set(names) - covered, key=lambda name: (-(REPOSITORY / name).stat().st_size, name))
    return [["clang-tidy-19", "--quiet", f"-p={build}", f"--header-filter={header_filter}", name] for name in units]


def commands_of(checker: str, names: list[str], build: Path) -> list[list[str]]:
    if checker == "clang-tidy":
        return clang_tidy_commands(names, build)
    command = {
        "ruff": [str(PYTHON_TOOLS / "ruff"), "check"],
        "mypy": [str(PYTHON_TOOLS / "mypy")],
        "shellcheck": ["shellcheck", "--external-sources"],
    }[checker]
    return [command + names] if names else []


def passes(command: list[str]) -> bool:
    """Runs a checker and prints its output if it fails."""
    try:
        result = subprocess.run(command, cwd=REPOSITORY, capture_output=True, errors="replace", check=False)
    except FileNotFoundError:
        print(f"{command[0]} is missing: run scripts/install_linters.sh", flush=True)
        return False
    if result.returncode != 0:
        print(result.stdout + result.stderr, flush=True)
    return result.returncode == 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("files", nargs="*", type=Path, help="default: the whole repository")
    parser.add_argument("--only", choices=CHECKERS, action="append", help="run this checker; may be repeated")
    parser.add_argument("--build", type=Path, default=REPOSITORY / "build/dev", help="a finished build made by clang")
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)), help="default: one per core")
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
            print(f"{options.build} has no compile commands: run cmake --preset dev && cmake --build --preset dev")
            results = [False]
        else:
            with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
                results = list(pool.map(passes, commands_of(checker, names, options.build.resolve())))
        print(f"{checker}: {'passed' if all(results) else 'FAILED'} (files: {len(names)})", flush=True)
        failed |= not all(results)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
