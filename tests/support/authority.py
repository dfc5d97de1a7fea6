"""Certificates for tests, by the openssl command."""

import ssl
import subprocess
import time

from tests.support.process import temporary_directory


class Authority:
    """Certificates by the openssl command: `NAME.pem` and `NAME.key`, signed by `ca.pem`."""

    def __init__(self, parent=None):
        """With a `parent`, it is an issuing CA below that root, and its certificates come with their chain."""
        self._parent = parent
        self.directory = temporary_directory("tls-")
        usage = ["-addext", "keyUsage=critical,keyCertSign,cRLSign"]  # Python from 3.13 on asks for it
        subject = ["-days", "2", "-subj", "/CN=issuing" if parent else "/CN=tests", "-out", self / "ca.pem"]
        signer = ["-CA", parent / "ca.pem", "-CAkey", parent / "ca.key"] if parent else []
        self._openssl("req", "-x509", *self._new_key("ca"), *usage, *subject, *signer)

    def __truediv__(self, name):
        return str(self.directory / name)

    def issue(self, name, subject_alternatives="DNS:localhost,IP:127.0.0.1", days=2, subject=None):
        """`days`: 0 for one that has expired a second later. `subject_alternatives`: None for only a common name."""
        extensions = "authorityKeyIdentifier=keyid\n"
        if subject_alternatives:
            extensions += f"subjectAltName={subject_alternatives}\n"
        (self.directory / f"{name}.ext").write_text(extensions)
        self._openssl("req", "-new", *self._new_key(name), "-subj", subject or f"/CN={name}", "-out", self / f"{name}.csr")
        signer = ["-CA", self / "ca.pem", "-CAkey", self / "ca.key", "-CAcreateserial"]
        files = ["-in", self / f"{name}.csr", "-extfile", self / f"{name}.ext", "-out", self / f"{name}.pem"]
        self._openssl("x509", "-req", "-days", str(days), *signer, *files)
        if self._parent:
            with open(self / f"{name}.pem", "a") as chain:
                chain.write((self.directory / "ca.pem").read_text())

    def issue_briefly(self, name, seconds):
        """A client's certificate. `openssl x509` counts only whole days, so this takes `openssl ca`."""
        self.issue(name)
        (self.directory / "index").write_text("")
        config = f"[own]\ndatabase={self / 'index'}\nrand_serial=yes\npolicy=any\n[any]\ncommonName=supplied\n"
        (self.directory / "ca.cnf").write_text(config)
        settings = ["-batch", "-notext", "-md", "sha256", "-config", self / "ca.cnf", "-name", "own"]
        signer = ["-cert", self / "ca.pem", "-keyfile", self / "ca.key", "-outdir", self.directory]
        files = ["-in", self / f"{name}.csr", "-extfile", self / f"{name}.ext", "-out", self / f"{name}.pem"]
        end = time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() + seconds))
        self._openssl("ca", *settings, *signer, *files, "-enddate", end)

    def issue_self_signed(self, name, subject_alternatives="DNS:localhost,IP:127.0.0.1"):
        extension = ["-addext", f"subjectAltName={subject_alternatives}"]
        subject = ["-days", "2", "-subj", f"/CN={name}", "-out", self / f"{name}.pem"]
        self._openssl("req", "-x509", *self._new_key(name), *extension, *subject)

    def encrypt_key(self, name, password):
        """Writes `NAME.encrypted.key`."""
        self._openssl("ec", "-in", self / f"{name}.key", "-aes256", "-passout", f"pass:{password}", "-out", self / f"{name}.encrypted.key")

    def _new_key(self, name):
        return ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-keyout", self / f"{name}.key"]

    @staticmethod
    def _openssl(*arguments):
        subprocess.run(["openssl", *arguments], check=True, capture_output=True, stdin=subprocess.DEVNULL, timeout=60)

    def files(self, name):
        """A certificate and its key, as the configuration names them."""
        return {"cert_file": self / f"{name}.pem", "key_file": self / f"{name}.key"}

    def client_context(self, certificate=None):
        context = ssl.create_default_context(cafile=self / "ca.pem")
        if certificate:
            context.load_cert_chain(self / f"{certificate}.pem", self / f"{certificate}.key")
        return context

    def server_context(self, certificate, asks=False):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self / f"{certificate}.pem", self / f"{certificate}.key")
        if asks:
            context.load_verify_locations(self / "ca.pem")
            context.verify_mode = ssl.CERT_REQUIRED
        return context
