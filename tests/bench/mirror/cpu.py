"""The CPU time of running processes, from /proc."""

import contextlib
import os
import pathlib

# A compiler's thread that ends would take its share of the time with it.
JVM_FLAG = "-XX:-UseDynamicNumberOfCompilerThreads"


def _seconds(stat: str) -> float:
    fields = stat.rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def seconds(pid: int) -> float:
    return _seconds(pathlib.Path(f"/proc/{pid}/stat").read_text())


def compiler_seconds(pid: int) -> float:
    """The part that the JIT compilers of a JVM with JVM_FLAG have taken. It is 0 for other programs."""
    total = 0.0
    for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            stat = (thread / "stat").read_text()
            total += _seconds(stat) if "CompilerThre" in stat else 0
    return total
