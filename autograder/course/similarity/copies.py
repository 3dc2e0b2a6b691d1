"""Groups of submissions whose code is equal apart from names, comments and formatting."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from autograder.course.similarity.canonical import added_statements, digest, parse
from autograder.grading.source_text import handout_text

MIN_STATEMENTS = 5  # code that adds fewer statements to its stub is not compared
_ALL_FILES = ""  # in place of a file name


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
        self._authors: dict[tuple[str, str], list[str]] = defaultdict(list)  # by file and digest
        self._sizes: dict[tuple[str, str], int] = {}

    def add(self, author: str, files: Mapping[str, bytes]) -> None:
        """Index the files that an author has edited."""
        parsed = {file: parse(files[file]) for file in sorted(files)}
        self.unparsed += [f"{author}: {file}" for file, tree in parsed.items() if tree is None]
        trees = {file: tree for file, tree in parsed.items() if tree is not None}
        sizes = {f: added_statements(tree, parse(handout_text(f))) for f, tree in trees.items()}
        for file, tree in trees.items():
            self._index(author, (file, digest([tree])), sizes[file])
        if len(trees) == len(files):
            whole = digest([tree for file, tree in trees.items() if sizes[file]])
            self._index(author, (_ALL_FILES, whole), sum(sizes.values()))

    def _index(self, author: str, key: tuple[str, str], size: int) -> None:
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
