"""Measures `mirror` and `merge` beside other copiers. docs/internals/benchmarks.md has the loads and the method."""

import argparse
import contextlib
import os
import re
import sys
import time
from functools import partial

from tests.bench.mirror import (
    backlog_loads,
    command_load,
    cutover_load,
    distant_merge_loads,
    fast_source_load,
    first_day_loads,
    following_loads,
    group_loads,
    history_loads,
    hole_loads,
    hub_loads,
    import_load,
    joining_load,
    live_loads,
    merge_load,
    partition_loads,
    record_loads,
    release_loads,
    verify_load,
)
from tests.bench.mirror.cluster import VERSION, DistantCluster
from tests.bench.mirror.harness import HEADER, Choice, Copy, Harness
from tests.bench.mirror.mirrors import MIRROR_MAKER_VERSION, MirrorMaker
from tests.end_to_end import kafka
from tests.support import mirrorpid

# Thousands of partitions slow the brokers down for the rest of the run, so those loads come last.
LOADS = {
    "loopback-16k": partial(record_loads.loopback, partitions=1, batch_records=16, size=1000),
    "loopback-100k": partial(record_loads.loopback, partitions=20, batch_records=100, size=1000),
    "loopback-single": partial(record_loads.loopback, partitions=1, batch_records=1, size=100),
    "merge": merge_load.merge,
    "merge-backlogs": backlog_loads.backlogs,
    "merge-fast-source": fast_source_load.fast_source,
    "merge-live": partial(
        live_loads.live,
        traffic=live_loads.FEW_PARTITIONS,
        target="0.6 of the cheaper peer with its defaults, and at most 15 ms more in the median",
    ),
    "merge-live-500": partial(live_loads.live, traffic=live_loads.MANY_PARTITIONS, target="0.8 of the cheaper peer"),
    "merge-distant": distant_merge_loads.distant,
    "verify-1": partial(verify_load.plain, partitions=1),
    "verify-6": partial(verify_load.plain, partitions=6),
    "verify-compacted": verify_load.compacted,
    "new-site-1": partial(joining_load.new_site, gigabytes=1),
    "new-site-10": partial(joining_load.new_site, gigabytes=10),
    "groups-1": partial(group_loads.accuracy, source_count=1),
    "groups-2": partial(group_loads.accuracy, source_count=2),
    "groups-many": group_loads.many_groups,
    "following": following_loads.read_again,
    "distant": record_loads.distant,
    "last-release": release_loads.backlogs,
    "live": record_loads.live,
    "fairness": record_loads.fairness,
    "log-start": record_loads.log_start,
    "compacted": record_loads.compacted,
    "transactions": record_loads.transactions,
    "holes-1": partial(hole_loads.shared_partitions, producers=30, partitions=1),
    "holes-12": partial(hole_loads.shared_partitions, producers=100, partitions=12),
    "history-1": partial(history_loads.history, partitions=1),
    "history-12": partial(history_loads.history, partitions=12),
    "merge-silent": distant_merge_loads.silent,
    "merge-idle": partial(distant_merge_loads.idle, topic_count=1),
    "hub-large": hub_loads.large_records,
    "hub": hub_loads.many_sites,
    "merge-idle-250": partial(distant_merge_loads.idle, topic_count=250),
    "registries-500": first_day_loads.registries,
    "commands-1": partial(command_load.commands, topic_count=1, target="2 s"),
    "commands-1000": partial(command_load.commands, topic_count=1000, target="5 s"),
    "check-1000": first_day_loads.check,
    "following-1000": following_loads.many_groups,
    "partitions-500": partial(partition_loads.scaling, partitions=500),
    "cluster": partition_loads.whole_cluster,
    "offsets": partition_loads.trailing_offsets,
    "promote": cutover_load.promote,
    "partitions-5000": partial(partition_loads.scaling, partitions=5000),
    "import-offsets": import_load.import_offsets,
}


def _pattern(text: str) -> re.Pattern[str]:
    try:
        return re.compile(text)
    except re.error as error:
        raise argparse.ArgumentTypeError(f"not a regular expression: {error}") from None


def _parse_arguments() -> argparse.Namespace:
    epilog = "The merge loads also measure the program of 0.11 if MIRRORPID_RELEASED_0_11 names it."
    epilog += " The load last-release needs that program."
    parser = argparse.ArgumentParser(prog="python3 -m tests.bench.mirror", description=__doc__, epilog=epilog)
    parser.add_argument("loads", nargs="*", metavar="LOAD", help=f"default: all of {', '.join(LOADS)}")
    parser.add_argument("--without-mirror-maker", action="store_true")
    parser.add_argument(
        "--programs",
        type=_pattern,
        default=".*",
        metavar="PATTERN",
        help="in `merge`, `merge-backlogs`, `merge-live*` and `merge-fast-source`, "
        "only the programs whose whole name in the table matches",
    )
    parser.add_argument(
        "--shapes",
        type=_pattern,
        default="",
        metavar="PATTERN",
        help="in `merge-backlogs`, only the backlogs whose name in the table contains a match",
    )
    parser.add_argument("--scale", type=float, default=1, help="multiplies the size of each load (default: 1)")
    parser.add_argument("--timeout", type=float, default=90, help="seconds for each measurement (default: 90)")
    parser.add_argument("--rounds", type=int, default=3, help="of the loads that print medians (default: 3)")
    arguments = parser.parse_args()
    if unknown := set(arguments.loads) - set(LOADS):
        parser.error(f"unknown load {', '.join(sorted(unknown))}; choose from {', '.join(LOADS)}")
    if min(arguments.scale, arguments.timeout, arguments.rounds) <= 0:
        parser.error("--scale, --timeout and --rounds must be positive")
    if not mirrorpid.program().is_file():
        parser.error(f"{mirrorpid.program()} does not exist; build it or set MIRRORPID")
    return arguments


def _add_mirror_maker(bench: Harness) -> None:
    with bench.attempt("worker start-up", MirrorMaker.name):
        begin = time.monotonic()
        worker = MirrorMaker(bench.direct.destination, bench.destination.directory / "log4j2.properties")
        bench.mirrors.append(worker)
        cost = Copy(seconds=time.monotonic() - begin, cpu=worker.cpu_seconds())
        bench.row("worker start-up", worker.name, f"version {MIRROR_MAKER_VERSION}", copy=cost)


def main() -> int:
    arguments = _parse_arguments()
    begin = time.monotonic()
    print(f"{mirrorpid.program()}, Kafka {VERSION}, {os.cpu_count()} cores, scale {arguments.scale:g}\n\n{HEADER}")
    source, destination = DistantCluster(round_trip=0.060), DistantCluster(round_trip=0.002)
    kafka.start_all([source, destination])
    with contextlib.closing(source), contextlib.closing(destination):
        choice = Choice(arguments.programs, arguments.shapes)
        bench = Harness(source, destination, arguments.scale, arguments.timeout, arguments.rounds, choice)
        if not arguments.without_mirror_maker:
            _add_mirror_maker(bench)
        record_loads.warm_up(bench)
        for name, load in LOADS.items():
            if name in (arguments.loads or LOADS):
                with bench.attempt(name):
                    load(bench, name)
    print(f"\nThe run took {time.monotonic() - begin:.0f} s.")
    return int(bench.has_failed)


if __name__ == "__main__":
    sys.exit(main())
