"""The contract of a clerk: the outcomes that it may report, given the replies that it has received."""

from __future__ import annotations

import enum
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from itertools import groupby

from autograder.checkers import MAYBE
from autograder.suites.support.operations.requests import (
    DEPOSED,
    MISMATCH,
    MISSING,
    OK,
    OLD_REQUEST,
    TIMEOUT,
    UNAVAILABLE,
    Outcome,
    describe,
    is_result,
)
from autograder.suites.support.stores.store_models import Command, StoreModel, VersionedModel
from autograder.testkit import Requirement, Session

PROMPT = 0.01  # seconds for which any clerk waits for a reply
_REJECTIONS = {MISSING, MISMATCH}
_MAX_GROUPS = 4  # of equal attempts in a message


class Breach(enum.Enum):
    """A way to break the contract."""

    OVERDUE = "an operation did not end although the faults had"
    GAVE_UP = "an operation raised an error where it had to retry"
    WRONG_ERROR = "an operation received its outcome, but raised an unrelated error"
    WRONG_READ = "a get returned something that the key did not hold during the call"
    WRONG_OUTCOME = "a write reported an outcome that it had not received"
    CHANGED_REQUEST = "the clerk sent a write that no caller had asked for"
    # Only where the server does not deduplicate:
    MISSING_MAYBE = "a put reported a rejection although another attempt was in doubt"
    # Only where it does:
    REUSED_ID = "a new write had the client name and number of an earlier one, or a lower number"
    CHANGED_ID = "the attempts at one write had different client names or numbers"
    # Harmless:
    WRONG_REJECTION = "a put raised KeyDoesNotExist for PreconditionFailed, or the reverse"
    MAYBE_AFTER_SUCCESS = "a retried put received PutOk, and raised Maybe"
    MAYBE_WITHOUT_RETRY = "a put was sent once and rejected, and raised Maybe"
    MAYBE_AFTER_REFUSALS = "a put raised Maybe although all its earlier attempts were refused"
    MAYBE_DESPITE_ID = "a rejected or retried put raised Maybe, although the server deduplicates"


@dataclass(frozen=True)
class ClerkContract:
    """The part of the contract that one handout states.

    Only a hardening test sets `overlaps`, `cancels`, `busy` or `unusual_inputs`.

    Attributes:
        requirements: The requirement to cite for each breach. Any other breach is tolerated.
        store: The class of the model.
        deduplicates: Whether writes have a client name and a number, so that there is no `Maybe`.
        refusal: The error of a server that has not executed a request.
        deposes: Whether a server may reply with `Deposed`.
        overlaps: Whether several tasks may use one clerk concurrently.
        cancels: Whether calls may be canceled. The sessions must then be of `CANCELABLE`.
        busy: Whether a lone server may reply with `Unavailable`. A member of a group always may.
        unusual_inputs: Whether calls may have odd text and negative versions.
        max_rate: The requests per second for one operation, which set the length of a long outage.
        patience: The seconds after the last fault within which an operation must end.
    """

    requirements: Mapping[Breach, Requirement]
    store: type[StoreModel] = VersionedModel
    deduplicates: bool = False
    refusal: int = UNAVAILABLE
    deposes: bool = False
    overlaps: bool = False
    cancels: bool = False
    busy: bool = False
    unusual_inputs: bool = False
    max_rate: int = 50
    patience: float = 30.0

    def __post_init__(self) -> None:
        needed = {Breach.OVERDUE, Breach.GAVE_UP, Breach.WRONG_ERROR, Breach.WRONG_READ}
        needed |= {Breach.WRONG_OUTCOME, Breach.CHANGED_REQUEST}
        ids = {Breach.REUSED_ID, Breach.CHANGED_ID}
        needed |= ids if self.deduplicates else {Breach.MISSING_MAYBE}
        if missing := needed - {*self.requirements}:
            raise ValueError(f"no requirement for {sorted(breach.name for breach in missing)}")


@dataclass
class Attempt:
    """One request, with times in seconds.

    Attributes:
        id: Its client name and number, where the server deduplicates.
        executed: Its outcome at the store, once it has been executed.
        reply: The first reply that has reached the clerk's process, at the time `received`.
    """

    command: Command
    sent: float
    id: tuple[str, int] | None = None
    executed: Outcome | None = None
    reply: Outcome | None = None
    received: float = 0.0

    @property
    def is_prompt(self) -> bool:
        """Whether a reply came so soon that the clerk must have seen it."""
        return self.reply is not None and self.received - self.sent < PROMPT

    def __str__(self) -> str:
        if self.reply is None:
            return "had no reply" + (", but took effect" if self.executed == OK else "")
        late = "" if self.is_prompt else f" after {self.received - self.sent:.2g} s"
        return f"received {describe(self.reply)}{late}"


@dataclass(eq=False)
class ClerkCall:
    """One operation of a clerk.

    Attributes:
        index: Its position in the history.
        possible: Each outcome that the store would have given it at some time during the call.
        attempts: The equal requests that its process sent during the call, from any task.
        twins: The equal calls of its process that may have sent some of those requests.
        used_ids: The client names and numbers that were in use before the call.
        sent: The requests from its own task, whatever their content.
    """

    clerk: Session
    command: Command
    index: int
    possible: list[Outcome]
    twins: list[ClerkCall]
    used_ids: frozenset[tuple[str, int]]
    attempts: list[Attempt] = field(default_factory=list)
    outcome: Outcome | None = None
    is_canceled: bool = False
    sent: list[Command] = field(default_factory=list)

    @property
    def replies(self) -> list[Outcome]:
        """The replies that have reached its process."""
        return [attempt.reply for attempt in self.attempts if attempt.reply is not None]

    @property
    def is_applied(self) -> bool:
        """Whether the store has applied one of its attempts."""
        return any(attempt.executed == OK for attempt in self.attempts)

    @property
    def is_in_doubt(self) -> bool:
        """Whether the clerk cannot exclude that this put has been or will be applied."""
        if not self.twins:
            return any(attempt.reply in (None, DEPOSED, OK) for attempt in self.attempts)
        return self.is_applied and all(twin.outcome == MISMATCH for twin in self.twins)

    def describe_attempts(self) -> str:
        """Return a sentence with the fates of the last attempts."""
        fates, first = [], 1
        for fate, group in groupby(map(str, self.attempts)):
            last = first + len([*group]) - 1
            which = f"attempt {first}" if first == last else f"attempts {first} to {last}"
            fates.append(f"{which} {fate}")
            first = last + 1
        subject = "this call and the equal ones in progress" if self.twins else "this call"
        return f"For {subject}, {'; '.join(fates[-_MAX_GROUPS:]) or 'the clerk sent no request'}."


Breaches = Iterator[tuple[Breach, str]]  # each with the expected behavior


def breaches(contract: ClerkContract, call: ClerkCall) -> Breaches:
    """Yield the breaches of a call that has just ended, the most serious one first."""
    is_get = call.command[0] == "get"
    if contract.deduplicates and not is_get:
        yield from _check_ids(call)
    if not is_result(call.outcome):
        if not call.is_canceled:
            yield from _check_error(contract, call)
    elif not is_get:
        yield from _check_write(contract, call)
    elif call.outcome not in call.possible:
        yield Breach.WRONG_READ, _either(call.possible)


def _either(outcomes: list[Outcome]) -> str:
    return " or ".join(dict.fromkeys(map(describe, outcomes)))


def _check_ids(call: ClerkCall) -> Breaches:
    ids = [*dict.fromkeys(attempt.id for attempt in call.attempts if attempt.id)]
    new = [id for id in ids if id not in call.used_ids]
    shown = " and ".join(
        f"client {client!r:.50} with number {number}" for client, number in ids[:2]
    )
    is_old = OLD_REQUEST in call.replies and not call.twins
    if len(new) > 1 + len(call.twins):
        yield Breach.CHANGED_ID, f"the same name and number in every attempt, but it sent {shown}"
    elif ids and not call.is_canceled and (is_old or not new):
        yield Breach.REUSED_ID, f"a higher number than in any earlier write, but it sent {shown}"


def _check_write(contract: ClerkContract, call: ClerkCall) -> Breaches:
    outcome, results = call.outcome, [*filter(is_result, call.replies)]
    is_rejection = outcome in _REJECTIONS
    if is_rejection and (call.twins or not call.attempts):  # the clerk may know the version
        results += [each for each in call.possible if each in _REJECTIONS]
    if not contract.deduplicates:
        # A clerk that reads the key may find proof of the rejection, which harms no caller.
        is_proven = ("get", call.command[1]) in call.sent and not call.is_applied
        is_guess = is_rejection and call.is_in_doubt and not is_proven
        if is_guess and results and MISSING not in results:
            yield Breach.MISSING_MAYBE, "Maybe, because another attempt may have been applied"
        if outcome == MISMATCH and MISSING in results and call.is_in_doubt:
            yield Breach.MISSING_MAYBE, "Maybe or KeyDoesNotExist"
        if outcome == OK and any(twin.outcome == OK for twin in call.twins):
            yield Breach.WRONG_OUTCOME, "only one of two equal puts to succeed"
        if outcome == OK and OK not in results and MISMATCH in results and call.is_in_doubt:
            yield Breach.MISSING_MAYBE, "Maybe, because no attempt received PutOk"
    if outcome not in results:
        is_misnamed = is_rejection and _REJECTIONS & {*results}
        breach = Breach.WRONG_REJECTION if is_misnamed else Breach.WRONG_OUTCOME
        yield breach, _either(results) or "the clerk to wait for the server's reply"


def _check_error(contract: ClerkContract, call: ClerkCall) -> Breaches:
    outcome, attempts = call.outcome, call.attempts
    assert isinstance(outcome, int)
    may_doubt = call.command[0] == "put" and not contract.deduplicates
    results = [*filter(is_result, call.replies)]
    if outcome == TIMEOUT or not results:
        yield Breach.GAVE_UP, "the clerk to retry until it receives a result or a rejection"
    elif outcome == MAYBE and may_doubt:
        if not call.twins:
            yield from _check_maybe(call)
    elif outcome == MAYBE and call.command[0] == "put" and (attempts[1:] or results != [OK]):
        yield Breach.MAYBE_DESPITE_ID, _either(results)
    else:
        is_open = may_doubt and OK not in results and call.is_in_doubt
        yield Breach.WRONG_ERROR, "Maybe" if is_open else _either(results)


def _check_maybe(call: ClerkCall) -> Breaches:
    *earlier, last = call.attempts
    if not earlier:
        breach = Breach.WRONG_ERROR if last.reply == OK else Breach.MAYBE_WITHOUT_RETRY
        yield breach, _either(call.replies)
    elif last.reply == OK and last.is_prompt:
        if not any(each.received >= last.sent - PROMPT and not each.is_prompt for each in earlier):
            yield Breach.MAYBE_AFTER_SUCCESS, "success"
    elif not call.is_in_doubt and all(e.is_prompt and e.received <= last.sent for e in earlier):
        yield Breach.MAYBE_AFTER_REFUSALS, _either(call.replies[-1:])
