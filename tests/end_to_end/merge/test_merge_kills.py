"""Every committed record of two colliding sources arrives once and in order, whatever is killed."""

import unittest

from tests.end_to_end import collisions, programs, shared_clusters
from tests.end_to_end.merge import merge_kills, merging
from tests.end_to_end.versions import IS_LONG, long_only

SHARES = "three nodes"
DESTINATION = collisions.CLUSTER
SOURCES = merge_kills.source_clusters()


def setUpModule():
    programs.check_built()
    print(f"seed {collisions.SEED}")
    shared_clusters.start([*SOURCES.values(), DESTINATION])
    for cluster in SOURCES.values():
        unittest.addModuleCleanup(cluster.close)


class Kills(unittest.TestCase):
    def test_one_file_loses_and_duplicates_nothing_when_it_or_a_broker_is_killed(self):
        merge_kills.KilledService(self, SOURCES, DESTINATION, merging.start).run(20 if IS_LONG else 3)

    @long_only
    def test_joined_batches_and_headers_lose_and_duplicate_nothing_when_their_keys_change_with_each_kill(self):
        merge_kills.KilledJoiningService(self, SOURCES, DESTINATION, merging.start).run(20)

    @long_only
    def test_translation_loses_and_duplicates_nothing_under_kills_and_with_a_registry_that_is_down_for_a_minute(self):
        merge_kills.KilledTranslatingService(self, SOURCES, DESTINATION, merging.start).run(20)

    @long_only
    def test_the_commands_lose_and_duplicate_nothing_when_they_the_proxy_or_a_broker_are_killed(self):
        merge_kills.KilledCommands(self, SOURCES, DESTINATION, merging.start).run(20)


if __name__ == "__main__":
    unittest.main()
