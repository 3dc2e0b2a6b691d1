"""Two accounts take turns in a course with nbgrader's `groupshared`."""

import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest

from autograder.base.catalog import GIVEN, REPOSITORY
from tests.course.classes import SOLVED
from tests.course.clone import Clone
from tests.course.nbgrader.courses import DUE, TEST, TWO_DAYS_LATE, append, join, scores
from tests.helpers import write_root
from tests.prerequisites import NOT_APPLICABLE

pytestmark = pytest.mark.skipif(os.getuid() != 0, reason="only root can use other accounts")

TEACHER, ASSISTANT, GRADERS = "61001", "61002", "61000"
NAME = "lock-a"
CONFIG = """
c.CourseDirectory.course_id = "cs451"
c.Exchange.root = "{exchange}"
"""
# Some machines have a sandbox only for root.
SETTINGS = 'secret_file = "secret"\nlate_penalty = "10% per day"\nunconfined = true\n'
MILESTONE = f'milestones.a = {{ tests = ["{TEST}"], due = 2020-11-02T23:59:00Z }}'


@pytest.fixture
def top():
    """A directory that other accounts can enter, unlike pytest's."""
    needed = (Path(each, "file").parents for each in (REPOSITORY, sys.prefix, sys.base_prefix))
    if not all(path.stat().st_mode & 0o001 for parents in needed for path in parents):
        pytest.skip(f"{NOT_APPLICABLE}: other accounts cannot read this installation")
    with tempfile.TemporaryDirectory() as name:
        os.chmod(name, 0o755)
        yield Path(name)


def share_as_in_the_guide(directory):
    page = (REPOSITORY / "book/instructors_nbgrader.md").read_text()
    [commands] = re.findall(r"```bash\n(chgrp.*?)```", page, re.DOTALL)
    script = f"chown -R {TEACHER} .\n{commands.replace('graders', GRADERS)}"
    subprocess.run(["bash", "-ec", script], cwd=directory, check=True)


@pytest.mark.nightly
def test_either_account_can_repeat_every_step(top):
    config = CONFIG.format(exchange=top / "exchange")
    write_root(top, {"ada/nbgrader_config.py": config, "exchange/cs451/.keep": ""})
    course = join(top / "course", f"{config}c.CourseDirectory.groupshared = True", SETTINGS)
    append(course.folder / "nbgrader_config.py", "c.ExchangeCollect.check_owner = False")
    append(course.folder / "course.toml", MILESTONE)
    course.run("-m", "autograder", "secret", "new", "secret")
    share_as_in_the_guide(course.folder)
    share_as_in_the_guide(top / "exchange/cs451")
    ada, stub = Clone(top / "ada"), (GIVEN / "lock/lock.py").read_text()

    def run(account, *steps):
        return course.steps(["become", account, GRADERS], *steps)

    for account, code, time, score in [
        (TEACHER, stub, DUE, "0.0"),
        (ASSISTANT, SOLVED, TWO_DAYS_LATE, "80.0"),
    ]:
        run(account, *([f"{step}_assignment", NAME, "--force"] for step in ("generate", "release")))
        ada.steps(
            ["fetch_assignment", NAME, "--replace"],
            ["write", f"{NAME}/lock/lock.py", code],
            ["submit", NAME, "--student=ada", f"--Exchange.timestamp_format={time}"],
        )
        grading = [[step, NAME] for step in ("autograde", "generate_feedback", "release_feedback")]
        assert "WARNING" not in run(account, ["collect", NAME, "--update"], *grading, ["export"])
        assert scores(course) == {(NAME, "ada"): score}

    record = course.folder / f"autograded/.verdicts/{NAME}/students/ada.json"
    assert "WARNING" not in run(TEACHER, *grading, ["export"])
    assert (record.stat().st_uid, record.stat().st_mode & 0o777) == (int(ASSISTANT), 0o660)
    ada.steps(["fetch_feedback", NAME, "--student=ada"])
    page = (ada.folder / NAME / "feedback" / TWO_DAYS_LATE / f"{NAME}.html").read_text()
    assert "80 of 100 points" in page
    assert "The notebook is" not in page  # the top-level one is not taken for the lab's

    record.chmod(0o600)  # as earlier releases left it
    assert "ada.json cannot be read: Permission denied" in run(TEACHER, ["refused", "export"])
    assert scores(course) == {(NAME, "ada"): ""}
    run(ASSISTANT, ["export"])
    assert record.stat().st_mode & 0o777 == 0o660
