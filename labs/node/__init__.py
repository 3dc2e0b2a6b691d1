"""The node library, on which every lab is built.

Import the public names from this package: `from labs.node import Node, handler`. The book's "Node
API" page documents them, with examples.

To read the code, start with `node.py`, then `messages.py` and `errors.py`. `rpc.py` matches replies
to calls and dispatches messages to handlers. The `hosts` package runs nodes: under the autograder in
virtual time, over TCP, or under Maelstrom.

A message is validated on arrival, and a malformed body gets error 12 and is reported by name, never
just logged and dropped. A reply is also validated where it is created, so that the report has the
sender's line number. A handler that no message can reach is rejected at startup. An uncaught `RPCError`
in `main` ends the node, as an unanswered call ends many real programs, and is not a failure by itself.
A restarted node numbers its calls from ten million times its incarnation number, so that a late reply
to an earlier incarnation cannot match a new call.
"""

from labs.node import direct_run
from labs.node.disk import Disk, DiskFile
from labs.node.errors import (
    Aborted,
    CallTimeout,
    Crashed,
    KeyAlreadyExists,
    KeyDoesNotExist,
    MalformedRequest,
    NodeError,
    NodeNotFound,
    NotSupported,
    PreconditionFailed,
    RPCError,
    TransactionConflict,
    Unavailable,
    UsageError,
)
from labs.node.handlers import handler
from labs.node.messages import Message, Request
from labs.node.node import Node
from labs.node.part import Part

__all__ = [
    "Aborted",
    "CallTimeout",
    "Crashed",
    "Disk",
    "DiskFile",
    "KeyAlreadyExists",
    "KeyDoesNotExist",
    "MalformedRequest",
    "Message",
    "Node",
    "NodeError",
    "NodeNotFound",
    "NotSupported",
    "Part",
    "PreconditionFailed",
    "RPCError",
    "Request",
    "TransactionConflict",
    "Unavailable",
    "UsageError",
    "handler",
]

direct_run.explain_direct_run()
