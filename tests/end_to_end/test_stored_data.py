"""This release continues what earlier releases have left in two clusters. stored/README.md describes the fixtures."""

import unittest

from tests.end_to_end.mirror.cutover import suite
from tests.end_to_end.stored import backups, merges, mirrors, promotions
from tests.end_to_end.stored.site import StoredSite


class Stored(suite.Suite, modules=[backups, promotions, mirrors, merges], a=["a"], b=["b"]):
    site_class = StoredSite


if __name__ == "__main__":
    unittest.main()
