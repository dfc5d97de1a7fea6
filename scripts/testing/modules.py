"""Which modules of tests/end_to_end run in CI, which in each part of `./test.sh --all`, and which alone.

Prints the modules of the named groups: python3 -m scripts.testing.modules (rest | alone | kafka-PART)...
"""

import argparse
import sys
from collections.abc import Iterable
from fnmatch import fnmatchcase

from scripts.testing.sources import Sources, read_sources, used_by

FOLDER = "tests/end_to_end/"


def in_package(package: str, names: str) -> tuple[str, ...]:
    return tuple(f"{package}/test_{name}.py" for name in names.split())


# The patterns below start at FOLDER, and their `*` also matches a slash.
IN_DEFAULT = ("test_jobs.py",)
ONLY_IN_CI = (*IN_DEFAULT, "snapshots/*")
NOT_IN_CI = (
    "test_examples.py",
    "test_walkthrough.py",
    "*_upgrade.py",
    "admission/*",
    *in_package("merge", "merge_checklist merge_day_two merge_defaults merge_earlier_copies merge_events"),
    *in_package("merge", "merge_first_day merge_following merge_groups merge_guide merge_healthy merge_import_config"),
    *in_package("merge", "merge_linger merge_mirror_maker merge_old_source merge_oldest merge_operation merge_quota"),
    *in_package("merge", "merge_schemas merge_takeover merge_trial state_move"),
    *in_package("proxy", "clients collisions_faults reload restarts shared_port tools topology"),
    *in_package("mirror", "backfill cutover_demo lineage mirror_defaults mirror_healthy one_file pipeline_failover"),
    *in_package("mirror", "platforms preflight replication_old_sources replication_tiered topic_list"),
    *in_package("switch", "switch_clients switch_estate switch_failover switch_fleets switch_gaps switch_groups"),
    *in_package("switch", "switch_java_defaults switch_journals switch_logins switch_order switch_positions"),
    *in_package("switch", "switch_preflight switch_serving switch_streams"),
)
# Their clients write at a fixed rate. Beside other modules, they build a backlog, and outlast the clients' timeouts.
ALONE = (
    "merge/test_merge_kills.py",
    "mirror/test_copying_faults.py",
    *in_package("switch", "switch_fleets switch_kills switch_logins switch_order switch_secured"),
)
# A module belongs to the first part that matches.
PARTS = {
    "kafka-upgrades": ("*_upgrade.py",),
    "kafka-proxy": ("proxy/*",),
    "kafka-admission": ("admission/*",),
    "kafka-merge": ("merge/*",),
    "kafka-mirror-faults": in_package("mirror", "copying_faults backfill"),
    "kafka-cutover": in_package("mirror", "cutover* pipeline_failover lineage"),
    "kafka-mirror": ("mirror/*",),
    "kafka-switch-kills": ("switch/*_kills.py",),
    "kafka-switch-clients": in_package("switch", "*_clients *_fleets *_groups *_java_defaults *_order *_streams"),
    "kafka-switch": ("switch/*",),
    "kafka-guides": ("*",),
}

_DEFINES_LONG_FORM = FOLDER + "versions.py"
_LONG_FORM_VARIABLES = {"MIRRORPID_LONG", "MIRRORPID_SEED"}
_LONG_FORM_NAMES = {"IS_LONG", "VERSIONS", "long_only", "on_each_version", "extent"}


def matching(modules: Iterable[str], patterns: tuple[str, ...]) -> set[str]:
    return {module for module in modules if any(fnmatchcase(module, FOLDER + pattern) for pattern in patterns)}


def all_modules(sources: Sources) -> set[str]:
    return {path for path in sources if path.startswith(FOLDER) and path.rpartition("/")[2].startswith("test")}


def rest_modules(sources: Sources) -> set[str]:
    modules = all_modules(sources)
    return modules - matching(modules, IN_DEFAULT + NOT_IN_CI)


def has_long_form(module: str, sources: Sources) -> bool:
    """Whether it can do something else in `--all` than in CI."""
    used = (sources[path] for path in used_by(module, sources) - {_DEFINES_LONG_FORM} if path.startswith(FOLDER))
    return any(one.names & _LONG_FORM_NAMES or one.strings & _LONG_FORM_VARIABLES for one in used)


def long_modules(sources: Sources) -> set[str]:
    """Those of `--all`, which leaves out a module that would only repeat CI."""
    modules = all_modules(sources)
    modules -= matching(modules, ONLY_IN_CI)
    return matching(modules, NOT_IN_CI) | {module for module in modules if has_long_form(module, sources)}


def part_of(module: str) -> str:
    return next(part for part, patterns in PARTS.items() if matching([module], patterns))


def modules_of(group: str, sources: Sources) -> set[str]:
    if group == "rest":
        return rest_modules(sources)
    if group == "alone":
        return matching(all_modules(sources), ALONE)
    return {module for module in long_modules(sources) if part_of(module) == group}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("groups", nargs="+", choices=("rest", "alone", *PARTS))
    groups = parser.parse_args().groups
    try:
        sources = read_sources()
    except SyntaxError as error:
        sys.exit(f"{error.filename}:{error.lineno}: {error.msg}")
    modules = {module for group in groups for module in modules_of(group, sources)}
    print(*sorted(modules, key=lambda module: module.split("/")[::-1]), sep="\n")  # as run_python_tests.py would


if __name__ == "__main__":
    main()
