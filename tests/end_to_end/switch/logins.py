"""Clusters at which the instances log in for their users, and those users' files."""

import pathlib
import time

from tests.end_to_end import admin, jvm, secured
from tests.end_to_end.secured import ALTER, ALTER_CONFIGS, CREATE, DELETE, DESCRIBE, DESCRIBE_CONFIGS, READ, WRITE
from tests.end_to_end.switch.clusters import SwitchCluster
from tests.support.process import temporary_directory

MARK = "sesame"  # in every secret of a user
SCRAM = "SCRAM-SHA-512"
# As in docs/permissions.md.
MIRRORPID = {
    secured.TOPIC: (CREATE, READ, WRITE, DELETE, ALTER, DESCRIBE_CONFIGS, ALTER_CONFIGS),
    secured.GROUP: (READ,),
    secured.CLUSTER: (ALTER, DESCRIBE),
    secured.TRANSACTIONAL_ID: (WRITE,),
}
_APPLICATION = {secured.TOPIC: (READ, WRITE), secured.GROUP: (READ,), secured.TRANSACTIONAL_ID: (WRITE,)}
_VALIDATOR = pathlib.Path(__file__).parents[1] / "mirror" / "IamValidator.java"


def put(folder, user, properties):
    (folder / ".new").write_text("".join(f"{key}={value}\n" for key, value in properties.items()))
    (folder / ".new").replace(folder / f"{user}.properties")


class LoginCluster(SwitchCluster, secured.SecuredCluster):
    """User U is the principal PREFIX + U, by PLAIN, SCRAM, OAuth or the imitation of IAM."""

    def __init__(self, version, authority, users, prefix="", session_ms=0, logins_per_second=0, **options):
        self.prefix, self.logins, self._keys = prefix, temporary_directory("logins-"), temporary_directory("iam-")
        (self._keys / "accepted").touch()
        passwords = " ".join(f'user_{prefix}{user}="{self.secret_of(user)}"' for user in users)
        extra = secured.AUTHORIZER | {
            "listener.name.secure.oauthbearer.sasl.server.callback.handler.class": "IamValidator",
            "listener.name.secure.plain.sasl.jaas.config":
                f"org.apache.kafka.common.security.plain.PlainLoginModule required {passwords};",
        }
        flags = [f"-Diam.keys={self._keys}", f"-Diam.logins.per.second={logins_per_second}"]
        super().__init__(version, extra, authority=authority, login_lifetime=session_ms, jvm_flags=flags, **options)
        self.classes = jvm.compile_class(version, _VALIDATOR)
        for user in users:
            scram = f"{SCRAM}=[name={prefix}{user},password={self.secret_of(user)}]"
            self.format_arguments = [*self.format_arguments, "--add-scram", scram]

    def secret_of(self, user):
        return f"{MARK}-{self.prefix}{user}"

    def _trust(self):
        return {"security.protocol": "SASL_SSL", "ssl.ca.location": self._authority / "ca.pem"}

    def settings(self):
        own = {"sasl.mechanism": SCRAM, "sasl.username": secured.USER, "sasl.password": secured.PASSWORD}
        servers = self.login_bootstrap("secure")
        return {"bootstrap_servers": servers, "client": self._trust() | own, "logins": str(self.logins)}

    def with_password(self, user, mechanism):
        login = {"sasl.username": self.prefix + user, "sasl.password": self.secret_of(user)}
        return self._trust() | {"sasl.mechanism": mechanism} | login

    def with_oauth(self, endpoint):
        client = {"token.endpoint.url": endpoint.url, "client.id": endpoint.client, "client.secret": endpoint.secret}
        oauth = {f"sasl.oauthbearer.{key}": value for key, value in client.items()}
        return self._trust() | {"sasl.mechanism": "OAUTHBEARER"} | oauth

    def with_iam(self, user):
        key_id, secret, expiry = f"KEY{user.upper()}", self.secret_of(user), int(time.time() + 86_400) * 1000
        (self._keys / key_id).write_text(f"{secret}\n{secret}-token\n{expiry}\n{self.prefix}{user}\n")
        keys = {"region": "eu-west-1", "access.key.id": key_id, "secret.access.key": secret}
        aws = {f"sasl.aws.{key}": value for key, value in (keys | {"session.token": f"{secret}-token"}).items()}
        return self._trust() | {"sasl.mechanism": "AWS_MSK_IAM"} | aws

    def allow_mirrorpid(self):
        secured.allow(self, MIRRORPID)

    def allow_own_names(self, user, operations=None, principal=None):
        """The user may work only with the names that begin with its own."""
        principal = principal or f"User:{self.prefix}{user}"
        acl = {"resource_name": user, "resource_pattern_type": 4, "principal": principal, "host": "*"}
        creations = [
            acl | {"resource_type": resource, "operation": operation, "permission_type": secured.ALLOW}
            for resource, allowed in (operations or _APPLICATION).items()
            for operation in allowed
        ]
        admin.call(self, "CreateAcls", 3, {"creations": creations})


class OpenCluster(SwitchCluster):
    """It asks for no login, so an empty file serves each user."""

    def __init__(self, version, users, **options):
        super().__init__(version, **options)
        self.logins = temporary_directory("logins-")
        for user in users:
            put(self.logins, user, {})

    def settings(self):
        return super().settings() | {"logins": str(self.logins)}
