"""The result of an exploration in words, for a terminal, a notebook and the book's pages."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from autograder.base.sanitize import MAX_EVIDENCE, MAX_SENTENCE, attributes, block, escaped, line
from autograder.base.verdict import Verdict
from autograder.base.wording import counted, join_names
from autograder.cluster.runner.ending import INTERNAL_ERROR
from autograder.cluster.runner.excerpt import PYTEST_HINT
from autograder.explorer.injector import MAX_POINTS
from autograder.explorer.loading import lab_of
from autograder.explorer.scenario import Scenario
from autograder.explorer.schedule import DUPLICATE, Schedule
from autograder.explorer.search import Search
from autograder.explorer.simulator import SEED, Execution
from autograder.explorer.story import scene_of, tell
from autograder.report.diagram_input import cause_fields
from autograder.report.logs.text import build_log, log_lines
from autograder.report.render.html import render_finding
from autograder.report.viewer.pages import figures_page, run_figure
from autograder.report.wrapping import format_fields, wrap, wrap_fields

ReplayCommand = Callable[[Schedule, int], str]  # from a schedule and a seed
DEFAULT_SECONDS = 10.0
DEFAULT_WIDTH = 100  # of text that does not go to a terminal
OWN_CODE = (
    "This runs the program without a sandbox, so use it only on your own code. It earns no points."
)
_FAULT_NAMES = {
    "drop": "lost messages",
    "delay": "delayed messages",
    "duplicate": "duplicated requests",
    "crash": "server crashes",
    "timeout": "early timeouts",
    "partition": "partitions",
}
_FRAME_HEIGHT = 760  # pixels
_WITHOUT_TEXT = ".run-header { display: none; } .run-viewer { --viewer-height: 700px; }"


@dataclass(frozen=True, repr=False)
class Exploration:
    """The result of `explore`. A notebook displays it in the debugger, and `print` shows its text.

    Attributes:
        verdict: `FAIL` for a counterexample. `PASS` if every schedule within the bound passed.
            `UNKNOWN` if the search ended before that, or the scenario itself raised an exception.
        schedules: The number of schedules that passed, without the random ones.
        schedule: The text of the failing or replayed schedule, or None.
    """

    verdict: Verdict
    schedules: int
    scenario: Scenario
    summary: Sequence[str]  # paragraphs
    execution: Execution | None = None
    command: str = ""
    notes: Sequence[str] = ()

    @property
    def schedule(self) -> str | None:
        return None if self.execution is None else str(self.execution.schedule)

    @property
    def story(self) -> list[str]:
        """One sentence for each fault of the failing or replayed schedule."""
        return [] if self.execution is None else tell(self.execution)

    @property
    def observed(self) -> str:
        """The failure message, or an empty string."""
        seen = "" if self.execution is None else self.execution.outcome.seen
        if seen.startswith(INTERNAL_ERROR):
            seen = _scenario_traceback(seen, self.scenario.test.__code__.co_filename)
        return block(seen.replace(PYTEST_HINT, "the replay command prints it all"), MAX_EVIDENCE)

    def _diagnosis(self) -> list[tuple[str, str]]:
        """Return the labeled requirement, program at fault and rule, as far as the check knows them."""
        failure = self.execution.outcome.failure if self.execution else None
        if failure is None or not failure.expected:
            return []
        fields = {
            "expected": failure.expected,
            "at fault": cause_fields(failure).get("at fault", ""),
            "handout": failure.rule.citation if failure.rule else "",
        }
        return [(label, line(text, MAX_SENTENCE)) for label, text in fields.items() if text]

    def log(self) -> str:
        """Return the run's messages and the nodes' output, one per line."""
        if self.execution is None:
            return ""
        outcome = replace(self.execution.outcome, states=None)  # they are on the page
        lines = log_lines(build_log(self.scenario.name, "", outcome))
        return "".join(text for text in lines if not text.startswith("#"))

    def diagram(self, words: bool = True) -> str | None:
        """Return the run in the debugger, as an HTML page. With `words`, it includes the story."""
        if self.execution is None:
            return None
        scene = scene_of(self.scenario, self.execution, self.observed, self.command)
        figure = run_figure(
            lab_of(self.scenario),
            scene,
            transcripts=self.execution.outcome.transcripts,
            finding=self._story_html() + render_finding(scene),
            is_whole=words,
        )
        return figures_page(self.scenario.name, figure, "" if words else _WITHOUT_TEXT)

    def _story_html(self) -> str:
        items = "".join(f"<li>{escaped(sentence)}</li>" for sentence in self.story)
        return items and f"<p>The faults:</p><ol>{items}</ol>"

    def details(self, width: int = DEFAULT_WIDTH) -> str:
        """Return the story, the failure message and the replay command as text."""
        faults = [(f"fault {n}", sentence) for n, sentence in enumerate(self.story, 1)]
        fields = format_fields(
            *faults, ("observed", self.observed), *self._diagnosis(), ("replay", self.command)
        )
        return wrap_fields(fields, width)

    def text(self, width: int = DEFAULT_WIDTH) -> str:
        """Return the result without the description of the scenario."""
        summary, notes = (wrap("\n\n".join(part), width) for part in (self.summary, self.notes))
        return "\n\n".join(filter(None, [summary, self.details(width), notes]))

    def __repr__(self) -> str:
        return f"{wrap(describe(self.scenario), DEFAULT_WIDTH)}\n\n{self.text()}"

    def html(self) -> str:
        """Return the result as HTML, without the debugger."""
        first, *rest = map(escaped, self.summary)
        pre = '<pre style="white-space: pre-wrap; overflow-wrap: anywhere">{}</pre>'.format
        parts = [
            f"<p>{escaped(describe(self.scenario))}</p><p><strong>{first}</strong></p>",
            *(f"<p>{paragraph}</p>" for paragraph in rest),
            self._story_html(),
            self.observed and pre(f"Observed: {escaped(self.observed)}"),
            *(pre(f"{label.capitalize()}: {escaped(text)}") for label, text in self._diagnosis()),
            self.command and pre(f"Replay: {escaped(self.command)}"),
            *(f"<p>{escaped(note)}</p>" for note in self.notes),
        ]
        return "".join(parts)

    def _repr_html_(self) -> str:
        """Add the debugger in a sandboxed frame, because it contains text from the program."""
        if (page := self.diagram(words=False)) is None:
            return self.html()
        frame = attributes(
            srcdoc=page, sandbox="allow-scripts", title=f"Debugger for {self.scenario.name}",
            style=f"width: 100%; height: {_FRAME_HEIGHT}px; border: 0; resize: vertical;",
        )  # fmt: skip
        return f"{self.html()}<iframe{frame}></iframe>"


def describe(scenario: Scenario) -> str:
    """Describe a scenario and its faults."""
    faults = [_FAULT_NAMES[kind] for kind in scenario.kinds]
    if DUPLICATE in scenario.kinds and scenario.never_duplicate:
        faults[scenario.kinds.index(DUPLICATE)] += (
            f" (except {join_names(scenario.never_duplicate)})"
        )
    description = line(scenario.description, MAX_SENTENCE)
    title = f"Scenario {scenario.name}{': ' if description else '.'}{description}"
    return f"{title} Faults: {join_names(faults)}."


def progress_line(search: Search) -> str:
    """Describe a running search in one line."""
    if search.is_complete:
        done = f"{_exhausted(search)} passed, and {counted(search.random_runs, 'random one')}"
    else:
        level = counted(len(search.passed) - 1, "fault")
        done = f"trying {level}; {counted(sum(search.passed), 'schedule')} passed"
    return f"{search.seconds:.0f} s: {done}"


def summarize(search: Search, command: ReplayCommand, notes: Sequence[str] = ()) -> Exploration:
    """Describe a search that has ended."""
    notes = [*_warnings(search), *notes]
    passed, failure = sum(search.passed), search.failure
    if failure is not None:
        replay = command(failure.schedule, failure.outcome.seed)
        summary = _describe_failure(search, failure)
        return Exploration(
            failure.outcome.verdict, passed, search.scenario, summary, failure, replay, notes
        )
    verdict = Verdict.PASS if search.is_complete and search.repeatable else Verdict.UNKNOWN
    return Exploration(verdict, passed, search.scenario, _describe_passes(search), notes=notes)


def summarize_replay(scenario: Scenario, schedule: Schedule, execution: Execution) -> Exploration:
    """Describe the run of a given schedule."""
    verdict, faults = execution.outcome.verdict, counted(len(execution.schedule), "fault")
    summary = [f"{verdict.value}: the replayed run had {faults}."]
    if missed := [
        str(fault) for fault in schedule.faults if fault not in execution.schedule.faults
    ]:
        summary.append(
            f"These faults did not happen, because the run never reached them: {', '.join(missed)}. "
            "If the program has changed, explore again."
        )
        verdict = Verdict.UNKNOWN if execution.passed else verdict
        summary[0] = f"{verdict.value}: the replayed run had {faults} of {len(schedule)}."
    return Exploration(verdict, int(execution.passed), scenario, summary, execution)


def _describe_failure(search: Search, failure: Execution) -> list[str]:
    number = len(failure.schedule)
    faults = f"with {counted(number, 'fault')}" if number else "without any fault"
    if failure.outcome.verdict is Verdict.UNKNOWN:
        return [f"UNKNOWN: the scenario itself raised an exception in a run {faults}."]
    if search.is_complete:
        seed = "" if failure.outcome.seed == SEED else f" and seed {failure.outcome.seed}"
        return [
            f"FAIL: a random schedule fails {faults}{seed}.",
            f"With seed {SEED}, {_exhausted(search)} passed."
            + (" This counterexample may not be the shortest." if number else ""),
        ]
    is_minimal = number and search.repeatable and not search.truncated
    return [f"FAIL: a schedule fails {faults}." + (" None fails with fewer." if is_minimal else "")]


def _describe_passes(search: Search) -> list[str]:
    if search.is_complete:
        text = (
            f"No counterexample: {_exhausted(search)} passed, in {search.exhaustive_seconds:.1f} s."
        )
        if search.random_runs:
            most = counted(search.scenario.max_faults, "fault")
            text += f" So did {counted(search.random_runs, 'random schedule')} with up to {most}."
    else:
        done = [_exhausted(search)] if search.exhausted >= 0 else []
        if partial := sum(search.passed[search.exhausted + 1 :]):
            done.append(f"{partial:,} of those with {counted(search.exhausted + 1, 'fault')}")
        reason = "Interrupted" if search.interrupted else "Out of time"
        text = f"{reason} after {search.seconds:.1f} s, before the search was complete. "
        text += f"So far, {' and '.join(done) or 'no schedule'} passed."
        text += "" if search.interrupted else " Allow more seconds to get further."
    return [
        text,
        "This is not a proof. It covers only this scenario and these faults, so run the tests too.",
    ]


def _exhausted(search: Search) -> str:
    total = sum(search.passed[: search.exhausted + 1])
    if search.exhausted == 0:
        return "the schedule without faults"
    schedules = "the only schedule" if total == 1 else f"all {total:,} schedules"
    return f"{schedules} with up to {counted(search.exhausted, 'fault')}"


def _warnings(search: Search) -> Iterator[str]:
    if not search.repeatable:
        yield (
            "Warning: the same schedule gave different runs, so the search may have missed some and "
            "a replay may differ. Use self.random for random choices, and keep no state outside the "
            "nodes."
        )
    if search.truncated:
        yield f"Some runs were long. Only their first {MAX_POINTS} messages could have faults."
    unused = [_FAULT_NAMES[kind] for kind in search.scenario.kinds if kind not in search.offered]
    if unused and search.exhausted > 0 and search.failure is None:
        yield (
            f"Warning: {join_names(unused)} were never possible, so the search did not try any. Check "
            "the arguments of @scenario, and which messages are sent outside no_faults."
        )
    if search.stateful_files and search.failure is None:
        files = join_names([Path(file).name for file in search.stateful_files])
        yield f"The search was slower than usual, because of module-level state in {files}."


def _scenario_traceback(seen: str, filename: str) -> str:
    """Remove the autograder's frames from the start of a traceback."""
    start = seen.find(f'  File "{filename}"')
    return seen if start < 0 else f"Traceback (most recent call last):\n{seen[start:]}".rstrip()
