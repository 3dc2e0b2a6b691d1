"""`make scripts` finds every new script and fails closed. Its tools are fakes that log their arguments."""

from __future__ import annotations

import re
import shutil

import pytest

from autograder.base.catalog import REPOSITORY
from tests.helpers import write_root
from tests.publishing.test_ci import fake, run

SOURCE = {".ci/scripts/eslint.config.mjs", "book/deep/new.js", "book/tool.cjs"}
OTHERS = ("tests/new.js", "book/old.js", "book/node_modules/a.js", "submitted/ada/a.js")
LOCK = ("book/browser/npm/package.json", "book/browser/npm/package-lock.json")


@pytest.fixture
def project(tmp_path):
    shutil.copytree(REPOSITORY / ".ci/scripts", tmp_path / ".ci/scripts")
    for name in ("Makefile", ".gitignore"):
        shutil.copy(REPOSITORY / name, tmp_path)
    files = dict.fromkeys((*SOURCE, *OTHERS, *LOCK), "")
    write_root(tmp_path, files | {".ci/scripts/unchecked.txt": "book/old.js\n"})
    fake(tmp_path / "node", "true")
    fake(tmp_path / "npm", f"mkdir -p node_modules && ln -sfn '{tmp_path}' node_modules/.bin")
    for tool in ("eslint", "tsc"):
        fake(tmp_path / tool, f"echo \"$@\" >>'{tmp_path / tool}.log'")
    return tmp_path


def test_new_scripts_are_found_without_a_list_or_a_venv(project):
    assert run(project, "make", "scripts").returncode == 0
    for tool, expected in (("eslint", {*SOURCE, "tests/new.js"}), ("tsc", SOURCE)):
        assert {*re.findall(r"\S+js\b", (project / f"{tool}.log").read_text())} == expected


@pytest.mark.parametrize(
    ("tool", "argument"),
    [
        ("node", "--version"),
        ("npm", "ci"),
        ("eslint", "new.js"),
        ("tsc", "new.js"),
        ("tsc", "tool.cjs"),
    ],
)
def test_any_failing_command_fails_the_check(project, tool, argument):
    usual = (project / tool).read_text()
    fake(project / tool, f'{usual}case "$*" in *{argument}*) exit 1; esac')
    assert run(project, "make", "scripts").returncode != 0


def test_a_deleted_script_must_leave_the_list(project):
    (project / "book/old.js").unlink()
    assert "book/old.js does not exist" in run(project, "make", "scripts").stderr


def test_grade_and_test_do_not_use_node(project):
    commands = run(project, "make", "--dry-run", "grade", "test").stdout
    assert "pytest" in commands
    assert not re.search(r"scripts|\b(node|npm|npx) ", commands)
