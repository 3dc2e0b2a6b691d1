"""The setup cell chooses one directory for a lab's cells and checks."""

import os
import shutil
from pathlib import Path

import pytest

from autograder.base.catalog import GIVEN, LABS
from autograder.grading.notebook import lab_directory
from autograder.grading.notebook.check_run import CannotCheck
from autograder.grading.notebook.file_cells import labfile
from autograder.notebook import check, open_lab
from tests.helpers import write_root


@pytest.fixture(autouse=True)
def _new_kernel(tmp_path, monkeypatch):
    monkeypatch.setattr(lab_directory, "_chosen", None)
    monkeypatch.setattr("autograder.grading.notebook.kernel.current_shell", lambda: None)
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize(
    ("file", "start", "chosen"),
    [
        ("Downloads/lock (1).ipynb", "Downloads", "Downloads/labs/lock"),
        ("storage/lock.ipynb", "storage", "storage/labs/lock"),
        ("lock/unrelated.txt", ".", "labs/lock"),
        ("lock/lock.ipynb", "lock", "lock"),
        ("lock/lock.ipynb", ".", "lock"),
        ("labs/lock/lock.py", "labs/lock", "labs/lock"),
        ("labs/lock/lock.py", "labs", "labs/lock"),
        ("labs/lock/lock.py", ".", "labs/lock"),
        ("labs/kv/server.py", "labs/kv", "labs/lock"),
    ],
)
def test_cells_and_checks_use_one_directory_even_after_cd(tmp_path, file, start, chosen):
    os.chdir(write_root(tmp_path, {file: ""}) / start)
    for _ in range(2):
        open_lab("lock")
        assert Path.cwd() == tmp_path / chosen
        os.chdir("..")
    labfile("lock.py", "MINE = 1\n")
    root = lab_directory.find_solution_directory(lab_directory.lab_directory(), LABS["lock"])
    assert [*tmp_path.rglob("lock.py")] == [root / "lock/lock.py"]
    assert (root / "lock/lock.py").read_text() == "MINE = 1\n"


def test_a_new_directory_gets_the_labs_files_but_none_is_replaced(tmp_path, capsys):
    write_root(tmp_path, {"labs/mapreduce/app.py": "mine", "worker.py": "stray"})
    open_lab("mapreduce")
    for name in ("worker.py", "sequential.py", "README.md"):
        assert Path(name).read_bytes() == (GIVEN / "mapreduce" / name).read_bytes()
    assert Path("app.py").read_text() == "mine"
    printed = capsys.readouterr().out
    assert str(Path.cwd()) in printed
    assert f"{tmp_path / 'worker.py'} is not used" in printed


def test_work_in_a_handout_is_not_copied_as_a_stub(tmp_path, monkeypatch):
    given = shutil.copytree(GIVEN / "kv", tmp_path / "handout/kv")
    (given / "server.py").write_text("MINE = 1\n")
    monkeypatch.setattr(lab_directory, "GIVEN", given.parent)
    monkeypatch.setattr("autograder.base.catalog.GIVEN", given.parent)
    open_lab("kv")
    assert (Path("clerk.py").exists(), Path("server.py").exists()) == (True, False)


def test_a_directory_that_cannot_be_created_is_reported():
    Path("labs").touch()
    with pytest.raises(CannotCheck, match="Move the notebook"):
        open_lab("lock")


def test_a_released_notebook_never_tests_another_file_than_its_cell_wrote(tmp_path):
    write_root(tmp_path, {"lock/lock.py": "# Correct."})
    labfile("lock.py", "# Broken.")
    with pytest.raises(CannotCheck, match=r'open_lab\("lock"\)'):
        check("lock")
