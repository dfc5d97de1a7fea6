"""CMake gives each compiler the standard library of GCC 16, and refuses an older one."""

import os
import pathlib
import subprocess
import unittest

from tests.support.mirrorpid import REPOSITORY
from tests.support.process import temporary_directory

PROJECT = f"""cmake_minimum_required(VERSION 4.4)
project(small CXX)
include("{REPOSITORY}/cmake/standard_library.cmake")
find_package(fmt REQUIRED)
add_executable(small main.cpp)
target_compile_features(small PRIVATE cxx_std_23)
target_link_libraries(small PRIVATE fmt::fmt)
"""
PROGRAM = """#include <fmt/format.h>
#include <ranges>
#include <vector>
int main() { fmt::print("{}", (std::views::iota(0, 3) | std::ranges::to<std::vector>()).size()); }
"""


class StandardLibrary(unittest.TestCase):
    def setUp(self):
        self.root = temporary_directory("library-")
        (self.root / "CMakeLists.txt").write_text(PROJECT)
        (self.root / "main.cpp").write_text(PROGRAM)

    def run_here(self, *command):
        environment = os.environ | {"PATH": f"{self.root}:{os.environ['PATH']}"}
        return subprocess.run(command, cwd=self.root, env=environment, capture_output=True, text=True, timeout=300,
                              check=False)

    def configure(self, compiler):
        return self.run_here("cmake", "-G", "Ninja", "-B", compiler + ".build", f"-DCMAKE_CXX_COMPILER={compiler}")

    def test_both_compilers_build_a_program_with_a_library_of_the_system(self):
        for compiler in ("g++", "clang++-22"):
            with self.subTest(compiler=compiler):
                self.assertEqual(self.configure(compiler).stderr, "")
                built = self.run_here("ninja", "-C", compiler + ".build")
                self.assertEqual(built.returncode, 0, built.stdout)
                self.assertEqual(self.run_here(f"./{compiler}.build/small").stdout, "3")

    def test_the_older_library_that_clang_depends_on_is_refused(self):
        libgcc = min(pathlib.Path("/usr/lib/gcc").glob("*/*/libgcc.a"))
        (self.root / "g++").write_text(f"#!/bin/sh\necho {libgcc}\n")
        (self.root / "g++").chmod(0o755)
        done = self.configure("clang++-22")
        self.assertEqual(done.returncode, 1)
        self.assertIn("standard library of GCC 16 or later", " ".join(done.stderr.split()))
