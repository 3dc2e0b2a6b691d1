"""The rows of a failure's traceback and of its failed tasks, with one row for each frame."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from autograder.base.failure import Frame, Traceback
from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.base.wording import counted

_CUT = "…"
_MAX_LISTED = 2  # failed tasks
_MIN_SOURCE = 20  # columns
_LINKS = {
    "cause": "which caused:",
    "context": "and while handling that:",
    "group": "and in the same group:",
}


def format_traceback(
    traceback: Traceback, known: str = "", width: int = MAX_SENTENCE, frames: int | None = None
) -> str:
    """Format the frames of each exception of a chain, outermost first, with the exception below them.

    Args:
        traceback: The traceback.
        known: Text that the reader has seen. The last exception is not repeated if it is there.
        width: The columns at which a frame's row is cut.
        frames: The most frames to show of each exception. The middle ones are omitted.
    """
    rows: list[str] = []
    for each in traceback.chain:
        rows += _frame_rows(_shortened(each.frames, frames), width)
        if each is not traceback.chain[-1]:
            hint = f" ({each.hint})" if each.hint else ""
            rows.append(f"{each.text}{hint}, {_LINKS.get(each.link, '')}")
        elif each.text not in known:
            rows.append(each.text)
    rows += [each.hint for each in traceback.chain[-1:]]
    return "\n".join(line(row, MAX_SENTENCE) for row in rows if row)


def format_tasks(
    tasks: Sequence[Traceback], width: int = MAX_SENTENCE, frames: int | None = None
) -> str:
    """Format failed tasks. Only the first has its frames, and only if it is not minor."""
    listed = [task for task in tasks[:_MAX_LISTED] if task is tasks[0] or not task.is_minor]
    rows: list[str] = []
    for task in listed:
        is_detailed = not rows and not task.is_minor
        rows.append(line(_headline(task, is_detailed), MAX_SENTENCE))
        rows += [format_traceback(task, task.raised.text, width, frames)] * is_detailed
    if others := len(tasks) - len(listed):
        rows.append(
            f"({counted(others, 'other exception')} also ended {'tasks' if others > 1 else 'a task'})"
        )
    return "\n".join(filter(None, rows))


def _headline(task: Traceback, is_detailed: bool) -> str:
    frames = task.raised.frames
    name = f"{frames[0].function}()" if frames else "A task"
    also = f" (also on {', '.join(task.others)})" if task.others else ""
    place = f"{frames[-1].place}: " if frames and not is_detailed else ""
    return (
        f"{name} ended on {task.node} at {task.time / 1e6:.3f} s{also}: {place}{task.raised.text}"
    )


def _shortened(frames: tuple[Frame, ...], limit: int | None) -> Iterator[Frame | int]:
    """Yield frames, and the number of calls that are omitted between them."""
    cut = range(0)
    if limit is not None and len(frames) > limit + 1:
        cut = range(limit // 2, len(frames) - (limit + 1) // 2)
    for index, frame in enumerate(frames):
        if index not in cut:
            yield from (frame, frame.omitted) if frame.omitted else (frame,)
        elif index == cut.start:
            yield sum(1 + frames[each].omitted for each in cut)


def _frame_rows(frames: Iterator[Frame | int], width: int) -> Iterator[str]:
    for each in frames:
        if isinstance(each, int):
            yield f"({counted(each, 'more call')})"
        else:
            start = f"{each.place} in {each.function}"
            source = _fitted_source(each, max(width - len(start) - 2, _MIN_SOURCE))
            yield f"{start}: {source}" if source else start


def _fitted_source(frame: Frame, width: int) -> str:
    """Cut a line of code. Its start gives way if the expression that failed would not be visible."""
    source, start = frame.source, max(frame.source.find(frame.expression), 0)
    overflow = min(start + len(frame.expression) + len(_CUT), len(source)) - width
    if overflow > 0 and start:
        source = _CUT + source[min(overflow + len(_CUT), start) :]
    return line(source, width)
