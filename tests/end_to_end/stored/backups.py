"""The changelog's script restores a backup that kcat wrote for 0.5."""

import contextlib
import json
import shutil

from tests.end_to_end import pages
from tests.end_to_end.merge.commands import Merge
from tests.end_to_end.merge.merge_case import producer_ids, write
from tests.end_to_end.merge.merge_service import entry
from tests.end_to_end.mirror.cutover.suite import scenario
from tests.end_to_end.stored.site import ARCHIVE
from tests.end_to_end.topic_reader import StateTopic

_STATE = "__mirror_state"
_ONE_BROKER = {"--replication-factor 3": "--replication-factor 1", "min.insync.replicas=2": "min.insync.replicas=1"}


@scenario()
def a_backup_of_0_5_restores_the_salts_and_the_owner(drill):
    """This merge goes from B to A, so that the others do not use its state topic."""
    hub, topic = drill.a, "0_5-salted"

    def contents():
        return [(record.log_partition, record.key, record.value) for record in StateTopic(hub, _STATE).records]

    drill.assertEqual(len(StateTopic(hub, _STATE).salts()), 6)
    written_by_0_5 = contents()
    hub.delete_topic(_STATE)
    page = pages.Page("CHANGELOG.md", {"hub:9093": hub.bootstrap[0], **_ONE_BROKER})
    (script,) = (block for block in pages.code_blocks(page.text, "bash") if "backup-*[0-9]" in block)
    config = {"version": 1, "destination": {"bootstrap_servers": hub.bootstrap}, "merges": [entry("b", drill.b, topic)]}
    shutil.unpack_archive(ARCHIVE, drill.directory)
    with contextlib.closing(pages.Shell(drill.directory)) as shell:
        shell.write({"kcat.properties": "", "admin-hub.properties": "", "mirrorpid.yaml": json.dumps(config)})
        shell.expect(script, "...\nrestored backup-...")
        drill.assertEqual(contents(), written_by_0_5)
        listed = shell.expect("mirrorpid state list --config mirrorpid.yaml")
    drill.assertIn(f"owner {drill.b.cluster_id} in 50 of 50 partitions", listed)

    write(drill.b, topic, ["new"], producer_id=1 << 40, first_sequence=1)
    Merge(drill.b, hub, topic, "--group", f"mirrorpid-{topic}", "--batches", "keep").once()
    ids = producer_ids(hub, topic)
    drill.assertEqual(ids["new"], ids["old 0"])
