"""Sandboxed runs of a submission and its mutants, within a budget."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from io import BytesIO
from pathlib import Path
from tokenize import detect_encoding

from autograder.base.catalog import GIVEN, Lab
from autograder.base.verdict import Verdict
from autograder.cluster.errors import HarnessFault
from autograder.cluster.hosts.watchdog import CPU_LIMIT
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.runs import Runner, seeds_for
from autograder.cluster.runner.settings import Settings
from autograder.course.checkoff.candidates import candidates
from autograder.course.checkoff.mutations import Mutation, Source
from autograder.course.checkoff.probes import triggered, with_counter, with_probes
from autograder.grading.tests import list_tests

# The cost of a run is estimated from counts, because with a clock, the load of the machine would
# decide which questions a student gets. The unit is roughly a CPU second.
_EVENT_COST, _START_COST = 0.00015, 0.02
_MAX_EVENTS = 15_000  # in a run of the submission
_EXTRA_EVENTS = 1_500  # a mutant may use twice the submission's events, plus these


class Trials:
    """A runner for versions of one submission. It rewrites the files in `root`, and must be closed.

    Its methods raise `HarnessFault` if a test of the unchanged submission is undecided.

    Attributes:
        sources: The files that may be mutated, by name.
        mutations: The candidate mutations of those files.
        tests: The lab's tests, by name.
        spent: The estimated cost of the runs so far.
        costs: The estimated cost of each test that the submission has passed.
    """

    def __init__(
        self,
        lab: Lab,
        root: Path,
        sources: Sequence[Source],
        seed: int,
        sandbox: str,
        budget: float,
    ) -> None:
        self.sources = {source.file: source for source in sources}
        self.mutations = [mutation for source in sources for mutation in candidates(source)]
        self.tests = {test.name: test for test in list_tests(lab)}
        self.spent = 0.0
        self.costs: dict[str, float] = {}
        self._root, self._seed, self._budget = root, seed, budget
        self._numbers = {mutation: number for number, mutation in enumerate(self.mutations)}
        self._probed = {source.file: with_probes(source, self._numbers) for source in sources}
        self._written = {source.file: source.text for source in sources}
        self._runner = Runner(Settings(root, GIVEN, sandbox_levels=(sandbox,), transcripts=True))
        self._events: dict[str, int] = {}
        self._triggered: dict[str, set[int]] = {}
        self._outcomes: dict[tuple[Mutation, str], Outcome] = {}

    @property
    def exhausted(self) -> bool:
        """Whether the budget is used up."""
        return self.spent >= self._budget

    def probe(self, test: str) -> bool:
        """Run the submission with probes, and return whether it passes.

        A test with a finding yields no question, because the key's command could fail without the change.
        """
        before = self.spent
        outcome = self._decide(self._probed, test)
        if outcome.verdict is Verdict.PASS:
            entries = (entry for each in outcome.transcripts for entry in each.entries)
            self._triggered[test] = triggered(entry.note.text for entry in entries)
            self._events[test], self.costs[test] = outcome.events, self.spent - before
        return passes(outcome)

    def fails(self, test: str) -> bool:
        """Return whether the unchanged submission fails a test, other than by the limit on events."""
        if test in self.costs:
            return False
        outcome = self._decide({}, test)
        is_cut_short = outcome.events > _MAX_EVENTS and not (
            outcome.check_failed or _raised(outcome)
        )
        return not passes(outcome) and not is_cut_short

    def affects(self, mutation: Mutation, test: str) -> bool:
        """Return whether the submission passed a test in which the mutation would take effect."""
        return self._numbers[mutation] in self._triggered.get(test, ())

    def mutant(self, mutation: Mutation, test: str) -> Outcome:
        """Return the outcome of a mutant, without its trace."""
        if (mutation, test) not in self._outcomes:
            text = with_counter(mutation, self.sources[mutation.file].text)
            self._outcomes[mutation, test] = self._run({mutation.file: text}, test).without_trace()
            if self._outcomes[mutation, test].verdict is Verdict.UNKNOWN:
                self._decide({}, test)  # raises if the cause is the machine, not the mutation
        return self._outcomes[mutation, test]

    def has_passed(self, mutation: Mutation, test: str) -> bool:
        """Return whether a mutant is already known to pass a test."""
        outcome = self._outcomes.get((mutation, test))
        return outcome is not None and passes(outcome)

    def confirm(self, mutation: Mutation, test: str) -> Outcome | None:
        """Return the outcome of exactly this change, or None if the unchanged files do not pass.

        Unlike the other runs, these two have no instrumentation, so anyone can repeat them.
        """
        if self._decide({}, test).verdict is not Verdict.PASS:
            return None
        return self._run({mutation.file: mutation.apply(self.sources[mutation.file].text)}, test)

    def _decide(self, changed: Mapping[str, str], test: str) -> Outcome:
        outcome = self._run(changed, test)
        if outcome.verdict is Verdict.UNKNOWN:
            raise HarnessFault(outcome.seen)
        return outcome

    def _run(self, changed: Mapping[str, str], test: str) -> Outcome:
        for file, source in self.sources.items():
            if (text := changed.get(file, source.text)) != self._written[file]:
                declared, _ = detect_encoding(BytesIO(text.encode()).readline)
                (self._root / file).write_text(text, encoding=declared)
                self._written[file] = text
        limit = 2 * self._events[test] + _EXTRA_EVENTS if test in self._events else _MAX_EVENTS
        self._runner.settings = replace(self._runner.settings, events=limit)
        [seed] = seeds_for(test, None, 1, str(self._seed))
        outcome = self._runner.run_once(self.tests[test].function, seed)
        starts = sum(each.trace.count("start") for each in outcome.transcripts)
        self.spent += outcome.events * _EVENT_COST + max(starts, 1) * _START_COST
        self.spent += CPU_LIMIT * outcome.infinite_loop
        return outcome

    def close(self) -> None:
        """Stop the runner's processes."""
        self._runner.close()


def passes(outcome: Outcome) -> bool:
    """Return whether a run passes as it would in grading, where a finding alone fails no test."""
    return outcome.verdict is Verdict.PASS or outcome.is_excused


def breaks_guarantee(outcome: Outcome) -> bool:
    """Return whether a test's own check failed, and not because of an exception in a node."""
    return outcome.check_failed and not _raised(outcome)


def _raised(outcome: Outcome) -> bool:
    return bool(outcome.failure and outcome.failure.exception)
