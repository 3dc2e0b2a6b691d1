"""The grading options for a lab. They are the same for every student, so that grading is fair."""

from __future__ import annotations

import os
import stat
import tempfile
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from pathlib import Path

from autograder.base.catalog import GIVEN, REPOSITORY
from autograder.cluster.errors import ASSERTIONS_DISABLED, HarnessFault
from autograder.cluster.hosts.machine import trouble_behind
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.secret import FILE_VARIABLE, course_secret, fingerprint
from autograder.cluster.runner.settings import Settings
from autograder.cluster.sandbox import BEST, SANDBOX_LEVELS
from autograder.cluster.sandbox.levels import python_paths
from autograder.course.errors import CourseError
from labs.node.hosts import limits

UNCONFINED = "none"  # the sandbox level that provides no isolation
TIME_LIMIT = 540.0  # seconds; below Gradescope's default timeout


@dataclass(frozen=True)
class GradingConfig:
    """The options with which a submission is graded.

    Attributes:
        seeds: The number of runs per test, or None for the suite's default.
        time_limit: The limit for the whole submission, in seconds of real time.
        sandbox: A sandbox level, or `BEST` for the strongest one available.
        unconfined: Whether grading without a sandbox is allowed.
        secret_file: The file with the course secret, or None to use the environment's.
        jobs: The number of tests to run in parallel.
        minimize: Whether to minimize one failed test of each submission.
    """

    seeds: int | None = None
    time_limit: float = TIME_LIMIT
    sandbox: str = BEST
    unconfined: bool = False
    secret_file: Path | None = None
    jobs: int = 1
    minimize: bool = False

    def with_options(
        self, sandbox: str | None, unconfined: bool, minimize: bool = False
    ) -> GradingConfig:
        """Return a copy in which the options given on the command line override the settings."""
        return replace(
            self,
            sandbox=sandbox or self.sandbox,
            unconfined=unconfined or self.unconfined,
            minimize=minimize or self.minimize,
        )

    def resolved(self) -> GradingConfig:
        """Return a copy with the sandbox level that this machine will use.

        Call this once per class, so that all submissions get the same level.

        Raises:
            CourseError: If the secret is unreadable or exposed, no permitted sandbox level is
                available, or this process's setup would change verdicts.
        """
        if not __debug__:
            raise CourseError(ASSERTIONS_DISABLED)
        self.check_secret()
        _check_hard_limits()
        level = _best_sandbox_level(self.unconfined) if self.sandbox == BEST else self.sandbox
        if self.sandbox not in (BEST, UNCONFINED) and not probe_sandbox([level]):
            raise CourseError(
                f"The sandbox level {level} is not available on this machine. "
                f"Choose another level, or {BEST} for the strongest one that is."
            )
        if level == UNCONFINED and not self.unconfined:
            raise CourseError(
                "Submissions are not graded without a sandbox unless you allow it: "
                "set unconfined = true in course.toml."
            )
        file = self.secret_path()
        if level == "uid" and not self.unconfined and file and _is_world_readable(file):
            raise CourseError(
                f"At the sandbox level uid, submissions can read the secret. Run: chmod 600 {file}"
            )
        return replace(self, sandbox=level)

    def environment(self) -> Mapping[str, str]:
        """Return the environment of the grading subprocess, which is how it receives the secret."""
        inherited = {k: v for k, v in os.environ.items() if not k.startswith("PYTEST_")}
        if file := self.secret_file or inherited.get(FILE_VARIABLE):
            inherited[FILE_VARIABLE] = str(Path(file).absolute())  # it runs in another directory
        return inherited

    def secret_path(self) -> Path | None:
        """Return the path of the secret file, or None if the secret is not in a file."""
        named = self.environment().get(FILE_VARIABLE)
        return Path(named) if named else None

    def fingerprint(self) -> str:
        """Return the fingerprint of the course secret, or "" if the secret cannot be read."""
        try:
            return fingerprint(course_secret(self.environment()))
        except (OSError, ValueError):
            return ""

    def check_secret(self) -> None:
        """Raise `CourseError` if the course secret cannot be read, or students could read it."""
        try:
            course_secret(self.environment())
        except PermissionError as error:
            raise CourseError(
                f"The course secret cannot be read: {error}. Its owner can share it with `chmod g+r`."
            ) from None
        except (OSError, ValueError) as error:
            raise CourseError(f"The course secret cannot be read: {error}.") from None
        if file := self.secret_path():
            for directory in (GIVEN, REPOSITORY / "autograder", *map(Path, python_paths())):
                if file.resolve().is_relative_to(directory.resolve()):
                    raise CourseError(
                        f"The secret {file} is inside {directory}, which students or their "
                        "programs can read. Move it elsewhere."
                    )


def _is_world_readable(file: Path) -> bool:
    is_reachable = all(parent.stat().st_mode & stat.S_IXOTH for parent in file.resolve().parents)
    return is_reachable and bool(file.stat().st_mode & stat.S_IROTH)


def _check_hard_limits() -> None:
    """Raise `CourseError` if nodes would inherit lower limits than labs/LIMITS.md promises."""
    import resource  # only POSIX has it

    for kind, flag, unit, needed in (
        (resource.RLIMIT_AS, "v", "bytes of memory", limits.MEMORY),
        (resource.RLIMIT_NOFILE, "n", "open files", limits.OPEN_FILES),
        (resource.RLIMIT_FSIZE, "f", "bytes per file", limits.FILE_SIZE),
        (resource.RLIMIT_CPU, "t", "CPU seconds", limits.CPU + 1),
    ):
        _, hard = resource.getrlimit(kind)
        if hard != resource.RLIM_INFINITY and hard < needed:
            raise CourseError(
                f"Processes here are limited to {hard:,} {unit}, but a node may need {needed:,}. "
                f"Raise the limit that `ulimit -H{flag}` shows, or grade on another machine."
            )


def _best_sandbox_level(unconfined: bool) -> str:
    """Return the strongest sandbox level that works on this machine, or raise `CourseError`."""
    if level := probe_sandbox(name for name in SANDBOX_LEVELS if unconfined or name != UNCONFINED):
        return level
    raise CourseError(
        "No sandbox is available on this machine. Grade on another machine, or set "
        "unconfined = true in course.toml inside a container or a virtual machine."
    )


def probe_sandbox(levels: Iterable[str]) -> str | None:
    """Return the first of the sandbox levels that works on this machine, or None."""
    with tempfile.TemporaryDirectory(prefix="autograder-") as directory:
        os.chmod(directory, 0o711)
        root = Path(directory, "root")
        root.mkdir(0o755)
        runner = Runner(Settings(root, GIVEN, sandbox_levels=tuple(levels)))
        try:
            return runner.sandbox()
        except (HarnessFault, OSError) as error:
            if cause := trouble_behind(error):
                raise CourseError(f"Grading cannot start: {cause}.") from None
            if isinstance(error, OSError):
                raise
            return None
        finally:
            runner.close()
