"""The program that ./demo.sh builds, in build/release."""

import re
import subprocess
import unittest

from tests.support.mirrorpid import REPOSITORY

BUILD = REPOSITORY / "build/release"


def output_of(*command):
    return subprocess.check_output(command, cwd=BUILD, text=True, timeout=300)


def without_numbers(text):
    """The salt is random, and so is what follows from it."""
    return re.sub(r"0x\w+|-?\d+", "N", text)


def objects_of(target):
    return {name for name in output_of("ninja", "-t", "inputs", target).split() if name.endswith(".o")}


class DemoProgram(unittest.TestCase):
    def test_it_prints_what_the_command_prints(self):
        for name in ("text", "json"):
            with self.subTest(format=name):
                expected = output_of("./mirrorpid", "demo", "--format", name)
                self.assertEqual(without_numbers(output_of("./mirrorpid_demo", name)), without_numbers(expected))

    def test_the_whole_program_reuses_all_of_its_objects_but_main(self):
        own = objects_of("mirrorpid_demo") - objects_of("mirrorpid")
        self.assertEqual(own, {"proxy/app/CMakeFiles/mirrorpid_demo.dir/demo_main.cpp.o"})

    def test_it_compiles_only_its_own_units_of_the_jobs_and_the_commands(self):
        objects = [name for name in objects_of("mirrorpid_demo") if name.startswith(("proxy/jobs/", "proxy/app/"))]
        targets = {name.partition("CMakeFiles/")[2].partition(".dir")[0] for name in objects}
        self.assertEqual(targets, {"copy_demo", "merge_demo", "demo", "mirrorpid_demo"})
