"""Work that started from a released handout, whose stubs differ from the current ones.

`released_labs.tar.xz` has the Python files and notebooks of each release's `labs/`.
"""

from __future__ import annotations

import json
import tarfile
from pathlib import Path

import nbformat
import pytest

from autograder.base.catalog import GIVEN, LABS, Lab
from autograder.course.distribution.carry_over import carry_over
from autograder.course.lms.merging import solved_files
from autograder.course.submission_files import collect
from autograder.grading.notebook import file_cells, file_sync
from tests.course.submission_files.helpers import write

Files = dict[str, bytes]
WORK = b"WORK = True\n"


def _read_handouts() -> dict[tuple[str, str], Files]:
    """Return each lab directory's files, by release and lab."""
    handouts: dict[tuple[str, str], Files] = {}
    with tarfile.open(Path(__file__).with_name("released_labs.tar.xz")) as archive:
        for member in archive:
            release, _, lab, name = member.name.split("/", 3)
            file = archive.extractfile(member)
            assert file is not None
            handouts.setdefault((release, lab), {})[name] = file.read()
    return handouts


HANDOUTS = _read_handouts()
pytestmark = pytest.mark.parametrize(
    ("lab", "old"),
    [pytest.param(LABS[key[1]], files, id="-".join(key)) for key, files in HANDOUTS.items()],
)


def stubs(lab: Lab, files: Files) -> Files:
    return {Path(file).name: files[Path(file).name] for file in lab.files}


def current(lab: Lab) -> Files:
    names = [*(Path(file).name for file in lab.files), f"{lab.name}.ipynb"]
    return {name: (GIVEN / lab.name / name).read_bytes() for name in names}


def notebook(lab: Lab, files: Files, work: bytes = b"") -> Files:
    """Return the handout's notebook, with `work` appended to each file cell."""
    name = f"{lab.name}.ipynb"
    parsed = json.loads(files[name])
    for cell in parsed["cells"]:
        if cell["id"].startswith("file-"):
            cell["source"] += ["\n", work.decode()]
    return {name: json.dumps(parsed).encode()}


def with_work(files: Files) -> Files:
    return {name: text + WORK for name, text in files.items()}


def has_work(directory: Path, lab: Lab) -> bool:
    files = collect(directory, lab).files
    return all(files[file].rstrip().endswith(WORK.rstrip()) for file in lab.files)


def test_old_stubs_do_not_win_over_edited_cells(lab: Lab, old: Files, tmp_path: Path) -> None:
    write(tmp_path, old | notebook(lab, old, WORK))
    assert has_work(tmp_path, lab)


def test_old_cells_do_not_conflict_with_edited_files(lab: Lab, old: Files, tmp_path: Path) -> None:
    write(tmp_path, old | with_work(stubs(lab, old)))
    assert has_work(tmp_path, lab)
    assert not any("both edited" in warning for warning in collect(tmp_path, lab).warnings)


@pytest.mark.parametrize("copy", ["{} (1).py", "new/{}.py", "my_{}.py"])
def test_old_stubs_do_not_win_over_an_edited_copy(
    lab: Lab, old: Files, copy: str, tmp_path: Path
) -> None:
    edited = with_work(stubs(lab, old))
    write(tmp_path, old | {copy.format(Path(name).stem): text for name, text in edited.items()})
    assert has_work(tmp_path, lab)


@pytest.mark.parametrize("newline", [b"\n", b"\r\n"])
def test_an_untouched_handout_is_not_reported_as_edited(
    lab: Lab, old: Files, newline: bytes, tmp_path: Path
) -> None:
    files = old | notebook(lab, current(lab))
    write(tmp_path, {name: text.replace(b"\n", newline) for name, text in files.items()})
    warnings = collect(tmp_path, lab).warnings
    assert [text for text in warnings if "edited" in text or "provided" in text] == []
    assert solved_files(tmp_path, lab) == {}


def test_edited_provided_files_are_still_reported(lab: Lab, old: Files, tmp_path: Path) -> None:
    modules = {name: text for name, text in old.items() if name.endswith(".py") and "/" not in name}
    write(tmp_path, with_work(modules))
    reported = {text.split()[0] for text in collect(tmp_path, lab).warnings if "provided" in text}
    assert reported == modules.keys() - stubs(lab, old).keys()


@pytest.mark.parametrize("old_part", ["notebook", "files"])
def test_file_sync_recognizes_stubs_of_another_version(
    lab: Lab, old: Files, old_part: str, tmp_path: Path
) -> None:
    cells, files = (old, current(lab)) if old_part == "notebook" else (current(lab), old)
    write(tmp_path, stubs(lab, files) | notebook(lab, cells, WORK))
    warnings = list(file_sync.sync_warnings(tmp_path, lab))
    assert ["edited but not run" in text for text in warnings] == [True] * len(lab.files)
    saved = file_sync.read_saved_notebook(tmp_path, lab)
    for file in lab.files:
        path = tmp_path / Path(file).name
        for text in (cells[path.name], cells[path.name] + WORK):
            action = file_cells.choose_action(path, file, text.decode(), saved)
            assert action is file_cells.WriteAction.WRITE
        path.write_bytes(files[path.name] + WORK)
        action = file_cells.choose_action(path, file, files[path.name].decode(), saved)
        assert action is file_cells.WriteAction.KEEP_FILE


def test_the_new_notebook_gets_the_code_and_added_cells(lab, old, tmp_path):
    name, folder = f"{lab.name}.ipynb", tmp_path / lab.name
    new = current(lab)[name]
    for untouched in (current(lab), old):
        write(folder, untouched)
        assert carry_over(folder, lab, new) is None
    used = json.loads(notebook(lab, old, WORK)[name])
    used["cells"][:0] = map(nbformat.v4.new_code_cell, ["print(1)", "%%writefile mine.py\nA = 1"])
    write(folder, {name: json.dumps(used).encode()})
    before, carried = collect(folder, lab).files, carry_over(folder, lab, new)
    write(folder, {name: carried})
    assert collect(folder, lab).files == before
    assert b"%%writefile" not in carried
    nbformat.validate(parsed := json.loads(carried))
    assert len(parsed["cells"]) == len(json.loads(new)["cells"]) + 2
