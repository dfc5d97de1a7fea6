"""The guest's system: a minimal Debian from apt's mirror. It has no mirrorpid, so it is cached from run to run."""

import json
import platform
import shutil

from tests.deployment import network
from tests.deployment.host import run
from tests.end_to_end.kafka_jars import lock
from tests.support import debian
from tests.support.process import temporary_directory

_SYSTEM = ["linux-image-cloud-amd64", "systemd-sysv", "dbus", "udev", "openssh-server", "sudo", "iproute2"]
_NODE = ["iptables", "conntrack", "containerd", "containernetworking-plugins"]
_FILES = {
    "etc/fstab": "/dev/vdb /mnt ext4 ro,x-systemd.device-timeout=0 0 0\n",  # a busy host exceeds the default
    "etc/hostname": "guest\n",
    "etc/hosts": "127.0.0.1 localhost guest\n",
    "etc/resolv.conf": "",
    "etc/ssh/sshd_config.d/tests.conf": "AuthorizedKeysFile /mnt/key.pub\nStrictModes no\nUsePAM no\n",
    "etc/systemd/network/eth0.network": (
        f"[Match]\nName=eth0\n[Network]\nAddress={network.GUEST}/24\nGateway={network.HOST}\n"
        "LinkLocalAddressing=no\nIPv6AcceptRA=no\n"
    ),
}
_UNITS = {"systemd-networkd.service": "enable", "containerd.service": "disable", "timers.target": "mask"}
_TIMEOUT = 3600  # seconds


def get(more_packages):
    """The directory with `vmlinuz`, `initrd.img` and `root.img`."""
    release = platform.freedesktop_os_release()["VERSION_CODENAME"]
    packages = sorted({*_SYSTEM, *_NODE, *more_packages})
    recipe = json.dumps([release, packages, _FILES, _UNITS])
    directory = debian.cache() / "guest"
    directory.mkdir(parents=True, exist_ok=True)
    built = directory / "recipe.json"
    with lock(directory / "lock"):
        if not built.exists() or built.read_text() != recipe:
            built.unlink(missing_ok=True)
            _build(release, packages, directory)
            built.write_text(recipe)
    return directory


def _build(release, packages, directory):
    root = temporary_directory("mirrorpid-root-")
    root.chmod(0o755)
    options = "--variant=minbase", f"--include={','.join(packages)}"
    mirror = f"deb {debian.package_mirror()} {release} main"
    # With its own mounts, an interrupted run leaves no /dev or /proc below a directory that is then removed.
    run("unshare", "--mount", "mmdebstrap", *options, release, root, mirror, timeout=_TIMEOUT)
    for name, text in _FILES.items():
        (root / name).unlink(missing_ok=True)  # a link could lead out of the root
        (root / name).write_text(text)
        (root / name).chmod(0o644)
    for unit, verb in _UNITS.items():
        run("chroot", root, "systemctl", verb, unit)
    for name in ("vmlinuz", "initrd.img"):
        shutil.copy(root / name, directory / name)
    (directory / "root.img").unlink(missing_ok=True)
    run("mke2fs", "-t", "ext4", "-d", root, directory / "root.img", "4G", timeout=_TIMEOUT)
    shutil.rmtree(root)
