"""The subprocess that runs tests for a notebook.

Its argument is an `events.Checks` request as JSON, and it prints one event per line. When its
standard input closes, because the kernel exited or was interrupted, it kills itself and its
descendants.
"""

from __future__ import annotations

import os
import signal
import sys
import threading
import time
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from dataclasses import replace
from difflib import get_close_matches
from pathlib import Path
from typing import Protocol

import msgspec
import pytest

from autograder.base.catalog import LABS, Lab, is_removed
from autograder.base.own_labs import register
from autograder.base.steps import HARDENING, steps_of
from autograder.base.verdict import TestVerdict, Verdict
from autograder.cluster.runner.cpu_affinity import CAN_FORK
from autograder.cluster.runner.decorators import WITHOUT_FALLBACK
from autograder.cluster.runner.discovery import suite_of
from autograder.grading import instructor_tests
from autograder.grading.advice import advice_of
from autograder.grading.course_points import PointsError, for_practice
from autograder.grading.grade import GradingRequest, VerdictCollector
from autograder.grading.loaded_files import loaded_files_of
from autograder.grading.notebook.events import (
    Checks,
    Decided,
    Ended,
    Event,
    Planned,
    Refused,
    StepReport,
)
from autograder.grading.notebook.rule_help import find_help
from autograder.grading.progress.changes import Edit
from autograder.grading.progress.checklist import checklist_of
from autograder.grading.progress.memory import Memory
from autograder.grading.progress.stages import is_premature, progress_of_run
from autograder.grading.run_logs import OUTPUT_PROPERTY, run_logs
from autograder.grading.tests import (
    OWN_LAYERS,
    ListedTest,
    list_tests,
    tests_by_module,
    undecided,
    weighted,
)
from autograder.report.code_text import excerpt_of, fit_excerpt
from autograder.report.failure_text import split_fields, with_extra
from autograder.report.progress import IF_WRITTEN, UNFINISHED, Stage, progress_lines
from autograder.report.rule_status import cited_rule
from autograder.report.summary import has_failure, is_stub
from autograder.report.wrapping import format_fields
from autograder.suites.support.marks import needs_processes

_CODE_SIZE = 16, 70  # rows and columns in a failure's plain text, which Validate shows
# A browser would have to compile these plugins' imports. Assertion rewriting does not affect the suites,
# which are imported before pytest starts, and its import hook would keep the first run's objects alive.
_BROWSER_OPTIONS = """
    -p no:debugging -p no:doctest -p no:faulthandler -p no:junitxml -p no:pastebin
    -p no:threadexception -p no:unittest --assert=plain
"""


class SelectionError(Exception):
    """The selection of tests is invalid. The message tells the student how to fix it."""


def select_tests(lab: Lab, part: str, names: Sequence[str] = ()) -> dict[Path, list[ListedTest]]:
    """Return the selected tests that the course runs, by module, or raise `SelectionError`."""
    lab = replace(lab, own_layers=part == OWN_LAYERS or bool(names))
    modules = _select(replace(lab, selected=None), part, names).items()
    run = {test.name for test in list_tests(lab, optional=True)}
    return {path: [test for test in tests if test.name in run] for path, tests in modules}


def _select(lab: Lab, part: str, names: Sequence[str]) -> dict[Path, list[ListedTest]]:
    modules = tests_by_module(lab, optional=True)
    if names and part:
        raise SelectionError(f"give either the part {part!r} or tests=[...], not both.")
    if names:
        return _select_by_name(lab, modules, names)
    if part == instructor_tests.PART:
        return {path: tests for path, tests in modules.items() if path not in lab.suite}
    for path, tests in modules.items():
        if path.stem in (part, f"test_{part}"):
            return {path: _without_free_hardening(tests) or tests}
    if part == HARDENING and (matches := _matching(modules, lambda test: test.is_hardening)):
        return matches
    substring = part.replace(" ", "_")
    matches = _matching(modules, lambda test: substring in test.name)
    if not matches:
        parts = ", ".join(path.stem.removeprefix("test_") for path in modules)
        raise SelectionError(f"{lab.name} has no tests that match {part!r}. Its parts are {parts}.")
    return matches


def _without_free_hardening(tests: list[ListedTest]) -> list[ListedTest]:
    """Leave a module's hardening tests to their own step, unless the course has given them points."""
    return [test for test in tests if test.counts or not test.is_hardening]


def _matching(
    modules: dict[Path, list[ListedTest]], is_wanted: Callable[[ListedTest], bool]
) -> dict[Path, list[ListedTest]]:
    matches = {path: [*filter(is_wanted, tests)] for path, tests in modules.items()}
    return {path: tests for path, tests in matches.items() if tests}


def _select_by_name(
    lab: Lab, modules: dict[Path, list[ListedTest]], names: Sequence[str]
) -> dict[Path, list[ListedTest]]:
    known = [test.name for tests in modules.values() for test in tests]
    # A notebook of an earlier release may name a removed test among those of a step.
    if all(name not in known and is_removed(lab.name, name) for name in names):
        raise SelectionError(f"{lab.name} no longer has {', '.join(names)}, so skip this check.")
    for name in names:
        if name not in known and not is_removed(lab.name, name):
            hint = "".join(f" Did you mean {each!r}?" for each in get_close_matches(name, known, 1))
            raise SelectionError(f"{lab.name} has no test named {name!r}.{hint}")
    return _matching(modules, lambda test: test.name in names)


def _cannot_run(test: ListedTest) -> bool:
    """Return whether a test needs processes and this platform cannot start them."""
    return not CAN_FORK and needs_processes.mark in getattr(test.function, "pytestmark", ())


class Writer(Protocol):
    """The destination of events: standard output, or a reader in the same process."""

    def write(self, line: bytes, /) -> int: ...

    def flush(self) -> None: ...


class _Details:
    """A pytest plugin that collects each test's printed output, advice and loaded files."""

    def __init__(self) -> None:
        self.outputs: dict[str, str] = {}
        self.advice: dict[str, list[str]] = {}
        self.loaded: dict[str, list[str]] = {}

    def pytest_collection_finish(self, session: pytest.Session) -> None:
        run_logs(session.config).attaches_output = True

    @pytest.hookimpl(tryfirst=True)  # before the test's verdict is sent
    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        name = report.nodeid.rpartition("::")[2]
        self.advice[name], self.loaded[name] = advice_of(report), loaded_files_of(report)
        if output := dict(report.user_properties).get(OUTPUT_PROPERTY):
            self.outputs[name] = str(output)

    @pytest.hookimpl(tryfirst=True)
    def pytest_minimized_report(self, report: pytest.TestReport) -> None:
        self.outputs.pop(report.nodeid.rpartition("::")[2], None)
        self.pytest_runtest_logreport(report)


def run(checks: Checks, out: Writer, plugins: Sequence[object] = ()) -> None:
    """Run the requested tests, writing each event to `out` as it happens."""

    def send(event: Event) -> None:
        out.write(msgspec.json.encode(event) + b"\n")
        out.flush()

    def send_verdict(verdict: TestVerdict) -> None:
        send(_decided(lab, verdict, details, memory.edit_before(verdict) if memory else None))

    details = _Details()
    plugins = [*plugins, details] if checks.output else plugins
    try:
        lab = for_practice(LABS[checks.lab], Path(checks.root)).lab
        modules = select_tests(lab, checks.part, checks.tests)
    except (SelectionError, PointsError) as error:
        send(Refused(str(error)))
        return
    if not any(modules.values()):  # they are left out, hidden or part of a later milestone
        send(Planned({}))
        send(Ended())
        return
    left_out = [test.name for group in modules.values() for test in group if _cannot_run(test)]
    modules = {path: [test for test in group if test.name not in left_out]
               for path, group in modules.items()}  # fmt: skip
    tests = [test for group in modules.values() for test in group]
    if not tests:
        send(Refused(f"This platform cannot start the processes for {', '.join(left_out)}."))
        return
    optional = [test.name for test in tests if not test.counts]
    points = {test.name: test.points for test in tests}
    is_whole = all(test.name in points for test in list_tests(lab))
    send(Planned(points, left_out, optional, lab.safety_cap, is_whole))
    root, files = Path(checks.root), Path(checks.files or checks.root)
    memory = Memory(checklist_of(lab), root, files) if checks.remembers else None
    collector = VerdictCollector(send_verdict, revised=send_verdict)
    pytest.main([*pytest_arguments(checks), *node_ids(modules)], plugins=[collector, *plugins])
    reported = {*collector.decided(lab.name), *collector.after_loop}
    for test in tests:
        if test.name not in reported:
            send_verdict(undecided(test, collector.why(test.name)))
    verdicts = collector.decided(lab.name).values()
    report = _step_report(lab, checks, verdicts)
    if memory and not memory.is_edited():
        _remember(memory, checks, verdicts, details)
    send(Ended(collector.stuck, report))


def _decided(lab: Lab, verdict: TestVerdict, details: _Details, edit: Edit | None) -> Decided:
    name, changes = verdict.name, edit.fields() if edit else {}
    fields = {} if verdict.verdict is Verdict.PASS else split_fields(verdict, lab.name)[0]
    fields = with_extra(fields, changes | {"code": fit_excerpt(excerpt_of(verdict), *_CODE_SIZE)})
    message, place = format_fields(*fields.items()), fields.get("test", "")
    clause = verdict.failure.clause if verdict.failure else ""
    help = find_help(lab.name, name, cited_rule(verdict), clause)
    output, advice = details.outputs.get(name, ""), details.advice.get(name, [])
    return Decided(weighted(lab, verdict), message, output, help, place, advice, changes)


def _remember(
    memory: Memory, checks: Checks, tests: Iterable[TestVerdict], details: _Details
) -> None:
    """Record a run. A pass on seeds of the student's choice does not count, but a failing seed is kept."""
    is_usual = checks.seed is None and checks.seeds is None
    for test in tests:
        if is_usual or test.verdict is Verdict.FAIL:
            verdict = weighted(memory.checklist.lab, test)
            advice, loaded = details.advice.get(test.name, ()), details.loaded.get(test.name, ())
            memory.add(verdict, advice, loaded, round=0 if is_usual else 1)
    memory.save()


def _step_report(lab: Lab, checks: Checks, tests: Iterable[TestVerdict]) -> StepReport | None:
    root, files = Path(checks.root), Path(checks.files or checks.root)
    if checks.part or checks.tests:
        return _premature_report(lab, files, [*tests])
    if not (progress := progress_of_run(lab, root, tests, files)):
        return None
    lines = progress_lines(progress, in_terminal=False)
    return StepReport(
        lines, [test.name for test in progress.shown], progress.stage is Stage.WRITTEN
    )


def _premature_report(lab: Lab, files: Path, tests: list[TestVerdict]) -> StepReport | None:
    """Return the report on a check that has failed only because its code is not written yet."""
    failed, steps = [t for t in tests if has_failure(t) and not is_stub(t)], steps_of(lab)
    if not (failed and all(is_premature(test, steps, files) for test in failed)):
        return None
    return StepReport([UNFINISHED, IF_WRITTEN], [test.name for test in tests], is_written=False)


def pytest_arguments(checks: Checks) -> list[str]:
    """Return pytest's command-line arguments, without the tests."""
    request = GradingRequest(
        Path(checks.files or checks.root),
        [],
        seed=checks.seed,
        seeds=checks.seeds,
        jobs=checks.jobs,
        figures=Path(checks.figures),
        display_name=checks.shown,
        minimize=1,
        by_step=not (checks.part or checks.tests),
        stops_at_loop=sys.platform != "emscripten",  # the book's pages stop by themselves
        own_root=Path(checks.root) if checks.remembers else None,
    )
    options = _BROWSER_OPTIONS.split() if sys.platform == "emscripten" else []
    options += [f"--pictures={checks.pictures}"] if checks.pictures else []
    if directory := LABS[checks.lab].directory:
        options.append(f"--lab-definition={directory}")
    return request.arguments() + options


def node_ids(modules: dict[Path, list[ListedTest]]) -> list[str]:
    """Return the pytest node IDs of the tests."""
    return [f"{path}::{test.name}" for path, tests in modules.items() for test in tests]


def _exit_on_eof(descriptor: int) -> None:
    """Wait for the end of input on a descriptor, then kill this process and its group."""
    if sys.platform == "win32":
        import _winapi
        import msvcrt

        # A blocked read would also block other threads' calls on this pipe, such as `os.fstat(0)`.
        with suppress(OSError):  # raised once the other end is closed
            while True:
                _winapi.PeekNamedPipe(msvcrt.get_osfhandle(descriptor))
                time.sleep(0.2)
    else:
        while os.read(descriptor, 1):
            pass
    if hasattr(os, "killpg") and os.getpgid(0) == os.getpid():
        os.killpg(0, signal.SIGKILL)
    os._exit(1)


def main() -> None:
    """Run the request in `sys.argv`. Only events go to stdout, and other output goes to stderr."""
    checks = msgspec.json.decode(sys.argv[1], type=Checks)
    if checks.lab not in LABS:
        register(Path(checks.root, checks.lab))
    # A test that may pass on a fake comes with the test that reports the student's own layers.
    known = suite_of(checks.lab, optional=True) if checks.tests else {}
    added = [name + WITHOUT_FALLBACK for name in checks.tests if name + WITHOUT_FALLBACK in known]
    checks = msgspec.structs.replace(checks, tests=(*checks.tests, *added))
    stdin = os.dup(0)  # pytest replaces descriptor 0
    threading.Thread(target=_exit_on_eof, args=[stdin], daemon=True).start()
    with os.fdopen(os.dup(1), "wb") as out:
        os.dup2(2, 1)
        run(checks, out)


if __name__ == "__main__":
    main()
