"""Sources with the same cluster id: from one container image, or from a cloned disk."""

import shutil
import unittest

from tests.end_to_end import kafka
from tests.end_to_end.merge import merging, sites
from tests.end_to_end.merge.commands import PROBLEM, Merge
from tests.end_to_end.merge.merge_case import numbered, producer_ids, values, write
from tests.end_to_end.merge.sites import AS_US, EU, HUB, US, create
from tests.end_to_end.versions import long_only
from tests.support.mapping import mapped, region_of
from tests.support.process import wait_until

SHARES = "sites"


class Clone(kafka.Cluster):
    """Starts at other ports, from a copy of a stopped cluster's disk."""

    def __init__(self, original):
        super().__init__(original.version, cluster_id=original.cluster_id)
        self._original = original

    def _spawn(self, node, with_format):
        if with_format:
            shutil.copytree(self._original.directory / self._data_path(node).name, self._data_path(node))
        return super()._spawn(node, with_format=False)


def wait_for_leader(cluster, topic):
    wait_until(lambda: cluster.end_offset(topic, 0, 1) is not None, merging.TIMEOUT, f"the leader of {topic}")


class EqualIds(sites.SitesCase):
    def test_the_second_source_stops_before_it_writes_and_gets_other_producer_ids_with_a_source_id(self):
        create(EU, "orders", numbered("eu", 10))
        create(US, "orders", numbered("us", 20))
        words = "orders", "--batches", "keep"
        eu, unnamed, us = Merge(EU, HUB, *words), Merge(US, HUB, *words), Merge(US, HUB, *words, *AS_US)
        eu.once()
        self.assertRegex(unnamed.once(exit_code=1), rf"{US.cluster_id}.*--source-id")
        self.assertIn("same_cluster_id", unnamed.codes(PROBLEM))
        self.assertEqual(values(HUB, "orders")[0], numbered("eu", 10))

        us.once()
        write(EU, "orders", ["eu later"], producer_id=7, first_sequence=10)
        eu.once()
        self.assertEqual(values(HUB, "orders")[0], [*numbered("eu", 10), *numbered("us", 20), "eu later"])
        ids = producer_ids(HUB, "orders")
        (eu_id,), (us_id,) = ({ids[text] for text in values(site, "orders")[0]} for site in (EU, US))
        self.assertEqual(eu_id, mapped(region_of(EU.cluster_id), 7))
        self.assertLess(us_id, -1)
        self.assertNotEqual(eu_id, us_id)
        self.assertEqual((eu.codes(), us.codes()), (set(), set()))
        self.assertEqual((eu.verdicts("records"), us.verdicts("records")), ([(11,)], [(20,)]))

    def test_a_merge_from_site_to_site_names_the_id_and_works_with_a_source_id(self):
        create(US, "direct", numbered("us", 10))
        self.assertRegex(Merge(US, EU, "direct").once(exit_code=1), rf"{US.cluster_id}.*--source-id")
        merge = Merge(US, EU, "direct", *AS_US)
        merge.once()
        self.assertEqual(values(EU, "direct"), values(US, "direct"))
        self.assertEqual(merge.verdicts("records"), [(10,)])

    def test_one_site_s_records_reach_the_other_through_the_hub(self):
        create(EU, "relayed", numbered("eu", 100))
        Merge(EU, HUB, "relayed").once()
        onward = Merge(HUB, US, "relayed")
        onward.once()
        self.assertEqual(values(US, "relayed"), values(EU, "relayed"))
        self.assertEqual(onward.verdicts("records", "left_out"), [(100, 0)])

    @long_only
    def test_a_cloned_disk_stops_and_is_merged_whole_with_a_source_id(self):
        original = self.enterContext(kafka.Cluster(sites.VERSION))
        original.create_topic("cloned")
        original.stop(1)
        clone = self.enterContext(Clone(original))
        original.start(1)
        for cluster, texts in ((original, numbered("original", 150)), (clone, numbered("clone", 200))):
            wait_for_leader(cluster, "cloned")
            write(cluster, "cloned", texts, producer_id=7)
        first, second = Merge(original, HUB, "cloned"), Merge(clone, HUB, "cloned", "--source-id", "clone")
        first.once()
        self.assertIn("--source-id", Merge(clone, HUB, "cloned").once(exit_code=1))
        self.assertEqual(HUB.end_offset("cloned", 0), 150)

        second.once()
        first.once()
        self.assertEqual(values(HUB, "cloned")[0], numbered("original", 150) + numbered("clone", 200))
        self.assertEqual(len(set(producer_ids(HUB, "cloned").values())), 2)
        self.assertEqual((first.verdicts("records"), second.verdicts("records")), ([(150,)], [(200,)]))


if __name__ == "__main__":
    unittest.main()
