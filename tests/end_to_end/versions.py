"""How much the tests do. They run on one broker version, and in the long form (MIRRORPID_LONG=1) on the others too.
MIRRORPID_FULL=1 also raises the counts of the long form to those of the nightly run."""

import os
import unittest

IS_LONG = bool(os.environ.get("MIRRORPID_LONG"))
OLDEST = "3.0.2"  # that is supported
VERSIONS = ("4.4.0", "3.9.2", "4.0.2", "3.7.2") if IS_LONG else ("4.4.0",)


def extent(variable: str, usual: int, full: int) -> int:
    """A count or a duration for the long form, unless the environment variable gives another."""
    return int(os.environ.get(variable) or (full if os.environ.get("MIRRORPID_FULL") else usual))


def long_only(test):
    """Leaves a test out unless MIRRORPID_LONG is set. It does not count as skipped, which means "could not run"."""
    return test if IS_LONG else None


def on_each_version(module, *mixins):
    """Test classes of each mixin, one a version, for the module whose globals() these are. Their `version` says which."""
    for mixin in mixins:
        for version in VERSIONS:
            name = f"{mixin.__name__}OnKafka{''.join(version.split('.')[:2])}"
            module[name] = type(name, (mixin, unittest.TestCase), {"version": version, "__module__": module["__name__"]})
