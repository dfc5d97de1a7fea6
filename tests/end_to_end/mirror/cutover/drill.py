"""One scenario's topic, the commands that it runs, and the assertions that scenarios share."""

import contextlib
import itertools
import json
import os
import re
import time
import unittest

from tests.end_to_end import admin
from tests.end_to_end.mirror.cutover.link import Link
from tests.end_to_end.mirror.cutover.site import ACCEPTED, DENIED, FENCED
from tests.end_to_end.mirror.replication_cases import logs
from tests.end_to_end.mirror.replication_cases.clusters import client_properties
from tests.support import mirrorpid
from tests.support.process import Process, temporary_directory

_TIMEOUT = int(os.environ.get("MIRRORPID_CASE_TIMEOUT", "300"))  # seconds, for each wait
_numbers = itertools.count(1)


class Command(Process):
    def __init__(self, words, log):
        self._output = log.with_suffix(".out")
        super().__init__(words, log, self._output)

    def output(self):
        return self._output.read_text()

    def text(self):
        return self.output() + self.log()

    def json(self):
        return json.loads(self.output())

    def subjects(self, code):
        """Those of the findings with this code, or None if there is no such finding. Needs `--format json`."""
        found = [one for one in self.json()["findings"] if one["code"] == code]
        return {subject for one in found for subject in one["subjects"]} if found else None

    def steps(self):
        return re.findall(r'\bstep(?:=|":")([\w-]+)', self.log())


class Drill(unittest.TestCase):
    """Commands go from `source` to `destination`, which begin as A and B and are swapped by `turn`."""

    maxDiff = 2000

    def __init__(self, a, b, cancelled):
        super().__init__()
        self.a, self.b = self.source, self.destination = a, b
        self.topic = self.selection = f"drill-{next(_numbers):04}"
        self.group = f"{self.topic}-group"
        self.mirror_group = f"mirrorpid-{self.topic}"
        self.source_user = "promoter"
        self.mirror_options = ["--groups", f"{self.topic}.*"]
        self.directory = temporary_directory("mirrorpid-drill-")
        self.written = []  # by partition, the offset and key of each acknowledged record
        self.checks_writers = False  # whether every wait asserts that the application can write to one side at most
        self._cancelled = cancelled
        self._commands = []
        self._exits = contextlib.ExitStack()

    def __enter__(self):
        return self

    def __exit__(self, _type, error, _traceback):
        for command in self._commands if error else ():
            title = f"--- {' '.join(command.command)} (exit code {command.exit_code})"
            error.add_note(f"{title}\n{command.log_tail(25)}\n{command.output()[-2000:]}")
        self._exits.close()

    def turn(self):
        self.source, self.destination = self.destination, self.source

    def begin_at_the(self, age):
        """Makes A the cluster with the "older" or the "newer" Kafka."""
        sites = sorted((self.a, self.b), key=lambda site: site.version, reverse=age == "newer")
        self.a, self.b = self.source, self.destination = sites

    # --- The topic ---

    def use_acls(self):
        """Gives the application access at A only, and lets the mirror copy that."""
        self.a.admit_application(self.topic)
        self.source_user = "mirror"
        self.mirror_options.append("--acls")

    def create(self, configs=None, partitions=2):
        self.a.create_topic(self.topic, partitions, configs, replication_factor=len(self.a.nodes))
        self.written = [[] for _ in range(partitions)]
        self.original_id = self.a.metadata(self.topic)["topic_id"]

    def write(self):
        """Appends to each partition at the source, and moves the group into the new records."""
        for partition, written in enumerate(self.written):
            records = logs.numbered(5, f"{partition}-{len(written)}")
            offset = self.source.produce(self.topic, records, partition)
            written += enumerate((key for key, _ in records), offset)
        self.position = {partition: written[-2][0] for partition, written in enumerate(self.written)}
        admin.commit(self.source, self.group, self.topic, self.position)

    def mirrored(self, configs=None, partitions=2):
        """Creates the topic with a complete copy, and leaves no mirror running."""
        self.create(configs, partitions)
        self.write()
        self.once()

    def snapshot(self, site):
        return {
            "id": site.metadata(self.topic)["topic_id"],
            "ends": site.ends(self.topic),
            "records": site.read_all(self.topic),
            "settings": site.overrides(self.topic),
            "group": admin.committed(site, self.group, self.topic),
            "state": site.state(self.topic),
        }

    # --- Commands ---

    def properties(self, user):
        file = self.directory / f"{user}.properties"
        if not file.exists():
            file.write_text("".join(f"{key}={value}\n" for key, value in client_properties(user).items()))
        return file

    def file(self, *mirrors):
        """A configuration file from A to B. Each mirror has further keys, or other values."""

        def cluster(site):
            return {"bootstrap_servers": site.servers.split(","), "client": client_properties("mirror")}

        keys = {"name": "standby", "source": cluster(self.a), "topics": [self.topic], "groups": [self.group]}
        settings = {"version": 1, "destination": cluster(self.b), "mirrors": [keys | one for one in mirrors]}
        path = self.directory / "mirrorpid.yaml"
        path.write_text(json.dumps(settings))
        return path

    def link(self, site):
        return self._exits.enter_context(contextlib.closing(Link(site)))

    def spawn(self, *words):
        command = Command(words, self.directory / f"{len(self._commands)}.log")
        self._commands.append(command)
        self._exits.callback(command.kill)
        return command

    def words(self, name, *options, source=None, destination=None, group=None):
        """A command line. `source` and `destination` may be links."""
        words = [mirrorpid.program(), name, self.selection, *options]
        if name != "failover" or source:
            words += ["--from", (source or self.source).servers, "--source-config", self.properties(self.source_user)]
        words += ["--to", (destination or self.destination).servers, "--destination-config", self.properties("mirror")]
        return words if name == "verify" else [*words, "--group", group or self.mirror_group]

    def start(self, name, *options, **route):
        implied = {"mirror": self.mirror_options, "verify": [], "status": []}.get(name, ["--yes"])
        if name == "failover":  # the sites are shared, so no scenario can stop its source
            implied += ["--accept", "source_responds"]
        return self.spawn(*self.words(name, *options, *implied, **route))

    def finish(self, command, *exit_codes):
        self.wait(lambda: command.exit_code is not None, f"`{command.command[1]}` to exit")
        self.assertIn(command.exit_code, exit_codes or (0,), f"exit code of `{command.command[1]}`")
        return command

    def call(self, name, *options, exit_code=0, **route):
        return self.finish(self.start(name, *options, **route), exit_code)

    def report(self, name, *options, **keywords):
        return self.call(name, *options, "--format", "json", **keywords)

    def once(self):
        return self.call("mirror", "--once")

    def wait_step(self, command, step):
        self.wait(lambda: step in command.steps(), f"step {step}", command)

    @contextlib.contextmanager
    def stalled_at(self, step, name, *options):
        """Yields a command whose requests in a step reach the brokers, but get no response until the block ends."""
        route = {"destination": self.link(self.destination)}
        if name != "failover":
            route["source"] = self.link(self.source)
        command = self.start(name, *options, **route)
        for link in route.values():
            link.holds_response = lambda _: step in command.steps()
        self.wait_step(command, step)
        yield command
        for link in route.values():
            link.release()

    # --- Waiting and asserting ---

    def wait(self, condition, what, command=None):
        """Fails at once if `command` exits first."""
        deadline = time.monotonic() + _TIMEOUT
        for attempt in itertools.count():
            has_exited = command and command.exit_code is not None
            if self.checks_writers and attempt % 5 == 0:
                self.assert_one_writer_at_most()
            if condition():
                return
            if has_exited or time.monotonic() > deadline or self._cancelled.wait(0.2):
                self.fail(f"gave up waiting for {what}")

    def wait_copied(self, mirror, topic=None):
        topic = topic or self.topic

        def progress(site):
            return site.ends(topic), admin.committed(site, self.group, topic)

        self.wait(lambda: progress(self.destination) == progress(self.source), f"the copy of {topic}", mirror)

    def assert_one_writer_at_most(self):
        # The third probe tells an overlap from a handover between the first two.
        results = (site.probe(self.topic, "application") for site in (self.destination, self.source, self.destination))
        self.assertFalse(all(result == ACCEPTED for result in results), "the application can write to both clusters")

    def assert_complete(self, site):
        """Every acknowledged record is there once, at its offset, and so is the group."""
        actual = [[(record.offset, record.key) for record in records] for records in site.read_all(self.topic)]
        self.assertEqual(actual, self.written)
        self.assertEqual(admin.committed(site, self.group, self.topic), self.position)

    def assert_writable(self, site):
        self.assertEqual(
            site.probe(self.topic, "application" if "--acls" in self.mirror_options else "mirror"), ACCEPTED
        )

    def assert_failed_over(self):
        self.assertEqual(self.destination.state(self.topic), "promoted")
        self.assert_writable(self.destination)
        self.assert_complete(self.destination)

    def assert_fenced(self, has_acl=None):
        """The size limit stops super users. An ACL stops others first, if the command's principal could create it."""
        if has_acl is None:
            has_acl = self.source_user == "mirror"
        self.assertEqual(self.source.probe(self.topic, None), FENCED)
        self.assertEqual(self.source.probe(self.topic), DENIED if has_acl else FENCED)

    def assert_promoted(self, has_acl=None):
        self.assert_failed_over()
        self.assert_fenced(has_acl)
        self.assertEqual(self.destination.ends(self.topic), self.source.ends(self.topic))

    def assert_mirroring(self, mirror=None):
        """The source accepts records, and they reach the copy through `mirror`, or else through a new one."""
        self.assertEqual(self.destination.state(self.topic), "mirroring")
        self.assert_writable(self.source)
        self.write()
        if mirror:
            self.wait_copied(mirror)
        else:
            self.once()
        self.assert_complete(self.destination)

    def assert_finds(self, command, code):
        """The command's JSON has a finding with this code about the topic."""
        self.assertIn(self.topic, command.subjects(code) or (), f"the subjects of {code}")

    def assert_not_recopied(self):
        self.assertEqual(self.a.metadata(self.topic)["topic_id"], self.original_id)

    @contextlib.contextmanager
    def unchanged(self, *sites):
        before = {site: self.snapshot(site) for site in sites or (self.a, self.b)}
        yield
        for site, snapshot in before.items():
            self.assertEqual(self.snapshot(site), snapshot)
