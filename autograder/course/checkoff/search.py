"""The search for changes to a submission that each break one guarantee.

Most mutants make bad questions, because they crash, break everything or change nothing. So the
search starts from a test, tries the mutations that few other tests reach, and accepts one that fails
for the test's own reason while the lab's smoke tests still pass.
"""

from __future__ import annotations

import math
from collections.abc import Collection, Iterator, Sequence

from autograder.base.catalog import Lab
from autograder.cluster import seeds
from autograder.cluster.runner.outcome import Outcome
from autograder.course.checkoff.mutations import Kind, Mutation
from autograder.course.checkoff.questions import build_question
from autograder.course.checkoff.sheet import QUESTIONS, Question
from autograder.course.checkoff.topics import LabTopics, Target, Topic
from autograder.course.checkoff.trials import Trials, breaks_guarantee, passes

# The estimated cost that each pass may spend on a test, so that no topic uses up the whole budget.
_ALLOWANCES = (0.3, 0.3, 0.6, 1.2, 2.4)


class Unsuitable(Exception):
    """No question can be generated from a submission. The message gives the reason."""


def _function(mutation: Mutation) -> str:
    """Identify a mutation's function. Namesakes, such as two `restore` methods, do the same job."""
    name = mutation.function.name
    return f"{mutation.file}:{name}" if name in ("main", "__init__") else name


class Search:
    """The search for one student's questions.

    Args:
        lab: The lab.
        topics: Its topics.
        skipped: Tests that the course does not use.
        trials: The runner for the student's submission.
        seed: The seed of all choices.
    """

    def __init__(
        self, lab: Lab, topics: LabTopics, skipped: Collection[str], trials: Trials, seed: int
    ) -> None:
        self._lab, self._topics, self._trials, self._seed = lab, topics, trials, seed
        targets = (target.name for topic in topics.topics for target in topic.tests)
        self._smoke = [test for test in topics.smoke if test not in skipped]
        self._tests = [test for test in dict.fromkeys(targets) if test not in skipped]
        self._found: dict[str, Question] = {}  # by topic
        self._functions: set[str] = set()  # those that have a question
        self._ranks: dict[Mutation, float] = {}  # of those still to be tried, lowest first

    def questions(self, order: Sequence[Topic]) -> list[Question]:
        """Return up to `QUESTIONS` questions, each on its own topic and about its own function.

        Raises:
            Unsuitable: If the submission fails most tests or is too slow.
        """
        self._probe()
        self._ranks = {mutation: self._rank(mutation) for mutation in self._trials.mutations}
        for allowance in _ALLOWANCES:
            for topic in order:
                for test, mutation in self._attempts(topic, allowance):
                    if len(self._found) == QUESTIONS or self._trials.exhausted:
                        return list(self._found.values())
                    if topic.name in self._found:
                        break
                    if _function(mutation) not in self._functions:
                        self._try(mutation, test)
        return list(self._found.values())

    def _probe(self) -> None:
        tests, failures = [*self._smoke, *self._tests], 0
        for test in tests:
            failures += not self._trials.probe(test)
            if 2 * failures > len(tests):
                raise Unsuitable(
                    "The submission fails most of the tests that questions start from."
                )
            if self._trials.exhausted:
                raise Unsuitable("The submission takes too long to run.")

    def _rank(self, mutation: Mutation) -> float:
        """Rank a mutation by the number of tests that it affects, with a random factor."""
        affected = sum(self._trials.affects(mutation, test) for test in self._tests)
        affected += sum(self._trials.affects(mutation, test) for test in self._smoke)
        random = seeds.stream(self._seed, mutation.file, mutation.start, mutation.new)
        return affected * random.uniform(1, 3)

    def _attempts(self, topic: Topic, allowance: float) -> Iterator[tuple[str, Mutation]]:
        """Yield each of a topic's tests with as many mutations as the allowance pays for."""
        excluded = set(self._lab.files) - {topic.file} if topic.file else set()
        tests = dict.fromkeys(target.name for target in topic.tests)
        for test in sorted(tests, key=lambda test: seeds.derive(self._seed, "test", test)):
            usable = [
                mutation
                for mutation in sorted(self._ranks, key=self._ranks.__getitem__)
                if self._trials.affects(mutation, test)
                and mutation.file not in excluded
                and (mutation.kind is Kind.RENAME) == topic.renames
                and _function(mutation) not in self._functions
                and not self._trials.has_passed(mutation, test)
            ]
            if usable:
                number = math.ceil(allowance / self._trials.costs[test])
                yield from ((test, mutation) for mutation in usable[:number])

    def _try(self, mutation: Mutation, test: str) -> None:
        """Add a question if a mutant fails `test`, and the first test that it fails explains why.

        An important line breaks many tests. The first of them has the simplest scenario.
        """
        if not self._fails(mutation, test):
            self._ranks[mutation] *= 2  # it may be harmless
            return
        del self._ranks[mutation]  # from here on, its fate does not depend on `test`
        if not breaks_guarantee(self._trials.mutant(mutation, test)):
            return
        if any(self._fails(mutation, smoke) for smoke in self._smoke):
            return
        first = next(test for test in self._tests if self._fails(mutation, test))
        explanation = self._explain(first, self._trials.mutant(mutation, first))
        if explanation is None or explanation[0].name in self._found:
            return
        outcome = self._trials.confirm(mutation, first)
        if outcome is not None and self._explain(first, outcome) == explanation:
            topic, target = explanation
            source, listed = self._trials.sources[mutation.file], self._trials.tests[first]
            question = build_question(topic.name, target, mutation, source, listed, outcome)
            self._found[topic.name] = question
            self._functions.add(_function(mutation))

    def _fails(self, mutation: Mutation, test: str) -> bool:
        return self._trials.affects(mutation, test) and not passes(
            self._trials.mutant(mutation, test)
        )

    def _explain(self, test: str, outcome: Outcome) -> tuple[Topic, Target] | None:
        """Return the topic and the target that describe a failure, if any does."""
        matching = (
            (topic, target)
            for topic in self._topics.topics
            for target in topic.tests
            if target.name == test and target.explains(self._lab, outcome.failure, outcome.seen)
        )
        return next(matching, None) if breaks_guarantee(outcome) else None
