"""The pytest plugin that runs suites against a solution directory, with several seeds per test.

Examples:
    pytest solutions/            all labs, against the reference solutions
    pytest labs/mapreduce        one lab, against a student's files
    pytest labs/mapreduce -k crash --seed 7 --host inline
"""

from __future__ import annotations

import argparse
import functools
import gc
import inspect
import os
from collections.abc import Coroutine, Generator
from pathlib import Path
from typing import Any

import msgspec
import pytest

from autograder.catalog import GIVEN, LABS, REPOSITORY
from autograder.cluster import Cluster
from autograder.cluster.errors import Unsupported
from autograder.cluster.replay_plan import Plan
from autograder.cluster.runner.cpu_affinity import CAN_FORK
from autograder.cluster.runner.decorators import (
    WITHOUT_FALLBACK,
    cite_rules,
    fallback_of,
    is_optional,
    original_name,
    points_of,
)
from autograder.cluster.runner.judgment import STUB
from autograder.cluster.runner.recording import with_states
from autograder.cluster.runner.runs import (
    CLOCKS,
    Outcome,
    Runner,
    Settings,
    Test,
    seeds_for,
    shortest_failure,
)
from autograder.cluster.runner.secret import course_secret
from autograder.cluster.runner.variants import variants_of
from autograder.cluster.sandbox import BEST, SANDBOX_LEVELS
from autograder.cluster.shrinking.search import Candidate
from autograder.cluster.shrinking.shrinker import Shrinker, describe_reduction
from autograder.garbage import collect_less_often
from autograder.grading.failure_reports import FailureReports
from autograder.grading.instructor_tests import InstructorModule, is_student_copy, lab_name
from autograder.grading.no_processes import NoProcesses
from autograder.grading.node_states import (
    BREAK_AT_HELP,
    STATE_AT_HELP,
    NodeStates,
    node_states,
    summarize_state,
)
from autograder.grading.optional_tests import OWN_LAYERS_HELP, OptionalTests, fail, note_fallback
from autograder.grading.own_tests import LabTestModule, make_labs_importable, with_error_locations
from autograder.grading.plans import PlanNotices, plan_option, ran_whole_seed, run_plan
from autograder.grading.run_logs import LOGS_HELP, RunLogs, run_logs
from autograder.grading.selection import is_course_file, solution_dir_for, substitute_suites
from autograder.grading.source_warnings_plugin import Notices
from autograder.grading.sweep.sweeps import CORES_HELP, SEEDS_HELP, Sweeps, sweeps_of
from autograder.grading.task_warnings import TaskWarnings, attach_warning
from autograder.grading.validation import find_blocking_problems
from autograder.project import default_solution_dir, is_package
from autograder.report.failure_text import format_failure
from autograder.shell import quote, quote_path, quote_test, relative_path
from autograder.suites.own_layers import lab_at_fault
from autograder.suites.seeds import SEEDS, runs_of
from autograder.verdict import (
    NEEDS_PROCESSES,
    NOT_ATTEMPTED,
    PROPERTY,
    SANDBOX,
    TestVerdict,
    Verdict,
)
from autograder.version import current_version
from labs.node.hosts.shared_interpreter import DebuggerQuit

_DEFAULT_HOST = "process" if CAN_FORK else "inline"


def pytest_addoption(parser: pytest.Parser) -> None:
    group = parser.getgroup("autograder", "labs")
    group.addoption("--root", metavar="DIR", help="the solution directory to test")
    group.addoption("--seed", type=int, help="the seed of each test's first run")
    group.addoption("--seeds", type=int, help=SEEDS_HELP)
    group.addoption("--cores", type=int, metavar="N", help=CORES_HELP)
    group.addoption("--plan", help="replay a minimized run from a failure report (needs --seed)")
    group.addoption(
        "--minimize",
        type=int,
        default=1,
        metavar="N",
        help="minimize the first N failed tests, which takes a few seconds each (default: 1)",
    )
    group.addoption(
        "--clock",
        choices=("virtual", "wall"),
        help="virtual or real time (default: depends on --host)",
    )
    group.addoption(
        "--host",
        choices=tuple(CLOCKS),
        default=_DEFAULT_HOST,
        help="how to run the nodes (default: process, or inline on a system that cannot fork)",
    )
    group.addoption(
        "--sandbox",
        choices=(BEST, *SANDBOX_LEVELS),
        default=BEST,
        help="the sandbox level for nodes (default: the strongest that this machine supports)",
    )
    group.addoption(
        "--pictures", metavar="DIR", help="write an HTML diagram of each failure to DIR"
    )
    group.addoption("--logs", metavar="DIR", help=LOGS_HELP)
    group.addoption("--state-at", action="append", default=[], metavar="MOMENT", help=STATE_AT_HELP)
    group.addoption("--break-at", metavar="MOMENT", help=BREAK_AT_HELP)
    group.addoption("--milestone", metavar="NAME", help="run only the tests of a lab's milestone")
    group.addoption("--own-layers", action="store_true", help=OWN_LAYERS_HELP)
    group.addoption("--smaller", dest="minimize", type=int, help=argparse.SUPPRESS)  # as released
    group.addoption("--counted", action="append", default=[], help=argparse.SUPPRESS)  # have points
    group.addoption("--instructor-tests", action="append", default=[], help=argparse.SUPPRESS)
    group.addoption("--hidden-tests", action="append", default=[], help=argparse.SUPPRESS)
    group.addoption("--forked-workers", type=int, help=argparse.SUPPRESS)  # for grading
    group.addoption("--figures", help=argparse.SUPPRESS)  # diagrams to embed in a grade report
    group.addoption("--display-name", "--shown", help=argparse.SUPPRESS)  # for the root in reports


@pytest.hookimpl(tryfirst=True)
def pytest_load_initial_conftests(
    early_config: pytest.Config, parser: pytest.Parser, args: list[str]
) -> None:
    """Replace solution directories in the arguments with tests, so pytest never searches them."""
    options = early_config.known_args_namespace
    if "--nbval" in args or "--nbval-lax" in args:
        from autograder.grading.notebook.nbval_support import enable_nbval  # rarely needed

        enable_nbval(early_config, args)
    root = substitute_suites(options, args, parser.parse_known_and_unknown_args(args)[1])
    paths = (Path(os.path.abspath(name.partition("::")[0])) for name in options.file_or_dir)
    if root and root.is_dir() and any(os.path.exists(p) and not is_course_file(p) for p in paths):
        make_labs_importable(root)  # for the student's own tests
    early_config.add_cleanup(gc.unfreeze)  # runs last; a notebook's process outlives pytest
    early_config.add_cleanup(functools.partial(gc.set_threshold, *gc.get_threshold()))
    collect_less_often()


def pytest_configure(config: pytest.Config) -> None:
    root = config.option.root
    if root and config.inipath and config.inipath.is_relative_to(os.path.abspath(root)):
        raise pytest.UsageError(
            f"{config.inipath} is a pytest configuration file, which is not allowed in a solution "
            f"directory. Remove it, or specify the directory with --root={root}"
        )
    if root:  # if $CI is set, pytest's summary would repeat each failure in full
        config.option.force_short_summary = True
        config.pluginmanager.register(Notices(Path(os.path.abspath(root))))
    if not CAN_FORK:
        config.pluginmanager.register(NoProcesses())
    elif config.option.forked_workers:
        from autograder.grading.parallel import ForkedWorkers  # only POSIX has its imports

        config.pluginmanager.register(ForkedWorkers(config.option.forked_workers))
    config.pluginmanager.register(RunLogs(config), RunLogs.NAME)
    config.pluginmanager.register(NodeStates(config), NodeStates.NAME)
    config.pluginmanager.register(FailureReports())
    config.pluginmanager.register(OptionalTests())
    config.pluginmanager.register(TaskWarnings())
    config.pluginmanager.register(PlanNotices())
    config.pluginmanager.register(Sweeps(config), Sweeps.NAME)


def pytest_pycollect_makemodule(
    module_path: Path, parent: pytest.Collector
) -> pytest.Module | None:
    """Create the collector for a suite's module, or for a student's test file in a lab's directory.

    A suite module's node ID must select the same tests when it is passed back to pytest. It starts
    with `labs/` if that is the project's own directory, and with the lab if the module is outside
    pytest's rootdir, as in an installed package. Pytest would give all such modules the same ID.
    """
    if is_student_copy(module_path) or (
        str(module_path.parent) in parent.config.option.instructor_tests
    ):
        name = f"{lab_name(module_path)}/{module_path.name}"
        return InstructorModule.from_parent(parent, path=module_path, nodeid=name)
    lab, root = LABS.get(module_path.parent.name), parent.config.option.root
    root = root and Path(os.path.abspath(root))
    if lab and module_path.parent.parent == root and "." not in module_path.stem:
        return LabTestModule.from_parent(parent, path=module_path)
    if not (lab and lab.has_suite) or module_path not in lab.suite:
        return None
    name = f"{lab.name}/{module_path.name}"
    if module_path.is_relative_to(parent.config.rootpath):
        if root != GIVEN:
            return None
        name = f"{GIVEN.name}/{name}"
    return pytest.Module.from_parent(parent, path=module_path, nodeid=name)


def pytest_collection_finish() -> None:
    """Exempt the objects loaded so far from garbage collection, which runs often during tests."""
    gc.freeze()


def pytest_report_header(config: pytest.Config) -> list[str]:
    option = config.option
    clock = option.clock or CLOCKS[option.host][0]
    lines = [f"root: {option.root}, host: {option.host}, clock: {clock}"] if option.root else []
    lines.append(f"autograder: {current_version()}")
    if option.usepdb:
        lines.append("--pdb stops in the autograder. To debug a node, use --break-at instead")
    return lines


class SuiteSession:
    """The settings, seeds and runner that all cluster tests of one pytest run share.

    It is created when the first such test runs.
    """

    def __init__(self, config: pytest.Config) -> None:
        option = config.option
        root = option.root or default_solution_dir()
        if root is None:
            raise pytest.UsageError(
                "found no labs to test. Put this file next to your solution, or add --root DIR"
            )
        self.settings = Settings(
            Path(os.path.abspath(root)),
            GIVEN,
            option.host,
            option.clock or CLOCKS[option.host][0],
            tuple(SANDBOX_LEVELS) if option.sandbox == BEST else (option.sandbox,),
            transcripts=run_logs(config).enabled,
            log_level=run_logs(config).level,
        )
        if problem := self.settings.problem():
            raise pytest.UsageError(problem)
        self.seed: int | None = option.seed
        self.number: int = option.seeds or (SEEDS if option.seed is None else 1)
        self.display_name: str | None = option.display_name
        self.secret = course_secret()
        self.plan = plan_option(option)
        self.runner = Runner(self.settings, worker_cpu(config))
        self.shrinker = Shrinker(self.runner, option.minimize)
        # The runs of each test that passed without its fallback, by the node ID of the optional
        # test that would repeat them.
        self.passed_runs: dict[str, list[Outcome]] = {}

    def command(self, item: pytest.Item, seed: int, plan: Plan | None) -> str:
        """Return the command that repeats a run, to be entered in the project or the current directory."""
        root, lab = self.settings.root, lab_name(item.path)
        if str(item.path.parent) in item.config.option.hidden_tests:
            return ""  # students cannot run it
        if _is_students_test(item):
            target = quote_test(relative_path(item.path), item.nodeid.partition("::")[2])
            target += "" if solution_dir_for(item.path) == root else f" --root {quote_path(root)}"
        elif self.display_name is not None:
            target = quote_test(f"{self.display_name}/{lab}", item.name)
        elif root.is_relative_to(REPOSITORY):
            target = quote_test(root.relative_to(REPOSITORY) / lab, item.name)
        elif is_package() or root.is_relative_to(Path.cwd()) or not is_course_file(item.path):
            target = quote_test(relative_path(root / lab), item.name)
        else:
            test = quote_test(item.path.relative_to(REPOSITORY), item.name)
            target = f"{test} --root {quote_path(root)}"
        options = [f"--seed {seed}"] + ([] if plan is None else [f"--plan {quote(str(plan))}"])
        options += [f"--host {self.settings.host}"] if self.settings.host != "process" else []
        default_clock = CLOCKS[self.settings.host][0]
        options += (
            [f"--clock {self.settings.clock}"] if self.settings.clock != default_clock else []
        )
        return f"pytest {target} {' '.join(options)}"


def _is_students_test(item: pytest.Item) -> bool:
    return not is_course_file(item.path) and not isinstance(item.parent, InstructorModule)


def worker_cpu(config: pytest.Config) -> int | None:
    """Return the CPU for this worker process, or None if the process should not be pinned."""
    worker = getattr(config, "workerinput", {}).get("workerid")
    if worker is None or not hasattr(os, "sched_getaffinity"):
        return None
    processors = sorted(os.sched_getaffinity(0))
    return processors[int(worker.removeprefix("gw")) % len(processors)]


_SESSION_KEY = pytest.StashKey[SuiteSession]()


def suite_session(config: pytest.Config) -> SuiteSession:
    """Return the `SuiteSession` of a pytest run, creating it on first use."""
    if _SESSION_KEY not in config.stash:
        config.stash[_SESSION_KEY] = SuiteSession(config)
    return config.stash[_SESSION_KEY]


def pytest_sessionfinish(session: pytest.Session) -> None:
    """Close the runner before pytest-xdist learns that this worker is done and terminates it."""
    if _SESSION_KEY in session.config.stash:
        session.config.stash[_SESSION_KEY].runner.close()


@pytest.fixture
def cluster(request: pytest.FixtureRequest) -> None:
    """Mark a test as a cluster test. The plugin passes it a new `Cluster` for each run."""
    if not inspect.iscoroutinefunction(request.function):
        raise pytest.UsageError("a test that takes the cluster must be an async def")


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> bool | None:
    """Run a cluster test once per seed, and attach its verdict to the report."""
    if "cluster" not in pyfuncitem.fixturenames:
        return None
    try:
        _run_cluster_test(pyfuncitem)
    except DebuggerQuit:
        pytest.exit("Quitting debugger")
    return True


def _run_cluster_test(item: pytest.Function) -> None:
    session = suite_session(item.config)
    test = _bind_arguments(item)
    logs, states = run_logs(item.config), node_states(item.config)

    def log_run(outcome: Outcome) -> None:
        outcome = with_states(session.runner, test, outcome) if logs.saves(outcome) else outcome
        command = session.command(item, outcome.seed, None)
        logs.record(item, outcome, command, minimized=False)

    session.runner.observer = log_run
    try:
        outcomes = _run_seeds(session, item, test)
    except Unsupported as reason:
        pytest.skip(str(reason) if CAN_FORK else NEEDS_PROCESSES)
    reported = shortest_failure(outcomes)
    plan = None if ran_whole_seed(item) else session.plan
    verdict = _build_verdict(session, item, outcomes, plan)
    if not verdict.is_attempted:
        item.user_properties.append((PROPERTY, msgspec.to_builtins(verdict)))
        fail(item, verdict, verdict.evidence)
    sweeps = sweeps_of(item.config)
    minimize = functools.partial(session.shrinker.smaller, test, reported)
    if minimized := None if plan else sweeps.unless_interrupted(item, minimize):
        command = session.command(item, reported.seed, minimized.plan)
        verdict = _with_minimized_run(verdict, reported, minimized, command)
        reported, plan = minimized.outcome, minimized.plan
    reported = states.record(session.runner, test, reported, plan)
    verdict = msgspec.structs.replace(verdict, state=summarize_state(reported))
    states.inspect(item, session.runner, test, reported, plan)
    is_minimized = plan is not None
    if is_minimized:
        logs.record(item, reported, verdict.command, minimized=True)
    item.user_properties.append((PROPERTY, msgspec.to_builtins(verdict)))
    attach_warning(item, outcomes, lambda seed: session.command(item, seed, None))
    if any(outcome.trace.events for outcome in outcomes):
        item.user_properties.append((SANDBOX, session.runner.sandbox()))
    if verdict.verdict is not Verdict.PASS:
        diagram = _write_diagrams(item, verdict, reported)
        log = logs.report_line(item, reported, is_minimized)
        runs = sweeps.report_line(item)
        fail(item, verdict, format_failure(verdict, diagram) + log + runs)


def _bind_arguments(item: pytest.Function) -> Test:
    """Return the test as a function of only the cluster, with its other arguments bound."""
    extra = {name: value for name, value in item.funcargs.items() if name in _parameter_names(item)}

    @functools.wraps(item.obj)  # keeps the attributes set by its decorators
    def test(cluster: Cluster) -> Coroutine[Any, Any, None]:
        run: Coroutine[Any, Any, None] = item.obj(**{**extra, "cluster": cluster})
        return run

    return with_error_locations(test, item.path) if _is_students_test(item) else test


def _run_seeds(session: SuiteSession, item: pytest.Function, test: Test) -> list[Outcome]:
    """Run a test once per seed, or fail it immediately if the submission cannot be run."""
    lab = LABS.get(lab_name(item.path))
    problems = find_blocking_problems(session.settings.root, lab) if lab else []
    name = original_name(item.name) if is_optional(item.obj) else item.name
    if item.nodeid in session.passed_runs:
        return session.passed_runs.pop(item.nodeid)
    if problems:
        seed = seeds_for(name, session.seed, 1, session.secret)[0]
        return [Outcome(seed, Verdict.FAIL, "; ".join(problems), 0, 0.0, 0.0)]
    if session.seed is not None and session.plan is not None:
        return [run_plan(item, session.runner, test, session.seed, session.plan)]
    number = runs_of(lab_name(item.path), item.name, session.number, len(variants_of(test)))
    seeds = seeds_for(name, session.seed, number, session.secret)
    if (sweeps := sweeps_of(item.config)).enabled:
        command = functools.partial(session.command, item, plan=None)
        outcomes = sweeps.run(item, session.runner, test, seeds, command)
    else:
        outcomes = session.runner.run(test, seeds)
    if fallback_of(test) and all(
        o.verdict is Verdict.PASS and not o.used_fallback for o in outcomes
    ):
        session.passed_runs[item.nodeid + WITHOUT_FALLBACK] = outcomes
    note_fallback(item, outcomes, lambda seed: session.command(item, seed, None))
    return outcomes


def _write_diagrams(item: pytest.Function, verdict: TestVerdict, outcome: Outcome) -> Path | None:
    """Save a failure's diagram where `--figures` and `--pictures` request it.

    Return the path of the standalone page for `--pictures`, or None if none was written.
    """
    from autograder.report.diagram_files import save_figure, save_page  # slow to import

    option, lab = item.config.option, lab_name(item.path)
    if not outcome.trace.events:
        return None
    if option.figures is not None:
        save_figure(Path(option.figures), lab, verdict, outcome)
    if option.pictures is None:
        return None
    return save_page(Path(option.pictures), lab, verdict, outcome)


def _parameter_names(item: pytest.Function) -> list[str]:
    return list(inspect.signature(item.obj).parameters)


def _build_verdict(
    session: SuiteSession, item: pytest.Function, outcomes: list[Outcome], plan: Plan | None
) -> TestVerdict:
    """Combine the outcomes of a test's runs into its verdict."""
    reported, max_points = shortest_failure(outcomes), points_of(item.obj)
    passed = reported.verdict is Verdict.PASS
    evidence = "" if passed else reported.seen
    if is_optional(item.obj) and (stub := STUB.match(evidence)):
        evidence = f"{NOT_ATTEMPTED} {stub[1]} is still a stub"
    lower = lab_at_fault(evidence) if is_optional(item.obj) else ""
    return TestVerdict(
        name=item.name,
        points=max_points if passed else 0,
        max_points=max_points,
        verdict=reported.verdict,
        promise=" ".join((inspect.getdoc(item.obj) or item.name).split()),
        evidence=evidence,
        seed=reported.seed,
        command=session.command(item, reported.seed, plan),
        virtual_seconds=round(sum(o.virtual_seconds for o in outcomes), 6),
        real_seconds=round(sum(o.real_seconds for o in outcomes), 6),
        rule=f"the rules in labs/{lower}/README.md"
        if lower
        else cite_rules(item.obj, lab_name(item.path)),
        infinite_loop=reported.infinite_loop,
        optional=is_optional(item.obj),
    )


def _with_minimized_run(
    verdict: TestVerdict, failed: Outcome, minimized: Candidate, command: str
) -> TestVerdict:
    """Return the verdict with the failure message and repeat command of the minimized run."""
    return msgspec.structs.replace(
        verdict,
        evidence=minimized.outcome.seen,
        command=command,
        smaller=describe_reduction(failed, minimized),
    )


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, Any, pytest.TestReport]:
    """Report a violated guarantee as plain text, without pytest's prefix."""
    report: pytest.TestReport = yield
    problem = call.excinfo.value if call.excinfo is not None else None
    if isinstance(problem, pytest.fail.Exception) and not problem.pytrace:
        report.longrepr = str(problem)
    return report
