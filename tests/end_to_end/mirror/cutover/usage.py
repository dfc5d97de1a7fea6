"""The manual's commands, the prompt, --dry-run, JSON and --config."""

import json
import re
import shlex

from tests.end_to_end import admin
from tests.end_to_end.mirror.cutover.suite import scenario
from tests.support import mirrorpid


@scenario()
def the_commands_of_the_manual_run_in_order(drill):
    page = (mirrorpid.REPOSITORY / "docs" / "failover.md").read_text().replace("\\\n", "")
    commands = [shlex.split(line, comments=True) for line in re.findall(r"(?m)^ {4}mirrorpid (.*)", page)]
    drill.assertLessEqual({"mirror", "status", "promote", "failover", "reverse"}, {words[0] for words in commands})
    file = drill.directory / "diverged.jsonl"
    local = {"kafka-a:9092": drill.a.servers, "kafka-b:9092": drill.b.servers, "diverged.jsonl": file}
    local |= {"orders": drill.topic, ".*": f"{drill.topic}.*"}  # other scenarios' groups have ACLs that differ
    drill.create()
    for name, *options in commands:
        if name == "failover":
            lost = drill.source.produce(drill.topic, [(b"lost", b"")])
        elif name != "status" and "--commit" not in options:
            drill.write()
        options += ["--destination-config", drill.properties("mirror")]
        if "--from" in options:
            options += ["--source-config", drill.properties("promoter")]
        drill.finish(drill.spawn(mirrorpid.program(), name, *(local.get(word, word) for word in options)))
        if name in ("promote", "failover") and {"--dry-run", "--prepare"}.isdisjoint(options):
            drill.assert_failed_over()
            drill.assert_not_recopied()
            drill.turn()
    drill.assertEqual(json.loads(file.read_text())["offset"], lost)
    for site in (drill.a, drill.b):
        drill.assert_complete(site)


@scenario(long=True)
def the_reverse_command_that_a_dry_run_suggests_works_as_printed(drill):
    drill.mirrored()
    drill.call("promote")
    drill.turn()
    report = drill.call("mirror", "--dry-run", exit_code=3).text()
    words = shlex.split(re.search(r"`mirrorpid (reverse --from [^`]*)`", report)[1])
    drill.finish(drill.spawn(mirrorpid.program(), *words, "--yes"))
    drill.assert_mirroring()


@scenario()
def commands_show_their_plan_and_ask(drill):
    def answer(name, text, exit_code):
        command = drill.spawn("bash", "-c", 'exec "$@" < <(printf %s "$0")', text, *drill.words(name, *accepted))
        drill.assertIn("plan:", drill.finish(command, exit_code).output())
        drill.assertIn("[y/N]", command.log())

    drill.mirrored()
    for name, state in (("promote", "promoted"), ("reverse", "mirroring"), ("failover", "promoted")):
        accepted = ["--accept", "source_responds"] if name == "failover" else []
        if name == "reverse":
            drill.turn()
        if name == "failover":
            drill.once()
        with drill.unchanged():
            drill.assertRegex(drill.call(name, "--dry-run").output(), "(?s)plan:.*Nothing was changed")
            answer(name, "n\n", 1)
            answer(name, "", 1)
        answer(name, "y\n", 0)
        drill.assertEqual(drill.destination.state(drill.topic), state)
        with drill.unchanged():
            drill.assertIn("nothing to do", drill.call(name).output())


@scenario()
def commands_take_a_configuration_file_and_print_json(drill):
    def call(name, *options):
        words = [name, "--config", file, "--mirror", "standby", "--format", "json", *options]
        command = drill.finish(drill.spawn(mirrorpid.program(), *words))
        for line in command.log().splitlines():
            drill.assertIsInstance(json.loads(line), dict)
        return command.json()

    file = drill.file({"name": "other", "topics": ["other"]}, {"group": drill.mirror_group, "accept": ["group_active"]})
    drill.mirrored()
    drill.assertTrue(call("status")["ready"])
    drill.write()
    admin.subscribe(drill.a, drill.group, drill.topic, [0, 1])
    with drill.unchanged():
        drill.assertEqual(call("failover", "--dry-run", "--accept", "source_responds")["result"], "planned")
        (topic,) = call("promote", "--dry-run")["topics"]
        drill.assertEqual([row["lag"] for row in topic["partitions"]], [5, 5])
    report = call("promote", "--yes")
    drill.assertEqual((report["result"], report["active_groups"]), ("done", [drill.group]))
    drill.assertEqual([row["end_offset"] for row in report["topics"][0]["partitions"]], drill.a.ends(drill.topic))
    drill.assertGreater(report["writes_blocked_ms"], 0)
    drill.assert_promoted(has_acl=True)
    drill.assertEqual([call("reverse", "--yes")["result"] for _ in range(2)], ["done", "unchanged"])
    drill.assertEqual(drill.a.state(drill.topic), "mirroring")


@scenario(long=True)
def a_single_run_with_fewer_options_does_not_narrow_a_promotion(drill):
    drill.source_user = "mirror"
    drill.mirror_options.append("--acls")
    drill.mirrored()
    drill.finish(drill.spawn(*drill.words("mirror", "--once", "--groups", f"{drill.topic}-other")))
    drill.a.admit_application(drill.topic)
    drill.write()
    drill.call("promote")
    drill.assert_promoted()
