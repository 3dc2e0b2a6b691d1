"""Drafts: added labs that are built outside the course, and installed once they have been checked."""

from __future__ import annotations

import os
import re
import shutil
import tempfile
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

import msgspec

from autograder.base.atomic_files import TEMP_PREFIX, replace_file
from autograder.base.catalog import Lab, LabError
from autograder.base.own_labs import (
    ADDED_DIR,
    HIDDEN_DIR,
    LAB_FILE,
    ORIGIN_FILE,
    LabRecord,
    read_lab,
    read_record,
    register,
)
from autograder.base.shell import display_path
from autograder.course.authoring.notebook import build_notebook
from autograder.course.authoring.source import HANDOUT, Source, check_name, read_source
from autograder.course.authoring.targets import Target
from autograder.course.distribution.update import LAB_MANIFEST
from autograder.course.files import make_private, private_directory
from autograder.course.settings.lab_origin import LabOrigin, describe_source, find_source
from autograder.course.settings.suites import check_own_lab
from autograder.grading.fingerprints import fingerprint
from autograder.grading.instructor_tests import check_imports


class Draft(NamedTuple):
    """A lab in its added form, with the directory, files and state of its source."""

    lab: Lab
    directory: Path
    source: Source
    origin: LabOrigin


def build_draft(directory: Path, course: Target, scratch: Path) -> Draft:
    """Build the added form of a source in `scratch`, and register it."""
    check_name(name := Path(os.path.abspath(directory)).name)
    added, staged = course.root / ADDED_DIR / name, scratch / name
    if staged.exists():
        raise LabError(f"Two of these labs are named {name}.")
    source, origin = read_source(directory), describe_source(directory, course.root)
    _check_places(directory, added, course.place_of(name))
    written = read_lab(directory)
    files = tuple(file for file in written.files if Path(file).name in source.written)
    if not files:
        raise LabError(f"No test uses a file with a solution.{source.advice_on_unused()}")
    written = replace(written, files=files)
    check_imports(written)
    check_own_lab(written)
    earlier = read_record(added).fingerprints if added.exists() else {}
    record = msgspec.json.encode(_record(written, source, earlier))
    for file, data in {**source.stubbed, LAB_FILE: msgspec.json.format(record) + b"\n"}.items():
        replace_file(staged / file, data)
    lab = register(staged)
    check_imports(lab)  # a test may have imported something from a solution's region
    replace_file(staged / f"{lab.name}.ipynb", build_notebook(lab))
    return Draft(lab, directory, source, origin)


def _record(lab: Lab, source: Source, earlier: Mapping[str, list[str]]) -> LabRecord:
    fingerprints = dict(earlier)
    for name, data in source.stubbed.items():
        if name.endswith(".py") and "/" not in name and data.strip():
            file = f"{lab.name}/{name}"
            fingerprints[file] = sorted({*earlier.get(file, ()), fingerprint(data.decode())})
    heading = re.search(r"^# (.+)", source.written[HANDOUT].decode(), re.MULTILINE)
    title = heading[1].strip() if heading else lab.name
    return LabRecord(lab.name, title, lab.files, lab.modules, fingerprints)


def _check_places(source: Path, added: Path, copy: Path) -> None:
    """Raise `LabError` if the lab's name is taken. `copy` is the place of the students' version."""
    for place in (added, copy):
        if source.resolve().is_relative_to(place.resolve()):
            raise LabError(
                f"{display_path(place)} is the place for a generated copy without the solution. "
                f"Move your lab out of {display_path(place.parent)}."
            )
        is_ours = (place / LAB_FILE).is_file() or (place / LAB_MANIFEST).is_file()
        if any(place.glob("[!.]*")) and not is_ours:
            raise LabError(f"The name {added.name} is taken by {display_path(place)}.")
    if (earlier := find_source(added)) and earlier[0] != source.resolve():
        raise LabError(
            f"The name {added.name} is taken by the lab in {display_path(earlier[0])}. To replace "
            "that lab, move its directory away first."
        )


def install(draft: Draft, course: Path) -> None:
    """Replace a course's added lab as a whole, so that grading never sees half of a version."""
    added = course / ADDED_DIR / draft.lab.name
    private_directory(added.parent)
    make_private(draft.directory / HIDDEN_DIR)
    with tempfile.TemporaryDirectory(prefix=TEMP_PREFIX, dir=added.parent) as directory:
        new = shutil.copytree(draft.lab.given_dir, Path(directory, "new"))
        (new / ORIGIN_FILE).write_bytes(msgspec.json.encode(draft.origin) + b"\n")
        if added.exists():
            added.rename(Path(directory, "old"))
        new.rename(added)
    register(added)
