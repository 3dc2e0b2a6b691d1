"""Protocol rules for the well-formed messages that nodes send: destinations and message limits."""

from __future__ import annotations

from autograder.cluster import Cluster
from autograder.cluster.hosts.command import INIT_SENDER
from autograder.cluster.protocol_errors import cite, excerpt
from autograder.cluster.trace import Message
from autograder.maelstrom.workload import ClientNames

BASE_LIMIT = 50_000  # messages that the nodes may send in any run
# Each operation raises the limit by the larger of these two allowances.
PER_OPERATION = 300  # enough for one message between each pair of 25 nodes
PER_NODE_PAIR = 3  # enough for flooding: every node forwards to all others, which reply
MAX_MESSAGES = 2_000_000  # the overall cap, because the trace keeps every message in memory


class MessageValidator:
    """The check that the network applies to each message from a node; see `Network.validate`.

    Messages are counted because a message storm would otherwise exhaust the machine's memory. Late
    and duplicate replies are allowed, as are replies from a node other than the one that was asked.

    A `foreign` program gets `warnings` for the mistakes that Maelstrom ignores, and may send up to
    `MAX_MESSAGES`. `exhausted` is set when it has sent more.
    """

    def __init__(self, cluster: Cluster, names: ClientNames, foreign: bool = False) -> None:
        self._foreign = foreign
        self.warnings: dict[str, str] = {}  # the first of each kind
        self.exhausted = False
        self._cluster = cluster
        self._names = names
        self._known: set[str] = set()
        self.limit = BASE_LIMIT
        self._sent = 0

    def allow(self, operations: float, nodes: int) -> None:
        """Raise the message limit to cover this many more operations on this many nodes."""
        per_operation = max(PER_OPERATION, PER_NODE_PAIR * nodes * nodes)
        self.limit = min(MAX_MESSAGES, self.limit + int(per_operation * operations))

    def count(self, message: Message) -> str | None:
        """Count a node's message, and return a description of the limit that it exceeds, or None."""
        if message.src not in self._cluster.members:
            return None
        self._sent += 1
        if self._sent > self.limit and self._foreign:
            self.exhausted = self._sent > MAX_MESSAGES
            if self.exhausted:
                return f"the nodes sent more than the limit of {MAX_MESSAGES:,} messages"
            if "storm" not in self.warnings:
                self.warnings["storm"] = f"the nodes sent more than {self.limit:,} messages"
        elif self._sent > self.limit:
            return (
                f"sent a message beyond the limit of {self.limit:,} for all nodes in this run; "
                "expected no message storm (nodes resending the same data endlessly)"
            )
        return None

    def validate(self, message: Message) -> str | None:
        """Return a description of the rule that a message violates, or None."""
        if message.src not in self._cluster.members:
            return None
        if problem := self.count(message):
            return problem
        if asked := self._names.asked.get(message.dest):
            problem = self._to_client(message, asked())
            if problem is None or not self._foreign:
                return problem
            self.warnings.setdefault("client", f"{message.src} {problem}")
            return None
        if self._foreign and message.dest == INIT_SENDER:
            return None
        if message.dest in self._known or self._exists(message):
            return None
        return (
            f"sent {excerpt(message.line)} to the unknown destination {message.dest!r}; "
            f"expected the name of a node, a client or a service {cite('messages')}"
        )

    def _exists(self, message: Message) -> bool:
        """Return whether the destination exists, counting peers that have not started yet."""
        cluster, dest = self._cluster, message.dest
        peers = cluster.members[message.src].program.peers
        exists = dest in cluster.endpoints or dest in cluster.members or dest in peers
        if exists:
            self._known.add(dest)
        return exists

    def _to_client(self, message: Message, asked: int) -> str | None:
        """Validate a message to a client that has sent `asked` requests."""
        number = message.in_reply_to
        if number is None:
            return (
                f"sent a client a message that is not a reply: {excerpt(message.line)}; expected "
                f"an in_reply_to, because clients accept only replies {cite('messages')}"
            )
        if not 1 <= number <= asked:
            return (
                f"replied to a request that {message.dest} never sent: {excerpt(message.line)}; "
                f"expected in_reply_to to be the msg_id of a request {cite('messages')}"
            )
        return None
