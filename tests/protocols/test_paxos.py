"""Every order, loss and duplication of the messages of three ballots among three acceptors.

Multi-Paxos is searched with two leaders and two indexes.
"""

from functools import cache
from itertools import product

import pytest

from book.figures.paxos_search import Memory, Paxos, initial, run_attempt
from book.programs.paxos.paxos import (
    ACCEPTORS,
    MAJORITY,
    Accepted,
    Acceptor,
    FirstValue,
    Promise,
    Proposer,
)
from tests.protocols.search import reachable

TWO = {11: "Ann", 12: "Bob"}
THREE = {**TWO, 13: "Cy"}


class BrokenPromise(Acceptor):
    async def accept(self, request):
        self.promised = 0
        return await super().accept(request)


class Amnesia(Paxos):
    def successors(self, state):
        yield from super().successors(state)
        yield state._replace(acceptors=(Memory(), *state.acceptors[1:]))


def invariant_holds(state):
    return all(
        later.value in (None, attempt.value)
        for index, attempt in enumerate(state.attempts)
        if len(attempt.votes) >= MAJORITY
        for later in state.attempts[index:]
    )


def test_higher_ballots_propose_the_chosen_value():
    states = list(reachable(initial(THREE), Paxos().successors))
    assert all(map(invariant_holds, states))
    assert {tuple(state.chosen()) for state in states} == {(), ("Ann",), ("Bob",), ("Cy",)}


@pytest.mark.parametrize(
    ("paxos", "wishes"),
    [(Paxos(FirstValue), THREE), (Paxos(acceptor=BrokenPromise), TWO), (Amnesia(), TWO)],
    ids=["any report", "broken promise", "lost memory"],
)
def test_each_rule_is_needed(paxos, wishes):
    assert any(len(state.chosen()) > 1 for state in reachable(initial(wishes), paxos.successors))


def test_a_proposer_returns_only_a_chosen_value():
    promises = [Promise(None, 0), Promise("Ann", 11)]
    results = [run_attempt(Proposer, "Bob", promises, [Accepted()] * n)[1] for n in range(4)]
    assert results == [None, None, "Ann", "Ann"]


class ReportsWithoutPromising(Acceptor):
    async def prepare(self, request):
        return Promise(self.value, self.accepted)


class IgnoresReports(Proposer):
    def select(self, promises, own):
        return own


def logs(*instances):
    """Yield the reachable states of a log, which has one instance of Paxos for each index."""
    acceptors = range(len(ACCEPTORS))

    @cache
    def prepared(index, state, leader):
        """Return an instance's possible states after a prepare request, for each acceptor."""
        # One request covers all indexes, but may leave out those that are decided.
        left_out = [state] if state.chosen() else []
        return [[instances[index].deliver(state, leader, to), *left_out] for to in acceptors]

    @cache
    def proposed(index, state, leader):
        if value := state.attempts[leader].value:
            return {instances[index].deliver(state, leader, to, value) for to in acceptors} - {
                state
            }
        return instances[index].proposals(state, leader)

    def steps(log, leader):
        # Phase 1 runs once, before the leader's first proposal. A later copy of its request could
        # only cause rejections, which are no different from losses.
        if not any(state.attempts[leader].value for state in log):
            results = [prepared(index, state, leader) for index, state in enumerate(log)]
            for to in acceptors:
                yield from product(*(each[to] for each in results))
        for index, state in enumerate(log):
            for result in proposed(index, state, leader):
                yield *log[:index], result, *log[index + 1 :]

    return reachable((initial(TWO),) * len(instances), lambda log: [*steps(log, 0), *steps(log, 1)])


def test_multi_paxos_chooses_one_value_for_each_index_in_any_order():
    outcomes = {tuple(tuple(state.chosen()) for state in log) for log in logs(Paxos(), Paxos())}
    assert outcomes == set(product([(), ("Ann",), ("Bob",)], repeat=2))


@pytest.mark.parametrize(
    "second",
    [Paxos(acceptor=ReportsWithoutPromising), Paxos(IgnoresReports)],
    ids=["promise for one index", "reports for one index"],
)
def test_phase_1_must_cover_every_undecided_index(second):
    assert any(len(log[1].chosen()) > 1 for log in logs(Paxos(), second))
