"""The programs in go/: a peer that copies, producers of live traffic, and a consumer that measures delays."""

import contextlib
import dataclasses
import pathlib
import subprocess
from collections.abc import Iterator

from tests.bench.mirror.cluster import BatchShape, Route, Topics
from tests.bench.mirror.mirrors import Mirror
from tests.end_to_end import client_programs
from tests.support.process import Process, temporary_directory

_PROBED_SHARE = 8  # one of this many partitions; it has no common factor with the three brokers that lead in turn


def _command(name: str, **flags: object) -> list[str]:
    program = client_programs.build_go(pathlib.Path(__file__).with_name("go")) / name
    return [str(program), *(f"-{flag.replace('_', '-')}={value}" for flag, value in flags.items())]


@contextlib.contextmanager
def _running(command: list[str]) -> Iterator[Process]:
    process = Process(command, temporary_directory("mirrorpid-bench-") / "log")
    try:
        yield process
    except Exception as error:
        error.add_note(process.log_tail(15))
        raise
    finally:
        process.kill()


class Loop(Mirror):
    """Consumes one topic and produces its records, with franz-go. The copy's topic must exist."""

    prefix = "loop."

    def __init__(self, variant: str = "defaults", **flags: str) -> None:
        self.name = f"franz-go loop, {variant}"
        self._command = _command("loop", **flags)

    @contextlib.contextmanager
    def copying(self, route: Route, topics: Topics) -> Iterator[None]:
        (topic,) = topics
        flags = [f"-from={route.source}", f"-to={route.destination}", f"-topic={topic}", f"-into={self.prefix}{topic}"]
        with _running(self._command + flags) as self.process:
            yield


@dataclasses.dataclass(frozen=True)
class Traffic:
    """Idempotent producers that are evenly staggered. Each sends a request with `batches` in every interval."""

    partitions: int
    producers: int
    interval_ms: int
    batches: int
    shape: BatchShape

    @property
    def records_per_second(self) -> float:
        return self.producers * self.batches * self.shape.records * 1000 / self.interval_ms

    @contextlib.contextmanager
    def flowing(self, broker: str, topic: str) -> Iterator[None]:
        """After the block, all records that were sent have been acknowledged."""
        flags = {"partitions": self.partitions, "producers": self.producers, "batches": self.batches}
        flags |= self.shape._asdict()
        command = _command("producers", broker=broker, topic=topic, interval=f"{self.interval_ms}ms", **flags)
        with _running(command) as process:
            yield
            if process.terminate() != 0:
                raise RuntimeError(f"the producers stopped with status {process.exit_code}")


def delays(broker: str, topic: str, partitions: int, seconds: float) -> list[float]:
    """The milliseconds from the send of a Traffic's records until a consumer has them, in some of the partitions."""
    flags = {"partitions": partitions, "step": _PROBED_SHARE, "duration": f"{seconds}s"}
    command = _command("delays", broker=broker, topic=topic, **flags)
    return [float(line) for line in subprocess.check_output(command, text=True, timeout=seconds + 60).split()]
