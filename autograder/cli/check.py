"""The `autograder check` command, which checks histories recorded from any system."""

from __future__ import annotations

import json
import re
import sys
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import click

from autograder.base.sanitize import MAX_EVIDENCE, line
from autograder.base.verdict import Verdict
from autograder.checkers.check import DEFAULT_BUDGET
from autograder.checkers.histories.entries import BadHistory
from autograder.checkers.histories.evidence_search import REGISTER_EFFORT, with_evidence, with_order
from autograder.checkers.histories.judge import Judged, decide
from autograder.checkers.histories.models import MODELS, TRANSACTIONS, Initial
from autograder.checkers.histories.parsing import MAX_HISTORY_BYTES, read_limited
from autograder.checkers.histories.times import UNITS
from autograder.checkers.minimize import DEFAULT_EFFORT
from autograder.cli import check_output, check_page, exits
from autograder.cli.options import Output, option_with_default
from autograder.report.wrapping import wrap

STDIO = Path("-")
FORMAT = 1  # the version of the JSON report
CODES = {
    "wrong": exits.WRONG,
    "error": exits.UNDECIDED,
    "undecided": exits.UNDECIDED,
    "right": exits.RIGHT,
}
# Without --order, an order is shown only if it is short and takes no noticeable time to find.
PREVIEW_OPERATIONS, PREVIEW_STATES = 100, 1_000


class Report(Output):
    """The path argument of `--json`, which refuses to overwrite a file that is not a report.

    The argument is optional, so a history file that follows `--json` could be mistaken for it.
    """

    def convert(
        self, value: Any, parameter: click.Parameter | None, context: click.Context | None
    ) -> Path:
        if Path(value) == STDIO:
            return STDIO
        file = super().convert(value, parameter, context)
        if not _is_empty_or_begins(file, rb'\{\s*"format": '):
            raise click.UsageError(
                f"--json would overwrite {file}, which is not a report. To print the report, "
                "write --json - or put --json last.",
                context,
            )
        return file


def _is_empty_or_begins(file: Path, pattern: bytes) -> bool:
    if not file.is_file():
        return True
    with file.open("rb") as stream:
        return bool(re.match(rb"\s*\Z|" + pattern, stream.read(100)))


@dataclass(frozen=True)
class Options:
    """The parsed options of `autograder check`."""

    model: str
    initial: str | None
    unit: str | None
    order: bool
    html: Path | None
    json_file: Path | None
    budget: int
    effort: int | None


@click.command("check")
@click.argument(
    "history",
    nargs=-1,
    required=True,
    type=click.Path(path_type=Path, allow_dash=True, readable=False),
)
@click.option(
    "--model",
    required=True,
    help=f"A data type ({', '.join(MODELS)}), a consistency model for transactions, such as "
    "serializable or snapshot-isolation, or your own `Model`, as FILE.py:MODEL.",
)
@click.option(
    "--initial",
    metavar="JSON",
    help="The initial state, such as 0. In a store, it is the state of every key. For an EDN history it "
    "may be EDN.",
)
@click.option(
    "--unit",
    type=click.Choice([*UNITS]),
    help="The unit of numeric times.  [default: s; ns for integer times of events]",
)
@click.option(
    "--order",
    is_flag=True,
    help="Print the full linearization or commit order if the history is valid.",
)
@click.option("--html", type=Output(), help="Write a diagram of each history to this file.")
@click.option(
    "--json",
    "json_file",
    type=Report(),
    is_flag=False,
    flag_value="-",
    metavar="[FILE]",
    help="Write the results as JSON to FILE. Without FILE, print them instead of the text.",
)
@option_with_default(
    "--budget",
    click.IntRange(1),
    DEFAULT_BUDGET,
    "The number of states that a search may visit before it gives up. A long history of "
    "transactions gets this budget for every 10,000 of them.",
)
@click.option(
    "--effort",
    type=click.IntRange(0),
    help="The number of operations to try in the search for a minimal counterexample, which follows the "
    "verdict. A long history may get more than the default.  "
    f"[default: {DEFAULT_EFFORT}; {REGISTER_EFFORT} for registers]",
)
def check_command(history: tuple[Path, ...], **given: Any) -> None:
    """Check recorded histories for linearizability or transaction isolation.

    Each HISTORY is a file of JSON, EDN or Jepsen's log, which may be compressed, or - for standard input.
    It contains either whole operations or Jepsen's events:

    \b
      {"client": "a", "name": "write", "args": [3], "invoked": 0.1, "returned": 0.2}
      {:process 0, :type :invoke, :f :write, :value 3}

    An operation without `returned` may or may not have taken effect. Events are ordered by their `time`,
    then by their `index`, and otherwise by their position in the file.

    The verdict is printed as RIGHT (the history is valid under the model), WRONG (it is invalid) or
    UNDECIDED (neither could be established). For snapshot isolation and stronger models, a history is
    valid if an execution that explains it was found. For weaker consistency models, valid only means that
    no anomaly was found. Of several wrong histories, the terminal explains only the first.

    Exit codes: 0 if all histories are valid, 1 if any is invalid, and otherwise 2 (undecided or an
    unusable file). After an internal error, the exit code is 2, unless only minimizing failed.
    """  # noqa: D301 (click needs the \b)
    options = Options(**given)
    if options.html is not None and not _is_empty_or_begins(options.html, rb"\s*<"):
        raise click.UsageError(f"--html would overwrite {options.html}, which is not a page.")
    for output in (options.html, options.json_file):
        if output not in (None, STDIO) and any(_same_file(output, file) for file in history):
            raise click.UsageError(f"{output} is a history and would be overwritten.")
    exits.exit_with(lambda: _check_all(history, options))


def _same_file(one: Any, other: Path) -> bool:
    return bool(one.is_file() and other.is_file() and one.samefile(other))


def _check_all(files: tuple[Path, ...], options: Options) -> int:
    results, figures, crashed, wrong = [], [], False, 0
    for file in files:
        try:
            judged = _check_one(file, options, alone=len(files) == 1, follows_wrong=wrong > 0)
            result = _result(judged, options)
            if options.html is not None:
                figures.append(check_page.draw_history(judged, file))
            wrong += result["verdict"] == "wrong"
        except (Exception, SystemExit) as error:  # the other files are still checked
            known = isinstance(error, BadHistory)
            crashed = crashed or not known
            message = str(error) if known else exits.describe_failure(error)
            exits.emit(line(f"Error: {file}: {message}", MAX_EVIDENCE), err=True)
            result = {"verdict": "error", "message": message}
            figures.append(check_page.Figure(file, f"Error: {message}"))
        results.append({"file": str(file), **result})
    verdicts = [result["verdict"] for result in results]
    worst = "error" if crashed else next(verdict for verdict in CODES if verdict in verdicts)
    report = {"format": FORMAT, "model": options.model, "verdict": worst, "histories": results}
    if options.html is not None and set(verdicts) != {"error"}:
        options.html.write_text(check_page.page(figures), encoding="utf-8", errors="replace")
    if options.json_file == STDIO:
        exits.emit(json.dumps(report, indent=2))
        return CODES[worst]
    if options.json_file is not None:
        options.json_file.write_text(json.dumps(report, indent=2) + "\n", encoding="utf-8")
    if wrong > 1:
        advice = "To see another, check it alone."
        if options.html is not None:
            advice = f"The others are in {options.html}."
        exits.emit(f"Only the first wrong history is explained. {advice}")
    if len(files) > 1:
        counts = (f"{verdicts.count(each)} {each}" for each in CODES if each in verdicts)
        exits.emit(f"{len(files)} histories: {', '.join(counts)}")
    return CODES[worst]


def _check_one(file: Path, options: Options, alone: bool, follows_wrong: bool) -> Judged:
    """Check one file. The verdict is printed before any optional search starts.

    Only the first wrong history's counterexample is printed, so only JSON and HTML need the others.
    """
    prints = options.json_file != STDIO
    judged = decide(
        _read(file),
        options.model,
        initial=None if options.initial is None else Initial(options.initial),
        unit=options.unit,
        budget=options.budget,
    )
    if prints:
        exits.emit(
            ("" if alone else line(f"{file}: ", MAX_EVIDENCE)) + check_output.verdict_line(judged)
        )
    is_listed = follows_wrong and judged.finding.verdict is Verdict.FAIL
    if not is_listed or options.json_file or options.html:
        judged = _explain(judged, options, preview=alone and prints)
    lines = () if is_listed or not prints else check_output.detail_lines(judged, options.order)
    if details := "\n".join(lines):
        exits.emit(wrap(details, label="" if alone else "  "))
    return judged


def _result(judged: Judged, options: Options) -> dict[str, Any]:
    if options.json_file is None:
        return {"verdict": check_output.VERDICT_LABELS[judged.finding.verdict].lower()}
    return check_output.as_json(judged if options.order else replace(judged, order=()))


def _read(file: Path) -> bytes:
    try:
        if file != STDIO and file.stat().st_size > MAX_HISTORY_BYTES:
            raise BadHistory(
                f"the history is larger than the limit of {MAX_HISTORY_BYTES >> 30} GiB"
            )
        with sys.stdin.buffer if file == STDIO else file.open("rb") as stream:
            return read_limited(stream)
    except OSError as error:
        raise BadHistory(error.strerror or str(error)) from None


def _explain(judged: Judged, options: Options, preview: bool) -> Judged:
    notes = judged.recording.notes
    if options.effort is not None and options.model in TRANSACTIONS:
        notes.append("--effort has no effect on consistency models")
    if judged.finding.verdict is not Verdict.PASS:
        try:
            return with_evidence(judged, options.budget, options.effort)
        except (Exception, SystemExit) as error:  # the verdict does not depend on this search
            reason = error if isinstance(error, BadHistory) else exits.describe_failure(error)
            notes.append(f"the counterexample was not minimized: {reason}")
            return judged
    if not options.order:
        if preview and len(judged.operations) <= PREVIEW_OPERATIONS:
            return with_order(judged, min(options.budget, PREVIEW_STATES))
        return replace(judged, order=())
    judged = with_order(judged, options.budget)
    if not judged.proven:
        notes.append("--order needs snapshot-isolation or a stronger model")
    elif not judged.order:
        notes.append("no order was found to print; a greater --budget may help")
    return judged
