"""Supervision of the grading subprocess: start it, enforce its time limit and kill its children."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import IO

from autograder.base.catalog import REPOSITORY
from autograder.cluster.hosts.machine import starting_process
from autograder.course.runner.infinite_loops import wait_for_verdict
from autograder.course.settings.grading_config import GradingConfig
from autograder.grading.grade import GradingRequest

# Files in the work directory.
REQUEST_FILE = "request.json"
GRADE_FILE = "grade.json"
JOURNAL = "journal"  # one line per verdict, written as soon as the verdict is known
_GRADER = "autograder.course.runner.grader_main"
_KILL_TIMEOUT = 10.0  # seconds to wait for the killed subprocess to exit
_STDERR_TAIL_BYTES = 2_000


@dataclass(frozen=True)
class ExitInfo:
    """The subprocess's exit code (None if it timed out) and the end of its standard error."""

    code: int | None
    stderr: str


def run_grader(work_dir: Path, request: GradingRequest, config: GradingConfig) -> ExitInfo:
    """Grade a request in a subprocess, for at most `config.time_limit` seconds.

    If a node is in an infinite loop at the time limit, its test gets a little more time to fail.
    """
    (work_dir / REQUEST_FILE).write_text(request.to_json(), encoding="ascii")

    def extend(process: subprocess.Popen[bytes]) -> int | None:
        return wait_for_verdict(process, work_dir / JOURNAL, config.jobs)

    return run_module(_GRADER, work_dir, config, extend)


def run_module(
    module: str,
    work_dir: Path,
    config: GradingConfig,
    extend: Callable[[subprocess.Popen[bytes]], int | None] | None = None,
) -> ExitInfo:
    """Run a module on a work directory. At the time limit, `extend` may wait longer for its exit code.

    The subprocess runs in its own session, and its whole process group is killed afterwards. Its
    temporary files go into `work_dir`, so removing that directory cleans up everything.
    """
    scratch = work_dir / "scratch"
    scratch.mkdir(0o711)
    stderr_file = work_dir / "stderr"
    with stderr_file.open("wb") as stderr:
        environment = {**config.environment(), "TMPDIR": str(scratch)}
        with starting_process():
            process = start(work_dir, environment, stderr, module)
        try:
            code = wait(process, config.time_limit)
            if code is None and extend:
                code = extend(process)
        finally:
            _kill_group(process)
    return ExitInfo(code, _read_tail(stderr_file))


def start(
    work_dir: Path, environment: dict[str, str], stderr: IO[bytes], module: str = _GRADER
) -> subprocess.Popen[bytes]:
    """Start the subprocess. It exits when the pipe to its standard input closes."""
    return subprocess.Popen(
        [sys.executable, "-m", module, str(work_dir)],
        cwd=REPOSITORY,
        env=environment,
        stdin=subprocess.PIPE,
        stdout=subprocess.DEVNULL,
        stderr=stderr,
        start_new_session=True,
    )


def wait(process: subprocess.Popen[bytes], limit: float) -> int | None:
    """Return the exit code, or None if the process is still running after `limit` seconds."""
    try:
        return process.wait(limit)
    except subprocess.TimeoutExpired:
        return None


def _kill_group(process: subprocess.Popen[bytes]) -> None:
    """Kill the rest of the process group. Its ID cannot be reused while it has members."""
    try:
        os.killpg(process.pid, signal.SIGKILL)
    except (ProcessLookupError, PermissionError):
        pass
    process.wait(_KILL_TIMEOUT)
    if process.stdin is not None:
        process.stdin.close()


def _read_tail(file: Path) -> str:
    with file.open("rb") as opened:
        opened.seek(max(0, file.stat().st_size - _STDERR_TAIL_BYTES))
        return opened.read(_STDERR_TAIL_BYTES).decode(errors="replace").strip()
