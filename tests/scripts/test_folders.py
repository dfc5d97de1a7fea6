"""The direction of dependencies: proxy joins everything, codec, mapping and config are leaves; and so within proxy and
mapping, from room to room."""

import pathlib
import re
import subprocess
import unittest

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
INCLUDE = re.compile(r'^\s*#\s*include\s+[<"]([^>"]+)[>"]', re.MULTILINE)
LEAVES = ("codec", "mapping", "config")
ROOMS = {  # a room includes itself and those behind it
    "proxy": ("app", "jobs", "relay", "state", "checks", "kafka", "base"),
    "proxy/app": ("commands", "demo", "admin", "service", "job_metrics", "console"),
    "proxy/app/console": ("verdict", "options", "explain", "text"),
    "proxy/jobs": ("switching", "mirror", "merge", "copy"),
    "proxy/jobs/merge/inspect": ("check", "status", "earlier_copies", "verify", "trace", "survey"),
    "proxy/relay": ("preflight", "server", "session", "logins", "filters"),
    "proxy/kafka": ("mock", "clusters", "identity", "net", "client"),
    "mapping": ("state",),
    "config": ("conversion", "types"),
    "proxy/jobs/mirror": ("trial", "cutover", "preflight", "assessment", "instance", "access", "sync", "verify",
                          "lifecycle", "replication", "model"),
    "proxy/jobs/merge": ("trial", "instance", "import", "groups", "inspect", "following", "topics", "position",
                         "recovery", "sending", "matching", "model", "schemas"),
    "proxy/jobs/copy": ("trial", "records", "reading", "preflight", "admission", "topics", "model"),
    "proxy/jobs/switching": ("command", "instance", "preflight", "handover", "journal"),
    "proxy/relay/filters": ("rebuild", "switch"),
    "proxy/kafka/clusters": ("wire", "auth"),
}


def sources(folder):
    return sorted((REPOSITORY / folder).rglob("*.[ch]pp"))


def includes(*folders):
    for path in (path for folder in folders for path in sources(folder)):
        for included in INCLUDE.findall(path.read_text()):
            yield path.relative_to(REPOSITORY), included


class Folders(unittest.TestCase):
    def test_a_leaf_includes_no_other_folder(self):
        for leaf in LEAVES:
            others = tuple(f"{folder}/" for folder in (*LEAVES, "proxy", "tests") if folder != leaf)
            for path, included in includes(leaf):
                with self.subTest(path=str(path), include=included):
                    self.assertFalse(included.startswith(others))

    def test_a_leaf_knows_nothing_of_sockets(self):
        for leaf in LEAVES:
            for path, included in includes(leaf):
                with self.subTest(path=str(path), include=included):
                    self.assertFalse(included.startswith(("boost/asio", "boost/beast", "sys/socket", "openssl/")))

    def test_what_decides_who_a_client_is_does_no_input_or_output(self):
        for path, included in includes("proxy/kafka/identity"):
            with self.subTest(path=str(path), include=included):
                self.assertNotRegex(included, r"^(proxy/(?!kafka/identity)|boost/asio|sys/|filesystem|fstream|cstdio|chrono)")

    def test_the_conversion_of_mirror_makers_files_does_no_input_or_output(self):
        for path, included in includes("config/conversion"):
            with self.subTest(path=str(path), include=included):
                self.assertNotRegex(included, r"^(config/client_file|sys/|unistd|filesystem|fstream|cstdio|cstdlib)")

    def test_the_program_includes_nothing_of_the_tests(self):
        for path, included in includes("proxy"):
            with self.subTest(path=str(path), include=included):
                self.assertFalse(included.startswith("tests/"))

    def test_every_folder_was_looked_at(self):
        for folder in (*LEAVES, "proxy"):
            self.assertTrue(any(True for _ in includes(folder)), folder)


class Rooms(unittest.TestCase):
    def test_a_room_includes_no_room_above_it(self):
        for folder, rooms in ROOMS.items():
            for level, room in enumerate(rooms):
                above = tuple(f"{folder}/{other}/" for other in rooms[:level])
                for path, included in includes(f"{folder}/{room}"):
                    with self.subTest(path=str(path), include=included):
                        self.assertFalse(included.startswith(above))

    def test_every_folder_within_is_one_of_the_rooms(self):
        for folder in (*LEAVES, *ROOMS):
            found = {path.relative_to(REPOSITORY / folder).parts[0] for path in sources(folder)
                     if path.parent != REPOSITORY / folder}
            self.assertEqual(set(ROOMS.get(folder, ())), found)

    def test_no_file_of_the_mirror_or_of_what_it_shares_is_outside_their_folders(self):
        for folder in ("proxy/jobs/mirror", "proxy/jobs/copy"):
            self.assertEqual([], list((REPOSITORY / folder).glob("*.[ch]pp")))

    def test_the_mirror_and_the_switch_include_nothing_of_the_merge(self):
        for path, included in includes("proxy/jobs/mirror", "proxy/jobs/switching"):
            with self.subTest(path=str(path), include=included):
                self.assertFalse(included.startswith("proxy/jobs/merge/"))

    def test_what_mirrors_and_merges_share_names_neither_configuration_type(self):
        for path in sources("proxy/jobs/copy"):
            with self.subTest(path=str(path)):
                self.assertNotRegex(path.read_text(), r"config::(Mirror|Merge)\b")

    def test_no_file_of_the_switch_is_outside_its_folders(self):
        self.assertEqual([], list((REPOSITORY / "proxy/jobs/switching").glob("*.[ch]pp")))

    def test_mirrors_and_merges_include_nothing_of_the_proxys_data_path(self):
        for path, included in includes("proxy/jobs/mirror", "proxy/jobs/merge", "proxy/jobs/copy"):
            with self.subTest(path=str(path), include=included):
                self.assertFalse(included.startswith("proxy/relay/"))

    def test_the_switch_steers_sessions_only_through_the_gate_and_the_client_view_and_sees_only_their_usage(self):
        used = {included for _, included in includes("proxy/jobs/switching")
                if included.startswith("proxy/relay/")}
        allowed = ("gate", "client_view", "client_usage", "client_report", "offset_bounds")
        self.assertEqual({f"proxy/relay/filters/switch/{name}.hpp" for name in allowed}, used)

    def test_the_three_jobs_reach_kafka_only_through_the_client(self):
        for path, included in includes("proxy/jobs", "proxy/checks", "proxy/state/topic", "proxy/app/console"):
            if included.startswith(("proxy/kafka/", "proxy/state/", "boost/asio")):
                with self.subTest(path=str(path), include=included):
                    self.assertTrue(included.startswith(("proxy/kafka/client/", "proxy/state/topic/")))

    def test_no_file_is_outside_the_libraries(self):
        for folder in ("proxy", "proxy/jobs"):
            self.assertEqual([], list((REPOSITORY / folder).glob("*.[ch]pp")))

    def test_the_tests_of_the_relay_compile_nothing_of_the_jobs_or_the_application(self):
        for path, included in includes("tests/proxy/relay"):
            with self.subTest(path=str(path), include=included):
                self.assertNotRegex(included, "proxy/(jobs|app)/")
        commands = subprocess.check_output(["ninja", "-t", "commands", "relay_tests"], cwd=REPOSITORY / "build/release",
                                           text=True)
        self.assertEqual({"relay", "state", "checks", "kafka", "base"}, set(re.findall(r"-o proxy/(\w+)/", commands)))
