"""What scripts/compile_debian13.py selects, and how it changes a compile command. No compiler runs."""

import os
import pathlib
import tempfile
import unittest

from scripts import compile_debian13 as script

INCLUDES = {
    "unity": ["a.cpp", "b.cpp"],
    "a.cpp": ["a.hpp"],
    "a.hpp": ["base.hpp"],
    "base.hpp": ["a.hpp"],  # a cycle
    "alone.cpp": ["base.hpp", "other.hpp"],
}


def affected(*changed):
    return script.affected(["unity", "alone.cpp"], set(changed), lambda name: INCLUDES.get(name, []))


class Selection(unittest.TestCase):
    def test_a_source_selects_itself_or_its_unity_file(self):
        self.assertEqual(affected("alone.cpp"), ["alone.cpp"])
        self.assertEqual(affected("b.cpp"), ["unity"])

    def test_a_header_selects_the_units_that_reach_it(self):
        self.assertEqual(affected("other.hpp"), ["alone.cpp"])
        self.assertEqual(affected("base.hpp"), ["unity", "alone.cpp"])

    def test_other_files_select_nothing(self):
        self.assertEqual(affected("README.md", "deleted.hpp"), [])

    def test_the_flags_of_all_targets_select_everything(self):
        self.assertTrue(script.affects_everything(["README.md", "cmake/dev.cmake"]))
        self.assertFalse(script.affects_everything(["proxy/CMakeLists.txt", "cmake/package.cmake"]))

    def test_includes_are_absolute_or_from_the_top_of_the_repository(self):
        header = script.REPOSITORY / "tests/support/catch.hpp"
        unit = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "unit.cpp")
        unit.write_text(f'#include <map>\n#include "{header}"\n#include "tests/support/catch.hpp"\n#include "absent"\n')
        self.assertEqual(script.includes_of(unit), [header, header])


class GeneratedSources(unittest.TestCase):
    def test_a_build_that_is_only_configured_gets_them(self):
        project = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        (project / "CMakeLists.txt").write_text("""
            cmake_minimum_required(VERSION 3.25)
            project(example NONE)
            add_custom_command(OUTPUT page.cpp COMMAND ${CMAKE_COMMAND} -E touch page.cpp)
            add_custom_target(page DEPENDS page.cpp)
        """)
        build = project / "build"
        script.output_of("cmake", "-G", "Ninja", "-S", project, "-B", build)
        self.assertFalse((build / "page.cpp").exists())
        script.generate_missing([project / "main.cpp", build / "page.cpp"], build)
        self.assertTrue((build / "page.cpp").exists())


class Arguments(unittest.TestCase):
    def test_system_headers_come_from_the_root_and_the_build_s_object_is_left_alone(self):
        command = "/usr/bin/c++ -I/src -I/usr/include/x -isystem /usr/include/y -O2 -Werror -o a.o -c /src/a.cpp"
        expected = "-I/src -I/r/usr/include/x -isystem /r/usr/include/y -O2 -Werror -c /src/a.cpp --sysroot=/r"
        expected += f" -Wno-array-bounds -Wno-stringop-overflow -Wno-invalid-pch -S -o {os.devnull}"
        self.assertEqual(script.arguments_for(pathlib.Path("/r"), command), expected.split())


if __name__ == "__main__":
    unittest.main()
