"""Problems about Raft's elections, log replication and commit rule."""

from __future__ import annotations

from autograder.exam.dice import Dice
from autograder.exam.generators.raft_model import (
    MAJORITY,
    SERVERS,
    Log,
    RandomGroup,
    Request,
    handle,
    last,
    term_at,
    voters,
)
from autograder.exam.problem import Problem, blocks, grid, lettered, listed, yes_or_no

RESTARTED = (
    "All five servers of a Raft group have crashed, and no messages are in flight. The table shows "
    "the term of each entry in their logs."
)


def election(dice: Dice) -> Problem:
    """Ask which servers can win an election while one server is down."""
    count = dice.pick([2, 2, 3])
    while True:
        group, down = RandomGroup(dice), dice.pick(SERVERS)
        logs = {name: log for name, log in group.logs.items() if name != down}
        winners = [name for name in logs if len(voters(logs, name)) >= MAJORITY]
        losers = [len(log) for name, log in logs.items() if name not in winners]
        # The lengths of the logs alone must not reveal the winners.
        if len(winners) == count and max(losers) >= min(len(logs[name]) for name in winners):
            break
    task = (
        f"{down} stays down, and the others restart. Which servers could become the next leader? "
        "For each running server, list the servers that could vote for it."
    )
    rows = [(name, *last(log), listed(voters(logs, name))) for name, log in logs.items()]
    answer = blocks(
        f"<b>{listed(winners)}.</b> A voter compares the last entries of the two logs. The "
        "candidate's must have a higher term, or the same term and at least the same index. A "
        "candidate needs three votes, including its own, even though only four servers are running. "
        "Current terms and earlier votes don't matter, because it can try again in a higher term.",
        grid(["Candidate", "Last term", "Last index", "Possible votes"], rows),
    )
    return Problem(blocks(RESTARTED, _table(group.logs), task), answer, (group, down), winners)


def lost_entry(dice: Dice) -> Problem:
    """Ask whether an entry that three servers store can still be overwritten."""
    target = dice.chance()
    while True:
        group = RandomGroup(dice)
        logs, log = group.logs, group.logs[dice.pick(SERVERS)]
        index = dice.between(2, 4)
        term = term_at(log, index)
        holders = [name for name in SERVERS if term_at(logs[name], index) == term]
        others = [name for name in SERVERS if name not in holders]
        if not term or len(holders) != MAJORITY:
            continue
        rival = max(others, key=lambda name: last(logs[name]))
        votes = voters(logs, rival)
        # A state in which neither condition holds needs a longer argument, so it is skipped.
        decided = len(votes) >= MAJORITY if target else last(logs[rival]) < (term, index)
        if decided and term_at(logs[rival], index):
            break
    task = (
        f"The servers restart. The entry at index {index} with term {term} is stored on a majority. "
        "Can a future leader overwrite it? Give a sequence of events, or explain why there is none."
    )
    if target:
        reason = (
            f"{rival} lacks the entry, and its log ends in term {last(logs[rival])[0]}. It can win "
            f"an election with the votes of {listed(votes)}, whose logs are no more up-to-date than "
            f"its own. It then replicates its log, which replaces index {index} on "
            f"{listed(holders)}. The entry was never committed, because it reached a majority only "
            "under a leader of a later term."
        )
    else:
        reason = (
            f"Only {listed(others)} lack the entry, so each needs a vote from a server that has it. "
            f"But their logs end in a term below {term}, or in term {term} before index {index}, "
            "which is less up-to-date than any log with the entry. The next leader therefore has "
            f"the entry. It can give {listed(others)} a later entry only together with this one, so "
            "the same argument holds for every later leader."
        )
    answer = blocks(f"{yes_or_no(target)} {reason}")
    return Problem(blocks(RESTARTED, _table(logs), task), answer, (group, index, term), target)


def commit(dice: Dice) -> Problem:
    """Ask for a leader's commit index, before and after one more acknowledgment."""
    advances = dice.chance()
    while True:
        group = RandomGroup(dice)
        log, before = group.logs[group.leader], group.match_index
        follower = dice.pick(list(before))
        after = before | {follower: len(log)}
        (stored, first), (_, second) = _commit(group, before), _commit(group, after)
        open_question = first < len(log) and before != after  # or (b) would repeat (a)
        if stored and bool(first) == advances and open_question and group.term in log:
            break
    question = blocks(
        f"{group.leader} is the leader of five Raft servers in term {group.term}. Its "
        "<code>commitIndex</code> is still 0, because it restarted just before its election. The "
        "tables show the term of each entry in its log, and its <code>matchIndex</code> for each "
        "follower.",
        _table({group.leader: log}),
        grid(["Follower", *before], [["matchIndex", *before.values()]]),
        lettered(
            "What is the highest <code>commitIndex</code> that Raft's commit rule allows now?",
            f"{follower} then acknowledges the leader's whole log. What is the answer now?",
        ),
    )
    answer = lettered(_explain_commit(group, before), _explain_commit(group, after))
    return Problem(question, answer, (group, follower), (first, second))


def _commit(group: RandomGroup, match_index: dict[str, int]) -> tuple[int, int]:
    """Return the highest index that a majority has acknowledged, and the commit index."""
    stored = sorted(match_index.values())[1 - MAJORITY]
    return stored, stored if term_at(group.logs[group.leader], stored) == group.term else 0


def _explain_commit(group: RandomGroup, match_index: dict[str, int]) -> str:
    stored, index = _commit(group, match_index)
    holders = listed(s for s in SERVERS if s == group.leader or match_index[s] >= stored)
    rule = (
        "That entry is from the current term, so it is committed, together with all earlier entries."
        if index
        else f"That entry is from term {term_at(group.logs[group.leader], stored)}, and a leader "
        "commits by counting replicas only for entries of its own term. No such entry is on a "
        "majority yet, so <code>commitIndex</code> stays 0."
    )
    return (
        f"<b>{index}.</b> The highest index that is known to be on a majority is {stored}, on "
        f"{holders}. {rule}"
    )


def append_entries(dice: Dice) -> Problem:
    """Ask how a follower handles a request that may have been delayed or duplicated."""
    target = dice.pick(["stale", "mismatch", "keep", "replace"])
    while True:
        request, name, log, term = dice.pick(RandomGroup(dice).arrivals)
        case, reason = _classify(log, term, request)
        if case == target and len(log) > 1 and request.previous_index:
            break
    updated = handle(log, term, request)
    question = blocks(
        f"The Raft follower {name} has <code>currentTerm</code> {term}. The table shows the term of "
        "each entry in its log.",
        _table({name: log}),
        f"It receives an AppendEntries request with <code>term={request.term}</code>, "
        f"<code>prevLogIndex={request.previous_index}</code>, "
        f"<code>prevLogTerm={request.previous_term}</code> and entries with the terms "
        f"{list(request.entries)}. The network may delay and duplicate messages. Does {name} reply "
        "with success, and what is its log afterward?",
    )
    answer = blocks(f"{yes_or_no(updated is not None)} {reason}", _table({name: updated or log}))
    return Problem(question, answer, (log, term, request), updated)


def _classify(log: Log, term: int, request: Request) -> tuple[str, str]:
    """Name the rule that applies to a request, and explain it. A plain append has no name."""
    index, updated = request.previous_index, handle(log, term, request)
    if request.term < term:
        return "stale", (
            f"The request is from term {request.term}, and the follower is already in term {term}. "
            "It rejects the request without looking at the entries, and its log is unchanged."
        )
    if updated is None:
        found = f"an entry of term {term_at(log, index)}" if index <= len(log) else "no entry"
        return "mismatch", (
            f"The consistency check fails: at index {index}, the follower has {found}, and the "
            f"request expects term {request.previous_term}. The log is unchanged."
        )
    if len(updated) > index + len(request.entries):
        return "keep", (
            "The consistency check passes, and the follower already has the entries. Nothing "
            "conflicts, so it must keep its later entries: it may have acknowledged them already."
        )
    conflicts = [n for n, (a, b) in enumerate(zip(log, updated, strict=False), 1) if a != b]
    if conflicts:
        return "replace", (
            f"The consistency check passes at index {index}. The terms differ at index "
            f"{conflicts[0]}, so the follower deletes its log from there on and appends the "
            "request's remaining entries."
        )
    return "", ""


def _table(logs: dict[str, Log]) -> str:
    indexes = range(1, max(map(len, logs.values())) + 1)
    rows = ([name, *(term_at(log, n) or "" for n in indexes)] for name, log in logs.items())
    return grid(["Index", *indexes], rows)
