"""The interface of a workload, and the clients that perform its operations."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from random import Random
from types import MappingProxyType
from typing import Any, NamedTuple, Protocol, TypeVar

from autograder.checkers.finding import Judgement
from autograder.checkers.history import History
from autograder.cluster import Cluster
from autograder.cluster import client as wire
from autograder.maelstrom.compatibility import complete_error
from autograder.maelstrom.load_config import Load
from autograder.maelstrom.rpc import Reply, Rpc
from labs.node.errors import RPCError

ReplyT = TypeVar("ReplyT", bound=Reply)


class Request(NamedTuple):
    """An operation for a client to perform."""

    name: str
    args: tuple[Any, ...] = ()


class Workload(Protocol):
    """A kind of test load. Each run creates its own instance, which may keep state.

    A subclass inherits a `prepare` and a `last` that send no requests.

    Attributes:
        name: The workload's name in Maelstrom.
        reads: The operations without side effects. If one gets no reply, it is recorded as failed
            instead of having an unknown outcome.
    """

    name: str
    reads: frozenset[str]

    async def prepare(self, clients: Sequence[Client], load: Load) -> None:
        """Send any requests that must precede the load. `clients` has one client per node."""
        return  # without a statement, type checkers treat the method as abstract

    def next(self, client: Client, random: Random) -> Request:
        """Generate the next operation for a client."""

    async def perform(self, client: Client, request: Request) -> Any:
        """Perform an operation, and return the result to record in the history.

        Raises:
            RPCError: If the node replies with an error or does not reply in time.
        """

    def last(self, client: Client) -> Sequence[Request]:
        """Return a client's final operations, to perform after the recovery time."""
        return ()

    def judge(self, history: History, quiet: int) -> Judgement:
        """Check the history, and compute statistics under Maelstrom's names.

        `quiet` is the end of the recovery time, in microseconds. Operations invoked after it are the
        final reads.
        """


class Client:
    """A client (`c1`, `c2`, ...) that sends one request at a time to its node.

    An operation that got no reply may still take effect later, concurrently with the client's next
    operation. The client therefore continues under a new name.
    """

    def __init__(
        self, cluster: Cluster, names: ClientNames, node: str, timeout: float, foreign: bool = False
    ) -> None:
        self._foreign = foreign
        self.node = node
        self.timeout = timeout
        self.state: dict[str, Any] = {}  # per-client state of the workload
        self._cluster = cluster
        self._names = names
        self._rename()

    def replace(self) -> None:
        """Simulate a client crash: discard the state and continue under a new name."""
        self.state = {}
        self._rename()

    def _rename(self) -> None:
        self.id = self._names.next()
        self._wire = wire.Client(self._cluster, self.id)
        receive = self._wire.receive
        tolerant = (lambda message: receive(complete_error(message))) if self._foreign else receive
        self._cluster.attach(self.id, tolerant)
        self._names.asked[self.id] = self._wire.asked

    async def ask(
        self,
        rpc: Rpc[ReplyT],
        more: Mapping[str, Any] = MappingProxyType({}),
        *,
        to: str | None = None,
        timeout: float | None = None,
        **fields: Any,
    ) -> ReplyT:
        """Send a request and return the reply.

        Args:
            rpc: The type of the request.
            more: Fields whose names cannot be keyword arguments here, such as `from` and `to`.
            to: The destination, if it is not the client's own node.
            timeout: Seconds to wait, if not the client's usual timeout.
            **fields: The other fields of the request.

        Raises:
            RPCError: If the reply is an error or does not arrive in time.
            NodeFault: If the reply is malformed.
        """
        dest = to or self.node
        body = {"type": rpc.name, **more, **fields}
        return rpc.read(dest, await self._wire.call(dest, body, timeout or self.timeout))

    async def do(self, workload: Workload, request: Request) -> None:
        """Perform an operation and record it in the history, with its result or error."""
        cluster, history = self._cluster, self._cluster.history
        number = history.begin(self.id, request.name, request.args, cluster.engine.now, self.node)
        try:
            result = await workload.perform(self, request)
        except RPCError as error:
            if error.definite or request.name in workload.reads:
                history.end(number, cluster.engine.now, error=error.code)
            else:
                self._rename()
        else:
            history.end(number, cluster.engine.now, result)


class ClientNames:
    """A source of unique client names."""

    def __init__(self) -> None:
        self.given: list[str] = []
        self.asked: dict[str, Callable[[], int]] = {}  # each client's request count

    def next(self) -> str:
        """Return an unused name."""
        self.given.append(f"c{len(self.given) + 1}")
        return self.given[-1]
