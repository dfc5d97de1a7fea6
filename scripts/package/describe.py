#!/usr/bin/env python3
"""The man page and the completions of bash, zsh and fish, made of what `mirrorpid --help` says.

    scripts/package/describe.py PROGRAM FOLDER
"""

import dataclasses
import pathlib
import re
import subprocess
import sys


@dataclasses.dataclass
class Option:
    names: list  # the long one last
    value: str  # what stands for its value; "" where it takes none
    choices: list
    text: str

    @property
    def takes_file(self):
        return self.value.startswith("FILE")


@dataclasses.dataclass
class Command:
    words: tuple  # ("state", "list"); () is the program itself
    text: str
    options: list
    arguments: list  # (name, description) of the positional ones
    usages: list
    examples: list
    commands: list

    @property
    def name(self):
        return " ".join(self.words)


def help_of(program, words):
    command = [program, *words, "--help"]
    return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=True).stdout


def entries(text):
    """(section, name, description) of each indented entry; a long name has its description on the next line."""
    section, found = "", []
    for line in text.splitlines():
        if re.fullmatch(r"\w+:", line):
            section = line[:-1].lower()
        elif match := re.match(r" {2,4}(\S.*?)(?: {2,}(.*))?$", line):
            found.append([section, match[1], match[2] or ""])
        elif line.startswith("    ") and found:
            found[-1][2] = f"{found[-1][2]} {line.strip()}".strip()
    return found


def option_of(entry, text):
    names, _, value = entry.partition(" ")
    choices = [word for word in value.split("|") if not word.isupper()] if "|" in value else []
    return Option(names.split(","), value, choices, text)


def describe(program, words=()):
    """The command and all below it."""
    text = help_of(program, words)
    found = entries(text)
    options = [option_of(name, about) for section, name, about in found if section == "options"]
    arguments = [(name, about) for section, name, about in found if section == "arguments"]
    usages, examples, below = (
        [name for section, name, _ in found if section == wanted] for wanted in ("usage", "examples", "subcommands")
    )
    commands = [command for name in below for command in describe(program, (*words, name))]
    return [Command(words, text.splitlines()[0], options, arguments, usages, examples, below), *commands]


# --- The man page ---


def roff(text):
    text = text.replace("\\", r"\e").replace("-", r"\-").replace("'", r"\(aq")
    return re.sub(r"^(\.)", r"\\&\1", text)


def man_page(commands, version):
    page = [
        f'.TH MIRRORPID 1 "" "mirrorpid {version}" "User Commands"',
        ".SH NAME",
        rf"mirrorpid \- {roff(commands[0].text)}",
        ".SH SYNOPSIS",
    ]
    for command in commands:
        if command.commands:
            continue
        for usage in command.usages:
            page += [roff(usage), ".br"]
    page += [
        ".SH DESCRIPTION",
        "mirrorpid copies topics to another cluster with the same records at the same offsets, and is a proxy that",
        "gives each producer whose batches are mirrored an id of its own.",
        "Data goes to standard output, notes and the log go to standard error.",
    ]
    for command in commands:
        page += [f".SH {command.name.upper()}" if command.words else ".SH OPTIONS"]
        page += [roff(command.text[0].upper() + command.text[1:].rstrip(".") + ".")] if command.words else []
        for name, text in command.arguments:
            page += [".TP", name, roff(text)]
        for option in command.options:
            if command.words and "--help" in option.names:
                continue
            names = ", ".join(rf"\fB{roff(name)}\fR" for name in option.names)
            page += [".TP", f"{names} {roff(option.value)}".strip(), roff(option.text)]
        page += [".PP", "Examples:", ".RS", ".nf", *map(roff, command.examples), ".fi", ".RE"]
    page += [
        ".SH FILES",
        ".TP",
        "/etc/mirrorpid/mirrorpid.yaml",
        "The service's configuration. It is not installed: start from /etc/mirrorpid/example.yaml.",
        ".TP",
        "/etc/mirrorpid/environment",
        "NAME=VALUE lines for ${NAME} in that file; the service manager reads it, so only root needs access.",
        ".SH EXIT STATUS",
        ".TP", "0", "success",
        ".TP", "1", "failed while running",
        ".TP", "2", "the command line or the configuration is wrong",
        ".TP", "3", "the command ran, and found differences, problems or topics that are not ready",
    ]  # fmt: skip
    return "\n".join(page) + "\n"


# --- Completions ---


def options_with_values(commands):
    """Each option that takes a value, once: the same name takes the same everywhere."""
    return {name: option for command in commands for option in command.options if option.value for name in option.names}


def bash(commands):
    valued = options_with_values(commands)
    files = [name for name, option in valued.items() if option.takes_file]
    lines = [
        "# bash completion of mirrorpid",
        "_mirrorpid() {",
        '  local current=${COMP_WORDS[COMP_CWORD]} previous=${COMP_WORDS[COMP_CWORD - 1]} command="" words="" word',
        "  COMPREPLY=()",
        "  # bash splits --name=value into three words.",
        '  if [[ $current == = ]]; then current=""; elif [[ $previous == = ]]; then previous=${COMP_WORDS[COMP_CWORD - 2]}; fi',
        "  case $previous in",
        f"    {'|'.join(files)})",
        "      compopt -o filenames",
        '      mapfile -t COMPREPLY < <(compgen -f -- "$current")',
        "      return ;;",
    ]
    for name, option in valued.items():
        if option.choices:
            choices = " ".join(option.choices)
            lines += [f'    {name}) mapfile -t COMPREPLY < <(compgen -W "{choices}" -- "$current"); return ;;']
    others = [name for name, option in valued.items() if not option.choices and not option.takes_file]
    lines += [
        f"    {'|'.join(others)}) return ;;",
        "  esac",
        '  for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do',
        '    case "$command $word" in',
    ]
    for command in commands[1:]:
        above = " ".join(command.words[:-1])
        lines += [f'      "{above} {command.words[-1]}") command="{command.name}" ;;']
    lines += ["    esac", "  done", "  case $command in"]
    for command in commands:
        words = " ".join([*command.commands, *(option.names[-1] for option in command.options)])
        lines += [f'    "{command.name}") words="{words}" ;;']
    lines += [
        "  esac",
        '  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")',
        "}",
        "complete -F _mirrorpid mirrorpid",
    ]
    return "\n".join(lines) + "\n"


def in_quotes(text):
    return "'" + text.replace("'", r"'\''") + "'"


def zsh(commands):
    def arguments(command):
        for option in command.options:
            text = re.sub(r"([\[\]:\\])", r"\\\1", option.text)
            value = ""
            if option.choices:
                value = f":value:({' '.join(option.choices)})"
            elif option.value:
                value = ":file:_files" if option.takes_file else ":value: "
            for name in option.names:
                equals = "=" if value and name.startswith("--") else ""  # allows --name=value too
                yield in_quotes(f"{name}{equals}[{text}]{value}")

    lines = ["#compdef mirrorpid", "# zsh completion of mirrorpid", "_mirrorpid_below() {"]
    lines += ["  local state line curcontext=$curcontext", "  case $1 in"]
    for command in commands:
        lines += [f"    {in_quotes(command.name)})"]
        # An empty list of matches. With no action at all, zsh shows a message and completes no option.
        more = [in_quotes("*:argument:()")] if command.arguments else []
        if command.commands:
            more = [in_quotes(f"1:command:({' '.join(command.commands)})"), in_quotes("*:: :->below")]
        lines += ["      _arguments -C " + " ".join([*arguments(command), *more])]
        if command.commands:
            above = command.name and command.name + " "
            lines += [f'      if [[ $state == below ]]; then _mirrorpid_below "{above}$words[1]"; fi']
        lines += ["      ;;"]
    lines += ["  esac", "}", '_mirrorpid_below ""']
    return "\n".join(lines) + "\n"


def fish(commands):
    lines = ["# fish completion of mirrorpid", "complete -c mirrorpid -f"]
    texts = {command.words: command.text for command in commands}
    for command in commands:
        seen = [f"__fish_seen_subcommand_from {word}" for word in command.words]
        where = "; and ".join(seen) or "__fish_use_subcommand"
        for name in command.commands:
            lines += [f"complete -c mirrorpid -n {in_quotes(where)} -a {name} -d {in_quotes(texts[(*command.words, name)])}"]
        for option in command.options:
            names = " ".join(f"-l {name[2:]}" if name.startswith("--") else f"-s {name[1:]}" for name in option.names)
            value = f" -x -a {in_quotes(' '.join(option.choices))}" if option.choices else ""
            if option.value and not option.choices:
                value = " -r -F" if option.takes_file else " -x"
            lines += [f"complete -c mirrorpid -n {in_quotes(where)} {names}{value} -d {in_quotes(option.text)}"]
    return "\n".join(lines) + "\n"


def main(program, folder):
    version = subprocess.run([program, "version"], capture_output=True, text=True, check=True).stdout.split()[-1]
    commands = describe(program)
    folder = pathlib.Path(folder)
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "mirrorpid.1").write_text(man_page(commands, version))
    (folder / "mirrorpid.bash").write_text(bash(commands))
    (folder / "_mirrorpid").write_text(zsh(commands))
    (folder / "mirrorpid.fish").write_text(fish(commands))


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*sys.argv[1:])
