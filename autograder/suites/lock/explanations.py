"""The usual causes of a second holder or of a long wait, from the puts that the fake store handled.

The labs `lock` and `lease` share them. A program may store any values, so they are never interpreted.
The comment at a branch is an example of a run that reaches it, in which "" stands for a free lock.
"""

from __future__ import annotations

from itertools import pairwise, takewhile
from typing import NamedTuple

from autograder.base.wording import short
from autograder.checkers import MAYBE, Operation
from autograder.cluster.runner.violation import record_of, timed_out
from autograder.suites.lock import requirements as req
from autograder.suites.lock.harness.clients import CANCELED
from autograder.suites.lock.requirements import (
    NO_DEFINITE_ERROR,
    PROGRESS_LIMIT,
    SharedRequirements,
)
from autograder.suites.support.explanations.causes import cites, evidence_of
from autograder.suites.support.explanations.last_requests import brief, describe_requests
from autograder.suites.support.operations.wire import Call, Mistake, StoreBody, Wire
from autograder.testkit import Message, Requirement

_SETTLED = 2_000_000  # microseconds in which a client should have acted on a reply
# The microseconds after which each of these operations cancels its acquire.
_GIVES_UP = {"wait_in_vain": 100_000, "acquire_in_vain": 50_000}
_PHASES = (
    "until that acquire returned",
    "in the test's critical section",
    "more until the release's put arrived",
    "more until the put of a waiting client arrived",
)


def find_mistake(wire: Wire, error: Exception) -> Mistake | None:
    """Return the mistake behind a failure of lab `lock`. A wait for a busy lock does not break rule 2."""
    causes = Causes(wire, req)
    if cites(error, req.PACE):
        # Each acquire sleeps for 0.25 s after its put, so the lock changes hands too rarely.
        return Mistake(req.PACE, causes.slowest_turn())
    if cites(error, req.FINISHES):
        # c1's acquire polls without a pause, and no client takes the free lock.
        return causes.blame(req.FINISHES, "", evidence_of(error)[0], sure=False)
    mistake = causes.find(error)
    if mistake is None or mistake.requirement is not req.ACQUIRES:
        return mistake
    since = wire.cluster.engine.now - PROGRESS_LIMIT * 1e6
    acquires = [each for each in wire.cluster.history if each.name == "acquire"]
    middle = since + PROGRESS_LIMIT * 1e6 / 2  # a busy lock was acquired in both halves
    busy = {each.args for each in acquires if each.returned and since < each.returned <= middle}
    busy &= {each.args for each in acquires if each.returned and each.returned > middle}
    overdue = {each.args for each in acquires if each.returned is None and each.invoked <= since}
    if not busy or overdue - busy:
        return mistake
    # c3 waits past the deadline while c1 and c2 keep passing the lock to each other.
    turn = causes.slowest_turn() or mistake.proof
    return Mistake(req.FINISHES, f"The lock was still changing hands. {turn}".strip())


class Write(NamedTuple):
    """A put that has reached the store, with times in microseconds."""

    operation: Operation
    body: StoreBody
    sent: int
    now: int
    found: int  # the key's version when the put arrived
    maybe: bool
    message: Message

    @property
    def is_late(self) -> bool:
        """Whether the put arrived after its operation had returned normally."""
        return self.operation.result != CANCELED and 0 < (self.operation.returned or 0) < self.now

    def __str__(self) -> str:
        body, rejected = self.body, f"rejected (the key had version {self.found})"
        outcome = "applied" if body.version == self.found else rejected
        if self.maybe:
            outcome += " and raised Maybe"
        if self.is_late and self.operation.name in ("acquire", "release"):
            outcome += f" after that {self.operation.name} had already returned"
        key = "" if (body.key,) == self.operation.args else f" of key {brief(body.key)}"
        return (
            f"{describe(self.operation)} put {brief(body.value)} on version {body.version}{key} "
            f"at {self.now / 1e6:.4f} s, which was {outcome}"
        )


class Causes:
    """The search for the mistake behind a failed run."""

    def __init__(self, wire: Wire, requirements: SharedRequirements) -> None:
        self._wire, self._req, self._history = wire, requirements, wire.cluster.history
        self._writes = _read_writes(wire)
        self._applied = [write for write in self._writes if write.body.version == write.found]
        self._acquires = _released_acquires(wire)
        # The student's own server or clerk may have misled the lock.
        is_fake = wire.server not in wire.cluster.members
        self._has_proof = is_fake and all(call.operation for call in wire.calls)

    def find(self, error: Exception) -> Mistake | None:
        """Return the mistake that the puts prove, or else list the failed call's last requests."""
        req, evidence = self._req, evidence_of(error)
        if timed_out(error) and record_of(error) is None:
            # c2 calls acquire, and is still waiting at the test's deadline.
            return self._long_wait()
        if cites(error, req.ONE_HOLDER) and [each.name for each in evidence] == ["acquire"] * 2:
            # c1's acquire returns, and c2's returns before c1 has called release.
            return self.two_holders(*evidence)
        if cites(error, NO_DEFINITE_ERROR) and evidence:
            # c1's release puts on an old version, and raises PreconditionFailed. That concerns the
            # rule about Maybe only if one of c1's puts has raised Maybe, as before a retry.
            client = evidence[0].client
            is_retry = any(each.maybe and each.operation.client == client for each in self._writes)
            return self.blame(
                req.HANDLES_ERRORS if is_retry else NO_DEFINITE_ERROR, "", evidence[0]
            )
        # c1's put raises Maybe, and so does its acquire. The check has found the rule already, so
        # only the call's requests are added.
        of_release = cites(error, req.RELEASE_RETURNS, req.RELEASE_FREES)
        cited = of_release or cites(error, req.HANDLES_ERRORS, req.REQUEST_RATE, req.KEEPS_POLLING)
        calls = evidence or self._pending("release" if of_release else "acquire")
        return self.blame(cited, "", calls[0]) if cited and calls else None

    def blame(self, broken: Requirement, proof: str, call: Operation, sure: bool = True) -> Mistake:
        """Return a mistake that lists a call's last requests and, if `sure`, blames its client."""
        requests = describe_requests(self._wire, call, describe(call))
        text = f"{proof}.\n{requests}".strip() if proof else requests
        if any(each.lost and each.body.type == "put" for each in self._calls(call)):
            text += "\nThe clerk must raise Maybe if its retry of a put is rejected."
        if sure and self._has_proof:
            return Mistake(broken, text, call.client, rejected=call)
        return Mistake(broken, text, rejected=call)

    # ---- two holders -----------------------------------------------------------------------------

    def two_holders(self, first: Operation, second: Operation) -> Mistake:
        """Explain why two acquires have both returned."""
        if not self._has_proof:
            # The student's own server may have replied PutOk to both clients' puts of version 0.
            return self.blame(self._req.ONE_HOLDER, "", second)
        return (
            self._intrusion(first)
            or self._intrusion(second)
            or self._unearned(second)
            or self._unearned(first)
            or self._takeover(first, second)
        )

    def _intrusion(self, holder: Operation) -> Mistake | None:
        """Find a put by anything but an acquire that replaced the holder's value.

        Only the first applied put after the holder's own matters, because a correct client may take
        the lock once that put has freed it. If the holder has no put, its call's start counts instead.
        """
        req, own = self._req, _of(holder, self._applied)
        since = own[-1].now if own else holder.invoked
        keys = {call.body.key for call in self._calls(holder)}
        write = next((w for w in self._applied if w.now > since and w.body.key in keys), None)
        if write is None or self._is_claim(write):
            # Nothing follows c1's put, or the next one is from c2's acquire; see `_takeover`.
            return None
        culprit, puts = write.operation, _of(write.operation, self._applied)
        # The put is the first of a release, whose client has acquired the lock before.
        if (released := self._acquires.get(id(culprit))) and write is puts[0]:
            if not own and write.is_late and culprit.client == holder.client:
                # c1's release returns while its put is in flight. c1's next acquire reads its own
                # ID and returns. The put then frees the lock, and c2 acquires it.
                proof = f"{write}. Meanwhile, its next acquire returned without an applied put"
                return self.blame(req.RELEASE_COMPLETES, proof, culprit)
            if own and (mistake := self._unearned(released)):
                # c2's put is applied. c1's is not, but its acquire returns anyway. c1's release
                # then frees c2's lock, and c3 acquires it. The mistake is in c1's acquire.
                return mistake
            if not own or write.now < (holder.returned or 0) or released is holder:
                # A holder may free its own lock, or hand it over: c1's release puts c2's ID, and
                # c2's acquire returns without a put.
                return None
        # c1 holds the lock, "" is put over its ID, and c3 acquires the lock. The put came from c2's
        # release, from the cleanup of a discarded Lock, or from that of a canceled acquire.
        proof = f"While {holder.client} was the holder, {write}"
        if puts[0] is not write and puts[0].maybe:
            # c2's release puts "", which is applied but raises Maybe. c1 acquires the lock, and c2
            # repeats the put with the new version.
            proof += ". Its earlier put had raised Maybe, but had been applied too"
        broken = {"release": req.RELEASES_OWN, "forget": req.NO_TAKEOVER}
        mistake = self.blame(broken.get(culprit.name, req.CANCELS_SAFELY), proof, culprit)
        return mistake._replace(rejected=[write.message, culprit])

    def _unearned(self, acquire: Operation) -> Mistake | None:
        """Explain an acquire that returned although none of its puts was applied."""
        if any(write.now <= (acquire.returned or 0) for write in _of(acquire, self._applied)):
            return None
        req, puts, calls = self._req, _of(acquire, self._writes), self._calls(acquire)
        if puts and puts[-1].maybe and calls[-1].body.type == "put":
            # c1 and c2 both put on version 0. c2's put is rejected and raises Maybe, and its
            # acquire returns without a get.
            proof = f"{puts[-1]}. It then returned without another request"
            return self.blame(req.MAYBE_NOT_APPLIED, proof, acquire)
        # c2's put raises PreconditionFailed, or c2 sends no put, and its acquire returns anyway.
        proof = f"{acquire.client}'s acquire returned "
        proof += "although its put was not applied" if puts else "without sending a put"
        claims = (w for w in self._applied if w.operation.name == "acquire" and w.body.value)
        owners = {write.body.value: write.operation for write in claims}
        read = calls[-1].reply_during(acquire) if calls else None
        if read and (owner := owners.get(read.value)):
            if owner.client == acquire.client and owner.result == CANCELED:
                # c1's acquire is canceled after its put was applied. Its next acquire reads that ID
                # and returns, which is allowed.
                return None
            other = f"{owner.client} (in process {owner.node})"
            if puts and puts[-1].body.value == read.value and owner.client != acquire.client:
                # c1 puts the ID "1". c2's put of "1" is rejected, and c2 reads "1" as its own ID.
                both = f"{other} and {acquire.client} (in {acquire.node})"
                mistake = self.blame(req.UNIQUE_ID, f"{both} both put {brief(read.value)}", acquire)
                return mistake._replace(moment=calls[0].sent, rejected=[puts[-1].message, acquire])
            # c2 reads c1's ID again and again, and finally gives up waiting and returns.
            proof += f", after reading {brief(read.value)}, which {other} had stored"
        return self.blame(req.WINS_FIRST, proof, acquire)

    def _takeover(self, first: Operation, second: Operation) -> Mistake:
        """Explain two acquires whose puts were both applied."""
        req = self._req
        wins = [write for each in (first, second) for write in _of(each, self._applied)[-1:]]
        if len(wins) < 2 or wins[0].body.key != wins[1].body.key:
            # c1 and c2 each create a key of their own for the same lock.
            return self.blame(req.ONE_HOLDER, ". ".join(map(str, wins)), second, sure=False)
        # c1 puts its ID as version 1. c2 reads it, and puts its own ID on version 1. If c1 has
        # crashed in between, the broken rule is the one about crashed holders.
        earlier = min(wins, key=lambda write: write.found)
        successor = earlier.body.key, earlier.found + 1
        later = next(w for w in self._applied if (w.body.key, w.found) == successor)
        owner, taker = earlier.operation, later.operation
        proof = (
            f"{taker.client} put {brief(later.body.value)} over the value that {owner.client} "
            f"had stored as version {later.found}, {(later.now - earlier.now) / 1e6:.3f} s earlier"
        )
        broken = req.ONE_HOLDER if self._is_running(owner) else req.NO_TAKEOVER
        mistake = self.blame(broken, proof, taker, self._is_claim(later))
        return mistake._replace(rejected=[later.message, taker])

    # ---- long waits ------------------------------------------------------------------------------

    def _long_wait(self) -> Mistake:
        """Explain why an acquire has missed its deadline."""
        req, now, waiters = self._req, self._wire.cluster.engine.now, self._pending("acquire")
        if not waiters:
            # The deadline has passed while no running client was in acquire.
            return Mistake(req.ACQUIRES)
        waiter = min(reversed(waiters), key=self._has_holder)
        if not self._has_proof:
            # The student's own server or clerk may have kept the client waiting.
            return self.blame(req.ACQUIRES, "", waiter)
        if not (calls := self._calls(waiter)):
            # c1's acquire sleeps past the deadline before its first get.
            return Mistake(
                req.ACQUIRES, f"{describe(waiter)} has sent no request.", rejected=waiter
            )
        key = ([call for call in calls if call.body.type == "get"] or calls)[-1].body.key
        if not (writes := [write for write in self._applied if write.body.key == key]):
            # c1's gets keep raising KeyDoesNotExist, and it never puts.
            proof = f"No put has created the key {short(key)}"
            return self.blame(req.ACQUIRES, proof, waiter, sure=False)
        if not (own := [write for write in writes if write.operation.args == waiter.args]):
            # c1 holds the lock "a". c2's acquire of "a " strips the name, and polls the key "a".
            both = f"{describe(writes[-1].operation)} and {describe(waiter)}"
            proof = f"{both} use the same key {short(key)}"
            return self.blame(req.INDEPENDENT_NAMES, proof, waiter)
        # Leases that their owners do not recognize expire and replace each other.
        for write in takewhile(lambda w: w.maybe and w.operation in waiters, reversed(writes)):
            if now - write.now > _SETTLED:
                # c1's put is applied but raises Maybe. c1 then waits for its own ID to go away.
                proof = f"{write}. That acquire is still waiting"
                return self.blame(req.MAYBE_APPLIED, proof, write.operation)
            now = write.now
        # c1's release puts "free", and the next acquire keeps waiting for "".
        proof = f"The key last changed when {own[-1]}"
        if len(own) > 1 and own[-1].body.value == own[-2].body.value:
            # c1's release puts c1's ID again.
            proof += ", but left the value unchanged"
        waiter = own[-1].operation if own[-1].operation in waiters else waiter
        return self._wrong_release(own[-1]) or self.blame(req.ACQUIRES, proof, waiter, sure=False)

    def _wrong_release(self, last: Write) -> Mistake | None:
        """Find a release that should have undone the last put, or should not have sent it."""
        writer = last.operation
        if writer.name == "release" and not self._acquires[id(writer)]:
            # The lock is free. c1 calls release without an acquire, and puts its ID.
            return self.blame(self._req.IDLE_RELEASE, f"{last}, although it held nothing", writer)
        for release in self._history:
            if release.returned is not None and self._acquires.get(id(release)) is writer:
                # c1 acquires the lock. Its release returns without a put, or after a rejected one.
                proof = f"{describe(release)} returned, but the store has received no put from it"
                if puts := _of(release, self._writes):
                    proof = str(puts[-1])
                return self.blame(self._req.RELEASE_FREES, proof, release)
        return None

    def slowest_turn(self) -> str:
        """Describe the longest time from one holder's put to the next holder's put."""
        writes = sorted(self._applied, key=lambda write: write.body.key)
        turns = [
            (took.now, took.operation.returned, freed.operation.invoked, freed.now, after.now)
            for took, freed, after in zip(writes, writes[1:], writes[2:], strict=False)
            if took.operation.returned and self._acquires.get(id(freed.operation)) is took.operation
            if took.body.key == after.body.key and after.operation.invoked <= freed.now
        ]
        times = max(turns, key=lambda t: t[1] - t[0] + t[4] - t[2], default=())
        spans = zip(pairwise(times), _PHASES, strict=False)
        lines = "".join(f"\n{(end - start) / 1e6:.3f} s {phase}" for (start, end), phase in spans)
        return lines and f"In the slowest turn, these times passed after the winning put:{lines}"

    # ---- the history -----------------------------------------------------------------------------

    def _is_claim(self, write: Write) -> bool:
        """Return whether an acquire sent the put before any cancellation."""
        call = write.operation
        if call.name in _GIVES_UP:
            return write.sent < call.invoked + _GIVES_UP[call.name]
        cancels = (o for o in self._history if (o.name, o.client) == ("cancel", call.client))
        is_canceled = any(call.invoked < each.invoked <= write.sent for each in cancels)
        return call.name == "acquire" and not is_canceled

    def _has_holder(self, waiter: Operation) -> bool:
        last_calls = {each.client: each for each in self._history if each.args == waiter.args}
        acquires = (o for o in last_calls.values() if o.name == "acquire" and o.result != CANCELED)
        return any(each.returned and self._is_running(each) for each in acquires)

    def _pending(self, name: str) -> list[Operation]:
        pending = (each for each in self._history if each.name == name and each.returned is None)
        return [*filter(self._is_running, pending)]

    def _calls(self, operation: Operation) -> list[Call]:
        return [call for call in self._wire.calls if call.operation is operation]

    def _is_running(self, operation: Operation) -> bool:
        return self._wire.cluster.members[operation.node].running


def _read_writes(wire: Wire) -> list[Write]:
    """Replay the puts in their order of arrival, because a `Maybe` hides the outcome."""
    writes = []
    versions: dict[str, int] = {}
    maybes = {call.message.number for call, reply in wire.replies if reply.code == MAYBE}
    order = {e.message.number: n for n, e in enumerate(wire.cluster.trace.events) if e.message}
    for call in sorted(wire.calls, key=lambda call: order[call.message.number]):
        if call.operation and call.body.type == "put" and call.arrived is not None:
            found, maybe = versions.setdefault(call.body.key, 0), call.message.number in maybes
            versions[call.body.key] += call.body.version == found
            writes.append(
                Write(
                    call.operation, call.body, call.sent, call.arrived, found, maybe, call.message
                )
            )
    return writes


def _released_acquires(wire: Wire) -> dict[int, Operation | None]:
    """Map the `id` of each release to the acquire that it ends."""
    held, acquires = {}, {}
    for operation in wire.cluster.history:
        if operation.name == "acquire" and operation.result != CANCELED:
            held[operation.client, operation.args] = operation
        elif operation.name == "release":
            acquires[id(operation)] = held.pop((operation.client, operation.args), None)
    return acquires


def _of(operation: Operation, writes: list[Write]) -> list[Write]:
    return [write for write in writes if write.operation is operation]


def describe(operation: Operation) -> str:
    """Name an operation in the student's terms, such as "c1's acquire of 'a'"."""
    names = dict.fromkeys(_GIVES_UP, "canceled acquire")
    names |= dict.fromkeys(("forget", "discard"), "discarded Lock")
    name = names.get(operation.name, operation.name)
    if operation.result == CANCELED:
        name = f"canceled {name}"
    return f"{operation.client}'s {name} of {', '.join(map(short, operation.args))}"
