"""The CAP chapter's impossibility arguments, and its tickets that are divided in advance."""

from itertools import product
from typing import NamedTuple

import pytest

from autograder.checkers import KeyValue, Register, Verdict, check
from book.figures import op
from book.programs.stale_reads.sequential import sequential
from tests.protocols.search import reachable


def test_only_sequential_consistency_accepts_one_answer_in_both_runs():
    def answers(accepts):
        writes = [op("A", "write", 5, at=(0, 1)), op("A", "write", 6, at=(2, 3))]
        reads = [op("B", "read", at=(4, 5), gives=price) for price in (5, 6)]
        return [r.result for r in reads if accepts([writes[0], r]) and accepts([*writes, r])]

    assert answers(lambda history: check(history, Register).verdict is Verdict.PASS) == []
    assert answers(lambda history: sequential(history, Register)) == [5]


@pytest.mark.parametrize(("x", "y"), list(product(("", "1"), repeat=2)))
def test_sequential_consistency_needs_a_write_to_cross_the_partition(x, y):
    writes = [op("A", "put", "x", "1", at=(0, 1)), op("B", "put", "y", "1", at=(0, 1))]
    reads = [op("B", "get", "x", at=(2, 3), gives=x), op("A", "get", "y", at=(2, 3), gives=y)]
    assert bool(sequential(writes + reads, KeyValue)) == bool(x or y)
    assert all(sequential(one_key, KeyValue) for one_key in zip(writes, reads, strict=True))


class Tickets(NamedTuple):
    """The durable state of two sites. A crash may stop a site after any step."""

    shares: tuple[int, int]
    sold: int = 0
    sent: tuple[int, ...] = ()  # each transfer's recipient
    received: tuple[int, ...] = ()  # indexes into `sent`

    def add(self, site, amount, **changes):
        shares = tuple(share + amount * (n == site) for n, share in enumerate(self.shares))
        return self._replace(shares=shares, **changes)


def sales(share=5, transfers=2, gives_up_first=True, ignores_duplicates=True):
    """Yield every state, where each transfer arrives never, once or twice."""

    def successors(state):
        for site in (site for site in (0, 1) if state.shares[site]):
            yield state.add(site, -1, sold=state.sold + 1)
            if len(state.sent) < transfers:
                sent = (*state.sent, 1 - site)
                yield state.add(site, -1, sent=sent)
                if not gives_up_first:  # it crashes right after sending
                    yield state._replace(sent=sent)
        for number, site in enumerate(state.sent):
            if state.received.count(number) < (1 if ignores_duplicates else 2):
                yield state.add(site, 1, received=(*state.received, number))

    return reachable(Tickets((share, share)), successors)


def test_divided_tickets_are_never_oversold():
    assert max(state.sold for state in sales()) == 10


def test_a_site_runs_out_while_five_tickets_remain():
    assert Tickets((0, 5), sold=5) in sales(transfers=0)


def test_undivided_tickets_are_sold_twice():
    assert max(state.sold for state in sales(share=10, transfers=0)) == 20


@pytest.mark.parametrize("rule", ["gives_up_first", "ignores_duplicates"])
def test_transfers_need_both_rules(rule):
    assert any(state.sold > 10 for state in sales(**{rule: False}))
