"""With only the required packages, a command works or names the command that installs the rest."""

import json
import subprocess
import sys
from pathlib import Path

import pytest

from autograder.base import project
from tests.helpers import write_root

WORKING = ("start mine --lab lock", "update mine", "gradescope lock --out bundle.zip")
NEEDS = {
    "handout out": "pyyaml",
    "stubs --labs out": "pyyaml",
    "add-lab lock": "'nbgrader>=",
    "grade-class submitted --lab lock --on scheduler.json": "distributed",
    "kv serve --storage lmdb --folder out": "lmdb",
    "kv conformance lmdb": "lmdb",
}


@pytest.mark.slow
def test_every_command_loads_and_a_missing_package_changes_nothing(tmp_path):
    scheduler = json.dumps({"address": "tcp://127.0.0.1:0"})
    write_root(tmp_path, {"submitted/ada/lock/lock.py": "", "scheduler.json": scheduler})
    command = [sys.executable, "-P", Path(__file__).with_name("grader_only.py"), *WORKING, *NEEDS]
    ran = subprocess.run(command, cwd=tmp_path, stdout=subprocess.PIPE, check=True)
    results = json.loads(ran.stdout)
    assert "store serve --help" in results
    for line, (code, output) in results.items():
        assert code == (2 if line in NEEDS else 0), output
        assert line not in NEEDS or f"pip install {NEEDS[line]}" in output
    names = {path.name for path in tmp_path.iterdir()}
    assert names == {"submitted", "scheduler.json", "mine", "bundle.zip"}


def test_the_install_command_fits_the_installation(monkeypatch, tmp_path):
    monkeypatch.setattr(sys, "executable", "/my env/python")
    (tmp_path / "pip.py").touch()
    monkeypatch.syspath_prepend(tmp_path)
    assert str(project.METADATA_DIR / "requirements.txt") in project.install_command("lmdb")
    monkeypatch.setattr(project, "is_package", lambda: True)
    assert project.install_command("a<2") == "'/my env/python' -m pip install 'a<2'"
    monkeypatch.setattr(sys, "path", [])
    assert project.install_command("a") == "uv pip install --python '/my env/python' a"
