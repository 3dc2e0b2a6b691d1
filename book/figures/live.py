"""Widgets for a live notebook: a scenario that reruns as its controls change, and a progress bar.

    play(two_clients)         # sliders for loss and delay, a partition, a seed; Run and Step buttons
    progress("kv", solutions) # a lab's tests, with a progress bar

A static page has no kernel, so there `play` shows its first run and a note about the controls. The
book's build sets `BOOK_STATIC=1` so that no widget is stored in a page. Front ends without widget
support show the same fallback.
"""

from __future__ import annotations

import importlib
import os
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from random import Random
from typing import Any

import msgspec

from autograder.base.catalog import LABS
from autograder.base.verdict import TestVerdict
from autograder.cluster import rules
from autograder.cluster.cluster import Cluster
from autograder.cluster.rules import LOST, PASS, Rule, described
from autograder.cluster.runner.cpu_affinity import default_jobs
from autograder.cluster.runner.variants import Test
from autograder.cluster.trace import Message
from autograder.grading.notebook import check_run, live_checks
from autograder.grading.notebook.display import Failure, ResultsTable, Screen, create_screen
from autograder.grading.notebook.events import Checks
from autograder.report.diagram import Diagram, draw
from autograder.report.figure_files import figures_in
from book.figures.page import Figure, assets, text
from book.figures.runs import PROGRAMS, Run, run

WITHOUT_KERNEL = "In a live notebook, this figure has controls for loss, delay, partition and seed."
MIME = "application/vnd.jupyter.widget-view+json"


def is_static() -> bool:
    """Return whether a static page is being built."""
    return os.environ.get("BOOK_STATIC", "") not in ("", "0")


@dataclass(frozen=True)
class Faults:
    """The settings of the controls.

    Attributes:
        loss: The fraction of messages that are lost.
        delay: The maximum delay of the other messages, in seconds.
        cut_off: The node that is partitioned from the others, if any.
        healed: The time at which the partition heals, in seconds.
        seed: The seed of the run.
    """

    loss: float = 0.0
    delay: float = 0.0
    cut_off: str = ""
    healed: float = 0.3
    seed: int = 1

    def rule(self, cluster: Cluster) -> Rule:
        """Combine the faults into one network rule."""
        parts = [rules.lose(self.loss)] if self.loss else []
        parts += [rules.delay(0, self.delay)] if self.delay else []
        parts += [partition(cluster, self.cut_off, self.healed)] if self.cut_off else []
        return rules.chain(*parts)

    def __bool__(self) -> bool:
        return bool(self.loss or self.delay or self.cut_off)


def partition(cluster: Cluster, node: str, healed: float) -> Rule:
    """Return a rule that isolates a node for the first `healed` seconds of a run."""

    def rule(message: Message, random: Random) -> Sequence[float]:
        return LOST if node in (message.src, message.dest) and cluster.now < healed else PASS

    return described(f"{node} is partitioned for the first {healed:g} s", rule)


@dataclass(frozen=True)
class Play:
    """A scenario that displays with controls in a live notebook, and as its first run elsewhere."""

    scenario: Test
    root: Path
    first: Faults
    cut_off: str

    def run(self, faults: Faults) -> Run:
        """Run the scenario on a network with these faults."""

        async def played(cluster: Cluster) -> None:
            if faults:
                cluster.network.rule(faults.rule(cluster))
            await self.scenario(cluster)

        played.__name__, played.__doc__ = self.scenario.__name__, self.scenario.__doc__
        return run(played, faults.seed, self.root)

    def figure(self) -> Figure:
        """Return the first run with a note about the controls."""
        shown = self.run(self.first).figure()
        note = f'<p class="figure-note">{text(WITHOUT_KERNEL)}</p>'
        html = f'<div class="book-figure book-play">{note}{shown.html}</div>'
        return Figure(html, f"{shown.words}\n{WITHOUT_KERNEL}", (*shown.assets, *assets()))

    def __repr__(self) -> str:
        return self.figure().words

    def _repr_mimebundle_(self, include: Any = None, exclude: Any = None) -> dict[str, Any]:
        figure = self.figure()
        bundle: dict[str, Any] = {"text/html": figure._repr_html_(), "text/plain": figure.words}
        if not is_static() and (controls := controls_of(self)) is not None:
            bundle[MIME] = controls.box._repr_mimebundle_()[MIME]
        return bundle


def play(
    scenario: Test,
    seed: int = 1,
    loss: float = 0.0,
    delay: float = 0.0,
    root: Path = PROGRAMS,
    cut_off: str = "p1",
) -> Play:
    """Show a scenario, as `run` takes it, with sliders for loss (a fraction) and delay (in seconds).

    A checkbox isolates the node `cut_off` for the first 0.3 s. `seed`, `loss` and `delay` apply to
    the first run.
    """
    return Play(scenario, root, Faults(loss, delay, seed=seed), cut_off)


# ---- the controls ------------------------------------------------------------------------------------


def widgets() -> Any:
    """Return the `ipywidgets` module, or None if it is not installed."""
    try:
        return importlib.import_module("ipywidgets")
    except ImportError:
        return None


def controls_of(played: Play) -> Controls | None:
    """Return a scenario's controls, or None if widgets are unavailable."""
    library = widgets()
    return None if library is None else Controls(played, library)


class Controls:
    """Sliders, buttons and a diagram, all contained in the widget `box`."""

    def __init__(self, played: Play, library: Any) -> None:
        self._played = played
        first, wide = played.first, {"description_width": "9em"}
        self.loss = library.IntSlider(
            round(100 * first.loss), 0, 60, description="loss, %", style=wide
        )
        self.delay = library.IntSlider(
            round(1000 * first.delay), 0, 300, 5, description="delay up to, ms", style=wide
        )
        self.partition = library.Checkbox(
            False, description=f"partition {played.cut_off} for the first 0.3 s", indent=False
        )
        self.seed = library.BoundedIntText(first.seed, 0, 10**6, description="seed", style=wide)
        self.button_run = library.Button(description="Run", tooltip="Show the whole run")
        self.button_step = library.Button(description="Step", tooltip="Show the next event")
        self.said = library.HTML()
        self.picture = library.HTML()
        self._run: Run | None = None
        self._step = 0
        self.button_run.on_click(lambda _: self.run())
        self.button_step.on_click(lambda _: self.step())
        for control in (self.loss, self.delay, self.partition, self.seed):
            control.observe(lambda _: self.run(), names="value")
        sliders = library.VBox([self.loss, self.delay, self.partition, self.seed])
        buttons = library.HBox([self.button_run, self.button_step])
        self.box = library.VBox([sliders, buttons, self.said, self.picture])
        self.run()

    @property
    def faults(self) -> Faults:
        """The current settings of the controls."""
        return replace(
            self._played.first,
            loss=self.loss.value / 100,
            delay=self.delay.value / 1000,
            cut_off=self._played.cut_off if self.partition.value else "",
            seed=self.seed.value,
        )

    def run(self) -> None:
        """Run the scenario and show the whole run."""
        self._run = self._played.run(self.faults)
        self._step = 0
        self._show(self._run.picture, "")

    def step(self) -> None:
        """Show the next event, starting over after the last."""
        if self._run is None:
            return
        events = self._run.outcome.trace.events
        steps = [i for i, event in enumerate(events) if event.kind not in ("start", "exit")]
        if not steps:
            return
        self._step = self._step % len(steps) + 1
        event = events[steps[self._step - 1]]
        message_type = f" {event.message.type}" if event.message else ""
        status = f"{self._step} of {len(steps)} events: {event.node}, {event.kind}{message_type}"
        self._show(until(self._run, steps[self._step - 1] + 1), status)

    def _show(self, picture: Diagram, said: str) -> None:
        self.said.value = text(said)
        self.picture.value = picture._repr_html_()


def until(whole: Run, number: int) -> Diagram:
    """Draw only the first `number` events of a run."""
    outcome = whole.outcome
    events = outcome.trace.events[:number]
    now = events[-1].now
    invoked = [each for each in outcome.history if each.invoked <= now]
    operations = [
        each
        if each.returned is not None and each.returned <= now
        else msgspec.structs.replace(each, returned=None, result=None, error=None)
        for each in invoked
    ]
    scene = whole.picture.scene
    return draw(replace(scene, seen="", events=events, operations=operations, evidence=()))


# ---- progress bar ------------------------------------------------------------------------------------


class Bar:
    """The display of `check` with a progress bar above it."""

    def __init__(self, board: ResultsTable, library: Any) -> None:
        self._bar = library.IntProgress(0, 0, 1, description=board.lab)
        importlib.import_module("IPython.display").display(self._bar)
        self._screen: Screen = create_screen(board)

    def update(self, board: ResultsTable, verdict: TestVerdict | None = None) -> None:
        """Redraw after a change to the board."""
        self._bar.max = max(len(board.tests), 1)
        self._bar.value = len(board.verdicts)
        self._bar.bar_style = (
            "danger" if board.failed else "success" if board.state == "done" else ""
        )
        self._screen.update(board, verdict)

    def show(self, failure: Failure) -> None:
        """Show a failure below the board."""
        self._screen.show(failure)


def progress(lab: str, root: Path, part: str = "") -> Figure | None:
    """Run a lab's tests on the solution directory `root`, with a progress bar and the table of `check`.

    On a static page, return a note instead.
    """
    if is_static() or (library := widgets()) is None:
        selection = f"{part} of {lab}" if part else lab
        note = f"In a live notebook this runs the tests of {selection}, with a progress bar."
        return Figure(f'<p class="book-figure figure-note">{text(note)}</p>', note, assets())
    board = ResultsTable(lab, [])
    screen, words = Bar(board, library), dict[str, str]()
    with tempfile.TemporaryDirectory(prefix="figures-") as directory:
        order = Checks(
            str(root.resolve()), LABS[lab].name, part, directory, root.name, default_jobs()
        )
        check_run.run(order, board, screen, words)
        live_checks.show_failures(board, screen, words, figures_in(Path(directory)))
    return None
