"""The Raft suite accepts every safe behavior, and reports the first thing that is wrong."""

from __future__ import annotations

from pathlib import Path

import pytest
from msgspec.structs import replace

from autograder.base.verdict import Verdict
from autograder.testing import suite_of
from tests.helpers import run_on
from tests.mutants.mutants import (
    HERE,
    SOLUTIONS,
    Edit,
    Mutant,
    MutantError,
    Recipe,
    apply,
    mutants_of,
    read,
)

pytestmark = pytest.mark.lab("raft")

APPEND = "        self._log.append(Entry(self.term, copy.deepcopy(command)))\n"
STEP_DOWN = f"""        try:
    {APPEND}        except Unavailable:
            self._role = Role.FOLLOWER
            raise
"""
MISMATCH = "        if not log.matches(previous, request.prev_log_term):\n"
RESTORE = "            self._machine.restore(index, data)\n"
RESTORE_LATER = """            self._restoring = True
            asyncio.get_running_loop().call_later(0.005, self._restore)
"""
COMMIT = "    def _commit(self, index: int) -> None:\n"
RESTORE_AND_COMMIT = f"""    _restoring = False

    def _restore(self) -> None:
        if self._restoring:
            self._restoring = False
            self._machine.restore(self._log.snapshot_index, self._log.snapshot)
            self._commit(0)

{COMMIT}"""
APPLY_LOOP = "        while self._last_applied < self._commit_index:\n"
OBSERVE = "        self._observe_term(vote.term)\n"
OBSERVE_IN_MEMORY = """        if vote.term > self.term:
            self._log.current_term, self._log.voted_for = vote.term, None
            self._role = Role.FOLLOWER
"""
CHECK_VOTE = "        self._observe_term(request.term)\n        own_last"
NEXT_INDEX = "dict.fromkeys(self._peers, self._log.last_index + 1)"
FOLLOW = "        previous, log = request.prev_log_index, self._log\n"
VOTE_FOR_THE_LEADER = """        if log.voted_for is None:
            log.vote(request.term, request.leader_id)
"""
ACCEPT_LEADER = "        self._observe_term(term)\n"
SAVE_AND_DISREGARD = """        self._log.vote(self.term, self._log.voted_for)
        if asyncio.get_running_loop().time() < getattr(self, "_heard", -1) + 0.3:
            return Vote(self.term, False)
"""
OWN_VOTE = "        self._log.vote(self.term + 1, self.node.id)\n"
ASK_FIRST = """        last = self._log.last_index, self._log.last_term
        for peer in self._peers:
            request = RequestVote(self.term + 1, self.node.id, *last)
            self.node.spawn(self._request_vote_from(peer, request))
"""
ASK_EACH = """        for peer in self._peers:
            self.node.spawn(self._request_vote_from(peer, request))
"""
ASK_ALL = """        self.node.spawn(self._request_votes(request))

    async def _request_votes(self, request: RequestVote) -> None:
        calls = (self.node.call(peer, request, 0.25) for peer in self._peers)
        for peer, vote in zip(self._peers, await asyncio.gather(*calls, return_exceptions=True)):
            if isinstance(vote, Vote):
                self._observe_term(vote.term)
                if vote.vote_granted and self._role is Role.CANDIDATE and self.term == request.term:
                    self._votes.add(peer)
                    self._count_votes()
"""
ENTRIES = "        entries = log.after(previous)\n"
PAUSE_ENTRIES = """        if asyncio.get_running_loop().time() < self._paused.get(peer, 0):
            entries = ()
"""
SUCCESS = "            self._record_match(peer, previous + len(entries))\n"
WAIT_WHILE_PAUSED = """            if asyncio.get_running_loop().time() < self._paused.get(peer, 0):
                await asyncio.sleep(HEARTBEAT)
"""
ON_ERROR = "        except RPCError:  # a timeout, or an error reply such as a full disk\n"
PAUSE = """        except Unavailable:
            self._paused[peer] = asyncio.get_running_loop().time() + 2.5
"""
TIMER = "        self._timer = self._start_timer()\n        # END"
APPEND_IN_MEMORY = """        self._log._entries.append(Entry(self.term, copy.deepcopy(command)))
        asyncio.get_running_loop().call_later(0.02, self._save)
"""
SAVE = """    _saved = 0

    def _save(self) -> None:
        log = self._log
        try:
            log._rewrite(log.snapshot_index, log.snapshot_term, log.snapshot, tuple(log._entries))
        except Unavailable:
            asyncio.get_running_loop().call_later(0.02, self._save)
        else:
            self._saved = log.last_index
            if self.leads:
                self._advance_commit_index()

"""
BECOME_LEADER = "        self._role = Role.LEADER\n"
ADVANCE = "            self._commit(index)\n"
ANNOUNCE = """            for peer in self._peers:
                self.node.spawn(self._send(peer, self.term))
"""
REJECT = "            return Appended(self.term, False, next_index=log.go_back(previous))\n"
DELETE_THE_CONFLICT = """            if self._commit_index < previous <= log.last_index:
                log._write(previous - 1, ())
"""
FOLLOWER_COMMIT = (
    "        self._commit(min(request.leader_commit, previous + len(request.entries)))\n"
)
COMMIT_WITHOUT_APPLYING = """        index = min(request.leader_commit, previous + len(request.entries))
        self._commit_index = max(self._commit_index, index)
"""
REPLICATE = "        while self.leads and self.term == term:\n"
WAIT_FOR_A_REPLY = "            finished, _ = await asyncio.wait([sending], timeout=HEARTBEAT)\n"
CHECK_QUORUM = """            finished, _ = await asyncio.wait([sending], timeout=0.2)
            if self.term == term:
                self._silent[peer] = not finished
                if 2 * sum(self._silent.values()) > len(self._peers):
                    self._role = Role.FOLLOWER
"""
STEP_DOWN_WITHOUT_A_QUORUM = [
    (BECOME_LEADER, BECOME_LEADER + "        self._silent: dict[str, bool] = {}\n"),
    (WAIT_FOR_A_REPLY, CHECK_QUORUM),
    ("if self.term != term:", "if self.term != term or not self.leads:"),
]


def reject_inside_the_snapshot(condition: str, hint: str) -> tuple[str, str]:
    rejection = f"        if {condition}:\n            return Appended(self.term, False, {hint})\n"
    return MISMATCH, rejection + MISMATCH


SAFE_VARIATIONS = {
    "an overlap is rejected with a hint to go forward": (
        "test_entries_overlap_a_snapshot",
        [reject_inside_the_snapshot("previous < log.snapshot_index", "log.last_index + 1")],
    ),
    "an overlap is accepted only from the start of the log": (
        "test_entries_overlap_a_snapshot",
        [reject_inside_the_snapshot("0 < previous < log.snapshot_index", "0")],
    ),
    "a leader steps down when its disk is full": (
        "test_full_disk_of_a_leader",
        [(APPEND, STEP_DOWN)],
    ),
    "a snapshot is restored after the reply": (
        "test_follower_installs",
        [
            (RESTORE, RESTORE_LATER),
            (COMMIT, RESTORE_AND_COMMIT),
            (APPLY_LOOP, APPLY_LOOP.replace("while", "while not self._restoring and")),
        ],
    ),
    "the term of a reply is saved only before the next reply": (
        "test_vote_survives",
        [
            (OBSERVE, OBSERVE_IN_MEMORY),
            (CHECK_VOTE, "        self._log.vote(self.term, self._log.voted_for)\n" + CHECK_VOTE),
        ],
    ),
    "a new leader begins by sending its whole log": (
        "test_terms_with_entries",
        [(NEXT_INDEX, NEXT_INDEX.replace("last_index", "snapshot_index"))],
    ),
    "a new leader begins by sending its snapshot": (
        "test_rules_after_a_snapshot",
        [(NEXT_INDEX, "dict.fromkeys(self._peers, 1)")],
    ),
    "a follower records its leader as its vote": (
        "test_full_disk",
        [(FOLLOW, FOLLOW + VOTE_FOR_THE_LEADER)],
    ),
    "a follower saves its state even for a candidate that it disregards": (
        "test_full_disk",
        [
            (CHECK_VOTE, SAVE_AND_DISREGARD + CHECK_VOTE),
            (
                ACCEPT_LEADER,
                ACCEPT_LEADER + "        self._heard = asyncio.get_running_loop().time()\n",
            ),
        ],
    ),
    "a candidate requests votes before it saves its own": (
        "test_full_disk",
        [(ASK_EACH, ""), (OWN_VOTE, ASK_FIRST + OWN_VOTE)],
    ),
    "a candidate waits for all replies before it reads any": (
        "test_leader_hears_of_a_later_term",
        [(ASK_EACH, ASK_ALL)],
    ),
    "a follower suggests the end of its log, and the leader limits that hint": (
        "test_gaps_are_refused",
        [
            ("log.go_back(previous)", "log.last_index + 1"),
            ("reply.next_index or previous", "min(reply.next_index or previous, previous)"),
        ],
    ),
    "a request carries at most one entry": (
        "test_few_rejections",
        [(ENTRIES, ENTRIES.replace("(previous)", "(previous)[:1]"))],
    ),
    "a follower with a full disk gets only heartbeats for a while": (
        "test_follower_without_room",
        [
            (TIMER, "        self._paused: dict[str, float] = {}\n" + TIMER),
            (ENTRIES, ENTRIES + PAUSE_ENTRIES),
            (SUCCESS, SUCCESS + WAIT_WHILE_PAUSED),
            (ON_ERROR, PAUSE + ON_ERROR),
        ],
    ),
    "a leader writes its entries while it replicates them": (
        "test_full_disk_of_a_leader",
        [
            (APPEND, APPEND_IN_MEMORY),
            (COMMIT, SAVE + COMMIT),
            ("values(), self._log.last_index]", "values(), self._saved]"),
            (BECOME_LEADER, BECOME_LEADER + "        self._saved = 0\n"),
            (FOLLOW, FOLLOW + "        log._write(log.snapshot_index, tuple(log._entries))\n"),
            (ADVANCE, ADVANCE + ANNOUNCE),
        ],
    ),
    "a follower deletes the entry that conflicts with prevLogTerm": (
        "test_full_disk",
        [(REJECT, DELETE_THE_CONFLICT + REJECT)],
    ),
    "a follower applies committed entries at its leader's next request": (
        "test_rules_after_a_snapshot",
        [
            (FOLLOWER_COMMIT, COMMIT_WITHOUT_APPLYING),
            (ACCEPT_LEADER, ACCEPT_LEADER + "        self._commit(0)\n"),
        ],
    ),
    "an election and the first heartbeat each take almost as long as allowed": (
        "test_majority_elects",
        [
            ("ELECTION_TIMEOUT = 0.3, 0.6", "ELECTION_TIMEOUT = 2.8, 2.99"),
            (REPLICATE, "        await asyncio.sleep(0.19)\n" + REPLICATE),
        ],
    ),
    "a leader without a quorum steps down during a stream of commands": (
        "test_lost_messages_are_sent_again",
        STEP_DOWN_WITHOUT_A_QUORUM,
    ),
    "a leader without a quorum steps down on a full disk": (
        "test_full_disk_at_a_snapshot",
        STEP_DOWN_WITHOUT_A_QUORUM,
    ),
}


@pytest.mark.slow_variations
@pytest.mark.parametrize("name", SAFE_VARIATIONS)
def test_a_safe_variation_passes(name: str, tmp_path: Path) -> None:
    test, changes = SAFE_VARIATIONS[name]
    edits = [Edit("raft/raft.py", old, new) for old, new in changes]
    root = apply(Mutant("raft", name, Recipe(name, [], edits)), SOLUTIONS, tmp_path / "root")
    outcome = run_on(root, suite_of("raft", optional=True)[test], host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen


@pytest.mark.slow_variations
@pytest.mark.parametrize("test", ["test_commands_do_not_wait", "test_leader_sends_a_snapshot"])
def test_a_leader_may_wait_for_each_reply_with_the_default_timeout(test, tmp_path):
    edit = Edit("raft/raft.py", "wait([sending], timeout=HEARTBEAT)", "wait([sending])")
    root = apply(Mutant("raft", "edited", Recipe("", [], [edit])), SOLUTIONS, tmp_path / "root")

    outcome = run_on(root, suite_of("raft")[test], host="inline")

    assert outcome.verdict is Verdict.PASS, outcome.seen


@pytest.mark.slow
def test_a_leader_may_lose_an_entry_that_it_has_only_sent(tmp_path: Path) -> None:
    _, changes = SAFE_VARIATIONS["a leader writes its entries while it replicates them"]
    edits = [Edit("raft/raft.py", old, new) for old, new in changes]
    root = apply(Mutant("raft", "edited", Recipe("", [], edits)), SOLUTIONS, tmp_path / "root")
    outcome = run_on(root, suite_of("raft")["test_terms_with_snapshots"], host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen


# The last edit of these mutants clears the vote, and the others add a way to leave a role.
NEW_ROLE_CHANGES = [
    mutant
    for mutant in mutants_of("raft")
    if mutant.name.startswith("vote_freed_") and len(mutant.recipe.edits) > 1
]


@pytest.mark.slow
@pytest.mark.parametrize("mutant", NEW_ROLE_CHANGES, ids=str)
def test_a_role_change_that_keeps_the_vote_passes(mutant: Mutant, tmp_path: Path) -> None:
    correct = replace(mutant, recipe=replace(mutant.recipe, edits=mutant.recipe.edits[:-1]))
    root = apply(correct, SOLUTIONS, tmp_path / "root")
    for test in mutant.recipe.caught_by:
        outcome = run_on(root, suite_of("raft", optional=True)[test], host="inline")
        assert outcome.verdict is Verdict.PASS, outcome.seen


@pytest.mark.parametrize("test", ["test_leader_hears_of_a_later_term", "test_terms_with_entries"])
def test_a_reply_with_the_old_term_is_reported_as_such(test: str, tmp_path: Path) -> None:
    root = apply(read(HERE / "raft/replies_with_the_old_term.toml"), SOLUTIONS, tmp_path / "root")
    outcome = run_on(root, suite_of("raft", optional=True)[test], host="inline")
    assert "in the reply, because a server adopts a later term" in outcome.seen


@pytest.mark.parametrize("test", ["test_log_survives", "test_no_way_back", "test_gaps_are_refused"])
def test_a_reply_with_the_old_term_fails_no_test_that_it_does_not_affect(
    test: str, tmp_path: Path
) -> None:
    root = apply(read(HERE / "raft/replies_with_the_old_term.toml"), SOLUTIONS, tmp_path / "root")
    outcome = run_on(root, suite_of("raft", optional=True)[test], host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen


def test_a_reply_with_the_old_term_hides_no_safety_failure(tmp_path: Path) -> None:
    mutant = read(HERE / "raft/heartbeats_are_not_compared.toml")
    old_term = Edit("raft/raft.py", "Appended(self.term, True)", "Appended(self.term - 1, True)")
    mutant.recipe.edits.append(old_term)
    root = apply(mutant, SOLUTIONS, tmp_path / "root")
    outcome = run_on(root, suite_of("raft")["test_gaps_are_refused"], host="inline")
    assert outcome.is_unsafe
    assert "§5.1" not in outcome.seen


def test_a_mutant_must_edit_an_alternative_solution_of_its_lab(tmp_path: Path) -> None:
    mutant = Mutant("raft", "odd", Recipe("It is odd.", [], [], design="storage_in_pieces"))
    with pytest.raises(MutantError, match="raft/odd edits storage_in_pieces, which is no solution"):
        apply(mutant, SOLUTIONS, tmp_path / "root")


@pytest.mark.slow
def test_random_faults_end_before_an_election_is_overdue(tmp_path: Path) -> None:
    # This Raft needs two rounds of prompt replies, which this seed's network denies it for a minute.
    edits = [
        Edit("raft/raft.py", "question, 2.0", "question, 0.25"),
        Edit("raft/raft.py", "uniform(SHORTEST, LONGEST)", "uniform(1, 2)"),
    ]
    patient = Mutant("raft", "edited", Recipe("", [], edits, design="raft_with_pre_votes"))
    root = apply(patient, SOLUTIONS, tmp_path / "root")
    outcome = run_on(root, suite_of("raft")["test_churn"], seed=8, host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen
