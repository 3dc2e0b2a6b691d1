"""`autograder update` refreshes a student's directory and never overwrites their work."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from click.testing import CliRunner

from autograder.base.atomic_files import replace_file
from autograder.base.catalog import LABS, REPOSITORY
from autograder.base.version import SERIES
from autograder.cli.update import update_command
from autograder.course.distribution import export
from autograder.course.distribution import update as update_module
from autograder.course.distribution.manifest import (
    MANIFEST_FILE,
    Manifest,
    digest,
    released_manifest,
)
from autograder.grading import fingerprints
from autograder.grading.notebook.cell_record import back_up
from autograder.grading.notebook.conflict import save_cell
from tests.course.classes import environment
from tests.course.distribution.test_old_handouts import HANDOUTS, notebook
from tests.grading.test_plugin import run
from tests.test_gitignore import git

STUB, PROVIDED = "labs/kv/server.py", "labs/kv/messages.py"
HANDOUT, NOTEBOOK = "labs/kv/README.md", "labs/kv/kv.ipynb"
KINDS = (STUB, PROVIDED, HANDOUT, NOTEBOOK, "labs/node/node.py")
FIX, WORK = b"# A fix.\n", b"# My work.\n"


@pytest.fixture(autouse=True, scope="module")
def _skip_the_slow_check_of_stubs() -> Iterator[None]:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(export, "check", lambda *_, **options: [])
        files = export.exported_files()
        patch.setattr(export, "exported_files", lambda: files)
        yield


@pytest.fixture
def work(tmp_path: Path) -> Path:
    export.write_workspace(tmp_path / "work", [LABS["kv"]])
    return tmp_path / "work"


def publish(monkeypatch: pytest.MonkeyPatch, *names: str) -> None:
    """Make the course append `FIX` to some files."""
    read = export.exported_bytes
    monkeypatch.setattr(
        export, "exported_bytes", lambda path: read(path) + FIX * (path.as_posix() in names)
    )


def update(directory: Path, *options: str, code: int = 0) -> str:
    result = CliRunner().invoke(
        update_command, [str(directory), *(options or ("--lab", "kv"))], catch_exceptions=False
    )
    assert result.exit_code == code, result.output
    return result.output


def append(file: Path, data: bytes) -> None:
    file.write_bytes(file.read_bytes() + data)


def contents(directory: Path) -> dict[str, bytes]:
    files = (path for path in directory.rglob("*") if path.is_file())
    return {path.relative_to(directory).as_posix(): path.read_bytes() for path in files}


def test_unedited_files_are_updated_and_listed(work: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    publish(monkeypatch, *KINDS)
    *changes, summary = update(work / "labs" / "kv").splitlines()
    assert sorted(changes) == sorted(f"updated  {name}" for name in KINDS)
    assert summary.startswith("Updated ")
    assert all((work / name).read_bytes().endswith(FIX) for name in KINDS)
    before = contents(work)
    assert "is up to date" in update(work)
    assert contents(work) == before


def test_edited_files_are_kept_next_to_their_new_versions(
    work: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in KINDS:
        append(work / name, WORK)
    (work / "labs/kv/mine.py").write_bytes(WORK)
    before = contents(work)
    assert f"kept     {STUB} (edited)\n" in update(work)
    assert contents(work) == before
    publish(monkeypatch, *KINDS)
    assert f"kept     {STUB} (edited; the course's new version is in server.py.new)" in update(work)
    after = contents(work)
    assert all(after[name] == before[name] for name in (*KINDS, "labs/kv/mine.py"))
    copies = (f"{name}.new".replace(".ipynb.new", ".new.ipynb") for name in KINDS)
    assert all(after[name].endswith(FIX) for name in copies)


def test_edited_copy_is_kept_too(work: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in (HANDOUT, NOTEBOOK):
        append(work / name, WORK)
    publish(monkeypatch, HANDOUT, NOTEBOOK)
    update(work)
    append(work / "labs/kv/kv.new.ipynb", WORK)
    publish(monkeypatch, HANDOUT, NOTEBOOK)
    update(work)
    after = contents(work)
    assert after["labs/kv/kv.new.ipynb"].endswith(FIX + WORK)
    assert after["labs/kv/kv.new2.ipynb"].endswith(FIX + FIX)
    assert after[f"{HANDOUT}.new"].endswith(FIX + FIX)


def test_a_released_notebook_is_offered_with_its_code_and_can_be_replaced(work):
    lab = LABS["kv"]
    [used] = notebook(lab, HANDOUTS["ca305d57", "kv"], WORK).values()
    (work / NOTEBOOK).write_bytes(used)
    (work / MANIFEST_FILE).unlink()
    assert "continue in kv.new.ipynb" in update(work)
    offered = (work / "labs/kv/kv.new.ipynb").read_bytes()
    assert (offered.count(WORK.strip()), (work / NOTEBOOK).read_bytes()) == (2, used)
    assert "is up to date" in update(work)
    (work / NOTEBOOK).unlink()
    update(work)
    assert (work / NOTEBOOK).read_bytes() == offered


def test_new_labs_are_added_around_the_students_files(work: Path) -> None:
    (work / "labs/lock").mkdir()
    (work / "labs/lock/helper.py").write_bytes(WORK)
    assert "New labs: lock.\n" in update(work, "--lab", "lock")
    assert "labs/lock/README.md" in (work / "README.md").read_text(encoding="utf-8")
    assert not (work / "labs/raft").exists()
    update(work, "--verbose")
    assert all((work / "labs" / file).is_file() for lab in LABS.values() for file in lab.files)
    assert (work / "labs/lock/helper.py").read_bytes() == WORK


def test_dry_run_writes_nothing(work: Path) -> None:
    before = contents(work)
    assert "added    labs/raft/raft.py" in update(work, "--dry-run")
    assert contents(work) == before


def test_converted_line_endings_are_not_edits(work: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in KINDS:
        (work / name).write_bytes((work / name).read_bytes().replace(b"\n", b"\r\n"))
    publish(monkeypatch, *KINDS)
    assert "kept" not in update(work)


def test_linked_file_is_not_replaced(work: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (work / STUB).rename(work / "elsewhere.py")
    (work / STUB).symlink_to(work / "elsewhere.py")
    publish(monkeypatch, STUB)
    update(work)
    assert (work / STUB).is_symlink()
    assert not (work / STUB).read_bytes().endswith(FIX)


def test_directory_without_a_manifest_is_compared_with_the_releases(
    work: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    old = b"# Released.\n"
    names = (HANDOUT, NOTEBOOK, "labs/node/old/gone.py", "labs/node/edited.py", "LICENSE")
    released = Manifest("0.1.0", {name: [digest(old)] for name in names})
    monkeypatch.setattr(update_module, "released_manifest", lambda: released)
    known = dict(fingerprints._known_fingerprints())
    known["kv/server.py"] = [*known["kv/server.py"], fingerprints.fingerprint(old.decode())]
    monkeypatch.setattr(fingerprints, "_known_fingerprints", lambda: known)
    (work / MANIFEST_FILE).unlink()
    (work / "labs/node/old/__pycache__").mkdir(parents=True)
    for name in (*names, STUB):
        (work / name).write_bytes(old)
    for name in (NOTEBOOK, "labs/node/edited.py"):
        append(work / name, WORK)
    output = update(work)
    assert "from version 0.1.0" in output
    assert "removed  labs/node/old/gone.py" in output
    assert not (work / "labs/node/old").exists()
    after = contents(work)
    assert all(after[name] == (REPOSITORY / name).read_bytes() for name in (HANDOUT, STUB))
    assert after[NOTEBOOK] == after["labs/node/edited.py"] == old + WORK
    assert after["LICENSE"] == old


def test_released_manifest_covers_every_lab_of_the_releases() -> None:
    files = released_manifest().files
    for lab in ("mapreduce", "kv", "raft", "shards"):
        assert {f"labs/{lab}/README.md", f"labs/{lab}/{lab}.ipynb"} <= files.keys()


def test_failed_update_can_be_repeated(work: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    publish(monkeypatch, HANDOUT)
    (work / "labs/lock").write_bytes(WORK)
    assert "The update stopped at" in update(work, "--lab", "lock", code=1)
    assert (work / "labs/lock").read_bytes() == WORK
    (work / "labs/lock").unlink()
    assert "kept" not in update(work, "--lab", "lock")


def test_files_of_an_interrupted_update_are_not_edits(work, monkeypatch) -> None:
    def interrupt(file: Path, data: bytes) -> None:
        if file == work / NOTEBOOK:
            file.with_name(".new-0123456789abcdef").write_bytes(data[:100])  # as after SIGKILL
            raise OSError(28, "No space left on device")
        replace_file(file, data)

    names = contents(work).keys()
    publish(monkeypatch, *KINDS)
    with monkeypatch.context() as patch:
        patch.setattr(update_module, "replace_file", interrupt)
        update(work, code=1)
    assert (work / HANDOUT).read_bytes().endswith(FIX)
    publish(monkeypatch, *KINDS)
    assert "kept" not in update(work)
    assert contents(work).keys() == names


@pytest.mark.parametrize(
    ("text", "message"),
    [("<<<<<<< HEAD", "is damaged"), ("[]", "is damaged"), ('{"format": 2}', "a later version")],
)
def test_unreadable_manifest_is_reported(work: Path, text: str, message: str) -> None:
    (work / MANIFEST_FILE).write_text(text)
    before = contents(work)
    assert message in update(work, code=2)
    assert contents(work) == before


def test_other_directories_are_rejected(tmp_path: Path) -> None:
    assert "was not created by `autograder start`" in update(tmp_path, code=2)
    assert "is not a directory" in update(tmp_path / "missing", code=2)
    assert os.listdir(tmp_path) == []
    for name in ("autograder", "labs/node", "solutions"):
        (tmp_path / name).mkdir(parents=True)
    assert "git pull" in update(tmp_path, code=2)


def run_in(directory: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", *arguments]
    return subprocess.run(
        command, cwd=directory, env=environment(), capture_output=True, text=True, timeout=300
    )


@pytest.mark.slow
def test_new_handout_updates_an_old_one(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    old, new = tmp_path / "old", tmp_path / "new"
    export.write_handout(old, [LABS["kv"]])
    publish(monkeypatch, HANDOUT, "autograder/base/catalog.py")
    export.write_handout(new, [LABS["kv"], LABS["lock"]])
    expected = contents(new)
    append(old / STUB, WORK)
    assert "it has no newer files" in run_in(old, "autograder", "update").stderr
    assert "does not include lock" in run_in(old, "autograder", "update", str(new)).stderr
    append(new / "labs/lock/lock.ipynb", WORK)  # the student began to work in the new handout
    assert "lock.ipynb has been edited" in run_in(new, "autograder", "update", str(old)).stderr
    assert not (old / "labs/lock").exists()
    assert "New labs: lock." in run_in(new, "autograder", "update", str(old), "--mine").stdout
    assert (old / "autograder/base/catalog.py").read_bytes() == expected[
        "autograder/base/catalog.py"
    ]
    assert json.loads((old / MANIFEST_FILE).read_bytes())["files"]["labs/lock/lock.ipynb"] == [
        digest(expected["labs/lock/lock.ipynb"])
    ]


@pytest.mark.slow
def test_a_student_gets_the_labs_of_the_new_handout(tmp_path: Path) -> None:
    old, new = tmp_path / "old", tmp_path / "new"
    export.write_handout(old, [LABS["kv"]])
    export.write_handout(new, [LABS["kv"], LABS["lock"]])
    append(old / STUB, WORK)
    (new / "labs/lock/answer.py").write_bytes(WORK)
    assert "New labs: lock." in run_in(new, "autograder", "update", str(old)).stdout
    assert [name for name, data in contents(old).items() if data.endswith(WORK)] == [STUB]


@pytest.mark.parametrize("has_manifest", [True, False])
def test_an_instructor_adds_only_the_named_labs(tmp_path: Path, has_manifest: bool) -> None:
    export.write_handout(tmp_path, [LABS["lock"]])
    before = contents(tmp_path).keys()
    if not has_manifest:
        (tmp_path / MANIFEST_FILE).unlink()
    update(tmp_path, "--verbose")
    assert contents(tmp_path).keys() == before
    assert "New labs: lease.\n" in update(tmp_path, "--lab", "lease")


@pytest.mark.slow
def test_mypy_finds_only_the_students_error(work: Path) -> None:
    append(work / STUB, b"\nfrom kv.messages import Get\n\nGet(key=1)\n")
    *errors, summary = run_in(work, "mypy", "labs/kv").stdout.splitlines()
    assert summary.startswith("Found 1 error in 1 file"), errors
    assert 'Argument "key" to "Get" has incompatible type "int"' in errors[0]


@pytest.mark.parametrize(
    ("own", "delivered"),
    [
        ("setup.cfg", "ruff.toml"),
        ("ruff.toml", "ruff.toml.new"),
        ("pyproject.toml", "ruff.toml.new"),
    ],
)
def test_ruff_settings_are_added_without_overriding_the_students(
    work: Path, own: str, delivered: str
) -> None:
    settings = (work / "ruff.toml").read_bytes()
    (work / "ruff.toml").unlink()
    manifest = json.loads((work / MANIFEST_FILE).read_bytes())
    del manifest["files"]["ruff.toml"]
    (work / MANIFEST_FILE).write_text(json.dumps(manifest))
    (work / own).write_bytes(b"[tool.ruff]\n")
    assert delivered in update(work)
    update(work)
    found = {name: data for name, data in contents(work).items() if name == own or "ruff" in name}
    assert found == {own: b"[tool.ruff]\n", delivered: settings}


@pytest.mark.parametrize("has_own", [False, True])
@pytest.mark.parametrize("name", [".devcontainer.json", ".gitignore"])
def test_settings_never_overwrite_the_students(work: Path, name: str, has_own: bool) -> None:
    settings = (work / name).read_bytes()
    (work / name).unlink()
    manifest = json.loads((work / MANIFEST_FILE).read_bytes())
    del manifest["files"][name]
    (work / MANIFEST_FILE).write_text(json.dumps(manifest))
    if has_own:
        (work / name).write_bytes(WORK)
    assert name in update(work)
    found = {path.name: path.read_bytes() for path in work.glob(f"{name}*")}
    assert found == ({name: WORK, f"{name}.new": settings} if has_own else {name: settings})


@pytest.mark.skipif(not shutil.which("git"), reason="needs git")
def test_git_tracks_every_delivered_file_but_no_record_or_backup(work: Path) -> None:
    delivered = {path.relative_to(work).as_posix() for path in work.rglob("*") if path.is_file()}
    save_cell(work / STUB, "MINE = 1")
    back_up(work / STUB, WORK)
    git(work, "init")
    assert {*git(work, "ls-files", "--others", "--exclude-from=.gitignore")} == delivered


def test_pytest_asks_for_an_update_after_an_upgrade(work: Path) -> None:
    def pytest_output() -> str:
        return run("labs/kv", "-k", "no_such_test", cwd=work).stdout

    manifest = json.loads((work / MANIFEST_FILE).read_bytes())
    (work / MANIFEST_FILE).write_text(
        json.dumps(manifest | {"version": "0.2.20261226155401+gc1c3"})
    )
    assert pytest_output().count("Run `autograder update`") == 1
    update(work)
    assert "autograder update" not in pytest_output()
    later = f"{SERIES.partition('.')[0]}.100.1+gc1c3"
    (work / MANIFEST_FILE).write_text(json.dumps(manifest | {"version": later}))
    assert "autograder update" not in pytest_output()
