"""A cluster whose only node is the guest. Its control plane runs outside the guest, which is much faster.

It has no DNS, and nothing enforces network policies."""

import contextlib
import json
import os
import secrets
import unittest.mock

from tests.deployment import artifacts, guest, host, network
from tests.support.authority import Authority
from tests.support.process import Process, wait_until

_CONTAINERD = f"""version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{artifacts.SANDBOX_IMAGE}"
cni.bin_dir = "/usr/lib/cni"
"""
_POD_NETWORK = {
    "cniVersion": "0.4.0",
    "name": "pods",
    "type": "ptp",
    "ipam": {"type": "host-local", "subnet": network.PODS, "routes": [{"dst": "0.0.0.0/0"}]},
}
_KUBELET = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1",
    "kind": "KubeletConfiguration",
    "authentication": {"x509": {"clientCAFile": "/mnt/tls/ca.pem"}},
    "tlsCertFile": "/mnt/tls/server.pem",
    "tlsPrivateKeyFile": "/mnt/tls/server.key",
}


@contextlib.contextmanager
def cluster():
    """Yields the guest once it is a ready node with the image. Meanwhile kubectl and helm use this cluster."""
    programs = host.install_kubernetes()
    tls = _credentials()
    files = {name: programs[name] for name in ("kubelet", "kube-proxy")}
    files |= {"mirrorpid.tar": artifacts.image(), "sandbox.tar": artifacts.sandbox_image()}
    files |= {f"tls/{name}": tls / name for name in ("kubeconfig", "ca.pem", "server.pem", "server.key")}
    environment = {"KUBECONFIG": tls / "kubeconfig", "KUBECACHEDIR": tls / "cache"}
    with guest.booted(files) as node, unittest.mock.patch.dict(os.environ, environment), _control_plane(tls):
        _join(node)
        yield node


def _credentials():
    """All components share one certificate and one administrator."""
    tls, token = Authority(), secrets.token_hex()
    tls.issue("server", f"IP:{network.HOST},IP:{network.GUEST}")
    (tls.directory / "tokens").write_text(f"{token},admin,admin,system:masters\n")
    server = {"server": f"https://{network.HOST}:6443", "certificate-authority": "ca.pem"}
    kubeconfig = {
        "clusters": [{"name": "tests", "cluster": server}],
        "users": [{"name": "admin", "user": {"token": token}}],
        "contexts": [{"name": "tests", "context": {"cluster": "tests", "user": "admin"}}],
        "current-context": "tests",
    }
    (tls.directory / "kubeconfig").write_text(json.dumps(kubeconfig))
    return tls


@contextlib.contextmanager
def _control_plane(tls):
    with contextlib.ExitStack() as stack:

        def start(program, **options):
            flags = [f"--{name.replace('_', '-')}={value}" for name, value in options.items()]
            process = Process([program, *flags], tls / f"{program}.log")
            stack.callback(process.kill)
            return process

        start("etcd", data_dir=tls / "etcd")
        server = start(
            "kube-apiserver",
            etcd_servers="http://127.0.0.1:2379",
            bind_address=network.HOST,
            advertise_address=network.HOST,
            tls_cert_file=tls / "server.pem",
            tls_private_key_file=tls / "server.key",
            token_auth_file=tls / "tokens",
            service_account_issuer="https://localhost",
            service_account_key_file=tls / "server.pem",
            service_account_signing_key_file=tls / "server.key",
            service_cluster_ip_range=network.SERVICES,
            kubelet_client_certificate=tls / "server.pem",
            kubelet_client_key=tls / "server.key",
            kubelet_preferred_address_types="InternalIP",  # the node's name does not resolve
        )

        def is_ready():
            if server.exit_code is not None:
                raise AssertionError(f"the API server has exited\n{server.log_tail()}")
            return host.attempt("kubectl", "get", "--raw", "/readyz").returncode == 0

        wait_until(is_ready, host.TIMEOUT, "the API server")
        for program in ("kube-controller-manager", "kube-scheduler"):
            start(program, kubeconfig=tls / "kubeconfig", leader_elect="false", secure_port=0)
        yield


def _join(node):
    node.write("/etc/containerd/config.toml", _CONTAINERD)
    node.write("/etc/cni/net.d/pods.conf", json.dumps(_POD_NETWORK))
    node.write("/etc/kubelet.json", json.dumps(_KUBELET))
    kubeconfig = "--kubeconfig /mnt/tls/kubeconfig"
    node.run(f"""
        modprobe nf_conntrack
        systemctl start containerd
        for archive in /mnt/*.tar; do ctr -n k8s.io images import "$archive"; done
        systemd-run --unit kubelet /mnt/kubelet {kubeconfig} --config /etc/kubelet.json --node-ip {network.GUEST}
        systemd-run --unit kube-proxy /mnt/kube-proxy {kubeconfig}
    """)
    try:
        for state in ("create", "condition=Ready"):
            host.run("kubectl", "wait", "node/guest", f"--for={state}", f"--timeout={host.TIMEOUT // 2}s")
    except AssertionError as error:
        error.add_note(node.run("journalctl --lines 40 --unit kubelet --unit containerd"))
        raise
