"""The `autograder grade` and `autograder labs` commands."""

from __future__ import annotations

import os
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from pathlib import Path

import click
import msgspec
from rich import box
from rich.console import Console, Group
from rich.padding import Padding
from rich.progress import BarColumn, MofNCompleteColumn, TextColumn, TimeElapsedColumn
from rich.progress import Progress as Bars
from rich.table import Table
from rich.text import Text

from autograder.base.catalog import LABS, REPOSITORY, Lab, assignment_named
from autograder.base.main_path import in_path_order, lab_label
from autograder.base.own_labs import ADDED_DIR, register
from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.base.shell import quote_path, relative_path
from autograder.base.verdict import Grade, TestVerdict
from autograder.cli.grade_sandbox import choose_sandbox, has_secret
from autograder.cli.options import Output, option_with_default
from autograder.cli.own_labs import is_path, own_lab_advice, register_own_labs
from autograder.cli.runtime import InputError
from autograder.cluster.errors import ASSERTIONS_DISABLED
from autograder.cluster.network_profile import describe_quiet_seed
from autograder.cluster.runner.cpu_affinity import default_jobs
from autograder.cluster.sandbox import BEST, SANDBOX_LEVELS
from autograder.grading.course_points import (
    PointsError,
    Practice,
    for_practice,
    is_working_in,
    with_cap,
)
from autograder.grading.grade import (
    Advice,
    GradingRequest,
    Progress,
    append_to_journal,
    exit_code,
    grade_with_advice,
)
from autograder.grading.instructor_tests import check_imports
from autograder.grading.locations import is_clone, labs_in, locate_labs
from autograder.grading.notebook.file_sync import counted_files, sync_warnings
from autograder.grading.progress.memory import CACHE_DIR
from autograder.grading.progress.page_cache import PageCache
from autograder.grading.progress.stages import progress_of_run
from autograder.grading.source_warnings import find_notices
from autograder.grading.sources import read_program
from autograder.grading.tests import list_tests
from autograder.report import terminal
from autograder.report.short_report import ROWS, count_rows
from autograder.suites.seeds import SEEDS

_SEARCHES = 1  # the default of --minimize


@click.command("grade")
@click.argument("root", type=click.Path(path_type=Path), default=".")
@click.option(
    "--lab",
    "names",
    multiple=True,
    metavar="LAB",
    help="Grade only this lab, or LAB-MILESTONE. Can be repeated. For an instructor's own lab, LAB "
    "may be a path such as ./election, whose tests then run without a sandbox.",
)
@click.option(
    "--course",
    type=click.Path(path_type=Path),
    help="Use the points, milestones and added tests of this course.toml, including hidden tests.",
)
@click.option("--seed", type=int, help="The seed of each test's first run.")
@click.option(
    "--seeds",
    type=click.IntRange(min=1),
    help=f"The number of runs per test.  [default: {SEEDS}, or 1 with --seed]",
)
@option_with_default(
    "--clock", click.Choice(["virtual", "wall"]), "virtual", "Run in virtual time or in real time."
)
@click.option(
    "--jobs",
    type=click.IntRange(min=1),
    default=default_jobs,
    help="The number of tests to run in parallel.  [default: one per CPU, up to 8; 1 on Windows]",
)
@click.option("--json", "json_file", type=Output(), help="Write the verdicts to this JSON file.")
@option_with_default(
    "--sandbox", click.Choice([BEST, *SANDBOX_LEVELS]), BEST, "The sandbox level for nodes."
)
@click.option(
    "--html",
    "html_file",
    type=Output(),
    help="Write the report to this HTML file, with each failure in the debugger.",
)
@click.option(
    "--minimize",
    type=click.IntRange(min=0),
    default=_SEARCHES,
    show_default=True,
    help="Try to minimize this many failures, which takes a few seconds each.",
)
@click.option(
    "--own-layers",
    is_flag=True,
    help="Also run the group tests on your own lower layers, such as your Raft, as optional tests.",
)
@click.option("-v", "--verbose", is_flag=True, help="Show every rule, problem and test.")
@click.option("--figures", type=click.Path(path_type=Path), hidden=True)  # a directory for diagrams
@click.option("--journal", type=Output(), hidden=True)  # see `append_to_journal`
@click.option("--display-name", hidden=True)  # for the root in reports
def grade_command(
    root: Path,
    names: tuple[str, ...],
    seed: int | None,
    seeds: int | None,
    clock: str,
    jobs: int,
    json_file: Path | None,
    sandbox: str,
    html_file: Path | None,
    minimize: int,
    verbose: bool,
    figures: Path | None,
    journal: Path | None,
    display_name: str | None,
    course: Path | None = None,
    own_layers: bool = False,
) -> None:
    """Grade your labs and print a report.

    ROOT is a solution directory, one lab's directory such as labs/kv, or the parent of labs/. It
    defaults to the current directory. Tests that you wrote yourself are not run. If a file is still the
    stub and you edited its cell in the lab's notebook, the saved cell is graded.

    For each lab, the report has the points, the clearest failure, and a line for each other problem.
    In the middle of your own lab, it has the finished steps and the first unfinished one instead.

    Exit codes: 0 full points, 1 points lost, 2 invalid arguments or submission, 3 undecided tests
    (an internal error, or tests that cannot run on Windows). An optional test affects it only
    if the course gives it points.
    """
    if not __debug__:
        raise InputError(ASSERTIONS_DISABLED)
    names = register_own_labs(root, names, course)
    root, located = locate_labs(root)
    names = names or ((located,) if located else ())
    selected = _select_labs(root, names)
    if course is None:
        practices, unconfined = _apply_handout(selected, root), False
    else:
        practices, unconfined = _apply_course(selected, course)
    sandbox = choose_sandbox(sandbox, clock, root, course is not None, unconfined)
    labs = [replace(practice.lab, own_layers=own_layers) for practice in practices]
    # Only a student's own practice run is reported by step, and never an instructor's.
    own = Path(os.path.abspath(root))
    is_own = not (course or has_secret()) and is_working_in(own)
    by_step = is_own and not verbose
    console = Console()
    on_verdict = partial(append_to_journal, journal) if journal else lambda verdict: None
    with counted_files(root) as files:
        display_name = display_name or (None if files == root else relative_path(root.absolute()))
        request = GradingRequest(
            files,
            labs,
            seed,
            seeds,
            clock,
            jobs,
            figures,
            sandbox,
            display_name,
            minimize,
            verbose=verbose,
            by_step=by_step,
            own_root=own if is_own else None,
        )
        if html_file is None:
            result, advice = _grade_with_progress(request, console, on_verdict)
        else:
            result, advice = _grade_to_html(request, console, html_file, on_verdict)
        progress = {
            lab.name: found
            for lab, verdicts in zip(labs, result.labs, strict=True)
            if by_step and (found := progress_of_run(lab, own, verdicts.reported, files))
        }
        links = dict(_find_links(result, own, files)) if is_own else {}
    notes = [Text(note) for practice in practices for note in practice.notes]
    if quiet := describe_quiet_seed(seed, seeds):
        notes.append(Text(quiet))
    differences = [
        line(warning, MAX_SENTENCE)
        for lab in labs
        for warning in sync_warnings(root / lab.name, lab, cells_count=True)
    ]
    notices = *differences, *find_notices(root, [lab.name for lab in labs])
    notes += [Text.assemble(("warning", "bold yellow"), f"  {notice}") for notice in notices]
    rows = ROWS - sum(count_rows(note.plain, console.width) for note in notes)
    terminal.show(
        result, console, verbose=verbose, advice=advice, rows=rows, progress=progress, links=links
    )
    for note in notes:
        console.print(note, soft_wrap=True)
    if json_file is not None:
        json_file.write_bytes(msgspec.json.format(msgspec.json.encode(result), indent=2) + b"\n")
    sys.exit(exit_code(result))


def _find_links(grade: Grade, root: Path, files: Path) -> Iterator[tuple[tuple[str, str], str]]:
    """Yield the lab and the test of each failure that has a page in the cache, with the link to it."""
    for lab in grade.labs:
        if failed := [test for test in lab.reported if test.failure]:
            cache = PageCache(root / lab.lab / CACHE_DIR, read_program(files, [lab.lab]))
            pages = {test.name: cache.find(test) for test in failed}
            yield from (((lab.lab, name), page.as_uri()) for name, page in pages.items() if page)


def _apply_course(labs: list[Lab], course: Path) -> tuple[list[Practice], bool]:
    """Return the labs with the points of a course, and whether it allows grading without a sandbox."""
    from autograder.course.settings.course_toml import (  # slow to import
        SettingsError,
        read_settings,
    )

    try:
        settings = read_settings(course)
        assignments = [settings.assignment(lab.assignment) for lab in labs]
        for assignment in assignments:
            settings.require_points(assignment)
        scored = [settings.as_scored(assignment) for assignment in assignments]
    except SettingsError as error:
        raise click.UsageError(str(error)) from None
    return [Practice(lab, []) for lab in scored], settings.unconfined


def _apply_handout(labs: list[Lab], root: Path) -> list[Practice]:
    """Return the labs with the points that a student's course has handed out, if any."""
    # An instructor may be grading someone else's directory, which must not choose its own points.
    is_student = not has_secret() and not is_clone(REPOSITORY)
    root = Path(os.path.abspath(root))
    own = root if is_student and is_working_in(root) else None
    try:
        return [for_practice(lab, own, run_its_tests=False) for lab in labs]
    except PointsError as error:
        raise click.UsageError(str(error)) from None


def _grade_to_html(
    request: GradingRequest, console: Console, page: Path, on_verdict: Progress
) -> tuple[Grade, Advice]:
    """Grade, and write the report as a single HTML page that includes its failed runs."""
    from autograder.report.figure_files import figures_in  # slow to import
    from autograder.report.page import grade_page

    with tempfile.TemporaryDirectory(prefix="figures-") as directory:
        figures = request.figures or Path(directory)
        result, advice = _grade_with_progress(
            replace(request, figures=figures), console, on_verdict
        )
        html = grade_page(result, figures_in(figures), advice=advice, is_local=True)
        page.write_text(html, encoding="utf-8")
    return result, advice


def _select_labs(root: Path, names: tuple[str, ...]) -> list[Lab]:
    """Return the named labs, or else all labs that the solution directory contains."""
    if not root.is_dir():
        raise click.UsageError(
            f"{root} is not a directory. Expected the one that contains the labs."
        )
    if names:
        named = [lab for lab in map(assignment_named, dict.fromkeys(names)) if lab]
        if len({lab.name for lab in named}) < len(named):
            raise click.UsageError("grade a lab and its milestones one at a time.")
        return named
    labs = [lab for lab in LABS.values() if lab.has_suite and (root / lab.name).is_dir()]
    if not labs:
        raise click.UsageError(
            own_lab_advice(root)
            or f"{root} contains no lab. Expected a subdirectory such as {', '.join(LABS)}."
        )
    return labs


def _grade_with_progress(
    request: GradingRequest, console: Console, on_verdict: Progress
) -> tuple[Grade, Advice]:
    """Grade with the labs' safety caps, and pass each verdict to `on_verdict`.

    Progress is a bar on a terminal. Elsewhere, for several labs, it is a line on standard error
    after each tenth of the tests.
    """
    total = sum(len(list_tests(lab, optional=True)) for lab in request.labs)
    columns = (TextColumn("grading"), BarColumn(), MofNCompleteColumn(), TimeElapsedColumn())
    with Bars(*columns, TextColumn("{task.description}"), console=console, transient=True,
                  disable=not console.is_terminal) as bar:  # fmt: skip
        task = bar.add_task("", total=total)

        def progress(verdict: TestVerdict) -> None:
            on_verdict(verdict)
            bar.update(task, advance=1, description=verdict.name)
            done = int(bar.tasks[0].completed)
            if (
                bar.disable
                and len(request.labs) > 1
                and 10 * done // total > 10 * (done - 1) // total
            ):
                click.echo(f"graded {done} of {total} tests", err=True)

        result, advice = grade_with_advice(request, progress)
    caps = (lab.safety_cap for lab in request.labs)
    return msgspec.structs.replace(result, labs=list(map(with_cap, result.labs, caps))), advice


@click.command("labs")
@click.argument("name", metavar="[LAB]", required=False)
@click.option("--tests", is_flag=True, help="List the tests and files of every lab.")
def labs_command(name: str | None = None, tests: bool = False) -> None:
    """List the labs, or the tests, points and files of LAB.

    For an instructor's own lab, give its directory, such as ./election. This imports its tests
    without a sandbox, so never name a submission.
    """
    console = Console()
    present = in_path_order(each for each in LABS.values() if each.has_suite)
    chosen = [_choose_lab(name, present)] if name else present
    labs = [lab for lab, _ in _apply_handout(chosen, labs_in(Path()) or Path())]
    if name or tests:
        for lab in labs:
            _print_tests(lab, console)
    else:
        _print_labs(labs, console)
    for directory in () if name else sorted(Path(ADDED_DIR).glob("[!.]*/")):
        command = f"autograder labs {quote_path(str(directory))}"
        click.echo(line(f"If this is your course, see also: {command}", MAX_SENTENCE))


def _print_labs(labs: list[Lab], console: Console) -> None:
    table = Table("name", "topic", box=box.SIMPLE_HEAD, pad_edge=False, show_edge=False)
    table.add_column("points", justify="right")
    for lab in labs:
        total = sum(test.points for test in list_tests(lab))
        table.add_row(lab.name, Text(f"{lab_label(lab)}: {lab.title}"), str(total))
    console.print(table)
    click.echo("\nFor one lab's tests and files: autograder labs NAME")
    click.echo("For those of every lab:        autograder labs --tests")


def _print_tests(lab: Lab, console: Console) -> None:
    tests = list_tests(replace(lab, own_layers=True), optional=True)
    total = sum(test.points for test in tests)
    table = Table(
        title=f"{lab.name}: {lab.title}, {total} points ({lab_label(lab)})",
        title_justify="left",
        box=box.SIMPLE_HEAD,
        pad_edge=False,
    )
    table.add_column("points", justify="right", no_wrap=True)
    table.add_column("test and guarantee", overflow="fold")
    for test in tests:
        entry = Group(Text(test.name, "bold"), Padding(Text(test.promise), (0, 0, 0, 2)))
        table.add_row(test.worth, entry)
    console.print(table)
    console.print("files to submit: " + ", ".join(lab.files))


def _choose_lab(name: str, built_in: list[Lab]) -> Lab:
    if is_path(name):
        lab = register(Path(name))
        check_imports(lab)
        return lab
    if LABS.get(name) not in built_in:
        raise click.UsageError(
            f"{name!r} is not one of {', '.join(lab.name for lab in built_in)}. "
            f"For an instructor's own lab, give its directory, as in ./{name}."
        )
    return LABS[name]
