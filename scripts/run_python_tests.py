#!/usr/bin/env python3
"""Runs unittest modules, each in a process of its own, and writes what became of every test method.

    scripts/run_python_tests.py --results build/proxy.xml --jobs 2 tests/proxy

Why not `python3 -m unittest discover` alone (which works too): its summary counts a class whose setup was skipped or
failed as one test or none, it names no result for a test in a module that died, and it runs one test at a time.
"""

import argparse
import json
import math
import os
import re
import resource
import signal
import subprocess
import sys
import tempfile
import time
import traceback
import unittest
import xml.etree.ElementTree as ElementTree
from pathlib import Path

PARTS = " || "  # between the reasons of a test's failed subtests; summary.py splits there


class Recorder(unittest.TextTestResult):
    """Remembers one (status, reason) for each test id; a failure is never overwritten by what follows it."""

    def __init__(self, *args, **kwargs):
        super().__init__(*args, **kwargs)
        self.outcomes = {}
        self.seconds = {}  # by test id

    def startTest(self, test):
        super().startTest(test)
        self.seconds[test.id()] = -time.monotonic()

    def stopTest(self, test):
        super().stopTest(test)
        self.seconds[test.id()] += time.monotonic()

    def startTestRun(self):
        super().startTestRun()
        signal.signal(signal.SIGINT, self.interrupt)

    def interrupt(self, *_):
        """An error like any other: after KeyboardInterrupt unittest would leave out the test's cleanups."""
        self.stop()
        raise InterruptedError("interrupted")

    def record(self, test, status, reason=""):
        if self.outcomes.get(test.id(), ("passed",))[0] != "failed":
            self.outcomes[test.id()] = (status, reason)

    def addSuccess(self, test):
        super().addSuccess(test)
        self.record(test, "passed")

    def addSkip(self, test, reason):
        super().addSkip(test, reason)
        self.record(test, "skipped", reason)

    def addFailure(self, test, err):
        super().addFailure(test, err)
        self.record(test, "failed", message_of(err))

    def addError(self, test, err):
        super().addError(test, err)
        self.record(test, "failed", message_of(err))

    def addSubTest(self, test, subtest, err):
        super().addSubTest(test, subtest, err)
        if err is not None:
            # Only its parameters: the test's name is known, and would leave the summary no room for the message.
            reason = f"{subtest.id().removeprefix(test.id()).strip()}: {message_of(err)}"
            status, earlier = self.outcomes.get(test.id(), ("passed", ""))
            self.outcomes[test.id()] = ("failed", f"{earlier}{PARTS}{reason}" if status == "failed" else reason)

    def addExpectedFailure(self, test, err):
        super().addExpectedFailure(test, err)
        self.record(test, "passed")

    def addUnexpectedSuccess(self, test):
        super().addUnexpectedSuccess(test)
        self.record(test, "failed", "was expected to fail and passed")


def message_of(err):
    """The exception with its message and its notes."""
    return "".join(traceback.format_exception_only(err[0], err[1])).strip()


def test_ids(suite):
    for test in suite:
        if isinstance(test, unittest.TestSuite):
            yield from test_ids(test)
        else:
            yield test.id()


def outcomes_by_method(ids, outcomes):
    """A skipped or failed setUpClass or setUpModule stands for each of the methods that it kept from running."""
    result = {test: outcomes[test] for test in ids if test in outcomes}
    for holder, outcome in outcomes.items():
        if holder in result:
            continue
        scope = holder.partition("(")[2].rstrip(")")  # "setUpClass (tests.proxy.test_relay.Relay)"
        kept = [test for test in ids if test not in result and scope and test.startswith(scope + ".")]
        result.update(dict.fromkeys(kept, outcome) if kept else {holder: outcome})
    for test in ids:
        result.setdefault(test, ("failed", "did not run"))
    return result


def write_results(path, outcomes, seconds):
    suite = ElementTree.Element("testsuite", tests=str(len(outcomes)))
    for test, (status, reason) in outcomes.items():
        case = ElementTree.SubElement(suite, "testcase", name=test, classname=test.rpartition(".")[0])
        case.set("time", f"{seconds.get(test, 0):.1f}")
        if status != "passed":
            printable = "".join(c if c.isprintable() else " " for c in reason)
            ElementTree.SubElement(case, "skipped" if status == "skipped" else "failure", message=printable)
    ElementTree.ElementTree(suite).write(path, encoding="utf-8", xml_declaration=True)


def run_module(module, results):
    suite = unittest.defaultTestLoader.loadTestsFromNames(module.split(","))
    ids = list(test_ids(suite))  # before the run: a suite forgets its tests as it goes
    recorder = unittest.TextTestRunner(stream=sys.stdout, verbosity=2, resultclass=Recorder).run(suite)
    outcomes = outcomes_by_method(ids, recorder.outcomes) or {module: ("failed", "holds no tests")}
    write_results(results, outcomes, recorder.seconds)
    return 1 if any(status == "failed" for status, _ in outcomes.values()) else 0


def failed_case(module, reason):
    case = ElementTree.Element("testcase", name=module, classname=module)
    ElementTree.SubElement(case, "failure", message=reason)
    return case


class ModuleRun:
    """A module under test in a process of its own; its output waits in a file, so that modules do not mix theirs."""

    def __init__(self, top, module, folder):
        self.module = module
        self.results = Path(folder) / f"{module.partition(',')[0]}.xml"
        self.output = open(Path(folder) / f"{module.partition(',')[0]}.log", "w+b")
        self.began = time.monotonic()
        # The kernel interrupts the module if this process is killed.
        self.process = subprocess.Popen(
            ["setpriv", "--pdeathsig", "INT", sys.executable, Path(__file__).resolve(), "--top", top, "--module", module,
             "--results", self.results],
            cwd=top, stdin=subprocess.DEVNULL, stdout=self.output, stderr=subprocess.STDOUT, start_new_session=True)

    def collect(self):
        """Kills what is left of the module's process group, such as a build's compilers. Until its status is collected,
        no other process can get the group's id."""
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()

    def has_ended(self):
        return os.waitid(os.P_PID, self.process.pid, os.WEXITED | os.WNOWAIT | os.WNOHANG) is not None

    def print_output(self, cpu_seconds):
        self.output.seek(0)
        took = f"{time.monotonic() - self.began:.0f} s, {cpu_seconds:.0f} s of CPU"
        sys.stdout.buffer.write(f"=== {self.module} ({took})\n".encode() + self.output.read())
        sys.stdout.buffer.flush()
        self.output.close()

    def cases(self):
        try:
            return list(ElementTree.parse(self.results).getroot())
        except (OSError, ElementTree.ParseError):
            return [failed_case(self.module, f"ended with status {self.process.returncode} and left no results")]


def run_modules(top, modules, jobs, folder, ended):
    """Calls `ended` with each run when it has ended; an interrupt ends those that are under way."""
    waiting, running = list(modules), {}
    try:
        while waiting or running:
            while waiting and len(running) < jobs:
                run = ModuleRun(top, waiting.pop(0), folder)
                running[run.process.pid] = run
            # Looks, and leaves the collecting of the status to Popen.
            run = running.pop(os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOWAIT).si_pid)
            run.collect()
            ended(run)
    finally:
        for pid in running:
            os.kill(pid, signal.SIGINT)  # lets the tests clean up
        deadline = time.monotonic() + 30
        for run in running.values():
            while not run.has_ended() and time.monotonic() < deadline:
                time.sleep(0.05)
            run.collect()
            ended(run)


def modules_under(top, folders, excepted):
    """Modules with the same `SHARES = "NAME"` come as one, joined by commas: they share a process, and its brokers."""
    groups = {}
    for folder in folders:
        found = [top / folder] if folder.endswith(".py") else list((top / folder).rglob("test*.py"))
        if not found:
            sys.exit(f"there are no tests (test*.py) in {top / folder}")
        for path in sorted(found, key=lambda path: (path.name, path)):
            if path in excepted:
                continue
            shares = re.search(r'^SHARES = "(.+)"$', path.read_text(), re.MULTILINE)
            module = ".".join(path.relative_to(top).with_suffix("").parts)
            groups.setdefault(shares[1] if shares else path, []).append(module)
    return [",".join(modules) for modules in groups.values()]


def read_durations(path: Path | None) -> dict[str, float]:
    """Seconds by module. They only decide the order, so a missing or damaged file counts as empty."""
    try:
        return {module: float(seconds) for module, seconds in json.loads(path.read_text()).items()} if path else {}
    except (OSError, ValueError, TypeError, AttributeError):
        return {}


def write_durations(path: Path, durations: dict[str, float]) -> None:
    """Replaces the file at once, because the runs of other clones can share it."""
    path.parent.mkdir(parents=True, exist_ok=True)
    unfinished = path.with_suffix(f".{os.getpid()}")
    unfinished.write_text(json.dumps(read_durations(path) | durations, indent=1, sort_keys=True))
    unfinished.replace(path)


def longest_first(modules: list[str], durations: dict[str, float]) -> list[str]:
    """A long module that starts last leaves the machine idle. An unknown one may be long, above all a group."""
    return sorted(modules, key=lambda module: (-durations.get(module, math.inf), -module.count(",")))


def run_all(top, modules, jobs, results, durations_file):
    cases = {module: [failed_case(module, "not begun when the run was stopped")] for module in modules}
    failed = []
    durations = {}
    cpu_seconds = [0.0]  # of all modules that have ended, after each one

    def ended(run):
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        cpu_seconds.append(usage.ru_utime + usage.ru_stime)
        run.print_output(cpu_seconds[-1] - cpu_seconds[-2])
        cases[run.module] = run.cases()
        if run.process.returncode:
            failed.append(run.module)
        else:
            durations[run.module] = round(time.monotonic() - run.began, 1)

    status = 0
    try:
        with tempfile.TemporaryDirectory() as folder:
            run_modules(top, longest_first(modules, read_durations(durations_file)), jobs, folder, ended)
    except KeyboardInterrupt:
        status = 130
    suite = ElementTree.Element("testsuite")
    for module in modules:
        suite.extend(cases[module])
    ElementTree.ElementTree(suite).write(results, encoding="utf-8", xml_declaration=True)
    if durations_file:
        write_durations(durations_file, durations)
    return status or (1 if failed else 0)


def main():
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("--results", required=True, help="file for the results, in JUnit's format")
    parser.add_argument("--jobs", type=int, default=1, help="modules at a time")
    parser.add_argument("--durations", type=Path, metavar="FILE",
                        help="keeps each module's duration, so that the next run starts the longest first")
    parser.add_argument("--top", type=Path, default=Path(__file__).resolve().parent.parent, help="where imports start")
    parser.add_argument("--except", dest="excepted", action="append", default=[], metavar="FILE",
                        help="a module to leave out; may be repeated")
    parser.add_argument("--module", help=argparse.SUPPRESS)
    parser.add_argument("folders", nargs="*", help="where the modules are, or modules, from the top")
    args = parser.parse_args()
    sys.path.insert(0, str(args.top))
    if args.module:
        return run_module(args.module, args.results)
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    modules = modules_under(args.top, args.folders, {args.top / name for name in args.excepted})
    return run_all(args.top, modules, max(args.jobs, 1), args.results, args.durations)


if __name__ == "__main__":
    sys.exit(main())
