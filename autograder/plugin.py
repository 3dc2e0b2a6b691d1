"""The pytest plugin that runs suites against a solution directory, with several seeds per test.

The entry point, `pytest_distributed_systems_course.py`, loads it on demand, and adds three lists to the
parsed options: `not_labs` has the run's paths that select no lab, `unrelated_paths` has those of them
whose tests do not use the course either, and `own_labs` has the directories that define the selected
own labs. They may be absent after `-p autograder.plugin`.

Examples:
    pytest solutions/            all labs, against the reference solutions
    pytest labs/mapreduce        one lab, against a student's files
    pytest labs/raft --step 3A.2 one step
    pytest labs/mapreduce -k crash --seed 6 --host inline
"""

from __future__ import annotations

import argparse
import functools
import gc
import os
from collections.abc import Callable, Generator, Iterable
from pathlib import Path

import pytest

from autograder.base.catalog import GIVEN, LABS, LabError
from autograder.base.garbage import collect_less_often
from autograder.base.own_labs import lab_of_test, register
from autograder.base.verdict import TROUBLE
from autograder.base.version import current_version
from autograder.cluster.hosts.machine import trouble_behind
from autograder.cluster.network_profile import describe_quiet_seed
from autograder.cluster.runner.cpu_affinity import CAN_FORK
from autograder.cluster.runner.settings import CLOCKS
from autograder.cluster.sandbox import BEST, SANDBOX_LEVELS
from autograder.grading import host_fixtures
from autograder.grading.cluster_fixture import cluster as cluster
from autograder.grading.cluster_fixture import coroutine_of, is_cluster_test
from autograder.grading.cluster_runs import run_cluster_test
from autograder.grading.default_host import HOST_HELP, choose_host
from autograder.grading.explaining import DeferredExplanations, Hooks
from autograder.grading.failure_pages import PICTURES_HELP, FailurePages
from autograder.grading.failure_reports import FailureReports
from autograder.grading.findings import ChargedFindings
from autograder.grading.infinite_loops import InfiniteLoops
from autograder.grading.instructor_tests import (
    InstructorModule,
    check_imports,
    is_student_copy,
    lab_name,
)
from autograder.grading.no_processes import NoProcesses
from autograder.grading.node_states import BREAK_AT_HELP, STATE_AT_HELP, NodeStates
from autograder.grading.optional_tests import OWN_LAYERS_HELP, OptionalTests
from autograder.grading.options import add_option, lab_options, without_prefixes
from autograder.grading.own_tests import LabTestModule, make_labs_importable
from autograder.grading.plans import PlanNotices
from autograder.grading.run_logs import LOGS_HELP, RunLogs
from autograder.grading.selection import is_course_file, substitute_suites
from autograder.grading.source_warnings_plugin import Notices
from autograder.grading.suite_session import SESSION_KEY
from autograder.grading.suite_session import suite_session as suite_session
from autograder.grading.sweep.sweeps import CORES_HELP, SEEDS_HELP, Sweeps
from autograder.grading.task_warnings import TaskWarnings
from labs.node.hosts.shared_interpreter import DebuggerQuit


def pytest_addhooks(pluginmanager: pytest.PytestPluginManager) -> None:
    pluginmanager.add_hookspecs(Hooks)


def pytest_addoption(parser: pytest.Parser) -> None:
    add = functools.partial(add_option, parser.getgroup("autograder", "labs"))
    add("--root", metavar="DIR", help="the solution directory to test")
    add("--seed", type=int, help="the seed of each test's first run")
    add("--seeds", type=int, help=SEEDS_HELP)
    add("--cores", type=int, metavar="N", help=CORES_HELP)
    add("--plan", help="replay a minimized run from a failure report (needs --seed)")
    add(
        "--minimize",
        type=int,
        default=1,
        metavar="N",
        help="try to minimize N failures, which takes a few seconds each (default: 1)",
    )
    add(
        "--clock",
        choices=("virtual", "wall"),
        help="virtual or real time (default: depends on --host)",
    )
    add("--host", choices=tuple(CLOCKS), help=HOST_HELP)
    add(
        "--sandbox",
        choices=(BEST, *SANDBOX_LEVELS),
        default=BEST,
        help="the sandbox level for nodes (default: the strongest that this machine supports)",
    )
    add("--pictures", metavar="DIR", help=PICTURES_HELP)
    add("--logs", metavar="DIR", help=LOGS_HELP)
    add("--state-at", action="append", default=[], metavar="MOMENT", help=STATE_AT_HELP)
    add("--break-at", metavar="MOMENT", help=BREAK_AT_HELP)
    add("--milestone", metavar="NAME", help="run only the tests of a lab's milestone")
    add("--step", metavar="NAME", help="run only a lab's step, such as 3A.2, or a part, such as 3A")
    add("--own-layers", action="store_true", help=OWN_LAYERS_HELP)
    _add_hidden_options(add)


def _add_hidden_options(add: Callable[..., None]) -> None:
    add("--counted", action="append", default=[], help=argparse.SUPPRESS)  # have points
    add("--instructor-tests", action="append", default=[], help=argparse.SUPPRESS)
    add("--lab-definition", action="append", default=[], help=argparse.SUPPRESS)
    add("--hidden-tests", action="append", default=[], help=argparse.SUPPRESS)
    add("--forked-workers", type=int, help=argparse.SUPPRESS)  # for grading
    add("--every-problem", action="store_true", help=argparse.SUPPRESS)  # for `grade -v`
    add("--by-step", action="store_true", help=argparse.SUPPRESS)  # for a student's whole lab
    add("--figures", help=argparse.SUPPRESS)  # diagrams to embed in a grade report
    add("--own-root", help=argparse.SUPPRESS)  # see `GradingRequest`
    add("--display-name", help=argparse.SUPPRESS)  # for the root in reports


@pytest.hookimpl(tryfirst=True)
def pytest_load_initial_conftests(
    early_config: pytest.Config, parser: pytest.Parser, args: list[str]
) -> None:
    """Replace solution directories in the arguments with tests, so pytest never searches them."""
    options = without_prefixes(early_config.known_args_namespace)
    _register_own_labs([*options.lab_definition, *getattr(options, "own_labs", ())])
    if "--nbval" in args or "--nbval-lax" in args:
        from autograder.grading.notebook.nbval_support import enable_nbval  # rarely needed

        enable_nbval(early_config, args)
    root = substitute_suites(options, args, parser.parse_known_and_unknown_args(args)[1])
    paths = (Path(os.path.abspath(name.partition("::")[0])) for name in options.file_or_dir)
    unrelated = () if options.root else getattr(options, "unrelated_paths", ())
    own = (p for p in paths if not is_course_file(p) and str(p) not in unrelated)
    if root and root.is_dir() and any(map(os.path.exists, own)):
        make_labs_importable(root)  # for the student's own tests
    if _has_other_tests(early_config):
        return
    early_config.add_cleanup(gc.unfreeze)  # runs last; a notebook's process outlives pytest
    early_config.add_cleanup(functools.partial(gc.set_threshold, *gc.get_threshold()))
    collect_less_often()


def _register_own_labs(directories: Iterable[str]) -> None:
    try:
        for directory in directories:
            check_imports(register(Path(directory)))
    except LabError as error:
        raise pytest.UsageError(str(error)) from None


def _has_other_tests(config: pytest.Config) -> bool:
    """Return whether the run includes tests outside the labs, which may depend on `gc`'s defaults."""
    return bool(getattr(config.option, "not_labs", ()))


def pytest_configure(config: pytest.Config) -> None:
    root = lab_options(config).root
    if root and config.inipath and config.inipath.is_relative_to(os.path.abspath(root)):
        raise pytest.UsageError(
            f"{config.inipath} is a pytest configuration file, which is not allowed in a solution "
            f"directory. Remove it, or specify the directory with --root={root}"
        )
    if root:  # if $CI is set, pytest's summary would repeat each failure in full
        config.option.force_short_summary = True
        config.pluginmanager.register(Notices(Path(os.path.abspath(root))))
    choose_host(config)
    config.pluginmanager.register(host_fixtures)
    if not CAN_FORK:
        config.pluginmanager.register(NoProcesses())
    elif lab_options(config).forked_workers:
        from autograder.grading.parallel import ForkedWorkers  # only POSIX has its imports

        config.pluginmanager.register(ForkedWorkers(lab_options(config).forked_workers))
    config.pluginmanager.register(RunLogs(config), RunLogs.NAME)
    config.pluginmanager.register(NodeStates(config), NodeStates.NAME)
    config.pluginmanager.register(FailurePages(config), FailurePages.NAME)
    config.pluginmanager.register(FailureReports())
    config.pluginmanager.register(OptionalTests())
    config.pluginmanager.register(TaskWarnings())
    config.pluginmanager.register(PlanNotices())
    config.pluginmanager.register(InfiniteLoops())
    config.pluginmanager.register(ChargedFindings())
    # This one runs after the findings are charged.
    config.pluginmanager.register(DeferredExplanations(), DeferredExplanations.NAME)
    config.pluginmanager.register(Sweeps(config), Sweeps.NAME)


def pytest_pycollect_makemodule(
    module_path: Path, parent: pytest.Collector
) -> pytest.Module | None:
    """Create the collector for a suite's module, or for a student's test file in a lab's directory.

    A suite module's node ID must select the same tests when it is passed back to pytest. It starts
    with `labs/` if that is the project's own directory, and with the lab if the module is outside
    pytest's rootdir, as in an installed package. Pytest would give all such modules the same ID.
    """
    is_added = str(module_path.parent) in lab_options(parent.config).instructor_tests
    if is_added or is_student_copy(module_path) or lab_of_test(module_path):
        name = f"{lab_name(module_path)}/{module_path.name}"
        return InstructorModule.from_parent(parent, path=module_path, nodeid=name)
    lab, root = LABS.get(module_path.parent.name), lab_options(parent.config).root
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


def pytest_collection_finish(session: pytest.Session) -> None:
    """Exempt the objects loaded so far from garbage collection, which runs often during tests."""
    if not _has_other_tests(session.config):
        gc.freeze()


def pytest_report_header(config: pytest.Config) -> list[str]:
    option = lab_options(config)
    clock = option.clock or CLOCKS[option.host][0]
    lines = [f"root: {option.root}, host: {option.host}, clock: {clock}"] if option.root else []
    lines.append(f"autograder: {current_version()}")
    if getattr(option, "usepdb", False):
        lines.append("--pdb stops in the autograder. To debug a node, use --break-at instead")
    return lines


@pytest.hookimpl(trylast=True)
def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """Explain a quiet seed below the points, which it may have raised."""
    option = lab_options(terminalreporter.config)
    if not option.plan and (notice := describe_quiet_seed(option.seed, option.seeds)):
        terminalreporter.line(notice)


def pytest_sessionfinish(session: pytest.Session) -> None:
    """Close the runner before pytest-xdist learns that this worker is done and terminates it."""
    if SESSION_KEY in session.config.stash:
        session.config.stash[SESSION_KEY].close()


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> bool | None:
    """Run a cluster test once per seed, and attach its verdict to the report."""
    if not is_cluster_test(pyfuncitem):
        return None
    pyfuncitem.obj = coroutine_of(pyfuncitem)
    try:
        run_cluster_test(pyfuncitem)
    except DebuggerQuit:
        pytest.exit("Quitting debugger")
    return True


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Report a violated guarantee as plain text, without pytest's prefix. Note the machine's trouble."""
    error = call.excinfo
    if error and is_cluster_test(item) and (cause := trouble_behind(error.value)):
        item.user_properties.append((TROUBLE, cause))
    is_plain = error and isinstance(error.value, pytest.fail.Exception) and not error.value.pytrace
    if not (error and is_plain and is_cluster_test(item)):
        return (yield)
    error.traceback = error.traceback[-2:]  # pytest is slow to filter frames that nobody will see
    report = yield
    report.longrepr = str(error.value)
    return report
