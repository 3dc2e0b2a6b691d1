"""A lab's check-off topics, which are in `checkoff.toml` in the directory of its suite.

    smoke = ["test_word_count"]     # a change that fails one of these breaks too much to ask about

    [[topics]]
    name = "Atomic output"
    question = "..."                # asked if the submission yields no question on this topic
    answer = "..."
    related = ["test_output_is_never_torn"]     # optional; keep it on one line

    [[topics.tests]]                # optional; a test may be listed once for each way to fail it
    name = "test_killed_while_writing"
    cites = ["ATOMIC_FILES"]
    why = "..."

The key shows the first test in the file that a change fails, so list simple scenarios first. Text in
backticks is shown as code. The questions of all topics form the lab's *question bank*.
"""

from __future__ import annotations

import re
from pathlib import Path

import msgspec

from autograder.base.catalog import Lab
from autograder.base.failure import Failure
from autograder.cluster.runner.violation import Requirement, mistake_then_symptom
from autograder.course.errors import CourseError

_BEFORE_SYMPTOM = mistake_then_symptom("", "")


class Target(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A test for which to find a change that makes it fail.

    Attributes:
        name: The name of the test.
        why: The consequence of breaking its guarantee. It must hold for every requirement in `cites`.
        shows: For files from earlier releases, a regular expression that must occur in the first
            line of the failure message or of its symptom. Use `cites` instead.
        guarantee: The guarantee that this failure breaks, to replace the failed check's own wording.
        cites: Names in the suite's `requirements.py`, of which the failure must cite one. A test can
            also fail while it sets up its scenario, and `why` would not explain such a failure.
    """

    name: str
    why: str
    shows: str = ""
    guarantee: str = ""
    cites: list[str] = []

    def explains(self, lab: Lab, failure: Failure | None, message: str) -> bool:
        """Return whether `why` describes a failure of the test."""
        # A check may change a requirement's rule or kind, and may append to its sentence.
        sentences = tuple(_requirement(lab, name).expected for name in self.cites)
        if sentences and not (failure and failure.expected.startswith(sentences)):
            return False
        parts = message.split(_BEFORE_SYMPTOM, 1)
        return any(re.search(self.shows, part.partition("\n")[0][:1_000]) for part in parts)


class Topic(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """One idea of a lab, with a fixed question about it and the tests that check it.

    Attributes:
        name: The name, which appears only in the key.
        question: The topic's question in the question bank.
        answer: Its answer.
        tests: The tests from which to generate a question instead.
        file: The only file of the lab to mutate for this topic, or "" for all of them.
        renames: Whether to make only one kind of change, which makes a temporary path final.
        module: For a topic without tests, the suite's module to which it belongs, if any. A course
            that uses none of a topic's tests, or none of that module's, does not ask about it.
        related: More tests of the same code. The key warns if the submission fails one of these or
            of `tests`.
    """

    name: str
    question: str
    answer: str
    tests: list[Target] = []
    file: str = ""
    renames: bool = False
    module: str = ""
    related: list[str] = []


class LabTopics(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The contents of a `checkoff.toml`."""

    topics: list[Topic]
    smoke: list[str] = []
    budget: float = 9.5  # estimated CPU seconds, after which the search stops


def _requirement(lab: Lab, name: str) -> Requirement:
    module = lab.module("requirements")
    if not isinstance(requirement := getattr(module, name, None), Requirement):
        raise ValueError(f"{name} is not a requirement of lab {lab.name}")
    return requirement


def topics_file(lab: Lab) -> Path:
    """Return the path of a lab's topics."""
    return lab.suite_dir / "checkoff.toml"


def question_inputs(lab: Lab) -> bytes:
    """Return the topics file without `related`, whose changes must not replace printed sheets."""
    return re.sub(rb"(?m)^related = .*\n", b"", topics_file(lab).read_bytes())


def read_topics(lab: Lab) -> LabTopics:
    """Read a lab's topics, or raise `CourseError`."""
    file = topics_file(lab)
    try:
        topics = msgspec.toml.decode(file.read_bytes(), type=LabTopics)
        for target in (target for topic in topics.topics for target in topic.tests):
            for name in target.cites:
                _requirement(lab, name)
        return topics
    except FileNotFoundError:
        raise CourseError(f"Lab {lab.name} has no check-off topics: {file} is missing.") from None
    except (OSError, ValueError) as error:
        raise CourseError(f"{file} cannot be read: {error}.") from None
