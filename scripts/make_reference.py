#!/usr/bin/env python3
"""Rewrites the manual's tables of keys, commands, options and metrics, and the runbook, from their sources.

    scripts/make_reference.py build/release/mirrorpid

Each such part follows a comment `<!-- generated: KIND ARGUMENT... -->`. Its sources are plain text, so add links and
bold type in the page: they are kept while the description has their words. A table of metrics also keeps its first
column, which selects the metrics.
"""

import difflib
import json
import re
import site
import sys
import textwrap
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
site.addsitedir("/usr/lib/python3/dist-packages")  # apt's libraries, if python3 is not the system's
import yaml

from scripts.package.describe import describe

Schema = Mapping[str, Any]
Row = tuple[str, ...]  # its last cell is the description

REPOSITORY = Path(__file__).resolve().parents[1]
PAGES = [REPOSITORY / f"docs/{name}.md" for name in ("configuration", "commands", "monitoring", "runbook")]
SCHEMA: Schema = json.loads((REPOSITORY / "config/schema.json").read_text())
ALERT_GROUPS = yaml.safe_load((REPOSITORY / "docker/monitoring/alerts.yaml").read_text())["groups"]
# The files that define metrics, and what they put before each name.
METRIC_PREFIXES = {
    "proxy/app/admin/metrics.cpp": ("mirrorpid_", "mirrorpid_state_"),
    "proxy/app/admin/traffic_metrics.cpp": ("",),
    "proxy/app/job_metrics/copy_metrics.cpp": ("mirrorpid_merge_", "mirrorpid_mirror_"),
    "proxy/app/job_metrics/switch_metrics.cpp": ("mirrorpid_switch_",),
    "proxy/relay/session/counters.hpp": ("mirrorpid_",),
}
# A part is a table, or the sections up to the next `##`.
PART = re.compile(r"(<!-- generated: (.*) -->\n\n)((?:\|.*\n)+|### (?s:.*?)\n(?=\n## |\Z))")
MARKUP = re.compile(r"\[([^][]+)\]\([^)]+\)|\*\*(.+?)\*\*")


def plain(markdown: str) -> str:
    return MARKUP.sub(lambda found: plain(found[1] or found[2]), markdown)


def with_markup(text: str, earlier: Iterable[str]) -> str:
    """Gives a description the links and bold type of the most similar one that the page had."""
    by_text = {plain(one): one for one in earlier}
    if text in by_text:
        return by_text[text]
    for similar in difflib.get_close_matches(text, by_text, n=1):
        for found in MARKUP.finditer(by_text[similar]):
            text = text.replace(plain(found[0]), found[0], 1)
    return text


def codes(names: Iterable[str]) -> str:
    return ", ".join(f"`{name}`" for name in names).replace("|", r"\|")


def table(heading: Row, rows: Iterable[Row], old: str) -> str:
    earlier = re.findall(r"(?m)^.*\| (.+) \|$", old)
    lines = [" | ".join(("", *row[:-1], with_markup(row[-1], earlier), "")).strip() for row in (heading, *rows)]
    lines.insert(1, "|---" * len(heading) + "|")
    return "".join(line.replace("|  |", "| |") + "\n" for line in lines)


def keys(schema: Schema, path: str = "", is_required: bool = False) -> Iterator[tuple[str, bool, str]]:
    """The path of each described key, whether it is required, and its description."""
    while "$ref" in schema:
        own = dict(schema)
        schema = SCHEMA["$defs"][own.pop("$ref").split("/")[-1]] | own
    if path and "description" in schema:
        yield path, is_required, schema["description"]
    for name, child in schema.get("properties", {}).items():
        yield from keys(child, f"{path}.{name}".lstrip("."), name in schema.get("else", schema).get("required", []))
    for suffix, child in (("[]", schema.get("items")), (".N", schema.get("additionalProperties"))):
        if child:
            yield from keys(child, path + suffix)


def key_rows(sections: Sequence[str]) -> Iterator[Row]:
    """A key that shares its description with an earlier key only refers to that one's section."""
    origins: dict[str, str] = {}
    repeated: dict[str, list[str]] = {}
    for path, is_required, description in keys(SCHEMA):
        origin = origins.setdefault(description, path)
        if re.split(r"[.[]", path)[0] not in sections:
            continue
        if origin == path:
            meaning, _, default = description.partition(" Default: ")
            yield f"`{path}`", "required" if is_required else default.removesuffix("."), meaning
        else:
            repeated.setdefault(origin.rpartition(".")[0], []).append(path)
    yield from ((codes(paths), "", f"As under `{section}`.") for section, paths in repeated.items())


def command_rows(commands: Sequence[Any]) -> Iterator[Row]:
    """Leaves out the program itself, and the commands that only hold subcommands."""
    return ((f"`{one.name}`", one.text) for one in commands if not one.usages[0].endswith("SUBCOMMAND [OPTIONS]"))


def option_rows(commands: Sequence[Any]) -> Iterator[Row]:
    """Lists each option once for all the commands that describe it alike, and the most widely shared ones first."""
    users: dict[tuple[str, str], list[str]] = {}
    for command in commands:
        for option in command.options:
            if option.names[-1] not in ("--help", "--version", "--format"):
                usage = f"{', '.join(option.names)} {option.value}".strip()
                users.setdefault((usage, option.text), []).append(command.name)
    groups: dict[tuple[str, ...], dict[str, list[str]]] = {}
    for (usage, text), names in users.items():
        key = usage.split()[0].removeprefix("--").replace("-", "_")
        is_key = all(name in ("merge", "mirror") and key in SCHEMA["$defs"][name]["properties"] for name in names)
        groups.setdefault(tuple(names), {}).setdefault("As the job's keys" if is_key else text, []).append(usage)
    for group in sorted(groups, key=len, reverse=True):
        for index, (text, usages) in enumerate(groups[group].items()):
            yield "" if index else codes(group), codes(usages), re.sub(r"--[a-z-]+", r"`\g<0>`", text)


def metric_rows(old: str) -> Iterator[Row]:
    """In the source, a metric's name is followed by its help, which ends with a full stop."""
    helps: dict[str, str] = {}
    for file, prefixes in METRIC_PREFIXES.items():
        source = re.sub(r'"\n +"', "", (REPOSITORY / file).read_text())  # joins the pieces of a string literal
        for name, text in re.findall(r'"(\w+)",\s+"([^"]+\.)"', source):
            helps |= {prefix + name + suffix: text for prefix in prefixes for suffix in ("", "_total")}
    for cell in re.findall(r"(?m)^\| (`.*?`) \|", old):
        (text,) = {helps[name] for name in re.findall(r"\w+", cell)}
        yield cell, text


def alert_sections(group: str, old: str) -> str:
    earlier = [" ".join(paragraph.split()) for paragraph in old.split("\n\n")]
    (rules,) = (one["rules"] for one in ALERT_GROUPS if one["name"] == group)
    paragraphs = []
    for rule in rules:
        paragraphs.append(f"### {rule['alert']}")
        for text in rule["annotations"]["description"].removesuffix(" Reason: {{ $labels.reason }}").splitlines():
            marked = with_markup(text, earlier)
            paragraphs.append(textwrap.fill(marked, 120, break_long_words=False, break_on_hyphens=False))
    return "\n\n".join(paragraphs) + "\n"


def generate(page: str, program: Path) -> str:
    def part(found: re.Match[str]) -> str:
        old = found[3]
        match found[2].split():
            case ["keys", *sections]:
                return table(("key", "default", "meaning"), key_rows(sections), old)
            case ["commands"]:
                return table(("command", "purpose"), command_rows(describe(program)), old)
            case ["options"]:
                return table(("commands", "option", "meaning"), option_rows(describe(program)), old)
            case ["metrics"]:
                return table(("metric", "meaning"), metric_rows(old), old)
            case ["alerts", group]:
                return alert_sections(group, old)
        raise ValueError(f"unknown kind of generated part: {found[2]}")

    return PART.sub(lambda found: found[1] + part(found), page)


if __name__ == "__main__":
    if len(sys.argv) != 2 or not Path(sys.argv[1]).is_file():
        sys.exit(__doc__)
    for path in PAGES:
        path.write_text(generate(path.read_text(), Path(sys.argv[1]).resolve()))
