"""What actionlint cannot check in the workflows: that they install what the tests need, and when they publish."""

import re
import unittest

import yaml

from tests.scripts.test_parts import parts
from tests.support.mirrorpid import REPOSITORY

WORKFLOWS = REPOSITORY / ".github/workflows"


def jobs(name):
    return yaml.safe_load((WORKFLOWS / name).read_text())["jobs"]


def inputs_of(action):
    (step,) = (step for step in jobs("run.yml")["run"]["steps"] if step.get("uses", "").startswith(f"{action}@"))
    return step["with"]


class Workflows(unittest.TestCase):
    def test_go_has_the_version_of_the_clients_module(self):
        module = (REPOSITORY / "tests/end_to_end/clients/go/go.mod").read_text()
        self.assertEqual([inputs_of("actions/setup-go")["go-version"]], re.findall(r"(?m)^go (\d+\.\d+)", module))

    def test_the_packages_are_those_that_the_chart_s_tests_require(self):
        required = re.findall(r'require\("([^"]+)"', (REPOSITORY / "tests/scripts/test_chart.py").read_text())
        self.assertCountEqual(inputs_of("mamba-org/setup-micromamba")["create-args"].split(), required)

    def test_only_a_pushed_tag_starts_a_job_with_secrets_or_the_permission_to_write(self):
        privileged = {
            name: job.get("if")
            for name, job in jobs("release.yml").items()
            if "permissions" in job or "secrets" in str(job)
        }
        self.assertEqual(privileged, {"publish": "github.event_name == 'push'"})

    def test_the_nightly_workflow_runs_every_part(self):
        self.assertEqual(jobs("nightly.yml")["parts"]["strategy"]["matrix"]["part"], parts())

    def test_every_action_is_pinned_to_a_commit(self):
        actions = re.findall(r"uses: (\w.*)", "".join(path.read_text() for path in WORKFLOWS.glob("*.yml")))
        self.assertTrue(actions)
        for action in actions:
            self.assertRegex(action, r"@[0-9a-f]{40}  # v[\d.]+$")
