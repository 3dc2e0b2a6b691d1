"""Output for the user's shell, on POSIX systems and on Windows: quoted commands and safe encoding."""

from __future__ import annotations

import io
import os
import re
import shlex
import sys
from pathlib import Path

WINDOWS = os.name == "nt"
_PLAIN_WORD = re.compile(r"[\w+=:./-]+")  # needs no quotes in any shell on Windows


def quote(word: str) -> str:
    """Quote a word for this system's shell.

    On Windows, only double quotes work in all of Command Prompt, PowerShell and Git Bash.
    """
    if not WINDOWS:
        return shlex.quote(word)
    return word if _PLAIN_WORD.fullmatch(word) else f'"{word}"'


def quote_path(path: str | os.PathLike[str]) -> str:
    """Quote a path, with forward slashes on Windows, because Git Bash removes backslashes."""
    text = os.fspath(path)
    return quote(text.replace("\\", "/") if WINDOWS else text)


def quote_test(path: str | os.PathLike[str], test: str) -> str:
    """Quote a pytest node ID. PowerShell would read `"path"::test` as an expression."""
    return (
        quote_path(f"{os.fspath(path)}::{test}")
        if WINDOWS
        else f"{quote_path(path)}::{quote(test)}"
    )


def relative_path(path: str | os.PathLike[str]) -> str:
    """Return a path relative to the current directory, or an absolute one if it is on another drive."""
    try:
        return os.path.relpath(path)
    except ValueError:
        return os.path.abspath(path)


def display_path(file: Path) -> Path:
    """Return a path relative to the current directory if it is inside it, and otherwise absolute."""
    absolute = Path(os.path.abspath(file))
    return absolute.relative_to(Path.cwd()) if absolute.is_relative_to(Path.cwd()) else absolute


def escape_unencodable_output() -> None:
    """Keep a character that the output's encoding lacks from raising, as in a pipe on Windows."""
    if isinstance(sys.stdout, io.TextIOWrapper) and (
        sys.stdout.errors == "strict" or sys.stdout.encoding.lower() != "utf-8"
    ):
        sys.stdout.reconfigure(errors="backslashreplace")
