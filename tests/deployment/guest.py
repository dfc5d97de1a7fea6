"""A machine under qemu, with a running systemd. It is emulated, so it needs no KVM."""

import contextlib
import shlex
import shutil

from tests.deployment import artifacts, disk, host, network
from tests.end_to_end import kafka_jars
from tests.support.process import Process, temporary_directory, wait_until

_KERNEL_OPTIONS = [
    "root=/dev/vda rw console=ttyS0 net.ifnames=0 panic=-1",
    # These save time under emulation.
    "quiet mitigations=off cryptomgr.notests init_on_alloc=0",
    # On a busy host the boot would miss its own deadlines.
    "no_timer_check",
    f"systemd.default_timeout_start_sec={host.TIMEOUT}",
]


class Guest:
    def __init__(self, system, files):
        directory = temporary_directory("mirrorpid-guest-")
        key, shared = directory / "key", directory / "shared"
        host.run("ssh-keygen", "-t", "ed25519", "-N", "", "-f", key)
        shared.mkdir()
        for name, path in {**files, "key.pub": directory / "key.pub"}.items():
            (shared / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(path, shared / name)
        host.run("mke2fs", "-t", "ext4", "-d", shared, directory / "shared.img", "1G")

        self._ssh = ["ssh", "-F", "none", "-i", key, "-oIdentityAgent=none", "-oBatchMode=yes", "-oLogLevel=ERROR"]
        self._ssh += ["-oStrictHostKeyChecking=accept-new", f"-oUserKnownHostsFile={directory / 'known_hosts'}"]
        self._ssh += ["-oKexAlgorithms=curve25519-sha256", f"root@{network.GUEST}"]  # cheaper than the default

        qemu = ["qemu-system-x86_64", "-accel", "tcg", "-cpu", "Westmere", "-smp", "2", "-m", "3072"]
        qemu += ["-nodefaults", "-no-reboot", "-display", "none", "-serial", "stdio", "-device", "virtio-rng-pci"]
        qemu += ["-kernel", system / "vmlinuz", "-initrd", system / "initrd.img", "-append", " ".join(_KERNEL_OPTIONS)]
        for image in (system / "root.img", directory / "shared.img"):
            qemu += ["-drive", f"file={image},format=raw,if=virtio,snapshot=on"]
        qemu += ["-netdev", f"tap,id=tap,ifname={network.TAP},script=no,downscript=no"]
        qemu += ["-device", "virtio-net-pci,netdev=tap,romfile="]
        self._qemu = Process(qemu, directory / "console.log")

    def wait_until_booted(self):
        def is_over():
            return self._qemu.exit_code is not None or self.attempt("true").returncode == 0

        try:
            wait_until(is_over, host.TIMEOUT, "the guest's sshd")
            self.run("systemctl is-system-running --wait")
        except (TimeoutError, AssertionError) as error:
            error.add_note(self._qemu.log_tail())
            raise

    def close(self):
        self._qemu.kill()

    def attempt(self, script):
        return host.attempt(*self._ssh, script)

    def run(self, script):
        """Runs a script as root, and returns its output. Each of its commands must succeed."""
        return host.run(*self._ssh, f"set -e\n{script}")

    def write(self, path, text):
        """Replaces the file at once, so that nothing reads half of it."""
        file = shlex.quote(path)
        host.run(*self._ssh, f"install -D -m 644 /dev/stdin {file}~ && mv {file}~ {file}", input=text)


@contextlib.contextmanager
def booted(files):
    """Downloads what is missing, enters the namespace, and yields a guest that has {name: path} below /mnt."""
    system = disk.get(artifacts.dependencies())
    kafka_jars.get(network.Broker.VERSION)
    with network.namespace(), contextlib.closing(Guest(system, files)) as guest:
        guest.wait_until_booted()
        yield guest
