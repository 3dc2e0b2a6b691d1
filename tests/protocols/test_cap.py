"""The CAP chapter's impossibility arguments."""

from itertools import product

import pytest

from autograder.checkers import KeyValue, Register, Verdict, check
from book.figures import op
from book.programs.stale_reads.sequential import sequential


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
