"""Files that were edited outside the notebook, and cells that were edited but not run."""

from __future__ import annotations

import errno
import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from autograder.base.catalog import GIVEN, LABS, REPOSITORY
from autograder.course.submission_files import collect
from autograder.grading.notebook import cell_record, file_cells, file_sync
from autograder.grading.notebook.conflict import FileConflict
from autograder.grading.notebook.versions import origin_comment
from tests.course.nbgrader.courses import QUICK, TEST
from tests.warm import UNUSED, run_module

LAB = LABS["lock"]
STUB = (GIVEN / "lock" / "lock.py").read_text(encoding="utf-8")
MINE, YOURS = STUB + "MINE = 1\n", STUB + "YOURS = 1\n"


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Create a student's directory with the unedited notebook and stub."""
    place = tmp_path / "lock"
    place.mkdir()
    (place / "lock.ipynb").write_bytes((GIVEN / "lock" / "lock.ipynb").read_bytes())
    (place / "lock.py").write_text(STUB, encoding="utf-8")
    monkeypatch.chdir(place)
    return place


def save_cell(folder: Path, text: str, header: str = "%%labfile lock.py\n", **fields) -> None:
    """Save the notebook with this text in the file's cell, as Jupyter would."""
    notebook = json.loads((folder / "lock.ipynb").read_bytes())
    (cell,) = (each for each in notebook["cells"] if each["id"] == "file-lock")
    cell.update(fields, source=(header + text).removesuffix("\n"))
    (folder / "lock.ipynb").write_text(json.dumps(notebook), encoding="utf-8")


def run_cell(text: str, name: str = "lock.py") -> None:
    file_cells.labfile(name, text)


def on_disk(folder: Path) -> str:
    return (folder / "lock.py").read_text(encoding="utf-8")


# --- warnings -------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("file", "cell", "word"),
    [
        (STUB, STUB, None),
        (MINE, STUB, None),
        (MINE, MINE, None),
        (MINE.replace("\n", "\r\n"), MINE + "\n\n", None),
        (STUB, MINE, "not run"),
        (YOURS, MINE, "both edited"),
    ],
)
def test_an_edited_cell_that_differs_from_its_file_is_reported(
    folder: Path, file: str, cell: str, word: str | None
) -> None:
    (folder / "lock.py").write_bytes(file.encode())
    save_cell(folder, cell)
    warnings = list(file_sync.sync_warnings(folder, LAB))
    assert len(warnings) == (word is not None)
    assert word is None or word in warnings[0]


def test_a_cell_that_was_run_but_not_saved_is_not_reported(folder: Path) -> None:
    save_cell(folder, MINE)
    run_cell(YOURS)
    assert list(file_sync.sync_warnings(folder, LAB)) == []
    (folder / "lock.py").write_text(YOURS + "LATER = 1\n")
    assert len(list(file_sync.sync_warnings(folder, LAB))) == 1


@pytest.mark.parametrize("content", [None, b'{"cells": []}'])
def test_a_missing_or_empty_notebook_causes_no_warnings(
    folder: Path, content: bytes | None
) -> None:
    (folder / "lock.ipynb").unlink()
    if content is not None:
        (folder / "lock.ipynb").write_bytes(content)
    (folder / "lock.py").write_text(MINE)
    assert list(file_sync.sync_warnings(folder, LAB)) == []


@pytest.mark.parametrize(
    ("content", "size", "cause"),
    [
        (b"{", 1, "is not a valid notebook"),
        (b'{"cells": [\n<<<<<<< HEAD\n', 30, "has an unresolved merge conflict"),
        (b"{}", 48 << 20, "has 50,331,648 bytes"),
    ],
)
def test_an_unreadable_notebook_is_named_with_the_cause(folder, content, size, cause):
    (folder / "lock.ipynb").write_bytes(content)
    os.truncate(folder / "lock.ipynb", size)
    [warning] = file_sync.sync_warnings(folder, LAB, cells_count=True)
    assert "lock.ipynb" in warning
    assert cause in warning


def test_a_fix_that_was_saved_but_not_run_is_reported_once(folder):
    save_cell(folder, YOURS + "# older")
    run_cell(MINE)
    save_cell(folder, YOURS)
    (folder / "copy.ipynb").write_bytes((folder / "lock.ipynb").read_bytes())
    [warning] = file_sync.sync_warnings(folder, LAB, cells_count=True)
    assert "in lock.ipynb was edited but not run" in warning


@pytest.mark.parametrize(
    ("file", "cell"),
    [
        (MINE, STUB),
        (STUB, MINE),
        (MINE, MINE),
        ("", MINE),
        (f"{MINE}\nB = 1\n", f"{MINE}    \nB = 1\n"),
    ],
)
def test_work_in_one_place_counts_everywhere_without_a_note(folder, file, cell):
    (folder / "lock.py").write_text(file)
    save_cell(folder, cell)
    work = file if "MINE" in file else cell
    with file_sync.counted_files(folder.parent) as root:
        assert on_disk(root / "lock") == work
    submission = collect(folder, LAB)
    assert (submission.files["lock/lock.py"].decode(), submission.warnings) == (work, [])
    assert [*file_sync.sync_warnings(folder, LAB, cells_count=True)] == []
    assert on_disk(folder) == file


@pytest.mark.parametrize("file", [STUB, YOURS], ids=["stub", "edited"])
@pytest.mark.parametrize(
    "damage",
    [
        {"header": ""},
        {"header": "# %%labfile lock.py\n"},
        {"header": "import os\n%%labfile lock.py\n"},
        {"cell_type": "markdown"},
    ],
    ids=str,
)
def test_a_cell_that_cannot_save_is_reported_with_its_first_line(folder, file, damage):
    run_cell(file)
    save_cell(folder, MINE, **damage)
    [warning] = file_sync.sync_warnings(folder, LAB, cells_count=True)
    assert "starts with `%%labfile lock.py`" in warning
    assert ("use the file" in warning) == (file == YOURS)
    run_cell(MINE + "# repaired, but not saved yet")
    assert [*file_sync.sync_warnings(folder, LAB, cells_count=True)] == []


def test_a_split_cell_is_reported_because_only_its_first_half_is_written(folder):
    run_cell("class Lock:\n")
    halves = ["%%labfile lock.py\nclass Lock:", "    pass"]
    cells = [{"cell_type": "code", "source": source} for source in halves]
    (folder / "lock.ipynb").write_text(json.dumps({"cells": cells}))
    [warning] = file_sync.sync_warnings(folder, LAB)
    assert "in one code cell" in warning


@pytest.mark.parametrize("lab", LABS)
def test_no_example_in_a_notebook_is_taken_for_work(lab):
    assert file_sync.counted_cells(GIVEN / lab, LABS[lab]) == {}


@pytest.mark.parametrize(("file", "counted", "notes"), [(STUB, MINE, 1), (YOURS, YOURS, 0)])
def test_a_class_in_an_ordinary_cell_counts_only_instead_of_the_stub(folder, file, counted, notes):
    run_cell(file)
    save_cell(folder, MINE, header="", metadata={})
    with file_sync.counted_files(folder.parent) as root:
        assert on_disk(root / "lock") == counted
    assert collect(folder, LAB).files["lock/lock.py"].decode() == counted
    assert len([*file_sync.sync_warnings(folder, LAB, cells_count=True)]) == notes


def test_an_old_copy_that_was_saved_again_is_not_reported(folder):
    save_cell(folder, MINE)
    (folder / "copy.ipynb").write_bytes(old := (folder / "lock.ipynb").read_bytes())
    run_cell(YOURS)
    (folder / "copy.ipynb").write_bytes(old + b"\n")
    assert [*file_sync.sync_warnings(folder, LAB)] == []


def test_a_cell_that_only_shows_the_file_is_not_reported(folder):
    save_cell(folder, MINE, f"%%labfile lock.py {origin_comment(MINE)}\n")
    (folder / "lock.py").write_text(YOURS)
    assert [*file_sync.sync_warnings(folder, LAB), *collect(folder, LAB).warnings] == []


def test_links_and_pipes_are_not_copied_or_read(folder, tmp_path_factory):
    outside = tmp_path_factory.mktemp("outside") / "secret"
    outside.write_text("secret")
    (folder / "helper.py").symlink_to(outside)
    os.mkfifo(folder / "pipe.ipynb")
    save_cell(folder, MINE)
    with file_sync.counted_files(folder.parent) as root:
        assert os.listdir(root / "lock") == ["lock.py"]


@pytest.mark.slow
@pytest.mark.usefixtures("short_lock_suite")
def test_grade_uses_the_copy_that_counts_and_commands_report_the_other(folder):
    def run(*arguments):
        return run_module(*arguments, cwd=folder.parent).stdout

    (folder.parent / "course.toml").write_text(QUICK)
    grade = ("autograder", "grade", "lock", "--course", "course.toml", "--jobs", "1")
    save_cell(folder, (REPOSITORY / "solutions/lock/lock.py").read_text())
    report = run(*grade)
    assert ("100 of 100" in report, "cell" in report, on_disk(folder)) == (True, False, STUB)
    assert run("pytest", *UNUSED, f"lock::{TEST}").count("so these tests use the stub") == 1
    (folder / "lock.py").write_text(MINE)
    report = run(*grade)
    assert (" 0 of 100" in report, report.count("both edited")) == (True, 1)


# --- cells ----------------------------------------------------------------------------------------


@pytest.mark.slow
def test_no_sequence_of_actions_loses_text(tmp_path):
    command = [sys.executable, "-m", "tests.grading.notebook.student_model"]
    variables = os.environ | {"IPYTHONDIR": str(tmp_path)}
    done = subprocess.run(command, cwd=REPOSITORY, env=variables, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr


def conflict(text, name="lock.py"):
    with pytest.raises(FileConflict):
        run_cell(text, name)


def backups(folder):
    return [path.read_bytes() for path in sorted(folder.glob("*.backup-*"))]


def test_a_stub_cell_leaves_an_edited_file_without_a_note(folder, capsys):
    (folder / "lock.py").write_text(MINE)
    run_cell(STUB)
    assert (on_disk(folder), capsys.readouterr().out) == (MINE, "")


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "cp1252"])
def test_each_conflict_gets_an_exact_backup_that_is_never_collected(folder, encoding):
    versions = [f"# é {number}\r\n{YOURS}".encode(encoding) for number in (1, 2)]
    for data in versions:
        (folder / "lock.py").write_bytes(data)
        conflict(MINE)
        file_cells.keep("cell lock.py")
    assert (on_disk(folder), backups(folder)) == (MINE, versions)
    submission = collect(folder, LAB)
    assert ([*submission.files], submission.warnings) == (["lock/lock.py"], [])


def test_a_choice_applies_only_to_the_difference_that_was_shown(folder, capsys):
    (folder / "lock.py").write_text(YOURS)
    conflict(MINE)
    assert "file | YOURS = 1\ncell | MINE = 1" in capsys.readouterr().out
    (folder / "lock.py").write_text("LATER = 1")
    file_cells.keep("cell lock.py")
    assert (on_disk(folder), backups(folder)) == ("LATER = 1", [])


def test_keeping_the_file_does_not_let_the_old_cell_overwrite_it(folder):
    (folder / "lock.py").write_text(YOURS)
    conflict(MINE)
    file_cells.keep("file lock.py")
    save_cell(folder, MINE)
    assert [*file_sync.sync_warnings(folder, LAB)] == []
    conflict(MINE + "# edited without loading the file")
    assert (on_disk(folder), backups(folder)) == (YOURS, [MINE.encode()])


@pytest.mark.parametrize("name", ["helper.py", "./lock.py", "../lock/lock.py", "'lock.py'"])
def test_the_rule_covers_helpers_and_other_spellings(folder, name):
    Path(name.strip("'")).write_text(YOURS)
    conflict(MINE, name)


@pytest.mark.parametrize("damage", [b"", b"[1]", b'{"written": 3}', b"\xff"])
def test_a_damaged_record_is_a_conflict_unless_the_cell_was_saved(folder, damage):
    run_cell(MINE)
    (folder / ".ipynb_checkpoints/lock.py.cell.json").write_bytes(damage)
    conflict(YOURS)
    save_cell(folder, MINE)
    run_cell(YOURS)
    assert (on_disk(folder), backups(folder)) == (YOURS, [MINE.encode()])


@pytest.mark.parametrize("checks_first", [False, True])
def test_an_old_tab_backs_up_a_file_that_git_changed(folder, checks_first, capsys):
    save_cell(folder, MINE)
    run_cell(MINE)
    save_cell(folder, YOURS)
    (folder / "lock.py").write_text(YOURS)
    if checks_first:
        file_cells.take_stock(folder)
    run_cell(MINE + "# edited in the old tab")
    assert backups(folder) == [YOURS.encode()]
    assert "lock.py.backup-1" in capsys.readouterr().out


def test_a_cell_with_a_syntax_error_is_saved_and_shows_the_line(folder, capsys):
    run_cell("class Lock\n")
    assert on_disk(folder) == "class Lock\n"
    assert '"lock.py", line 1\n    class Lock' in capsys.readouterr().out


def test_cells_that_append_can_run_again(folder):
    for _ in range(2):
        run_cell(STUB)
        run_cell("MINE = 1\n", "-a lock.py")
    assert on_disk(folder) == MINE
    (folder / "lock.py").write_text(YOURS)
    with pytest.raises(file_cells.CannotSave, match="nothing was appended"):
        run_cell("MINE = 1\n", "-a lock.py")


def test_a_notebook_that_was_closed_unsaved_backs_up_its_later_text(folder, monkeypatch):
    save_cell(folder, MINE)
    for text in (YOURS, MINE, YOURS):  # in one kernel, the student undoes an edit
        run_cell(text)
    assert backups(folder) == []
    monkeypatch.setattr(file_cells, "THIS_KERNEL", "another")
    run_cell(MINE)
    assert (on_disk(folder), backups(folder)) == (MINE, [YOURS.encode()])


@pytest.mark.parametrize("cell", [STUB, MINE], ids=["stub", "edited"])
def test_work_that_a_released_cell_overwrote_before_the_setup_is_recovered(folder, cell, capsys):
    save_cell(folder, cell, "%%writefile lock.py\n")
    run_cell(cell)
    for text in (YOURS, cell, cell):  # IPython's own magic writes the cell
        (folder / "lock.py").write_text(text)
        file_cells.take_stock(folder)
    assert (on_disk(folder), backups(folder)) == (cell, [YOURS.encode()])
    assert capsys.readouterr().out.count("lock.py.backup-1") == 1


@pytest.mark.parametrize(
    ("magic", "cell", "versions"),
    [
        ("%%writefile", STUB, [MINE, YOURS]),  # only an editor
        ("%%writefile", None, [MINE, YOURS]),  # only the cell
        ("%%labfile", STUB, [MINE, STUB]),  # the student starts over
    ],
    ids=["editor", "cell", "reset"],
)
def test_ordinary_edits_are_not_taken_for_lost_work(folder, magic, cell, versions, capsys):
    for text in versions:
        save_cell(folder, cell or text, f"{magic} lock.py\n")
        (folder / "lock.py").write_text(text)
        file_cells.take_stock(folder)
    assert (backups(folder), capsys.readouterr().out) == ([], "")


def test_a_private_file_behind_a_link_stays_private_and_linked(folder):
    target = (folder / "lock.py").rename(folder.parent / "mine.py")
    target.chmod(0o600)
    (folder / "lock.py").symlink_to(target)
    run_cell(MINE)
    assert (target.read_text(), target.stat().st_mode & 0o777) == (MINE, 0o600)


def test_a_full_disk_leaves_the_file_whole(folder, monkeypatch):
    def write_part(path, *arguments, **options):
        path.write_text("")
        raise OSError(errno.ENOSPC, "No space left")

    run_cell(MINE)
    file_cells.take_stock(folder)
    monkeypatch.setattr("autograder.base.atomic_files.open", write_part, raising=False)
    with pytest.raises(file_cells.CannotSave, match="No space left"):
        run_cell(YOURS)
    assert on_disk(folder) == MINE


def test_the_latest_versions_are_kept_even_if_they_were_never_saved(folder, monkeypatch):
    monkeypatch.setattr(cell_record, "_HISTORY_LENGTH", 2)
    for text in "abcd":
        run_cell(text)
    (folder / "lock.py").write_text("e")
    file_cells.take_stock(folder)
    assert backups(folder / ".ipynb_checkpoints") == [b"c", b"e"]
