"""The oldest broker that is supported: mirrorpid asks it for the ids of topics itself, on its clients' connections."""

import unittest

from tests.end_to_end import kafka, salted_load
from tests.end_to_end.collisions import FIRST, SECOND, Proxy, check_built, sources
from tests.end_to_end.topic_reader import StateTopic
from tests.end_to_end.versions import OLDEST
from tests.support import kafka_wire
from tests.support.process import wait_until


class Oldest(unittest.TestCase):
    def test_a_producer_that_needs_a_salt_gets_it(self):
        check_built()
        cluster = self.enterContext(kafka.Cluster(OLDEST))
        cluster.create_topic("mirrored", 1)
        proxy = self.enterContext(Proxy(sources(FIRST, SECOND), cluster, "state", replication_factor=1))
        connection = self.enterContext(kafka_wire.Connection(*proxy.node_address(SECOND, 1)))
        errors = []

        def is_through():
            batches = {0: salted_load.build_batch(SECOND, 5, 0, 0)}
            errors.append(salted_load.produce(connection, salted_load.OLD, "mirrored", None, batches)[0])
            return errors[-1] == 0

        wait_until(is_through, 60, "the batch to be acknowledged")
        self.assertEqual(set(errors), {salted_load.NOT_ENOUGH_REPLICAS, 0})
        self.assertEqual(len(StateTopic(cluster, "state").salts()), 1)


if __name__ == "__main__":
    unittest.main()
