"""The coordinator: it collects votes, logs one decision for each transaction and delivers it."""

# BEGIN SOLUTION
import asyncio
import contextlib
import dataclasses
import enum
import json

# END SOLUTION
from collections.abc import Callable
from typing import Any

from labs.node import CallTimeout, Node, RPCError, handler
from replicated.state import StateMachine
from shards.parts import Ask, Log
from twopc.config import Config
from twopc.messages import Abort, Commit, Prepare, Transact, TransactOk

# BEGIN SOLUTION
_RECOVERY_INTERVAL = 1.0  # seconds; no shorter than the time that a vote may take


class _Decision(enum.Enum):
    """A transaction's decision. Log commands and snapshots store the values."""

    PENDING = None
    COMMIT = True
    ABORT = False


@dataclasses.dataclass
class _Transaction:
    """An open transaction: it is undecided, or some group may not have the decision yet."""

    client: str
    number: int
    groups: list[str]
    decision: _Decision = _Decision.PENDING

    def encode(self) -> dict[str, Any]:
        """Convert the record to a JSON value for a snapshot."""
        return {
            "client": self.client,
            "number": self.number,
            "groups": self.groups,
            "commit": self.decision.value,
        }

    @classmethod
    def decode(cls, saved: dict[str, Any]) -> "_Transaction":
        """Rebuild a record from a value that `encode` returned."""
        return cls(saved["client"], saved["number"], saved["groups"], _Decision(saved["commit"]))


@dataclasses.dataclass(frozen=True)
class _Outcome:
    """A deduplication table entry: the number and decision of a client's latest transaction."""

    number: int
    decision: _Decision


# END SOLUTION
class Decisions:
    """A `StateMachine` that holds the coordinator's state, which survives crashes and failovers."""

    def __init__(self) -> None:
        # BEGIN SOLUTION
        # The groups need a decision until they acknowledge it, and the client until it begins its
        # next transaction. Either may happen first, so each need has its own table.
        self._open: dict[str, _Transaction] = {}  # by "client/number"
        self._last: dict[str, _Outcome] = {}  # by client
        # END SOLUTION

    def do(self, command: Any) -> Any:
        """Execute a command, and return its result."""
        # BEGIN SOLUTION: Two tasks may propose different decisions. Which one counts?
        match command:
            case ["begin", client, number, groups]:
                return self._begin(client, number, groups)
            case ["decide", client, number, proposal]:
                return self._decide(client, number, _Decision(proposal))
            case ["end", client, number]:
                return self._end(client, number)
            case ["list"]:
                return self._list()
            case _:
                raise ValueError(f"unknown command: {command!r:.80}")
        # END SOLUTION

    # BEGIN SOLUTION
    def _begin(self, client: str, number: int, groups: list[str]) -> _Decision:
        """Open a transaction if it is new, and return its decision."""
        last = self._last.get(client)
        # A duplicate must not reopen its transaction, or a second vote could decide differently.
        if last is None or number > last.number:
            self._last[client] = _Outcome(number, _Decision.PENDING)
            self._open[f"{client}/{number}"] = _Transaction(client, number, groups)
            return _Decision.PENDING
        if number < last.number:  # the client has moved on, so it ignores this reply
            return _Decision.ABORT
        return last.decision

    def _decide(self, client: str, number: int, proposal: _Decision) -> tuple[_Decision, list[str]]:
        """Record a decision unless there is one. Return the decision and the groups that need it.

        A clerk waits for each outcome, so an undecided transaction is always its client's latest.
        """
        record = self._open.get(f"{client}/{number}")
        if record is None:  # every group has acknowledged the decision
            # If the client has moved on, this is its later outcome, but no one waits for the reply.
            return self._last[client].decision, []
        # The first proposal in the log is final, because a group may already have acted on it.
        if record.decision is _Decision.PENDING:
            record.decision = proposal
            self._last[client] = _Outcome(number, proposal)
        return record.decision, record.groups

    def _end(self, client: str, number: int) -> None:
        """Close a transaction whose decision every group has acknowledged."""
        self._open.pop(f"{client}/{number}", None)

    def _list(self) -> list[tuple[str, int]]:
        """Return the IDs of the open transactions."""
        return [(record.client, record.number) for record in self._open.values()]

    # END SOLUTION
    def snapshot(self) -> str:
        """Serialize the whole state to a string."""
        # BEGIN SOLUTION
        records = {name: record.encode() for name, record in self._open.items()}
        outcomes = {
            client: [last.number, last.decision.value] for client, last in self._last.items()
        }
        return json.dumps([records, outcomes])
        # END SOLUTION

    def restore(self, snapshot: str) -> None:
        """Replace the whole state with the contents of a snapshot."""
        # BEGIN SOLUTION
        records, outcomes = json.loads(snapshot)
        self._open = {name: _Transaction.decode(saved) for name, saved in records.items()}
        self._last = {
            client: _Outcome(number, _Decision(value))
            for client, (number, value) in outcomes.items()
        }
        # END SOLUTION


class Coordinator(Node):
    """One server of the coordinator, which is a replica group of one server or of several."""

    def __init__(
        self, log: Callable[[Node, StateMachine], Log], ask: Callable[[Node], Ask], config: Config
    ) -> None:
        self._decisions = Decisions()
        self._log = log(self, self._decisions)
        self._ask = ask(self)
        self._config = config
        # BEGIN SOLUTION
        # The IDs of the transactions that have a `_deliver` task on this server.
        self._delivering: set[tuple[str, int]] = set()
        # END SOLUTION

    @handler
    async def transact(self, request: Transact) -> TransactOk:
        """Run two-phase commit for a transaction, and return its outcome."""
        # BEGIN SOLUTION: If this server crashes after any line, what does the next leader know?
        client, number = request.client, request.number
        groups = sorted({self._config.group_of(key) for key in [*request.checks, *request.writes]})
        # Log the groups before any of them takes a lock, so that recovery can release every lock.
        decision = await self._log.submit(["begin", client, number, groups])
        if decision is _Decision.PENDING:
            votes = await asyncio.gather(*(self._vote(group, request) for group in groups))
            proposal = _Decision.COMMIT if all(votes) else _Decision.ABORT
            decision = await self._decide(client, number, proposal)
        return TransactOk(committed=decision is _Decision.COMMIT)
        # END SOLUTION

    async def main(self) -> None:
        """Finish the transactions that a crash or an earlier leader has left open. Never return."""
        # BEGIN SOLUTION: Until step 3, `await super().main()` is enough.
        before: set[tuple[str, int]] = set()
        while True:
            await asyncio.sleep(_RECOVERY_INTERVAL)
            with contextlib.suppress(RPCError):  # this server is not the leader
                unfinished = await self._log.submit(["list"])
                # A transaction that was already open at the last sweep has had time for its votes.
                overdue = [each for each in unfinished if each in before]
                before = set(unfinished)
                # Its handler may have crashed, and its groups hold their locks until they get a
                # decision. Proposing an abort is always safe: no commit is revealed before it is
                # logged, and a logged commit wins over this proposal and is delivered instead.
                for client, number in overdue:
                    await self._decide(client, number, _Decision.ABORT)
        # END SOLUTION

    # BEGIN SOLUTION
    async def _vote(self, group: str, request: Transact) -> bool:
        """Return whether a group votes yes. A missing vote could be a no, so it counts as one."""
        checks = self._config.share(group, request.checks)
        writes = self._config.share(group, request.writes)
        prepare = Prepare(request.client, request.number, checks, writes)
        try:
            return (await self._ask(self._config.groups[group], prepare)).yes
        except CallTimeout:
            return False

    async def _decide(self, client: str, number: int, proposal: _Decision) -> _Decision:
        """Propose a decision. Start delivering the one that the log holds, and return it."""
        decision: _Decision
        decision, groups = await self._log.submit(["decide", client, number, proposal.value])
        if (client, number) not in self._delivering:
            self._delivering.add((client, number))
            self.spawn(self._deliver(client, number, decision, groups))
        return decision

    async def _deliver(
        self, client: str, number: int, decision: _Decision, groups: list[str]
    ) -> None:
        """Run phase 2, and close the transaction only when no group can still hold its locks."""
        request = Commit(client, number) if decision is _Decision.COMMIT else Abort(client, number)
        await asyncio.gather(*(self._send_until_acknowledged(group, request) for group in groups))
        with contextlib.suppress(RPCError):  # the next leader will deliver the decision again
            await self._log.submit(["end", client, number])
        self._delivering.discard((client, number))

    async def _send_until_acknowledged(self, group: str, request: Commit | Abort) -> None:
        while True:
            with contextlib.suppress(CallTimeout):
                await self._ask(self._config.groups[group], request)
                return

    # END SOLUTION
