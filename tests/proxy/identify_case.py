"""What the tests of listeners with `identify` share."""

import contextlib
import subprocess
import unittest

from tests.end_to_end import secured
from tests.proxy.login_broker import LoginBroker
from tests.proxy.peers import CLUSTER_ID, TIMEOUT, proxy_for, wait_for_log
from tests.support import kafka_wire, mirrorpid, ports, prometheus, sasl
from tests.support.mirrorpid import Source
from tests.support.process import temporary_directory, wait_until

MARK = "sesame"  # in every secret
USERS = ("billing", "shop")


def plain_login(name, password):
    return f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username={name}\nsasl.password={password}\n"


def put(folder, user, text):
    (folder / ".new").write_text(text)
    (folder / ".new").replace(folder / f"{user}.properties")


class IdentifyCase(unittest.TestCase):
    """A user logs in at the proxy under its name, and the proxy at the broker as key-NAME."""

    def setUp(self):
        self.passwords, self.logins = temporary_directory("passwords-"), temporary_directory("logins-")
        self.secrets = {"admin": f"{MARK}-admin"}
        for user in USERS:
            self.add_user(user)

    def add_user(self, user):
        self.secrets[f"key-{user}"] = f"{MARK}-key-{user}"
        put(self.logins, user, plain_login(f"key-{user}", f"{MARK}-key-{user}"))
        put(self.passwords, user, plain_login(user, f"{MARK}-{user}"))

    def prepare(self, source=None, broker=None, destination=None, limits=None):
        self.broker = self.enterContext(contextlib.closing(broker or LoginBroker(self.secrets)))
        self.admin = ports.free_ports()
        own = dict(line.split("=") for line in plain_login("admin", f"{MARK}-admin").splitlines())
        cluster = {"bootstrap_servers": [self.broker.address], "logins": str(self.logins)}
        cluster |= destination or {"client": own}
        extra = {"destination": cluster, "admin": {"listen": f"127.0.0.1:{self.admin}"}}
        self.source = Source("apps", CLUSTER_ID, extra=source or {"identify": {"passwords": [str(self.passwords)]}})
        self.proxy = proxy_for(self.broker, sources=[self.source], extra=extra, limits=limits)

    def start(self, **options):
        self.prepare(**options)
        self.enterContext(self.proxy)
        self.addCleanup(lambda: self.assertNotIn(MARK, self.proxy.log()))
        wait_for_log(self.proxy, "node", "id=0")

    def check(self, *words, **options):
        self.prepare(**options)
        self.source.choose_ports()
        self.proxy.directory = temporary_directory("mirrorpid-")
        self.proxy.replace_config()
        command = [mirrorpid.program(), "check", "--config", self.proxy.directory / "mirrorpid.yaml", *words]
        result = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
        self.assertNotIn(MARK, result.stdout + result.stderr)
        return result.returncode, result.stdout + result.stderr

    def connect(self, tls=None):
        return self.enterContext(secured.Client(self.proxy.address("apps"), tls))

    def log_in(self, name, password=None):
        client = self.connect()
        client.call("ApiVersions", 3)
        client.login("PLAIN", 1, sasl.plain(name, f"{MARK}-{name}" if password is None else password))
        return client

    def may_log_in(self, name, password=None):
        try:
            self.log_in(name, password).close()
        except secured.RefusedLogin:
            return False
        return True

    @staticmethod
    def principal(client):
        return client.call("Metadata", 12, {"topics": []})["cluster_id"]

    def assert_closed(self, client):
        with self.assertRaises((kafka_wire.Closed, ConnectionError)):
            kafka_wire.read_frame(client.sock)

    def metric(self, name, **labels):
        samples = prometheus.scrape(self.admin).all
        return sum(value for own, has, value in samples if own == f"mirrorpid_{name}" and labels.items() <= has.items())

    def wait_for_metric(self, name, value, **labels):
        wait_until(lambda: self.metric(name, **labels) == value, TIMEOUT, f"{name} to be {value}")

    def change_users(self, change):
        before = self.proxy.log().count("users read")
        change()
        wait_until(lambda: self.proxy.log().count("users read") > before, TIMEOUT, "the users to be read")
