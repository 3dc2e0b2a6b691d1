"""The report on a lab that is still being written: the finished steps, and the first unfinished one."""

from __future__ import annotations

import enum
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

import msgspec

from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.base.steps import Step
from autograder.base.verdict import LabVerdict, TestVerdict, Verdict
from autograder.cluster.runner.decorators import ON_OWN_LAYERS
from autograder.report.hardening import describe_hardening
from autograder.report.short_report import (
    ROWS,
    advice_lines,
    count_rows,
    short_report,
    shown_failure,
    unblamed_failure,
)
from autograder.report.summary import (
    cause_suffix,
    describe_points,
    is_stub,
    undecided_suffix,
)
from autograder.report.wrapping import wrap

UNFINISHED = "This step is not finished yet."
IF_WRITTEN = "If you have written this step, this is why it fails:"
_MORE = "Add -v for every test and failure."


class Stage(enum.Enum):
    """Whether the student has written the code of a step whose tests fail."""

    UNWRITTEN = "unwritten"
    WRITTEN = "written"
    UNKNOWN = "unknown"


@dataclass(frozen=True)
class Progress:
    """The first unfinished step of a lab.

    Attributes:
        name: The lab's argument for `autograder next`.
        steps: All required steps.
        index: The position of the unfinished step among them.
        tests: The verdicts of that step's required tests.
        stubs: The line of each of its stubs that remains, by a name as in `Step.stubs`.
        errors: The syntax errors in the lab's files that those tests did not reach.
        first: The test to show, if that is not the clearest failure.
    """

    name: str
    steps: Sequence[Step]
    index: int
    stage: Stage
    tests: list[TestVerdict]
    stubs: Mapping[str, int]
    errors: Sequence[str] = ()
    first: str = ""

    @property
    def step(self) -> Step:
        """The unfinished step."""
        return self.steps[self.index]

    @property
    def shown(self) -> list[TestVerdict]:
        """The verdicts whose failures a report shows. Missing code needs no explanation."""
        return [] if self.stage is Stage.UNWRITTEN else self.tests


def name_steps(steps: Sequence[Step]) -> str:
    """Name consecutive steps, as in "step 1", "steps 1 and 2" or "steps 3A.1 to 3B.2"."""
    if len(steps) == 1:
        return f"step {steps[0].name}"
    return f"steps {steps[0].name} {'and' if len(steps) == 2 else 'to'} {steps[-1].name}"


def progress_total(lab: LabVerdict, progress: Progress) -> str:
    """Return a lab's total, with only the guarantees that the student's present step breaks."""
    is_written = progress.stage is Stage.WRITTEN
    cause = cause_suffix(msgspec.structs.replace(lab, tests=progress.tests)) if is_written else ""
    return f"{describe_points(lab)}{undecided_suffix(lab)}{cause}"


def progress_lines(progress: Progress, in_terminal: bool = True) -> list[str]:
    """Return a line each for the finished steps, the first unfinished one and the later ones."""
    steps, index, label = progress.steps, progress.index, progress.step.label
    lines = [f"Finished: {name_steps(steps[:index])}."] if index else []
    if progress.stage is Stage.WRITTEN:
        lines.append(f"Failing: {label}.")
    else:
        command = f" `autograder next {progress.name}` shows its task."
        lines.append(f"Next: {label}.{command if in_terminal else ''}")
    lines += unfinished_lines(progress)
    if later := steps[index + 1 :]:
        lines.append(f"Later: {name_steps(later)}, whose failures are not shown yet.")
    return [*lines, IF_WRITTEN] if progress.stage is Stage.UNKNOWN else lines


def unfinished_lines(progress: Progress) -> list[str]:
    """Return the lines with the syntax errors and the stubs, which a failure might not mention."""
    stubs = list_stubs(progress)
    return [*error_lines(progress), *([f"Not written yet: {stubs}"] if stubs else [])]


def error_lines(progress: Progress) -> list[str]:
    """Return a line for each syntax error that the step's tests did not reach."""
    return [f"Syntax error: {line(error, MAX_SENTENCE)}" for error in progress.errors]


def list_stubs(progress: Progress) -> str:
    """List the step's remaining stubs with their places, and any others that its tests reached."""
    places = {}
    for stub, number in progress.stubs.items():
        file, _, name = stub.partition(":")
        places[name] = f" ({file}:{number})"
    for failure in (test.failure for test in progress.tests if test.failure and test.failure.stub):
        places.setdefault(failure.stub, failure.stub_place and f" ({failure.stub_place})")
    return ", ".join(line(name + place, MAX_SENTENCE) for name, place in places.items())


def progress_report(
    lab: str,
    total: str,
    progress: Progress,
    advice: Iterable[str],
    width: int,
    extra: Mapping[str, str] | None = None,
    rows: int = ROWS,
) -> str:
    """Format a run of a whole lab that is still being written. The arguments are `short_report`'s."""
    heading = "\n".join([total, *progress_lines(progress)])
    return step_report(lab, heading, progress, advice, width, _MORE, extra, rows)


def step_report(
    lab: str,
    heading: str,
    progress: Progress,
    advice: Iterable[str],
    width: int,
    closing: str,
    extra: Mapping[str, str] | None = None,
    rows: int = ROWS,
) -> str:
    """Format as much of the unfinished step's failure as its stage justifies, between two texts."""
    if progress.stage is Stage.WRITTEN:
        tests = [test for test in progress.tests if not is_stub(test)]  # the heading has the stubs
        return short_report(
            lab, heading, tests, advice, width, extra, rows, closing, progress.first
        )
    head, tail = wrap(heading, width), wrap("\n".join([*advice_lines(advice), closing]), width)
    if (test := shown_failure(progress.shown, progress.first)) is None:
        return f"{head}\n{tail}"
    room = rows - count_rows(f"{head}\n\n{tail}", width)
    return f"{head}\n{unblamed_failure(test, width, room, extra)}\n\n{tail}"


def optional_step_lines(
    lab: str, tests: Sequence[TestVerdict], in_terminal: bool = True
) -> list[str]:
    """Return a line for the tests on the student's own layers and one for hardening, if they ran."""
    lines = describe_own_layers(lab, tests), describe_hardening(lab, tests, in_terminal)
    return [text for text in lines if text]


def describe_own_layers(lab: str, tests: Iterable[TestVerdict]) -> str:
    """Return the result of the tests on the student's own lower layers, or "" if none ran."""
    own = [test.verdict for test in tests if test.name.endswith(ON_OWN_LAYERS)]
    layers = "Raft" if lab == "replicated" else "Rsm and Raft"
    if (passed := own.count(Verdict.PASS)) < len(own):
        return f"{passed} of {len(own)} tests passed on your own {layers}."
    if len(own) > 1:
        return (
            f"All {len(own)} tests passed on your own {layers}: the layers you wrote work together."
        )
    return f"The test passed on your own {layers}." if own else ""
