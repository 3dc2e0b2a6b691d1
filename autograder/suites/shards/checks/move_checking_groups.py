"""Fake groups for testing a shard controller. They check each of its RPCs against the configuration."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any, NamedTuple

import msgspec

from autograder.base.wording import short
from autograder.suites.shards import requirements as req
from autograder.suites.shards.checks.deviations import Deviations
from autograder.suites.shards.harness.configs import KEY, SHARDS, Config
from autograder.suites.shards.harness.fakes import ConfigStore, FakeGroupsBase
from autograder.suites.support.operations.endpoints import send_reply
from autograder.suites.support.stores.fake_store import HandledRequest, ReplyMode
from autograder.testkit import Cluster, Message, Requirement
from labs.node.messages import decode_envelope

_decode = msgspec.json.Decoder(dict[str, Any]).decode


class Move(NamedTuple):
    """The identity of one shard transfer: the shard, and the number of the configuration that moves it."""

    shard: int
    config: int

    def __str__(self) -> str:
        return f"shard {self.shard} for configuration {self.config}"


class MoveCheckingGroups(FakeGroupsBase):
    """Fake groups that fail the test at any step or put that could lose a shard or a client's write.

    A step is a `Freeze`, an `Install` or a `Delete`. The groups hold no data. They share one record
    of all steps so far, which no real group could have.
    """

    def __init__(
        self, cluster: Cluster, config_store: ConfigStore, names: Collection[str] = "ABCD"
    ) -> None:
        super().__init__(cluster, names)
        self._config_store = config_store
        self._owners = [""] * SHARDS  # the group that serves each shard
        self._steps: set[tuple[str, str, Move]] = set()  # the type, group and move of each step
        self._states: dict[Move, str] = {}  # the state that each freeze returned
        self._frozen: dict[Move, str] = {}  # the group that has yet to delete the shard
        self._sender = "the test"  # of the request that is being handled
        self._stored: Config | None = None  # before the put that is being checked
        self.deviations = Deviations()
        self.policy = config_store.store.policy
        config_store.store.policy = self._on_store_request

    def owners(self) -> tuple[str, ...]:
        """Return the group that serves each shard, or "" if none does."""
        return tuple(self._owners)

    def members(self, groups: Collection[str]) -> dict[str, tuple[str, ...]]:
        """Return the servers of each of these groups."""
        return {name: self.servers[name] for name in groups}

    def leftover(self) -> str:
        """Describe a shard that a group has frozen and not deleted, or return "" if there is none."""
        descriptions = (
            f"group {group} has not deleted {move}" for move, group in self._frozen.items()
        )
        return next(descriptions, "")

    def _on_store_request(self, handled: HandledRequest) -> ReplyMode:
        is_write = handled.applied and handled.request.key == KEY
        if is_write and (new := self._config_store.config):
            old, self._stored = self._stored, new
            is_controller = handled.client in self._cluster.members
            if old and is_controller and (mistake := self._wrong_write(old, new)):
                requirement, problem = mistake
                self.fail(
                    requirement.broken(
                        f"{handled.client} {problem}",
                        at_fault=handled.client,
                        files=req.CONTROLLER_FILES,
                        rejected=handled.message,
                    )
                )
        return self.policy(handled)

    def _wrong_write(self, old: Config, new: Config) -> tuple[Requirement, str] | None:
        """Return the requirement that a put of `new` over `old` breaks, and a description."""
        if (new.number, new.owners) == (old.number, old.owners):
            return None if new.before else self._early_completion(new)
        action = f"stored its configuration {new.number} over configuration {old.number}"
        if (new.before or new).number < old.number:
            return req.NO_OVERWRITE, f"{action}, which it had not read; expected that put to fail"
        if old.before and (missing := self._missing_shard(old)):
            return req.FINISHES_FIRST, f"{action} while {missing}; expected it to finish that first"
        if new.before and new.number <= old.number:
            return req.HIGHER_NUMBER, f"{action}; expected a higher number"
        return None

    def _early_completion(self, config: Config) -> tuple[Requirement, str] | None:
        action = f"wrote configuration {config.number} without `before`"
        expected = "expected that write only after the last delete"
        if missing := self._missing_shard(config):
            return req.STEP_ORDER, f"{action} while {missing}; {expected}"
        if self.leftover() and self.deviations.is_failure(req.DELETES):
            return req.DELETES, f"{action} while {self.leftover()}; {expected}"
        return None

    def _missing_shard(self, config: Config) -> str:
        """Describe a shard that has not reached its owner in `config`, or return "" if there is none."""
        owners = enumerate(zip(config.owners, self._owners, strict=False))
        descriptions = (
            f"group {owner} had not installed shard {shard}"
            for shard, (owner, serving) in owners
            if owner != serving and owner in config.groups
        )
        return next(descriptions, "")

    def _receive(self, group: str, message: Message) -> None:
        body = _decode(decode_envelope(message.line).body)
        self._sender = message.src
        send_reply(self._cluster, message, self.do(group, **body))

    def do(
        self, group: str, type: str, shard: int, config: int, state: str = "", msg_id: int = 0
    ) -> dict[str, Any]:
        """Handle a freeze, install or delete, and return the reply. A wrong new one fails the test."""
        move, sent = Move(shard, config), f"{self._sender} sent group {group}"
        if not 0 <= shard < SHARDS:
            problem = f"{sent} a {type} of {move}; expected a shard below {SHARDS}"
            self.fail(req.STEPS_HAPPEN.broken(problem, at_fault=self._sender))
            return {"type": f"{type}_ok", "state": ""}
        has_effect = type != "delete" or self._frozen.get(move) == group
        if has_effect and (type, group, move) not in self._steps:
            self._steps.add((type, group, move))
            if problem := self._problem(group, type, move, state):
                message = f"{sent} the first {type} of {move} {problem}"
                self.fail(
                    self._requirement_for_steps().broken(
                        message,
                        at_fault=self._sender,
                        files=req.CONTROLLER_FILES,
                        details={"shard": shard},
                    )
                )
            self._record(group, type, move)
        if type != "freeze":
            return {"type": f"{type}_ok"}
        return {"type": "freeze_ok", "state": self._states[move] if move in self._frozen else ""}

    def _requirement_for_steps(self) -> Requirement:
        """Return the requirement that a step breaks if it does not fit the stored configuration.

        A controller may have stored the next configuration under a second key, as in MIT's lab. That
        departs from our format, but it does not prove that a shard can be lost.
        """
        has_other_keys = any(key != KEY for key, _ in self._config_store.store.contents())
        return req.STORES_CONFIG if has_other_keys else req.STEP_ORDER

    def _problem(self, group: str, type: str, move: Move, state: str) -> str:
        """Describe why a new freeze, install or delete is wrong at this point, or return "" if it isn't."""
        current, owner = self._config_store.config, self._owners[move.shard]
        if type == "delete":
            if any(("install", each, move) in self._steps for each in self.servers):
                return ""
            return "before any group had installed it; expected the install first"
        if current is None or current.number != move.config or current.before is None:
            stored = "no configuration" if current is None else f"configuration {current.number}"
            stored += " without `before`" if current and current.before is None else ""
            return (
                f"while the configuration store had {stored}; expected the number of a stored "
                "configuration with `before`"
            )
        if type == "freeze" and owner != group:
            return "although that group did not serve the shard; expected a freeze only at the old group"
        if len(current.owners) != SHARDS:
            return f"while the configuration had {len(current.owners)} owners; expected {SHARDS}"
        if (type == "install") != (current.owners[move.shard] == group):
            return (
                f"although that configuration gives the shard to group {current.owners[move.shard]}"
            )
        if type == "install" and owner:
            return f"while group {owner} served that shard; expected a freeze first"
        if type == "install" and state != (frozen := self._states.get(move, "")):
            return f"with the state {short(state)}; expected {short(frozen)}"
        return ""

    def _record(self, group: str, type: str, move: Move) -> None:
        if type == "delete":
            del self._frozen[move]
        elif type == "install":
            self._owners[move.shard] = group
        else:
            self._owners[move.shard], self._frozen[move] = "", group
            self._states[move] = f"state of {move}"
