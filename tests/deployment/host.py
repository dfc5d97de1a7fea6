"""What these tests need of the machine that runs them."""

import os
import pathlib
import platform
import shutil
import subprocess
import unittest

from tests.scripts.test_chart import require

TIMEOUT = 600  # seconds; the guest is emulated, so a busy machine slows it down many times
_CONDA_PACKAGES = {
    "etcd": "etcd=3.4",
    "helm": "kubernetes-helm=4.2",
    "kubectl": "kubernetes-client=1.34",
    "kubelet": "kubernetes-server=1.34",
    "kube-apiserver": "kubernetes-server=1.34",
    "kube-controller-manager": "kubernetes-server=1.34",
    "kube-proxy": "kubernetes-server=1.34",
    "kube-scheduler": "kubernetes-server=1.34",
}


def attempt(*command, input="", timeout=TIMEOUT, **options):
    return subprocess.run(command, input=input, capture_output=True, text=True, timeout=timeout, check=False, **options)


def run(*command, **options):
    """Returns the standard output of a command that must succeed."""
    done = attempt(*command, **options)
    if done.returncode != 0:
        raise AssertionError(f"{command}: exit code {done.returncode}\n{done.stdout[-3000:]}{done.stderr[-3000:]}")
    return done.stdout


def skip_unless_supported():
    """The guest has this machine's release and architecture, because it runs the program that was built here."""
    if platform.freedesktop_os_release()["ID"] != "debian" or platform.machine() != "x86_64":
        raise unittest.SkipTest("needs Debian on x86-64")
    if os.geteuid() != 0 or not os.path.exists("/dev/net/tun") or attempt("unshare", "--net", "true").returncode != 0:
        raise unittest.SkipTest("needs root, with network namespaces and /dev/net/tun")


def install_kubernetes():
    """Puts its programs on the PATH, and returns {name: path}."""
    for program, package in _CONDA_PACKAGES.items():
        try:
            require(package, program)
        except unittest.SkipTest:
            raise RuntimeError(
                f"{program} is missing. Install micromamba and let it reach conda-forge, which has it in {package}, "
                f"or put these programs on the PATH: {', '.join(_CONDA_PACKAGES)}"
            ) from None
    return {program: pathlib.Path(shutil.which(program)) for program in _CONDA_PACKAGES}
