"""A merge function for vectors, and a test of the three CRDT merge laws."""

from collections.abc import Callable, Iterable, Mapping
from itertools import product
from typing import TypeVar

Vector = Mapping[str, int]
StateT = TypeVar("StateT")
Merge = Callable[[StateT, StateT], StateT]


def elementwise_max(one: Vector, other: Vector) -> Vector:
    """Return the element-wise maximum of two vectors, as when vector clocks are merged."""
    return {name: max(one.get(name, 0), other.get(name, 0)) for name in {**one, **other}}


def laws(merge: Merge[StateT], states: Iterable[StateT]) -> Mapping[str, str]:
    """Test whether a merge is commutative, associative and idempotent on the given states."""
    samples = list(states)
    pairs, triples = list(product(samples, repeat=2)), list(product(samples, repeat=3))
    results = {
        "commutative": all(merge(a, b) == merge(b, a) for a, b in pairs),
        "associative": all(merge(merge(a, b), c) == merge(a, merge(b, c)) for a, b, c in triples),
        "idempotent": all(merge(a, a) == a for a in samples),
    }
    return {law: "holds" if held else "fails" for law, held in results.items()}
