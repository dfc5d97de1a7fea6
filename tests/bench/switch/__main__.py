"""Measures the switch. docs/internals/benchmarks.md has the loads and the method."""

import argparse
import contextlib
import functools
from collections.abc import Callable

from tests.bench.switch import estate, logins, outages, pauses, revocation, throughput

LOADS: dict[str, Callable[[contextlib.ExitStack], None]] = {
    "small": pauses.small,
    **{f"estate-{count}": functools.partial(estate.measure, count) for count in (100, 1000, 3000)},
    "estate-busy": functools.partial(estate.measure, 1000, is_busy=True),
    "outages": outages.compare,
    "throughput": throughput.compare,
    "identify": logins.throughput,
    "login-storm": logins.storm,
    "revocation": revocation.measure,
}


def main() -> None:
    parser = argparse.ArgumentParser(prog="python3 -m tests.bench.switch", description=__doc__)
    parser.add_argument("loads", nargs="*", metavar="LOAD", help=f"default: all of {', '.join(LOADS)}")
    names = parser.parse_args().loads or list(LOADS)
    if unknown := set(names) - set(LOADS):
        parser.error(f"unknown load {', '.join(sorted(unknown))}; choose from {', '.join(LOADS)}")
    for name in names:
        with contextlib.ExitStack() as stack:
            LOADS[name](stack)


if __name__ == "__main__":
    main()
