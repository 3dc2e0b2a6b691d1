"""Display of test results and failures: as HTML in a notebook, and as plain text elsewhere."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Protocol

from autograder.base.catalog import NO_CAP
from autograder.base.sanitize import MAX_SENTENCE, escaped, line
from autograder.base.verdict import AFTER_LOOP, LabVerdict, TestVerdict, Verdict
from autograder.base.wording import counted
from autograder.grading.course_points import with_cap
from autograder.grading.notebook import kernel
from autograder.grading.notebook.events import Help, StepReport
from autograder.report.failure_text import split_fields, with_extra
from autograder.report.hardening import explained_tests, summarized_tests
from autograder.report.page import fold, fold_debugger, render_fields, render_problems, render_rules
from autograder.report.progress import optional_step_lines
from autograder.report.render.html import render_prose
from autograder.report.short_report import advice_lines
from autograder.report.summary import (
    ONLY_STUBS,
    cause_suffix,
    describe_optional,
    describe_points,
    problem_lines,
)

_COLORS = {  # for light and dark themes
    Verdict.PASS: "light-dark(#1a7a45, #4cc38a)",
    Verdict.FAIL: "light-dark(#b3261e, #ff8a80)",
    Verdict.UNKNOWN: "light-dark(#7a5a00, #e0b040)",
}
_CELL_STYLE = "text-align: left; vertical-align: top"
# The title of the debugger's fold has the focus after a click, and JupyterLab would take its keys.
_KEEP_KEYS = "event.ctrlKey || event.metaKey || event.stopPropagation()"
_STYLE = """<style>
div.check-results { line-height: 1.35 }
div.check-results .run-finding { display: grid; grid-template-columns: max-content minmax(0, 1fr);
  gap: 2px 1em; margin: 4px 0 2px; overflow-wrap: anywhere }
div.check-results .run-finding > * { float: none; width: auto; margin: 0; padding: 0;
  white-space: pre-wrap }
div.check-results .run-finding dt { font-weight: normal; opacity: 0.7 }
div.check-results .run-finding pre { margin: 0; font-size: 12px; line-height: 1.3;
  white-space: pre-wrap; word-break: normal }
div.check-results .run-finding blockquote { margin: 0.5em 0; white-space: normal }
div.check-results .reason { font-weight: bold }
</style>"""


@dataclass
class ResultsTable:
    """The results so far. `tests` has each test's points, and `verdicts` has the finished tests."""

    lab: str
    warnings: Sequence[str]
    tests: Mapping[str, int] = field(default_factory=dict)
    verdicts: dict[str, TestVerdict] = field(default_factory=dict)
    state: str = "starting"
    left_out: Sequence[str] = ()  # tests that need processes, if this platform has none
    optional: Sequence[str] = ()  # tests that do not count
    outputs: dict[str, str] = field(default_factory=dict)  # of the tests whose nodes printed
    earlier: Mapping[str, TestVerdict] = field(default_factory=dict)
    safety_cap: float = NO_CAP
    is_whole: bool = False  # whether `tests` has every test that counts
    help: dict[str, Help | None] = field(default_factory=dict)
    stuck: str = ""  # see `Ended`
    progress: StepReport | None = None
    places: dict[str, str] = field(default_factory=dict)  # see `Decided`
    edits: dict[str, dict[str, str]] = field(default_factory=dict)  # see `Decided`
    advice: list[str] = field(default_factory=list)

    def continue_from(self, table: ResultsTable) -> None:
        """Keep an earlier run's rows in view. They count for nothing, as the code may have changed."""
        known = {**table.earlier, **table.verdicts}
        names = (*table.earlier, *table.tests)
        self.earlier = {name: known[name] for name in names if name in known}

    def details(
        self, name: str, messages: Mapping[str, str], figures: Mapping[tuple[str, str], str]
    ) -> Failure:
        """Return everything that is known about a finished test."""
        figure, output = figures.get((self.lab, name)), self.outputs.get(name, "")
        html = messages[name] and self._html_fields(self.verdicts[name])
        return Failure(name, messages[name], figure, output, html)

    def _html_fields(self, test: TestVerdict) -> str:
        shown, folded = split_fields(test)
        shown = with_extra(shown, self.edits.get(test.name))
        shown["test"] = self.places.get(test.name, test.name)
        if command := shown.get("repeat"):
            shown["repeat"] = f'check("{self.lab}", tests=["{test.name}"], seed={test.seed})'
            folded["command"] = command
        rows_above = len(self.overview()) + 2 * len(self.warnings) + (test.name in self.outputs)
        return render_fields(test, shown, folded, _html_help(self.help.get(test.name)), rows_above)

    @property
    def decided(self) -> list[TestVerdict]:
        """The verdicts so far, in test order."""
        return [self.verdicts[name] for name in self.tests if name in self.verdicts]

    @property
    def failed(self) -> list[TestVerdict]:
        """The verdicts other than PASS, in test order, with the optional tests last.

        Hardening tests are left out if they get only their one line.
        """
        failed = [t for t in explained_tests(self.decided) if t.verdict is not Verdict.PASS]
        return sorted(failed, key=lambda verdict: not verdict.counts)

    @property
    def explained(self) -> list[TestVerdict]:
        """The verdicts whose failures are shown: in the middle of a lab, those of the present step."""
        tests = explained_tests(self.decided)
        return [t for t in tests if not self.progress or t.name in self.progress.shown]

    def _remarks(self) -> list[str]:
        """Return the lines between the score and the problems."""
        if self.progress:
            return self.progress.lines
        return optional_step_lines(self.lab, self.decided, in_terminal=False)

    def summary(self) -> str:
        """Return one line with the progress and the points so far."""
        if not self.tests and self.state == "done":
            return f"{self.lab}: nothing to run. These tests are hidden, or not in this assignment"
        if not self.tests:
            return f"{self.lab}: {self.state}"
        decided = self.decided
        passed = Counter(t.counts for t in explained_tests(decided) if t.verdict is Verdict.PASS)
        points, max_points = sum(test.points for test in decided), sum(self.tests.values())
        parts = []
        if graded := len(self.tests) - len(self.optional):
            lab = LabVerdict(self.lab, points, max_points, [t for t in decided if t.counts])
            is_quiet = self.state == "running" or (self.progress and not self.progress.is_written)
            judged = [test for test in self.explained if test.counts]
            cause = "" if is_quiet else cause_suffix(LabVerdict(self.lab, 0, 0, judged))
            if self.is_whole:
                lab = with_cap(lab, self.safety_cap)
            elif cause and lab.broken_guarantees and self.safety_cap < NO_CAP:
                cause += f", which caps the assignment's tests at {self.safety_cap:g}%"
            parts.append(f"{passed[True]} of {graded} tests passed, {describe_points(lab)}{cause}")
        optional = len(self.optional) - len(summarized_tests(decided))
        if optional and not any(test.counts for test in self.failed):
            parts.append(f"{passed[False]} of {counted(optional, 'optional test')} passed")
        if self.state == "done" and (skipped := len(self.tests) - len(decided)):
            parts.append(f"{counted(skipped, 'test')} {AFTER_LOOP}")
        text = f"{self.lab}: {'; '.join(parts)}"
        return text if self.state == "done" else f"{text}; {self.state}"

    def overview(self) -> list[str]:
        """Return the summary and, after the run, a line for each problem and piece of advice."""
        if self.state == "running":
            return [self.summary()]
        problems = problem_lines(self.lab, self.explained)
        return [self.summary(), *self._remarks(), *problems, *advice_lines(self.advice)]

    def __repr__(self) -> str:
        rows = map(_format_row, self.decided)
        return "\n".join([*self.warnings, *self.overview(), *rows, *self.not_run()])

    def not_run(self) -> Iterator[str]:
        """Yield messages about the tests that were not attempted or cannot run on this platform."""
        unattempted = [test for test in self.failed if not (test.counts or test.is_attempted)]
        if unattempted and unattempted == self.failed:
            yield describe_optional(LabVerdict(self.lab, 0, 0, [], optional=unattempted))
        if self.left_out:
            yield (
                f"Skipped because they need separate processes: {', '.join(self.left_out)}. "
                f"Run `pytest labs/{self.lab}` on Linux, macOS or WSL2 to include them and their points."
            )

    def _repr_html_(self) -> str:
        warnings = "".join(
            f"<p><strong>{render_prose(line(warning, MAX_SENTENCE))}</strong></p>"
            for warning in self.warnings
        )
        names = dict.fromkeys([*self.earlier, *self.tests])
        rows = "".join(self._html_row(name, self.tests.get(name, 0)) for name in names)
        head = "".join(
            f'<th style="{_CELL_STYLE}">{name}</th>'
            for name in ("test", "points", "verdict", "guarantee")
        )
        table = f'<table style="margin-left: 0"><thead><tr>{head}</tr></thead><tbody>{rows}</tbody></table>'
        score = f"{self._html_result()} <b>{escaped(self.summary().replace(ONLY_STUBS, ''))}</b>"
        notes = "".join(f"<div>{escaped(message)}</div>" for message in self.not_run())
        if self.state != "running":
            table += render_rules(self.lab, self.decided)
            remarks = "".join(f"<div>{render_prose(text)}</div>" for text in self._remarks())
            notes = remarks + render_problems(self.lab, self.explained, self.advice) + notes
        score = fold(score, table) if rows else score
        return kernel.HIDE_DEAD_CONTROLS + _styled(warnings + score + notes)

    def _html_result(self) -> str:
        has_points = len(self.optional) < len(self.tests)
        judged = (
            test for test in self.decided if (test.counts if has_points else test.is_attempted)
        )
        found = {test.verdict for test in judged}
        if Verdict.FAIL in found:
            return _colored(Verdict.FAIL, "FAIL")
        is_complete = self.state == "done" and len(self.decided) == len(self.tests)
        return _colored(Verdict.PASS, "PASS") if is_complete and found == {Verdict.PASS} else ""

    def _html_row(self, name: str, points: int) -> str:
        decided = self.verdicts.get(name)
        cells = [f"<code>{escaped(name)}</code>"]
        if decided is None and (old := self.earlier.get(name)):
            cells += [
                "",
                f"<em>was&nbsp;{old.status}</em>",
                render_prose(line(old.promise, MAX_SENTENCE)),
            ]
        elif decided is None:
            status = "not&nbsp;run" if self.state == "done" else ""
            cells += ["optional" if name in self.optional else f"/{points}", status, ""]
        else:
            look = decided.verdict if decided.is_attempted else Verdict.UNKNOWN
            cells += [decided.score, _colored(look, decided.status)]
            text = decided.promise if decided.is_attempted else decided.evidence
            cells.append(render_prose(line(text, MAX_SENTENCE)))
        return (
            "<tr>" + "".join(f'<td style="{_CELL_STYLE}">{cell}</td>' for cell in cells) + "</tr>"
        )


def _colored(verdict: Verdict, text: str) -> str:
    return f'<span style="color: {_COLORS[verdict]}; font-weight: bold">{text}</span>'


def _format_row(verdict: TestVerdict) -> str:
    """Format a verdict as one line of plain text."""
    return f"{verdict.status:<7} {verdict.score:>6}  {verdict.name}"


@dataclass(frozen=True)
class Failure:
    """A test's failure message (`words`), figure and printed output. A pass has only the output."""

    name: str
    words: str
    picture: str | None  # HTML from `autograder.report.figure_files.figures_in`
    output: str = ""
    html: str = ""  # the message, from `render_fields`

    def __repr__(self) -> str:
        return f"{self.name}\n{self.words or self.output}"

    def _repr_html_(self) -> str:
        """Render the text, and fold the printed output and the debugger."""
        html = self.html or f"<pre>{escaped(self.name)}\n{escaped(self.words)}</pre>"
        if self.output:
            printed = f'<pre style="max-height: 24em; overflow: auto">{escaped(self.output)}</pre>'
            html += fold("<b>Printed output</b>", printed, is_open=not self.words)
        if self.picture:
            debugger = fold_debugger(self.name, self.picture)
            html += f'<div onkeydown="{_KEEP_KEYS}">{debugger}</div>'
        return _styled(html)


def _styled(html: str) -> str:
    return f'{_STYLE}<div class="check-results tex2jax_ignore mathjax_ignore">{html}</div>'


def _html_help(help: Help | None) -> str:
    if help is None:
        return ""
    from markdown_it import MarkdownIt  # a browser lacks it

    markdown = MarkdownIt("js-default")
    for token in ("link_open", "link_close"):  # a handout's relative links would not resolve
        markdown.add_render_rule(token, lambda *_: "")
    hints = help.step and f"<p>See the hints in “{render_prose(help.step)}”.</p>"
    return f"<blockquote>{markdown.render(help.text)}{hints}</blockquote>"


class Screen(Protocol):
    """The interface through which `check` displays results, in a notebook cell or as plain text."""

    def update(self, board: ResultsTable, verdict: TestVerdict | None = None) -> None:
        """Redisplay the results table. `verdict` is the result that just arrived, if any."""

    def show(self, failure: Failure) -> None:
        """Display a failure below the table."""


class CellScreen:
    """A screen that updates a notebook cell's output in place."""

    def __init__(self, board: ResultsTable) -> None:
        self._handle = kernel.display(board, display_id=True)

    def update(self, board: ResultsTable, verdict: TestVerdict | None = None) -> None:
        self._handle.update(board)

    def show(self, failure: Failure) -> None:
        kernel.display(failure)


class TextScreen:
    """A screen that prints lines to standard output."""

    def __init__(self, board: ResultsTable) -> None:
        for warning in board.warnings:
            print(warning, flush=True)

    def update(self, board: ResultsTable, verdict: TestVerdict | None = None) -> None:
        if verdict is not None:
            print(_format_row(verdict), flush=True)
        elif board.state != "running":
            print(*board.overview(), *board.not_run(), sep="\n", flush=True)

    def show(self, failure: Failure) -> None:
        print(f"\n{failure!r}", flush=True)


def create_screen(board: ResultsTable) -> Screen:
    """Return a `CellScreen` in a notebook kernel, and a `TextScreen` anywhere else."""
    return CellScreen(board) if kernel.in_notebook() else TextScreen(board)
