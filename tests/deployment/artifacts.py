"""The .deb and the container image, from one build of the preset `package`."""

import functools
import re
import sys

from tests.deployment.host import run
from tests.support import mirrorpid, packages
from tests.support.process import temporary_directory

REGISTRY = "localhost"  # only a part of the images' names: nothing is pulled
SANDBOX_IMAGE = f"{REGISTRY}/pause:1"


@functools.cache
def deb():
    directory = temporary_directory("mirrorpid-deb-")
    run("cpack", "--config", packages.build() / "CPackConfig.cmake", "-B", directory)
    (package,) = directory.glob("*.deb")
    return package


def dependencies():
    """The packages that the .deb needs, with the first of each set of alternatives."""
    return [entry.split()[0] for entry in run("dpkg-deb", "--field", deb(), "Depends").split(",")]


def image():
    """An archive of the Dockerfile's last stage. This machine's program and libraries replace its first stage."""
    context = temporary_directory("mirrorpid-image-")
    collect = sys.executable, "-B", "-m", "scripts.package.image_root"
    run(*collect, packages.build(), context / "image", cwd=mirrorpid.REPOSITORY)
    stages = re.split(r"^(?=FROM )", (mirrorpid.REPOSITORY / "docker/Dockerfile").read_text(), flags=re.MULTILINE)
    version = run(packages.build() / "mirrorpid", "version").split()[-1]
    return _archive(f"{REGISTRY}/mirrorpid:{version}", stages[-1].replace("--from=build ", ""), context)


def sandbox_image():
    """An archive of the container that holds a pod's namespaces, which containerd would otherwise pull."""
    context = temporary_directory("mirrorpid-pause-")
    source = "#include <unistd.h>\nint main(void) { for (;;) pause(); }\n"
    run("gcc", "-static", "-x", "c", "-o", context / "pause", "-", input=source)
    return _archive(SANDBOX_IMAGE, 'FROM scratch\nCOPY --chmod=755 pause /\nENTRYPOINT ["/pause"]\n', context)


def _archive(name, dockerfile, context):
    (context / "Dockerfile").write_text(dockerfile)
    storage = temporary_directory("mirrorpid-buildah-")  # leaves the machine's own images alone
    buildah = "buildah", "--root", storage / "root", "--runroot", storage / "run", "--storage-driver", "vfs"
    run(*buildah, "bud", "--isolation", "chroot", "--format", "docker", "--pull-never", "--tag", name, context)
    run(*buildah, "push", name, f"docker-archive:{storage / 'image.tar'}:{name}")
    return storage / "image.tar"
