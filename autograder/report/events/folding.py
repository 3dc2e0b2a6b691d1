"""Selection of the events that a diagram shows initially.

The others are hidden, and consecutive hidden events are collapsed into one row, called a fold.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence

from autograder.report.diagram_input import Scene
from autograder.report.events.causes import mistaken_step
from autograder.report.events.model import DiagramEvent
from autograder.report.events.relevance import Scorer

MAX_OPEN = 10  # events that are shown first, besides the one at a failure's moment
_MAX_OPEN_IF_PASSED = 14  # a run without a failure is shown in full up to this many events
_MIN_SCORE = 120
_STRICT_MIN_SCORE = 240  # applies if several operations or a message flood explain the failure
_MIN_OPEN = 4  # if fewer events reach the minimum score, any positive score is enough
# Singular and plural by event name. Other names are message types, which are used unchanged.
_NOUNS = {
    "disk": ("disk operation", "disk operations"),
    "file": ("file operation", "file operations"),
    "cut": ("network fault", "network faults"),
    "heal": ("network recovery", "network recoveries"),
    "start": ("node start", "node starts"),
    "crash": ("crash", "crashes"),
    "strike": ("simulated crash", "simulated crashes"),
    "exit": ("node exit", "node exits"),
    "pause": ("pause", "pauses"),
    "timeout": ("early timeout", "early timeouts"),
    "resume": ("end of a pause", "ends of pauses"),
    "other": ("other event", "other events"),
    "answer": ("reply", "replies"),
    # Events of Raft and the fake Raft.
    "entry": ("new entry", "new entries"),
    "commit": ("commit", "commits"),
    "leads": ("new leader", "new leaders"),
    "follows": ("step-down", "step-downs"),
    "question": ("call by the test", "calls by the test"),
    "command": ("command", "commands"),
    "applied": ("apply", "applies"),
    "restored": ("snapshot restore", "snapshot restores"),
    "request_vote": ("RequestVote", "RequestVote"),
    "heartbeat": ("heartbeat", "heartbeats"),
    "entries": ("AppendEntries", "AppendEntries"),
    "snapshot": ("snapshot", "snapshots"),
    "vote": ("vote", "votes"),
    "refusal": ("rejection", "rejections"),
}


def select_events(
    scene: Scene, moments: Sequence[DiagramEvent], causes: Iterable[int] = ()
) -> list[int]:
    """Return the sorted indexes of the events that best explain the run.

    `causes` holds the indexes of events that a lab knows to be relevant.
    """
    indexes = range(len(moments))
    if len(indexes) <= (MAX_OPEN if scene.evidence or scene.seen else _MAX_OPEN_IF_PASSED):
        return list(indexes)
    scorer = Scorer(scene, moments, causes)
    scores = [scorer.score(i) for i in indexes]
    best = sorted(indexes, key=lambda i: (-scores[i], -i))[:MAX_OPEN]
    for i in best:
        if i in scorer.floods:
            moments[i].note = scorer.describe_frequency(moments[i])
        elif count := scorer.count_retries(moments[i]):
            moments[i].note = f"{moments[i].note}, one of {count:,}".removeprefix(", ")
    min_score = _STRICT_MIN_SCORE if len(scene.evidence) > 1 or scorer.floods else _MIN_SCORE
    selected = [i for i in best if scores[i] >= min_score]
    if len(selected) < _MIN_OPEN and not scorer.floods:
        selected = [i for i in best if scores[i] > 0]
    selected = [*dict.fromkeys([*selected, *mistaken_step(scene, moments)])][:MAX_OPEN]
    return sorted({*selected, *single_gaps(selected, len(indexes))[: MAX_OPEN - len(selected)]})


def single_gaps(telling: Sequence[int], count: int) -> list[int]:
    """Return the hidden events whose neighbors are both visible, since hiding them saves no space.

    Args:
        telling: The selected indexes.
        count: The number of events.
    """
    visible = {-1, count, *telling}
    return [i for i in range(count) if i not in visible and {i - 1, i + 1} <= visible]


def fold_label(moments: Sequence[DiagramEvent]) -> str:
    """Summarize hidden events: `57 hidden events: 19 get_task, 19 wait, 19 replies`."""
    if len(moments) == 1:
        return f"1 hidden event: {moments[0].text}"
    names = [event.name for event in moments if not (event.has("end") or event.has("reply"))]
    counts = Counter(names).most_common()
    if replies := len(moments) - len(names):
        counts.append(("answer", replies))
    summary = ", ".join(f"{count:,} {_noun(name, count)}" for name, count in counts[:3])
    return f"{len(moments):,} hidden events: {summary}" + (" …" if len(counts) > 3 else "")


def _noun(name: str, count: int) -> str:
    singular, plural = _NOUNS.get(name, (name, name))
    return singular if count == 1 else plural
