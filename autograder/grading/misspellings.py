"""Detection of misspelled assignments, such as `self.commit_idx = n`, which Python accepts silently.

An attribute is reported if the program assigns it and nothing reads it, and the program reads a field
of the same object whose name `is_similar`. An unread attribute alone proves nothing, because a
half-written Raft assigns `match_index` long before it reads it.

Without types, a read of a name on any object counts. The object of `self.name` has the fields that its
class uses, and any other object may have the fields of any class.
"""

from __future__ import annotations

import ast
import functools
import re
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping
from typing import NamedTuple

from autograder.grading.sources import parse

# A program beyond these limits gets no report. The largest reference solution needs under half.
_MAX_CHARACTERS, _MAX_PAIRS = 200_000, 20_000
_MAX_NAME = 60  # characters of a name that is compared
_WORD = re.compile(r"[A-Z]+(?![a-z])|[A-Z]?[^A-Z_]+")
_ATTRIBUTE = re.compile(r"\.(\w+)")
_CONSTRUCTORS = "__init__", "__post_init__"
_ANY_CLASS = ""  # the owner of an attribute of an object other than `self`


class Misspelling(NamedTuple):
    """The first assignment of an attribute that is never read, and the similar name that is read."""

    file: str
    line: int
    name: str
    intended: str


def find_misspellings(
    sources: Mapping[str, str], other_code: Callable[[], str]
) -> Iterator[Misspelling]:
    """Yield each misspelled attribute of a program once.

    Args:
        sources: The text of each file that the student wrote.
        other_code: A function that returns the code that may use the program's attributes, such as
            provided files. It is called only if there is something to report.
    """
    if sum(map(len, sources.values())) > _MAX_CHARACTERS:
        return
    uses = _Uses()
    for file, text in sources.items():
        if (tree := parse(text)) is None:
            return  # this file may read any name
        uses.add(file, tree)
    deliberate = uses.read | uses.declared
    unread = [name for name in uses.first_assignment if name not in deliberate]
    if len(unread) * (len(deliberate) + len(uses.fields)) > _MAX_PAIRS:
        return
    used_elsewhere = functools.cache(lambda: set(_ATTRIBUTE.findall(other_code())))
    for name in unread:
        file, line, owner = uses.first_assignment[name]
        for intended in uses.similar_fields(name, owner):
            # A useless `self._peers = ...` does not mean the `self.peers` that `Node` sets.
            is_inherited = intended not in uses.fields[_ANY_CLASS] and intended in used_elsewhere()
            if not is_inherited and name not in used_elsewhere():
                yield Misspelling(file, line, name, intended)
                break


class _Uses:
    """The ways in which a program uses the names of attributes."""

    def __init__(self) -> None:
        self.first_assignment: dict[str, tuple[str, int, str]] = {}  # the file, line and class
        self.read: set[str] = set()
        self.declared: set[str] = set()  # in a class's body, or as a function
        self.functions: set[str] = set()
        self.bases: set[str] = set()
        self.fields: defaultdict[str, set[str]] = defaultdict(set)  # by class
        self.initialized: defaultdict[str, set[str]] = defaultdict(set)  # by class

    def add(self, file: str, tree: ast.Module) -> None:
        """Record the uses in a file. The walk is a loop, because a tree may be too deep to recurse."""
        stack: list[tuple[ast.AST, str, str]] = [(tree, _ANY_CLASS, "")]
        while stack:
            node, cls, function = stack.pop()
            match node:
                case ast.Name(name, ast.Store()) if cls and not function:
                    for names in self.declared, self.initialized[cls], self.fields[cls]:
                        names.add(name)
                    self.fields[_ANY_CLASS].add(name)
                case ast.Name():
                    continue
                case ast.Attribute():
                    self._add_attribute(file, node, cls, function)
                case ast.Constant(str(text)) if (
                    text.isidentifier()
                ):  # as in `getattr(self, "term")`
                    self.read.add(text)
                case ast.MatchClass():
                    self.read.update(node.kwd_attrs)
                case ast.FunctionDef() | ast.AsyncFunctionDef():
                    function = node.name
                    self.declared.add(function)
                    self.functions.add(function)
                case ast.ClassDef():
                    cls, function = node.name, ""
                    self.bases.update(base.id for base in node.bases if isinstance(base, ast.Name))
            stack += [(child, cls, function) for child in ast.iter_child_nodes(node)][::-1]

    def _add_attribute(self, file: str, node: ast.Attribute, cls: str, function: str) -> None:
        is_self = isinstance(node.value, ast.Name) and node.value.id == "self"
        owner = cls if is_self else _ANY_CLASS
        if owner:
            self.fields[owner].add(node.attr)
        if not isinstance(node.ctx, ast.Store):  # the target of `+=` is a `Store`
            self.read.add(node.attr)
            return
        self.first_assignment.setdefault(node.attr, (file, node.lineno, owner))
        self.fields[_ANY_CLASS].add(node.attr)
        if owner and function in _CONSTRUCTORS:
            self.initialized[owner].add(node.attr)

    def similar_fields(self, name: str, owner: str) -> list[str]:
        """Return the fields of `owner` that are read and that `name` may be a misspelling of."""
        fields = (self.fields[owner] & self.read) - self.functions
        # A class that initializes both `acked` and `asked` means two different fields.
        classes = {cls for cls, names in self.initialized.items() if name in names}
        for cls in classes and classes | self.bases:
            fields -= self.initialized.get(cls, set())
        return sorted(field for field in fields if not field.isupper() and is_similar(name, field))


def is_similar(first: str, second: str) -> bool:
    """Return whether two names differ only in case and underscores, by a typo or by an abbreviation."""
    if max(len(first), len(second)) > _MAX_NAME:
        return False
    words = [[word.lower() for word in _WORD.findall(name)] for name in (first, second)]
    short, long = sorted(map("".join, words), key=len)
    if short == long:
        return True
    if long == f"{short}s" or re.findall(r"\d", short) != re.findall(r"\d", long):
        return False  # `task` and `tasks`, or `phase1_done` and `phase2_done`
    return _is_typo(short, long) or _is_abbreviated(*words)


def _is_typo(short: str, long: str) -> bool:
    """Return whether two adjacent letters are swapped, or one inner letter is added or replaced.

    Another first or last letter usually makes another word: `lock` and `clock`, `sent` and `send`.
    """
    if len(long) < 4:
        return False
    same = next((i for i, letter in enumerate(short) if letter != long[i]), len(short))
    rest, other = short[same:], long[same:]
    if rest == other[1::-1] + other[2:]:
        return True
    return short[:1] == long[0] and short[-1:] == long[-1] and other[1:] in (rest, rest[1:])


def _is_abbreviated(first: list[str], second: list[str]) -> bool:
    """Return whether one of several words is shortened to three or more letters, as `index` to `idx`."""
    if not 1 < len(first) == len(second):
        return False
    different = [pair for pair in zip(first, second, strict=True) if pair[0] != pair[1]]
    short, long = sorted(different[0], key=len)
    letters = iter(long)
    is_shortened = len(short) >= 3 and short[0] == long[0] and all(c in letters for c in short)
    return len(different) == 1 and is_shortened
