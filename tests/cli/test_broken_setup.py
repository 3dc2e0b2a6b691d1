"""A command whose sandbox, secret, settings or interpreter is unusable stops with one message."""

from __future__ import annotations

import resource
import subprocess
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner

from autograder.__main__ import autograder as cli
from autograder.base.catalog import REPOSITORY
from autograder.cli.grade_sandbox import choose_sandbox
from autograder.cluster.runner.secret import FILE_VARIABLE, VARIABLE, fingerprint
from autograder.cluster.sandbox import levels
from autograder.course.errors import CourseError
from autograder.course.runner.grade_one import grade_files
from autograder.course.settings import grading_config
from autograder.course.settings.grading_config import GradingConfig
from autograder.course.submission_files import Submission
from tests.cluster.sandbox.conftest import open_folder
from tests.course.classes import CONFIG, LOCK, SOLVED, submit

GRADE = "grade submitted/ada --lab lock --seeds 1 --jobs 1"
GRADE_CLASS, CHECKOFF = "grade-class submitted --lab lock", "checkoff submitted --lab lock"
GRADESCOPE = "gradescope lock --out lock.zip"
PYTEST = "-m pytest submitted/ada/lock --seeds 1 -p no:cacheprovider"
ONE_TEST = '[labs.lock.milestones.one]\ntests = ["test_long_hold"]'
GRADE_ONE_TEST = "-m autograder grade submitted/ada --lab lock-one --course course.toml --seeds 1"


@pytest.fixture(autouse=True)
def course(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    for name in (VARIABLE, FILE_VARIABLE):
        monkeypatch.delenv(name, raising=False)
    submit(tmp_path / "submitted", "ada", SOLVED)


def refusal(command: str) -> str:
    """Return the only line of a command that must exit with 2 and write nothing."""
    before = set(Path().rglob("*"))
    result = CliRunner().invoke(cli, command.split())
    assert result.exit_code == 2, (result.output, result.exception)
    assert set(Path().rglob("*")) == before
    [message] = result.stderr.splitlines()
    return message


def python(arguments: str) -> tuple[int, str]:
    done = subprocess.run(
        [sys.executable, *arguments.split()], capture_output=True, text=True, timeout=300
    )
    return done.returncode, " ".join((done.stdout + done.stderr).split())


# ---- The sandbox and the limits ------------------------------------------------------------------


@pytest.mark.parametrize("command", [GRADE, GRADE_CLASS, CHECKOFF])
@pytest.mark.parametrize(
    ("level", "message"), [("best", "No sandbox is available"), ("uid", "uid is not available")]
)
def test_missing_libseccomp(command, level, message, monkeypatch):
    monkeypatch.setenv(VARIABLE, "a secret")
    monkeypatch.setattr(levels, "seccomp_filters", lambda _: None)
    assert message in refusal(f"{command} --sandbox {level}")


@pytest.mark.parametrize(
    ("file", "option"),
    [("other.toml", "--course other.toml"), ("course.toml", ""), ("secret-of-course", "")],
)
def test_a_submission_does_not_run_without_a_sandbox(file, option, monkeypatch):
    monkeypatch.setattr(levels, "seccomp_filters", lambda _: None)
    Path(file).touch()
    assert "No sandbox is available" in refusal(f"{GRADE} {option}")


def test_practice_needs_no_sandbox():
    Path("course.toml").touch()
    submit(Path(), "labs", SOLVED)
    assert choose_sandbox("best", "virtual", Path("labs"), False, False) == "best"


@pytest.mark.parametrize(
    ("setting", "option"), [("unconfined = true\n", ""), ("", "--sandbox none")]
)
def test_grading_without_a_sandbox_is_labeled(setting, option):
    Path("pyseccomp.py").write_text("raise ImportError")
    Path("course.toml").write_text(setting + ONE_TEST)
    code, output = python(f"{GRADE_ONE_TEST} {option}")
    assert (code, "NOT CONFINED" in output) == (0, True), output


def test_pytest_options_in_the_environment_do_not_remove_the_sandbox(monkeypatch):
    monkeypatch.setenv("PYTEST_ADDOPTS", "--host inline")
    Path("course.toml").write_text(ONE_TEST)
    code, output = python(GRADE_ONE_TEST)
    assert (code, "confined by" in output) == (0, True), output


def test_submission_that_the_user_of_the_nodes_cannot_read_is_undecided():
    Path("submitted/ada/lock/lock.py").chmod(0o600)
    Path("course.toml").write_text(ONE_TEST)
    Path("at_uid.py").write_text(
        "from autograder.__main__ import main\n"
        "from autograder.cluster.runner.runs import Runner\n"
        "Runner.sandbox = lambda _: 'uid'\n"
        "main()"
    )
    code, output = python(GRADE_ONE_TEST.replace("-m autograder", "at_uid.py"))
    assert (code, "another user, who cannot read" in output) == (3, True), output


def test_pytest_rejects_a_sandbox_for_a_host_that_has_none():
    code, output = python(f"{PYTEST} --host inline --sandbox landlock")
    assert (code, "--host inline has no sandbox" in output) == (4, True), output


@pytest.mark.parametrize("name", ["RLIMIT_AS", "RLIMIT_NOFILE", "RLIMIT_FSIZE", "RLIMIT_CPU"])
def test_hard_limit_below_that_of_a_node(name, monkeypatch):
    real, low = resource.getrlimit, getattr(resource, name)
    monkeypatch.setattr(resource, "getrlimit", lambda kind: (9, 9) if kind == low else real(kind))
    monkeypatch.setenv(VARIABLE, "a secret")
    assert "limited to 9 " in refusal(GRADE_CLASS)


# ---- The secret and the settings -----------------------------------------------------------------


@pytest.mark.parametrize("command", ["labs", GRADE, GRADE_CLASS, CHECKOFF, GRADESCOPE])
@pytest.mark.parametrize("name", ["missing", "empty", "."])
def test_unreadable_secret(command, name, monkeypatch):
    Path("empty").touch()
    monkeypatch.setenv(FILE_VARIABLE, name)
    assert "secret cannot be read" in refusal(command)


def test_unreadable_secret_stops_pytest(monkeypatch):
    monkeypatch.setenv(FILE_VARIABLE, "missing")
    code, output = python(PYTEST)
    assert (code, "secret cannot be read" in output) == (4, True), output


def test_relative_path_of_the_secret_reaches_the_grader(monkeypatch):
    Path("autumn").write_text("a secret")
    monkeypatch.setenv(FILE_VARIABLE, "autumn")
    result = grade_files(Submission({}, []), LOCK, CONFIG)
    assert result.grade.provenance.secret == fingerprint("a secret")


def test_secret_among_the_provided_files(tmp_path, monkeypatch):
    monkeypatch.setattr(grading_config, "GIVEN", tmp_path)
    Path("secret").write_text("a secret")
    with pytest.raises(CourseError, match="which students or their programs can read"):
        GradingConfig(secret_file=Path("secret")).check_secret()


def test_secret_that_the_user_of_the_nodes_can_read(monkeypatch):
    monkeypatch.setattr(grading_config, "_best_sandbox_level", lambda _: "uid")
    with open_folder() as folder:
        (folder / "secret").write_text("a secret")
        (folder / "secret").chmod(0o644)
        config = GradingConfig(secret_file=folder / "secret")
        with pytest.raises(CourseError, match="chmod 600"):
            config.resolved()
        folder.chmod(0o700)
        assert config.resolved().sandbox == "uid"


@pytest.mark.parametrize("command", [GRADE_CLASS, CHECKOFF, GRADESCOPE, "handout out --lab lock"])
@pytest.mark.parametrize("text", [None, "[", 'hiden_tests = "a"', 'hidden_tests = "missing"'])
def test_broken_settings_never_give_way_to_the_defaults(command, text):
    Path("course.toml").symlink_to("target.toml")
    if text is not None:
        Path("target.toml").write_text(text)
    assert ".toml" in refusal(command)


# ---- Python without assertions -------------------------------------------------------------------


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        (f"-m autograder {GRADE}", 2),
        (f"-m autograder {GRADE_CLASS}", 2),
        ("-m autograder kv conformance --root solutions file --kills 0", 2),
        (PYTEST, 4),
    ],
)
def test_disabled_assertions_stop_the_command(command, expected, monkeypatch):
    Path("solutions").symlink_to(REPOSITORY / "solutions")
    monkeypatch.setenv("PYTHONOPTIMIZE", "1")
    code, output = python(command)
    assert (code, "Unset PYTHONOPTIMIZE" in output) == (expected, True), output


def test_run_without_assertions_is_undecided():
    Path("script.py").write_text(
        "from pathlib import Path\n"
        "from autograder.cluster.runner.runs import Runner, Settings\n"
        "async def test(cluster): assert False\n"
        "print(Runner(Settings(Path(), Path(), 'inline')).run_once(test, 1).verdict.value)"
    )
    assert python("-O script.py") == (0, "UNKNOWN")
