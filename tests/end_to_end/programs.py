"""The programs of ours that these tests run, beside the mirrorpid that is tested."""

import json
import os
import subprocess

from tests.support import mirrorpid

_TIMEOUT = 300  # seconds


def _path(variable, relative):
    path = os.environ.get(variable) or mirrorpid.program().parent / relative
    if not os.access(path, os.X_OK):
        raise FileNotFoundError(f"{path} is not built: cmake --build --preset release")
    return str(path)


def check_built():
    """Fails before anything has been started where a program is missing."""
    _kafka_client()
    if not os.access(mirrorpid.program(), os.X_OK):
        raise FileNotFoundError(f"{mirrorpid.program()} is not built: cmake --build --preset release")


def _kafka_client():
    return _path("KAFKA_CLIENT", "tests/end_to_end/kafka_client")


def _run_all(commands):
    """Runs commands at the same time; each prints a line of JSON."""
    running = [
        subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        for command in commands
    ]
    try:
        outputs = [process.communicate(timeout=_TIMEOUT) for process in running]
    finally:
        for process in running:
            if process.poll() is None:
                process.kill()
                process.wait()
    for process, (out, err) in zip(running, outputs):
        if process.returncode != 0:
            text = (out + err).decode(errors="replace")
            raise AssertionError(f"{' '.join(process.args)}: exit code {process.returncode}\n{text[-4000:]}")
    return [json.loads(out) for out, _ in outputs]


def endpoint(address):
    host, port = address
    return f"{host}:{port}"


def load_command(address, topic, codec, records, partitions, seed, **options):
    """`options` by the names of the command line: transactional_id, transaction_records, abort_every, per_second, set."""
    command = [_kafka_client(), "load", "--bootstrap", endpoint(address), "--topic", topic, "--codec", codec]
    command += ["--records", str(records), "--partitions", str(partitions), "--seed", str(seed)]
    for name, value in options.items():
        command += [f"--{name.replace('_', '-')}", str(value)]
    return command


def load(*commands):
    """Runs loads at the same time."""
    return _run_all(commands)


def consume(address, topic, isolation="read_uncommitted", **options):
    """Reads a topic to its end and checks every CRC on the way: records and a hash for each partition. `options` by the
    names of the command line: group, set."""
    command = [_kafka_client(), "consume", "--bootstrap", endpoint(address), "--topic", topic, "--check-crcs"]
    more = [word for name, value in options.items() for word in (f"--{name}", str(value))]
    return _run_all([command + ["--isolation", isolation, *more]])[0]
