"""The simulated network, which records every message and can lose, delay or duplicate it."""

from __future__ import annotations

import math
from collections.abc import Callable, Collection
from random import Random
from types import TracebackType

import msgspec

from autograder.cluster import protocol_errors, rules
from autograder.cluster.context import Context
from autograder.cluster.errors import Unsupported
from autograder.cluster.network_profile import NetworkProfile
from autograder.cluster.replay import FaultReplay
from autograder.cluster.rules import Rule
from autograder.cluster.trace import Event, Message
from labs.node.messages import DECODE_ERRORS, Header

_MIN_DELAY, MAX_DELAY = 50, 500  # the latency of a healthy link, in microseconds


class WireHeader(Header):
    """The common fields of a message body. Third-party servers may omit `type` among themselves."""

    type: str = ""


class WireMessage(msgspec.Struct):
    """A message in the form in which a node sends it."""

    src: str
    dest: str
    body: WireHeader


decode_wire = msgspec.json.Decoder(WireMessage).decode


class InstalledRule:
    """An active fault rule. Call `remove`, or use it as a context manager, to end the fault.

    Attributes:
        rule: The rule.
        what: The rule's description in diagrams.
    """

    def __init__(self, network: Network, rule: Rule, what: str) -> None:
        self._network = network
        self.rule = rule
        self.what = what

    def remove(self) -> None:
        """Remove the rule from the network, if it is still installed."""
        self._network.uninstall(self)

    def __enter__(self) -> InstalledRule:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        tb: TracebackType | None,
    ) -> None:
        self.remove()


class Hold:
    """A buffer that keeps selected messages in flight until they are released; see `Network.hold`.

    Attributes:
        messages: The messages currently held, in the order in which they were sent.
    """

    def __init__(self, cluster: Context, fits: Callable[[Message], bool], limit: float) -> None:
        self.messages: list[Message] = []
        self._cluster = cluster
        self._fits = fits
        self._left = limit

    def take(self, message: Message) -> bool:
        """Hold a message if it matches, and return whether it was held."""
        if self._left <= 0 or not self._fits(message):
            return False
        self._left -= 1
        self.messages.append(message)
        self._cluster.notify()
        return True

    async def wait(self, within: float, what: str, number: int = 1) -> list[Message]:
        """Wait until `number` messages are held, and return them.

        Raises:
            AssertionError: If that takes over `within` seconds. `what` is the expected event.
        """
        await self._cluster.until(lambda: len(self.messages) >= number, within, what)
        return self.messages[:number]

    def stop(self) -> None:
        """Let later messages pass. The messages that are held stay held."""
        self._left = 0

    def release(self, *messages: Message) -> None:
        """Deliver these held messages now, in this order; without arguments, all of them.

        A node receives all of its messages in one step, so it reads the last one before any task
        that the first one wakes can run. No rule of the network applies to them again.
        """
        chosen = messages or tuple(self.messages)
        for message in chosen:
            self.messages.remove(message)
        self._cluster.scheduler.deliver_together(chosen)

    def __enter__(self) -> Hold:
        return self

    def __exit__(self, *error: object) -> None:
        self.stop()


class Network:
    """The network of a cluster, available as `Cluster.network`.

    A healthy network delivers each message once, after 50 to 500 microseconds, and does not
    preserve order. The methods that inject a fault return an `InstalledRule`::

        with cluster.network.partition({"n1"}, {"n2", "n3"}):
            await asyncio.sleep(5)  # the partition heals when the block ends

    Rules apply when a message is sent, so they do not affect messages already in flight.

    Attributes:
        validate: An optional check beyond the address and type. It returns an error message
            for an invalid message, and otherwise None.
        may_forward: An optional predicate on sender IDs. A node may use an ID that it accepts
            as `src`, for example to forward a client's request.
        latency: The seconds that are added to the delay of every message.
        is_usual: False if this run has used a `NetworkProfile` other than the usual one.
    """

    validate: Callable[[Message], str | None] | None = None
    may_forward: Callable[[str], bool] | None = None
    latency = 0.0
    is_usual = True

    def __init__(self, cluster: Context, random: Random, chance: FaultReplay | None = None) -> None:
        self._cluster = cluster
        self._trace = cluster.trace
        self._random = random if chance is None else chance.random
        self._replay = chance
        self._installed: list[InstalledRule] = []
        self._holds: list[Hold] = []
        self._sent = 0
        self.decode: Callable[[msgspec.Raw], WireMessage] = decode_wire  # a protocol may replace it

    def rule(
        self, rule: Rule, among: Collection[str] | None = None, what: str = ""
    ) -> InstalledRule:
        """Install a fault rule.

        Args:
            rule: A function that decides each message's delays; see `rules`.
            among: If given, the rule applies only to messages to or from these nodes.
            what: A description for diagrams. The default is the rule's own description.

        Returns:
            The installed rule.

        Raises:
            Unsupported: On a host whose nodes do not send through the cluster.
        """
        if not self._cluster.routes_messages:
            raise Unsupported(
                "network faults are unavailable: this host's nodes communicate directly"
            )
        scoped = rule if among is None else rules.only(rule, among)
        installed = InstalledRule(self, scoped, what or rules.describe(scoped))
        self._installed.append(installed)
        self._note("cut", installed)
        return installed

    def hold(self, fits: Callable[[Message], bool], limit: float = math.inf) -> Hold:
        """Hold up to `limit` messages that satisfy `fits` and that no rule drops.

        Holding ends with the `with` block or with `Hold.stop`. A message that is never released is
        lost. For example::

            with network.hold(lambda message: message.dest == "n1") as hold:
                first, second = await hold.wait(1.0, "n2 and n3 reply", number=2)
            hold.release(second, first)  # n1 receives both in one step

        Raises:
            Unsupported: On a host whose nodes do not send through the cluster.
        """
        if not self._cluster.routes_messages:
            raise Unsupported("messages cannot be held: this host's nodes communicate directly")
        self._holds = [hold for hold in self._holds if hold._left > 0]  # every message visits them
        self._holds.append(Hold(self._cluster, fits, limit))
        return self._holds[-1]

    def stop_holding(self) -> None:
        """Call `Hold.stop` on every hold."""
        for hold in self._holds:
            hold.stop()

    def uninstall(self, installed: InstalledRule) -> None:
        """Remove a rule, if it is installed."""
        if installed in self._installed:
            self._installed.remove(installed)
            self._note("heal", installed)

    def _note(self, kind: str, installed: InstalledRule) -> None:
        """Record in the trace that a fault begins or ends."""
        now, links = self._cluster.engine.now, rules.links_cut_by(installed.rule)
        self._trace.record(Event(now, kind, "", detail=installed.what, links=links))

    def heal(self) -> None:
        """Remove all rules."""
        for installed in [*self._installed]:
            self.uninstall(installed)

    def unreliable(self, among: Collection[str] | None = None) -> InstalledRule:
        """Drop 10% of messages and delay the rest by up to 26 ms, as in the MIT labs.

        That is the usual profile. Depending on the seed, a run gets no faults or additional long
        delays instead; see `NetworkProfile`. If `among` is given, only messages to or from those
        nodes are affected.
        """
        usual = rules.unreliable()
        return self._install_profile(usual, rules.chain(usual, rules.reorder_replies()), among)

    def long_reordering(self) -> InstalledRule:
        """Delay two thirds of the replies by 0.2 to 2.4 s, except on the quiet `NetworkProfile`.

        The delays in the MIT labs stay below 2.2 s.
        """
        return self._install_profile(rules.reorder_replies(), rules.reorder_replies())

    def _install_profile(
        self, usual: Rule, bad: Rule, among: Collection[str] | None = None
    ) -> InstalledRule:
        """Install `usual`, `bad` or a rule without faults, as this run's `NetworkProfile` selects."""
        profile = NetworkProfile.of(self._cluster.seed)
        self.is_usual = self.is_usual and profile is NetworkProfile.USUAL
        rule = {
            NetworkProfile.USUAL: usual,
            NetworkProfile.QUIET: rules.quiet,
            NetworkProfile.BAD: bad,
        }[profile]
        return self.rule(rule, among)

    def partition(self, *groups: Collection[str]) -> InstalledRule:
        """Drop all messages between different groups of node IDs, in both directions.

        A node that is in no group can still reach every node.
        """
        return self.rule(rules.partition(*groups))

    def cut(self, sources: Collection[str], dests: Collection[str]) -> InstalledRule:
        """Drop all messages from `sources` to `dests`. The opposite direction still works."""
        return self.rule(rules.cut(sources, dests))

    def isolate(self, node: str | None = None, *others: str) -> InstalledRule:
        """Drop all messages to and from each of these nodes, including those between them."""
        nodes = [] if node is None else [node, *others]
        rule = rules.only(rules.lose_all, set(nodes))
        are = "is" if len(nodes) == 1 else "are each"
        return self.rule(rule, what=f"{', '.join(nodes)} {are} isolated")

    def send(self, now: int, src: str, line: msgspec.Raw, operation: int | None = None) -> Message:
        """Send a message into the network, and return it.

        Args:
            now: The time of sending, in microseconds.
            src: The ID of the actual sender.
            line: The message as JSON.
            operation: The history index of the operation for which `src` claims to send it.

        Raises:
            ValueError: If the message is invalid or names another sender.
        """
        message = self._read(src, line, operation)
        self._trace.add(now, "send", src, message)
        delays = self._delays(message)
        if not delays:
            self._trace.add(now, "drop", message.dest, message, "lost")
        elif self._holds and any(hold.take(message) for hold in self._holds):
            return message
        for delay in delays:
            self._cluster.scheduler.deliver_at(now + delay + int(self.latency * 1e6), message)
        return message

    def _read(self, src: str, line: msgspec.Raw, operation: int | None) -> Message:
        try:
            wire = self.decode(line)
            if self.validate is not None:
                _require_utf8(line)
        except DECODE_ERRORS as error:
            raise ValueError(protocol_errors.malformed(line, error)) from None
        if wire.src != src and not (self.may_forward is not None and self.may_forward(wire.src)):
            raise ValueError(protocol_errors.forged(line, src, wire.src))
        if not wire.body.type and (self.validate is None or wire.dest not in self._cluster.members):
            raise ValueError(protocol_errors.malformed(line, "its body has no `type`"))
        self._sent += 1
        body = wire.body
        message = Message(
            self._sent,
            src,
            wire.dest,
            body.type or "untyped",
            body.msg_id,
            body.in_reply_to,
            line,
            operation,
        )
        if self.validate is not None and (problem := self.validate(message)):
            raise ValueError(problem)
        return message

    def _delays(self, message: Message) -> list[int]:
        """Return the delay of each copy in microseconds, or an empty list if the message is lost."""
        random = self._random
        if self._replay is not None:
            extra_delays = self._replay.through(self._installed, message)
        elif not self._installed:
            return [_MIN_DELAY + int(random.random() * (MAX_DELAY - _MIN_DELAY))]
        else:
            extra_delays = rules.through((i.rule for i in self._installed), message, random)
        return [
            int(seconds * 1e6) + _MIN_DELAY + int(random.random() * (MAX_DELAY - _MIN_DELAY))
            for seconds in extra_delays
        ]


def _require_utf8(line: msgspec.Raw) -> None:
    """Raise `ValueError` unless a line is valid UTF-8. The decoder skips unknown fields unchecked."""
    data = bytes(line)
    if not data.isascii():
        data.decode()
