"""The Python programs' side of ../client.py."""

import itertools
import os
import pathlib
import sys
import time

ARGUMENTS = sys.argv[2:]


def say(event, *details):
    line = " ".join(map(str, (int(time.time() * 1000), event, *details)))
    os.write(sys.stdout.fileno(), f"{line}\n".encode())  # at once, so that the lines of threads do not mix


def is_told(instruction):
    return pathlib.Path(sys.argv[1], instruction).exists()


def rounds():
    return itertools.takewhile(lambda _: not is_told("stop"), itertools.count())
