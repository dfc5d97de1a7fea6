"""The pages and sections that released messages, alerts and example files name still exist.

The lists are literal, because a source archive has no history. At a release, add what it names, and remove nothing.
"""

import unittest

from tests.scripts.test_documents import LINK, REPOSITORY, anchors, prose

ALERTS_OF_0_8 = """
down missing notready brokerunreachable wrongcluster nodewithoutport configurationrefused batchesrefused
faults proxybehindproxy proxyslow brokerslow memoryshort descriptorsshort connectionscut
certificateendssoon certificateendsnow brokerloginfailing userfilebroken userfiledoubtful partitionsstopped
partitionswaiting mirrorbehind groupsbehind offsetsheld backfillstuck promotionunfinished standbynotready
mirrorproblem recordsexpired mergeproblem mergetopicrefused mergetopicstopped mergetopicwaiting mergebehind
mergerecordsexpired mergeduplicatespossible switchstuck switchjournalproblem statenotdurable statenotwritten
producersmixedup
"""
# Each target, with the first release that names it.
TARGETS = (
    "docker/README.md",  # 0.1: the Dockerfile and the Compose example
    "docker/monitoring/README.md",  # 0.1: the alert rules' first comment
    "mapping/README.md",  # 0.1: MirrorpidBatchesRefused
    "mapping/state/README.md",  # 0.1: MirrorpidStateNotDurable
    "docs/failover.md",  # 0.2: the demo
    "docs/failover.md#transactional-producers",  # 0.2: `promote`, by the section's title
    "docs/producer-ids.md",  # 0.2: MirrorpidBatchesRefused
    "docs/state-topic.md",  # 0.2: MirrorpidStateNotDurable
    "docs/configuration.md",  # 0.3: the chart's values
    "docs/failover.md#the-fence",  # 0.3: the remedies for a fenced topic, by the section's title
    "docs/internals/formats.md",  # 0.3: the mirror's preflight, as "the manual's page on formats"
    "docs/switch.md",  # 0.3: MirrorpidSwitchStuck and the demo
    "docs/mirror-maker.md",  # 0.5: the error for a file of MirrorMaker 2
    "docs/proxy.md",  # 0.5: MirrorpidBatchesRefused
    "docs/deployment.md",  # 0.6: the example configuration and the chart's values
    "docs/failover.md#failback",  # 0.7: "fail back as the manual describes"
    "docs/failover.md#failover-tests",  # 0.7: the remedies for a promoted topic, by the section's title
    "docs/permissions.md",  # 0.7: the mirror's preflight, as "the manual's page on permissions"
    "docs/findings.md",  # 0.8: `explain`
    "docs/monitoring.md",  # 0.8: the alert rules' first comment
    *(f"docs/runbook.md#mirrorpid{name}" for name in ALERTS_OF_0_8.split()),  # 0.8: `runbook_url`
    "docs/following.md",  # 0.9: `import config`
    "docs/runbook.md#mirrorpidmergegroupsbehind",  # 0.9: `runbook_url`
)
# The pages that no longer have what a release promises there, and the page or section that has it now.
MOVED = {
    "docs/internals/formats.md": "../permissions.md#mirror",
    "docs/mirror-maker.md": "import-config.md",
    "docs/producer-ids.md": "runbook.md#mirrorpidbatchesrefused",
    "mapping/README.md": "../docs/limits/proxy.md#refused-batches",
    "mapping/state/README.md": "../../docs/state-topic.md",
}


class ReleasedLinks(unittest.TestCase):
    def test_each_page_and_section_exists(self) -> None:
        for target in TARGETS:
            with self.subTest(target=target):
                page, _, anchor = target.partition("#")
                self.assertTrue((REPOSITORY / page).is_file())
                if anchor:
                    self.assertIn(anchor, anchors(REPOSITORY / page))

    def test_a_page_whose_subject_has_moved_links_to_it(self) -> None:
        """tests/scripts/test_documents.py checks that those links lead somewhere."""
        for page, successor in MOVED.items():
            with self.subTest(page=page):
                links = LINK.findall(prose(REPOSITORY / page))
                self.assertIn(successor, {*links, *(link.partition("#")[0] for link in links)})


if __name__ == "__main__":
    unittest.main()
