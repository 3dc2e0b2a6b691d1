"""Advice for a student who runs a lab's file as a script, as an editor's Run button does.

Python would report `No module named 'kv'`, or exit silently. Every stub therefore imports
`labs.node` before any lab, and that import calls `explain_direct_run`. A guard in each stub would
be clutter, and a `.pth` file would run in every Python program of the environment.
"""

from __future__ import annotations

import os
import sys
from pathlib import Path
from types import CodeType, FrameType

_LABS = Path(__file__).parents[1]


def explain_direct_run() -> None:
    """If the main script is a lab's file, make the labs importable and print how to test it.

    The script continues, because the student may have added code to run.
    """
    code = _main_code()
    if code is None or not _is_lab_file(code.co_filename):
        return
    from labs.node.hosts.load import prepare

    file = Path(os.path.abspath(code.co_filename))
    labs = {file.parent.name, *os.listdir(_LABS)} - sys.modules.keys()
    # An entry in `sys.path` would not work, because `raft/raft.py` would hide the package `raft`.
    prepare([str(file.parents[1]), str(_LABS)], only=labs)
    if "__main__" not in code.co_consts:  # a file with its own guard is meant to be run
        print(
            f"Running {file.name} does not test it. To run the lab's tests, enter this\n"
            f"command in a terminal:\n\n    {_test_command(file.parent)}",
            file=sys.stderr,
        )


def _main_code() -> CodeType | None:
    """Return the top-level code of the innermost main script. An outer one may be a debugger."""
    frame: FrameType | None = sys._getframe()
    while frame is not None:
        if frame.f_globals.get("__name__") == "__main__" and frame.f_code.co_name == "<module>":
            return frame.f_code
        frame = frame.f_back
    return None


def _is_lab_file(path: str) -> bool:
    """Return whether a built-in lab has a file of this name, or an own lab's record lists it."""
    try:
        file = Path(os.path.abspath(path))
        name = f"{file.parent.name}/{file.name}"
        if (_LABS / file.parent.name / file.name).is_file():
            return file.parent.name != "node"
        return f'"{name}"' in (file.parent / "lab.json").read_text(encoding="utf-8")
    except (OSError, ValueError):
        return False


def _test_command(lab: Path) -> str:
    """Return the command that runs a lab's tests.

    An editor passes an absolute path, and may not share the terminal's working directory or
    activate the environment. The command then has absolute paths too.
    """
    import shutil
    import sysconfig

    pytest = shutil.which("pytest", path=sysconfig.get_path("scripts"))
    if pytest is None:
        program = [sys.executable, "-P", "-m", "pytest"]
    else:
        program = ["pytest" if shutil.which("pytest") == pytest else pytest]
    directory = str(lab) if os.path.isabs(sys.argv[0]) else os.path.relpath(lab)
    return " ".join(map(_quote, [*program, directory]))


def _quote(word: str) -> str:
    """Quote a word like `autograder.base.shell.quote_path`, which this package may not import."""
    import shlex

    if os.name != "nt":
        return shlex.quote(word)
    word = word.replace("\\", "/")
    return word if shlex.quote(word) == word else f'"{word}"'
