"""Convergence of the baskets, counters, sets and texts, in every order of delivery."""

from functools import reduce
from itertools import permutations, product

import pytest

from book.programs.crdt_counters.merges import elementwise_max
from book.programs.editing.text import ById, ByIndex, Delete
from tests.protocols.detached import load, nodes, resume
from tests.protocols.search import every_run

latest, siblings = load("conflicts.latest", "conflicts.siblings")


class NoTombstones(ById):
    def apply(self, operation):
        super().apply(operation)
        if isinstance(operation, Delete):
            self.inserts.pop(operation.id, None)


def edits_converge(program):
    """Try any three edits by two authors, each of whom has received any of the earlier edits."""

    def trial(choose):
        replicas = {name: program(name, "x") for name in "AB"}
        waiting, operations, kept = {"A": [], "B": []}, [], {"x"}
        for char in "abc":
            name = choose("AB")
            replica = replicas[name]
            while operation := choose([None, *waiting[name]]):
                waiting[name].remove(operation)
                replica.apply(operation)
            expected = list(replica.text)
            if expected and program is not ByIndex and choose([False, True]):
                index = choose(range(len(expected)))
                kept.discard(expected.pop(index))
                operations.append(replica.delete(index))
            else:
                index = choose(range(len(expected) + 1))
                expected.insert(index, char)
                kept.add(char)
                operations.append(replica.insert(index, char))
            if list(replica.text) != expected:
                return False
            waiting["B" if name == "A" else "A"].append(operations[-1])
        texts = set()
        for order in permutations(operations):
            reader = program("C", "x")
            for operation in order:
                reader.apply(operation)
            texts.add(reader.text)
        return len(texts) == 1 and sorted(texts.pop()) == sorted(kept)

    return all(every_run(trial))


def test_identifiers_converge_and_keep_every_edit():
    assert edits_converge(ById)


@pytest.mark.parametrize("program", [ByIndex, NoTombstones])
def test_editing_needs_identifiers_and_tombstones(program):
    assert not edits_converge(program)


def test_last_write_wins_converges_only_if_it_breaks_ties():
    def merged(baskets):
        replica = nodes(latest.Latest, "A")[0]["A"]
        for basket in baskets:
            resume(replica.merge(basket))
        return replica.basket.things[0]

    for stamps in product([1, 2], repeat=3):
        baskets = [latest.Basket([str(n)], stamp) for n, stamp in enumerate(stamps)]
        orders = list(permutations(baskets))
        assert len(set(map(merged, orders))) == 1
        by_stamp = {max(order, key=lambda basket: basket.stamp).things[0] for order in orders}
        assert len(by_stamp) == stamps.count(max(stamps))


@pytest.mark.parametrize(("names", "switches"), [("PL", False), ("PP", False), ("PL", True)])
def test_siblings_keep_every_item_only_if_writers_keep_their_own_name_and_replica(names, switches):
    def trial(choose):
        replicas, _ = nodes(siblings.Siblings, "AB")

        class Client:
            def call(self, dest, request):
                return getattr(replicas[dest], type(request).__name__.lower())(request)

        shoppers = [siblings.Shopper(Client(), *each) for each in zip("AB", names, strict=True)]
        sent = [siblings.Versions()]
        for item in "abc":
            shopper = choose(shoppers)
            if switches:
                shopper.replica = choose("AB")
            replica = replicas[shopper.replica]
            resume(replica.merge(choose(sent)))
            resume(shopper.add(item))
            sent.append(siblings.Versions(replica.versions))
        for replica, state in product(replicas.values(), choose(list(permutations(sent[1:])))):
            resume(replica.merge(state))
        one, other = (sorted(v.things for v in each.versions) for each in replicas.values())
        return one == other and set().union(*one) == set("abc")

    assert all(every_run(trial)) == (names == "PL" and not switches)


def merged_runs(update):
    """Yield three updates of +1 or -1, and the merge of all states, with any merges in between."""

    def trial(choose):
        states, sent, deltas = {"A": {}, "B": {}}, [{}], []
        for _ in range(3):
            name = choose("AB")
            deltas.append(choose([1, -1]))
            states[name] = elementwise_max(states[name], choose(sent))
            states[name] |= update(states[name], name, deltas[-1])
            sent.append(states[name])
        return deltas, reduce(elementwise_max, choose(list(permutations(sent[1:]))))

    return every_run(trial)


def test_pn_counter_counts_every_update():
    runs = merged_runs(lambda state, name, sign: {(name, sign): state.get((name, sign), 0) + 1})
    assert all(sum(s * n for (_, s), n in state.items()) == sum(deltas) for deltas, state in runs)


def test_update_that_moves_down_is_lost():
    runs = merged_runs(lambda state, name, delta: {name: state.get(name, 0) + delta})
    assert any(sum(state.values()) != sum(deltas) for deltas, state in runs)


@pytest.mark.parametrize("records_removals", [True, False])
def test_removed_item_stays_out_only_with_a_second_set(records_removals):
    removal = {"removed": 1} if records_removals else {"added": 0}
    runs = merged_runs(lambda state, name, sign: {"added": 1} if sign > 0 else removal)
    outcomes = {(tuple(deltas), state == {"added": 1}) for deltas, state in runs}
    assert all(present == (-1 not in deltas) for deltas, present in outcomes) == records_removals
    assert (((1, -1, -1), True) in outcomes) != records_removals  # an old copy restores the item
