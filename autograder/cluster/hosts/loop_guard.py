"""The `LoopGuard`, which stops an infinite loop where neither a signal nor a kill can: in a browser."""

from __future__ import annotations

import sys
import traceback
from pathlib import Path
from time import monotonic  # the inline host replaces `time.monotonic` inside nodes
from types import CodeType, FrameType
from typing import Any

from labs.node.hosts.control import Raised
from labs.node.hosts.error_reports import Roots
from labs.node.hosts.tracebacks import describe_stack

MIN_ITERATIONS = 500_000  # of all loops in one step
MIN_SECONDS = 3.0
_TOOL_ID = 4  # one that Python does not reserve
_NEVER_ENDED = (
    "this loop never ended or awaited anything that takes time, so it was stopped. Check its "
    "condition. If it waits for a message or another task, add await asyncio.sleep(0.01)"
)


class InfiniteLoop(SystemExit):
    """The guard has stopped a loop. Neither asyncio nor `except Exception` catches this."""


class LoopGuard:
    """A counter of the loop iterations in the code of a solution directory.

    A loop is stopped once its step exceeds both `MIN_ITERATIONS` and `MIN_SECONDS`. The count protects
    a correct program on a slow or suspended machine. From then on, every loop raises `InfiniteLoop`
    until the next `reset`, so a bare `except` only delays the end.

    Attributes:
        message: The location and description of the loop that was stopped, or "".
        traceback: The program's stack at that moment.
    """

    def __init__(self, root: Path) -> None:
        self._roots = Roots(str(root))
        self._prefix = f"{root.resolve()}/"
        self._latest: tuple[CodeType, int] | None = None
        self.reset()

    def install(self) -> None:
        """Begin to count, for the rest of the process's life. This needs Python 3.12 or later."""
        monitoring: Any = vars(sys)["monitoring"]
        self._disable = monitoring.DISABLE
        monitoring.use_tool_id(_TOOL_ID, "loop guard")
        monitoring.register_callback(_TOOL_ID, monitoring.events.JUMP, self._on_jump)
        monitoring.set_events(_TOOL_ID, monitoring.events.JUMP)

    def reset(self) -> None:
        """Begin a new step."""
        self.message = self.traceback = ""
        self.chain: list[Raised] = []
        self._iterations = 0
        self._outermost: FrameType | None = None
        self._loops: dict[FrameType, int] = {}  # the offset of each frame's outermost active loop

    def forbid_loops(self) -> None:
        """Stop every loop at the end of its current iteration, until the next `reset`."""
        self._iterations, self.message = MIN_ITERATIONS, "the node has ended"

    def blame_latest_loop(self, iterations: int = 0) -> None:
        """Report the latest loop of a step that the host has stopped, if it had that many iterations."""
        if not self.message and self._iterations >= iterations:
            place = f"{self._place(*self._latest)}: " if self._latest else ""
            self.message = place + _NEVER_ENDED

    def _on_jump(self, code: CodeType, source: int, target: int) -> object:
        if target > source or not code.co_filename.startswith(self._prefix):
            return self._disable  # Python never reports this jump again
        self._latest = code, target
        self._iterations += 1
        if self._iterations >= MIN_ITERATIONS // 2:  # until then, counting is enough
            self._watch(sys._getframe(1), target)
        return None

    def _watch(self, frame: FrameType, target: int) -> None:
        """Record which loops are still iterating, and stop them once the step exceeds both limits."""
        if self.message:
            raise InfiniteLoop(self.message)
        if self._outermost is None:
            self._outermost = self._stack(frame)[0]
            self._deadline = monotonic() + MIN_SECONDS
        self._loops[frame] = min(target, self._loops.get(frame, target))
        if self._iterations % 1000 == 0:
            stack = self._stack(frame)
            self._loops = {each: self._loops[each] for each in stack if each in self._loops}
            if stack[0] is not self._outermost:  # the call has returned, so it was not endless
                self.reset()
            elif self._iterations >= MIN_ITERATIONS and monotonic() >= self._deadline:
                self._stop(stack)

    def _stop(self, stack: list[FrameType]) -> None:
        """Blame the outermost loop that is still iterating, because those inside it do end."""
        frame, target = next(iter(self._loops.items()))
        self.message = f"{self._place(frame.f_code, target)}: {_NEVER_ENDED}"
        lines = traceback.StackSummary.extract((each, each.f_lineno) for each in stack).format()
        self.traceback = self._roots.shorten(
            "".join(["Traceback (most recent call last):\n", *lines])
        )
        places = [(each.f_code.co_filename, each.f_lineno, each.f_code.co_name) for each in stack]
        self.chain = describe_stack(places, self._roots)
        raise InfiniteLoop(self.message)

    def _stack(self, frame: FrameType) -> list[FrameType]:
        """Return the program's frames, outermost first."""
        frames = [each for each, _ in traceback.walk_stack(frame)]
        return [each for each in frames[::-1] if each.f_code.co_filename.startswith(self._prefix)]

    def _place(self, code: CodeType, offset: int) -> str:
        line = next((n for _, end, n in code.co_lines() if n and end > offset), code.co_firstlineno)
        return self._roots.place(code.co_filename, line)
