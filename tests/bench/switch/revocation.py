"""How long a deleted user's connection lives among many users, whatever else the proxy is doing."""

import contextlib
import os
import random
import socket
import statistics
import time
from collections.abc import Callable

from tests.end_to_end import secured
from tests.proxy.identify_case import plain_login, put
from tests.proxy.login_broker import LoginBroker
from tests.proxy.peers import CLUSTER_ID, proxy_for, wait_for_log
from tests.support import sasl
from tests.support.authority import Authority
from tests.support.mirrorpid import Source
from tests.support.process import temporary_directory

_USERS, _ROUNDS = 3000, 5


def measure(stack: contextlib.ExitStack) -> None:
    authority, folder = Authority(), temporary_directory("logins-")
    authority.issue("server")
    users = [f"user{number}" for number in range(_USERS)]

    def write(names: list[str], password: str) -> None:
        for user in names:
            login = plain_login(user, password).replace("_PLAINTEXT", "_SSL")
            put(folder, user, f"{login}ssl.ca.location={authority / 'ca.pem'}\n")

    write(users, "secret")
    broker = LoginBroker(dict.fromkeys([*users, "admin"], "secret"), authority.server_context("server"))
    stack.callback(broker.close)
    own = dict(line.split("=") for line in plain_login("admin", "secret").replace("_PLAINTEXT", "_SSL").splitlines())
    trust = {"ca_file": authority / "ca.pem"}
    destination = {"bootstrap_servers": [broker.address], "logins": str(folder), "client": own, "tls": trust}
    source = Source("apps", CLUSTER_ID, extra={"identify": {"passwords": [str(folder)]}})
    proxy = stack.enter_context(proxy_for(broker, sources=[source], extra={"destination": destination}))
    wait_for_log(proxy, "serving")

    def revoke(title: str, beside: Callable[[], object] = lambda: None) -> None:
        times = []
        for _ in range(_ROUNDS):
            user = users.pop()
            with secured.Client(proxy.address("apps")) as client:
                client.login("PLAIN", 1, sasl.plain(user, "secret"))
                client.call("Metadata", 12, {"topics": []})
                time.sleep(random.random())
                beside()
                (folder / f"{user}.properties").unlink()
                began = time.monotonic()
                with contextlib.suppress(ConnectionError):
                    client.sock.recv(1)
                times.append(time.monotonic() - began)
        print(f"| {title} | {statistics.median(times):.1f} s | {max(times):.1f} s |", flush=True)

    revoke("nothing")
    revoke("all files' CA is replaced", lambda: os.utime(authority / "ca.pem"))
    silent = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
    silent.settimeout(60)
    proxy.extra["switch"] = {"peer": destination | {"bootstrap_servers": [f"127.0.0.1:{silent.getsockname()[1]}"]}}
    proxy.replace_config()
    stack.enter_context(silent.accept()[0])
    revoke("a reload waits for an address")
    if "configuration taken" in proxy.log() or "configuration not taken" in proxy.log():
        raise RuntimeError("the reload has ended before the revocations")
    write(users[:-_ROUNDS], "changed")
    revoke("all other passwords change too")
