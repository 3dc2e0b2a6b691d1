"""Problems about intersecting quorums: Paxos proposals and weighted voting."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import combinations
from typing import NamedTuple

from autograder.exam.dice import Dice
from autograder.exam.problem import Problem, blocks, grid, lettered, listed, yes_or_no

SERVERS = "ABCDE"
VALUES = ("red", "green", "blue", "white", "black")


class Acceptor(NamedTuple):
    """The highest ballot that an acceptor has promised, and the last proposal that it accepted."""

    promised: int = 0
    ballot: int = 0
    value: str = ""


def proposal(dice: Dice) -> Problem:
    """Ask which value a Paxos proposer must propose."""
    acceptors, quorum, own = _draw_proposal(dice)
    value = _required(acceptors, quorum, own)
    rows = (
        (name, each.promised or "none", f"{each.value} in ballot {each.ballot}" if each.value else "none")
        for name, each in acceptors.items()
    )  # fmt: skip
    question = blocks(
        "Five acceptors run single-decree Paxos, and have this state. A new proposer, which prefers "
        f"the value {own}, sends a prepare request for ballot 5. No other proposer is running.",
        grid(["Acceptor", "Promised ballot", "Last accepted"], rows),
        lettered(
            f"It receives promises from {listed(quorum)}. Which value must it propose, and why?",
            "Suppose that any three acceptors might have replied. List every value that it could "
            "then have proposed.",
        ),
    )
    examples: dict[str, str] = {}
    for majority in combinations(SERVERS, 3):
        examples.setdefault(_required(acceptors, majority, own), listed(majority))
    highest = max(acceptors[name].ballot for name in quorum)
    reason = (
        f"Ballot {highest} is the highest accepted ballot in the replies. Its value may have been "
        "chosen, as far as the proposer knows."
        if highest
        else "None of the three has accepted a value, so no earlier ballot can choose one. The "
        "proposer is free to use its own."
    )
    exclusions = _explain_exclusions(acceptors, own, examples)
    answer = lettered(
        f"<b>{value.capitalize()}.</b> {reason}",
        f"<b>{listed(examples).capitalize()}.</b> Each majority yields the value of its highest "
        "accepted ballot, or the proposer's own if it has accepted nothing. For example, "
        f"{'; '.join(f'{names} yield {each}' for each, names in examples.items())}.{exclusions}",
    )
    return Problem(question, answer, (acceptors, quorum, own), (value, sorted(examples)))


def _explain_exclusions(acceptors: dict[str, Acceptor], own: str, examples: dict[str, str]) -> str:
    accepted = {each.value for each in acceptors.values()}
    return "".join(
        f" {each.capitalize()} is impossible, because fewer than three acceptors have accepted nothing."
        if each == own
        else f" {each.capitalize()} is impossible, because a higher ballot outranks it in every "
        "majority that reports it."
        for each in VALUES
        if each in {own, *accepted} and each not in examples
    )


def _draw_proposal(dice: Dice) -> tuple[dict[str, Acceptor], list[str], str]:
    """Return the acceptors, those that reply, and the value that the proposer prefers."""
    sees_highest = dice.chance()
    while True:
        own, *earlier = dice.shuffled(VALUES)
        acceptors = _run_ballots(dice, earlier)
        quorum = sorted(dice.shuffled(SERVERS)[:3])
        value = _required(acceptors, quorum, own)
        accepted = {each.value for each in acceptors.values() if each.value}
        if len(accepted) > 1 and (value == _required(acceptors, SERVERS, own)) == sees_highest:
            return acceptors, quorum, own


def _run_ballots(dice: Dice, preferences: list[str]) -> dict[str, Acceptor]:
    """Run one ballot for each preferred value, and lose most of the accept requests."""
    acceptors = dict.fromkeys(SERVERS, Acceptor())
    for ballot, preferred in enumerate(preferences, 1):
        quorum = dice.shuffled(SERVERS)[:3]
        value = _required(acceptors, quorum, preferred)
        for name in quorum:
            acceptors[name] = acceptors[name]._replace(promised=ballot)
        for name in quorum[: dice.between(0, 2)]:
            acceptors[name] = Acceptor(ballot, ballot, value)
    return acceptors


def _required(acceptors: dict[str, Acceptor], quorum: Iterable[str], preferred: str) -> str:
    return max((acceptors[name] for name in quorum), key=lambda a: a.ballot).value or preferred


def overlap(dice: Dice) -> Problem:
    """Ask whether weighted read and write quorums intersect, and how many crashes writes survive."""
    intersects = dice.chance()
    votes, read, write, lightest = _draw_quorums(dice, intersects)
    total, weight = sum(votes.values()), sum(votes[name] for name in lightest)
    left = total - weight
    heaviest = sorted(SERVERS, key=lambda name: -votes[name])
    fatal = next(n for n in range(1, 6) if sum(votes[name] for name in heaviest[n:]) < write)
    question = blocks(
        "A store gives each of its five replicas a number of votes. A write needs replies from "
        f"replicas with at least {write} votes in total, and a read needs at least {read}.",
        grid(["Replica", *votes], [["Votes", *votes.values()]]),
        lettered(
            "Does every read quorum share a replica with every write quorum? Prove it, or give a "
            "counterexample.",
            "What is the smallest number of crashes that can make writes unavailable?",
        ),
    )
    rest = listed(name for name in SERVERS if name not in lightest)
    reason = (
        f"No set of replicas has exactly {write} votes. A write quorum has at least "
        f"{weight} of the {total}, which leaves at most {left}, and a read needs {read}. "
        "So the quorums overlap, although the two thresholds don't add up to more than the total."
        if intersects
        else f"A write can use {listed(lightest)} ({weight} votes), and a read can use "
        f"{rest} ({left} votes). That read misses the write."
    )
    answer = lettered(
        f"{yes_or_no(intersects)} {reason}",
        f"<b>{fatal}.</b> The worst case is to lose the replicas with the most votes. Without "
        f"{listed(heaviest[:fatal])}, only {sum(votes[name] for name in heaviest[fatal:])} votes "
        f"remain, and a write needs {write}. With one crash fewer, at least "
        f"{sum(votes[name] for name in heaviest[fatal - 1 :])} remain.",
    )
    return Problem(question, answer, (votes, read, write), (intersects, fatal))


def _draw_quorums(dice: Dice, intersects: bool) -> tuple[dict[str, int], int, int, tuple[str, ...]]:
    """Return the votes, the read and write thresholds, and the write quorum with the fewest votes."""
    while True:
        votes = {name: dice.between(1, 8) for name in SERVERS}
        total = sum(votes.values())
        write = total // 2 + dice.between(1, 5)
        read = total - write - dice.between(0, 1)  # so that R + W > N never settles the question
        groups = (group for size in range(1, 6) for group in combinations(SERVERS, size))
        weights = {group: sum(votes[name] for name in group) for group in groups}
        if read < 2:
            continue
        lightest = min((g for g in weights if weights[g] >= write), key=weights.__getitem__)
        if (total - weights[lightest] < read) == intersects:
            return votes, read, write, lightest
