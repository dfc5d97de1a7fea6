"""The commands of docs/deployment.md and docs/install.md, which these tests run as they are printed."""

import re
import textwrap

from tests.end_to_end import pages


def script(path, containing, replacements=None):
    """The only indented block of a page that contains a text."""
    blocks = re.findall(r"(?<=\n\n)(?: {4}.*\n)+", pages.Page(path, replacements or {}).text)
    found = [block for block in blocks if containing in block]
    if len(found) != 1:
        raise LookupError(f"{path} has {len(found)} indented blocks with {containing!r}")
    return textwrap.dedent(found[0])
