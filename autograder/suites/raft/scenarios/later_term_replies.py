"""Scenarios in which one reply has a later term, which must make the server a follower (§5.1).

There is one scenario for each request that can get such a reply. Each ends by checking that the server's
election timer runs.
"""

from __future__ import annotations

import asyncio
from dataclasses import dataclass

from autograder.suites.raft import requirements as req
from autograder.suites.raft.harness.fakes import Peer
from autograder.suites.raft.harness.one_server import Harness
from autograder.suites.raft.harness.scripted_peers import SENDS, ReceivedRequest, Responder, refuse
from autograder.suites.raft.harness.timing import MAX_ELECTION_TIMEOUT, REACTION_TIME
from autograder.suites.raft.harness.wire import (
    AppendEntries,
    InstallSnapshot,
    Reply,
    Request,
    RequestVote,
    Vote,
)
from autograder.suites.raft.scenarios.term_rules import must_step_down
from labs.node import RPCError


async def to_vote_request(harness: Harness) -> None:
    """Check that a candidate steps down, and is then free to vote in the later term."""
    old = await harness.extend()
    peers = _Peers(harness, old, harness.follow(), RequestVote)
    harness.responder = peers.answer
    term, event = await peers.must_depose()
    # Only a candidate is tested for this, because a recent leader may disregard candidates (§6).
    vote = await harness.vote("n3", term, (harness.log.last[0] + 9, term - 1))
    if not vote.vote_granted and vote.term <= term:
        raise req.GRANTS_VOTE.broken(
            f"{event}; then n1 replied {vote} to the first candidate of that term; expected it to "
            "grant the vote",
            involved=["n3"],
            rejected=harness.sending(vote),
        )
    await harness.must_start_election_after(term, event)


async def to_heartbeat(harness: Harness) -> None:
    """Check that a leader steps down, after it has led until its last election timer has expired."""
    old = await harness.extend()
    peers = _Peers(harness, old, harness.follow(), AppendEntries)
    await peers.elect_and_follow(seconds=MAX_ELECTION_TIMEOUT)
    term, event = await peers.must_depose()
    await harness.must_start_election_after(term, event)


async def to_new_entry(harness: Harness, command: str) -> None:
    """Check that a leader steps down if only the request with a new command gets the later term."""
    old = await harness.extend()
    peers = _Peers(harness, old, harness.follow(), AppendEntries, command)
    await peers.elect_and_follow(seconds=REACTION_TIME)
    await harness.must_submit(command)
    term, event = await peers.must_depose()
    await harness.must_start_election_after(term, event)


async def to_heartbeat_before_restart(harness: Harness) -> None:
    """Check that a leader steps down, and still has the later term after a restart."""
    old = await harness.extend()
    acknowledged, _ = harness.log.last
    peers = _Peers(harness, old, harness.follow(), AppendEntries)
    await peers.elect_and_follow(seconds=REACTION_TIME)
    term, event = await peers.must_depose()
    await _must_keep_term_in_restart(harness, term, event, acknowledged)
    await harness.must_start_election_after(term, event)


async def to_snapshot_before_restart(harness: Harness) -> None:
    """Check that a leader with a snapshot steps down, and still has the later term after a restart."""
    old = await harness.extend()
    acknowledged, _ = harness.log.last
    peers = _Peers(harness, old, harness.follow(n3=Peer()), InstallSnapshot)  # n3's log is empty
    await harness.elect(peers.answer)
    term, event = await peers.must_depose()
    await _must_keep_term_in_restart(harness, term, event, acknowledged)
    await harness.must_start_election_after(term, event)


@dataclass
class _Peers:
    """Correct followers, of which n3 rejects one request with a later term.

    Attributes:
        harness: The server under test.
        old_term: The server's term at the start. Only a request of a later term is rejected.
        follow: The replies of correct followers.
        kind: The type of the request to reject.
        command: If given, only a request that carries this command is rejected.
        rejection: The reply with the later term, once n3 has sent it.
    """

    harness: Harness
    old_term: int
    follow: Responder
    kind: type[Request]
    command: str = ""
    rejection: Reply | None = None

    def answer(self, request: ReceivedRequest) -> Reply | RPCError | None:
        """Reply as followers until n3 has sent its rejection, but never grant a vote."""
        body = request.body
        if request.peer == "n3" and self.rejection is None and self._is_chosen(body):
            self.rejection = refuse(request, self.harness.next_term())
            return self.rejection
        # a candidate may wait for all replies before it reads any
        if isinstance(body, RequestVote):
            return Vote(body.term, False)
        return self.follow(request) if self.rejection is None else None

    def _is_chosen(self, body: Request) -> bool:
        entries = body.entries if isinstance(body, AppendEntries) else ()
        has_command = not self.command or self.command in [entry.command for entry in entries]
        return isinstance(body, self.kind) and body.term > self.old_term and has_command

    async def elect_and_follow(self, seconds: float) -> None:
        """Let the server lead undisturbed for `seconds`, after which n3 may reject a request."""
        await self.harness.elect(self.follow)
        await asyncio.sleep(seconds)
        self.harness.responder = self.answer

    async def must_depose(self) -> tuple[int, str]:
        """Wait for n3's rejection, and check that the server steps down.

        Returns:
            The later term, and a description of the rejection for failure messages.
        """
        harness, name = self.harness, self.kind.__name__
        awaited = f"{name} with the submitted command {self.command!r}" if self.command else name
        await harness.until(
            lambda: self.rejection is not None,
            MAX_ELECTION_TIMEOUT,
            f"n1 sent n3 no {awaited}",
            unmet=req.COMMITS if self.command else SENDS[self.kind],
            involved=["n3"],
        )
        assert self.rejection is not None
        harness.stop_following()
        await asyncio.sleep(REACTION_TIME)
        term, event = self.rejection.term, f"n3 replied {self.rejection} to n1's {name}"
        await must_step_down(harness, term, event, self.rejection)
        return term, event


async def _must_keep_term_in_restart(
    harness: Harness, term: int, event: str, acknowledged: int
) -> None:
    """Check that a term survives a restart. The server has acknowledged the index `acknowledged`."""
    await harness.vote("n3", term - 1)  # a term must be saved only once a reply depends on it
    await harness.restart()
    await must_step_down(harness, term, f"{event}, and n1 was restarted")
    kept, _ = await harness.last_entry()  # a leader may send an entry before it saves it
    harness.log = harness.log.prefix(max(kept, acknowledged))
