"""Long values in failure messages."""

import pytest

from autograder.base.wording import short
from autograder.checkers import KeyValue, VersionedStore
from tests.checkers.operations import op


def test_large_values_with_the_same_ends_differ_in_their_lengths():
    once, twice = (short("k" + "." * length) for length in (10_000_000, 10_000_001))
    assert once.endswith("(length 10,000,001)")
    assert twice.endswith("(length 10,000,002)")
    assert len(once) <= 40


@pytest.mark.parametrize(("model", "arguments"), [(VersionedStore, ("a", 3)), (KeyValue, ("a",))])
def test_only_a_huge_key_is_abbreviated(model, arguments):
    path = "/registry/pods/kube-system/coredns-5d78c9869d-x7k2p/status"
    assert path in model.tell(op("c1", "put", path, *arguments, at=(0, 1)))
    assert len(model.tell(op("c1", "put", path * 1_000, *arguments, at=(0, 1)))) < 100
