"""Formats the log directories of new nodes. Kafka's tool costs a quarter of a node's start, so it formats one template
for each kind of node, which lies beside the jars. A copy of that only needs its own ids."""

import base64
import hashlib
import os
import pathlib
import re
import shutil
import subprocess
from collections.abc import Sequence

from tests.end_to_end import jvm, kafka_jars

_TIMEOUT = 300  # seconds
# The tool validates all properties, as the node will again, but only these change what it writes.
_RELEVANT = re.compile(r"^(?:process\.roles|[^=\n]*version[^=\n]*)=.*", re.MULTILINE)


def random_id() -> str:
    """Kafka reserves ids that begin with a dash."""
    return base64.urlsafe_b64encode(b"K" + os.urandom(15)).decode().rstrip("=")


def _run_tool(version: str, properties: pathlib.Path, cluster_id: str, arguments: Sequence[str]) -> None:
    command = [*jvm.command(version, "-Xmx256m"), "kafka.tools.StorageTool", "format", "-t", cluster_id]
    command += ["-c", str(properties), *arguments]
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=_TIMEOUT)
    if done.returncode != 0:
        raise RuntimeError(f"StorageTool: exit code {done.returncode}\n{(done.stdout + done.stderr)[-3000:]}")


def _template(version: str, properties: str, arguments: Sequence[str]) -> pathlib.Path:
    kind = hashlib.sha256(repr([sorted(_RELEVANT.findall(properties)), *arguments]).encode()).hexdigest()[:16]
    template = kafka_jars.get(version) / "formatted" / kind
    template.parent.mkdir(exist_ok=True)
    with kafka_jars.lock(template.with_suffix(".lock")):
        if not template.exists():
            unfinished, file = template.with_suffix(".unfinished"), template.with_suffix(".properties")
            shutil.rmtree(unfinished, ignore_errors=True)
            file.write_text(f"{properties}log.dirs={unfinished}\n")  # the last value of a key counts
            _run_tool(version, file, random_id(), arguments)
            unfinished.rename(template)
    return template


def format_node(version: str, file: pathlib.Path, cluster_id: str, arguments: Sequence[str]) -> None:
    """Has the effect of `kafka-storage.sh format` for the node with this file of properties."""
    text = file.read_text()
    properties = dict(re.findall(r"(?m)^([\w.]+)=(.*)", text))
    if "," in properties["log.dirs"] or "metadata.log.dir" in properties:
        _run_tool(version, file, cluster_id, arguments)
        return
    shutil.copytree(_template(version, text, arguments), properties["log.dirs"])
    meta = pathlib.Path(properties["log.dirs"], "meta.properties")
    own = {"cluster.id": cluster_id, "node.id": properties["node.id"], "directory.id": random_id()}
    stored = re.findall(r"(?m)^([\w.]+)=(.*)", meta.read_text())
    meta.write_text("".join(f"{key}={own.get(key, value)}\n" for key, value in stored))
