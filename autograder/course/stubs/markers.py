"""Parsing of the `# BEGIN SOLUTION` and `# END SOLUTION` markers, and this package's errors."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from difflib import get_close_matches


class StubsError(Exception):
    """The stubs cannot be generated. The message gives the reason."""


class MarkerError(StubsError):
    """An error in a solution file, with its file name and line number."""

    def __init__(self, filename: str, line: int, sentence: str) -> None:
        super().__init__(f"{filename}:{line}: {sentence}")
        self.filename = filename
        self.line = line
        self.sentence = sentence


class RegionError(Exception):
    """An error at a line. The caller that knows the file name converts it to a `MarkerError`."""

    def __init__(self, line: int, sentence: str) -> None:
        super().__init__(sentence)
        self.line = line
        self.sentence = sentence


@dataclass(frozen=True)
class Region:
    """A pair of markers. `begin` and `end` are their line numbers, counted from 1.

    Only a region that opens with `# BEGIN SOLUTION AND INTERFACE` may hide public names.
    """

    begin: int
    end: int
    indent: str
    hint: str
    hides_interface: bool


def find_regions(lines: Sequence[str]) -> Iterator[Region]:
    """Yield the regions in order. Raise `RegionError` for a misspelled or unpaired marker."""
    begin, opened = 0, None
    for line, marker in _markers(lines):
        if not marker["end"]:
            if opened:
                raise RegionError(line, f"this region is nested in the region from line {begin}.")
            begin, opened = line, marker
        elif not opened:
            raise RegionError(line, "this marker has no matching BEGIN SOLUTION.")
        elif marker["indent"] != opened["indent"]:
            raise RegionError(line, f"indent this marker like the matching one in line {begin}.")
        else:
            hint, hides_interface = opened["hint"] or "", bool(opened["interface"])
            yield Region(begin, line, opened["indent"], hint, hides_interface)
            opened = None
    if opened:
        raise RegionError(begin, "this marker has no matching END SOLUTION.")


_MARKER = re.compile(
    r"(?P<indent>\s*)# (?:BEGIN SOLUTION(?P<interface> AND INTERFACE)?(?:: (?P<hint>\S.*))?"
    r"|(?P<end>END SOLUTION))"
)
_HELP = (
    "this resembles a marker; write `# BEGIN SOLUTION`, `# BEGIN SOLUTION: a hint` or "
    "`# END SOLUTION`, alone on its line."
)


def _markers(lines: Sequence[str]) -> Iterator[tuple[int, re.Match[str]]]:
    for number, line in enumerate(lines, start=1):
        if marker := _MARKER.fullmatch(line.rstrip()):
            yield number, marker
        elif any(map(_resembles_marker, line.split("#")[1:])):
            raise RegionError(number, _HELP)


def _resembles_marker(comment: str) -> bool:
    """Return whether a comment starts with words close to "begin solution" or "end solution"."""
    words = re.findall("[a-z]+", comment.lower())[:3]
    separate_words = _like(words, "begin", "end") and _like(words, "solution")
    return separate_words or _like(words, "beginsolution", "endsolution", cutoff=0.9)


def _like(words: Sequence[str], *keywords: str, cutoff: float = 0.75) -> bool:
    return any(get_close_matches(word, keywords, cutoff=cutoff) for word in words)
