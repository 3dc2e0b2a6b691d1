"""Logical timestamps against happens-before, in every schedule of four posts by three members."""

from itertools import permutations

from tests.protocols.detached import load, nodes, resume
from tests.protocols.search import every_run

lamport, vector = load("event_order.by_lamport", "event_order.by_vector")


def pairs(program, receive):
    """Yield two posts of a run, and whether the first happens before the second."""

    def trial(choose):
        members, network = nodes(program, "ABC")
        known, causes, posts = {name: set() for name in members}, {}, []
        for text in "1234":
            author = choose("ABC") if posts else "A"
            while sent := choose([None, *(sent for sent in network if sent[0] == author)]):
                network.remove(sent)
                resume(receive(members[author], sent[1]))
                known[author] |= causes[sent[1].text]
            members[author].broadcast(text)
            posts.append(members[author].posts[-1])
            known[author].add(text)
            causes[text] = set(known[author])
        return [(a, b, a.text in causes[b.text]) for a, b in permutations(posts, 2)]

    return (pair for run in every_run(trial) for pair in run)


def test_cause_has_a_lower_lamport_timestamp_but_not_conversely():
    found = pairs(lamport.ByLamport, lamport.ByLamport.on_post)
    cases = {(is_cause, a.stamp < b.stamp) for a, b, is_cause in found}
    assert cases == {(True, True), (False, True), (False, False)}


def test_vectors_decide_happens_before():
    found = pairs(vector.ByVector, vector.ByVector.on_note)
    assert all(vector.before(a.vector, b.vector) == is_cause for a, b, is_cause in found)


def test_both_clocks_fail_without_the_update_on_receipt():
    for program in lamport.ByLamport, vector.ByVector:
        found = pairs(program, lamport.Member.on_post)
        assert any(is_cause and a.stamp > b.stamp for a, b, is_cause in found)
