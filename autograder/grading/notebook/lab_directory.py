"""The lab's directory in a kernel. The setup cell chooses it for file cells, checks and imports."""

from __future__ import annotations

import os
import shutil
from pathlib import Path

from autograder.base.catalog import BUILT_IN, GIVEN, LABS, Lab, LabError
from autograder.base.own_labs import LAB_FILE, register
from autograder.grading.fingerprints import is_handout_version
from autograder.grading.instructor_tests import check_imports
from autograder.grading.locations import has_labs, lab_at
from autograder.grading.notebook.cell_record import read_record
from autograder.grading.notebook.check_run import CannotCheck
from autograder.grading.notebook.kernel import is_validating

_chosen: Path | None = None


def lab_directory() -> Path:
    """Return the chosen directory, even after `%cd`. If none was chosen, return the current one."""
    return _chosen or Path.cwd()


def require_lab(name: str) -> Lab:
    """Return the named lab, or raise `CannotCheck` if this copy of the course lacks it."""
    if name not in BUILT_IN:
        return _require_own_lab(name)
    if not LABS[name].has_suite:
        raise CannotCheck(f"the tests of lab {name} are not included in this copy of the course.")
    return LABS[name]


def _require_own_lab(name: str) -> Lab:
    """Register an instructor's lab from the student's copy, which is in or below this directory."""
    for directory in (lab_directory(), lab_directory() / str(name)):
        try:
            if (directory / LAB_FILE).is_file() and (lab := register(directory)).name == name:
                check_imports(lab)
                return lab
        except LabError as error:
            raise CannotCheck(str(error)) from None
    raise CannotCheck(
        f"there is no lab {name!r}: the labs are {', '.join(LABS)}. If your instructor wrote it, "
        "keep this notebook with all the files that it came with."
    )


def choose_directory(lab: Lab) -> None:
    """Find or create a lab's directory, and make it the working directory."""
    global _chosen
    start = lab_directory()
    directory = _root_near(start, lab) / lab.name
    try:
        if not (lab_at(directory) or (is_validating() and directory.is_dir())):
            _add_missing_files(directory.parent, lab)
        os.chdir(directory)
    except OSError as error:
        raise CannotCheck(
            f"cannot create {error.filename}: {error.strerror}. Move the notebook to another directory."
        ) from None
    _chosen = directory
    if directory != start:
        print(f"Cells, checks and imports use the files in {directory}.")
        if not any(directory.glob("*.ipynb")):
            print("To follow this notebook's links to those files, move it into that directory.")
        for stray in (start / Path(file).name for file in lab.files):
            if stray.is_file() and not lab_at(start):
                print(f"{stray} is not used. If it has your work, move it into that directory.")


def find_solution_directory(folder: Path, lab: Lab) -> Path:
    """Return the solution directory to test from `folder`, or raise `CannotCheck`."""
    root = _root_near(folder, lab)
    # Released notebooks choose no directory, so their cells write into the current one.
    is_lab = folder.name in LABS
    is_astray = not is_lab and any(read_record(folder / Path(f).name).written for f in lab.files)
    if is_astray or not (root / lab.name).is_dir():
        raise CannotCheck(
            f"{folder} is not the directory of lab {lab.name}. Run these lines, and then your "
            f'files\' cells again:\nfrom autograder.notebook import open_lab\nopen_lab("{lab.name}")'
        )
    return root


def _root_near(folder: Path, lab: Lab) -> Path:
    if folder.name == lab.name or lab_at(folder):
        return folder.parent
    is_root = folder.name == "labs" or has_labs(folder) or any(folder.glob(f"{lab.name}/*.ipynb"))
    return folder if is_root else folder / "labs"


def _add_missing_files(root: Path, lab: Lab) -> None:
    """Copy a lab's handout, stubs and provided files, and into a new `root` also the guides."""
    guides = [] if root.exists() else GIVEN.glob("*.md")
    for source in (*guides, lab.given_dir / "README.md", *lab.given_dir.rglob("*.py")):
        file = source.relative_to(lab.given_dir.parent).as_posix()
        # In a handout or a clone, the student may have worked in `GIVEN`.
        is_work = file in lab.files and not is_handout_version(source.read_text("utf-8", "replace"))
        if not is_work and not os.path.lexists(root / file):
            (root / file).parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(source, root / file)
