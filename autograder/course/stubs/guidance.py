"""How much of each step's solution a lab's files give away.

A step has a goal, an *approach* (a recipe for it) and hints, of which the last is an *outline*. An
instructor can leave out the outlines, or the approaches too. The *mode* only moves the approaches, so a
student can change it at any time.

This works on the generated files, because an installed package has no book to generate them from. In a
notebook, a comment marks each of the two places that a step's approach can have:

    <!-- approach 3A.2: guided -->      in the step's text
    <!-- approach 3A.2: design -->      above its hints
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from typing import Any

import msgspec

from autograder.base.atomic_files import replace_file
from autograder.base.catalog import BUILT_IN
from autograder.base.steps import MODES, STEPS_FILE, Mode, Step, encode_steps
from autograder.course.stubs.markers import StubsError
from autograder.grading.handout_rules import HINTS_FILE

APPROACH_TITLES: Mapping[Mode, str] = {"guided": "Approach", "design": "Hint: the approach"}
OUTLINE_TITLE = "Hint: an outline"
DESIGN_TITLE = "After you pass"  # the heading above the design notes, and once their fold's title
NOTES_TITLE = "Notes on our design"
MODES_TITLE = "Guided, or design it yourself"  # of a fold in a notebook, and a section in a README


def _head(*titles: str) -> str:
    return rf"<details(?: open)?>(?=\s*<summary>(?:{'|'.join(titles)})</summary>)"


def _fold(*titles: str) -> str:
    return rf"{_head(*titles)}(?s:.*?)</details>"


_APPROACH = _fold(*APPROACH_TITLES.values())
_PLACE = re.compile(rf"<!-- approach (?P<step>\S+): (?P<mode>\w+) -->(?P<fold>\n{_APPROACH})?")
_APPROACHES = re.compile(rf"\s*(?:{_PLACE.pattern}|{_APPROACH}|{_fold(MODES_TITLE)})")
_MODES_SECTION = re.compile(rf"(?ms)^## {MODES_TITLE}$.*?(?=^## )".encode())
_OUTLINES = re.compile(
    rf"\s*(?:#+ {DESIGN_TITLE}\s*)?{_fold(OUTLINE_TITLE, DESIGN_TITLE, NOTES_TITLE)}"
)


class Guidance(msgspec.Struct, frozen=True):
    """The help that students get with each step.

    Attributes:
        outlines: Whether the hints include the outline, and the lab its design notes.
        approaches: Whether the steps have approaches. Without them they have no outlines either,
            because an outline gives away more.
        mode: "guided" shows the approach with its step, and "design" folds it as the first hint.
    """

    outlines: bool = True
    approaches: bool = True
    mode: Mode = "guided"

    def for_course(self, outlines: bool, approaches: bool, mode: Mode | None) -> Guidance:
        """Apply a course's settings to an edition's. A course cannot restore what its edition omits."""
        return Guidance(
            self.outlines and outlines, self.approaches and approaches, mode or self.mode
        )

    def apply(self, files: Mapping[Path, bytes]) -> dict[Path, bytes]:
        """Return the same files, with this guidance in the notebooks, hints and steps among them."""
        if not self.approaches:
            files = without_approaches(files)
        return with_mode(files if self.outlines else without_outlines(files), self.mode)


def read_edition(project: Path) -> Guidance:
    """Return the settings in a clone's `_config.yml`, or raise `StubsError` if one is invalid."""
    file = project / "_config.yml"
    if not file.is_file():
        return Guidance()
    from autograder.course.stubs.myst import load_yaml  # students don't install PyYAML

    config = (load_yaml(file.read_text(encoding="utf-8")).get("sphinx") or {}).get("config") or {}
    return edition_guidance(config)


def edition_guidance(config: Mapping[str, Any]) -> Guidance:
    """Return the guidance in the Sphinx settings of `_config.yml`, or raise `StubsError`."""
    values = {}
    for name, default in msgspec.structs.asdict(Guidance()).items():
        values[name] = value = config.get(f"book_{name}", default)
        if not (value in MODES if name == "mode" else isinstance(value, bool)):
            valid = " or ".join(MODES) if name == "mode" else "true or false, without quotes"
            raise StubsError(f"book_{name} in _config.yml is {value!r}, but must be {valid}.")
    return Guidance(**values)


def guidance_in(directories: Iterable[Path]) -> Guidance:
    """Return the mode of the first of these lab directories that has one, and whether it has approaches.

    The default applies if their lists of steps are missing, damaged or older than the modes.
    """
    for directory in directories:
        try:
            steps = msgspec.json.decode((directory / STEPS_FILE).read_bytes(), type=list[Step])
        except (OSError, ValueError):
            continue
        for step in steps:
            if step.mode is None:
                return Guidance(approaches=False)
            if step.approach:
                return Guidance(mode=step.mode)
    return Guidance()


def installed_guidance() -> Guidance:
    """Return the mode of the installed edition, and whether it has approaches."""
    return guidance_in(lab.given_dir for lab in BUILT_IN.values())


def has_approaches(notebook: bytes) -> bool:
    """Return whether a notebook has a step with an approach, in either mode."""
    return _PLACE.search(notebook.decode(errors="replace")) is not None


def place_for_approach(step: str, mode: Mode) -> str:
    """Return the comment that a step's approach follows in a notebook with this mode."""
    return f"<!-- approach {step}: {mode} -->"


def with_mode(files: Mapping[Path, bytes], mode: Mode) -> dict[Path, bytes]:
    """Return the same files, with the notebooks, hints and steps among them in a mode.

    This is reversible, and keeps everything that a student has added to a notebook.
    """

    def switch(path: Path, data: bytes) -> bytes:
        if path.name == STEPS_FILE:
            return _steps_in_mode(data, mode)
        return _edit(path, data, lambda texts: _switch(texts, mode))

    return {path: switch(path, data) for path, data in files.items()}


def without_outlines(files: Mapping[Path, bytes]) -> dict[Path, bytes]:
    """Return the same files, with no outlines or design notes in the notebooks and hints files."""
    return {path: _remove(_OUTLINES, path, data) for path, data in files.items()}


def without_approaches(files: Mapping[Path, bytes]) -> dict[Path, bytes]:
    """Return the same files, without approaches, outlines or an explanation of the modes."""

    def strip(path: Path, data: bytes) -> bytes:
        if path.name == STEPS_FILE:
            return _steps_in_mode(data, None)
        if path.name == "README.md":
            return _MODES_SECTION.sub(b"", data)
        return _remove(_APPROACHES, path, data)

    return {path: strip(path, data) for path, data in without_outlines(files).items()}


def rewrite_in(directory: Path, change: Callable[[dict[Path, bytes]], dict[Path, bytes]]) -> None:
    """Apply a function such as `Guidance.apply` to the notebooks, hints and steps under a directory."""
    names = ("*.ipynb", HINTS_FILE, STEPS_FILE)
    paths = (path for name in names for path in directory.rglob(name))
    files = {path: path.read_bytes() for path in paths if path.is_file() and not path.is_symlink()}
    for path, data in change(files).items():
        if data != files.get(path):
            replace_file(path, data)  # nbgrader's copies may be read-only


def encode_notebook(notebook: Mapping[str, Any]) -> bytes:
    """Serialize a notebook as Jupyter does, so that saving it changes nothing."""
    return (json.dumps(notebook, indent=1, sort_keys=True, ensure_ascii=False) + "\n").encode()


def _switch(texts: list[str], mode: Mode) -> list[str]:
    """Move each approach to the mode's place, if it has one, and open or close the folds."""
    places = [place for text in texts for place in _PLACE.finditer(text)]
    moved: dict[str, str] = {}
    for step in {place["step"] for place in places}:
        own = [place for place in places if place["step"] == step]
        if sorted(place["mode"] for place in own) == sorted(MODES):  # a student may delete a cell
            moved[step] = "".join(place["fold"] or "" for place in own)

    def move(place: re.Match[str]) -> str:
        if place["step"] not in moved:
            return place[0]
        fold = moved[place["step"]] if place["mode"] == mode else ""
        return place[0].removesuffix(place["fold"] or "") + fold

    tag = "<details open>" if mode == "guided" else "<details>"
    titles = "|".join(APPROACH_TITLES.values())

    def restyle(text: str) -> str:
        text = re.sub(_head(titles, NOTES_TITLE), tag, text)
        return re.sub(f"(?<=<summary>)(?:{titles})(?=</summary>)", APPROACH_TITLES[mode], text)

    return [restyle(_PLACE.sub(move, text)) for text in texts]


def _remove(pattern: re.Pattern[str], path: Path, data: bytes) -> bytes:
    return _edit(path, data, lambda texts: [pattern.sub("", text) for text in texts])


def _steps_in_mode(data: bytes, mode: Mode | None) -> bytes:
    """Set `Step.mode` in a list of steps, which may have the fields of another version."""
    try:
        steps = msgspec.json.decode(data, type=list[dict[str, Any]])
    except (ValueError, RecursionError):
        return data
    changed = [step for step in steps if "approach" in step and step.get("mode", "guided") != mode]
    for step in changed:
        step["mode"] = mode
        if mode is None:
            del step["approach"]
        elif mode == "guided":  # the generated list omits defaults
            del step["mode"]
    return encode_steps(steps) if changed else data


def _edit(path: Path, data: bytes, change: Callable[[list[str]], list[str]]) -> bytes:
    """Change the text of a hints file, or of a notebook's Markdown cells. Other files stay as they are."""
    if path.name == HINTS_FILE:
        [text] = change([data.decode(errors="surrogateescape")])
        return text.encode(errors="surrogateescape")
    if path.suffix != ".ipynb":
        return data
    try:
        notebook = json.loads(data)
        cells = [cell for cell in notebook["cells"] if cell["cell_type"] == "markdown"]
        old = ["".join(cell["source"]) for cell in cells]
        if (new := change(old)) == old:
            return data
        for cell, before, after in zip(cells, old, new, strict=True):
            if after != before:
                cell["source"] = after.lstrip("\n").splitlines(keepends=True)
                if not after.strip():
                    notebook["cells"].remove(cell)
        return encode_notebook(notebook)
    except (
        ValueError,
        LookupError,
        TypeError,
        RecursionError,
    ):  # a student's notebook may be damaged
        return data
