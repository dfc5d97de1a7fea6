"""Measures the switch. docs/internals/benchmarks.md has the loads and the method."""

import argparse
import contextlib

from tests.bench.switch import outages, pauses, throughput

LOADS = {"small": pauses.small, "large": pauses.large, "outages": outages.compare, "throughput": throughput.compare}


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
