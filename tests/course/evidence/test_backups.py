"""A stub is not graded unnoticed if a backup has the student's work."""

from __future__ import annotations

import json
import shutil
from pathlib import Path

import pytest

from autograder.grading.source_text import handout_text
from tests.course.evidence.steps import (
    ALEE,
    BKIM,
    FLAWED,
    GOOD,
    HELD,
    collect,
    confirmed,
    grade,
    marks,
    run,
    zipped,
)
from tests.course.term import write

HANDOUT, WORK = handout_text("lock/lock.py").decode(), "class Lock: version = 2"
CHECKPOINT, NOTEBOOK = (f".ipynb_checkpoints/lock-checkpoint.{end}" for end in ("py", "ipynb"))


def submit(name, copy, code=HANDOUT):
    if name == NOTEBOOK:
        cell = {"cell_type": "code", "metadata": {}, "source": f"%%writefile lock.py\n{copy}"}
        copy = json.dumps({"nbformat": 4, "metadata": {}, "cells": [cell]})
    files = {f"alee/lock/{name}": copy} | ({"alee/lock/lock.py": code} if code else {})
    write(Path("submitted"), files)


@pytest.mark.slow_variations
@pytest.mark.parametrize("name", [CHECKPOINT, NOTEBOOK, ".lock.py~", "lock.py.backup-1"])
def test_work_in_a_backup_holds_a_zero(name):
    submit(name, WORK)
    assert f"{name} has code" in marks().output
    assert confirmed() == "0"


def test_a_checkpoint_may_be_the_only_file():
    submit(CHECKPOINT, WORK, code="")
    assert f"{CHECKPOINT} has code" in marks().output


@pytest.mark.slow_variations
@pytest.mark.parametrize(
    ("name", "copy", "code"),
    [
        (NOTEBOOK, HANDOUT, HANDOUT),
        (CHECKPOINT, HANDOUT, HANDOUT),
        (CHECKPOINT, WORK, FLAWED),
        (".venv/lock.py", WORK, HANDOUT),
    ],
    ids=["cell", "stub", "solved", "library"],
)
def test_other_copies_hold_nothing(name, copy, code):
    submit(name, copy, code)
    assert grade() != HELD


@pytest.mark.parametrize(("copy", "cell"), [(WORK, HELD), (HANDOUT, "0")], ids=["work", "stub"])
def test_a_checkpoint_in_an_uploaded_archive(copy, cell):
    upload = Path(zipped({"lock.py": HANDOUT, CHECKPOINT: copy}, 8)).read_bytes()
    collect(zipped({"leeanna_101_1_lock.zip": upload}, 10))
    assert grade() == cell


def test_a_removed_student_gets_a_remedy_that_works():
    collect(zipped({ALEE: GOOD}, 3))
    collect(zipped(BKIM, 10))
    assert grade() == HELD
    shutil.rmtree("submitted/alee")
    assert "use confirm-time" in run("import 10.zip --lab lock --roster roster.csv").output
    run("confirm-time alee --lab lock")
    assert collect("10.zip") == 0
