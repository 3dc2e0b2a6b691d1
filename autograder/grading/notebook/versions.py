"""Comparison of a file's text with its cell's, and the mark on a cell that was loaded from its file."""

from __future__ import annotations

import re

from autograder.grading.fingerprints import fingerprint

# IPython empties these lines before a magic receives its cell, but the saved notebook keeps them.
_BLANK_LINE = re.compile(r"^[ \t]+$", re.MULTILINE)
_ORIGIN_COMMENT = "# loaded from version "
_ORIGIN = re.compile(rf".*{_ORIGIN_COMMENT}(\w+)")


def version_of(text: str) -> str:
    """Return a short hash that is the same for a cell and for the file that it writes."""
    return fingerprint(_BLANK_LINE.sub("", text))[:12]


def same_text(one: str, other: str | None) -> bool:
    """Return whether two texts are equal, ignoring whitespace at the end and on blank lines."""
    return other is not None and version_of(one) == version_of(other)


def origin_comment(text: str) -> str:
    """Return the comment for the first line of a cell into which a file's `text` is loaded.

    A front end may ignore the request to replace a cell. The comment proves that it did not.
    """
    return _ORIGIN_COMMENT + version_of(text)


def origin_of(source: str) -> str:
    """Return the version that the first line's `origin_comment` names, or ""."""
    match = _ORIGIN.match(source)
    return match[1] if match else ""
