"""A copy of the project in which an instructor grades the sample class with nbgrader."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from autograder.base.catalog import REPOSITORY
from autograder.cluster.runner.secret import PUBLIC
from tests.course.fork_server import run_python
from tests.course.sample_class import submit
from tests.helpers import STARTUP, write_root

LEFT_OUT = [
    "test_waiting_costs_little", "test_killed_holder", "test_every_put_is_a_maybe",
    "test_many_clients_and_an_unreliable_store", "test_one_client_and_an_unreliable_store",
]  # fmt: skip
WEIGHED, WEIGHT = "test_pace", 12
SETTINGS = f"""
    seeds = 1
    [labs.lock]
    left_out = {LEFT_OUT}
    [labs.lock.weights]
    {WEIGHED} = {WEIGHT}
    """
REVISED = f"""
    seeds = 1
    [labs.lock]
    left_out = {[*LEFT_OUT, WEIGHED]}
    weights.test_long_hold = 50
    """
WHY, OWN = 5, 3  # points of the cells that the instructor has added
ANSWER, HIDDEN = "A lock keeps two writers apart.", "assert lock.is_fair()"  # not for students
LATE = "--LateSubmissionPlugin.penalty_method=zero"
SENDER = "tim"  # submits through nbgrader's exchange; the others are copied into `submitted/`
SENT = "2029-12-31 00:00:00 UTC"
EXCHANGE = ("--Exchange.root=exchange", "--Exchange.assignment_dir=home")
FORMGRADER = "--JupyterNotebookApp.default_url=/formgrader"
COPIED = (
    "autograder", "labs", "nbgrader_config.py", "pyproject.toml",
    "pytest_distributed_systems_course.py",
)  # fmt: skip
LOCK_COURSE = ("labs/lock", "nbgrader_config.py")
INSTRUCTOR = Path(__file__).parent / "nbgrader" / "instructor.py"
PRELOAD = "tests.course.preload_nbgrader"
ADDRESS = re.compile(r"http://127\.0\.0\.1:\d+/")


@dataclass
class Clone:
    """An instructor's working directory."""

    folder: Path
    variables: dict[str, str] = field(default_factory=dict)  # added to the environment

    def run(self, *arguments: str, code: int = 0) -> str:
        """Run Python in the directory, check its exit code, and return its output."""
        process = run_python(PRELOAD, arguments, self.folder, self.environment, merge_output=True)
        assert process.returncode == code, process.stdout[-4000:]
        return process.stdout

    def steps(self, *steps: list[str], code: int = 0) -> str:
        """Run steps of `instructor.py` and return their log."""
        return self.run(str(INSTRUCTOR), json.dumps(steps), code=code)

    @contextmanager
    def server(self) -> Iterator[str]:
        """Run `jupyter notebook` with nbgrader's formgrader, and yield its URL."""
        options = ["--allow-root", "--no-browser", "--ip=127.0.0.1", "--port=0"]
        options += ["--IdentityProvider.token=", "--ServerApp.password="]
        process = subprocess.Popen(
            [sys.executable, "-m", "notebook", FORMGRADER, *options],
            cwd=self.folder,
            env=self.environment,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            text=True,
        )
        assert process.stderr is not None
        with process, process.stderr as stderr, ThreadPoolExecutor(1) as drain:
            try:
                address = next(filter(None, map(ADDRESS.search, stderr)))[0]
                drain.submit(stderr.read)  # a full pipe would stop the server
                yield address
            finally:
                process.kill()

    @property
    def environment(self) -> dict[str, str]:
        """The instructor's environment, isolated from pytest and from the real user's settings."""
        kept = {k: v for k, v in os.environ.items() if not k.startswith(("PYTEST", "AUTOGRADER"))}
        places = {f"JUPYTER_{each}_DIR": str(self.home) for each in ("CONFIG", "RUNTIME", "DATA")}
        variables = {
            **kept,
            **places,
            "HOME": str(self.home),
            "PYTHONWARNINGS": "ignore",
            "AUTOGRADER_SECRET": PUBLIC,
        } | self.variables
        paths = filter(None, [variables.get("PYTHONPATH"), str(STARTUP)])
        return variables | {"PYTHONPATH": os.pathsep.join(paths)}

    @property
    def home(self) -> Path:
        return self.folder / "home"

    def grades(self, name: str) -> dict[str, Any]:
        """Return the output of a `grades` step, by student."""
        found: dict[str, Any] = json.loads((self.folder / name).read_text(encoding="utf-8"))
        return found

    def verdicts(self) -> dict[str, bytes]:
        """Return the stored records by student. They include timings, so regrading changes them."""
        kept = (self.folder / "autograded" / ".verdicts" / "lock" / "students").glob("*.json")
        return {path.stem: path.read_bytes() for path in kept}

    def feedback(self, student: str) -> str:
        return (self.folder / "feedback" / student / "lock" / "lock.html").read_text("utf-8")


def copy_project(folder: Path, *names: str) -> None:
    """Copy files and directories of the project. Without `autograder`, commands use the original."""
    folder.mkdir(exist_ok=True)
    for name in names:
        copy = shutil.copytree if (REPOSITORY / name).is_dir() else shutil.copy2
        copy(REPOSITORY / name, folder / name)


def grade_class(folder: Path) -> None:
    """Copy the project, then collect and grade the sample class."""
    copy_project(folder, *COPIED)
    write_root(folder, {"course.toml": SETTINGS, "home/.keep": ""})
    add_cells(folder / "labs" / "lock" / "lock.ipynb")
    clone = Clone(folder)
    clone.steps(
        ["generate_assignment", "lock"],
        ["due", "lock", "2030-01-01 00:00:00 UTC"],
        ["release_assignment", "lock", *EXCHANGE],
        ["fetch_assignment", "lock", *EXCHANGE],
    )
    submit(folder / "submitted", clone.home / "lock" / "lock.ipynb")
    shutil.rmtree(clone.home / "lock")
    (folder / "submitted" / SENDER / "lock").rename(clone.home / "lock")
    clone.steps(
        ["submit", "lock", f"--student={SENDER}", f"--Exchange.timestamp_format={SENT}", *EXCHANGE],
        ["collect", "lock", *EXCHANGE],
        ["autograde", "lock", LATE],
        ["generate_feedback", "lock"],
        ["release_feedback", "lock", *EXCHANGE],
        ["fetch_feedback", "lock", f"--student={SENDER}", *EXCHANGE],
        ["export"],
        ["grades", "once.json"],
    )


def add_cells(notebook: Path) -> None:
    """Add a manually graded question, and a graded cell that belongs to no suite."""
    answer = f"Why?\n### BEGIN SOLUTION\n{ANSWER}\n### END SOLUTION"
    test = f"lock\n### BEGIN HIDDEN TESTS\n{HIDDEN}\n### END HIDDEN TESTS"
    source = json.loads(notebook.read_text(encoding="utf-8"))
    source["cells"] += [
        added("why", "markdown", WHY, True, answer),
        added("own", "code", OWN, False, test),
    ]
    notebook.write_text(json.dumps(source), encoding="utf-8")


def added(id: str, cell_type: str, points: int, solution: bool, source: str) -> dict[str, Any]:
    """Return a graded cell as an instructor would add it."""
    about = {"schema_version": 3, "grade_id": id, "grade": True, "solution": solution}
    about |= {"points": points, "locked": not solution, "task": False}
    cell = {"cell_type": cell_type, "id": id, "metadata": {"nbgrader": about}, "source": source}
    return cell | ({"outputs": [], "execution_count": None} if cell_type == "code" else {})


def copy_for(clone: Clone, folder: Path, students: tuple[str, ...]) -> Clone:
    """Copy a graded course, keeping only the submissions of `students`."""
    shutil.copytree(clone.folder, folder, ignore=shutil.ignore_patterns("submitted"))
    for student in students:
        shutil.copytree(clone.folder / "submitted" / student, folder / "submitted" / student)
    return Clone(folder)
