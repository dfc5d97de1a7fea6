"""config/schema.json against the program's parser, and against every example."""

import json
import re
import site
import subprocess
import unittest

from tests.end_to_end import pages
from tests.support.mirrorpid import REPOSITORY, program
from tests.support.process import temporary_directory

site.addsitedir("/usr/lib/python3/dist-packages")  # apt's libraries, if python3 is not the system's
import jsonschema
import yaml

SCHEMA = json.loads((REPOSITORY / "config/schema.json").read_text())
VALIDATOR = jsonschema.Draft201909Validator(SCHEMA)
UNKNOWN = "qqqqqqqq"
# About several keys together, which the schema leaves to `check`.
_COMBINATION = re.compile("go past|cannot stand beside|a file needs|'cluster_id' is missing")


def nodes(schema=SCHEMA, path=()):
    """The path and the schema of each value. 0 stands for an item of a list, and "1" for a key of the user's choice."""
    while "$ref" in schema:
        own = dict(schema)
        schema = SCHEMA["$defs"][own.pop("$ref").split("/")[-1]] | own
    yield path, schema
    children = {**schema.get("properties", {}), 0: schema.get("items"), "1": schema.get("additionalProperties")}
    for key, child in children.items():
        if child:
            yield from nodes(child, (*path, key))


def required_keys(schema):
    """Those of a section's ordinary form, in which no `if` applies."""
    return schema.get("required", []) + (required_keys(schema["else"]) if "else" in schema else [])


def text_with(path, value):
    """A file with nothing but this value, which stands with its key on line 2."""
    text = json.dumps(value)
    for depth, key in enumerate(reversed(path)):
        newline = "" if depth else "\n"
        text = f"[{newline}{text}]" if key == 0 else f'{{{newline}"{key}": {text}}}'
    return text


class Parser(unittest.TestCase):
    file = temporary_directory("schema-") / "m.yaml"

    def problems(self, path, value):
        self.file.write_text(text_with(path, value))
        done = subprocess.run([program(), "check", "--config", self.file], capture_output=True, text=True, timeout=60)
        found = re.findall(rf"m\.yaml:{2 if path else 1}:\d+: (.*)", done.stdout + done.stderr)
        return "\n".join(problem for problem in found if not _COMBINATION.search(problem))

    def assert_both(self, accept, path, value):
        with self.subTest(path=path, value=value):
            errors = VALIDATOR.iter_errors(json.loads(text_with(path, value)))
            problems = self.problems(path, value)
            self.assertEqual(all(tuple(error.path) != path for error in errors), accept, "the schema")
            self.assertEqual(not problems, accept, problems)

    def test_each_section_has_the_parser_s_keys_and_requires_the_same(self):
        sections = [(path, schema) for path, schema in nodes() if "properties" in schema]
        self.assertGreater(len(sections), 15)
        for path, schema in sections:
            with self.subTest(path):
                problems = self.problems(path, {UNKNOWN: 1})
                self.assertCountEqual(re.search("known here: (.*)", problems)[1].split(", "), schema["properties"])
                self.assertCountEqual(re.findall(r"required key '(\w+)'", problems), required_keys(schema))
                self.assertIs(schema["additionalProperties"], False)

    def test_what_an_editor_offers_is_accepted(self):
        for path, schema in nodes():
            for value in schema.get("examples", []):
                self.assert_both(True, path, value)

    def test_each_choice_has_the_parser_s_words_in_either_case(self):
        for path, schema in nodes():
            first = schema.get("anyOf", [{}])[0]
            words = [True, False, "on", "off"] if first == {"type": "boolean"} else first.get("enum", [])
            for word in words:
                self.assert_both(True, path, word)
                self.assert_both(True, path, str(word).upper())
            if words:
                self.assert_both(False, path, UNKNOWN)
            if "enum" in first:
                named = re.search("(?:none of|use) (.*)", self.problems(path, UNKNOWN))[1]
                self.assertEqual(re.split(", | or ", named), list(map(str, words)))

    def test_numbers_have_the_parser_s_bounds(self):
        for path, schema in nodes():
            if "minimum" in schema:
                low, high = schema["minimum"], schema["maximum"]
                for value in (low - 1, low, high, high + 1):
                    self.assert_both(low <= value <= high, path, value)


class Examples(unittest.TestCase):
    def test_the_schema_is_valid(self):
        VALIDATOR.check_schema(SCHEMA)

    def test_each_key_has_a_description_for_the_manual(self):
        bare = [path for path, schema in nodes() if "description" not in schema]
        self.assertEqual([path for path in bare if path[-1] not in (0, "1")], [])

    def test_each_key_of_the_example_is_known_also_if_it_is_commented_out(self):
        example = (REPOSITORY / "config/example.yaml").read_text()
        keys = set(re.findall(r"^ *(?:# *)?(?:- )?([a-z_]+):(?= |$)", example, re.MULTILINE))
        self.assertIn("cluster_id", keys)
        self.assertLessEqual(keys, {key for path, _ in nodes() for key in path})

    def test_every_example_and_released_file_is_valid(self):
        patterns = ("config/*.yaml", "docker/mirrorpid.yaml", "tests/proxy/released/*.yaml")
        texts = [(path, path.read_text()) for pattern in patterns for path in REPOSITORY.glob(pattern)]
        for path in (REPOSITORY / "README.md", *REPOSITORY.glob("docs/*.md")):
            texts += [(path, block) for block in pages.code_blocks(path.read_text(), "yaml")]
            texts += [(path, block) for block in re.findall(r"(?ms)^version: 1\n[^`]*?(?=^E[A-Z]+$)", path.read_text())]
        for path in REPOSITORY.glob("docker/kubernetes/*.yaml"):
            for manifest in filter(None, yaml.safe_load_all(path.read_text())):
                texts += [(path, text) for text in manifest.get("data", {}).values()]
        self.assertGreater(len(texts), 20)
        for path, text in texts:
            document = json.loads(json.dumps(yaml.safe_load(text), default=str))  # editors read a date as text
            document = document.get("config", document)  # of the Helm chart's values
            errors = VALIDATOR.iter_errors(document)
            if "version" not in document:  # a part of a file
                errors = (error for error in errors if error.validator != "required")
            with self.subTest(path.name):
                self.assertEqual([f"{error.json_path}: {error.message}" for error in errors], [])
