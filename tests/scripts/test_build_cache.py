"""ccache, as cmake/build_time.cmake sets it up, shares results between folders and returns no outdated one."""

import json
import os
import re
import shutil
import subprocess
import unittest

from tests.support.mirrorpid import REPOSITORY
from tests.support.process import temporary_directory

PROJECT = f"""cmake_minimum_required(VERSION 4.4)
project(small CXX)
add_library(dev INTERFACE)
target_include_directories(dev INTERFACE ${{PROJECT_SOURCE_DIR}})
target_compile_options(dev INTERFACE -g1)
foreach(name Boost::headers Boost::json fmt::fmt)
  add_library(${{name}} ALIAS dev)
endforeach()
include("{REPOSITORY}/cmake/build_time.cmake")
add_shared_headers(small_headers <value.hpp>)
add_executable(small main.cpp)
target_link_libraries(small PRIVATE dev)
compile_quickly(small small_headers)
"""


@unittest.skipUnless(shutil.which("ccache"), "ccache is not installed")
class BuildCache(unittest.TestCase):
    def assert_is_shared_and_current(self, compiler_name):
        root = temporary_directory("cache-")
        compiler = root / "c++"  # a script, as scripts/install_toolchain.sh writes it
        compiler.write_text(f'#!/bin/sh\nexec {compiler_name} "$@"\n')
        compiler.chmod(0o755)

        def run(*command):
            environment = os.environ | {"CCACHE_DIR": str(root / "cache")}
            return subprocess.check_output(command, cwd=root, env=environment, text=True, timeout=300)

        def value_built_in(clone, folder, value):
            (root / clone).mkdir(exist_ok=True)
            (root / clone / "CMakeLists.txt").write_text(PROJECT)
            (root / clone / "main.cpp").write_text('#include "value.hpp"\nint main() { return value; }\n')
            (root / clone / "value.hpp").write_text(f"#pragma once\nconstexpr int value = {value};\n")
            run("cmake", "-G", "Ninja", "-S", clone, "-B", f"{clone}/{folder}", f"-DCMAKE_CXX_COMPILER={compiler}")
            run("ccache", "--zero-stats")
            run("ninja", "-C", f"{clone}/{folder}", "small")
            return subprocess.run([root / clone / folder / "small"], check=False).returncode

        self.assertEqual(1, value_built_in("clone", "first", 1))
        for clone, folder in (("clone", "second"), ("another", "first")):
            self.assertEqual(1, value_built_in(clone, folder, 1))
            self.assertIn("\ncache_miss\t0\n", run("ccache", "--print-stats"))
            self.assertRegex(run("ccache", "--print-stats"), r"_cache_hit\t[1-9]")
        self.assertEqual(2, value_built_in("clone", "first", 2))
        self.assertEqual(3, value_built_in("clone", "second", 3))
        shutil.rmtree(root / "clone")
        self.assertEqual(2, value_built_in("another", "first", 2))

    def test_with_gcc_and_its_precompiled_headers(self):
        self.assert_is_shared_and_current("g++")

    def test_with_clang(self):
        self.assert_is_shared_and_current("clang++-22")


class AbsolutePaths(unittest.TestCase):
    def test_no_definition_or_generated_source_would_miss_the_cache_in_a_clone(self):
        build = REPOSITORY / "build/release"
        for entry in json.loads((build / "compile_commands.json").read_text()):
            text = " ".join(re.findall(r" -D\S+", entry["command"]))
            if entry["file"].startswith(f"{build}/"):
                text += (build / entry["file"]).read_text()
            if entry["file"].endswith("cmake_pch.hxx.cxx"):
                text += (build / entry["file"].removesuffix(".cxx")).read_text()
            self.assertNotIn(f"{REPOSITORY}/", text, entry["file"])
