"""Stored files are private unless their directory is shared, and a denied read is not damage."""

import errno
import io
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest

from autograder.base.catalog import LABS
from autograder.course.errors import CourseError
from autograder.course.files import write_json
from autograder.course.grades.ledger import read_ledger
from autograder.course.grades.penalty_source import read_penalty_source
from autograder.course.grades.verdicts import read_rows
from autograder.course.runner.result_store import ResultStore, StoredStudent
from autograder.course.settings.grading_config import probe_sandbox
from autograder.course.submissions.receipts import read_receipt
from tests.course.classes import SOLVED
from tests.course.lms.imports import bring_in, pack
from tests.course.nbgrader.courses import QUICK
from tests.helpers import write_root
from tests.prerequisites import NOT_APPLICABLE


@pytest.mark.parametrize(("directory", "file"), [(0o775, 0o600), (0o2755, 0o600), (0o2775, 0o660)])
def test_only_a_shared_directory_gives_the_group_access(directory, file, tmp_path):
    os.chown(tmp_path, -1, os.getgid())
    tmp_path.chmod(directory)
    write_json(tmp_path / "grades.json", {})
    assert (tmp_path / "grades.json").stat().st_mode & 0o777 == file


@pytest.mark.parametrize(
    "read",
    [
        read_ledger,
        read_rows,
        read_penalty_source,
        lambda directory: read_receipt(directory, LABS["lock"]),
        lambda directory: ResultStore(directory).read(StoredStudent("ada")),
    ],
)
def test_a_permission_error_is_named(read, tmp_path, monkeypatch):
    def deny(*arguments, **options):  # no mode would stop root
        raise OSError(errno.EACCES, os.strerror(errno.EACCES))

    (tmp_path / ".lock.receipt.json").touch()
    with monkeypatch.context() as patch:
        patch.setattr(io, "open", deny)
        patch.setattr(os, "open", deny)
        with pytest.raises(CourseError, match="cannot be read: Permission denied"):
            read(tmp_path)


@pytest.mark.parametrize(("download", "file"), [("all.zip", "all.zip"), ("all", "all/ada/lock.py")])
def test_import_names_a_permission_error(download, file, tmp_path, monkeypatch):
    def guarded(path, *arguments, **options):
        if str(path).endswith(file):
            raise OSError(errno.EACCES, os.strerror(errno.EACCES))
        return open(path, *arguments, **options)

    monkeypatch.chdir(tmp_path)
    write_root(tmp_path, {"all/ada/lock.py": "x = 1", "all/bob/lock.py": "x = 2"})
    write_root(tmp_path, {"roster.csv": "Name,Username\nAda L,ada\nBob K,bob\n"})
    pack({"ada/lock.py": "x = 1"}, "all.zip")
    monkeypatch.setattr(io, "open", guarded)
    output = bring_in(download, "--roster", "roster.csv").output
    assert "cannot be read: Permission denied" in " ".join(output.split())


@pytest.mark.slow
@pytest.mark.skipif(os.getuid() != 0, reason="only root's nodes run as another user")
@pytest.mark.parametrize("command", ["grade submitted/ada", "grade-class submitted"])
def test_nodes_of_another_user_run_a_private_submission(command):
    if not probe_sandbox(["uid"]):
        pytest.skip(f"{NOT_APPLICABLE}: other accounts cannot read this installation")
    with tempfile.TemporaryDirectory() as name:  # other accounts cannot enter pytest's
        course = Path(name)
        course.chmod(0o755)
        write_root(course, {"course.toml": QUICK, "submitted/ada/lock/lock.py": SOLVED})
        (course / "submitted").chmod(0o700)
        options = "--lab", "lock", "--course", "course.toml", "--sandbox", "uid"
        words = [sys.executable, "-m", "autograder", *command.split(), *options]
        done = subprocess.run(words, cwd=course, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout
