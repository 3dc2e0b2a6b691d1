"""Remote grading on the workers of a Dask scheduler.

A worker receives one submission's files, the grading options and the course secret. It returns the
result and its diagrams, which the caller stores. Dask reassigns the tasks of a lost worker, so
losing one costs time but no results.
"""

from __future__ import annotations

import functools
import logging
import os
import sysconfig
import tempfile
import threading
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from autograder.base.catalog import LABS, Lab
from autograder.base.own_labs import read_lab, released_files
from autograder.base.project import install_command
from autograder.cluster.runner.secret import PUBLIC, course_secret
from autograder.cluster.sandbox import scratch_directory
from autograder.course.errors import CourseError
from autograder.course.runner.grade_one import GradingResult, grade_files, internal_error_result
from autograder.course.settings.grading_config import GradingConfig
from autograder.course.submission_files import Submission
from autograder.grading.instructor_tests import read_sources
from autograder.grading.provenance import suite_version

if TYPE_CHECKING:
    from distributed import Client, Future

_TLS, _TCP = "tls://", "tcp://"
_CONNECT_TIMEOUT = 20.0  # seconds
_FIRST_WORKER_TIMEOUT = 120.0  # seconds
WORKER_GRACE = 60.0  # seconds to wait for a new worker after the last one has left
POLL = 2.0  # seconds between checks that a worker is left
MAX_IN_FLIGHT = 256  # the number of submissions queued at the scheduler at once
_CHECK_LOCK = threading.Lock()  # on a worker, whose threads share one check


class _SchedulerFile(msgspec.Struct):
    """The contents of the file that `dask scheduler --scheduler-file` writes."""

    address: str


_decode_scheduler_file = msgspec.json.Decoder(_SchedulerFile).decode


class _Task(NamedTuple):
    """Everything that a worker needs to grade a submission exactly as this machine would."""

    submission: Submission
    lab: str
    config: GradingConfig
    secret: str
    suite: str
    selected: tuple[str, ...] | None = None
    own_tests: tuple[Mapping[str, bytes], ...] = ()  # the visible, hidden and own lab's files
    weights: tuple[tuple[str, int], ...] = ()
    python: str = ""


class Workers:
    """A connection to a Dask scheduler, used to grade submissions on its worker machines."""

    def __init__(self, client: Client, secret: str) -> None:
        self._client = client
        self._secret = secret
        self._lock = threading.Lock()
        self._checked = self._worker_seen = time.monotonic()

    def resolved(self, config: GradingConfig) -> GradingConfig:
        """Check that all workers can grade alike, and return the options with their sandbox level.

        Raises:
            CourseError: If a worker cannot grade, or the versions or sandbox levels differ.
        """
        replies = self._client.run(
            _describe_worker, replace(config, secret_file=None), on_error="return"
        )
        if not replies:
            raise CourseError("The scheduler has no workers left: start new ones.")
        levels: dict[str, str] = {}
        for worker, reply in sorted(replies.items()):
            if isinstance(reply, ImportError):
                raise CourseError(f"The worker {worker} has no autograder: install it there.")
            if isinstance(reply, BaseException):
                raise CourseError(f"The worker {worker} cannot grade: {reply}")
            suite, level, *python = reply  # earlier versions omit the last
            if suite != suite_version():
                raise CourseError(
                    f"The worker {worker} has version {suite} of the suite, but this machine has "
                    f"{suite_version()}. Install the same version on both."
                )
            if python and python[0] != _python_version():
                raise CourseError(
                    f"The worker {worker} has Python {python[0]}, but this machine has "
                    f"{_python_version()}. Install the same version on both."
                )
            levels.setdefault(level, worker)
        if len(levels) > 1:
            summary = " and ".join(f"{worker} uses {level}" for level, worker in levels.items())
            raise CourseError(
                f"The workers' sandbox levels differ ({summary}). Choose one with --sandbox."
            )
        return replace(config, sandbox=next(iter(levels)))

    def grade(
        self, submission: Submission, lab: Lab, config: GradingConfig, pictures: Path | None = None
    ) -> GradingResult:
        """Run `grade_files` on one of the workers.

        Raises:
            CourseError: If the scheduler or all workers are gone, or a worker cannot grade alike.
        """
        from concurrent.futures import CancelledError

        from distributed import KilledWorker

        remote = replace(config, secret_file=None)
        own = read_sources(lab.visible_tests), read_sources(lab.hidden_tests), released_files(lab)
        task = _Task(
            submission,
            lab.name,
            remote,
            self._secret,
            suite_version(),
            lab.selected,
            own,
            lab.weights,
            _python_version(),
        )
        result: GradingResult
        future = self._client.submit(_grade_on_worker, task, pure=False)
        try:
            while not self._finishes_soon(future):
                self._require_a_worker()
            result, diagrams = future.result()
        except KilledWorker as error:  # several workers died; this submission may be the cause
            return internal_error_result(error, submission, lab, config)
        except (CancelledError, OSError):
            raise CourseError(
                "The scheduler is gone. Restart it, then run the same command to continue."
            ) from None
        except CourseError:
            raise
        except Exception as error:
            self.resolved(config)  # names the worker if it joined late and cannot grade
            raise CourseError(f"A worker failed: {type(error).__name__}: {error}") from None
        finally:
            future.release()
        if pictures is not None:
            for name, data in diagrams.items():
                (pictures / name).write_bytes(data)
        return result

    @staticmethod
    def _finishes_soon(future: Future[Any]) -> bool:
        try:
            future.exception(timeout=POLL)
        except TimeoutError:
            return False
        return True

    def _require_a_worker(self) -> None:
        """Raise `CourseError` once the scheduler has had no worker for `WORKER_GRACE` seconds."""
        with self._lock:  # all waiting threads share one check
            if (now := time.monotonic()) - self._checked >= POLL:
                if self._client.nthreads():
                    self._worker_seen = now
                elif self._worker_seen == self._checked:
                    logging.getLogger(__name__).warning(
                        "No worker is left. Waiting %g s for a new one.", WORKER_GRACE
                    )
                self._checked = now
            if self._checked - self._worker_seen > WORKER_GRACE:
                raise CourseError("The scheduler has no workers left: start new ones.")


@contextmanager
def connect_to_workers(address: str, config: GradingConfig) -> Iterator[Workers]:
    """Connect to a scheduler, given its address or the path of its scheduler file.

    Raises:
        CourseError: If the scheduler is unreachable, has no workers or would expose the secret.
    """
    config.check_secret()
    secret = course_secret(config.environment())
    if not address.startswith((_TLS, _TCP)) and Path(address).is_file():
        address = _read_address(Path(address))
    if not address.startswith((_TLS, _TCP)):
        raise CourseError(
            f"{address or 'That file'} does not identify a Dask scheduler. "
            "Expected tls://HOST:8786, or the file that `dask scheduler --scheduler-file` writes."
        )
    if not address.startswith(_TLS) and secret != PUBLIC:
        raise CourseError(
            "With tcp://, others on the network can read the course secret as it is sent to the "
            "workers. Start the scheduler with TLS and use tls://."
        )
    with _connect(address) as client:
        yield Workers(client, secret)


def _read_address(file: Path) -> str:
    """Return the address in a scheduler file, or "" if it has none."""
    try:
        return _decode_scheduler_file(file.read_bytes()).address
    except (OSError, ValueError):
        return ""


@contextmanager
def _connect(address: str) -> Iterator[Client]:
    """Connect to the scheduler and wait for its first worker."""
    try:
        from distributed import Client
    except ImportError:
        raise CourseError(f"--on requires Dask: {install_command('distributed')}") from None
    try:
        client = Client(address, timeout=_CONNECT_TIMEOUT, set_as_default=False)
    except TypeError:  # Dask raises this if it has no certificate
        raise CourseError(
            "Dask has no certificate for tls://. Configure one in the file given by DASK_CONFIG."
        ) from None
    except OSError as error:
        raise CourseError(f"The scheduler {address} does not respond: {error}") from None
    with client:
        try:
            client.wait_for_workers(1, timeout=_FIRST_WORKER_TIMEOUT)
        except TimeoutError:
            raise CourseError(f"The scheduler {address} has no workers.") from None
        yield client


def _python_version() -> str:
    """Return Python's major and minor version, which decide what syntax a submission may use."""
    return sysconfig.get_python_version()


def _describe_worker(config: GradingConfig) -> tuple[str, str, str]:
    """Return the suite version, sandbox level and Python version of the worker on which this runs."""
    return suite_version(), config.resolved().sandbox, _python_version()


@functools.cache
def _check_worker(config: GradingConfig, python: str) -> None:
    """Raise `RuntimeError` if this worker, which may have joined late, cannot grade as requested."""
    if python and python != _python_version():
        raise RuntimeError(f"a worker joined with Python {_python_version()}")
    try:
        config.resolved()
    except CourseError as error:
        raise RuntimeError(str(error)) from None


def _install_tests(task: _Task, work_dir: Path) -> Lab:
    """Write the instructor's tests into a private directory, and return the lab that includes them."""
    directories = ["", "", ""]
    for number, sources in enumerate(task.own_tests):
        directory = work_dir / f"tests{number}" / task.lab
        directory.parent.mkdir(0o700)
        directory.mkdir()
        for name, data in sources.items():
            (directory / name).write_bytes(data)
        directories[number] = str(directory) if sources else ""
    visible, hidden, own_lab = directories
    return replace(
        read_lab(Path(own_lab)) if own_lab else LABS[task.lab],
        selected=task.selected,
        weights=task.weights,
        visible_tests=visible,
        hidden_tests=hidden,
    )


def _grade_on_worker(task: _Task) -> tuple[GradingResult, Mapping[str, bytes]]:
    """Grade a submission, and return the result and the diagrams by file name."""
    if task.suite != suite_version():
        raise RuntimeError(f"a worker joined with version {suite_version()} of the suite")
    with _CHECK_LOCK:
        _check_worker(task.config, task.python)
    with scratch_directory(os.path.realpath(tempfile.gettempdir())) as work_dir:
        secret, diagram_dir = work_dir / "secret", work_dir / "pictures"
        secret.touch(0o600)
        secret.write_text(task.secret, encoding="utf-8")
        diagram_dir.mkdir()
        config = replace(task.config, secret_file=secret)
        result = grade_files(task.submission, _install_tests(task, work_dir), config, diagram_dir)
        return result, {file.name: file.read_bytes() for file in diagram_dir.iterdir()}
