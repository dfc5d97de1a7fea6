"""What the repository's Python files import and mention. Every path is relative to the repository."""

import ast
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path, PurePosixPath
from typing import Self

REPOSITORY = Path(__file__).resolve().parents[2]


@dataclass(frozen=True)
class Source:
    imports: frozenset[str] = frozenset()  # the paths that its imports would have, whether or not they exist
    names: frozenset[str] = frozenset()  # of the variables and attributes that it uses
    strings: frozenset[str] = frozenset()  # without docstrings

    @classmethod
    def parse(cls, path: str, text: str) -> Self:
        nodes = list(ast.walk(ast.parse(text, path)))
        docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
        constants = (node.value for node in nodes if isinstance(node, ast.Constant) and node not in docstrings)
        variables = {node.id for node in nodes if isinstance(node, ast.Name)}
        return cls(
            imports=frozenset(file for node in nodes for name in _imported(path, node) for file in _files_of(name)),
            names=frozenset(variables | {node.attr for node in nodes if isinstance(node, ast.Attribute)}),
            strings=frozenset(value for value in constants if isinstance(value, str)),
        )


type Sources = Mapping[str, Source]


def _imported(path: str, node: ast.AST) -> list[str]:
    """Dotted names. In `from a import b`, b can be a module."""
    if isinstance(node, ast.Import):
        return [alias.name for alias in node.names]
    if isinstance(node, ast.ImportFrom):
        package = PurePosixPath(path).parts[: -node.level] if node.level else ()
        return [".".join(filter(None, (*package, node.module, alias.name))) for alias in node.names]
    return []


def _files_of(name: str) -> Iterator[str]:
    parts = name.split(".")
    for count in range(1, len(parts) + 1):
        folder = "/".join(parts[:count])
        yield from (f"{folder}.py", f"{folder}/__init__.py")


def used_by(module: str, sources: Sources) -> set[str]:
    """The module, and the files that it imports, directly or not."""
    found, pending = {module}, [module]
    while pending:
        new = {path for path in sources[pending.pop()].imports if path in sources} - found
        found |= new
        pending += new
    return found


def read_sources() -> Sources:
    """Raises SyntaxError for a file that Python cannot read."""
    files = (file for folder in ("tests", "scripts") for file in (REPOSITORY / folder).rglob("*.py"))
    paths = sorted(str(file.relative_to(REPOSITORY)) for file in files)
    return {path: Source.parse(path, (REPOSITORY / path).read_text()) for path in paths}
