"""Which long tests `./test.sh --changed` chooses, and which modules `--all` and CI run."""

import unittest
from fnmatch import fnmatchcase

from scripts import lint
from scripts.testing import changes, modules
from scripts.testing.modules import FOLDER
from scripts.testing.sources import REPOSITORY, Source, read_sources

LONG = "@long_only\nclass Case: pass\n"
FILES = {
    "__init__.py": "",
    "versions.py": "IS_LONG = 'MIRRORPID_LONG' in environ",
    "kafka.py": "",
    "pages.py": "open('README.md')",
    "test_examples.py": "from tests.end_to_end import pages\npages.Page('README.md')",
    "test_jobs.py": LONG,
    "snapshots/test_merge.py": LONG,
    "merge/__init__.py": "",
    "merge/sites.py": "import tests.end_to_end.kafka\nfrom tests.end_to_end.merge import deleted",
    "merge/test_merge.py": f"from tests.end_to_end.merge.sites import Site\n{LONG}",
    "merge/test_merge_guide.py": "'''docs/state.md'''\nfrom .. import pages\npages.Page('docs/merge-guide.md')",
    "merge/test_short.py": "from tests.end_to_end import kafka, versions\nversions.OLDEST",
    "proxy/loads.py": "SEED = environ.get('MIRRORPID_SEED')",
    "proxy/test_seeded.py": "from tests.end_to_end.proxy import loads",
    "proxy/test_reload.py": "config = {'merges': []}",
    "switch/__init__.py": "",
    "switch/client.py": "Path(__file__).with_name('programs')",
    "switch/programs/writer.py": "",
    "switch/test_switch_groups.py": "from . import client\nPath(__file__).with_name('Clients.java')",
    "../deployment/test_pods.py": "from tests.end_to_end import kafka",
}
SOURCES = {
    (path := (FOLDER + name).replace("end_to_end/../", "")): Source.parse(path, text) for name, text in FILES.items()
}


def short(paths):
    return {path.removeprefix(FOLDER).removesuffix(".py") for path in paths}


def chosen(*paths):
    return short(changes.choose(paths, SOURCES))


class Choice(unittest.TestCase):
    def test_a_job_selects_its_modules_and_those_that_run_it_elsewhere(self):
        own = {"merge/test_merge", "merge/test_merge_guide", "test_examples", "proxy/test_reload"}
        parts = {"simulations", "planted-bugs", "sanitizers", "compilers"}
        self.assertEqual(chosen("proxy/jobs/merge/sending/run_writer.cpp"), own | parts)

    def test_a_helper_selects_what_imports_it_directly_or_not(self):
        self.assertEqual(chosen(FOLDER + "kafka.py"), {"merge/test_merge", "deployment"})
        self.assertEqual(chosen(FOLDER + "switch/client.py"), {"switch/test_switch_groups"})
        self.assertEqual(chosen(FOLDER + "merge/deleted.py"), {"merge/test_merge"})

    def test_a_module_selects_itself_unless_it_is_deleted_or_only_for_ci(self):
        self.assertEqual(chosen(FOLDER + "merge/test_merge.py"), {"merge/test_merge"})
        for name in ("merge/test_gone.py", "merge/test_short.py", "test_jobs.py", "snapshots/test_merge.py"):
            self.assertEqual(chosen(FOLDER + name), set(), name)

    def test_a_program_selects_what_names_it_or_its_folder(self):
        for name in ("Clients.java", "programs/writer.py", "programs/go/main.go"):
            self.assertEqual(chosen(f"{FOLDER}switch/{name}"), {"switch/test_switch_groups"}, name)

    def test_a_page_selects_what_reads_it_but_not_what_cites_it(self):
        self.assertEqual(chosen("docs/merge-guide.md"), {"test_examples", "merge/test_merge_guide"})
        self.assertEqual(chosen("docs/state.md", "README.md"), {"test_examples"})
        self.assertEqual(chosen("proxy/relay/README.md", ".github/workflows/ci.yml"), set())

    def test_a_file_without_a_rule_selects_everything(self):
        everything = short(modules.long_modules(SOURCES)) | {part for _, one in changes.RULES for part in one.parts}
        for path in ("proxy/jobs/new/job.cpp", "proxy/new/a.cpp", "new/a.cpp", "tests/new/a.py"):
            self.assertEqual(chosen(path), everything, path)

    def test_each_test_is_listed_once_below_a_reason(self):
        changed = ["tests/fuzz/corpus/jaas/a", "tests/fuzz/corpus/jaas/b", "tests/fuzz/main.cpp", FOLDER + "kafka.py"]
        self.assertEqual(
            changes.describe(changes.choose(changed, SOURCES)),
            [
                "C++ has changed in tests/fuzz/main.cpp:",
                "  compilers",
                "These tests are in or import tests/end_to_end/kafka.py:",
                "  deployment",
                "  tests/end_to_end/merge/test_merge.py",
                "The rule for tests/fuzz/* matches tests/fuzz/corpus/jaas/a and 2 more:",
                "  fuzz",
            ],
        )

    def test_the_long_tests_repeat_a_module_of_ci_only_if_it_has_a_long_form_or_a_seed(self):
        in_ci, long = short(modules.rest_modules(SOURCES)), short(modules.long_modules(SOURCES))
        self.assertEqual(in_ci & long, {"merge/test_merge", "proxy/test_seeded"})
        self.assertEqual(in_ci - long, {"merge/test_short", "snapshots/test_merge"})


class ThisRepository(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.sources = read_sources()
        cls.files = []
        for folder, folders, names in REPOSITORY.walk():  # a source archive has no git index
            relative = folder.relative_to(REPOSITORY)
            folders[:] = [name for name in folders if not lint.IGNORED_FOLDER.fullmatch(str(relative / name))]
            cls.files += [str(relative / name) for name in names]
        cls.program = [path for path in cls.files if path.endswith((".cpp", ".hpp")) and not path.startswith("tests/")]

    def test_every_source_file_has_a_rule(self):
        files = [*lint.source_files(), *(path for path in self.files if path.endswith("CMakeLists.txt"))]
        self.assertEqual([path for path in files if not changes.rule_of(path)], [], "extend RULES in changes.py")

    def test_every_rule_decides_for_some_file(self):
        used = {rule[0] for path in self.files if (rule := changes.rule_of(path))}
        self.assertEqual([pattern for pattern, _ in changes.RULES if pattern not in used], [])

    def test_every_file_of_the_program_selects_tests_on_real_kafka(self):
        self.assertEqual([path for path in self.program if not changes.rule_of(path)[1].modules], [])

    def test_every_long_module_is_selected_by_the_code_of_a_job_or_of_the_proxy(self):
        """Not only by the few rules that select all modules."""
        changed = [f"proxy/{folder}/a.cpp" for folder in ("relay", "jobs/merge", "jobs/mirror", "jobs/switching")]
        self.assertEqual(modules.long_modules(self.sources) - set(changes.choose(changed, self.sources)), set())

    def test_every_pattern_of_modules_matches_one(self):
        patterns = {pattern for _, tests in changes.RULES for pattern in tests.modules}
        patterns |= {*modules.NOT_IN_CI, *modules.ALONE, *(one for part in modules.PARTS.values() for one in part)}
        long = modules.long_modules(self.sources)
        self.assertEqual([one for one in patterns if not any(fnmatchcase(path, FOLDER + one) for path in long)], [])


if __name__ == "__main__":
    unittest.main()
