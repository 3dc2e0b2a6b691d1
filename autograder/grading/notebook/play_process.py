"""The subprocess that replays a notebook's games, so that an infinite loop can be stopped."""

from __future__ import annotations

import faulthandler
import os
import threading
from pathlib import Path
from queue import SimpleQueue

import msgspec

from autograder.grading.notebook.check_run import ChildProcess, RunnerCrashed
from autograder.play.replay import Question, answer
from labs.node.hosts.error_reports import Roots, describe_stuck

TIME_LIMIT = 30.0  # real seconds per replay


class ReplayFailed(Exception):
    """The process ended before it answered. The message is for the player."""


class ReplayProcess(ChildProcess):
    """A process that answers each line of JSON with another, until the kernel exits."""

    def __init__(self) -> None:
        super().__init__(__name__)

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
    if "Timeout (" in errors:  # from faulthandler
        problem = f"Stopped after {TIME_LIMIT:g} s, perhaps in an infinite loop."
        return describe_stuck(problem, errors, Roots(str(root)))[0]
    return " ".join(["The game's process has exited.", *errors.splitlines()[-1:]])


def main() -> None:
    """Answer questions, on descriptors that the student's code neither reads nor prints to."""
    source, out = os.fdopen(os.dup(0), "rb"), os.fdopen(os.dup(1), "wb")
    questions = SimpleQueue[bytes]()
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    os.dup2(2, 1)

    def read_until_the_kernel_exits() -> None:
        for line in source:
            questions.put(line)
        os._exit(0)

    threading.Thread(target=read_until_the_kernel_exits, daemon=True).start()
    while True:
        question, root, limit = msgspec.json.decode(
            questions.get(), type=tuple[Question, str, float]
        )
        faulthandler.dump_traceback_later(limit, exit=True)
        result = answer(question, Path(root))
        faulthandler.cancel_dump_traceback_later()
        out.write(msgspec.json.encode(result) + b"\n")
        out.flush()


if __name__ == "__main__":
    main()
