"""The state that the cluster tests of one pytest run share, and the commands that repeat a run."""

from __future__ import annotations

import os
from contextlib import ExitStack
from pathlib import Path

import pytest

from autograder.base.catalog import GIVEN, REPOSITORY
from autograder.base.own_labs import lab_of_test
from autograder.base.project import default_solution_dir, is_package
from autograder.base.shell import quote, quote_path, quote_test, relative_path
from autograder.base.verdict import Verdict
from autograder.cluster.errors import ASSERTIONS_DISABLED
from autograder.cluster.replay_plan import Plan
from autograder.cluster.runner.outcome import Outcome, disturbed
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.secret import course_secret
from autograder.cluster.runner.settings import CLOCKS, Settings
from autograder.cluster.sandbox import BEST, SANDBOX_LEVELS
from autograder.cluster.shrinking.shrinker import Shrinker
from autograder.grading.instructor_tests import InstructorModule, lab_name
from autograder.grading.options import flag, lab_options
from autograder.grading.overlay import overlay, unsupplied_files
from autograder.grading.plans import plan_option
from autograder.grading.run_logs import run_logs
from autograder.grading.selection import is_course_file, solution_dir_for
from autograder.suites.seeds import SEEDS


class KeptRunner:
    """A runner that outlives a pytest run, so that the next run need not wait for new zygotes."""

    def __init__(self) -> None:
        self._runner: Runner | None = None

    def get(self, settings: Settings) -> Runner:
        """Return the runner, or a new one if it has other settings."""
        if self._runner is None or self._runner.settings != settings:
            self.close()
            self._runner = Runner(settings)
        return self._runner

    def close(self) -> None:
        """Stop the runner's nodes, and remove its temporary files."""
        if self._runner is not None:
            self._runner.close()


KEPT_RUNNER = pytest.StashKey[KeptRunner]()


class SuiteSession:
    """The settings, seeds and runner that all cluster tests of one pytest run share.

    It is created when the first such test runs.
    """

    def __init__(self, config: pytest.Config) -> None:
        option = lab_options(config)
        root = option.root or default_solution_dir()
        if root is None:
            raise pytest.UsageError(
                "found no labs to test. Put this file next to your solution, or add --root DIR"
            )
        self.root, self._cleanup = Path(os.path.abspath(root)), ExitStack()
        self.settings = Settings(
            self._cleanup.enter_context(
                overlay(
                    self.root, unsupplied_files(self.root), is_for_nodes=option.host == "process"
                )
            ),
            GIVEN,
            option.host,
            option.clock or CLOCKS[option.host][0],
            tuple(SANDBOX_LEVELS) if option.sandbox == BEST else (option.sandbox,),
            transcripts=run_logs(config).enabled,
            log_level=run_logs(config).level,
            raises_output_limit=not run_logs(config).attaches_output,
        )
        if problem := self.settings.problem():
            raise pytest.UsageError(problem)
        roots = {self.root, self.settings.root}
        self._sources = [
            path for each in roots for path in each.glob("*/*.py") if os.path.isfile(path)
        ]
        self.seed: int | None = option.seed
        self.number: int = option.seeds or (SEEDS if option.seed is None else 1)
        self.display_name: str | None = option.display_name
        self.secret = course_secret()
        self.plan = plan_option(option)
        kept = config.stash.get(KEPT_RUNNER, None)
        self._owns_runner = kept is None
        self.runner = kept.get(self.settings) if kept else Runner(self.settings, worker_cpu(config))
        self.shrinker = Shrinker(self.runner, option.minimize)
        # The runs of each test that passed without its fallback, by the node ID of the optional
        # test that would repeat them.
        self.passed_runs: dict[str, list[Outcome]] = {}

    def close(self) -> None:
        """Stop the nodes, and remove the temporary files."""
        with self._cleanup:
            if self._owns_runner:
                self.runner.close()

    def unless_sources_lost(self, outcomes: list[Outcome]) -> list[Outcome]:
        """Return a test's outcomes, but no failure if a source file has vanished since the first test."""
        failed = next((each for each in outcomes if each.verdict is Verdict.FAIL), None)
        lost = failed and next((path for path in self._sources if not os.path.exists(path)), None)
        if not (failed and lost):
            return outcomes
        file = f"{lost.parent.name}/{lost.name}"
        return [disturbed(failed.seed, f"{file} was removed while the tests ran")]

    def command(self, item: pytest.Item, seed: int, plan: Plan | None) -> str:
        """Return the command that repeats a run, to be entered in the project or the current directory."""
        root, lab = self.root, lab_name(item.path)
        if str(item.path.parent) in lab_options(item.config).hidden_tests:
            return ""  # students cannot run it
        options: dict[str, object] = {}
        is_nearby = root.is_relative_to(Path.cwd()) or Path.cwd().parent == root
        own, shown = lab_of_test(item.path), Path(self.display_name or root)
        if is_students_test(item):
            target = quote_test(relative_path(item.path), item.nodeid.partition("::")[2])
            options = {} if solution_dir_for(item.path) == root else {"--root": quote_path(root)}
        elif own and (shown / lab).is_dir() and not own.suite_dir.samefile(shown / lab):
            target = quote_test(relative_path(item.path), item.name)  # not the submission's copy
            options = {"--root": quote_path(relative_path(shown))}
        elif self.display_name is not None:
            target = quote_test(f"{self.display_name}/{lab}", item.name)
        elif root.is_relative_to(REPOSITORY):
            target = quote_test(root.relative_to(REPOSITORY) / lab, item.name)
        elif is_package() or is_nearby or own or not is_course_file(item.path):
            target = quote_test(relative_path(root / lab), item.name)
        else:
            target = quote_test(item.path.relative_to(REPOSITORY), item.name)
            options = {"--root": quote_path(root)}
        host, clock = self.settings.host, self.settings.clock
        options["--seed"] = seed
        options |= {} if plan is None else {"--plan": quote(str(plan))}
        options |= {} if host == "process" else {"--host": host}
        options |= {} if clock == CLOCKS[host][0] else {"--clock": clock}
        words = (f"{flag(item.config.option, name)} {value}" for name, value in options.items())
        return f"pytest {target} {' '.join(words)}"


def is_students_test(item: pytest.Item) -> bool:
    """Return whether a test belongs to neither a suite nor the instructor."""
    return not is_course_file(item.path) and not isinstance(item.parent, InstructorModule)


def _setup_problem(config: pytest.Config) -> str | None:
    """Return the reason why no cluster test can be trusted to run as requested, or None."""
    option = lab_options(config)
    if not __debug__:
        return ASSERTIONS_DISABLED
    if option.host != "process" and option.sandbox not in (BEST, "none"):
        return f"--host {option.host} has no sandbox: omit --host or --sandbox"
    try:
        course_secret()
    except (OSError, ValueError) as error:
        return f"The course secret cannot be read: {error}."
    return None


def worker_cpu(config: pytest.Config) -> int | None:
    """Return the CPU for this worker process, or None if the process should not be pinned."""
    worker = getattr(config, "workerinput", {}).get("workerid")
    if worker is None or not hasattr(os, "sched_getaffinity"):
        return None
    processors = sorted(os.sched_getaffinity(0))
    return processors[int(worker.removeprefix("gw")) % len(processors)]


SESSION_KEY = pytest.StashKey[SuiteSession]()


def suite_session(config: pytest.Config) -> SuiteSession:
    """Return the `SuiteSession` of a pytest run, creating it on first use."""
    if SESSION_KEY not in config.stash:
        if problem := _setup_problem(config):
            if hasattr(config, "workerinput"):  # a worker that exits would lose the message
                pytest.fail(problem, pytrace=False)
            pytest.exit(problem, pytest.ExitCode.USAGE_ERROR)
        config.stash[SESSION_KEY] = SuiteSession(config)
    return config.stash[SESSION_KEY]
