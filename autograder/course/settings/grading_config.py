"""The grading options for a lab. They are the same for every student, so that grading is fair."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Mapping
from dataclasses import dataclass, replace
from pathlib import Path

from autograder.catalog import GIVEN
from autograder.cluster.errors import HarnessFault
from autograder.cluster.runner.runs import Runner, Settings
from autograder.cluster.runner.secret import FILE_VARIABLE, course_secret, fingerprint
from autograder.cluster.sandbox import BEST, SANDBOX_LEVELS
from autograder.course.errors import CourseError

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
            CourseError: If the secret is unreadable, or no permitted sandbox level is available.
        """
        self.check_secret()
        level = _best_sandbox_level(self.unconfined) if self.sandbox == BEST else self.sandbox
        if level == UNCONFINED and not self.unconfined:
            raise CourseError(
                "Submissions are not graded without a sandbox unless you allow it: "
                "use --unconfined, or set unconfined = true in course.toml."
            )
        return replace(self, sandbox=level)

    def environment(self) -> Mapping[str, str]:
        """Return the environment of the grading subprocess, which is how it receives the secret."""
        inherited = {k: v for k, v in os.environ.items() if not k.startswith("PYTEST_")}
        if self.secret_file is None:
            return inherited
        return inherited | {FILE_VARIABLE: str(self.secret_file.absolute())}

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
        """Raise `CourseError` if the course secret cannot be read."""
        try:
            course_secret(self.environment())
        except (OSError, ValueError) as error:
            raise CourseError(f"The course secret cannot be read: {error}.") from None


def _best_sandbox_level(unconfined: bool) -> str:
    """Return the strongest sandbox level that works on this machine, or raise `CourseError`."""
    levels = tuple(level for level in SANDBOX_LEVELS if unconfined or level != UNCONFINED)
    with tempfile.TemporaryDirectory(prefix="autograder-") as directory:
        os.chmod(directory, 0o711)
        root = Path(directory, "root")
        root.mkdir(0o755)
        runner = Runner(Settings(root, GIVEN, sandbox_levels=levels))
        try:
            return runner.sandbox()
        except HarnessFault:
            raise CourseError(
                "No sandbox is available on this machine. Grade on another machine, or use "
                "--unconfined inside a container or a virtual machine."
            ) from None
        finally:
            runner.close()
