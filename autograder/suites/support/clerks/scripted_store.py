"""Fake servers that give each attempt of a clerk a scripted fate, and hold the clerk to its contract."""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Sequence
from typing import Any, NamedTuple

from autograder.base.wording import format_call
from autograder.suites.support.clerks.contract import (
    Attempt,
    Breach,
    ClerkCall,
    ClerkContract,
    breaches,
)
from autograder.suites.support.operations.endpoints import error_body, send_reply
from autograder.suites.support.operations.pending import operation_name
from autograder.suites.support.operations.requests import (
    OK,
    OLD_REQUEST,
    TIMEOUT,
    Outcome,
    describe,
    is_result,
)
from autograder.suites.support.stores.store_models import Command, VersionedModel
from autograder.testkit import Cluster, Event, Message, Session, Violation
from labs.node import MalformedRequest, RPCError

_SLACK = 0.1  # seconds that a clerk may need to send a retry
# A clerk is in a livelock after this many replies without a fault or the end of a call.
_MAX_RESULTS, _MAX_REFUSALS = 20, 1_000


class Fate(NamedTuple):
    """The treatment of one attempt.

    Attributes:
        text: A noun phrase for the script, or "" if there is no fault.
        executes: The delays after which the request is executed, once for each copy.
        replies: The further delays after which the reply is sent, once for each copy. Without
            any, the reply is sent and lost.
        error: An error code that replaces the reply.
    """

    text: str = ""
    executes: tuple[float, ...] = (0.0,)
    replies: tuple[float, ...] = (0.0,)
    error: int | None = None


class ScriptedStore:
    """Servers with one store. Without a scripted fate, the leader replies and the others refuse.

    Requests are matched to calls by their content, because a clerk may send them from any task.

    Attributes:
        pending: The calls in progress, with the fates of their next attempts.
        requests: The number of requests so far.
        resumed: The time at which the test last resumed a paused clerk.
    """

    def __init__(self, cluster: Cluster, contract: ClerkContract, servers: Sequence[str]) -> None:
        self.cluster, self.contract, self.servers = cluster, contract, servers
        self.leader = servers[0]
        self.model = contract.store(unusual_inputs=contract.unusual_inputs)
        self.pending: dict[ClerkCall, deque[Fate]] = {}
        self.requests = 0
        self.resumed = 0.0
        self._calls: list[ClerkCall] = []
        self._calls_by_key: dict[str, list[ClerkCall]] = {}
        self._attempts: dict[tuple[str, int | None], tuple[Attempt, Fate]] = {}
        self._ids: set[tuple[str, int]] = set()
        self._table: dict[str, tuple[int, Outcome]] = {}
        self._violation: Violation | None = None
        self._note_progress()

    def start(self, clerk: Session, command: Command, fates: Sequence[Fate]) -> asyncio.Task[None]:
        """Start an operation whose first attempts have these fates. The task checks its outcome."""
        return asyncio.create_task(self._run(clerk, command, fates))

    async def _run(self, clerk: Session, command: Command, fates: Sequence[Fate]) -> None:
        equal = self._equal_calls(clerk.member.id, command)
        twins = [each for each in equal if each in self.pending or each.is_canceled]
        index, possible = len(self.cluster.history), [self.model.outcome(command)]
        call = ClerkCall(clerk, command, index, possible, twins, frozenset(self._ids))
        for twin in twins:
            twin.twins.append(call)
        self._calls.append(call)
        self._calls_by_key.setdefault(command[1], []).append(call)
        self.pending[call] = deque(fates)
        self._note_progress()
        read = tuple[str, int] if isinstance(self.model, VersionedModel) else str
        try:
            result = await clerk.invoke(*command, type=None if command[0] == "put" else read)
            outcome = OK if result is None else result
        except RPCError as error:
            outcome = error.code or TIMEOUT
        call.outcome = outcome
        self._note_progress()
        del self.pending[call]
        for breach, expected in breaches(self.contract, call):
            self.report(breach, f"{_ending(outcome, call.is_canceled)}; expected {expected}", call)

    async def finish(self, *tasks: asyncio.Task[None]) -> None:
        """Wait for operations, and raise any breach that has been reported.

        One of the operations must end or meet a fault every `patience` seconds.
        """
        patience = self.contract.patience
        while waiting := [task for task in tasks if not task.done()]:
            left = max(self._progress, self.resumed) + patience - self.cluster.now
            if left <= 0 and self.pending:
                call = next(iter(self.pending))
                problem = f"was still waiting after {patience:g} s without a fault"
                raise self._failure(Breach.OVERDUE, f"{problem}; expected it to end", call)
            await asyncio.wait(waiting, timeout=max(left, _SLACK), return_when="FIRST_EXCEPTION")
            for task in filter(asyncio.Task.done, waiting):
                task.result()
        await asyncio.gather(*tasks)
        if self._violation:  # or the walk would log its next step before the run ends
            raise self._violation

    def execute(self, command: Command) -> Outcome:
        """Execute a command, which may be that of a client outside the test."""
        outcome = self.model.execute(command)
        for call in self.pending:
            if call.command[1] == command[1]:
                call.possible.append(self.model.outcome(call.command))
        return outcome

    def report(self, breach: Breach, predicate: str, call: ClerkCall | None = None) -> None:
        """End the run, unless the contract tolerates the breach. The default call is the latest."""
        if breach in self.contract.requirements:
            call = call or self._calls[-1]
            self._violation = self._violation or self._failure(breach, predicate, call)
            self.cluster.engine.fail(self._violation)

    def _failure(self, breach: Breach, predicate: str, call: ClerkCall) -> Violation:
        operation, clerk = self.cluster.history[call.index], call.clerk.id
        sentence = f"{operation_name(clerk, *call.command)} {predicate}\n{call.describe_attempts()}"
        return self.contract.requirements[breach].broken(
            sentence, [operation], at_fault=clerk, moment=operation.returned
        )

    def _note_progress(self) -> None:
        self._progress, self._results, self._refusals = self.cluster.now, 0, 0

    def _equal_calls(self, process: str, command: Command) -> list[ClerkCall]:
        calls = self._calls_by_key.get(str(command[1]), ())  # a wrong clerk may send any key
        return [c for c in calls if c.command == command and c.clerk.member.id == process]

    # ---- the clerk's end of the network ----------------------------------------------------------

    def watch(self, event: Event) -> None:
        """Record a request that a clerk sends, or a reply that it receives."""
        if (message := event.message) is None:
            return
        if event.kind == "send" and message.dest in self.servers:
            self._on_send(message, event.now / 1e6)
        elif event.kind == "deliver" and message.src in self.servers:
            attempt, _ = self._attempts.get((message.dest, message.in_reply_to), (None, None))
            if attempt and attempt.reply is None:
                attempt.reply, attempt.received = _outcome_of(message.body), event.now / 1e6

    def drop(self, message: Message) -> bool:
        """Record the loss of a message if its attempt's fate is to lose it, and return whether it is."""
        if message.src in self.servers:
            _, fate = self._attempts.get((message.dest, message.in_reply_to), (None, Fate()))
            is_lost = not fate.replies
        else:
            _, fate = self._attempts.get((message.src, message.msg_id), (None, Fate()))
            is_lost = not fate.executes and fate.error is None
        if is_lost:
            self.cluster.trace.add(self.cluster.engine.now, "drop", message.dest, message, "lost")
        return is_lost

    def _on_send(self, message: Message, now: float) -> None:
        body, is_get = message.body, message.type == "get"
        command = tuple(body.get(name) for name in self.model.fields[: 2 if is_get else None])
        equal = self._equal_calls(message.src, command)
        self.requests += 1
        origin = next((each for each in self.pending if each.index == message.operation), None)
        if origin:
            origin.sent.append(command)
        if not (equal or (is_get and isinstance(command[1], str))):
            if self._calls:
                problem = f"sent {format_call(*command)}; expected the caller's arguments"
                self.report(Breach.CHANGED_REQUEST, problem, origin)
            return
        attempt, fate = Attempt(command, now), Fate()
        if self.contract.deduplicates and not is_get and isinstance(body.get("number"), int):
            attempt.id = str(body.get("client")), body["number"]
            self._ids.add(attempt.id)
        if calls := [call for call in equal if call in self.pending]:
            sender = origin if origin and origin in calls else calls[0]
            for call in calls:
                call.attempts.append(attempt)
            is_lookup = (
                is_get and origin and origin not in calls and origin.command[1] == command[1]
            )
            if self.pending[sender] and not is_lookup:
                fate = self.pending[sender].popleft()
                self._note_progress()
        self._attempts[message.src, message.msg_id] = attempt, fate
        self.cluster.notify()

    # ---- the servers' end ------------------------------------------------------------------------

    def receive(self, message: Message) -> None:
        """Treat a request as its fate specifies."""
        if (message.src, message.msg_id) not in self._attempts:
            self._reply(message, MalformedRequest.code, Fate())
            return
        attempt, fate = self._attempts[message.src, message.msg_id]
        if not fate.text:
            if message.dest != self.leader:
                fate = Fate(executes=(), error=self.contract.refusal)
            self._check_livelock(fate)
        elif fate.executes and fate.error is None:
            self.leader = message.dest
        if fate.error is not None:
            self._reply(message, fate.error, fate)
        for delay in fate.executes:
            asyncio.get_running_loop().call_later(delay, self._serve, message, attempt, fate)

    def _check_livelock(self, fate: Fate) -> None:
        self._results += fate.error is None
        self._refusals += fate.error is not None
        calls = len(self.pending)
        if calls and (self._results > _MAX_RESULTS * calls or self._refusals > _MAX_REFUSALS):
            problem = f"was still waiting after {self._results + self._refusals} more requests"
            busiest = max(self.pending, key=lambda call: len(call.attempts))
            self.report(Breach.OVERDUE, f"{problem} without a fault; expected it to end", busiest)

    def _serve(self, message: Message, attempt: Attempt, fate: Fate) -> None:
        client, number = attempt.id or ("", 0)
        if attempt.id and client in self._table and number <= self._table[client][0]:
            outcome = self._table[client][1] if number == self._table[client][0] else OLD_REQUEST
        else:
            outcome = attempt.executed = self.execute(attempt.command)
            if attempt.id:
                self._table[client] = number, outcome
        if fate.error is None:
            self._reply(message, outcome, fate)

    def _reply(self, message: Message, outcome: Outcome, fate: Fate) -> None:
        for delay in fate.replies or (0.0,):
            send_reply(self.cluster, message, _body_of(message.type, outcome), delay)


def _body_of(name: str, outcome: Outcome) -> dict[str, Any]:
    """Return the reply to a request. A reused number may pair it with another type's outcome."""
    if isinstance(outcome, int) and outcome != OK:
        return error_body(outcome, "from the scripted server")
    if isinstance(outcome, tuple):
        return {"type": "get_ok", "value": outcome[0], "version": outcome[1]}
    fields = {"get": {"value": outcome}, "append": {"old": outcome or ""}}
    return {"type": f"{name}_ok", **fields.get(name, {})}


def _outcome_of(body: dict[str, Any]) -> Outcome:
    if "version" in body:
        return body["value"], body["version"]
    return next((body[name] for name in ("code", "value", "old") if name in body), OK)


def _ending(outcome: Outcome, is_canceled: bool) -> str:
    if is_canceled and not is_result(outcome):
        return "was canceled"
    if outcome == OK:
        return "returned normally"
    return f"{'raised' if isinstance(outcome, int) else 'returned'} {describe(outcome)}"
