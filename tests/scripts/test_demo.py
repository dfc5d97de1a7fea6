"""./demo.sh says at once where it cannot build. It runs in a copy, with a PATH of stubs and a few real tools."""

import shutil
import subprocess
import unittest

from tests.support.mirrorpid import REPOSITORY
from tests.support.process import temporary_directory

COPIED = ("demo.sh", "scripts/install.sh", "scripts/packages-build.txt", "scripts/packages-demo.txt")
POSIX_TOOLS = ("cat", "dirname")
LINUX_TOOLS = ("grep", "ln", "mkdir", "mktemp", "rm", "sed", "sort", "tail", "tee")
BUILDS_TARGETS = """[ "$1" = --build ] || exit 0
mkdir -p build/release
for target in "${@:5}"; do echo "$target" >>built; ln -f program "build/release/$target"; done"""
CONTAINER_COMMANDS = """
    docker build -t mirrorpid -f docker/Dockerfile .
    docker run --rm --no-healthcheck mirrorpid demo
"""


class Demo(unittest.TestCase):
    def setUp(self):
        self.root = temporary_directory("demo-")
        for folder in ("bin", "scripts"):
            (self.root / folder).mkdir()
        for name in COPIED:
            shutil.copy(REPOSITORY / name, self.root / name)
        self.add_real_tools(POSIX_TOOLS)

    def add_real_tools(self, names):
        for name in names:
            (self.root / "bin" / name).symlink_to(shutil.which(name))

    def stub(self, name, body=""):
        path = self.root / name
        path.write_text(f"#!/bin/bash\n{body}\n")
        path.chmod(0o755)

    def use_linux(self):
        """The user is not root. The system has the build's programs, but no apt, sudo or ccache."""
        self.add_real_tools(LINUX_TOOLS)
        self.stub("bin/uname", "echo Linux")
        self.stub("bin/id", "echo 1000")
        self.stub("scripts/jobs.sh", "echo 1")
        self.stub("program", 'echo "${0##*/} $*"')
        self.stub("bin/cmake", BUILDS_TARGETS)
        for name in ("c++", "ninja", "patch", "pkg-config"):
            self.stub(f"bin/{name}")

    def use_debian(self, missing):
        self.use_linux()
        self.stub("bin/apt-get", "exit 100")
        self.stub("bin/dpkg-query", f"[[ ${{!#}} != {missing} ]] && echo installed")

    def demo(self, *arguments, shell="/bin/bash", **variables):
        environment = {"PATH": str(self.root / "bin"), **variables}
        command = [shell, f"{self.root.name}/demo.sh", *arguments]
        return subprocess.run(command, cwd=self.root.parent, env=environment, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=120, check=False)

    def assert_offers_container(self, done, reason):
        self.assertEqual((done.returncode, done.stdout), (1, ""), done.stderr)
        self.assertIn(reason, done.stderr)
        self.assertTrue(done.stderr.endswith(f"{self.root.name}:\n{CONTAINER_COMMANDS}"), done.stderr)

    def assert_stops_at_once(self, done, reason):
        self.assert_offers_container(done, reason)
        self.assertNotIn("minutes", done.stderr)
        self.assertNotIn("not found", done.stderr)
        self.assertFalse((self.root / "build").exists())

    def assert_runs(self, done):
        self.assertEqual((done.returncode, done.stdout), (0, "mirrorpid_demo json\n"), done.stderr)
        self.assertNotIn("docker", done.stderr)

    def test_another_system_is_refused_with_only_the_posix_shell_and_tools(self):
        """Debian's /bin/sh stands in for the bash 3.2 of macOS: it has none of the later features of bash."""
        self.stub("bin/uname", "echo Darwin")
        for shell in ("/bin/sh", "/bin/bash"):
            for arguments in ((), ("--kafka",)):
                with self.subTest(shell=shell, arguments=arguments):
                    done = self.demo(*arguments, shell=shell, MIRRORPID="program")
                    self.assert_stops_at_once(done, "only on Linux, and this system is Darwin")

    def test_missing_programs_are_named_without_apt(self):
        self.use_linux()
        for name in ("ninja", "c++"):
            (self.root / "bin" / name).unlink()
        self.assert_stops_at_once(self.demo(), "without these programs: ninja c++\n")
        self.assert_stops_at_once(self.demo(CXX="clang++"), "without these programs: ninja\n")

    def test_the_missing_programs_of_real_brokers_are_named_without_apt(self):
        self.use_linux()
        self.stub("bin/mvn")
        self.assert_stops_at_once(self.demo("--kafka"), "run Kafka without these programs: java python3\n")

    def test_a_missing_library_is_named_without_apt(self):
        self.use_linux()
        self.stub("bin/cmake", "echo 'Could NOT find OpenSSL' >&2; exit 1")
        self.assert_offers_container(self.demo(), "Could NOT find OpenSSL")

    def test_missing_packages_are_named_without_root(self):
        self.use_debian(missing="libfmt-dev")
        self.assert_stops_at_once(self.demo(), "needs root or sudo to install:\ninstall.sh:   libfmt-dev\n")

    def test_the_missing_packages_of_real_brokers_are_named_without_root(self):
        self.use_debian(missing="maven")
        self.assert_stops_at_once(self.demo("--kafka"), "maven")

    def test_a_refusal_of_sudo_is_shown(self):
        self.use_debian(missing="libfmt-dev")
        self.stub("bin/sudo", "echo 'user is not in the sudoers file' >&2; exit 1")
        self.assert_stops_at_once(self.demo(), "not in the sudoers file")

    def test_a_system_without_apt_builds_if_nothing_is_missing(self):
        self.use_linux()
        self.assert_runs(self.demo("--format", "json"))

    def test_a_missing_ccache_needs_no_root(self):
        self.use_debian(missing="ccache")
        self.assert_runs(self.demo("--format", "json"))

    def built(self):
        return (self.root / "built").read_text().split()

    def test_only_the_demo_is_built_and_the_readme_has_the_same_way_to_the_rest(self):
        self.use_linux()
        done = self.demo()
        self.assertEqual((done.returncode, done.stdout, self.built()), (0, "mirrorpid_demo text\n", ["mirrorpid_demo"]))
        command = done.stderr.splitlines()[-1].strip()
        self.assertIn(command.replace("-j 1", '-j "$(scripts/jobs.sh)"'), (REPOSITORY / "README.md").read_text())

    def test_real_brokers_get_the_whole_program_which_later_demos_keep_up_to_date(self):
        self.use_linux()
        for name in ("java", "mvn", "python3"):
            self.stub(f"bin/{name}", 'echo "$*"')
        self.assertEqual((self.demo("--kafka").stdout, self.built()), ("-B -m scripts.demo_kafka\n", ["mirrorpid"]))
        self.assertNotIn("the rest", self.demo().stderr)
        self.assertEqual(self.built(), ["mirrorpid", "mirrorpid_demo", "mirrorpid"])

    def test_a_failed_demo_fails_the_script(self):
        self.use_linux()
        self.stub("program", "exit 1")
        self.assertEqual(self.demo().returncode, 1)

    def test_a_mistyped_argument_is_refused_before_the_build(self):
        self.use_linux()
        done = self.demo("--kakfa")
        self.assertEqual(done.returncode, 2)
        self.assertIn("'--kakfa'. Use ./demo.sh [--format text|json], or ./demo.sh --kafka", done.stderr)
        self.assertFalse((self.root / "build").exists())

    def test_the_manual_has_the_same_commands(self):
        self.assertIn(CONTAINER_COMMANDS, (REPOSITORY / "docs/install.md").read_text())
