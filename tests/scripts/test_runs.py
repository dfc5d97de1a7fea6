"""What ./test.sh starts, with which seeds, and side by side with what. Its compilers and tests are stand-ins."""

import os
import re
import shutil
import signal
import subprocess
import sys
import unittest

from tests.support.mirrorpid import REPOSITORY
from tests.support.process import temporary_directory

# It notes its call, writes a result if it is asked for one, and then runs the test's own lines.
STAND_IN = r"""#!/bin/bash
call="${0##*/} $*"
echo "$call | long=$MIRRORPID_LONG seed=$MIRRORPID_SEED update=$MIRRORPID_UPDATE_SNAPSHOTS nice=$(nice)" >>calls
while [ $# != 0 ]; do
  case $1 in --results | --output-junit) echo '<testsuite><testcase name="a"/></testsuite>' >"$2" ;; esac
  shift
done
eval "$BEHAVIOUR"
"""
PROGRAMS = (
    *(f"scripts/{name}" for name in ("install.sh", "install_python_packages.sh", "check_format.sh")),
    *(f"build/venv/bin/{name}" for name in ("cmake", "ctest", "qemu-aarch64")),
    *(f"build/release/tests/proxy/jobs/{name}_simulation" for name in ("mirror/standby", "merge/merge")),
    "build/release/tests/proxy/jobs/switching/switch_simulation",
    "build/release/tests/proxy/jobs/mirror/replication/simulation_tests",
    "build/release/tests/mapping/mapping_tests",
    "build/release/mirrorpid",
    "build/fuzz/tests/fuzz/one_fuzz",
    "build/fuzz/tests/fuzz/two_fuzz",
    *(f"build/{name}" for name in ("run_python_tests", "lint", "planted_bugs")),
    "scripts/arm64_sysroot.sh",
)
PYTHON_SHIM = "#!/usr/bin/env python3\nimport os, sys\nos.execv('build/{}', sys.argv)\n"
FILES = {
    ".gitignore": "build\ncalls\npipe\n",
    "scripts/jobs.sh": "#!/bin/sh\necho 2\n",
    "scripts/run_python_tests.py": PYTHON_SHIM.format("run_python_tests"),
    "scripts/lint.py": PYTHON_SHIM.format("lint"),
    "tests/planted_bugs.py": PYTHON_SHIM.format("planted_bugs"),
    "build/venv/bin/ninja": "#!/bin/sh\nprintf '%s: phony\\n' cmake_a_tests relay relay_tests steps_tests "
    "merge_simulation\n",
    "tests/fuzz/corpus/one/seed": "",
    "tests/fuzz/corpus/two/seed": "",
    "tests/end_to_end/test_jobs.py": "",
    "tests/end_to_end/snapshots/test_commands.py": "IS_LONG",
    "tests/end_to_end/merge/test_short.py": "",
    "tests/end_to_end/merge/test_merge.py": "IS_LONG",
    "tests/end_to_end/switch/test_switch_order.py": "from tests.end_to_end.switch import case",
    "tests/end_to_end/switch/case.py": "",
    "codec/old.cpp": "",
    "codec/changed.cpp": "",
}
LAST_LINE = r"\n\d+ passed, 0 failed, 0 skipped\n$"


def meeting(first, second):
    """Two calls that each wait for the other."""
    return f"case $call in {first}) echo >pipe ;; {second}) read -r <pipe ;; esac"


class Runs(unittest.TestCase):
    def setUp(self):
        self.top = temporary_directory("test-sh-")
        shutil.copytree(REPOSITORY / "scripts/testing", self.top / "scripts/testing")
        for name in ("test.sh", "scripts/summary.py"):
            shutil.copy(REPOSITORY / name, self.top / name)
        for name, text in (FILES | dict.fromkeys(PROGRAMS, STAND_IN)).items():
            self.write(name, text)
        os.mkfifo(self.top / "pipe")
        self.variables = {"PATH": f"{os.path.dirname(sys.executable)}:{os.environ['PATH']}", "HOME": str(self.top)}
        self.git("init", "--initial-branch=main")
        self.release = self.commit()
        self.write("tests/end_to_end/released.py", f'_COMMIT = "{self.release}"\n')
        self.head = self.commit()

    def write(self, name, text):
        (self.top / name).parent.mkdir(parents=True, exist_ok=True)
        (self.top / name).write_text(text)
        (self.top / name).chmod(0o755)

    def git(self, *words):
        command = ["git", "-c", "user.name=Test", "-c", "user.email=test@example.com", *words]
        return subprocess.check_output(command, cwd=self.top, env=self.variables, text=True).strip()

    def commit(self):
        self.git("add", "--all")
        self.git("commit", "--message=work")
        return self.git("rev-parse", "HEAD")

    def start(self, *words, **variables):
        (self.top / "calls").write_text("")
        output = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        run = subprocess.Popen([self.top / "test.sh", *words], env=self.variables | variables, **output)
        self.enterContext(run)
        self.addCleanup(run.terminate)
        return run

    def run_script(self, *words, status=0, **variables):
        run = self.start(*words, **variables)
        output, _ = run.communicate(timeout=300)
        self.assertEqual(run.returncode, status, output)
        return output

    def calls(self, pattern=""):
        return [line for line in (self.top / "calls").read_text().splitlines() if re.search(pattern, line)]

    def modules_run(self):
        """By call."""
        found = (re.findall(r"tests/end_to_end/(\S+)\.py", call) for call in self.calls("^run_python_tests"))
        return list(filter(None, found))

    def test_the_long_tests_repeat_nothing_of_ci(self):
        self.assertRegex(self.run_script("--all"), LAST_LINE)
        long = [["merge/test_merge"], ["switch/test_switch_order"], ["merge/test_merge_hub"]]
        self.assertEqual(self.modules_run(), long)
        self.assertEqual(self.calls("check_format|^ctest --preset release"), [])
        self.assertEqual(len(self.calls(r"--jobs 1 \S+/test_switch_order.py \| long=1")), 1)

    def test_ci_runs_its_modules_in_the_short_form_and_each_unit_test_in_one_half(self):
        self.run_script()
        self.assertEqual(self.modules_run(), [["test_jobs"]])
        (first,) = self.calls("^ctest")
        self.assertRegex(first, r"--exclude-from-file \S+/slow_unit_tests.txt -E \^steps\[:_\] ")
        self.assertEqual(len(self.calls("^cmake --build .* -k 0 relay_tests merge_simulation [|]")), 1)
        self.run_script("--rest")
        self.assertEqual(self.modules_run(), [["snapshots/test_commands", "merge/test_merge", "merge/test_short"]])
        self.assertEqual(len(self.calls(r"release .* (--tests-from-file \S+/slow_unit_tests.txt|-R \^steps:) ")), 2)
        self.assertEqual(len(self.calls(r"^\w+_simulation  \|")), 3)
        self.assertEqual(self.calls(r"long=1|seed=\d|update=1"), [])

    def searches(self, *words, **variables):
        output = self.run_script(*words, **variables)
        pattern = r"merge_simulation (\d+) (\d+)s|one_fuzz -seed=(\d+) -max_total_time=(\d+)|long=1 seed=(\d+)"
        found = re.findall(pattern, "\n".join(self.calls()))
        return output, [int(number) for groups in found for number in groups if number]

    def test_the_seeds_come_from_the_commit_and_the_printed_command_repeats_them_at_another(self):
        seed = int(self.head[:5], 16) + 1
        output, numbers = self.searches("--all", "kafka-merge", "simulations", "fuzz")
        self.assertEqual(numbers, [seed, seed * 10**6, 120, seed, 30])
        variable, _, *words = re.search(f"from commit {self.head[:8]}. To repeat this run: (.*)", output)[1].split()
        self.write("codec/changed.cpp", "// changed")
        self.commit()
        self.assertEqual(self.searches(*words, **dict([variable.split("=")]))[1], numbers)

    def test_one_variable_restores_the_full_times(self):
        _, numbers = self.searches("--all", "simulations", "fuzz", MIRRORPID_FULL="1", MIRRORPID_SEED="7")
        self.assertEqual(numbers, [7 * 10**6, 1200, 7, 120])

    def test_a_source_archive_has_a_seed_but_no_changes(self):
        shutil.rmtree(self.top / ".git")
        self.assertRegex(self.run_script("--all", "fuzz"), r"The seed is \d+, from the time")
        self.assertIn("--changed needs git", self.run_script("--changed", status=2))

    def test_bad_input_is_named_before_anything_is_installed(self):
        for words, variables, message in (
            (["--changed", "nowhere"], {}, "this clone has no commit 'nowhere'"),
            (["--changed", "HEAD:test.sh"], {}, "this clone has no commit 'HEAD:test.sh'"),
            (["--changed", "HEAD", "main"], {}, "--changed takes one commit"),
            (["--changed", "--lsit"], {}, "--changed has no option '--lsit'"),
            (["--all", "fuzz threads"], {}, "there is no part 'fuzz threads'"),
            (["--all"], {"MIRRORPID_SEED": "12345678"}, "MIRRORPID_SEED must be a positive whole number"),
            (["--all"], {"MIRRORPID_FULL": "0"}, "MIRRORPID_FULL must be 1 or empty"),
        ):
            self.assertIn(message, self.run_script(*words, status=2, **variables))
            self.assertEqual(self.calls(), [])

    def listed(self, *words):
        output = self.run_script("--changed", *words, "--list")
        self.assertEqual(self.calls(), [])
        return re.findall(r"(?m)^  (\S+)$", output)

    def test_committed_uncommitted_and_new_files_count_as_changes(self):
        self.assertIn("No file has changed", self.run_script("--changed"))
        self.write("NOTES.md", "")
        self.assertIn("No long test covers them", self.run_script("--changed"))
        self.git("checkout", "--quiet", "-b", "work")
        self.write("tests/fuzz/corpus/one/new", "")
        self.commit()
        self.write("tests/end_to_end/switch/case.py", "# changed")
        self.write("tests/deployment/a new file", "")
        module = "tests/end_to_end/switch/test_switch_order.py"
        self.assertEqual(self.listed(), ["deployment", "fuzz", module])
        self.assertEqual(self.listed("HEAD"), ["deployment", module])
        self.assertRegex(self.run_script("--changed"), LAST_LINE)
        self.assertEqual(self.modules_run(), [["switch/test_switch_order"]])
        self.assertEqual(len(self.calls(r"^\w+_fuzz |^run_python_tests .* tests/deployment ")), 3)

    def test_a_module_that_python_cannot_read_fails_the_run(self):
        self.write("tests/end_to_end/switch/case.py", "def (")
        for words in (["--changed"], ["--all", "kafka-switch"], ["--rest"]):
            self.assertIn("tests/end_to_end/switch/case.py:1: ", self.run_script(*words, status=1))

    def test_each_file_is_tidied_alone_if_it_has_changed_since_the_release_or_the_counts_are_full(self):
        def tidied(**variables):
            self.run_script("--all", "compilers", **variables)
            return [call.partition("--alone ")[2].partition("|")[0].split() for call in self.calls("^lint ")]

        self.assertEqual(tidied(), [])
        self.write("codec/changed.cpp", "// changed")
        (self.top / "codec/old.cpp").unlink()
        self.commit()
        self.write("codec/new.hpp", "")
        self.assertEqual(tidied(), [["codec/changed.cpp", "codec/new.hpp"]])
        self.assertEqual(tidied(MIRRORPID_FULL="1"), [[]])
        self.write(".clang-tidy", "")
        self.commit()
        self.assertEqual(tidied(), [[]])

    def test_the_last_release_s_commit_is_where_the_script_looks_for_it(self):
        self.assertRegex((REPOSITORY / "tests/end_to_end/released.py").read_text(), '(?m)^_COMMIT = "[0-9a-f]{40}"$')

    def test_builds_run_at_the_lowest_priority_while_modules_wait_and_their_tests_come_after_both(self):
        together = meeting("'cmake --build --preset tsan'*", "*--jobs\\ 3*")
        self.run_script("--all", "threads", "kafka-merge", BEHAVIOUR=together)
        self.assertEqual(len(self.calls("^cmake --build --preset tsan .* nice=19$")), 1)
        self.assertRegex(self.calls("preset tsan|test_merge.py")[-1], f"^ctest .* nice={os.nice(0)}$")

    def test_searches_run_two_at_a_time(self):
        for part, first, second in (("fuzz", "one_*", "two_*"), ("simulations", "standby_*", "merge_*")):
            self.assertRegex(self.run_script("--all", part, BEHAVIOUR=meeting(first, second)), LAST_LINE)

    def test_a_failure_in_the_background_fails_the_run(self):
        output = self.run_script("--all", "planted-bugs", "kafka-merge", status=1, BEHAVIOUR="[[ $call != *switch* ]]")
        self.assertRegex(output, r"failed in switch-planted-bugs: .*\n4 passed, 1 failed")

    def test_an_interrupt_ends_the_steps_of_every_lane(self):
        """Each of the three simulations and the modules keep the pipe open."""
        waiting = "case $call in *_simulation* | *--jobs\\ 3*) exec >pipe; echo runs; exec sleep 300 ;; esac"
        with open(os.open(self.top / "pipe", os.O_RDONLY | os.O_NONBLOCK)) as told:
            os.set_blocking(told.fileno(), True)
            with open(self.top / "pipe", "w"):  # or the pipe would end before its first writer comes
                run = self.start("--rest", BEHAVIOUR=waiting)
                self.assertEqual([told.readline() for _ in range(4)], ["runs\n"] * 4)
            run.send_signal(signal.SIGTERM)
            self.assertEqual(run.wait(120), 130)
            self.assertEqual(told.read(), "")

    def test_snapshots_are_rewritten_only_by_a_program_that_has_been_built(self):
        self.run_script("--update-snapshots")
        built, ran = self.calls("^cmake --build|^run_python_tests")
        self.assertIn(" mirrorpid kafka_client |", built)
        self.assertIn(" tests/end_to_end/snapshots | long= seed= update=1", ran)
        self.run_script("--update-snapshots", status=1, BEHAVIOUR="[[ $call != 'cmake --build'* ]]")
        self.assertEqual(self.calls("^run_python_tests"), [])


class Extent(unittest.TestCase):
    def test_a_count_is_small_unless_a_variable_raises_it(self):
        command = [sys.executable, "-Bc", "from tests.end_to_end.versions import extent; print(extent('N', 14, 100))"]
        for variables, count in (({}, 14), ({"MIRRORPID_FULL": "1"}, 100), ({"MIRRORPID_FULL": "1", "N": "3"}, 3)):
            self.assertEqual(int(subprocess.check_output(command, cwd=REPOSITORY, env=variables)), count)


if __name__ == "__main__":
    unittest.main()
