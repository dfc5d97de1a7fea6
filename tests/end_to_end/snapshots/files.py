"""The files in expected/, one for each command, and the steps that other tests take from them."""

import pathlib
import re

FOLDER = pathlib.Path(__file__).with_name("expected")
HEADING = "=== "


def path_of(command):
    return FOLDER / f"{command.replace(' ', '-')}.txt"


def runs(command):
    """{title: text} of the command's file."""
    _, *parts = re.split(rf"(?m)^{HEADING}(.*)\n", path_of(command).read_text())
    return dict(zip(parts[::2], parts[1::2], strict=True))


def steps(command, title):
    """The names of a run's steps, in the order in which each first begins."""
    names = list(dict.fromkeys(re.findall(r"(?m)^step ([\w-]+)", runs(command)[title])))
    if not names:
        raise LookupError(f"the run '{title}' in {path_of(command)} has no steps")
    return names
