"""The subprocess that replays a notebook's games, so that an infinite loop or a leak can be stopped."""

from __future__ import annotations

import faulthandler
from pathlib import Path

import msgspec

from autograder.grading.child_process import ChildProcess, RunnerCrashed, connect_to_parent
from autograder.grading.notebook import play_memory
from autograder.play.replay import Question, answer
from labs.node.hosts.error_reports import Roots, describe_stuck
from labs.node.hosts.limits import MEMORY

TIME_LIMIT = 30.0  # real seconds per replay


class ReplayFailed(Exception):
    """The process ended before it answered. The message is for the player."""


class ReplayProcess(ChildProcess):
    """A process that answers each line of JSON with another, until the kernel exits."""

    def __init__(self) -> None:
        super().__init__(
            __name__,
            PYTHONHASHSEED="1",  # for sets in prints and messages, which keep their own order
            MALLOC_ARENA_MAX="1",  # each thread's arena would take 64 MiB of the memory limit
        )

    def answer(self, question: Question, root: Path) -> str:
        """Return the answer to a question as JSON, or raise `ReplayFailed`."""
        try:
            self.send(msgspec.json.encode([question, str(root), TIME_LIMIT]))
            return next(self.lines()).decode()
        except RunnerCrashed as crash:
            raise ReplayFailed(_explain(str(crash), root)) from None
        except (OSError, ValueError):  # a pipe is closed
            raise ReplayFailed(_explain("", root)) from None


def _explain(errors: str, root: Path) -> str:
    if play_memory.EXCEEDED in errors:
        limit = f"at the memory limit of {MEMORY / 2**30:g} GiB"
    elif "Timeout (" in errors:  # from faulthandler
        limit = f"after {TIME_LIMIT:g} s"
    else:
        return " ".join(["The game's process has exited.", *errors.splitlines()[-1:]])
    problem = f"Stopped {limit}, perhaps in an infinite loop."
    return describe_stuck(problem, errors, Roots(str(root)))[0]


def main() -> None:
    """Answer questions until the kernel exits."""
    receive, send = connect_to_parent()
    guard = play_memory.MemoryGuard(MEMORY)
    while True:
        question, root, limit = msgspec.json.decode(receive(), type=tuple[Question, str, float])
        faulthandler.dump_traceback_later(limit, exit=True)
        with guard.watching():
            result = answer(question, Path(root))
        faulthandler.cancel_dump_traceback_later()
        send(msgspec.json.encode(result))


if __name__ == "__main__":
    main()
