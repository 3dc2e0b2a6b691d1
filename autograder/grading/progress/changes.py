"""The difference between two versions of a student's files: the changed functions, and the changed lines.

Functions are compared as syntax trees, so a new comment or a moved function is no change.
"""

from __future__ import annotations

import ast
import difflib
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.base.wording import join_names
from autograder.grading.sources import parse
from autograder.report.states.edits import Edits

Files = Mapping[str, str]  # texts by names such as "raft/log.py"
PASSED_BEFORE = "This test passed before this edit:"
_MAX_NAMES, _QUOTED_ROWS = 6, 6
_OTHER_CODE = "the code outside functions"


class Change(NamedTuple):
    """A function or a constant that differs, such as "Log.vote". `line` is 0 if it was deleted."""

    file: str
    name: str
    line: int


class Edit(NamedTuple):
    """The student's files at an earlier moment, and now.

    Attributes:
        step: The name of the step that first passed at that moment, or "".
        is_regression: Whether the failing test itself passed at that moment. Without this or a step,
            the moment is the student's first run.
    """

    old: Files
    new: Files
    step: str = ""
    is_regression: bool = False

    @property
    def since(self) -> str:
        """The earlier moment in words, such as "since step 2 passed"."""
        if self.is_regression:
            return "since this test passed"
        return f"since step {self.step} passed" if self.step else "since your first run"

    def describe(self) -> str:
        """Return the text of a failure's field `changed`, or "" if no definition has changed."""
        changes = describe_changes(self.old, self.new)
        return changes and f"{self.since}: {changes}"

    def quote(self, rows: int = _QUOTED_ROWS, width: int = MAX_SENTENCE) -> list[str]:
        """Return at most `rows` rows of `diff_lines`, with a line of context if it fits."""
        if len(lines := [*diff_lines(self.old, self.new, 1)]) > rows:
            lines = [*diff_lines(self.old, self.new, 0)]
        if len(lines) > rows:
            lines[rows - 1 :] = [f"… and {len(lines) - rows + 1} more lines"]
        return [line(text, width) for text in lines]

    def fields(self) -> dict[str, str]:
        """Return the fields that the edit adds to a failure."""
        quoted = "\n".join([PASSED_BEFORE, *self.quote()]) if self.is_regression else ""
        return {"edit": quoted, "changed": self.describe()}

    def marks(self) -> Edits:
        """Return the changed lines, for a failure's page and its quoted code."""
        lines = {file: changed_lines(self.old.get(file, ""), new) for file, new in self.new.items()}
        return Edits(self.since.removeprefix("since "), {f: n for f, n in lines.items() if n})


def changed_definitions(old: Files, new: Files) -> list[Change]:
    """Return the definitions that were edited, added or deleted, except in a file that cannot be parsed."""
    changes = []
    for file in (file for file in {**new, **old} if old.get(file) != new.get(file)):
        old_tree, new_tree = parse(old.get(file, "")), parse(new.get(file, ""))
        if old_tree and new_tree:
            before, after = _definitions(old_tree), _definitions(new_tree)
            changes += [
                Change(file, name, nodes[0].lineno)
                for name, nodes in after.items()
                if not _is_same(nodes, before.get(name, []))
            ]
            changes += [Change(file, name, 0) for name in before if name not in after]
    return changes


def describe_changes(old: Files, new: Files) -> str:
    """Name the changed definitions, as in "Log.vote and Log.term in raft/log.py", or return ""."""
    changes = changed_definitions(old, new)
    names: dict[str, list[str]] = {}
    for change in changes[:_MAX_NAMES]:
        names.setdefault(change.file, []).append(
            change.name + ("" if change.line else " (deleted)")
        )
    parts = [f"{join_names(each)} in {file}" for file, each in names.items()]
    parts += [f"{len(changes) - _MAX_NAMES} more"] if changes[_MAX_NAMES:] else []
    return line("; ".join(parts), MAX_SENTENCE)


def diff_lines(old: Files, new: Files, context: int = 3) -> Iterator[str]:
    """Yield each changed place, as in "raft/log.py:12", followed by its lines after "-", "+" or " "."""
    for file in (file for file in {**new, **old} if old.get(file) != new.get(file)):
        if file not in new:
            yield line(f"{file} was deleted", MAX_SENTENCE)
            continue
        before, after = old[file].split("\n") if file in old else [], new[file].split("\n")
        for group in difflib.SequenceMatcher(None, before, after).get_grouped_opcodes(context):
            first = next(start for kind, _, _, start, _ in group if kind != "equal")
            yield line(f"{file}:{first + 1}", MAX_SENTENCE)
            for kind, old_start, old_end, start, end in group:
                marked = [("-", text) for text in before[old_start:old_end] if kind != "equal"]
                marked += [(" " if kind == "equal" else "+", text) for text in after[start:end]]
                yield from (line(f"{mark} {text}", MAX_SENTENCE) for mark, text in marked)


def changed_lines(old: str, new: str) -> list[int]:
    """Return the numbers of the new and edited lines of code, and of the line above each deletion."""
    if old == new:
        return []
    before, after = _code_lines(old), _code_lines(new)
    numbers, changed = [*after], set()
    matcher = difflib.SequenceMatcher(None, [*before.values()], [*after.values()])
    for kind, _, _, start, end in matcher.get_opcodes():
        if kind != "equal":
            changed.update(numbers[start:end] or numbers[:start][-1:])
    return sorted(changed)


def _code_lines(text: str) -> dict[int, str]:
    lines = enumerate(text.split("\n"), 1)
    return {n: each.rstrip() for n, each in lines if each.strip()[:1] not in ("", "#")}


def _definitions(tree: ast.Module) -> dict[str, list[ast.stmt]]:
    """Return the statements that define each name. Imports are left out, because they rarely matter."""
    definitions: dict[str, list[ast.stmt]] = {}
    for name, node in _named_statements(tree.body, ""):
        definitions.setdefault(name, []).append(node)
    return definitions


def _named_statements(body: list[ast.stmt], prefix: str) -> Iterator[tuple[str, ast.stmt]]:
    for node in _without_docstring(body):
        match node:
            case ast.ClassDef(name):
                yield from _named_statements(node.body, f"{prefix}{name}.")
            case ast.FunctionDef(name) | ast.AsyncFunctionDef(name):
                node.body = _without_docstring(node.body)
                yield prefix + name, node
            case ast.Assign([ast.Name(name)]) | ast.AnnAssign(ast.Name(name)):
                yield prefix + name, node
            case ast.Import() | ast.ImportFrom() | ast.Pass():
                pass
            case _:
                yield prefix.removesuffix(".") or _OTHER_CODE, node


def _without_docstring(body: list[ast.stmt]) -> list[ast.stmt]:
    match body:
        case [ast.Expr(ast.Constant(str())), *rest]:
            return rest
    return body


def _is_same(first: list[ast.stmt], second: list[ast.stmt]) -> bool:
    try:
        return [*map(ast.dump, first)] == [*map(ast.dump, second)]
    except (RecursionError, ValueError):  # an extremely long expression or integer
        return False
