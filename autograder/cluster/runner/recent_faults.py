"""The faults that a test injected shortly before a failure, in words."""

from __future__ import annotations

from collections.abc import Sequence

from autograder.checkers import Operation
from autograder.cluster.trace import Event

MAX_FAULTS = 4
_RECENT = 15_000_000  # microseconds; longer than the timeouts that the labs prescribe
_NODE_FAULTS = {
    "crash": "{node} crashed {detail}",
    "strike": "{node}: {detail}",
    "pause": "{node} was paused",
    "slow": "{node} was slowed by {detail}",
    "jump": "the wall clock of {node} jumped by {detail}",
}


def recent_faults(events: Sequence[Event], evidence: Sequence[Operation]) -> tuple[str, ...]:
    """Describe the latest different faults, oldest first."""
    found: dict[str, int] = {}
    for event in events:
        if event.kind == "cut" or event.kind in _NODE_FAULTS:
            form = _NODE_FAULTS.get(event.kind, "{detail}")
            text = form.format(node=event.node, detail=event.detail).strip()
            found.pop(text, None)
            found[text] = event.now
    return tuple(f"at {now / 1e6:.3f} s: {text}" for text, now in found.items())[-MAX_FAULTS:]
