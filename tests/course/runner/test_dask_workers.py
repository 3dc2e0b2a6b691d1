"""Grading on the workers of a Dask scheduler, started by the commands of `book/instructors_cluster.md`."""

from __future__ import annotations

import csv
import os
import re
import socket
import subprocess
import sys
import sysconfig
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import psutil
import pytest
from distributed import Client, LocalCluster

from autograder.base.catalog import LABS, REPOSITORY
from autograder.cluster.sandbox import levels
from autograder.course.errors import CourseError
from autograder.course.runner import dask_workers
from autograder.course.runner.dask_workers import Workers, connect_to_workers
from autograder.course.settings.grading_config import GradingConfig
from autograder.course.submission_files import Submission
from autograder.grading.provenance import suite_version
from tests.course.classes import CONFIG, SOLVED, autograder, environment, submit
from tests.course.clone import LEFT_OUT
from tests.course.term import make_course
from tests.helpers import STARTUP

pytestmark = pytest.mark.usefixtures("tiny_lock_suite")

PAGE = (REPOSITORY / "book/instructors_cluster.md").read_text(encoding="utf-8")
ON_SLURM, ON_KUBERNETES = re.findall(r"^```console\n(.*?)^```", PAGE, re.MULTILINE | re.DOTALL)
(CERTIFICATES,) = re.findall(r"^```yaml\n(.*?)^```", PAGE, re.MULTILINE | re.DOTALL)
TIMEOUT = 60.0  # seconds of real time, generous enough for a busy machine
# The fake Slurm and Kubernetes commands start each job locally, in the current directory.
START_JOB = """case $job in *scheduler*) job="$job --host 127.0.0.1" ;; esac
exec sh -c "exec $job" >>jobs.log 2>&1 &
echo $! >>jobs
"""
FAKE_COMMANDS = {
    "sbatch": f"#!/bin/sh\nfor job; do :; done\n{START_JOB}",
    "kubectl": f"""#!/bin/sh
case "$*" in *" -- "*) ;; *) exit ;; esac
job=$(echo "$*" | sed 's|.* -- ||; s|//scheduler|//127.0.0.1|')
{START_JOB}""",
}


@pytest.fixture
def course(tmp_path: Path) -> Iterator[Path]:
    """A course directory with submissions, a secret and fake cluster commands. Kills all jobs
    afterwards.
    """
    for name in ("ada", "bob", "cyd"):
        submit(tmp_path / "submitted", name, SOLVED)
    submit(tmp_path / "submitted", "dan", SOLVED.replace("async def release", "async def free"))
    (tmp_path / "secret").write_text("a secret of this test")
    settings = f'secret_file = "secret"\nseeds = 1\n[labs.lock]\nleft_out = {LEFT_OUT}\n'
    (tmp_path / "course.toml").write_text(settings)
    (tmp_path / "tls.yaml").write_text(CERTIFICATES)
    (tmp_path / "bin").mkdir()
    for name, program in FAKE_COMMANDS.items():
        (tmp_path / "bin" / name).write_text(program)
        (tmp_path / "bin" / name).chmod(0o755)
    yield tmp_path
    kill(jobs(tmp_path))


def jobs(course: Path) -> list[psutil.Process]:
    """Return the running jobs and their descendants."""
    found = []
    for number in (course / "jobs").read_text().split():
        with suppress(psutil.NoSuchProcess):
            job = psutil.Process(int(number))
            found += [job, *job.children(recursive=True)]
    return found


def kill(processes: list[psutil.Process]) -> None:
    """Kill processes, as if their machine had failed."""
    for process in processes:
        with suppress(psutil.NoSuchProcess):
            process.kill()
    psutil.wait_procs(processes, timeout=TIMEOUT)


def run_shell(course: Path, command: str) -> subprocess.Popen[str]:
    """Start a shell command with the virtual environment active."""
    places = [str(course / "bin"), str(Path(sys.executable).parent), os.environ["PATH"]]
    modules = os.pathsep.join(map(str, (REPOSITORY, STARTUP)))
    more = {"PATH": os.pathsep.join(places), "PYTHONPATH": modules}
    return subprocess.Popen(
        ["bash", "-c", command], cwd=course, env=environment(**more, DASK_CONFIG="tls.yaml"),
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
    )  # fmt: skip


def start(course: Path, *commands: str) -> None:
    """Run commands one after another, and check that each succeeds."""
    for command in commands:
        process = run_shell(course, command)
        output, _ = process.communicate(timeout=TIMEOUT)
        assert process.returncode == 0, output


def table(results: Path) -> bytes:
    return (results / "lock" / "class.csv").read_bytes()


def test_results_match_local_grading_despite_a_lost_worker(course: Path) -> None:
    key, scheduler, worker, grade = ON_SLURM.splitlines()
    start(course, key, scheduler, worker, worker)
    limit = time.monotonic() + TIMEOUT
    while not (course / "grading.json").exists():
        assert time.monotonic() < limit, (course / "jobs.log").read_text()
        time.sleep(0.1)
    with run_shell(course, grade) as grading:
        assert grading.stdout is not None
        lines = [next(line for line in grading.stdout if line.endswith(": graded\n"))]
        one = psutil.Process(int((course / "jobs").read_text().split()[1]))  # after the scheduler
        kill([*one.children(recursive=True), one])
        lines += grading.stdout
    assert grading.returncode == 1, lines  # points were lost
    assert sum(line.endswith(": graded\n") for line in lines) == 4
    here = autograder("grade-class", "submitted", "--lab", "lock", "--results", "here", cwd=course)
    assert here.returncode == 1, here.stdout
    assert table(course / "results") == table(course / "here")
    pages = (course / "results" / "lock" / "students").glob("*.pictures/*")
    assert {page.parent.name for page in pages} == {"dan.pictures"}


@pytest.mark.nightly
def test_results_are_saved_when_the_scheduler_is_lost(course: Path) -> None:
    key, *_ = ON_SLURM.splitlines()
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = str(free.getsockname()[1])
    page = ON_KUBERNETES.replace("\\\n", " ").replace("8786", port)
    *commands, grade = page.replace(
        "--nthreads 4", "--nthreads 1"
    ).splitlines()  # one after the other
    start(course, key, *commands)
    with run_shell(course, grade) as grading:
        assert grading.stdout is not None
        next(line for line in grading.stdout if line.endswith(": graded\n"))
        kill(jobs(course))
        output = grading.stdout.read()
    assert grading.returncode == 2, output
    assert "The scheduler is gone. Restart it, then run the same command to continue." in output
    assert "The results so far are saved." in output
    kept = list((course / "results" / "lock" / "students").glob("*.json"))
    assert 1 <= len(kept) < 4
    rows = csv.DictReader(table(course / "results").decode().splitlines())
    assert {row["student"] for row in rows} == {record.stem for record in kept}


@contextmanager
def scheduler_with_a_worker() -> Iterator[Client]:
    with (
        LocalCluster(
            n_workers=1,
            processes=False,
            host="127.0.0.1",
            protocol="tcp://",
            dashboard_address="127.0.0.1:0",
        ) as cluster,
        Client(cluster) as client,
    ):
        yield client


def test_losing_the_last_worker_is_reported(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(dask_workers, "POLL", 0.05)
    monkeypatch.setattr(dask_workers, "WORKER_GRACE", 0.2)
    with scheduler_with_a_worker() as client:
        workers = Workers(client, "")
        client.retire_workers(list(client.nthreads()), close_workers=True)
        with pytest.raises(CourseError, match="The scheduler has no workers left"):
            workers.grade(Submission({}, []), LABS["lock"], GradingConfig())
    assert caplog.messages.count("No worker is left. Waiting 0.2 s for a new one.") == 1


def test_late_worker_with_another_version_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    def version() -> str:
        on_worker = threading.current_thread() is not threading.main_thread()
        return "0.0.1+abc" if on_worker else suite_version()

    monkeypatch.setattr(dask_workers, "suite_version", version)
    with (
        scheduler_with_a_worker() as client,
        pytest.raises(CourseError, match=r"The worker \S+ has version 0.0.1\+abc of the suite"),
    ):
        Workers(client, "").grade(Submission({}, []), LABS["lock"], GradingConfig())


def test_late_worker_with_another_python_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    def version() -> str:
        return "3.12" if threading.current_thread() is threading.main_thread() else "3.11"

    monkeypatch.setattr(sysconfig, "get_python_version", version)
    with (
        scheduler_with_a_worker() as client,
        pytest.raises(CourseError, match=r"The worker \S+ has Python 3.11, but this machine"),
    ):
        Workers(client, "x").grade(Submission({}, []), LABS["lock"], CONFIG)


def test_late_worker_without_the_sandbox_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(levels, "seccomp_filters", lambda _: None)
    config = GradingConfig(sandbox="landlock")
    with (
        scheduler_with_a_worker() as client,
        pytest.raises(CourseError, match=r"The worker \S+ cannot grade: .* landlock is not"),
    ):
        Workers(client, "x").grade(Submission({}, []), LABS["lock"], config)


def test_worker_that_cannot_import_hidden_tests_stops_grading(tmp_path: Path) -> None:
    lab = make_course(tmp_path).assignment("lock")
    (tmp_path / "hidden/lock/names.py").write_text("import absent")
    with (
        scheduler_with_a_worker() as client,
        pytest.raises(CourseError, match=r"A worker failed: .* No module named 'absent'"),
    ):
        Workers(client, "x").grade(Submission({}, []), lab, CONFIG)


class FakeClient:
    """A fake Dask client whose workers give these replies."""

    def __init__(self, **replies: object) -> None:
        self.replies = replies

    def run(self, function: object, config: GradingConfig, on_error: str) -> dict[str, object]:
        return self.replies


@pytest.mark.parametrize(
    ("output", "why"),
    [
        ({}, "no workers left"),
        ({"one": ModuleNotFoundError("autograder")}, "one has no autograder: install it there"),
        (
            {"one": CourseError("No sandbox is available.")},
            "one cannot grade: No sandbox",
        ),
        (
            {"one": ("0.0.1+abc", "uid")},
            r"one has version 0.0.1\+abc of the suite, but this machine",
        ),
        (
            {"one": (suite_version(), "uid"), "two": (suite_version(), "landlock")},
            r"levels differ \(one uses uid and two uses landlock\). Choose one with --sandbox",
        ),
    ],
)
def test_incompatible_workers_are_rejected(output: dict[str, object], why: str) -> None:
    with pytest.raises(CourseError, match=why):
        Workers(FakeClient(**output), "").resolved(GradingConfig())


def test_resolved_options_have_the_sandbox_level_of_the_workers() -> None:
    client = FakeClient(one=(suite_version(), "uid"), two=(suite_version(), "uid"))
    assert Workers(client, "").resolved(GradingConfig(seeds=2)) == GradingConfig(
        seeds=2, sandbox="uid"
    )


@pytest.mark.parametrize(
    ("address", "why"),
    [
        ("tcp://localhost:8786", "others on the network can read the course secret"),
        (
            "localhost:8786",
            "localhost:8786 does not identify a Dask scheduler. Expected tls://HOST:8786",
        ),
        ("secret", "That file does not identify a Dask scheduler"),
    ],
)
def test_unusable_address_is_rejected(
    address: str, why: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("secret").write_text("abc")
    with (
        pytest.raises(CourseError, match=why),
        connect_to_workers(address, GradingConfig(secret_file=tmp_path / "secret")),
    ):
        pass


def test_missing_certificate_is_explained() -> None:
    with (
        pytest.raises(CourseError, match="Dask has no certificate"),
        connect_to_workers("tls://localhost:1", GradingConfig()),
    ):
        pass
