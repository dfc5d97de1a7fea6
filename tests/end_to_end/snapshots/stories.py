"""Sequences of commands. Each story has its own topics and groups, because all of them run at once."""

import contextlib
import socket

from tests.end_to_end import admin, source_topics
from tests.end_to_end.merge import connect_offsets
from tests.end_to_end.snapshots.recorder import TIMEOUT
from tests.end_to_end.switch.deployment import Deployment
from tests.support import ports
from tests.support.findings import codes_of
from tests.support.process import wait_until

_CLUSTER_ID = "MkU3OEVBNTcwNTJENDM2Qg"


def without_brokers(run):
    run.record("version", "the version")
    # The demo draws a salt, from which one producer's region and ID follow.
    run.patterns.append((r"(?<=salt )-?\d+|(?<=\+ )0x\w+|(?<== region )0x\w+", "RANDOM"))
    run.patterns.append((r"0x(?!c6ef3aaa|b8b901ba)\w{8}[08]0000005", "SALTED_ID"))
    run.record("demo", "on mock clusters")
    run.record("explain", "a code", "small_batches")
    run.record("explain", "a misspelt code", "small_batch")
    run.record("map", "a producer ID", f"--cluster-id {_CLUSTER_ID} 5")
    run.record("decode", "a mapped producer ID", "-5136071999516311547")
    run.write("wrong.yaml", "version: 1\ndestination: {bootstrap_server: [hub:9092]}\n")
    run.record("check", "a misspelt key", "--config wrong.yaml")
    flow = "clusters=eu,hub\neu.bootstrap.servers=eu:9092\nhub.bootstrap.servers=hub:9092\neu->hub.enabled=true\n"
    run.write("mm2.properties", f"{flow}eu->hub.topics=orders\n")
    for job in ("merge", "mirror"):
        run.record("import config", f"as a {job}", f"mm2.properties --as {job} --out {job}")


def _routes(run, a, b, topic):
    """Creates a topic with a group. Returns the arguments for a mirror's commands from A to B, and back."""
    run.name_cluster("a", a)
    run.name_cluster("b", b)
    a.create_topic(topic)
    a.write(topic, b"first", b"second", b"third")
    admin.commit(a, f"{topic}-readers", topic, {0: 2})
    return [
        f"--from {source.bootstrap[0]} --to {destination.bootstrap[0]} {topic} --group mirror-{topic}"
        for source, destination in ((a, b), (b, a))
    ]


def _copy(run, route, topic):
    run.prepare(f"mirror {route} --groups {topic}-readers --once")


def mirror(run, a, b):
    forth, _ = _routes(run, a, b, "events")
    forth += " --groups events-readers"
    run.patterns.append((r"(?<=          3) +\d[\w. ]*?(?= +live$)", " DURATION"))  # the age of the uncopied records
    run.record("status", "a mirror without a copy", forth)
    a.create_topic("__old-events")
    run.record("mirror", "a dry run", f"{forth} '.*old-events' --dry-run")
    run.record("mirror", "once", f"{forth} --once", logged=r"all is copied.*|ended.*")
    run.record("status", "a mirror that has stopped", forth)
    run.record("verify", "a complete copy", forth)
    for cluster, value in ((a, b"fourth"), (b, b"foreign")):
        source_topics.produce(cluster, "events", [(None, value)])
    run.record("verify", "a copy with another record", forth)


def promotion(run, a, b):
    forth, back = _routes(run, a, b, "orders")
    _copy(run, forth, "orders")
    run.record("promote", "a dry run", f"{forth} --dry-run")
    run.record("promote", "in one go", f"{forth} --yes")
    run.record("reverse", "after a promotion", f"{back} --yes")
    run.record("reverse", "repeated", f"{back} --yes")


def promotion_in_halves(run, a, b):
    forth, _ = _routes(run, a, b, "payments")
    _copy(run, forth, "payments")
    run.record("promote", "commit without a preparation", f"{forth} --commit --yes")
    run.record("promote", "prepare", f"{forth} --prepare --yes")
    run.record("promote", "cancel", f"{forth} --cancel --yes")
    run.record("promote", "cancel, repeated", f"{forth} --cancel --yes")
    run.prepare(f"promote {forth} --prepare --yes")
    run.record("promote", "commit", f"{forth} --commit --yes")
    run.record("promote", "cancel after the commit", f"{forth} --cancel --yes")


def promotion_without_a_fence(run, a, b):
    forth, _ = _routes(run, a, b, "refunds")
    _copy(run, forth, "refunds")
    run.record("promote", "without a fence", f"{forth} --no-fence --yes")
    run.record("promote", "repeated", f"{forth} --no-fence --yes")
    run.record("verify", "after a promotion", forth)


def failover(run, a, b):
    forth, back = _routes(run, a, b, "invoices")
    _copy(run, forth, "invoices")
    a.write("invoices", b"lost")
    run.record("failover", "while the source responds", f"{forth} --yes")
    run.record("failover", "with an uncopied record", f"{forth} --accept source_responds --yes")
    run.record("verify", "after a failover that has lost a record", forth)
    run.record("promote", "after a failover that has lost a record", f"{forth} --yes")
    run.record("reverse", "a diverged topic", f"{back} --yes")
    run.record("reverse", "recopy", f"{back} --recopy --save-diverged diverged.jsonl --yes")


def release(run, a, b):
    forth, _ = _routes(run, a, b, "samples")
    _copy(run, forth, "samples")
    run.record("release", "a copy", f"--to {b.bootstrap[0]} samples --yes")
    run.record("release", "discard", f"{forth} --discard --yes")


def mirror_trial(run, a, b):
    forth, _ = _routes(run, a, b, "probes")
    run.record("mirror", "a trial", f"{forth} --groups probes-readers --dry-run --trial")


def merge(run, a, b):
    _routes(run, a, b, "clicks")
    route = f"--from {a.bootstrap[0]} --source-id eu --to {b.bootstrap[0]}"
    words = f"{route} clicks --into all-clicks"
    run.record("merge", "a trial without a dry run", f"{words} --trial")
    run.record("merge", "a dry run with a trial", f"{words} --dry-run --trial")
    run.record("merge", "once", f"{words} --once", logged=r"all is copied.*")
    run.record("status", "a merge that has stopped", words)
    run.record("verify", "a merge", words)
    run.record("groups move", "to the destination", f"{words} --groups clicks-readers --yes")
    admin.commit(b, "clicks-readers", "all-clicks", {0: 3})
    run.record("groups move", "back", f"{words} --groups clicks-readers --back --yes")
    a.write("clicks", b"skipped")
    run.record("position set", "past a record", f"{route} --into all-clicks clicks:0@4 --yes")

    for cluster, count in ((a, 2), (b, 1)):
        cluster.create_topic("visits")
        source_topics.produce(cluster, "visits", source_topics.records(count))
    connect_offsets.store(b, "eu", "visits", {0: 0})
    run.record("import offsets", "of MirrorMaker 2", f"{route} visits --yes")


def service(run, a, b):
    """It goes the other way, or its checks would depend on whether `merge` has created its own topics yet."""
    a, b = b, a
    _routes(run, a, b, "scans")
    port, state_topic = ports.free_ports(3), "__mirror_state_service"
    nodes = {"advertise": "127.0.0.1", "first_port": port + 1, "first_node_id": 1, "count": 1}
    settings = {
        "version": 1,
        "destination": b.settings() | {"cluster_id": b.cluster_id},
        "sources": [{"name": "us", "cluster_id": _CLUSTER_ID, "listen": f"127.0.0.1:{port}", "nodes": nodes}],
        "merges": [{"name": "eu", "source": a.settings(), "topics": ["scans"]}],
        "state": {"topic": state_topic, "partitions": 1},
        "admin": {"listen": f"127.0.0.1:{port + 2}"},
        "limits": {"threads": 1},
    }
    run.write("mirrorpid.yaml", settings)
    file = "--config mirrorpid.yaml"
    run.record("check", "a file", file)
    run.record("check", "a file and its clusters", f"{file} --connect")
    run.record("check", "a trial of a listener and a merge", f"{file} --trial --format json")
    run.record("health", "without a service", file)
    run.record("reload", "without a service", file)

    serve = run.start(f"serve {file}")
    wait_until(lambda: run.start(f"health {file}").wait(TIMEOUT) == 0, TIMEOUT, "the service")
    wait_until(lambda: b.leaders("scans") and b.end_offset("scans", 0) == 3, TIMEOUT, "the merged records")
    run.record("health", "a service", file)
    run.write("mirrorpid.yaml", settings | {"log": {"level": "debug"}})
    run.record("reload", "a changed file", file)
    run.write("mirrorpid.yaml", settings | {"state": "off"})
    run.record("reload", "a file that is refused", file)
    run.write("mirrorpid.yaml", settings)
    serve.terminate()
    run.finish(serve, "serve", "a proxy and a merge, until SIGTERM", logged=r"serving.*|configuration.*|stopp.*")

    run.record("decode", "a stored record", f"{file} scans:0@1")
    run.record("state list", "two regions", file)
    run.record("state backup", "to a file", f"state.backup {file}")
    run.record("state restore", "while the topic exists", f"state.backup {file}")
    b.delete_topic(state_topic)
    run.record("state restore", "from a file", f"state.backup {file}")


def switch(run, a, b):
    """Needs clusters of its own, because it moves every topic and kills a broker."""
    _routes(run, a, b, "orders")
    deployment = run.exits.enter_context(contextlib.closing(Deployment(a, b, instances=1)))
    deployment.start()
    run.names[f"{socket.gethostname()}/{deployment.instances[0].pid}"] = "HOST/PID"
    run.write("mirrorpid.yaml", deployment.file().read_text())
    file = "--config mirrorpid.yaml"
    to_a, to_b = (f"{file} --to {cluster.bootstrap[0]}" for cluster in (a, b))

    deployment.wait_until_switchable(b)
    run.record("switch status", "with a standby", file)
    run.record("switch", "with too few instances", f"{to_b} --replicas 2 --yes")
    run.record("switch cancel", "without a switch", f"{file} --yes")
    with admin.transaction(a, "orders"):  # so that the switch cannot be quicker than its cancellation
        command = deployment.begin_switch(b, "--accept", "open_transaction", "--settle", "0s", "--timeout", "1m")
        deployment.wait_for_phase("drain")
        run.record("switch cancel", "a switch that waits", f"{file} --yes")
    deployment.result(command, 1)
    deployment.wait_for_phase("idle")

    deployment.wait_until_switchable(b)
    run.record("switch", "planned", f"{to_b} --replicas 1 --yes")
    deployment.wait_for_phase("idle")
    deployment.wait_until_reversible()
    run.record("reverse", "after a switch", f"{file} --yes")

    def has_report():  # a failover takes the lag from it
        (mirror,) = deployment.run("status", exit_codes=(0, 1, 3))["mirrors"]
        return mirror.get("ready") and "outdated_list" not in codes_of(mirror["notes"])

    deployment.wait(has_report, "the mirror's first report")
    b.kill(1)
    run.record("switch", "failover", f"{to_a} --failover --accept-data-loss --yes")
    b.start(1)
    deployment.wait_for_phase("idle")
    deployment.stop()
    run.record("switch end", "after the instances have stopped", f"{file} --yes")


ON_SHARED_CLUSTERS = [mirror, mirror_trial, promotion, promotion_in_halves, promotion_without_a_fence, failover]
ON_SHARED_CLUSTERS += [release, merge, service]
