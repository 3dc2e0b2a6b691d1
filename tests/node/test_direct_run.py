"""A lab's file that is run as a script prints the command that runs its tests."""

import ast
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from autograder.base.catalog import BUILT_IN, GIVEN, REPOSITORY

EXAMPLE = REPOSITORY / "autograder/course/authoring/example/election"
DEBUGGER = "import runpy, sys; runpy.run_path(sys.argv[1], run_name='__main__')"
ACTIVATED = str(Path(sys.executable).parent)


@pytest.fixture
def work(tmp_path):
    for lab in ("kv", "raft"):
        shutil.copytree(GIVEN / lab, tmp_path / "my labs/labs" / lab)
    return tmp_path / "my labs"


def python(cwd, *arguments, path=ACTIVATED):
    env = {**os.environ, "PATH": path}
    command = [sys.executable, *arguments]
    done = subprocess.run(command, cwd=cwd, env=env, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return done


def test_lab_files_import_the_node_library_before_any_lab():
    students = {GIVEN / file for lab in BUILT_IN.values() for file in lab.files}
    files = [file for lab in BUILT_IN for file in (GIVEN / lab).glob("*.py")]
    for file in [*files, EXAMPLE / "elector.py"]:
        imports = [
            getattr(node, "module", node.names[0].name).partition(".")[0]
            for node in ast.parse(file.read_bytes()).body
            if isinstance(node, ast.Import | ast.ImportFrom)
        ]
        ours = [name for name in imports if name in ("labs", EXAMPLE.name, *BUILT_IN)]
        if ours or file in students:
            assert ours[:1] == ["labs"], file


@pytest.mark.parametrize(
    ("cwd", "arguments", "command"),
    [
        (".", ["labs/kv/server.py"], "pytest labs/kv"),
        ("labs/raft", ["raft.py"], "pytest ."),  # the file has the name of its package
        ("labs", ["-c", DEBUGGER, "kv/clerk.py"], "pytest kv"),
    ],
)
def test_stub_prints_the_command(work, cwd, arguments, command):
    assert python(work / cwd, *arguments).stderr.endswith(f" {command}\n")


@pytest.mark.slow
def test_command_from_a_run_button_works_in_any_terminal(work):
    done = python(work / "labs/raft", work / "labs/raft/log.py", path="")
    command = f"{done.stderr.splitlines()[-1]} --collect-only"
    env = {**os.environ, "PATH": os.defpath}
    assert b"test_" in subprocess.check_output(command, shell=True, cwd=work.parent, env=env)


@pytest.mark.parametrize("guard", ["", "if __name__ == '__main__': "])
def test_students_own_code_runs(work, guard):
    with (work / "labs/kv/server.py").open("a") as file:
        file.write(f"{guard}print(Get.__module__)\n")
    done = python(work, "labs/kv/server.py")
    assert done.stdout == "kv.messages\n"
    assert bool(done.stderr) == (not guard)


def test_other_scripts_are_unaffected(work):
    (work / "labs/kv/mine.py").write_text("import sys, labs.node; assert 'kv' not in sys.modules")
    assert not python(work, "labs/kv/mine.py").stderr


def test_instructors_own_lab(tmp_path):
    lab = shutil.copytree(EXAMPLE, tmp_path / "election")
    (lab / "lab.json").write_text('{"files": ["election/elector.py"]}')
    assert python(tmp_path, "election/elector.py").stderr.endswith(" pytest election\n")
