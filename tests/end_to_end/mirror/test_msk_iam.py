"""MSK's IAM login at a real broker that checks the tokens. AWS's services are mocks on loopback."""

import datetime
import http.server
import itertools
import json
import os
import pathlib
import threading
import time
import types
import unittest
from unittest import mock

from tests.end_to_end import copying, jvm, log_events, secured, source_topics
from tests.end_to_end.versions import long_only
from tests.support.authority import Authority
from tests.support.process import temporary_directory, wait_until

VERSION, TIMEOUT, MARK = "4.4.0", 180, "sesame"
PACKAGE = "software.amazon.msk.auth.iam"


class Aws(http.server.ThreadingHTTPServer):
    """A container's credentials endpoint, and STS. Each response has new keys."""

    def __init__(self, keys):
        super().__init__(("127.0.0.1", 0), _AwsHandler)
        self.keys, self.numbers, self.sts_requests = keys, itertools.count(), []
        self.lifetime, self.principal = 900, lambda _: "mirror"
        self.statuses = iter(())  # of the next responses; then 200
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def issue(self):
        number, expiry = next(self.numbers), int(time.time()) + self.lifetime
        key_id, secret, token = f"KEY{number}", f"{MARK}/{number}", f"{MARK}+{number}=="
        (self.keys / key_id).write_text(f"{secret}\n{token}\n{expiry * 1000}\n{self.principal(number)}\n")
        expiration = datetime.datetime.fromtimestamp(expiry, datetime.UTC).isoformat()
        return {"AccessKeyId": key_id, "SecretAccessKey": secret, "SessionToken": token, "Expiration": expiration}


class _AwsHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.respond(json.dumps(self.server.issue()))

    def do_POST(self):
        self.server.sts_requests.append((self.headers, self.rfile.read(int(self.headers["Content-Length"])).decode()))
        self.respond("".join(f"<{name}>{value}</{name}>" for name, value in self.server.issue().items()))

    def respond(self, body):
        self.send_response(next(self.server.statuses, 200))
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    def log_message(self, *_):
        pass


class IamBroker(secured.SecuredCluster):
    def __init__(self, authority, keys):
        extra = secured.AUTHORIZER | {
            "allow.everyone.if.no.acl.found": "true",
            "listener.name.secure.oauthbearer.sasl.server.callback.handler.class": "IamValidator",
        }
        super().__init__(VERSION, authority, 3_600_000, extra=extra, jvm_flags=[f"-Diam.keys={keys}"])
        self.classes = jvm.compile_class(VERSION, pathlib.Path(__file__).with_name("IamValidator.java"))


class MskIam(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.keys, cls.authority = temporary_directory("mirrorpid-iam-"), Authority()
        (cls.keys / "accepted").touch()
        cls.authority.issue("broker")
        cls.broker = cls.enterClassContext(IamBroker(cls.authority, cls.keys))
        cls.aws = cls.enterClassContext(Aws(cls.keys))
        url = f"http://127.0.0.1:{cls.aws.server_port}/"
        environment = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
        environment |= {"HOME": str(cls.keys), "AWS_REGION": "eu-west-1", "AWS_EC2_METADATA_DISABLED": "true"}
        environment |= {"AWS_CONTAINER_CREDENTIALS_FULL_URI": url, "AWS_ENDPOINT_URL_STS": url, "no_proxy": "127.0.0.1"}
        cls.enterClassContext(mock.patch.dict(os.environ, environment, clear=True))

    def setUp(self):
        self.aws.lifetime, self.aws.principal = 900, lambda _: "mirror"

    def arguments(self, topic, options=""):
        self.broker.create_topic(topic)
        source_topics.produce(self.broker, topic, source_topics.records(3))
        file = self.keys / f"{topic}.properties"
        file.write_text(
            f"security.protocol=SASL_SSL\nssl.truststore.location={self.authority / 'ca.pem'}\n"
            f"sasl.mechanism=AWS_MSK_IAM\nsasl.jaas.config={PACKAGE}.IAMLoginModule required {options};\n"
            f"sasl.client.callback.handler.class={PACKAGE}.IAMClientCallbackHandler\n"
        )
        cluster = types.SimpleNamespace(bootstrap=self.broker.login_bootstrap("secure"))
        files = ["--source-config", str(file), "--destination-config", str(file)]
        return [cluster, cluster, topic, "--prefix", "copy.", "--group", topic, "--accept", "open_copy", *files]

    def run_mirror(self, exit_code, *arguments):
        code, output = copying.run("mirror", *arguments, timeout=TIMEOUT)
        self.assertEqual(code, exit_code, output)
        self.assertNotRegex(output, f"{MARK}|aHR0cHM6")
        return output

    def wait_for_copy(self, topic, end):
        copy = f"copy.{topic}"
        wait_until(lambda: self.broker.leaders(copy) and self.broker.end_offset(copy, 0) == end, TIMEOUT, copy)

    def test_a_role_is_assumed_with_a_signed_request(self):
        self.run_mirror(0, *self.arguments("role", 'awsRoleArn="arn:aws:iam::1:role/m"'), "--once")
        self.wait_for_copy("role", 3)
        headers, form = self.aws.sts_requests[0]
        self.assertRegex(headers["Authorization"], r"Credential=KEY\d+/\d{8}/eu-west-1/sts/.*x-amz-security-token")
        self.assertIn("RoleArn=arn%3Aaws%3Aiam%3A%3A1%3Arole%2Fm", form)

    @long_only
    def test_a_command_waits_out_a_short_outage_of_its_credentials_and_names_a_long_one(self):
        self.addCleanup(setattr, self.aws, "statuses", iter(()))
        arguments = [*self.arguments("outage"), "--dry-run"]
        self.aws.statuses = iter((503, 503))
        self.run_mirror(0, *arguments)
        self.aws.statuses = itertools.repeat(503)
        output = self.run_mirror(1, *arguments)
        self.assertIn("HTTP 503", output)
        self.assertNotRegex(output, f"{log_events.FAILED_LOGIN}|kafka-cluster:")

    def test_a_mirror_outlives_three_rotations_that_change_its_principal(self):
        self.aws.lifetime, self.aws.principal = 12, lambda number: f"session-{number}"
        before = set((self.keys / "accepted").read_text().split())
        mirror = copying.Mirror(*self.arguments("rotated"))
        self.addCleanup(mirror.kill)
        wait_until(lambda: len(set((self.keys / "accepted").read_text().split()) - before) > 4, TIMEOUT, "rotations")
        source_topics.produce(self.broker, "rotated", source_topics.records(3))
        self.wait_for_copy("rotated", 6)
        self.assertEqual(mirror.terminate(), 0, mirror.log_tail())
        self.assertNotIn(MARK, mirror.log())

    def test_wrong_or_missing_credentials_are_named(self):
        arguments = [*self.arguments("refused"), "--once"]
        with mock.patch.dict(os.environ, AWS_ACCESS_KEY_ID="KEY0", AWS_SECRET_ACCESS_KEY=MARK):
            self.assertIn(log_events.FAILED_LOGIN, self.run_mirror(1, *arguments))
        with mock.patch.dict(os.environ, AWS_CONTAINER_CREDENTIALS_FULL_URI=""):
            self.assertRegex(self.run_mirror(1, *arguments), "no AWS credentials were found. Tried: AWS_ACCESS_KEY_ID")

    def test_a_missing_permission_is_named_as_an_action(self):
        arguments = self.arguments("denied")
        secured.allow(self.broker, {secured.TOPIC: [secured.DESCRIBE_CONFIGS, secured.DESCRIBE]}, name="denied")
        output = self.run_mirror(1, *arguments, "--dry-run")
        self.assertIn("kafka-cluster:ReadData", output)
        self.assertNotIn("kafka-acls.sh", output)


if __name__ == "__main__":
    unittest.main()
