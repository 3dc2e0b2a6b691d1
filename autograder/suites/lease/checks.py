"""The checks of each acquisition against the earlier ones: its token, and the last holder's duration.

Any reply may be late, so the test does not know exactly when a lease started. It knows the earliest
possible time, `Grant.since`, and that the lease had started by `Grant.returned`. The checks use whichever
end favors the program. In the examples, a lease lasts 10 s.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from autograder.checkers import Operation
from autograder.suites.lease import requirements as req
from autograder.suites.lock.harness.clients import Client


class Grant(NamedTuple):
    """One acquisition of a lease, with times in seconds."""

    client: Client
    token: int
    called: float  # when `acquire` was called
    since: float  # the earliest time at which the lease can have started
    last_put: float | None  # when the store last applied a put of the client's process since then
    returned: float  # when `acquire` returned
    operation: Operation


def check_token(grant: Grant, others: Iterable[Grant], until: float) -> None:
    """Check that a token is unique, and higher than all that had been returned by the time `until`.

    For example, c1 calls `acquire` at 1 s, its put is applied at once, and the reply with token 4 is
    delayed until 13 s. If c2 received token 5 at 12 s, c1's lease had expired by then, and all is well.
    If c2 received it at 0.5 s or at 6 s, c1 needed a higher one.
    """
    for other in others:
        is_outdated = grant.token < other.token and other.returned <= until
        if grant.token == other.token or is_outdated:
            raise req.HIGHER_TOKEN.broken(
                f"{grant.client.id} received token {grant.token} at {grant.returned:.3f} s, after "
                f"{other.client.id} had received token {other.token} at {other.returned:.3f} s; "
                "expected a higher token",
                (other.operation, grant.operation),
            )


def was_overtaken(grant: Grant, holder: Grant, seconds: float) -> bool:
    """Return whether a lease expired and passed to `holder` before its own `acquire` returned.

    For example, c1's put is applied at 1 s, c2 takes the expired lease with token 5 at 12 s, and c1's
    `acquire` returns token 4 at 13 s. No client can rule this out, and the lower token makes it harmless.
    """
    earliest_expiry = grant.since + seconds
    return grant.token < holder.token and earliest_expiry <= holder.returned


def check_duration(grant: Grant, holder: Grant, name: str, seconds: float) -> None:
    """Check that the lease of `holder`, which has not released it, can have expired before a grant."""
    if grant.returned >= holder.since + seconds:
        # c1's put is applied at 1 s, and c2's acquire returns at 11 s or later.
        return
    if grant.last_put is not None and grant.last_put + seconds <= holder.since:
        # c2's put is applied at 1 s, c1 takes the expired lease at 12 s with token 5, and c2's acquire
        # returns token 6 at 13 s. Rule 3 allows such a late return, but only with a lower token.
        raise req.HIGHER_TOKEN.broken(
            f"{grant.client.id} received token {grant.token} at {grant.returned:.3f} s for a "
            f"lease that had expired and passed to {holder.client.id}; expected a token below "
            f"{holder.client.id}'s, {holder.token}",
            (holder.operation, grant.operation),
        )
    # c1's put is applied at 1 s, and c2's acquire returns at 9 s.
    raise req.FULL_DURATION.broken(
        f"{grant.client.id} acquired the lease {name!r} at {grant.returned:.3f} s, although "
        f"{holder.client.id} has held it only since {holder.since:.3f} s; "
        f"expected the lease to last {seconds:g} s",
        (holder.operation, grant.operation),
    )
