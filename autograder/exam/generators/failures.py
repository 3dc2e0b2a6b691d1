"""Problems about what a node can know after a failure: retries, leases and two-phase commit."""

from __future__ import annotations

from itertools import pairwise
from typing import NamedTuple

from autograder.exam.dice import Dice
from autograder.exam.problem import Problem, blocks, grid, lettered, listed, yes_or_no

REQUEST_LOST, REPLY_LOST, ANSWERED = "the request is lost", "the reply is lost", "the reply arrives"
DESIGNS = {
    "none": "It executes every request that it receives.",
    "memory": "It keeps the IDs and results of executed requests in memory, and answers a duplicate "
    "from that table.",
    "disk": "It saves each request's ID and result in the same atomic write as the balance, and "
    "answers a duplicate from that table.",
}


class Attempt(NamedTuple):
    """The fate of one attempt, and whether the server restarts before the next one."""

    fate: str
    restarts: bool


def retries(dice: Dice) -> Problem:
    """Ask how often three servers execute a retried request, and what the client can conclude."""
    amount, design, answered = 5 * dice.between(2, 19), dice.pick([*DESIGNS]), dice.chance()
    while True:
        fates = [dice.pick([REQUEST_LOST, REPLY_LOST]) for _ in range(dice.between(2, 4))]
        attempts = [Attempt(fate, dice.chance(0.4)) for fate in fates]
        attempts.append(Attempt(ANSWERED if answered else REPLY_LOST, False))
        executed = {name: _executed(attempts, name) for name in DESIGNS}
        if len(executed["none"]) > len(executed["memory"]) and any(a.restarts for a in attempts):
            break
    question = _retries_question(amount, attempts, design)
    reasons = {
        "none": "A lost reply doesn't undo the deposit.",
        "memory": _explain_restarts(attempts, executed["memory"]),
        "disk": "The table survives restarts, so every later request is recognized.",
    }
    most, why_most = {
        "none": (len(attempts), "Every timeout could also have been a lost reply."),
        "memory": (len(attempts), "Every timeout could also have been a lost reply and a restart."),
        "disk": (1, "The table on disk rules out a second execution."),
    }[design]
    bounds = (amount * answered, amount * most)
    answer = lettered(
        *(
            f"<b>${amount * len(numbers)}.</b> It executes attempt{'s' * (len(numbers) > 1)} "
            f"{listed(numbers)}. {reasons[name]}"
            for name, numbers in executed.items()
        ),
        f"<b>At least ${bounds[0]}, and at most ${bounds[1]}.</b> Every timeout could have been a lost "
        f"request{', but the reply proves one execution' * answered}. {why_most}",
    )
    balances = [amount * len(numbers) for numbers in executed.values()]
    return Problem(question, answer, (amount, attempts, design), (balances, bounds))


def _retries_question(amount: int, attempts: list[Attempt], design: str) -> str:
    letter = dict(zip(DESIGNS, "abc", strict=True))[design]
    rows = (
        (number, f"{each.fate}{', and then the server restarts' * each.restarts}")
        for number, each in enumerate(attempts, 1)
    )
    return blocks(
        f"A client deposits ${amount} into an empty account. It makes up to {len(attempts)} attempts, "
        "all with the same request ID. The server saves the balance to disk before it replies, and the "
        "network never duplicates a message. For (a) to (c), give the final balance with that server.",
        grid(["Attempt", "What happens"], rows),
        lettered(
            *DESIGNS.values(),
            "The client sees only timeouts and replies, and knows nothing of restarts. With server "
            f"({letter}), what are the lowest and highest balances that it must consider possible?",
        ),
    )


def _executed(attempts: list[Attempt], design: str) -> list[int]:
    numbers, is_known = [], False
    for number, attempt in enumerate(attempts, 1):
        if attempt.fate != REQUEST_LOST and not is_known:
            numbers.append(number)
            is_known = design != "none"
        if attempt.restarts and design == "memory":
            is_known = False
    return numbers


def _explain_restarts(attempts: list[Attempt], executed: list[int]) -> str:
    """Name the restarts that cause another execution on a server whose table is in memory."""
    sentences = []
    for first, second in pairwise(executed):
        restart = next(number for number in range(first, second) if attempts[number - 1].restarts)
        sentences.append(
            f"The restart after attempt {restart} empties the table, so attempt {second} looks new."
        )
    return " ".join(sentences) or "The server doesn't restart between that attempt and a duplicate."


def lease_expiry(dice: Dice) -> Problem:
    """Ask whether a holder outlasts its lease, for a safe rule, and which writes fencing rejects."""
    overlaps = dice.chance()
    while True:
        length, percent = 20 * dice.between(1, 4), dice.pick([75, 80, 90])
        granted = dice.between(1, 6)
        received = granted + dice.between(1, 9)
        real = dice.between(length // 2, length)
        used, fraction = divmod(real * percent, 100)
        excess = received + real - granted - length
        if not fraction and 0 < abs(excess) < 8 and (excess > 0) == overlaps:
            break
    token = dice.between(11, 60)
    writes = dice.shuffled([token, token, token, token + 1, token + 1, token + 2])
    rejected = [n for n, each in enumerate(writes, 1) if each < max(writes[:n])]
    question = blocks(
        f"A server with an exact clock grants leases of {length} s. Client A sends its request at "
        f"time 0, the server grants the lease at {granted} s, and the reply arrives at {received} s. "
        f"To be careful, A uses the lease for only {used} s on its own clock, counted from the reply's "
        f"arrival. That clock is slow: it advances {percent / 100:g} s in each real second.",
        lettered(
            "In this run, can the server grant the lease to another client while A still uses it?",
            "A's clock is never slower than this, but messages can take any time. From which event "
            "should A count, and for how long at most on its own clock?",
            f"A has the fencing token {token}, and the next two holders have {token + 1} and "
            f"{token + 2}. A storage server that checks tokens receives six writes, with the tokens "
            f"{listed(writes)} in this order. Which of the writes 1 to 6 does it reject?",
        ),
    )
    safe = length * percent // 100
    answer = lettered(
        f"{yes_or_no(overlaps)} The lease expires at {granted} + {length} = {granted + length} s. "
        f"A's {used} s take {used} / {percent / 100:g} = {real} real seconds, so it stops at "
        f"{received + real} s.{' A slower reply would have caused an overlap.' * (not overlaps)}",
        f"<b>From sending the request, for {safe} s.</b> The grant can't precede the request, but may "
        f"follow it at once. In {length} real seconds, A's clock may advance by only {safe} s.",
        f"<b>{listed(rejected).capitalize()}.</b> It rejects a token only if it has already seen a "
        "higher one. It doesn't know when a lease expires.",
    )
    given = (length, percent, granted, received, used, writes)
    return Problem(question, answer, given, (overlaps, safe, rejected))


WORKING, REFUSED, PREPARED = "has not voted", "voted no", "voted yes"
COMMITTED, ABORTED = "voted yes, then committed", "voted yes, then aborted"


def in_doubt(dice: Dice) -> Problem:
    """Ask what prepared participants may do while their coordinator is down."""
    actions = dice.shuffled(["commit", "abort", "abort", "wait", "wait"])[:3]
    cases: dict[str, dict[str, str]] = {}  # by reason, so that no two cases have the same one
    while len(cases) < len(actions):
        states = _run_commit(dice)
        reachable = sorted(["A", *dice.shuffled("BCD")[: dice.between(2, 3)]])
        seen = {name: states[name] for name in reachable}
        action, why = _resolve(seen)
        if action == actions[len(cases)]:
            cases.setdefault(why.partition(" ")[2], seen)  # the first word names a participant
    columns = list(cases.values())
    rows = ((name, *(seen.get(name, "no reply") for seen in columns)) for name in "BCD")
    question = blocks(
        "A, B, C and D take part in two-phase commit. Their coordinator is a fifth machine, which "
        "aborts if a vote is no or late. A has voted yes, but the coordinator has stopped responding, "
        "so A asks the other participants for their states. The columns show three separate cases.",
        grid(["Participant", "(a)", "(b)", "(c)"], rows),
        "In each case, can A and the participants that replied safely commit, can they safely abort, "
        "or must they wait? Explain why.",
    )
    answer = lettered(*(f"<b>{do.capitalize()}.</b> {why}" for do, why in map(_resolve, columns)))
    return Problem(question, answer, columns, actions)


def _run_commit(dice: Dice) -> dict[str, str]:
    """Return the participants' states at a moment when A is prepared."""
    votes = {name: dice.pick([*[PREPARED] * 4, WORKING, REFUSED]) for name in "BCD"}
    outcome = dice.pick([PREPARED, COMMITTED if {*votes.values()} == {PREPARED} else ABORTED])
    decided = {name: outcome for name in votes if votes[name] == PREPARED and dice.chance()}
    return {"A": PREPARED, **votes, **decided}


def _resolve(seen: dict[str, str]) -> tuple[str, str]:
    """Return the safe action and its reason."""
    evidence = {
        COMMITTED: (
            "commit",
            "has committed, so the coordinator decided to commit, which is final.",
        ),
        ABORTED: ("abort", "aborted after voting yes, so the outcome is already abort."),
        REFUSED: ("abort", "voted no, so the coordinator can never decide to commit."),
        WORKING: (
            "abort",
            (
                "has not voted, so the coordinator can't have decided to commit. That participant "
                "must first record a no vote, in case a delayed prepare request arrives."
            ),
        ),
    }
    for state, (action, reason) in evidence.items():
        for name in seen:
            if seen[name] == state:
                return action, f"{name} {reason}"
    if silent := [name for name in "BCD" if name not in seen]:
        return "wait", (
            f"{silent[0]} may have voted no and aborted, or it may have voted yes and been told to "
            "commit. The others can't distinguish these runs, so they keep their locks."
        )
    return "wait", (
        "All four voted yes, so the coordinator may have committed. But if a vote was late, it may have "
        "aborted, and in either case it may have told the client."
    )
