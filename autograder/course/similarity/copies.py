"""Groups of submissions whose code is equal apart from names, comments and formatting."""

from __future__ import annotations

import functools
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from autograder.course.similarity.canonical import digest, parse
from autograder.grading.source_text import handout_text

MIN_STATEMENTS = 5  # code that adds fewer statements to its stub is not compared
_ALL_FILES = ""  # in place of a file name
_Key = tuple[str, bytes]  # a file name and a digest


@dataclass(frozen=True)
class Copies:
    """Authors with equal code.

    Attributes:
        files: The files that are equal, or an empty list if the whole submissions are.
        statements: The number of statements that this code adds to the stubs.
    """

    authors: tuple[str, ...]
    files: list[str]
    statements: int


class CopyFinder:
    """An index of the digests of each submission and of each of its files.

    Attributes:
        unparsed: The files that are not valid Python, as `author: file`. They are not compared.
    """

    def __init__(self) -> None:
        self.unparsed: list[str] = []
        self._authors: dict[_Key, list[str]] = defaultdict(list)
        self._sizes: dict[_Key, int] = {}
        self._stub_statements = functools.cache(_stub_statements)

    def add(self, author: str, files: Mapping[str, bytes]) -> None:
        """Index the files that an author has edited."""
        parsed = {file: parse(files[file]) for file in sorted(files)}
        self.unparsed += [f"{author}: {file}" for file, module in parsed.items() if module is None]
        modules = {file: module for file, module in parsed.items() if module is not None}
        sizes = {f: (m.statements - self._stub_statements(f)).total() for f, m in modules.items()}
        for file, module in modules.items():
            self._index(author, (file, digest([module])), sizes[file])
        if len(modules) == len(files):
            whole = digest([module for file, module in modules.items() if sizes[file]])
            self._index(author, (_ALL_FILES, whole), sum(sizes.values()))

    def _index(self, author: str, key: _Key, size: int) -> None:
        if size >= MIN_STATEMENTS:
            self._authors[key].append(author)
            self._sizes[key] = size

    def groups(self) -> list[Copies]:
        """Return the groups of two or more authors, starting with the most equal code."""
        return sorted(self._groups(), key=lambda group: (-group.statements, group.authors))

    def _groups(self) -> Iterator[Copies]:
        shared: dict[tuple[str, ...], dict[str, int]] = defaultdict(dict)
        for key, authors in self._authors.items():
            if len(authors) > 1:
                shared[tuple(authors)][key[0]] = self._sizes[key]
        for members, sizes in shared.items():
            if _ALL_FILES in sizes:
                yield Copies(members, [], sizes[_ALL_FILES])
            else:
                yield Copies(members, sorted(sizes), sum(sizes.values()))


def _stub_statements(file: str) -> Counter[object]:
    stub = parse(handout_text(file))
    return stub.statements if stub else Counter()
