"""The files with the pages and figures of failed tests, which are named `<lab>.<test>.html` or `.svg`."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from autograder.base.verdict import LabVerdict
from autograder.report.page import tests_to_illustrate


def save_file(folder: Path, lab: str, test: str, text: str, suffix: str = "html") -> Path:
    """Write one diagram file, creating the directory if needed, and return its path."""
    folder.mkdir(parents=True, exist_ok=True)
    path = folder / f"{lab}.{test}.{suffix}"
    path.write_text(text, encoding="utf-8", errors="replace")
    return path


def figures_in(folder: Path) -> Mapping[tuple[str, str], str]:
    """Return the HTML fragments that `diagram_files.save_figure` wrote, by lab and test."""
    return _read_files(folder, "html")


def drawings_in(folder: Path) -> Mapping[tuple[str, str], str]:
    """Return the self-contained SVGs that `diagram_files.save_figure` wrote, by lab and test."""
    return _read_files(folder, "svg")


def prune_figures(folder: Path, lab: LabVerdict, pattern: str = "*") -> None:
    """Delete the matching diagram files, except the HTML fragments that `tests_to_illustrate` selects."""
    drawn = {path.stem.partition(".")[2] for path in folder.glob("*.html")}
    needed = {f"{lab.lab}.{test.name}.html" for test in tests_to_illustrate(lab.reported, drawn)}
    for path in list(folder.glob(pattern)):
        if path.name not in needed:
            path.unlink()


def _read_files(directory: Path, suffix: str) -> Mapping[tuple[str, str], str]:
    contents = {}
    for path in directory.glob(f"*.{suffix}"):
        lab, _, test = path.stem.partition(".")
        contents[lab, test] = path.read_text(encoding="utf-8")
    return contents
