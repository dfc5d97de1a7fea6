"""The instances log in for their clients, so a switch leads to a cluster with other credentials."""

import json
import os
import unittest

from tests.end_to_end import secured
from tests.end_to_end.mirror.identity_providers import TokenEndpoint
from tests.end_to_end.switch import applications
from tests.end_to_end.switch.case import SETTLE, SwitchCase
from tests.end_to_end.switch.deployment import findings
from tests.end_to_end.switch.logins import MARK, SCRAM, LoginCluster, OpenCluster, put
from tests.end_to_end.topic_reader import read_batches
from tests.end_to_end.versions import long_only
from tests.proxy.peers import batch, produce
from tests.support import sasl
from tests.support.authority import Authority
from tests.support.findings import full_text, problems_in
from tests.support.process import temporary_directory

USERS = ("anonymous", "certified", "scram")  # each is named after what its clients bring
ROUNDS = int(os.environ.get("MIRRORPID_LOGIN_ROUNDS", "3"))


@long_only
class Logins(SwitchCase):
    def setUp(self):
        self.authority = Authority()
        for name in ("broker", "certified"):
            self.authority.issue(name)

    def listeners(self, passwords):
        tls = {"cert_file": self.authority / "broker.pem", "key_file": self.authority / "broker.key"}
        certified = {"subjects": {"CN=certified": "certified"}}
        return [
            {"identify": {"everyone": "anonymous"}, "allow_clients": ["127.0.0.0/8"]},
            {"identify": certified, "tls": tls | {"client_ca_file": self.authority / "ca.pem"}},
            {"identify": {"passwords": [str(passwords)]}, "tls": tls},
        ]

    def client_settings(self, user, password):
        """Of Java and of librdkafka. The Go program reads the latter."""
        if user == "anonymous":
            return {}, {}
        trusted, certificate, key = (self.authority / name for name in ("ca.pem", "certified.pem", "certified.key"))
        java = {"security.protocol": "SSL", "ssl.truststore.type": "PEM", "ssl.truststore.location": trusted}
        librdkafka = {"security.protocol": "SSL", "ssl.ca.location": trusted}
        if user == "certified":
            store = self.authority.directory / "store.pem"
            store.write_text("".join((self.authority.directory / name).read_text() for name in (key, certificate)))
            java |= {"ssl.keystore.type": "PEM", "ssl.keystore.location": store}
            return java, librdkafka | {"ssl.certificate.location": certificate, "ssl.key.location": key}
        login = {"security.protocol": "SASL_SSL", "sasl.mechanism": SCRAM}
        module = "org.apache.kafka.common.security.scram.ScramLoginModule"
        java |= login | {"sasl.jaas.config": f'{module} required username="{user}" password="{password}";'}
        return java, librdkafka | login | {"sasl.username": user, "sasl.password": password}

    def move_there_and_back(self, session_ms):
        a, b = self.start_clusters(
            LoginCluster("3.9.2", self.authority, USERS, session_ms=session_ms, nodes=3),
            LoginCluster("4.4.0", self.authority, USERS, "b-", session_ms=session_ms, nodes=3),
        )
        endpoints = {user: self.enterContext(TokenEndpoint(f"b-{user}", b.secret_of(user))) for user in USERS}
        ways = (lambda user: b.with_password(user, "PLAIN"), lambda user: b.with_oauth(endpoints[user]), b.with_iam)
        for cluster in (a, b):
            cluster.allow_mirrorpid()
            for user in USERS:
                cluster.allow_own_names(user)
                put(cluster.logins, user, cluster.with_password(user, SCRAM))
        deployment = self.deploy(a, b, listener=self.listeners(a.logins), timeout=300)
        programs = {"java": applications.java("4.4.0"), "librdkafka": applications.librdkafka()}
        programs["franz"] = applications.franz_go()
        everyone = []
        for user, bootstrap in zip(USERS, deployment.bootstraps, strict=True):
            java, librdkafka = self.client_settings(user, a.secret_of(user))
            settings = {"java_settings": java, "librdkafka_settings": librdkafka, "bootstrap": bootstrap}
            running = self.applications(deployment, **settings, pause_ms=500)  # two cores carry six brokers with TLS
            for index, (name, program) in enumerate(programs.items()):
                roles = ("idempotent", "transform") if USERS[index] == user else ("idempotent",)
                running.start(a, f"{user}_{name}", program, roles)
            everyone.append(running)
        for running in everyone:
            running.wait_for_progress()

        for number in range(ROUNDS):  # in each, the three users have three mechanisms at B
            for index, user in enumerate(USERS):
                put(b.logins, user, ways[(index + number) % 3](user))
            for target in (b, a):
                if deployment.state()["term"] > 0:
                    deployment.wait_until_reversible()
                    deployment.reverse()
                deployment.switch(target, "--replicas", "2", *SETTLE)
                for running in everyone:
                    running.wait_for_progress()
                with deployment.connect(1) as anonymous:
                    visible = {topic["name"] for topic in anonymous.call("Metadata", 9, {"topics": None})["topics"]}
                self.assertEqual({name.partition("_")[0] for name in visible}, {"anonymous"})
        for running in everyone:
            running.finish_and_check(self, a)
        self.assertTrue(all(endpoint.forms for endpoint in endpoints.values()) or ROUNDS < len(ways))
        renewals = sum(value for name, _, value in deployment.metrics().all if name == "mirrorpid_logins_renewed_total")
        self.assertTrue(renewals > 100 or not session_ms, renewals)
        self.assert_no_secret_is_shown(deployment, a)

    def assert_no_secret_is_shown(self, deployment, cluster):
        shown = [path.read_text() for path in deployment.directory.iterdir() if path.suffix in (".log", ".json")]
        shown += [deployment.get(path) for path in ("/metrics", "/api/v1/status", "/api/v1/events")]
        for batches in read_batches(cluster, "__mirrorpid_switch").values():
            shown += [str(record.value) for batch in batches if batch.count for record in batch.read_records()]
        self.assertNotIn(MARK, "".join(shown))

    def test_three_kinds_of_clients_move_to_plain_oauth_and_iam_and_back(self):
        self.move_there_and_back(0)

    def test_the_same_with_broker_sessions_of_five_seconds(self):
        self.move_there_and_back(5000)

    def test_the_preflight_follows_each_user_s_principal_at_both_clusters(self):
        users = ("shop",)
        a, b = self.start_clusters(*(LoginCluster(version, self.authority, users) for version in ("3.9.2", "4.4.0")))
        for cluster in (a, b):
            cluster.allow_mirrorpid()
        a.allow_own_names("shop")
        for topic in ("shop-in", "billing-in"):
            a.create_topic(topic)
        same, other = (self.enterContext(TokenEndpoint(name, MARK)) for name in ("shop", "other"))
        put(a.logins, "shop", a.with_password("shop", SCRAM))
        put(b.logins, "shop", b.with_oauth(other))
        listener = {"identify": {"everyone": "shop"}, "allow_clients": ["127.0.0.0/8"]}
        deployment = self.deploy(a, b, instances=1, listener=listener, switch={"acls": True})

        def write():
            with deployment.connect(1) as client:
                for topic, error_code in (("shop-in", 0), ("billing-in", 29)):
                    (written,) = client.call("Produce", 9, produce(batch(-1), topic=topic))["responses"]
                    self.assertEqual(written["partition_responses"][0]["error_code"], error_code)

        write()
        deployment.wait_for_refusal(b, "names_differ", "User:other")
        put(b.logins, "shop", b.with_oauth(same))
        deployment.wait_for_refusal(b, "acl_pattern", "User:shop")
        b.allow_own_names("shop", {secured.TOPIC: (secured.READ, secured.WRITE)})
        deployment.wait_until_switchable(b)

        deployment.switch_settings = {}
        deployment.write_files()
        put(b.logins, "shop", b.with_oauth(other))
        deployment.restart()
        write()
        refusal = deployment.wait_for_refusal(b, "fewer_permissions", "shop-in")
        self.assertIn("User:other", json.dumps(findings(refusal, "acl_pattern")))
        self.assertNotIn("billing-in", full_text(problems_in(refusal)))
        b.allow_own_names("shop", principal="User:other")
        deployment.switch(b, "--settle", "0s")
        write()

    def test_stale_secrets_and_missing_acls_stop_a_switch_and_logins_outlive_the_old_cluster(self):
        users, passwords = ("billing", "shop"), temporary_directory("passwords-")
        a, b = self.start_clusters(OpenCluster("3.9.2", users), LoginCluster("4.4.0", self.authority, users, "b-"))
        b.allow_mirrorpid()
        folders = [b.logins / str(instance) for instance in range(2)]
        b.logins /= "{instance}"
        for user in users:
            put(passwords, user, {"sasl.username": user, "sasl.password": MARK})
            for folder in folders:
                folder.mkdir(exist_ok=True)
                put(folder, user, b.with_password(user, SCRAM))
        deployment = self.deploy(a, b, listener={"identify": {"passwords": str(passwords)}})
        login = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "SCRAM-SHA-256", "sasl.password": MARK}
        running = self.applications(deployment, librdkafka_settings=login | {"sasl.username": "shop"})
        running.start(a, "shop", applications.librdkafka(), ("idempotent", "classic"))
        running.wait_for_progress()

        refusal = deployment.wait_for_refusal(b, "access", "shop.properties")
        self.assertRegex(full_text(findings(refusal, "access")), r"Write\b.*shop-in")
        b.allow_own_names("shop")
        deployment.wait_until_switchable(b)
        put(folders[1], "billing", b.with_password("billing", SCRAM) | {"sasl.password": f"{MARK}-stale"})
        refusal = deployment.wait_for_refusal(b, "login_refused", "billing")
        (finding,) = findings(refusal, "login_refused")
        self.assertIn(f"/{deployment.instances[1].pid}", json.dumps(finding))
        (folders[1] / "billing.properties").unlink()
        put(folders[1], "other", b.with_password("billing", SCRAM))
        deployment.wait_for_refusal(b, "users_differ", f"/{deployment.instances[1].pid}")
        (folders[1] / "other.properties").rename(folders[1] / "billing.properties")

        def log_in(user, password=MARK):
            client = self.enterContext(secured.Client(deployment.address(1)))
            client.login("PLAIN", 1, sasl.plain(user, password))
            return client

        def topics_of(client):
            return {topic["name"] for topic in client.call("Metadata", 9, {"topics": None})["topics"]}

        def may_log_in(password):
            try:
                with log_in("billing", password) as client:  # the next password would close it
                    return topics_of(client) == set()
            except secured.RefusedLogin:
                return False

        deployment.switch(b, *SETTLE)
        a.kill(1)
        self.assertEqual([topics_of(log_in(user)) for user in users], [set(), {"shop-in"}])
        deployment.destination, deployment.peer = b, None
        deployment.write_files()
        deployment.restart()
        running.wait_for_progress()

        witness = log_in("shop")
        for number in range(50):
            put(passwords, "billing", {"sasl.username": "billing", "sasl.password": f"{MARK}-{number}"})
            put(folders[0], "billing", b.with_password("billing", ("PLAIN", SCRAM)[number % 2]))
            deployment.wait(lambda n=number: may_log_in(f"{MARK}-{n}"), "the new password")
            self.assertEqual(topics_of(witness), {"shop-in"})
        self.assertEqual(deployment.metrics().get("mirrorpid_disconnects_total", source="apps", cause="revoked"), 0)
        running.stop("producers", running.names("idempotent"))
        self.assert_no_secret_is_shown(deployment, b)


if __name__ == "__main__":
    unittest.main()
