"""Scripted Raft peers: they exchange RPCs with the server under test and record its requests."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AbstractAsyncContextManager, asynccontextmanager, suppress
from functools import partial
from itertools import pairwise
from typing import Any, NamedTuple, TypeVar, Unpack

import msgspec

from autograder.cluster.client import Client
from autograder.cluster.runner.rejected import ReplyTo, last_request, last_response
from autograder.cluster.runner.violation import Facts, add_rejected
from autograder.suites.raft import requirements as req
from autograder.suites.raft.checks.invariants import ScriptedFigure3
from autograder.suites.raft.explanations.causes import find_cause
from autograder.suites.raft.harness import wire
from autograder.suites.raft.harness.exchanges import Exchange, exchanges
from autograder.suites.raft.harness.timing import (
    ARRIVAL_WINDOW,
    HEARTBEAT_INTERVAL,
    MARGIN,
    MAX_ELECTION_TIMEOUT,
    MAX_SILENCE,
    MAX_UNANSWERED_SILENCE,
    REACTION_TIME,
    REPLY_LIMIT,
    SLOW_REPLY,
)
from autograder.suites.raft.harness.wire import (
    Appended,
    AppendEntries,
    Installed,
    InstallSnapshot,
    Reply,
    Request,
    RequestVote,
    RpcBody,
    Vote,
    agreed,
)
from autograder.testkit import Cluster, Event, Member, Message, Requirement, Violation
from labs.node import NotSupported, RPCError

BodyT = TypeVar("BodyT", bound=RpcBody)

_REPLY_TYPES: dict[type[RpcBody], type[RpcBody]] = {
    RequestVote: Vote,
    AppendEntries: Appended,
    InstallSnapshot: Installed,
}
# The requirement that a server misses if it sends no request of a type.
SENDS: dict[type[RpcBody], Requirement] = {
    RequestVote: req.STARTS_ELECTION,
    AppendEntries: req.WINS,
    InstallSnapshot: req.SENDS_SNAPSHOT,
}


class ReceivedRequest(NamedTuple):
    """A request from the server, with the time at which it reached the peer."""

    now: float
    peer: str
    body: Request
    msg_id: int | None


Responder = Callable[[ReceivedRequest], Reply | RPCError | None]


def silence(asked: ReceivedRequest) -> None:
    """Send no reply."""


def agree(asked: ReceivedRequest) -> Reply:
    """Accept every request."""
    match asked.body:
        case RequestVote(term=term):
            return Vote(term, True)
        case AppendEntries(term=term):
            return Appended(term, True)
        case InstallSnapshot(term=term):
            return Installed(term)


def refuse(asked: ReceivedRequest, term: int) -> Reply:
    """Reject a request as a peer in a later term does."""
    match asked.body:
        case RequestVote():
            return Vote(term, False)
        case AppendEntries():
            return Appended(term, False)
        case InstallSnapshot():
            return Installed(term)


def _any_request(body: Any) -> bool:
    return True


class ScriptedPeers:
    """The peers `n2`, `n3`, ... of the server `n1`.

    The run fails as soon as the server acts as the leader of a term that it has not won, or violates
    an invariant of Figure 3.

    Attributes:
        responder: A function that returns a peer's reply to a request, or None for no reply.
        received: The server's requests so far.
    """

    def __init__(self, cluster: Cluster, number: int) -> None:
        self.cluster = cluster
        self.peers = [f"n{n}" for n in range(2, number + 1)]
        self.majority = number // 2 + 1
        self.responder: Responder = silence
        self.received: list[ReceivedRequest] = []
        self.server: Member
        self._term = 0  # the highest term in any message
        self._replied_in = 0  # the highest term in the server's replies
        self._voters: dict[int, set[str]] = {}  # the peers that voted for the server, by term
        self._clients = {peer: Client(cluster, peer) for peer in self.peers}
        self.invariants = ScriptedFigure3(cluster, "n1", self.peers)
        cluster.trace.diagnoses.append(partial(find_cause, cluster))
        for peer in self.peers:
            cluster.attach(peer, self._on_message)
            cluster.trace.names[peer] = "scripted peer"

    # ---- replying to the server ------------------------------------------------------------------

    def _on_message(self, message: Message) -> None:
        if message.in_reply_to is not None:
            self._clients[message.dest].receive(message)
            return
        body = wire.read(message)
        if isinstance(body, Request):
            try:
                self._receive(ReceivedRequest(self.cluster.now, message.dest, body, message.msg_id))
            except AssertionError as failure:
                self.cluster.engine.fail(add_rejected(failure, message))
            self.cluster.notify()
        elif message.msg_id is not None:  # a message that the student's design has added
            error = NotSupported(f"{message.dest} has no handler for {message.type!r}")
            self._send_error(message.dest, message.msg_id, error)

    def _receive(self, request: ReceivedRequest) -> None:
        term = request.body.term
        self._term = max(self._term, term)
        self.received.append(request)
        voters = sorted({"n1", *self._voters.get(term, ())})
        if not isinstance(request.body, RequestVote) and len(voters) < self.majority:
            raise req.LEADS_BY_MAJORITY.broken(
                f"n1 sent {type(request.body).__name__} as the leader of term {term} with at most "
                f"{len(voters)} of {len(self.peers) + 1} votes ({', '.join(voters)}); a leader needs "
                f"{self.majority}",
                involved=voters,
                details={"led": term, "voted_in": term},
            )
        self.respond(request)

    def respond(self, request: ReceivedRequest) -> None:
        """Send the reply or the error that `responder` returns for a request, if it returns one."""
        answer = self.responder(request)
        if isinstance(answer, RPCError):
            self.cluster.injected(f"{request.peer} replies with an error: {answer}")
            self._send_error(request.peer, request.msg_id, answer)
        elif answer is not None:
            self.reply(request, answer)

    def reply(self, asked: ReceivedRequest, answer: Reply) -> None:
        """Send a peer's reply to a request, however long ago the request arrived."""
        self._term = max(self._term, answer.term)
        if isinstance(answer, Vote) and answer.vote_granted:
            self._voters.setdefault(answer.term, set()).add(asked.peer)
        self._send(asked.peer, {**as_dict(answer), "in_reply_to": asked.msg_id})

    def reply_slowly(self, asked: ReceivedRequest, answer: Reply) -> None:
        """Send a peer's reply almost as late as the handout allows."""
        self.cluster.injected(f"a reply from {asked.peer} is delayed by {SLOW_REPLY:g} s")
        asyncio.get_running_loop().call_later(SLOW_REPLY, self.reply, asked, answer)

    def _send_error(self, peer: str, msg_id: int | None, error: RPCError) -> None:
        body = {"type": "error", "code": error.code, "text": str(error)}
        self._send(peer, {**body, "in_reply_to": msg_id})

    def _send(self, peer: str, body: dict[str, Any]) -> None:
        line = msgspec.json.encode({"src": peer, "dest": self.server.id, "body": body})
        self.cluster.network.send(self.cluster.engine.now, peer, msgspec.Raw(line))

    # ---- sending requests to the server ----------------------------------------------------------

    def next_term(self) -> int:
        """Return a new term that is higher than the server's, even if it starts an election now.

        The term is a multiple of ten.
        """
        self._term = (self._term + 14) // 10 * 10
        return self._term

    async def ask(self, peer: str, request: Request, timeout: float = REPLY_LIMIT) -> Any:
        """Send a request from a peer, and return the server's reply."""
        self._term = max(self._term, request.term)
        call = self._clients[peer].call(self.server.id, as_dict(request), timeout)
        with req.REPLIES.checking(involved=[peer]):
            reply: Any = msgspec.convert(await call, _REPLY_TYPES[type(request)])
        self._replied_in = max(self._replied_in, reply.term)
        return reply

    async def together(self, *sends: Awaitable[Any]) -> list[Any]:
        """Run `sends` so that their messages reach the server at once, in order, and return the results."""
        with self.cluster.network.hold(lambda message: message.dest == self.server.id) as hold:
            results = asyncio.gather(*sends)
            await asyncio.sleep(0)
        hold.release()
        return await results

    @asynccontextmanager
    async def repeating(self, peer: str, request: Request) -> AsyncIterator[None]:
        """Send a request from a peer at the heartbeat interval while the block runs."""

        async def repeat() -> None:
            while True:
                with suppress(RPCError):
                    await self.ask(peer, request, HEARTBEAT_INTERVAL)
                await asyncio.sleep(HEARTBEAT_INTERVAL)

        task = asyncio.create_task(repeat())
        try:
            yield
        finally:
            task.cancel()

    def leading(
        self, peer: str, term: int, after: tuple[int, int] = (0, 0), commit: int = 0
    ) -> AbstractAsyncContextManager[None]:
        """Send heartbeats from a peer while the block runs."""
        return self.repeating(peer, AppendEntries(term, peer, *after, (), commit))

    # ---- waiting for the server's requests -------------------------------------------------------

    async def next(
        self,
        type: type[BodyT],
        timeout: float = MAX_ELECTION_TIMEOUT,
        fits: Callable[[BodyT], bool] = _any_request,
        since: int | None = None,
        what: str = "",
        unmet: Requirement | None = None,
        **facts: Unpack[Facts],
    ) -> BodyT:
        """Wait for a request of this type that satisfies `fits`, and return it.

        Args:
            type: The class of the request.
            timeout: The time limit in seconds.
            fits: A further condition on the request.
            since: The position in `received` from which to search. By default, only new requests count.
            what: The failure message, as for `until`.
            unmet: The requirement that a failure cites, by default the one in `SENDS`.
            facts: Further fields of the failure.
        """
        first = len(self.received) if since is None else since
        matches: list[BodyT] = []

        def has_match() -> bool:
            nonlocal first
            bodies = [request.body for request in self.received[first:]]
            first += len(bodies)
            matches.extend(body for body in bodies if isinstance(body, type) and fits(body))
            return bool(matches)

        await self.until(
            has_match, timeout, what or f"n1 sent no {type.__name__}", unmet or SENDS[type], **facts
        )
        return matches[0]

    async def until(
        self,
        holds: Callable[[], bool],
        timeout: float,
        what: str | Callable[[], str],
        unmet: Requirement = req.ACTS_IN_TIME,
        **facts: Unpack[Facts],
    ) -> None:
        """Wait for a condition on the server's requests or its state machine.

        `what` describes the failure, such as "n1 sent no snapshot". The time limit is added to it.
        """

        def failure(within: str) -> Violation:
            return unmet.broken(f"{what if isinstance(what, str) else what()} {within}", **facts)

        await self.wait(holds, timeout, failure)

    async def wait(
        self, holds: Callable[[], bool], timeout: float, failure: Callable[[str], Violation]
    ) -> None:
        """Wait for a condition, or raise the result of a call such as `failure("within 2 s")`."""
        try:
            await self.cluster.until(holds, timeout + MARGIN)
        except AssertionError:
            raise failure(f"within {timeout:g} s") from None
        await asyncio.sleep(ARRIVAL_WINDOW)

    def sending(self, body: RpcBody) -> Event | None:
        """Return the event in which the server last sent this request or reply."""
        return self._last_event("send", body)

    def arrival(self, body: RpcBody) -> Event | None:
        """Return the event in which the server last received this request or reply."""
        return self._last_event("deliver", body)

    @property
    def last_response(self) -> ReplyTo | None:
        """The server's reply to the last request that reached it, or that request if it sent none."""
        return last_response(self.cluster, self.server.id)

    @property
    def last_input(self) -> Event | None:
        """The arrival of the last request that reached the server."""
        return last_request(self.cluster, self.server.id)

    def _last_event(self, kind: str, body: RpcBody) -> Event | None:
        events = reversed(self.cluster.trace.events)
        own = (event for event in events if (event.kind, event.node) == (kind, self.server.id))
        return next((e for e in own if e.message and wire.read(e.message) == body), None)

    def election(self, after_term: int, since: int = 0) -> Exchange | None:
        """Return the first `RequestVote` of a later term in `received[since:]`, if there is one."""
        for request in self.requests(RequestVote, since):
            if request.body.term > after_term:
                return next(e for e in exchanges(self.cluster) if e.request == request.body)
        return None

    def requests(self, type: type[RpcBody], since: int = 0) -> list[ReceivedRequest]:
        """Return the requests of this type in `received[since:]`."""
        return [request for request in self.received[since:] if isinstance(request.body, type)]

    def _longest_gap(self, peer: str, began: float) -> tuple[float, float]:
        """Return the length and the start of a peer's longest gap since a time."""
        led = (r for r in self.received if r.now >= began and not isinstance(r.body, RequestVote))
        times = [began, *(each.now for each in led if each.peer == peer), self.cluster.now]
        return max((later - earlier, earlier) for earlier, later in pairwise(times))

    def must_keep_contact(
        self,
        began: float,
        *peers: str,
        limit: float = MAX_SILENCE,
        unanswered_limit: float = MAX_UNANSWERED_SILENCE,
        unmet: Requirement = req.KEEPS_CONTACT,
    ) -> None:
        """Check that the leader has sent these peers, or all, a message often enough since a time.

        After a request to which the peer did not reply, `unanswered_limit` replaces `limit`.
        """
        for peer in peers or self.peers:
            longest, start = self._longest_gap(peer, began)
            if longest < limit + REACTION_TIME:
                continue
            calls = exchanges(self.cluster, "n1", peer)
            last = [each for each in calls if each.sent <= start * 1e6][-1:]
            allowed = unanswered_limit if last and not last[0].replied else limit
            if longest >= allowed + REACTION_TIME:
                raise unmet.broken(
                    f"n1 was elected, and then sent {peer} no heartbeat for {longest:.3f} s; expected a "
                    f"message every {allowed:g} s"
                    + "".join(f"\nBefore that pause, {peer} {each}." for each in last),
                    involved=[peer],
                    moment=next((each.returned or each.sent for each in last), None),
                )


async def attempt(asking: Awaitable[object]) -> bool:
    """Await a request that may fail, and return whether the server granted or accepted it."""
    try:
        answer = await asking
    except RPCError:
        return False
    return agreed(answer)


def as_dict(body: RpcBody) -> dict[str, Any]:
    """Convert a message body to its JSON form."""
    result: dict[str, Any] = msgspec.to_builtins(body)
    return result
