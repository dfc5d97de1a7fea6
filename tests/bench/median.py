"""Combines the tables of several runs of a benchmark into one, with the median of each figure."""

import argparse
import collections
import pathlib
import re
import sys
from collections.abc import Iterable, Iterator

# Not the digits in a name, such as p99, MirrorMaker2 or the last two of a version.
_FIGURE = re.compile(r"(?<![\w.,])(\d+(?:,\d{3})*(?:\.\d+)?)(?![\w]|\.\d)")
_LABEL_CELLS = 2  # the load and the program


def _rows(output: str) -> Iterator[tuple[tuple[str, ...], list[str]]]:
    """Each row as its text around the figures, which identifies it, and its figures."""
    for line in output.splitlines():
        if line.startswith("|"):
            rest = line.split("|", _LABEL_CELLS + 1)[-1]
            first, *parts = _FIGURE.split(rest)
            yield (line.removesuffix(rest) + first, *parts[1::2]), parts[0::2]


def _middle(figures: Iterable[str]) -> str:
    ordered = sorted(figures, key=lambda figure: float(figure.replace(",", "")))
    return ordered[len(ordered) // 2]


def combine(outputs: list[str]) -> list[str]:
    """A row that some runs lack, as after a failure, says how many have it."""
    samples: dict[tuple[tuple[str, ...], int], list[list[str]]] = {}
    for output in outputs:
        seen: collections.Counter[tuple[str, ...]] = collections.Counter()
        for texts, figures in _rows(output):
            samples.setdefault((texts, seen[texts]), []).append(figures)
            seen[texts] += 1
    lines = []
    for (texts, _), runs in samples.items():
        medians = [*map(_middle, zip(*runs, strict=True)), ""]
        line = "".join(text + median for text, median in zip(texts, medians, strict=True))
        lines.append(line if len(runs) == len(outputs) else f"{line} in {len(runs)} of {len(outputs)} runs")
    return lines


def main() -> int:
    parser = argparse.ArgumentParser(prog="python3 -m tests.bench.median", description=__doc__)
    parser.add_argument("files", nargs="+", type=pathlib.Path, metavar="FILE", help="the output of one run")
    files = parser.parse_args().files
    if len(files) % 2 == 0:
        parser.error("give an odd number of runs, so that each median is a measured figure")
    try:
        print(*combine([file.read_text() for file in files]), sep="\n")
    except OSError as error:
        parser.error(str(error))
    return 0


if __name__ == "__main__":
    sys.exit(main())
