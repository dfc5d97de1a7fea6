"""Runs scenarios concurrently on one pair of clusters, because they mostly wait, and reports each as a test."""

import concurrent.futures
import dataclasses
import os
import threading
import unittest
from collections.abc import Callable

from tests.end_to_end import kafka
from tests.end_to_end.mirror.cutover.drill import Drill
from tests.end_to_end.mirror.cutover.site import Site
from tests.end_to_end.versions import IS_LONG

_CONCURRENCY = int(os.environ.get("MIRRORPID_DRILLS", "10"))


@dataclasses.dataclass
class Scenario:
    function: Callable
    variants: list[str]
    is_exclusive: bool


def scenario(*variants, long=(), exclusive=False):
    """Makes a test of a function that takes a Drill: one for each variant, whose words are further arguments.

    `long` lists the variants that need MIRRORPID_LONG, or is True for all. An `exclusive` scenario runs alone."""
    if long is True:
        variants, long = (), variants or ("",)
    elif not variants and not long:
        variants = ("",)
    return lambda function: Scenario(function, [*variants, *(long if IS_LONG else ())], exclusive)


class Suite(unittest.TestCase):
    """A subclass names its modules of scenarios, and the version and broker count of each cluster."""

    site_class = Site  # its arguments are `a` and `b`

    def __init_subclass__(cls, modules, a, b):
        super().__init_subclass__()
        cls._shapes, cls._scenarios, cls._selected = (a, b), {}, set()
        for module in modules:
            for name, one in vars(module).items():
                for variant in one.variants if isinstance(one, Scenario) else ():
                    test = "_".join(["test", name, *variant.replace("-", " ").split()])
                    cls._scenarios[test] = one, variant.split()
                    setattr(cls, test, lambda self, test=test: self._report(test))

    def __init__(self, name="runTest"):
        super().__init__(name)
        self._selected.add(name)  # the loader creates only the tests that were asked for

    @classmethod
    def setUpClass(cls):
        cls._sites = [cls.site_class(*shape) for shape in cls._shapes]
        kafka.start_all(cls._sites)
        for site in cls._sites:
            cls.addClassCleanup(site.close)
        cls._cancelled = threading.Event()
        pool = concurrent.futures.ThreadPoolExecutor(_CONCURRENCY)
        cls.addClassCleanup(pool.shutdown, cancel_futures=True)
        cls.addClassCleanup(cls._cancelled.set)
        shared = [test for test, (one, _) in cls._scenarios.items() if test in cls._selected and not one.is_exclusive]
        cls._futures = {test: pool.submit(cls._play, test) for test in shared}

    @classmethod
    def _play(cls, test):
        one, arguments = cls._scenarios[test]
        with Drill(*cls._sites, cls._cancelled) as drill:
            one.function(drill, *arguments)

    def _report(self, test):
        if test in self._futures:
            self._futures[test].result()
        else:
            concurrent.futures.wait(self._futures.values())
            self._play(test)
