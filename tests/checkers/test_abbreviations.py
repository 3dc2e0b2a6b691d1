"""Long values in failure messages."""

from autograder.checkers.history import short


def test_large_values_with_the_same_ends_differ_in_their_lengths():
    once, twice = (short("k" + "." * length) for length in (10_000_000, 10_000_001))
    assert once.endswith("(length 10,000,001)")
    assert twice.endswith("(length 10,000,002)")
    assert len(once) <= 40
