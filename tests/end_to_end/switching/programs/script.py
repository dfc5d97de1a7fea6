"""The Python programs' side of ../client.py."""

import itertools
import pathlib
import sys
import time

ARGUMENTS = sys.argv[2:]


def say(event, *details):
    print(int(time.time() * 1000), event, *details, flush=True)


def is_told(instruction):
    return pathlib.Path(sys.argv[1], instruction).exists()


def rounds():
    return itertools.takewhile(lambda _: not is_told("stop"), itertools.count())
