"""A search for the replies in a failed run that a correct server could not have sent."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from autograder.base.wording import short
from autograder.suites.exactly_once.checks.request_ids import describe_request
from autograder.suites.support.explanations.causes import Cause
from autograder.suites.support.operations.wire import StoreBody, Wire

OPERATIONS = ("get", "put", "append")


class _Exchange(NamedTuple):
    """A reply of the server. `status` is "new", "duplicate" or "old"."""

    position: int
    client: str
    request: StoreBody
    reply: StoreBody
    status: str

    @property
    def result(self) -> str:
        return self.reply.value or self.reply.old

    def __str__(self) -> str:
        name = self.reply.name
        result = short(self.result) if self.reply.type in ("get_ok", "append_ok") else name
        status = "" if self.status == "new" else f" ({self.status})"
        return f"{self.client}'s {describe_request(self.request)}{status}: {result}"


def _exchanges(wire: Wire) -> Iterator[_Exchange]:
    """Yield the replies of the student's server to valid requests, and to those of the student's clerks."""
    latest: dict[str, int] = {}
    answered: set[StoreBody] = set()
    for position, (call, reply) in enumerate(wire.replies):
        request = call.body
        if request.type in OPERATIONS and (
            call.operation or (request.client and request.number > 0)
        ):
            latest[request.client] = max(latest.get(request.client, 0), request.number)
            status = "duplicate" if request in answered else "new"
            status = "old" if request.number < latest[request.client] else status
            client = call.sender if call.operation else request.client.lstrip("_")
            client = (
                f"clerk {client}" if client == request.client and not call.operation else client
            )
            yield _Exchange(position, client, request, reply, status)
            if reply.code is None:
                answered.add(request)


def wrong_replies(wire: Wire, all_errors: bool) -> Iterator[Cause]:
    """Replay the requests in the order of the server's replies, and yield the wrong replies.

    Without `all_errors`, an error reply counts only if a clerk has raised that error.
    """
    log = [*_exchanges(wire)] if wire.server in wire.cluster.members else []
    raised = {(operation.client, operation.error) for operation in wire.cluster.history}
    originals: dict[StoreBody, _Exchange] = {}
    writes: dict[str, _Exchange] = {}  # the latest one of each key
    uncertain: dict[str, bool] = defaultdict(bool)  # a failed write may have been applied
    ignored: dict[str, list[_Exchange]] = defaultdict(list)  # since the key was last read
    for each in log:
        request, code = each.request, each.reply.code
        if (
            code is not None
            and each.status != "old"
            and ((each.client, code) in raised or all_errors)
        ):
            yield _blame(wire, log, each)
            uncertain[request.key] |= request.type != "get" and each.status == "new"
        elif request.type != "get" and each.status != "new":
            ignored[request.key].append(each)
            # No clerk waits for an old request, so a wrong result for it explains no failure.
            if each.status != "old" and code is None and each.result != originals[request].result:
                yield _blame(wire, log, each, correct=originals[request].result)
        elif code is None:
            write, copies = writes.get(request.key), ignored.pop(request.key, [])
            value = write.result + write.request.value if write else ""
            if request.type != "put" and each.result != value and not uncertain[request.key]:
                context = [write, each] if write else [each]
                copies.sort(key=lambda copy: copy.status == "old")
                if copy := next((c for c in copies if _shows(each, value, c.request.value)), None):
                    yield _blame(wire, log, copy, *context, correct=value)
                yield _blame(wire, log, each, *context, correct=value)
            if request.type != "get":
                originals[request] = writes[request.key] = each


def _shows(read: _Exchange, correct: str, written: str) -> bool:
    """Return whether a wrong result looks like the effect of another write of `written`."""
    is_repeated = bool(written) and read.result.count(written) > correct.count(written)
    return read.result != correct + read.request.value and (read.result == written or is_repeated)


def _blame(
    wire: Wire,
    log: list[_Exchange],
    suspect: _Exchange,
    *context: _Exchange,
    correct: str | None = None,
) -> Cause:
    """List a mishandled request with its original, the requests before it, and its effect."""
    before = [each for each in log if each.position < suspect.position]
    original = [each for each in before if each.request == suspect.request][:1]
    own = [each for each in before if each.client == suspect.client][-1:]
    others = [] if original and context else before[-1:]
    shown = sorted({*original, *own, *others, suspect, *context}, key=lambda each: each.position)
    rows = "\n".join(map(str, shown))
    if any(each.request.number < 1 for each in shown):
        return Cause(f"A clerk sent a number below 1, and {wire.server} replied:\n{rows}")
    if correct is not None and not context:  # a duplicate with another result
        first = {each.request: each.result for each in reversed(log)}
        right = [
            e.result
            for e in log
            if e.status == "duplicate" and e.reply.old == first[e.request] != ""
        ]
        if right and not correct:
            rows += f"\nIt did repeat a result that was not empty: {short(right[0])}."
    expected = "succeed" if correct is None else f"be {short(correct)}"
    proof = f"Related replies of {wire.server}; the last one should {expected}:\n{rows}"
    return Cause(
        proof,
        wire.server,
        rejected=[wire.reply_messages[each.position] for each in (suspect, *context[::-1])],
    )
