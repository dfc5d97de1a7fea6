"""A broker that asks for logins, and tells each client as whom it has arrived."""

import base64
import contextlib
import json
import socket
import threading
import time

from tests.support import kafka_wire

OWN_CLIENT_ID = "mirrorpid"
_VERSIONS = {"Metadata": 12, "ApiVersions": 4, "SaslHandshake": 1, "SaslAuthenticate": 2, "Produce": 11}
_CREATE_DELEGATION_TOKEN = 38
_API_KEYS = [{"api_key": kafka_wire.APIS[name].key, "max_version": last} for name, last in _VERSIONS.items()]
_API_KEYS.append({"api_key": _CREATE_DELEGATION_TOKEN, "max_version": 3})


class LoginBroker:
    """A Metadata response has the principal in place of the cluster id. Like Kafka, the broker closes the connection if
    a request comes before the login or after the session has expired. Without `passwords`, the principal is the common
    name of the client's certificate."""

    cluster_id = None  # it depends on who asks

    def __init__(self, passwords, tls=None):
        self.passwords = passwords
        self.api_keys = _API_KEYS
        self.lifetime_ms = 0
        self.others = {}  # the ports of other nodes
        self.refusal = "Authentication failed: Invalid username or password"
        self.requests = []  # (client id, API)
        self.logins = []  # (name, whether it was accepted)
        self._tls = tls
        self._listener = socket.create_server(("127.0.0.1", 0), backlog=512)
        self.port = self._listener.getsockname()[1]
        self.address = f"127.0.0.1:{self.port}"
        threading.Thread(target=self._accept_all, daemon=True).start()

    def close(self):
        with contextlib.suppress(OSError):
            self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()

    def relayed(self):
        """The APIs of the requests that did not come from the proxy itself."""
        return [api for client_id, api in self.requests if client_id != OWN_CLIENT_ID]

    def _accept_all(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=(self._listener.accept()[0],), daemon=True).start()

    def _serve(self, plain):
        with contextlib.suppress(OSError, kafka_wire.WireError), plain:
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            sock = self._tls.wrap_socket(plain, server_side=True) if self._tls else plain
            certificate = sock.getpeercert() if self._tls else None
            anybody = certificate["subject"][0][0][1] if certificate else "ANONYMOUS"
            session = {"principal": None if self.passwords else anybody, "ends_at": float("inf")}
            with sock:
                while self._respond(sock, session):
                    pass

    def _respond(self, sock, session):
        request = kafka_wire.parse_request(kafka_wire.read_frame(sock), may_have_rest=True)
        self.requests.append((request.client_id, request.api))
        if request.api == "ApiVersions":
            body = {"api_keys": self.api_keys}
        elif request.api == "SaslHandshake":
            body = {"mechanisms": ["PLAIN", "OAUTHBEARER"]}
        elif request.api == "SaslAuthenticate":
            body = self._log_in(request.body["auth_bytes"], session)
        elif request.api == "Metadata" and session["principal"] and time.monotonic() < session["ends_at"]:
            ports = {0: self.port} | self.others
            brokers = [{"node_id": node, "host": "127.0.0.1", "port": port} for node, port in ports.items()]
            body = {"brokers": brokers, "cluster_id": session["principal"], "topics": []}
        else:
            return False
        sock.sendall(kafka_wire.response_frame(request.api, request.version, request.correlation_id, body))
        return not body.get("error_code")

    def _log_in(self, token, session):
        if token.startswith(b"n,,"):  # an unsigned JWT
            name, is_right = json.loads(base64.urlsafe_b64decode(token.split(b".")[1] + b"=="))["sub"], True
        else:
            _, name, password = token.decode().split("\0")
            is_right = self.passwords.get(name) == password
        is_accepted = is_right and session["principal"] in (None, name)
        self.logins.append((name, is_accepted))
        if not is_accepted:
            return {"error_code": 58, "error_message": self.refusal}
        session["principal"] = name
        session["ends_at"] = time.monotonic() + self.lifetime_ms / 1000 if self.lifetime_ms else float("inf")
        return {"session_lifetime_ms": self.lifetime_ms}
