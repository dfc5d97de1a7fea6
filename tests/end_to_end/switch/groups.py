"""Many consumer groups of two members, which report all that an application can notice of a rebalance.

A group is named LIBRARY-PROTOCOL-COMMITS-LOAD, and reads the topic LOAD. A library's program has the arguments
DIRECTORY BOOTSTRAP SESSION_MS GROUP..., and its events are `read`, `revoked`, `lost` and `threw`, with the details
GROUP MEMBER and more. Manual commits are synchronous, and follow each poll. The suffix `-impatient` gives Java's
members a short max.poll.interval.ms.
"""

import collections
import contextlib
import itertools
import re

from tests.end_to_end import admin, client_programs
from tests.end_to_end.switch import client
from tests.end_to_end.switch.applications import now

LIBRARIES = {
    "java39": lambda: client.java("Members", "3.9.2"),
    "java44": lambda: client.java("Members", "4.4.0"),
    "librdkafka": lambda: client.librdkafka("members"),
    "franz": lambda: client_programs.go_program("members"),
}
PROTOCOLS = ("eager", "cooperative", "static", "consumer")
COMMITS = ("auto", "manual")
LOADS = ("lagging", "idle")
_REFUSED_COMMIT = re.compile("RebalanceInProgressException|REBALANCE_IN_PROGRESS|ILLEGAL_GENERATION")
_PARTITIONS = 2  # one for each member
_BACKLOG = 20_000  # records in a partition, for ten minutes

# What a group has noticed: the numbers of records that it has read again and skipped, and the other events' details.
Harm = collections.namedtuple("Harm", "repeated skipped lost threw")
UNHARMED = Harm(0, 0, [], [])


def names(libraries=LIBRARIES, protocols=PROTOCOLS, commits=COMMITS, loads=LOADS):
    return ["-".join(words) for words in itertools.product(libraries, protocols, commits, loads)]


def avoidable(group, harm):
    """Without what the library suffers in any rebalance, which docs/switch.md lists."""
    if group.startswith("java39-consumer-auto"):
        return harm._replace(repeated=0)
    if "cooperative-manual" in group and not group.startswith("franz"):
        return harm._replace(threw=[one for one in harm.threw if not _REFUSED_COMMIT.search(one)])
    return harm


class Groups(contextlib.ExitStack):
    def __init__(self, deployment, group_names, session_ms):
        super().__init__()
        self.names, self._deployment, self._session_ms = group_names, deployment, session_ms
        self._programs = {}
        self._started = None

    def start(self, cluster, backlog=_BACKLOG):
        for load in LOADS:
            cluster.create_topic(load, _PARTITIONS)
        admin.committed(cluster, "none", "none")  # loads the coordinator
        self._launch(client.librdkafka("feeder"), _PARTITIONS, backlog).wait_for("written")
        for library, program in LIBRARIES.items():
            if own := [name for name in self.names if name.startswith(library)]:
                self._programs |= dict.fromkeys(own, self._launch(program(), self._session_ms, *own))
        self.wait_for_progress()
        self._started = now()

    def _launch(self, program, *arguments):
        process = client.Client(self._deployment, program, self._deployment.bootstrap, *arguments)
        return self.enter_context(contextlib.closing(process))

    def _events(self, group, kind):
        return [one for one in self._programs[group].events(kind) if one.details.startswith(f"{group} ")]

    def wait_for_all_members(self, kind, since, group_names):
        for group in group_names:

            def have_reported(group=group):
                return len({one.details.split()[1] for one in self._events(group, kind) if one.time > since}) == 2

            self._programs[group].wait(have_reported, f"`{kind}` from both members of {group}")

    def wait_for_progress(self):
        """Twice, with a heartbeat's time between, because a member that has lost its group reads on until then."""
        self.wait_for_all_members("read", now(), self.names)
        self.wait_for_all_members("read", now() + 5000, self.names)

    @contextlib.contextmanager
    def stalled(self, group):
        """Member 1 of a Java group does not poll inside the block. It works once for each library."""
        self._programs[group].tell(f"stall-{group}")
        self._programs[group].wait_for("stalled")
        yield
        self._programs[group].tell("resume")

    def harm(self, group):
        """Since all groups have started."""
        read, repeated = collections.defaultdict(set), 0
        for event in self._events(group, "read"):
            for partition, offset in (map(int, position.split(":")) for position in event.details.split()[2:]):
                repeated += offset in read[partition] and event.time > self._started
                read[partition].add(offset)
        skipped = sum(max(offsets) + 1 - len(offsets) for offsets in read.values())
        return Harm(repeated, skipped, self._details(group, "lost"), self._details(group, "threw"))

    def _details(self, group, kind):
        return [one.details.split(" ", 2)[2] for one in self._events(group, kind) if one.time > self._started]
