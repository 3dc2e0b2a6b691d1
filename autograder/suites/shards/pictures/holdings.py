"""The shards and keys of each group, as its replies report them.

A student chooses how a group stores its shards, so a picture reads only messages. A group that has
acknowledged a freeze, an install or a delete has executed it, unless the handout's rule for late and
duplicate requests applies. A key is stored once a put of it has succeeded. It then travels in the
frozen state, which is opaque, so it is unconfirmed at the new group until a reply shows it there.
"""

from __future__ import annotations

import enum
from collections import defaultdict
from dataclasses import dataclass, field
from typing import Any

from autograder.suites.shards.harness.configs import SHARDS, shard_of
from autograder.suites.support.operations.requests import MISSING, WRONG_GROUP
from autograder.suites.support.pictures.open_requests import Received


class Phase(enum.Enum):
    """The state of a shard at one group."""

    ABSENT = enum.auto()
    SERVED = enum.auto()
    FROZEN = enum.auto()


@dataclass
class Copy:
    """One group's copy of one shard.

    Attributes:
        phase: Its state.
        config: The configuration number of the latest install or freeze.
        since: The time at which the group acknowledged that state.
        keys: The stored keys, and whether this group's reply has confirmed each.
        is_doubtful: Whether a reply to a client has contradicted `phase`.
    """

    phase: Phase = Phase.ABSENT
    config: int = 0
    since: int = 0
    keys: dict[str, bool] = field(default_factory=dict)
    is_doubtful: bool = False


class Holdings:
    """The copies of all shards.

    Attributes:
        copies: By group, its copy of each shard.
        moved: The keys that have been installed at another group.
    """

    def __init__(self) -> None:
        self.copies: dict[str, list[Copy]] = defaultdict(lambda: [Copy() for _ in range(SHARDS)])
        self.moved: set[str] = set()
        self._frozen: dict[tuple[int, str], dict[str, bool]] = {}  # the keys, by shard and state

    def on_reply(self, group: str, request: Received, reply: dict[str, Any], now: int) -> None:
        """Note a group's reply to a request."""
        copies = self.copies[group]
        match request.body:
            case {"type": "get" | "put", "key": str(key)}:
                _on_result(copies[shard_of(key)], key, request, reply)
            case {"shard": int(shard), "config": int(config)} if 0 <= shard < SHARDS:
                copy = copies[shard]
                match reply:
                    case {"type": "install_ok"} if config > copy.config:
                        keys = self._frozen.get((shard, str(request.body.get("state"))), {})
                        copies[shard] = Copy(Phase.SERVED, config, now, dict.fromkeys(keys, False))
                        self.moved.update(keys)
                    case {"type": "freeze_ok", "state": str(state)}:
                        if config > copy.config:
                            phase = Phase.ABSENT if copy.phase is Phase.ABSENT else Phase.FROZEN
                            copy = copies[shard] = Copy(phase, config, now, copy.keys)
                        if copy.phase is Phase.FROZEN:
                            self._frozen[shard, state] = copy.keys
                    case {"type": "delete_ok"} if (copy.phase, copy.config) == (
                        Phase.FROZEN,
                        config,
                    ):
                        copies[shard] = Copy(Phase.ABSENT, config, now)


def _on_result(copy: Copy, key: str, request: Received, reply: dict[str, Any]) -> None:
    is_served, code = copy.phase is Phase.SERVED, reply.get("code")
    has_key = reply.get("type") in ("get_ok", "put_ok")
    if request.arrived > copy.since:
        # A group may repeat its reply to a put after the shard has left, but it may not serve a get.
        serves_get = request.body["type"] == "get" and (has_key or code == MISSING)
        copy.is_doubtful |= code == WRONG_GROUP if is_served else serves_get
    if has_key and copy.phase is not Phase.ABSENT:
        copy.keys[key] = True
    elif code == MISSING and is_served and request.body["type"] == "get":
        copy.keys.pop(key, None)
