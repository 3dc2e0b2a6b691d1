"""A course without nbgrader that has the example lab, under another name than the example's."""

import shutil

import pytest

from tests.course.classes import autograder, build_once
from tests.helpers import write_root


def build(folder):
    write_root(folder, {"course.toml": "seeds = 1\n"})
    for command in ("new-lab", "add-lab"):
        done = autograder(command, "./vote", cwd=folder)
        assert done.returncode == 0, done.stderr


@pytest.fixture
def course(tmp_path_factory, tmp_path):
    return shutil.copytree(build_once(tmp_path_factory, "own-lab", build), tmp_path / "course")
