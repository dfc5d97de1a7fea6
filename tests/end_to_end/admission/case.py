"""Clusters with each kind of authorization, the users who reach them, and both jobs as an operator runs them."""

import dataclasses
import functools
import pathlib
import re
import shlex
import unittest

from tests.end_to_end import admin, copying, jvm, secured, shared_clusters
from tests.end_to_end.merge.merging import end_sum
from tests.end_to_end.mirror.test_access_sync import ALL, TOPIC_AUTHORIZATION_FAILED, AsUser, acl, create
from tests.end_to_end.mirror.topic_list_case import write
from tests.end_to_end.secured import ALTER, CLUSTER, GROUP, READ
from tests.support.authority import Authority
from tests.support.process import temporary_directory

VERSION = "4.4.0"
JOBS = "mirror", "merge"
PROBLEM = 3
_SETTING = "allow.everyone.if.no.acl.found"
_STANDARD = secured.AUTHORIZER | {"super.users": "User:ANONYMOUS;User:root"}
_KINDS = {
    "none": {
        "log.cleaner.backoff.ms": 100,
        "share.coordinator.state.topic.replication.factor": 1,
        "share.coordinator.state.topic.min.isr": 1,
        "share.coordinator.state.topic.num.partitions": 1,
    },
    "denies": _STANDARD | {_SETTING: "false"},
    "allows": _STANDARD | {_SETTING: "true"},
    "external": {"authorizer.class.name": "ExternalAuthorizer"},
}


@functools.cache
def cluster(kind, side):
    """`root` is a super user. `mirror` may do the jobs, `team` what a test grants, and `guest` nothing."""
    authority = Authority()
    authority.issue("broker")
    new = secured.SecuredCluster(VERSION, authority, 0, extra=_KINDS[kind])
    for user in ("root", "team", "guest"):
        new.format_arguments += ["--add-scram", f"SCRAM-SHA-512=[name={user},password={secured.PASSWORD}]"]
    if kind == "external":
        new.classes = jvm.compile_class(VERSION, pathlib.Path(__file__).with_name("ExternalAuthorizer.java"))
    return new


def start(*sites):
    shared_clusters.start({site.cluster for site in sites})
    for site in sites:
        admin.coordinator(site.cluster, "any")
        if site.kind in ("denies", "allows"):
            create(site.cluster, acl("mirror", ALTER, "kafka-cluster", CLUSTER))
            if site.side == "source":
                create(site.cluster, acl("payroll", READ, "private-*"), acl("mirror", ALL, "private-*"))
        if site.kind == "denies":
            create(site.cluster, acl("mirror", ALL, "*"), acl("mirror", ALL, "*", GROUP))


@dataclasses.dataclass(frozen=True)
class Site:
    """A cluster as a job reaches it. Without a user, that is the listener without a login."""

    side: str
    kind: str
    user: str | None = None

    @property
    def cluster(self):
        return cluster(self.kind, self.side)

    @property
    def bootstrap(self):
        return self.cluster.login_bootstrap("login") if self.user else self.cluster.bootstrap

    def client_file(self):
        file = temporary_directory("properties-") / "client.properties"
        login = f"sasl.mechanism=SCRAM-SHA-512\nsasl.username={self.user}\nsasl.password={secured.PASSWORD}\n"
        file.write_text(f"security.protocol=SASL_PLAINTEXT\n{login}" if self.user else "security.protocol=PLAINTEXT\n")
        return file

    def create(self, topic, configs=None):
        self.cluster.create_topic(topic, configs=configs)
        write(self.cluster, topic, 100)

    def count(self, topic):
        return end_sum(self.cluster, topic)

    def strangers(self, topic):
        """Who really gets the records: a user whom no rule names, or a client of our listener without credentials."""
        clients = {"user": AsUser(self.cluster, "stranger")} | ({} if self.user else {"anonymous": self.cluster})
        request = {"max_wait_ms": 0, "topics": [{"topic": topic, "partitions": [{"partition_max_bytes": 1 << 20}]}]}
        readers = set()
        for name, client in clients.items():
            with client.connect() as connection:
                (row,) = connection.call("Fetch", 11, request)["responses"][0]["partitions"]
            if row["records"]:
                readers.add(name)
            elif row["error_code"] != TOPIC_AUTHORIZATION_FAILED:
                raise AssertionError(f"{name} at {self}: {row}")
        return readers


class Job:
    def __init__(self, kind, source, destination, *words):
        self.kind, self._sites = kind, (source, destination)
        self._words = "--source-config", source.client_file(), "--destination-config", destination.client_file(), *words

    def run(self, name, *options, exit_code=0):
        """Returns the output. With None, any exit code will do."""
        merged = ["--merged"] if self.kind == "merge" and name in ("status", "verify") else []
        code, output = copying.run(name, *self._sites, *self._words, *merged, *options)
        if exit_code not in (code, None):
            raise AssertionError(f"{self.kind}: exit code {code} of {name} {options}\n{output}")
        return output

    def once(self, *options, exit_code=0):
        return self.run(self.kind, "--once", *options, exit_code=exit_code)


def offered(output):
    """What the remedies print after --accept."""
    words = re.findall(r"add --accept ('[^']*'|[\w:=,.-]*[\w-])", " ".join(output.split()))
    return {item for word in words for item in shlex.split(word)[0].split(",")}


class AdmissionCase(unittest.TestCase):
    def each_job(self, test):
        for kind in JOBS:
            with self.subTest(job=kind):
                test(kind)
