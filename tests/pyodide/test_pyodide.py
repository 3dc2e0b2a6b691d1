"""The output of `.ci/pyodide` without Node.js. With Node.js, running the script is the test."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

from autograder.base.catalog import REPOSITORY


def test_missing_node_is_reported_in_one_line(tmp_path: Path) -> None:
    (tmp_path / "node").write_text("#!/bin/sh\necho error >&2\nexit 1\n")
    (tmp_path / "node").chmod(0o755)
    path = f"{tmp_path}{os.pathsep}{os.environ['PATH']}"
    command = [REPOSITORY / ".ci" / "pyodide"]
    done = subprocess.run(command, env={"PATH": path}, capture_output=True, text=True)
    assert (done.returncode, done.stderr) == (69, "")
    assert done.stdout == "Python 3.14 was not tested: Node.js is not available.\n"
