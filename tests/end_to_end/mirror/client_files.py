"""Client properties files in the forms that users have, and the keystores that they name."""

import shlex
import subprocess

from tests.end_to_end.mirror.identity_providers import REALM

MARK = "sesame"  # part of every secret, so that one search finds any leak
PASSWORD, STORE, KEY = f"{MARK}-login", f"{MARK}-store", f"{MARK}-key"
_SECURITY = "org.apache.kafka.common.security"
_PLAIN = f"{_SECURITY}.plain.PlainLoginModule required"
_ESCAPED = rf'{MARK}\\"a\\\\b\u00e9'
_CONNECTION = f"Endpoint=sb://localhost/;Key={MARK}="
BROKER_USERS = (
    f'{_PLAIN} user_mirror="{PASSWORD}" user_escaped="{_ESCAPED}" user_$ConnectionString="{_CONNECTION}" '
    rf'user_padded="{MARK}==" user_slash="{MARK}\\\\n";'
)


def create_stores(authority):
    """The certificates `broker` and `mirror` come from an intermediate CA, so each side must send its chain."""

    def run(command):
        subprocess.run(shlex.split(command), cwd=authority.directory, check=True, capture_output=True, timeout=300)

    def issue(name, issuer, extension):
        run(
            f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout {name}.key "
            f"-out {name}.pem -subj /CN={name} -CA {issuer}.pem -CAkey {issuer}.key -addext {extension}"
        )

    issue("intermediate", "ca", "keyUsage=keyCertSign")
    for name in ("broker", "mirror"):
        issue(name, "intermediate", "subjectAltName=IP:127.0.0.1")
        with open(authority / f"{name}.pem", "a") as chain:
            chain.write((authority.directory / "intermediate.pem").read_text())
    authority.issue_self_signed("other")
    export = f"openssl pkcs12 -export -name mirror -in mirror.pem -inkey mirror.key -passout pass:{STORE}"
    run(f"{export} -certfile other.pem -out key.p12")
    run(f"{export} -legacy -out legacy.p12")
    run(f"openssl pkcs8 -topk8 -in mirror.key -passout pass:{KEY} -out encrypted.key")
    for kind, name in (("JKS", "trust.jks"), ("PKCS12", "trust.p12")):
        run(f"keytool -importcert -noprompt -file ca.pem -storepass {STORE} -storetype {kind} -keystore {name}")
    run(
        f"keytool -importkeystore -srckeystore key.p12 -srcstorepass {STORE} -srcalias mirror "
        f"-destkeystore key.jks -deststoretype JKS -deststorepass {STORE} -destkeypass {KEY}"
    )


class ClientFiles:
    def __init__(self, authority):
        self.directory = authority.directory
        self.baseline = self.plain(f'username="mirror" password="{PASSWORD}"')
        self.tls = f"security.protocol=SSL\nssl.ca.location={self.directory}/ca.pem\n"
        self.jks = "security.protocol=SSL\n" + self.store("trust", "trust.jks") + self.store("key", "key.jks")

    def sasl(self, mechanism, jaas=None):
        text = f"security.protocol=SASL_SSL\nsasl.mechanism={mechanism}\n"
        text += f"ssl.truststore.location={self.directory}/ca.pem\n"
        return text + (f"sasl.jaas.config={jaas};\n" if jaas else "")

    def plain(self, options):
        return self.sasl("PLAIN", f"{_PLAIN} {options}")

    def store(self, kind, name, password=STORE):
        return f"ssl.{kind}store.location={self.directory}/{name}\nssl.{kind}store.password={password}\n"

    def inline(self, name):
        return " \\\n  ".join((self.directory / name).read_text().splitlines())

    def oauth(self, endpoint, options="", secret=PASSWORD):
        module = f"{_SECURITY}.oauthbearer.OAuthBearerLoginModule"
        return self.sasl("OAUTHBEARER", f'{module} required clientId="mirror" clientSecret="{secret}" {options}') + (
            f"sasl.oauthbearer.token.endpoint.url={endpoint.url}\n"
            f"sasl.login.callback.handler.class={_SECURITY}.oauthbearer.OAuthBearerLoginCallbackHandler\n"
        )

    def kerberos(self, options):
        jaas = f"com.sun.security.auth.module.Krb5LoginModule required {options}"
        return self.sasl("GSSAPI", jaas) + "sasl.kerberos.service.name=kafka\n"

    def keytab(self, path):
        return self.kerberos(f'useKeyTab=true storeKey=true keyTab="{path}" principal="{path.stem}@{REALM}"')

    def accepted(self):
        directory, baseline = self.directory, self.baseline
        (directory / "secrets").write_text(f"password={PASSWORD}\n")
        (directory / "both.pem").write_text("".join((directory / n).read_text() for n in ("mirror.key", "mirror.pem")))
        scram = f'{_SECURITY}.scram.ScramLoginModule required username="scram" password="{PASSWORD}"'
        return {
            "baseline": baseline + "ssl.truststore.type=PEM\n",
            "connection-string": self.plain(f'username="$ConnectionString" password="{_CONNECTION}"'),
            "continued": self.plain(f'\\\n  username="mirror" \\\n  password="{PASSWORD}"'),
            "single-quotes": self.plain(f"username='mirror' password='{PASSWORD}'"),
            "unquoted": self.plain(f"username=mirror password={PASSWORD}"),
            "stored-by-java": baseline.replace('="', '\\="'),
            "escapes": self.plain(f'username="escaped" password="{_ESCAPED}"'),
            "literal-backslash": self.sasl("PLAIN") + f"sasl.username=slash\nsasl.password={MARK}\\n\n",
            "colons": "\n".join(line.replace("=", ": ", 1) for line in baseline.splitlines()),
            "padded": self.sasl("PLAIN") + f"sasl.username=padded\nsasl.password: {MARK}==\n",
            "windows": "\ufeff# Notepad\r\n" + baseline.replace("\n", "\r\n"),
            "application": baseline + "key.deserializer=a.B\nacks=all\nclient.dns.lookup=use_all_dns_ips\n"
            f"basic.auth.user.info=a:{MARK}\nauto.offset.reset=none\ngroup.protocol=consumer\nsession.timeout.ms=45000",
            "long-backoff": baseline + "reconnect.backoff.ms=11000\n",
            "tls-versions": baseline + "ssl.protocol=TLSv1.3\nssl.enabled.protocols=TLSv1.2,TLSv1.3\n",
            "tls-1.3": baseline + "ssl.enabled.protocols=TLSv1.3\n",
            "ciphers": baseline + "ssl.cipher.suites=TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384\n",
            "provider": baseline.replace(PASSWORD, f"${{file:{directory}/secrets:password}}")
            + "config.providers=file\n"
            + "config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider\n",
            "scram": self.sasl("SCRAM-SHA-512", scram),
            "jks-without-password": baseline.replace("ca.pem", "trust.jks"),
            "intermediate-ca": baseline.replace("ca.pem", "intermediate.pem"),
            "pkcs12-truststore": baseline + self.store("trust", "trust.p12") + "ssl.truststore.type=PKCS12\n",
            "jks": self.jks + f"ssl.key.password={KEY}\n",
            "pkcs12": self.jks.replace("key.jks", "key.p12") + f"ssl.keystore.type=PKCS12\nssl.key.password={STORE}\n",
            "legacy-pkcs12": self.jks.replace("key.jks", "legacy.p12"),
            "pem-keystore": self.tls + f"ssl.keystore.type=PEM\nssl.keystore.location={directory}/both.pem\n",
            "kcat-pkcs12": self.tls + self.store("key", "key.p12"),
            "kcat-pem": self.tls
            + f"ssl.certificate.location={directory}/mirror.pem\nssl.key.location={directory}/mirror.key\n",
            "inline-pem": f"security.protocol=SSL\nssl.truststore.certificates={self.inline('ca.pem')}\n"
            f"ssl.keystore.certificate.chain={self.inline('mirror.pem')}\n"
            f"ssl.keystore.key={self.inline('encrypted.key')}\nssl.key.password={KEY}\n",
        }

    def refused(self):
        """Pairs of a file and a pattern for its error."""
        return [
            (self.baseline.replace(PASSWORD, f"{MARK}-wrong"), "authentication failed"),
            (self.baseline.replace("ca.pem", "other.pem"), "certificate is not trusted"),
            (self.baseline.replace("=PLAIN", "=SCRAM-SHA-256"), "does not offer sasl.mechanism SCRAM-SHA-256"),
            (self.tls, "requires a client certificate"),
            (self.jks, "key.jks .* check ssl.key.password"),
            (self.tls + self.store("key", "key.jks", MARK), "password is wrong"),
            (self.tls + self.store("key", "key.p12", MARK), "password is wrong"),
            (self.tls + self.store("key", "trust.p12"), "no private key"),
            (self.keytab(self.directory / "absent.keytab"), "Kerberos.*absent.keytab"),
            (self.kerberos("useTicketCache=true"), "run kinit"),
        ]
