"""An OAuth token endpoint and a Kerberos KDC on loopback."""

import base64
import http.server
import json
import os
import shutil
import subprocess
import threading
import unittest
import urllib.parse

from tests.support import ports, sasl
from tests.support.process import Process, temporary_directory, wait_until

REALM = "MIRRORPID.TEST"


class TokenEndpoint(http.server.ThreadingHTTPServer):
    """Grants unsigned tokens to one client. Responses wait while `responding` is clear."""

    def __init__(self, client, secret, lifetime=3600, tls=None):
        super().__init__(("127.0.0.1", 0), _TokenHandler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.client, self.secret, self.lifetime = client, secret, lifetime
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}/token"
        self.forms = []
        self.responding = threading.Event()
        self.responding.set()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.responding.set()
        self.shutdown()
        self.server_close()

    def handle_error(self, *_):
        """A client may exit with a request in flight."""


class _TokenHandler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        endpoint = self.server
        form = self.rfile.read(int(self.headers["Content-Length"])).decode()
        endpoint.forms.append(dict(urllib.parse.parse_qsl(form)))
        endpoint.responding.wait(600)
        credentials = base64.b64decode(self.headers["Authorization"].removeprefix("Basic ")).decode()
        if credentials == f"{endpoint.client}:{endpoint.secret}":
            status, body = 200, {"access_token": sasl.unsecured_token(endpoint.client, endpoint.lifetime)}
        else:
            status, body = 401, {"error": "invalid_client", "error_description": credentials}
        content = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    def log_message(self, *_):
        """Keeps requests out of the test output."""


def _program(name):
    path = shutil.which(name) or shutil.which(name, path="/usr/sbin")
    if not path:
        raise unittest.SkipTest(f"{name} is not installed (krb5-kdc, krb5-admin-server)")
    return path


class Kdc:
    """MIT's KDC with a realm of its own. Clients find it through `environment`."""

    def __init__(self):
        self.directory = temporary_directory("kdc-")
        self.address = f"127.0.0.1:{ports.free_ports()}"
        self.config = self.directory / "krb5.conf"
        self.config.write_text(f"""[libdefaults]
default_realm = {REALM}
dns_lookup_kdc = false
dns_lookup_realm = false
dns_canonicalize_hostname = false
rdns = false
[realms]
{REALM} = {{
  kdc = {self.address}
  kdc_listen = {self.address}
  kdc_tcp_listen = {self.address}
  database_name = {self.directory}/principals
  key_stash_file = {self.directory}/stash
}}
[logging]
kdc = STDERR
""")
        self.environment = {
            "KRB5_CONFIG": str(self.config),
            "KRB5_KDC_PROFILE": str(self.config),
            "KRB5CCNAME": f"FILE:{self.directory}/default-cache",
        }

    def __enter__(self):
        self.run("kdb5_util", "create", "-s", "-P", "master")
        self.process = Process([_program("krb5kdc"), "-n"], self.directory / "log", env=os.environ | self.environment)
        wait_until(lambda: "commencing operation" in self.process.log(), 120, "the KDC to start")
        return self

    def __exit__(self, *_):
        self.process.kill()

    def run(self, name, *arguments):
        environment = os.environ | self.environment
        subprocess.run([_program(name), *arguments], env=environment, check=True, capture_output=True, timeout=120)

    def add(self, principal, lifetime=3600):
        """Creates a principal and returns its keytab."""
        keytab = self.directory / f"{principal.partition('/')[0]}.keytab"
        self.run("kadmin.local", "addprinc", "-randkey", "-maxlife", f"{lifetime} seconds", principal)
        self.run("kadmin.local", "ktadd", "-k", keytab, principal)
        return keytab

    def logins(self, principal):
        return self.process.log().count(f" {principal}@{REALM} for krbtgt/")
