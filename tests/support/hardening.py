"""Reads from a program's file which protections it was built with. That works on a stripped one too."""

import re
import subprocess
from pathlib import Path

_SIGNS = {
    "position independence": r"Flags:.* PIE",
    "read-only relocations": r"GNU_RELRO",
    "immediate binding": r"BIND_NOW",
    "a stack that is not executable": r"GNU_STACK.* RW ",
    "stack protector": r"__stack_chk_fail",
    "fortified calls": r"__mem\w+_chk",
    "assertions of the standard library": r"__glibcxx_assert_fail",
}


def missing_protections(program: Path) -> list[str]:
    command = ["readelf", "--wide", "--program-headers", "--dynamic", "--dyn-syms", str(program)]
    listing = subprocess.check_output(command, text=True)
    missing = [name for name, sign in _SIGNS.items() if not re.search(sign, listing)]
    if any("" in path.split(":") for path in re.findall(r"Library r(?:un)?path: \[(.*)\]", listing)):
        missing.append("no libraries from the current directory")
    return missing
