"""The `autograder checkoff` command, which prepares questions for oral check-offs."""

from __future__ import annotations

import os
import secrets
import sys
from dataclasses import replace
from pathlib import Path

import click
import msgspec

from autograder.base.catalog import LABS, Lab
from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.base.wording import counted
from autograder.cli.grade_class import (
    class_secret,
    reporting_errors,
    sandbox_option,
    security_warnings,
)
from autograder.cli.options import directory_option, settings_option
from autograder.cluster.runner.cpu_affinity import default_jobs
from autograder.cluster.sandbox import BEST
from autograder.course.checkoff.batch import make_sheet, make_sheets
from autograder.course.checkoff.pages import document, render_key, render_sheet
from autograder.course.checkoff.sheet import Sheet
from autograder.course.checkoff.store import SCORES_FILE, Record, SheetStore
from autograder.course.checkoff.worker import Request
from autograder.course.errors import CourseError
from autograder.course.files import locked_directory, private_directory
from autograder.course.settings.course_toml import CourseSettings, find_settings, included_tests
from autograder.course.settings.grading_config import GradingConfig
from autograder.course.submissions.students import collect_with_dependencies, list_students
from autograder.grading.locations import has_labs, lab_at, labs_in, nearest_solution_dir
from autograder.grading.tests import list_tests

_EXIT_FAILED, _EXIT_INTERRUPTED = 3, 130


@click.command("checkoff")
@click.argument(
    "directory", required=False, type=click.Path(path_type=Path, exists=True, file_okay=False)
)
@click.option("--lab", "name", metavar="LAB", help="The lab or milestone to ask about.")
@directory_option("--output", "checkoff", "The directory for the sheets and the keys.")
@click.option(
    "--jobs",
    type=click.IntRange(min=1),
    help="The number of sheets to generate in parallel. Default: based on the number of CPUs.",
)
@settings_option("course.toml next to DIRECTORY, or in the current directory")
@click.option("--seed", type=int, help="Repeat a practice sheet. Default: new questions each time.")
@sandbox_option
@click.option("--unconfined", is_flag=True, help="Run the code even if no sandbox is available.")
def checkoff_command(
    directory: Path | None,
    name: str | None,
    output: Path,
    jobs: int | None,
    course: Path | None,
    seed: int | None,
    sandbox: str | None,
    unconfined: bool,
) -> None:
    """Write questions about each student's own code, with answer keys.

    For a class, DIRECTORY holds the submissions, as for grade-class. OUTPUT/LAB/ receives
    sheets.html, keys.html, the same pages for each student, and a blank scores.csv. If the command
    is interrupted, run it again to continue.

    To practice on your own code, name one lab's directory: autograder checkoff labs/raft. Your
    files are not changed.

    Exit codes: 0 success, 2 invalid arguments, 3 a search failed and the question bank was used.
    """
    root, name = _locate(directory, name)
    if root is None and seed is not None:
        raise click.UsageError("--seed is for practice. The course secret chooses for a class.")
    with reporting_errors():
        parent = Path(os.path.abspath(root or directory or "")).parent
        settings, source = find_settings(course, [parent, Path()])
        lab = settings.assignment(name)
        settings.require_points(lab)
        if lab.directory:
            raise click.UsageError("only the built-in labs have check-offs.")
        config = settings.grading_config(lab).with_options(sandbox, unconfined)
        request, folder = _request(settings, lab), output / lab.assignment
        if root is not None:
            failed = _practice(root, lab, request, replace(config, secret_file=None), folder, seed)
        else:
            assert directory is not None
            _echo(source)
            config = class_secret(config, Path(settings.folder), directory, _echo)
            failed = _prepare_class(directory, lab, request, config, folder, jobs or default_jobs())
    sys.exit(_EXIT_FAILED if failed else 0)


def _locate(directory: Path | None, name: str | None) -> tuple[Path | None, str]:
    """Return the solution directory to practice on, or None for a class, and the lab's name."""
    path = Path(os.path.abspath(directory or ""))
    root: Path | None
    if lab := lab_at(path):
        root, name = path.parent, name or lab.name
    elif directory is None:
        if (root := nearest_solution_dir(path)) is None:
            raise click.UsageError("name the submissions directory, or a lab such as labs/raft.")
    else:
        root = path if has_labs(path) else labs_in(path)
    if name is None:
        raise click.UsageError(f"choose a lab with --lab: {', '.join(LABS)}.")
    return root, name


def _request(settings: CourseSettings, lab: Lab) -> Request:
    """Return the request for an assignment, without its seed and sandbox level."""
    used = included_tests(settings, lab)
    skipped = [test.name for test in list_tests(LABS[lab.name]) if test.name not in used]
    request = Request(lab.name, 0, BEST, skipped)
    if not request.order():
        raise CourseError(f"No check-off topic belongs to the tests of {lab.assignment}.")
    return request


def _practice(
    root: Path, lab: Lab, request: Request, config: GradingConfig, folder: Path, seed: int | None
) -> bool:
    """Write one sheet and its key, and return whether the search failed."""
    submission = collect_with_dependencies(root, lab)
    if not submission.files:
        raise CourseError(f"{root} has no files of lab {lab.name}.")
    seed = secrets.randbelow(1_000_000) if seed is None else seed
    config = config.resolved()
    private_directory(folder)
    _echo(f"Preparing a practice sheet for {lab.assignment} with --seed {seed}.")
    request = msgspec.structs.replace(request, seed=seed, sandbox=config.sandbox)
    sheet = make_sheet(submission, request, config)
    _echo(_describe(sheet))
    for page, render in (("sheet", render_sheet), ("key", render_key)):
        file = folder / f"practice-{page}.html"
        parts = document(f"{lab.assignment}: practice {page}", [render(lab, "practice", sheet)])
        file.write_text("".join(parts), encoding="utf-8")
        _echo(f"{page} written to {file}")
    return sheet.failed


def _prepare_class(
    submitted: Path, lab: Lab, request: Request, config: GradingConfig, folder: Path, jobs: int
) -> bool:
    """Write the sheets, keys and score table of a class, and return whether any search failed."""
    students, skipped = list_students(submitted)
    if folder.resolve().is_relative_to(submitted.resolve()):
        raise CourseError(f"{folder} is inside the submissions directory. Choose another --output.")
    config = config.resolved()
    for warning in [*security_warnings(config), *skipped]:
        _echo(warning, "yellow")
    request = msgspec.structs.replace(request, sandbox=config.sandbox)
    store, failures = SheetStore(folder, lab), list[bool]()

    def progress(record: Record, cached: bool) -> None:
        failures.append(record.sheet.failed)
        status = f"{'unchanged, ' if cached else ''}{_describe(record.sheet)}"
        _echo(f"[{len(failures)}/{len(students)}] {record.student}: {status}")

    with locked_directory(folder, "checkoff"):
        try:
            make_sheets(students, lab, request, config, store, jobs, progress)
        except KeyboardInterrupt:
            _echo("Interrupted. Run the same command again to continue.")
            os._exit(_EXIT_INTERRUPTED)  # the workers exit with this process
        store.write_pages(students)
        if missing := store.write_scores(students):
            _echo(f"{SCORES_FILE} was edited, so it is unchanged. Add rows for:", "yellow")
            for student in missing:
                _echo(f"  {student}")
    if any(failures):
        failed = counted(sum(failures), "submission")
        _echo(f"The search failed for {failed}. Run the same command again to retry.", "yellow")
    _echo(f"{counted(len(students), 'sheet')} in {folder}: print sheets.html and keys.html")
    return any(failures)


def _describe(sheet: Sheet) -> str:
    bank = len(sheet.questions) - sheet.generated
    counts = f"{counted(sheet.generated, 'question')} from the code, {bank} from the question bank"
    return f"{counts}. {sheet.note}".rstrip()


def _echo(text: str, color: str | None = None) -> None:
    click.secho(line(text, MAX_SENTENCE), fg=color)
