"""The tree of fields: after any changes, its differences add up to a fresh description."""

import dataclasses
import random
from collections import deque

import pytest

from labs.node.hosts.state_tree import StateTree


@dataclasses.dataclass(frozen=True)
class Frozen:
    item: object


@dataclasses.dataclass(slots=True)
class Record:
    item: object


class Thing:
    pass


def make(rng, mutable, depth=2):
    if not depth or rng.random() < 0.3:
        return rng.choice([0, 1, True, 1.0, None, "a", "b" * 300])
    kind = rng.choice([list, deque, dict, set, tuple, Frozen, Record, Thing])
    size = rng.choice([0, 1, 3, 102 if depth == 1 else 2])
    if kind in (Frozen, Record):
        value = kind(make(rng, mutable, depth - 1))
    elif kind is dict:
        value = {n: make(rng, mutable, depth - 1) for n in range(size)}
    elif kind in (set, Thing):
        value = set(range(size)) if kind is set else Thing()
    else:
        value = kind(make(rng, mutable, depth - 1) for _ in range(size))
    mutable += [] if kind in (tuple, Frozen) else [value]
    return value


def mutate(rng, mutable):
    target, value = rng.choice(mutable), make(rng, mutable)
    if isinstance(target, dict):
        target.pop(rng.randrange(4), None)
        target[rng.randrange(4)] = value
    elif isinstance(target, set):
        target ^= {rng.randrange(4)}
    elif isinstance(target, list | deque):
        target.pop() if target and rng.random() < 0.4 else target.append(value)
    else:
        setattr(target, rng.choice("abc") if isinstance(target, Thing) else "item", value)


def tree_of(root):
    tree = StateTree()
    tree.attach({"n1": root})
    return tree


def apply(tree, fields):
    tree.update("")
    fields.update((change.path, change.text) for change in tree.take())
    return {path: text for path, text in fields.items() if text is not None}


@pytest.mark.parametrize("seed", range(20))
def test_differences_add_up(seed):
    rng, root = random.Random(seed), Thing()
    tree, fields, mutable = tree_of(root), {}, [root] * 4
    for _ in range(60):
        mutate(rng, mutable)
        assert apply(tree, fields) == apply(tree_of(root), {})
