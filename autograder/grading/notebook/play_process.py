"""The subprocess that replays a notebook's games, so that an infinite loop can be stopped."""

from __future__ import annotations

import faulthandler
import os
import threading
from pathlib import Path
from queue import SimpleQueue

import msgspec

from autograder.grading.notebook.check_run import ChildProcess, RunnerCrashed
from autograder.grading.notebook.file_sync import counted_files
from autograder.play.replay import Request, Screen, replay
from autograder.play.screen import Frame, lay_out
from labs.node.hosts.error_reports import Roots, describe_stuck

TIME_LIMIT = 30.0  # real seconds per replay


class ReplayProcess(ChildProcess):
    """A process that answers each line of JSON with another, until the kernel exits."""

    def __init__(self) -> None:
        super().__init__(__name__)

    def replay(self, request: Request, root: Path) -> list[Screen]:
        """Run a game on the code that counts. If the process ends, the only screen explains why."""
        with counted_files(root) as files:
            self.send(msgspec.json.encode([request, str(files), TIME_LIMIT]))
            try:
                return msgspec.json.decode(next(self.lines()), type=list[Screen])
            except RunnerCrashed as crash:
                return [stopped_screen(request, _explain(str(crash), files))]


def stopped_screen(request: Request, reason: str) -> Screen:
    """Return the screen of a replay that did not finish. It has no picture and no test."""
    tree = lay_out(Frame(), f"{reason} Your moves are kept: edit your code, or press Undo.")
    return Screen(tree, request.moves, len(request.moves[:-1]), is_over=True, test="")


def _explain(errors: str, root: Path) -> str:
    if "Timeout (" in errors:  # from faulthandler
        problem = f"Stopped after {TIME_LIMIT:g} s, perhaps in an infinite loop."
        return describe_stuck(problem, errors, Roots(str(root)))[0]
    return " ".join(["The game's process has exited.", *errors.splitlines()[-1:]])


def main() -> None:
    """Answer requests, on descriptors that the student's code neither reads nor prints to."""
    source, out = os.fdopen(os.dup(0), "rb"), os.fdopen(os.dup(1), "wb")
    requests = SimpleQueue[bytes]()
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    os.dup2(2, 1)

    def read_until_the_kernel_exits() -> None:
        for line in source:
            requests.put(line)
        os._exit(0)

    threading.Thread(target=read_until_the_kernel_exits, daemon=True).start()
    while True:
        request, root, limit = msgspec.json.decode(requests.get(), type=tuple[Request, str, float])
        faulthandler.dump_traceback_later(limit, exit=True)
        screens = replay(request, Path(root))
        faulthandler.cancel_dump_traceback_later()
        out.write(msgspec.json.encode(screens) + b"\n")
        out.flush()


if __name__ == "__main__":
    main()
