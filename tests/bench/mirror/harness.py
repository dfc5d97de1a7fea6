"""Times copies by watching the destination, checks them, and prints the table."""

import contextlib
import dataclasses
import json
import re
import time
import traceback
from collections.abc import Callable, Iterator, Sequence
from typing import Protocol, TypeVar

from tests.bench.mirror.cluster import DistantCluster, Route, Topics
from tests.bench.mirror.mirrors import Mirror, Mirrorpid

HEADER = "| load | program | result | target | seconds | CPU seconds | peak disk |\n|---|---|---|---|---|---|---|"


def megabytes(count: float) -> str:
    return f"{count / 1e6:,.2f} MB"


class Named(Protocol):
    name: str
    prefix: str


Program = TypeVar("Program", bound=Named)


@dataclasses.dataclass
class Copy:
    """What was observed during one copy."""

    seconds: float = 0  # from the start of the process or connector
    startup: float = 0  # until the last poll that found no record
    cpu: float = 0
    peak_disk: int = 0
    samples: list[tuple[float, list[int]]] = dataclasses.field(default_factory=list)  # seconds and end offsets

    def rate(self, amount: float) -> float:
        return amount / (self.seconds - self.startup)


@dataclasses.dataclass(frozen=True)
class Choice:
    """The patterns of --programs and --shapes."""

    programs: re.Pattern[str]
    shapes: re.Pattern[str]


class Harness:
    def __init__(
        self,
        source: DistantCluster,
        destination: DistantCluster,
        scale: float,
        timeout: float,
        rounds: int,
        choice: Choice,
    ) -> None:
        self.source = source
        self.destination = destination
        self.direct = Route(source.bootstrap[0], destination.bootstrap[0])
        self.relayed = Route(source.relay_address, destination.relay_address)
        self.mirrorpid = Mirrorpid()
        self.mirrors: list[Mirror] = [self.mirrorpid]
        self.has_failed = False
        self.rounds = rounds
        self._scale = scale
        self._timeout = timeout
        self._choice = choice

    def chosen(self, programs: Sequence[Program]) -> list[Program]:
        """Those that --programs names."""
        chosen = [program for program in programs if self._choice.programs.fullmatch(program.name)]
        if not chosen:
            raise LookupError(f"--programs matches none of: {' | '.join(program.name for program in programs)}")
        return chosen

    def has_shape(self, name: str) -> bool:
        return self._choice.shapes.search(name) is not None

    def scaled(self, count: int) -> int:
        return max(1, round(count * self._scale))

    def row(self, load: str, program: str, result: str, target: str = "", copy: Copy | None = None) -> None:
        cells = [load, program, result, target if program.startswith(Mirrorpid.name) else ""]
        cells += [f"{copy.seconds:.2f}", f"{copy.cpu:.2f}"] if copy else ["", ""]
        cells.append(megabytes(copy.peak_disk) if copy and copy.peak_disk else "")
        print(f"| {' | '.join(cells)} |", flush=True)

    @contextlib.contextmanager
    def attempt(self, load: str, program: str = "") -> Iterator[None]:
        """Turns a failure into a row, with the details on standard error."""
        try:
            yield
        except Exception as error:
            self.has_failed = True
            self.row(load, program, "FAILED: " + " ".join(str(error).split())[:160])
            traceback.print_exc(limit=-2)

    def poll(self, is_done: Callable[[], bool], timeout: float = 0) -> None:
        """Polls less often when that is expensive, because the benchmark shares its cores with what it measures."""
        timeout = max(timeout, self._timeout)
        deadline = time.monotonic() + timeout
        while time.monotonic() < deadline:
            before = time.thread_time()
            if is_done():
                return
            time.sleep(max(0.01, 10 * (time.thread_time() - before)))
        raise TimeoutError(f"unfinished after {timeout:g} s")

    def watch(
        self, mirror: Mirror, topics: Topics, ends: list[int], until_exit: bool = False, timeout: float = 0
    ) -> Copy:
        """Follows a mirror that has just been started until each partition has reached its offset in `ends`."""
        copy = Copy()
        begin = time.monotonic()
        disk_interval = max(0.05, len(ends) / 500)
        disk_due = 0.0

        def is_done() -> bool:
            nonlocal disk_due
            has_exited = mirror.has_exited()
            polled = time.monotonic() - begin
            offsets = [max(0, offset) for offset in self.destination.end_offsets(topics, mirror.prefix)]
            copy.seconds, copy.cpu = time.monotonic() - begin, mirror.cpu_seconds()
            copy.samples.append((copy.seconds, offsets))
            if not any(offsets):
                copy.startup = polled
            has_arrived = all(offset >= end for offset, end in zip(offsets, ends, strict=True))
            if has_arrived or copy.seconds >= disk_due:
                copy.peak_disk = max(copy.peak_disk, self.destination.disk_bytes(topics, mirror.prefix))
                disk_due = copy.seconds + disk_interval
            if has_exited and not has_arrived:
                raise RuntimeError(f"exited at {sum(offsets):,} of {sum(ends):,} offsets")
            return has_exited if until_exit else has_arrived

        try:
            self.poll(is_done, timeout)
        except TimeoutError as error:
            raise TimeoutError(f"{error}, at {sum(copy.samples[-1][1]):,} of {sum(ends):,} offsets") from None
        return copy

    def run(self, command: str, route: Route, topics: Topics, *options: str) -> tuple[str, Copy]:
        """Runs a mirrorpid command that has to succeed, and returns its output and its cost."""
        begin = time.monotonic()
        with self.mirrorpid.running(command, route, topics, *options) as output:
            self.poll(self.mirrorpid.has_exited)
            return output.read_text(), Copy(seconds=time.monotonic() - begin, cpu=self.mirrorpid.cpu_seconds())

    def estimate(self, load: str, route: Route, topics: Topics, *options: str) -> None:
        program = "mirrorpid --dry-run"
        with self.attempt(load, program):
            output, cost = self.run("mirror", route, topics, "--dry-run", "--format", "json", *options)
            rows = json.loads(output)
            if len(rows) == 1 and "seconds" in rows[0]:
                result = f"{rows[0]['seconds']:.1f} s"
            else:  # topics are copied concurrently, so their times do not add up to the total
                summary = self.run("mirror", route, topics, "--dry-run", *options)[0].splitlines()[-1]
                result = summary.split(": ", 1)[-1].split(", if ")[0]
            if all("disk_bytes" in row for row in rows):
                result += f", disk {megabytes(sum(row['disk_bytes'] for row in rows))}"
            self.row(load, program, f"estimate: {result}", "within a factor of 3", cost)

    def check_ends(self, mirror: Mirror, topics: Topics, ends: list[int]) -> None:
        offsets = self.destination.end_offsets(topics, mirror.prefix)
        if offsets != ends:
            raise RuntimeError(f"the copy has {sum(offsets):,} offsets instead of {sum(ends):,}")

    def compare(
        self,
        load: str,
        topics: Topics,
        describe: Callable[[Mirror, Copy], str],
        target: str,
        *,
        route: Route | None = None,
        options: tuple[str, ...] = (),
        records: int | None = None,
        trailing_markers: int = 0,
        until_exit: bool = False,
    ) -> None:
        """Copies with each mirror in turn. `records` is the count per partition where offsets have gaps."""
        route = route or self.relayed
        ends = [end - trailing_markers for end in self.source.end_offsets(topics)]
        ours, *others = self.mirrors
        self.estimate(load, route, topics, *options)
        with self.attempt(load, ours.name):
            with self.mirrorpid.copying(route, topics, "--once", *options):
                copy = self.watch(ours, topics, ends, until_exit)
                self.row(load, ours.name, describe(ours, copy), target, copy)
                self.poll(ours.has_exited)
            self.run("verify", self.direct, topics)
        counts = [records] * len(ends) if records else ends
        for mirror in others:
            with self.attempt(load, mirror.name):
                with mirror.copying(route, topics):
                    copy = self.watch(mirror, topics, counts)
                self.row(load, mirror.name, describe(mirror, copy), target, copy)
                self.check_ends(mirror, topics, counts)
