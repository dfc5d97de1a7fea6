"""ccache, as cmake/build_time.cmake sets it up, shares results between build folders and returns no outdated one."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
PROJECT = f"""cmake_minimum_required(VERSION 4.4)
project(small CXX)
add_library(dev INTERFACE)
foreach(name Boost::headers Boost::json fmt::fmt)
  add_library(${{name}} ALIAS dev)
endforeach()
include("{REPOSITORY}/cmake/build_time.cmake")
add_shared_headers(small_headers ${{PROJECT_SOURCE_DIR}}/value.hpp)
add_executable(small main.cpp)
compile_quickly(small small_headers)
"""


@unittest.skipUnless(shutil.which("ccache"), "ccache is not installed")
class BuildCache(unittest.TestCase):
    def test_a_precompiled_header_follows_its_source_in_each_folder(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (root / "CMakeLists.txt").write_text(PROJECT)
        (root / "main.cpp").write_text("int main() { return value; }\n")
        compiler = root / "c++"  # as scripts/install_toolchain.sh writes it
        compiler.write_text('#!/bin/sh\nexec g++ "$@"\n')
        compiler.chmod(0o755)

        def run(*command):
            environment = os.environ | {"CCACHE_DIR": str(root / "cache")}
            return subprocess.check_output(command, cwd=root, env=environment, text=True, timeout=300)

        def value_built_in(folder, value):
            (root / "value.hpp").write_text(f"constexpr int value = {value};\n")
            run("cmake", "-G", "Ninja", "-B", folder, f"-DCMAKE_CXX_COMPILER={compiler}")
            run("ccache", "--zero-stats")
            run("ninja", "-C", folder, "small")
            return subprocess.run([root / folder / "small"], check=False).returncode

        self.assertEqual(1, value_built_in("first", 1))
        self.assertEqual(1, value_built_in("second", 1))
        self.assertIn("\ncache_miss\t0\n", run("ccache", "--print-stats"))
        self.assertEqual(2, value_built_in("first", 2))
        self.assertEqual(3, value_built_in("second", 3))


if __name__ == "__main__":
    unittest.main()
