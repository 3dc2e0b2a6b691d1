"""Backups of a lab's file are visible when they are needed, and as private as the file."""

import json
import shutil

import pytest

from autograder.base.catalog import GIVEN
from autograder.grading.notebook.cell_record import add_to_history, back_up
from autograder.grading.notebook.file_cells import take_stock


def test_backups_of_a_private_file_are_private(tmp_path):
    file = tmp_path / "lock.py"
    file.write_text("mine")
    file.chmod(0o600)
    back_up(file, b"older")
    add_to_history(file)
    assert [path.stat().st_mode & 0o777 for path in tmp_path.rglob("*.backup-1")] == [0o600] * 2


@pytest.mark.parametrize("rest", ["    y = 2\n", "%%writefile -a lock.py\ny = 2\n"])
def test_work_is_recovered_after_the_first_part_of_a_released_cell_overwrote_it(tmp_path, rest):
    folder = shutil.copytree(GIVEN / "lock", tmp_path / "lock")
    file, first = folder / "lock.py", "class Lock:\n    x = 1\n"
    sources = [f"%%writefile lock.py\n{first}", rest]
    cells = [{"cell_type": "code", "metadata": {}, "source": each} for each in sources]
    (folder / "lock.ipynb").write_text(json.dumps({"cells": cells, "nbformat": 4}))
    file.write_text("from_an_editor = True\n")
    take_stock(folder)
    file.write_text(first)
    take_stock(folder)
    assert (folder / "lock.py.backup-1").read_text() == "from_an_editor = True\n"
