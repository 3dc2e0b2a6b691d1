"""The detection of a leader that repeats one exchange without progress, and of a storm of elections.

Such a server sends thousands of requests per second, so waiting for a test's time limit would be slow.
"""

from __future__ import annotations

from collections import defaultdict

from autograder.suites.raft import requirements as req
from autograder.suites.raft.harness.exchanges import Exchange
from autograder.suites.raft.harness.wire import Appended, AppendEntries, RequestVote
from autograder.testkit import Event

# This is eight times the rate that rule 2 allows.
_REPEATS, _PERIOD = 60, 150_000  # round trips, and microseconds
_REJECTIONS = 55  # fewer, because the rejection explains a cycle that has both kinds of reply
_ELECTIONS = 100  # in a second; a timeout that outlasts the scripted heartbeats allows under 20


class LivelockDetector:
    """A count of the round trips in which a leader sends the same request and gets the same reply."""

    def __init__(self) -> None:
        # The times of the replies, by leader and then by the contents of the exchange.
        self._replies: defaultdict[str, dict[object, list[int]]] = defaultdict(dict)
        self._busy: set[str] = set()  # the servers that have applied nothing since a `submit`
        self._elections: defaultdict[str, list[tuple[int, int]]] = defaultdict(list)  # term, time

    def check_election(self, server: str, term: int, now: int) -> None:
        """Count a `RequestVote`, and raise a `Violation` if its sender starts elections too fast."""
        started = self._elections[server]
        if not started or term > started[-1][0]:
            started.append((term, now))
        if len(started) >= _ELECTIONS and (elapsed := now - started[-_ELECTIONS][1]) < 1_000_000:
            raise req.ELECTS_LEADER.broken(
                f"{server} started {_ELECTIONS} elections in {elapsed / 1e3:.0f} ms; expected at most one "
                "per election timeout",
                at_fault=server,
            )

    def note_work(self, event: Event) -> None:
        """Restart a server's counts when its service acts, because each call may cause a heartbeat."""
        if event.kind == "told":
            self._busy.discard(event.node)
        elif event.calls("submit"):
            self._busy.add(event.node)
        if not event.calls("look"):
            self._replies.pop(event.node, None)

    def check(self, call: Exchange) -> None:
        """Count an exchange whose reply was just sent, and raise a `Violation` if it repeats too fast."""
        request, reply = call.request, call.reply
        if isinstance(request, RequestVote) or reply is None:
            return
        is_rejected = isinstance(reply, Appended) and not reply.success
        previous = None
        if isinstance(request, AppendEntries):
            previous = request.prev_log_index
            if not is_rejected and request.leader_commit < request.last[0]:
                return  # rule 2 limits only an idle leader
        contents = call.dest, request.term, previous, request.last, reply
        times = self._replies[call.src].setdefault(contents, [])
        if times and call.sent <= times[-1]:
            return  # the leader had not seen the previous reply
        times.append(call.replied)
        repeats = _REJECTIONS if is_rejected else _REPEATS
        if len(times) < repeats or (elapsed := times[-1] - times[-repeats]) > _PERIOD:
            return
        if reply.term > request.term:
            unmet, expected = req.ADOPTS_TERM, f"{call.src} to step down"
        elif is_rejected:
            unmet, expected = req.REPAIRS, "them to find an index at which their logs match"
        elif call.src in self._busy:
            unmet, expected = req.COMMITS, "a request with the command that was submitted"
        else:
            return  # a leader that only wastes messages fails only the tests of rule 2
        raise unmet.broken(
            f"{call.src} sent {call.dest} the same request {repeats} times in {elapsed / 1e3:.0f} ms, "
            f"and each time {call.dest} {call}; expected {expected}",
            involved=[call.src, call.dest],
            details={"index": request.last[0] if previous is None else previous},
            rejected=call.request_message,
        )
