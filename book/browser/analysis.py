"""Completions, signatures and syntax errors for the editor, found without running the reader's code.

This module has a worker of its own. A call to Jedi cannot be interrupted, can take seconds and leaves
large syntax trees on the heap, so it would slow down the tests if it shared their worker.
"""

from __future__ import annotations

import ast
import builtins
import functools
import importlib
import inspect
import json
import re
import shutil
import sys
import tempfile
import warnings
from collections.abc import Callable, Mapping
from importlib.machinery import PathFinder
from keyword import iskeyword
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from jedi import Script
    from jedi.api.classes import BaseSignature, Completion, Name

LABS = Path(__file__).resolve().parents[2] / "labs"
MAX_OVERLOADS = 3


def answer(request: str, send: Callable[[str, str], None]) -> None:
    """Send the "answer" to a request from `analysis.js`. Both are JSON, and a failure is null."""
    arguments = json.loads(request)
    query = arguments.pop("query")
    result: object
    try:
        with warnings.catch_warnings(action="ignore"):
            if query == "syntax_error":
                result = syntax_error(**arguments)
            else:
                result = getattr(Cursor(_project(), **arguments.pop("cursor")), query)(**arguments)
    except Exception:  # Jedi fails on some unfinished code, and the compiler on very deep nesting
        result = None
    send("answer", json.dumps(result))


def syntax_error(source: str) -> dict[str, Any] | None:
    """Return the first syntax error's message, its line, and its range of characters in that line."""
    source = source.removeprefix("\ufeff")  # a file may start with a byte order mark
    tree = None
    try:
        tree = ast.parse(source)
        compile(tree, "<editor>", "exec", dont_inherit=True)
    except SyntaxError as error:
        lines = source.split("\n")
        line = min(error.lineno or 1, len(lines))
        text = lines[line - 1].encode()
        start = max((error.offset or 0) - 1, 0)
        end = (error.end_offset or 0) - 1 if error.end_lineno == line else len(text)
        if tree:  # the parser counts characters, but the compiler counts bytes
            start, end = (len(text[:offset].decode(errors="ignore")) for offset in (start, end))
        return {"message": error.msg, "line": line, "start": start, "end": max(start, end)}
    return None


class Project:
    """A directory in which the reader's files lie beside the provided ones, as imports expect."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self._files: Mapping[str, str] = {}
        for lab in LABS.iterdir():
            if lab.is_dir() and lab.name != "node":
                shutil.copytree(lab, root / lab.name)

    def update(self, files: Mapping[str, str]) -> None:
        """Write only the files that have changed, so that Jedi need not parse the others again."""
        for name in self._files.keys() - files.keys():
            (self.root / name).unlink(missing_ok=True)
        for name, text in files.items() - self._files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text, encoding="utf-8")
        if files.keys() != self._files.keys():
            importlib.invalidate_caches()
        self._files = files

    def script(self, file: str) -> Script:
        """Parse one of the reader's files."""
        import jedi  # slow, and syntax errors do not need it
        import parso.cache

        jedi.settings.dynamic_params = False  # do not guess a parameter's type from its callers
        # Parso has no option to turn off its disk cache, which would not outlive the worker.
        parso.cache._save_to_file_system = lambda *args, **kwargs: None
        paths = [str(self.root), *filter(None, sys.path)]
        return jedi.Script(
            self._files[file],
            path=self.root / file,
            project=jedi.Project(self.root, sys_path=paths, smart_sys_path=False),
            environment=jedi.InterpreterEnvironment(),
        )


@functools.cache
def _project() -> Project:
    return Project(Path(tempfile.mkdtemp()))


class Cursor:
    """The position between the texts `before` and `after` in one of the reader's files."""

    def __init__(
        self, project: Project, files: Mapping[str, str], file: str, before: str, after: str
    ) -> None:
        project.update({**files, file: before + after})
        self._root = project.root
        self._script = project.script(file)
        *above, text = before.split("\n")
        self._line, self._column = len(above) + 1, len(text)
        self._before_word = re.sub(r"\w+$", "", text)

    def completions(self) -> list[str]:
        """List the names that are valid at the cursor. The editor narrows them down by prefix."""
        owner = self._owner()
        if module := _standard_module(owner):
            return [name for name in getattr(module, "__all__", dir(module)) if name[0] != "_"]
        found = self._script.complete(self._line, self._column)
        return [each.name for each in found if self._is_visible(each) and self._exists(each, owner)]

    def documentation(self, name: str) -> dict[str, str] | None:
        """Return the signature or definition of the completion `name`, and its docstring."""
        if module := _standard_module(self._owner()):
            return _inspect(name, getattr(module, name))
        for each in self._script.complete(self._line, self._column):
            if each.name == name and each.type != "keyword":
                definition = each.description if each.type == "statement" else ""
                return {
                    "signature": _format_overloads(each.get_signatures()) or definition,
                    "docstring": each.docstring(raw=True, fast=False),
                }
        return None

    def signature(self) -> str:
        """Return the signature of the call around the cursor, or an empty string."""
        return _format_overloads(self._script.get_signatures(self._line, self._column))

    def _owner(self) -> Name | None:
        """Infer the object whose attribute is being typed, after a dot or in a `from` import."""
        match = re.match(r".*\w(?=\.$)|\s*from [\w.]+(?= import )", self._before_word)
        return next(iter(self._script.infer(self._line, match.end())), None) if match else None

    def _is_visible(self, completion: Completion) -> bool:
        if not completion.name.startswith("_"):
            return True
        path = completion.module_path
        return not completion.name.endswith("__") and bool(path) and self._root in path.parents

    def _exists(self, completion: Completion, owner: Name | None) -> bool:
        """Reject the names that only Jedi's stubs, or its model of enums, have."""
        name = completion.name
        if self._before_word.strip() in ("import", "from"):
            paths = [str(self._root), *sys.path]
            return name in sys.builtin_module_names or bool(PathFinder.find_spec(name, paths))
        if completion.module_name == "builtins" and completion.full_name == f"builtins.{name}":
            return iskeyword(name) or (not owner and hasattr(builtins, name))
        return not (owner and owner.type == "class" and completion.module_name == "enum")


def _standard_module(name: Name | None) -> ModuleType | None:
    """Import a standard module. That is faster than Jedi, whose stubs also cover other platforms."""
    if name and name.type == "module" and name.module_name.split(".")[0] in sys.stdlib_module_names:
        return importlib.import_module(name.module_name)
    return None


def _inspect(name: str, value: object) -> dict[str, str] | None:
    if not callable(value):
        return None
    try:
        signature = f"{name}{inspect.signature(value)}"
    except ValueError:  # some functions that are written in C have none
        signature = ""
    return {"signature": signature, "docstring": inspect.getdoc(value) or ""}


def _format_overloads(signatures: list[BaseSignature]) -> str:
    return "\n".join(each.to_string() for each in signatures[:MAX_OVERLOADS])
