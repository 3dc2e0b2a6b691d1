"""The steps of a lab, as the terminal, the notebook and the workspace all know them.

`autograder stubs` generates each lab's `steps.json` from its pages. Like the tests that it names, the
list is read from the installed package, and not from the student's copy, which supplies only the mode.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Literal, get_args

import msgspec

from autograder.base.catalog import Lab, LabError

STEPS_FILE = "steps.json"  # in each built-in lab's directory
HARDENING = "hardening"  # the name of the last, optional step, and of its part for `check`
Mode = Literal["guided", "design"]
MODES: tuple[Mode, ...] = get_args(Mode)
_PART = re.compile(r"\d+(?:[A-Z](?=\.))?")


class Step(msgspec.Struct, frozen=True, omit_defaults=True):
    """A section of a lab's page that directly contains `check` cells.

    Attributes:
        name: The name that `--step` takes, such as "2", "1b" or "3A.2".
        title: The section's heading, such as "Step 3A.2: vote".
        page: The name of its page in `book/`, without the suffix.
        text: The goal in Markdown, with a line per paragraph, and without demos, hints and rules.
        files: The files to edit, such as "raft/log.py", with the most important one first.
        stubs: The stubs that no earlier step fills in, such as "raft/raft.py:Raft.term".
        tests: The names of the tests that must pass.
        rules: The labels of the handout's rules that those tests enforce.
        is_review: Whether the step adds no feature, and only tests earlier steps more thoroughly.
        uses: Names such as "Maybe", of which the step's finished code uses at least one.
        first_stage: The tests that need none of those names, if the step is written in two stages.
        approach: A recipe for the goal, in the same form. See `course/stubs/guidance.py`.
        included: The labels of the rules that the step's page shows, whether or not a test cites them.
        clauses: The titles of the special cases that it shows with them.
        mode: The mode of the lab's files beside this list, or None if they omit the approach.
    """

    name: str
    title: str
    page: str = ""
    text: str = ""
    files: tuple[str, ...] = ()
    stubs: tuple[str, ...] = ()
    tests: tuple[str, ...] = ()
    rules: tuple[str, ...] = ()
    is_review: bool = False
    uses: tuple[str, ...] = ()
    first_stage: tuple[str, ...] = ()
    approach: str = ""
    included: tuple[str, ...] = ()
    clauses: tuple[str, ...] = ()
    mode: Mode | None = "guided"

    @property
    def part(self) -> str:
        """The name that selects the step with its siblings: "3A" for 3A.2, and "1" for 1b."""
        return match[0] if (match := _PART.match(self.name)) else self.name

    @property
    def label(self) -> str:
        """The title for the middle of a sentence, such as "step 3A.2 (vote)"."""
        number, _, topic = self.title.partition(": ")
        return number[:1].lower() + number[1:] + (f" ({topic})" if topic else "")


def steps_of(lab: Lab) -> list[Step]:
    """Return a lab's steps in order, or none if it has no list. Raise `LabError` if that is damaged."""
    file = lab.given_dir / STEPS_FILE
    if lab.directory or not file.is_file():
        return []
    try:
        return msgspec.json.decode(file.read_bytes(), type=list[Step])
    except (OSError, ValueError) as error:
        raise LabError(f"{file} cannot be read: {error}. Restore it from the handout.") from None


def encode_steps(steps: Sequence[Step | Mapping[str, object]]) -> bytes:
    """Return the contents of `STEPS_FILE`."""
    return msgspec.json.format(msgspec.json.encode(steps), indent=1) + b"\n"


def steps_named(steps: Sequence[Step], name: str) -> list[Step]:
    """Return the step with a name, or else all steps of the part with that name, in either case."""
    wanted = name.casefold()
    exact = [step for step in steps if step.name.casefold() == wanted]
    return exact or [step for step in steps if step.part.casefold() == wanted]
