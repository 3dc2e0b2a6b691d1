"""The messages between the tests and a node. This file is provided."""

from dataclasses import dataclass

from labs.node import Message, Request


@dataclass(frozen=True)
class GetLeaderOk(Message):
    """The ID of the node that the sender considers the leader."""

    leader: str


@dataclass(frozen=True)
class GetLeader(Request[GetLeaderOk]):
    """A request for the current leader."""
