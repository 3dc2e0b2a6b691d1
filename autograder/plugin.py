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
from collections.abc import Generator
from pathlib import Path
from typing import Any

import pytest

from autograder.catalog import GIVEN, LABS
from autograder.cluster.runner.cpu_affinity import CAN_FORK
from autograder.cluster.runner.runs import CLOCKS
from autograder.cluster.sandbox import BEST, SANDBOX_LEVELS
from autograder.garbage import collect_less_often
from autograder.grading.cluster_runs import run_cluster_test
from autograder.grading.failure_reports import FailureReports
from autograder.grading.instructor_tests import InstructorModule, is_student_copy, lab_name
from autograder.grading.no_processes import NoProcesses
from autograder.grading.node_states import BREAK_AT_HELP, STATE_AT_HELP, NodeStates
from autograder.grading.optional_tests import OWN_LAYERS_HELP, OptionalTests
from autograder.grading.own_tests import LabTestModule, make_labs_importable
from autograder.grading.plans import PlanNotices
from autograder.grading.run_logs import LOGS_HELP, RunLogs
from autograder.grading.selection import is_course_file, substitute_suites
from autograder.grading.source_warnings_plugin import Notices
from autograder.grading.suite_session import SESSION_KEY
from autograder.grading.suite_session import suite_session as suite_session
from autograder.grading.sweep.sweeps import CORES_HELP, SEEDS_HELP, Sweeps
from autograder.grading.task_warnings import TaskWarnings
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
    _add_hidden_options(group)


def _add_hidden_options(group: pytest.OptionGroup) -> None:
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


def pytest_sessionfinish(session: pytest.Session) -> None:
    """Close the runner before pytest-xdist learns that this worker is done and terminates it."""
    if SESSION_KEY in session.config.stash:
        session.config.stash[SESSION_KEY].runner.close()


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
        run_cluster_test(pyfuncitem)
    except DebuggerQuit:
        pytest.exit("Quitting debugger")
    return True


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
