"""Chooses the long tests that cover changed files, for `./test.sh --changed`.

Reads paths that end in a zero byte. Prints each reason, and below it the parts and modules, indented by two spaces.
"""

import sys
from collections.abc import Iterable
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import PurePosixPath
from typing import Self

from scripts.testing.modules import FOLDER, in_package, long_modules, matching
from scripts.testing.sources import Source, Sources, read_sources, used_by


@dataclass(frozen=True)
class Tests:
    parts: tuple[str, ...] = ()  # of `./test.sh --all`
    modules: tuple[str, ...] = ()  # patterns, as in modules.py
    words: tuple[str, ...] = ()  # further modules: those that have one of these strings

    def __or__(self, other: Self) -> Tests:
        return Tests(self.parts + other.parts, self.modules + other.modules, self.words + other.words)


def parts(*names: str) -> Tests:
    return Tests(parts=names)


def modules(*patterns: str) -> Tests:
    return Tests(modules=patterns)


ONLY_CI = Tests()
GUIDES = modules("test_*")  # the modules at the top, which span the jobs
PROXY = GUIDES | modules("proxy/*")
# The tests of one job can run another, for which they need its command or its key in the file.
MERGE = GUIDES | modules("merge/*", "admission/*") | Tests(words=("merge", "merges"))
MIRROR = GUIDES | modules("mirror/*", "admission/*") | Tests(words=("mirror", "mirrors"))
SWITCH = GUIDES | modules("switch/*")
ON_KAFKA = modules("*")
IMPORTS = GUIDES | modules(*in_package("merge", "*_import_* *_following *_takeover")) | Tests(words=("import",))
DEMOS = modules("test_examples.py", "mirror/test_cutover_demo.py")
SIMULATED = parts("simulations", "planted-bugs", "sanitizers")
SANITIZED = parts("sanitizers", "threads")
FUZZED = parts("fuzz")
PACKAGED = parts("installation", "deployment")
IMAGE = modules("merge/test_container.py")
BUILT = SANITIZED | FUZZED | PACKAGED | IMAGE | parts("compilers")
EVERYTHING = BUILT | SIMULATED | ON_KAFKA

# The first pattern that matches a file decides, and `*` also matches a slash. Besides, a file selects the tests that
# import or name it, and a C++ file the part `compilers`. Top-level folders and those of proxy/ and proxy/jobs/ have no
# common pattern, so that a new one must get its own.
RULES: tuple[tuple[str, Tests], ...] = (
    ("docs/*", modules("test_examples.py")),
    ("*.md", ONLY_CI),
    ("codec/*", FUZZED | PROXY),
    ("config/conversion/*", FUZZED | IMPORTS),
    ("config/*", FUZZED | PROXY),
    ("mapping/*", parts("threads") | FUZZED | PROXY | MERGE),
    ("proxy/state/*", parts("threads") | FUZZED | PROXY | MERGE),
    ("proxy/relay/filters/switch/*", SANITIZED | SIMULATED | FUZZED | SWITCH),
    ("proxy/relay/*", SANITIZED | FUZZED | PROXY | SWITCH),
    ("proxy/base/*", SANITIZED | PROXY | MERGE | MIRROR),
    ("proxy/checks/*", SANITIZED | PROXY | MERGE | MIRROR),
    ("proxy/kafka/mock/*", SANITIZED | DEMOS),
    ("proxy/kafka/*", SANITIZED | FUZZED | PROXY | MERGE | MIRROR),
    ("proxy/jobs/copy/*", SIMULATED | MERGE | MIRROR | SWITCH),
    ("proxy/jobs/merge/import/*", SIMULATED | IMPORTS),
    ("proxy/jobs/merge/*", SIMULATED | MERGE),
    ("proxy/jobs/mirror/*", SIMULATED | MIRROR | SWITCH),
    ("proxy/jobs/switching/*", SIMULATED | FUZZED | SWITCH),
    ("proxy/app/demo*", DEMOS),
    ("proxy/app/commands/demo.*", DEMOS),
    ("proxy/app/commands/*_import*", IMPORTS),
    ("proxy/app/commands/merge*", MERGE),
    ("proxy/app/commands/group_move.*", MERGE),
    ("proxy/app/commands/position_set.*", MERGE),
    ("proxy/app/commands/switch*", SWITCH),
    ("proxy/app/console/verdict/*", parts("planted-bugs") | ON_KAFKA),
    ("proxy/app/service/*", SANITIZED | ON_KAFKA),
    ("proxy/app/*", ON_KAFKA),
    ("cmake/librdkafka*", BUILT | ON_KAFKA),
    ("cmake/*", BUILT),
    ("CMakePresets.json", BUILT),
    ("docker/monitoring/*", PACKAGED),
    ("docker/screenshots/*", ONLY_CI),
    ("docker/*", PACKAGED | IMAGE),
    (".dockerignore", IMAGE),
    ("demo.sh", DEMOS | parts("installation")),
    ("scripts/demo_*", DEMOS),
    ("scripts/package/*", PACKAGED | IMAGE),
    ("scripts/arm64_sysroot.sh", parts("compilers")),
    ("scripts/install*", PACKAGED | IMAGE),
    ("scripts/packages-*", PACKAGED | IMAGE),
    ("scripts/*", ONLY_CI),
    ("tests/end_to_end/clients/librdkafka_job.cpp", modules("proxy/test_clients.py")),
    ("tests/end_to_end/kafka_client.cpp", ON_KAFKA),
    ("tests/end_to_end/*", ONLY_CI),
    ("tests/deployment/*", parts("deployment")),
    ("tests/installation/*", parts("installation")),
    ("tests/fuzz/*", FUZZED),
    ("tests/memory/*", SIMULATED | modules("test_contract.py")),
    ("tests/planted_bugs.py", parts("planted-bugs")),
    ("tests/proxy/jobs/*", SIMULATED),
    ("tests/proxy/*", SANITIZED),
    ("tests/mapping/*", parts("threads", "simulations")),
    ("tests/support/*.[ch]pp", parts("sanitizers") | FUZZED),
    *((f"tests/{folder}/*", ONLY_CI) for folder in ("bench", "codec", "config", "scripts", "support", "vectors")),
    ("tests/__init__.py", ONLY_CI),
    ("tests/slow_unit_tests.txt", ONLY_CI),
    ("CMakeLists.txt", BUILT),
    ("*/CMakeLists.txt", BUILT),
    ("*.clang-tidy", parts("compilers")),
    ("test.sh", ONLY_CI),
    ("LICENSE", parts("installation")),
    (".*", ONLY_CI),
)
# These parts run Python modules too, so they depend on what those import.
PYTHON_PARTS = {"tests/installation/test": "installation", "tests/deployment/test": "deployment"}
PAGE_READER = FOLDER + "pages.py"  # it names pages for test_examples.py, but dozens of modules import it


def rule_of(path: str) -> tuple[str, Tests] | None:
    return next((rule for rule in RULES if fnmatchcase(path, rule[0])), None)


def is_named_by(source: Source, path: str, sources: Sources) -> bool:
    """Whether a Python file seems to open or run a file that it cannot import. It errs towards yes."""
    file = PurePosixPath(path)
    if not path.startswith(FOLDER):
        is_page = path.startswith("docs/") and file.name != "README.md"
        return any(text == path or (is_page and text.endswith(file.name)) for text in source.strings)
    is_module = file.suffix == ".py" and f"{file.parent}/__init__.py" in sources
    if is_module or file.suffix == ".md" or "__file__" not in source.names:
        return False
    # A program in a plain folder can be reached through that folder's name alone.
    folders = (one for one in file.parents if f"{one}/".startswith(FOLDER) and f"{one}/__init__.py" not in sources)
    return not source.strings.isdisjoint({file.name, *(folder.name for folder in folders)})


def choose(changed: Iterable[str], sources: Sources) -> dict[str, dict[str, set[str]]]:
    """{part or module: {reason: the changed files for which it holds}}"""
    long = long_modules(sources)
    entries = {module: module for module in long}
    entries |= {path: part for path in sources for start, part in PYTHON_PARTS.items() if path.startswith(start)}
    uses = {entry: used_by(entry, sources) for entry in entries}
    chosen: dict[str, dict[str, set[str]]] = {}

    def add(tests: Iterable[str], reason: str, path: str) -> None:
        for test in tests:
            chosen.setdefault(test, {}).setdefault(reason, set()).add(path)

    def users_of(files: set[str]) -> set[str]:
        return {entries[entry] for entry in entries if files & uses[entry]}

    for path in changed:
        pattern, tests = rule_of(path) or ("", EVERYTHING)
        reason = f"The rule for {pattern} matches" if pattern else "No rule in scripts/testing/changes.py matches"
        with_words = {module for module in long if not sources[module].strings.isdisjoint(tests.words)}
        add({*tests.parts, *matching(long, tests.modules), *with_words}, reason, path)
        if path.endswith((".cpp", ".hpp")):
            add(["compilers"], "C++ has changed in", path)
        importing = {name for name, source in sources.items() if path in source.imports}  # also a deleted file
        add(users_of({path, *importing}), "These tests are in or import", path)
        naming = {name for name, source in sources.items() if is_named_by(source, path, sources)}
        add(users_of(naming - {PAGE_READER}), "These tests read or run", path)
    return chosen


def describe(chosen: dict[str, dict[str, set[str]]]) -> list[str]:
    """Each test appears once, under the reason that most files give for it."""
    groups: dict[str, list[str]] = {}
    for test, reasons in sorted(chosen.items()):
        reason, files = max(sorted(reasons.items()), key=lambda item: len(item[1]))
        first, *others = sorted(files)
        groups.setdefault(f"{reason} {first}{f' and {len(others)} more' if others else ''}:", []).append(test)
    return [line for heading, tests in groups.items() for line in (heading, *(f"  {test}" for test in tests))]


def main() -> None:
    changed = set(sys.stdin.buffer.read().decode(errors="replace").split("\0")) - {""}
    if not changed:
        print("No file has changed. To include earlier commits, name one: ./test.sh --changed HEAD~3")
        return
    try:
        sources = read_sources()
    except SyntaxError as error:
        sys.exit(f"{error.filename}:{error.lineno}: {error.msg}")
    print(f"Changed files: {len(changed)}.")
    print(*describe(choose(changed, sources)) or ["No long test covers them. Run .ci/run."], sep="\n")


if __name__ == "__main__":
    main()
