"""Measures programs side by side, so that none has warmer brokers or a quieter machine than another."""

import itertools
import statistics
import sys
from collections.abc import Callable, Sequence

from tests.bench.mirror.cluster import Topics
from tests.bench.mirror.harness import Harness, Program

Figures = dict[str, float]
SECONDS_MIN = 5
_serials = itertools.count()


def once(bench: Harness, topics: Topics, program: Program, measure: Callable[[Program], Figures]) -> Figures:
    """The program copies into new topics, which are deleted afterwards."""
    usual, program.prefix = program.prefix, f"round{next(_serials)}."
    try:
        return measure(program)
    finally:
        copies = [program.prefix + name for name in topics]
        program.prefix = usual
        with bench.destination.connect() as connection:
            connection.call("DeleteTopics", 5, {"topic_names": copies})


def _mean(bench: Harness, topics: Topics, program: Program, measure: Callable[[Program], Figures]) -> Figures:
    """A measurement with the figure `copying` is repeated until those seconds add up to five."""
    runs = [once(bench, topics, program, measure)]
    while sum(run.get("copying", SECONDS_MIN) for run in runs) < SECONDS_MIN:
        runs.append(once(bench, topics, program, measure))
    return {key: statistics.mean(run[key] for run in runs) for key in runs[0]}


def medians(
    bench: Harness, topics: Topics, programs: Sequence[Program], measure: Callable[[Program], Figures]
) -> dict[str, Figures]:
    """By the program's name. Each round has the opposite order of the one before."""
    samples: dict[str, list[Figures]] = {program.name: [] for program in programs}
    for number in range(bench.rounds):
        for program in programs[:: (-1) ** number]:
            samples[program.name].append(_mean(bench, topics, program, measure))
            print(f"round {number + 1}, {program.name}: {samples[program.name][-1]}", file=sys.stderr)
    return {
        name: {key: statistics.median(run[key] for run in runs) for key in runs[0]} for name, runs in samples.items()
    }
