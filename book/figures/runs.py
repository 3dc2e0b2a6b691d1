"""Runs of the book's example programs in a simulated cluster, displayed as message diagrams."""

from __future__ import annotations

import inspect
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

import msgspec

from autograder.base.failure import Failure, Kind
from autograder.cluster.runner.failure_parts import parts_of
from autograder.cluster.runner.variants import Test
from autograder.report.diagram import Diagram, Scene, draw
from autograder.report.events.lanes import readable_names
from autograder.report.render.diagram_data import MAX_EMBEDDED_EVENTS
from autograder.report.render.html import ASSETS
from autograder.testing import Cluster, Outcome, Verdict, run_test
from book.figures.page import Figure, assets, prose

PROGRAMS = Path(__file__).resolve().parents[1] / "programs"


@dataclass(frozen=True)
class Run:
    """The result of one run. A notebook displays it as a message diagram."""

    title: str
    promise: str
    outcome: Outcome
    names: Mapping[str, str] = field(default_factory=dict)
    is_folded: bool = True
    shows_files: bool = True
    fields: Sequence[str] = ()
    caption: str = ""
    omitted: Sequence[str] = ()  # kinds of events

    @property
    def picture(self) -> Diagram:
        """The message diagram."""
        outcome, hidden = (
            self.outcome,
            {*self.omitted, *(() if self.shows_files else ("disk", "file"))},
        )
        seen = outcome.seen
        if self.caption:  # it explains the violation, so the checker's list of operations is folded
            seen = seen.replace("not linearizable: ", "not linearizable\n", 1)
        # A chapter describes the faults itself, and a timeout may be due to its scenario's design.
        failure = outcome.failure
        if failure and not failure.expected:
            failure = Failure(Kind.UNCLASSIFIED, involved=failure.involved, cases=failure.cases)
        diagram = draw(
            Scene(
                title=self.title,
                promise=self.promise,
                seen=seen,
                verdict=outcome.verdict,
                events=[event for event in outcome.trace.events if event.kind not in hidden],
                operations=list(outcome.history),
                evidence=outcome.evidence,
                cycle=outcome.cycle,
                names={**readable_names(outcome.trace.names), **self.names},
                states=outcome.states,
                fields=self.fields,
                errors=outcome.trace.errors,
                failure=failure
                and msgspec.structs.replace(failure, faults=(), files=(), script=()),
            ),
            MAX_EMBEDDED_EVENTS,
        )
        if self.is_folded:
            return diagram
        rows = len(diagram.drawing.rows)
        changes = {"open": list(range(rows)), "folds": [""] * (rows + 1)}
        return replace(diagram, drawing=msgspec.structs.replace(diagram.drawing, **changes))

    def unfolded(self) -> Run:
        """Return the run with a diagram that hides no event, for a short run without state boxes."""
        return replace(self, is_folded=False)

    def with_files(self) -> Run:
        """Return the run with a diagram that shows disk and file operations, on any host."""
        return replace(self, shows_files=True)

    def without_test_calls(self) -> Run:
        """Return the run with a diagram that omits the test's calls to nodes, such as polls."""
        return replace(self, omitted=("ask",))

    def captioned(self, caption: str) -> Run:
        """Return the run with a sentence below its diagram that points out the deciding event."""
        return replace(self, caption=caption)

    def must_pass(self) -> Run:
        """Return the run if it passed, or raise `AssertionError` with its failure message."""
        assert self.outcome.verdict is Verdict.PASS, self.outcome.seen
        return self

    def must_fail(self) -> Run:
        """Return the run if it failed, or raise `AssertionError`. Use this if only some seeds fail."""
        assert self.outcome.verdict is Verdict.FAIL, f"{self.title} did not fail"
        return self

    def __repr__(self) -> str:
        return f"{self.outcome.verdict.value} {self.title}\n{self.outcome.seen}".rstrip()

    def figure(self) -> Figure:
        """Return the diagram with the styles and scripts that make it interactive."""
        diagram = self.picture.figure()
        if not self.caption:
            return Figure(diagram, repr(self), (ASSETS,))
        inside, end, rest = diagram.rpartition("</figure>")
        note = f'<p class="diagram-caption">{prose(self.caption)}</p>'
        return Figure(f"{inside}{note}{end}{rest}", repr(self), (ASSETS, *assets()))

    def _repr_html_(self) -> str:
        return self.figure()._repr_html_()


def run(
    scenario: Test,
    seed: int = 1,
    root: Path = PROGRAMS,
    host: str = "inline",
    *,
    show: Sequence[str] = (),
    **names: str,
) -> Run:
    """Run a scenario: a coroutine function that takes a cluster.

    The scenario's docstring is displayed as the guarantee. A failed `assert` or checker makes the
    verdict `FAIL`.

    Args:
        scenario: The coroutine function.
        seed: The seed of all random choices.
        root: The directory with the programs; by default `book/programs`.
        host: How nodes run. It is always "inline" where there are no processes, as in a browser.
            The diagram shows disk and file operations only with "process" or `with_files`, because
            they would crowd out the messages of most examples.
        show: The names of attributes, such as `"held"` or `"log.term"`. The diagram shows their values
            under each node that has them, and each change where it happens.
        **names: Labels for clients and nodes instead of their class names: `c1="customer"`.
    """
    outcome = run_test(scenario, root, seed=seed, host=host, states=bool(show))
    if not Path(root).resolve().is_relative_to(PROGRAMS):  # tasks would quote a reference solution
        parts = msgspec.structs.replace(parts_of(outcome.seen, outcome.failure), tasks="")
        failure = outcome.failure and msgspec.structs.replace(
            outcome.failure, parts=parts, failed_tasks=()
        )
        outcome = replace(outcome, seen=parts.text, failure=failure)
    title = scenario.__name__.replace("_", " ")
    promise = inspect.getdoc(scenario) or ""
    return Run(title, promise, outcome, names, shows_files=host == "process", fields=show)


def simulate(main: Callable[[], Awaitable[object]]) -> None:
    """Run a coroutine function in virtual time. Unlike `asyncio.run`, this works in any cell.

    Raises:
        AssertionError: If it cannot finish, for example because it waits forever.
        Exception: Any exception that `main` raises.
    """
    errors: list[Exception] = []

    async def scenario(cluster: Cluster) -> None:
        try:
            await main()
        except Exception as error:
            errors.append(error)

    result = run(scenario)
    if errors:
        raise errors[0]
    result.must_pass()
