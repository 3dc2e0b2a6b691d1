"""The RPCs that clerks and shard controllers send to a group, and the `WrongGroup` error."""

from __future__ import annotations

from dataclasses import dataclass

from labs.node import Message, Request, RPCError


@dataclass(frozen=True)
class GetOk(Message):
    """The value of a key and its version, which is the number of successful puts of that key."""

    value: str
    version: int


@dataclass(frozen=True)
class Get(Request[GetOk]):
    """A request for the value of a key. It can fail with `KeyDoesNotExist` or `WrongGroup`."""

    key: str


@dataclass(frozen=True)
class PutOk(Message):
    """The reply to a put that was applied and has incremented the version."""


@dataclass(frozen=True)
class Put(Request[PutOk]):
    """A request to set a key if it has this version (0 creates the key), executed exactly once.

    `client` is the clerk's unique name. `number` increases with each new put of that clerk. A retry
    keeps its number, whichever group it is sent to.
    """

    key: str
    value: str
    version: int
    client: str
    number: int


class WrongGroup(RPCError):
    """This group does not currently serve the shard, so the request had no effect."""

    code = 1005
    no_effect = True


# ---- sent by a shard controller; `config` is the number of the new configuration -----


@dataclass(frozen=True)
class FreezeOk(Message):
    """The frozen shard's serialized contents. After a late freeze, `state` may be any string."""

    state: str


@dataclass(frozen=True)
class Freeze(Request[FreezeOk]):
    """A request to the old owner to stop serving a shard and return its contents."""

    shard: int
    config: int


@dataclass(frozen=True)
class InstallOk(Message):
    """The group now serves the shard, or had already installed it for this configuration."""


@dataclass(frozen=True)
class Install(Request[InstallOk]):
    """A request to the new owner to load a shard and start serving it.

    `state` comes from `FreezeOk`. It is the empty string if the shard has never had an owner.
    """

    shard: int
    config: int
    state: str


@dataclass(frozen=True)
class DeleteOk(Message):
    """The group has deleted the shard's contents, or has ignored a late request."""


@dataclass(frozen=True)
class Delete(Request[DeleteOk]):
    """A request to the old owner to delete the contents of a shard that has moved."""

    shard: int
    config: int
