"""The usual causes of a second holder or of a long wait, from the puts that the fake store handled.

The labs `lock` and `lease` share them. A program may store any values, so they are never interpreted.
The comment at a branch is an example of a run that reaches it, in which "" stands for a free lock.
"""

from __future__ import annotations

from itertools import pairwise, takewhile
from typing import NamedTuple

from autograder.base.wording import short
from autograder.checkers import MAYBE, Operation
from autograder.cluster.runner.violation import timed_out
from autograder.suites.lock import requirements as req
from autograder.suites.lock.harness.clients import CANCELED
from autograder.suites.lock.requirements import NO_DEFINITE_ERROR, SharedRequirements
from autograder.suites.support.explanations.causes import Cause, cites, evidence_of
from autograder.suites.support.explanations.last_requests import brief, describe_requests
from autograder.suites.support.operations.wire import Call, StoreBody, Wire
from autograder.testkit import Message

_SETTLED = 2_000_000  # microseconds in which a client should have acted on a reply
# The microseconds after which each of these operations cancels its acquire.
_GIVES_UP = {"wait_in_vain": 100_000, "acquire_in_vain": 50_000}
_PHASES = (
    "until that acquire returned",
    "in the test's critical section",
    "more until the release's put arrived",
    "more until the put of a waiting client arrived",
)


def find_cause(wire: Wire, error: Exception) -> Cause | None:
    """Return the cause of a failure of lab `lock`."""
    causes, evidence = Causes(wire, req), evidence_of(error)
    if cites(error, req.PACE, req.QUICK_TURNS):
        # Each acquire sleeps for seconds after its put, so the lock changes hands too rarely.
        return Cause(causes.slowest_turn())
    if cites(error, req.ONE_HOLDER, req.NO_TAKEOVER) and are_two_acquires(evidence):
        # c1's acquire returns, and c2's returns before c1 has called release.
        return causes.two_holders(*evidence)
    if cites(error, req.RELEASE_FREES) and evidence:
        # c1's release returns without a put.
        return causes.blame("", evidence[0])
    return causes.find(error)


def are_two_acquires(evidence: tuple[Operation, ...]) -> bool:
    """Return whether a check has highlighted exactly two calls of `acquire`."""
    return [each.name for each in evidence] == ["acquire"] * 2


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
    """The search for the cause of a failed run."""

    def __init__(self, wire: Wire, requirements: SharedRequirements) -> None:
        self._wire, self._req, self._history = wire, requirements, wire.cluster.history
        self._writes = _read_writes(wire)
        self._applied = [write for write in self._writes if write.body.version == write.found]
        self._acquires = _released_acquires(wire)
        # The student's own server or clerk may have misled the lock.
        is_fake = wire.server not in wire.cluster.members
        self._has_proof = is_fake and all(call.operation for call in wire.calls)

    def find(self, error: Exception) -> Cause | None:
        """Return the cause of a long wait, or else list the failed call's last requests."""
        shared, evidence = self._req, evidence_of(error)
        if cites(error, req.FINISHES):
            if evidence:
                # c1's acquire polls without a pause, and no client takes the free lock.
                return self.blame("", evidence[0], sure=False)
            # c3 waits past the deadline while c1 and c2 keep passing the lock to each other.
            return Cause(f"The lock was still changing hands. {self.slowest_turn()}".strip())
        of_release = cites(error, shared.RELEASE_RETURNS)
        if timed_out(error) and not (of_release or cites(error, shared.CANCEL_ENDS)):
            # c2 calls acquire, and is still waiting at the test's deadline.
            cause = self._long_wait()
            return cause._replace(leads=bool(cause.at_fault))
        # c1's put raises Maybe, and so does its acquire. The check's message says that already, so
        # only the call's requests are added.
        of_error = cites(error, shared.HANDLES_ERRORS, NO_DEFINITE_ERROR)
        of_polls = cites(error, shared.NO_BUSY_LOOP, shared.FEW_REQUESTS, shared.KEEPS_POLLING)
        calls = evidence or self._pending("release" if of_release else "acquire")
        return self.blame("", calls[0]) if calls and (of_release or of_error or of_polls) else None

    def blame(self, proof: str, call: Operation, sure: bool = True) -> Cause:
        """Return a cause that lists a call's last requests and, if `sure`, blames its client."""
        requests = describe_requests(self._wire, call, describe(call))
        text = f"{proof}.\n{requests}".strip() if proof else requests
        if any(each.lost and each.body.type == "put" for each in self._calls(call)):
            text += "\nThe clerk must raise Maybe if its retry of a put is rejected."
        if sure and self._has_proof:
            return Cause(text, call.client, rejected=call)
        return Cause(text, rejected=call)

    # ---- two holders -----------------------------------------------------------------------------

    def two_holders(self, first: Operation, second: Operation) -> Cause:
        """Explain why two acquires have both returned."""
        if not self._has_proof:
            # The student's own server may have replied PutOk to both clients' puts of version 0.
            return self.blame("", second)
        return (
            self._intrusion(first)
            or self._intrusion(second)
            or self._unearned(second)
            or self._unearned(first)
            or self._takeover(first, second)
        )

    def _intrusion(self, holder: Operation) -> Cause | None:
        """Find a put by anything but an acquire that replaced the holder's value.

        Only the first applied put after the holder's own matters, because a correct client may take
        the lock once that put has freed it. If the holder has no put, its call's start counts instead.
        """
        own = _of(holder, self._applied)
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
                return self.blame(proof, culprit)
            if own and (cause := self._unearned(released)):
                # c2's put is applied. c1's is not, but its acquire returns anyway. c1's release
                # then frees c2's lock, and c3 acquires it. The mistake is in c1's acquire.
                return cause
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
        cause = self.blame(proof, culprit)
        return cause._replace(rejected=[write.message, culprit])

    def trusted_maybe(self, acquire: Operation) -> Cause | None:
        """Explain an acquire that returned right after a rejected put had raised `Maybe`."""
        puts = _of(acquire, self._writes)
        if self._has_won(acquire) or not (puts and puts[-1].maybe):
            return None
        if self._calls(acquire)[-1].body.type != "put":
            return None
        # c1 and c2 both put on version 0. c2's put is rejected and raises Maybe, and its acquire
        # returns without a get.
        proof = (
            f"{puts[-1]}. It then returned without another request to find out who the holder is"
        )
        return self.blame(proof, acquire)

    def _has_won(self, acquire: Operation) -> bool:
        return any(write.now <= (acquire.returned or 0) for write in _of(acquire, self._applied))

    def _unearned(self, acquire: Operation) -> Cause | None:
        """Explain an acquire that returned although none of its puts was applied."""
        if self._has_won(acquire):
            return None
        if cause := self.trusted_maybe(acquire):
            return cause
        puts, calls = _of(acquire, self._writes), self._calls(acquire)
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
                proof = f"{both} both put {brief(read.value)}, so that value identifies no holder"
                cause = self.blame(proof, acquire)
                return cause._replace(moment=calls[0].sent, rejected=[puts[-1].message, acquire])
            # c2 reads c1's ID again and again, and finally gives up waiting and returns.
            proof += f", after reading {brief(read.value)}, which {other} had stored"
        return self.blame(proof, acquire)

    def _takeover(self, first: Operation, second: Operation) -> Cause:
        """Explain two acquires whose puts were both applied."""
        wins = [write for each in (first, second) for write in _of(each, self._applied)[-1:]]
        if len(wins) < 2 or wins[0].body.key != wins[1].body.key:
            # c1 and c2 each create a key of their own for the same lock.
            return self.blame(". ".join(map(str, wins)), second, sure=False)
        # c1 puts its ID as version 1. c2 reads it, and puts its own ID on version 1.
        earlier = min(wins, key=lambda write: write.found)
        successor = earlier.body.key, earlier.found + 1
        later = next(w for w in self._applied if (w.body.key, w.found) == successor)
        owner, taker = earlier.operation, later.operation
        proof = (
            f"{taker.client} put {brief(later.body.value)} over the value that {owner.client} "
            f"had stored as version {later.found}, {(later.now - earlier.now) / 1e6:.3f} s earlier"
        )
        cause = self.blame(proof, taker, self._is_claim(later))
        return cause._replace(rejected=[later.message, taker])

    # ---- long waits ------------------------------------------------------------------------------

    def _long_wait(self) -> Cause:
        """Explain why an acquire has missed its deadline."""
        now, waiters = self._wire.cluster.engine.now, self._pending("acquire")
        if not waiters:
            # The deadline has passed while no running client was in acquire.
            return Cause()
        waiter = min(reversed(waiters), key=self._has_holder)
        if not self._has_proof:
            # The student's own server or clerk may have kept the client waiting.
            return self.blame("", waiter)
        if not (calls := self._calls(waiter)):
            # c1's acquire sleeps past the deadline before its first get.
            return Cause(f"{describe(waiter)} has sent no request.", rejected=waiter)
        key = ([call for call in calls if call.body.type == "get"] or calls)[-1].body.key
        if not (writes := [write for write in self._applied if write.body.key == key]):
            # c1's gets keep raising KeyDoesNotExist, and it never puts.
            proof = f"No put has created the key {short(key)}"
            return self.blame(proof, waiter, sure=False)
        if not (own := [write for write in writes if write.operation.args == waiter.args]):
            # c1 holds the lock "a". c2's acquire of "a " strips the name, and polls the key "a".
            both = f"{describe(writes[-1].operation)} and {describe(waiter)}"
            proof = f"{both} use the same key {short(key)}"
            return self.blame(proof, waiter)
        # Leases that their owners do not recognize expire and replace each other.
        for write in takewhile(lambda w: w.maybe and w.operation in waiters, reversed(writes)):
            if now - write.now > _SETTLED:
                # c1's put is applied but raises Maybe. c1 then waits for its own ID to go away.
                proof = f"{write}. That acquire is still waiting, although its own put has won"
                return self.blame(proof, write.operation)
            now = write.now
        # c1's release puts "free", and the next acquire keeps waiting for "".
        proof = f"The key last changed when {own[-1]}"
        if len(own) > 1 and own[-1].body.value == own[-2].body.value:
            # c1's release puts c1's ID again.
            proof += ", but left the value unchanged"
        waiter = own[-1].operation if own[-1].operation in waiters else waiter
        return self._wrong_release(own[-1]) or self.blame(proof, waiter, sure=False)

    def _wrong_release(self, last: Write) -> Cause | None:
        """Find a release that should have undone the last put, or should not have sent it."""
        writer = last.operation
        if writer.name == "release" and not self._acquires[id(writer)]:
            # The lock is free. c1 calls release without an acquire, and puts its ID.
            return self.blame(f"{last}, although it held nothing", writer)
        for release in self._history:
            if release.returned is not None and self._acquires.get(id(release)) is writer:
                # c1 acquires the lock. Its release returns without a put, or after a rejected one.
                proof = f"{describe(release)} returned, but the store has received no put from it"
                if puts := _of(release, self._writes):
                    proof = str(puts[-1])
                return self.blame(proof, release)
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
