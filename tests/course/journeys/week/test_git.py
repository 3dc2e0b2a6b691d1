"""The guide's recipe for Git grades the ordinary week from real repositories."""

from __future__ import annotations

import os
import subprocess
from datetime import datetime
from pathlib import Path

import pytest

from autograder.base.catalog import GIVEN
from tests.course import guide
from tests.course.journeys.week.downloads import DOWNLOADED, STUDENTS, at
from tests.course.journeys.week.test_week import GRADES, column, reuse_verdicts
from tests.course.journeys.whole_term.platforms import touch

pytestmark = [pytest.mark.slow, pytest.mark.snapshot]


def commit(repository: Path, code: bytes, time: datetime) -> None:
    file = repository / "labs/lock/lock.py"
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(code)
    env = {"PATH": os.environ["PATH"], "GIT_COMMITTER_DATE": time.isoformat()}
    git = ["git", "-c", "user.name=Student", "-c", "user.email=student@uni.example"]
    for arguments in ["init"], ["add", "."], ["commit", "-m", "Work on the lock"]:
        subprocess.run([*git, *arguments], cwd=repository, env=env, check=True, capture_output=True)


def publish(server: Path, course: Path) -> None:
    """Create the repositories from the stub. List the students, and the repositories with work."""
    roster, repositories = "Name,Username,GitHub username,Lock\n", ""
    for each in STUDENTS:
        account = f"{each.first}-{each.last}".lower()
        roster += f"{each.first} {each.last},{each.login},{account},\n"
        commit(server / f"lock-{account}", (GIVEN / "lock/lock.py").read_bytes(), at("11-02 09:00"))
        for time in each.uploads:
            commit(server / f"lock-{account}", each.code(time), time)
        if each.uploads:
            repositories += f"{(server / f'lock-{account}').as_uri()}\n"
    (course / "roster.csv").write_text(roster)
    (course / "repositories.txt").write_text(repositories)


@pytest.mark.nightly
def test_git_needs_only_the_late_time(
    canvas: Path, tmp_path: Path, pytestconfig: pytest.Config, monkeypatch: pytest.MonkeyPatch
) -> None:
    run = guide._run

    def run_in_november(command: str, directory: Path) -> guide.Result:
        if command.startswith("autograder import"):
            touch([directory / "clones", *directory.glob("clones/**/*")], DOWNLOADED)
        return run(command, directory)

    monkeypatch.setattr(guide, "_run", run_in_november)
    publish(tmp_path / "server", tmp_path)
    reuse_verdicts(canvas, tmp_path)
    results = guide.follow("instructors_platforms", tmp_path, pytestconfig, "Git")
    assert column(tmp_path / "roster.csv", "Username", "Lock") == GRADES
    assert [each.returncode for each in results if each.returncode] == [3, 1]
    assert column(tmp_path / "exceptions.csv", "student", "submitted_at").keys() == {"dwu"}

    # A repository with only the starter code gets a zero too, and causes no hold.
    guide._run("git -C clones clone --quiet ../server/lock-gus-berg", tmp_path)
    commands = "import clones --roster roster.csv", "grade-class submitted"
    imported, graded = (guide._run(f"autograder {each} --lab lock", tmp_path) for each in commands)
    assert (imported.returncode, graded.returncode) == (0, 1)
    assert list(tmp_path.glob("submitted/gberg/lock/**/lock.py"))
    assert column(tmp_path / "results/lock/class.csv", "student", "final_points") == GRADES
